"""Every form gets empty, blank and huge values. A refusal never names a field of the protocol."""

from tests.browser.class_case import PASSWORD, ClassCase
from tests.browser.gestures import click
from tests.browser.school_case import SchoolCase

TEXTS, NUMBERS = ("", "   ", "x" * 5000), ("", "0", "1e30")

FIELDS = """
    return [...document.querySelectorAll(`${arguments[0]} input`)].filter((each) =>
        each.checkVisibility() && !each.readOnly && !['checkbox', 'radio', 'search'].includes(each.type));
"""
SUBMIT = """
    const [fields, tried, value] = arguments;
    const enter = (field, value) => {
        field.value = value;
        field.dispatchEvent(new Event('input', { bubbles: true }));
    };
    for (const field of fields) {
        const valid = field.required || field.type === 'password' ? `Valid ${Math.random()}`.slice(0, 14) : '';
        field.dataset.valid ??= field.value || valid;
        enter(field, field.dataset.valid);
    }
    enter(fields[tried], value);
    fields[tried].form.requestSubmit();
"""
ERRORS = """
    return [...document.querySelectorAll('.error')].filter((each) => each.checkVisibility())
        .map((each) => each.textContent).join(' ').trim();
"""
CLOSE_DIALOGS = "for (const dialog of document.querySelectorAll('dialog')) dialog.close()"


class FormTrials:
    timeout = 900

    def try_form(self, person, form, open_form, texts=TEXTS):
        """Try each value in each field, while the other fields have valid ones."""
        open_form()
        person.find(f"{form} input:not(.spoken)")
        for index, type_ in enumerate([each.get_property("type") for each in person.run(FIELDS, form)]):
            for value in NUMBERS if type_ == "number" else texts:
                if not person.first_visible(form):  # The last value was accepted.
                    person.run(CLOSE_DIALOGS)
                    person.wait_until_idle()
                    open_form()
                    person.find(f"{form} input:not(.spoken)")
                person.run(SUBMIT, person.run(FIELDS, form), index, value)
                person.wait_until_idle()
                shown = person.run(ERRORS)
                self.assertNotRegex(
                    shown, r"(?i)\bfield\b|request|what you entered", (form, index, value[:9])
                )
        person.run(CLOSE_DIALOGS)
        person.wait_until_idle()


class SetupTests(FormTrials, SchoolCase):
    def test_huge_values(self):
        """All its fields are required, so the browser refuses the empty and blank values."""
        self.head.driver.get(self.page.setup_link())
        self.try_form(self.head, "#setup", lambda: click(self.head, "#purposes input"), TEXTS[-1:])
        self.assertTrue(self.head.run(ERRORS))


class MemberTests(FormTrials, ClassCase):
    def test_forms_of_a_teacher(self):
        marta = self.enter("marta", (1200, 800), language="en")
        for form, *selectors in (
            ("#settings-form", "#settings-open"),
            ("#webhooks", "#settings-open"),
            ("#space-members", "#space-open"),
            ("#space-muted", "#space-open"),
            ("#question form", "#space-open", "#tab-settings", "#rename-space"),
            ("#question form", "#space-open", "#tab-settings", "#add-channel"),
            ("#question form", "#new-channel"),
            ("#question form", "#new-channel", "#space-instead"),
        ):
            self.try_form(marta, form, lambda selectors=selectors: click(marta, *selectors))
        for form, entry in (
            ("#bots form", "#open-bots"),
            ("#question form", "#display-name"),
            ("#question form", "#password"),
        ):
            self.try_form(marta, form, lambda entry=entry: marta.menu_entry(entry).click())

    def test_forms_of_a_pupil(self):
        jp = self.person("jp", language="en")
        self.try_form(jp, "#login-form", jp.open)
        jp.driver.get("about:blank")
        jp.log_in_with_password(PASSWORD, "/#geral")
        self.try_form(jp, "#question form", lambda: click(jp, "#new-poll"))
        self.try_form(jp, "#new-message form", lambda: click(jp, "#new-message-open"))

        jp.menu_entry("#password").click()
        jp.find("#question input[required]").send_keys(f"{PASSWORD}\tnova senha\tnova senha\n")
        jp.find("#toast:not(:empty)")

    def test_forms_of_an_administrator(self):
        self.appoint("marta")
        marta = self.enter("marta", (1200, 800), language="en")
        self.try_form(marta, "#board-form", lambda: marta.menu_entry("#open-board").click())
