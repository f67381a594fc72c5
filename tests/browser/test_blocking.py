"""Blocks a person, mutes a conversation and sets quiet hours in a browser."""

from tests.browser.base import BrowserCase

ENTER_TIME = """
    const [field, time] = arguments;
    field.value = time;
    field.dispatchEvent(new Event('input', { bubbles: true }));
    return field.form.checkValidity();
"""


class BlockingTests(BrowserCase):
    def test_thread_of_a_blocked_person_is_not_new(self):
        write = self.page.write
        ana, bia, caio = (
            {"user": user, "token": write("login", user=user, password="segredos")["token"]}
            for user in ("ana", "bia", "caio")
        )
        write("channel", **caio, channel="geral", threads=True)
        write("set", **ana, setting="bloqueado", which="bia", value=True)
        for author in (bia, caio):
            write("publish", **author, channel="geral", message="pergunta")
        reader = self.person("ana", size=(360, 740))
        reader.log_in_with_password("segredos", "/#geral")
        reader.find("[data-key='thread 2'] .dot")
        self.check_screen(reader, "blocked-thread")
        reader.expect_all("[data-key='thread 1'] .dot").to_be_absent()

    def test_block_mute_and_quiet_hours(self):
        write = self.page.write
        logins = {
            user: {"user": user, "token": write("login", user=user, password="segredos")["token"]}
            for user in ("ana", "bia")
        }
        write("channel", channel="geral")
        write("publish", channel="geral", message="ofensa", **logins["bia"])
        write("publish", channel="geral", message="pare", reply=1, **logins["ana"])
        write("message", dst="ana", message="ofensa", **logins["bia"])
        ana = self.person("ana")
        ana.log_in_with_password("segredos", "/#geral")
        ana.wait_for_posts(["ofensa", "pare"])

        def click(*selectors):
            for selector in selectors:
                ana.find(selector).click()

        close = "#privacy-settings header button"
        click('.who[data-user="bia"]', "#open-options", "#toggle-block")
        ana.find(".folded-post")
        self.check_screen(ana, "block")
        click(close)
        ana.expect(ana.page_text).not_to_contain("ofensa")
        click(".folded-post button")
        write("publish", channel="geral", message="outra", **logins["bia"])
        ana.find(".folded-post")
        ana.set_viewport(390, 760)
        self.check_screen(ana, "folded")
        ana.set_viewport(1200, 760)
        # As in Safari, this click doesn't move the focus. The menu must stay open when the field disappears.
        field = ana.find("#text")
        ana.run(
            "arguments[0].focus(); arguments[1].click(); arguments[0].hidden = true", field, ana.find("#me")
        )
        ana.wait_until_idle()
        ana.run("document.querySelector('#text').hidden = false")
        click("[aria-controls=menu-preferences]", "#open-blocked", "#unblock-0", close)
        ana.wait_for_posts(["ofensa", "pare", "outra"])

        write("set", **logins["ana"], setting="bloqueado", which="bia", value=True)
        ana.wait_until_gone("#people a")
        write("set", **logins["bia"], setting="apelido", value="Insulto")
        ana.open("/#@bia")
        ana.wait_until_gone("#text")
        self.check_screen(ana, "unblock")
        ana.expect(ana.page_text).not_to_contain("Insulto")
        click("#unblock", "#text")
        ana.expect_text("#title").to_equal("Insulto")

        click('#people a[href*="bia"]', '#level-open[data-level="tudo"]', "#toggle-mute", close)
        ana.find('#level-open[data-level="nada"]')
        click("#me", "[aria-controls=menu-preferences]", "#open-quiet")
        for start, is_valid in (("07:00", False), ("22:00", True)):
            self.assertEqual(ana.run(ENTER_TIME, ana.find("#quiet-0"), start), is_valid)
        click("#quiet-save")
        ana.find("#quiet-off")
        click(".weekdays [value='6']", ".weekdays [value='7']", "#pause-tomorrow")
        ana.find("[role=group][aria-label*='9:00'] :focus ~ #end-pause")
        click("#quiet-days-save")  # The pause has kept the unsaved days.
        ana.expect(lambda: write("settings", **logins["ana"])["settings"]["dias_de_sossego"][:3]).to_equal(
            "67 "
        )
        ana.set_viewport(390, 760)
        self.check_screen(ana, "quiet-hours")
        settings = write("settings", **logins["ana"])["settings"]
        self.assertEqual((settings["sossego"][:11], settings["em_sossego"]), ("22:00-07:00", True))
