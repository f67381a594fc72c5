"""The actions through the page, on a laptop's screen."""

import json
from collections.abc import Callable, Iterator
from functools import partial

from selenium.common.exceptions import TimeoutException

from benchmarks.features.site import GENERAL, POLLS, USER, Site, Step
from benchmarks.features.tours import CLASSES, Tour
from tests.browser.driver import WAIT_TIMEOUT_SECONDS, Person
from tests.browser.everyday import WAIT
from tests.browser.gestures import PASSWORD

CONFIRM = "#question[open] footer button:not(.plain)"
POST = "[data-key='post 1']"

CLICK = """
    const [selectors, done] = arguments;
    (async () => {
        for (const selector of selectors) {
            let found;
            while (!(found = document.querySelector(selector))) await new Promise((go) => setTimeout(go, 50));
            found.click();
        }
        done();
    })();
"""
TYPE = """
    const field = document.querySelector(arguments[0]);
    field.value = arguments[1];
    field.dispatchEvent(new Event('input', { bubbles: true }));
"""


class PageTour(Tour):
    """It clicks and waits inside the page, since a driver's polls would cost more than some of the actions."""

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self._person = person = Person(site.web, USER, "en", (1280, 720))
        self._before_reload = 0.0
        self.callback(person.quit)
        person.driver.set_script_timeout(WAIT_TIMEOUT_SECONDS)
        if USER in site.tokens:
            person.log_in_with_password(PASSWORD, f"/#{GENERAL}")

    def cpu_seconds(self) -> float:
        command = self._person.driver.execute_cdp_cmd
        command("Performance.enable", {})
        metrics = command("Performance.getMetrics", {})["metrics"]
        return self._before_reload + next(each["value"] for each in metrics if each["name"] == "ThreadTime")

    def _do(self, *clicks: str, until: str = "body") -> None:
        """Click each element once it exists. Then wait until another one exists, and the page is idle."""
        run = self._person.driver.execute_async_script
        try:
            run(CLICK, clicks)
            run(WAIT, f"document.querySelector({json.dumps(until)})", 0)
        except TimeoutException:
            raise TimeoutError(f"{clicks}, {until}. The page shows:\n{self._person.page_text()}") from None

    def _step(self, *clicks: str, until: str) -> Callable[[], None]:
        return partial(self._do, *clicks, until=until)

    def _go(self, fragment: str, until: str) -> None:
        self._person.run("document.querySelectorAll('dialog[open]').forEach((each) => each.close())")
        self._person.run("location.hash = arguments[0]", fragment)
        self._do(until=until)

    def _type(self, selector: str, text: str) -> None:
        self._person.run(TYPE, selector, text)

    def _reload(self) -> None:
        self._before_reload = self.cpu_seconds()  # Chromium counts from zero for each document.
        self._person.driver.refresh()
        self._do(until="#starred li")

    def _show_actions(self) -> None:
        self._person.run("document.querySelector(arguments[0]).focus()", POST)
        self._do(until=f"{POST} [data-action=remind]")

    def steps(self) -> Iterator[Step]:
        self._go(GENERAL, POST)
        yield from self._guests()
        yield from self._later()
        yield from self._sidebar()
        yield from self._classes()

    def _guests(self) -> Iterator[Step]:
        site, step = self.site, self._step
        ticks = (f"#guest-form [value={each}]" for each in site.random.sample(site.channels, 3 * site.scale))
        self._do("#invite-shortcut", until="#invite-guest")
        yield "guests: invite", step("#invite-guest", *ticks, "#guest-form .controls button", until=".share")
        self._go(GENERAL, POST)
        self._do("#invite-shortcut", until="#invite-guest")
        yield "guests: list", step("#tab-people", until="#people-list li")
        self._type("#people-search", site.random.choice(site.members))
        self._do("#people-list li:only-child button", until="#membership")
        yield "guests: demote", step("#membership", CONFIRM, until="#person .badge")
        yield "guests: promote", step("#membership", CONFIRM, until="#person:not(:has(.badge))")

    def _later(self) -> Iterator[Step]:
        site, step, answered = self.site, self._step, "body:not(:has(#question[open]))"
        self._go(GENERAL, POST)
        self._show_actions()
        yield "save a post", step(f"{POST} [data-action=savePost]", until=f"{POST} .saved")
        self._show_actions()
        yield "set a reminder", step(f"{POST} [data-action=remind]", CONFIRM, until=answered)
        self._go("@", "#home button.saved")
        yield "list saved posts", step("#home button.saved", until="#saved-posts li")
        site.undo()
        self._go(GENERAL, POST)
        self._type("#text", site.text())
        yield "schedule a post", step("#send-later", CONFIRM, until=answered)
        self._go("@", "#home button.scheduled")
        yield "list scheduled posts", step("#home button.scheduled", until="#scheduled-posts .preview")
        self._go(POLLS, ".poll .switch")
        yield "close a poll", step(".poll .switch", until=".poll .option:disabled")

    def _sidebar(self) -> Iterator[Step]:
        site, step = self.site, self._step
        self._go(GENERAL, POST)
        yield "star a channel", step("#star", until=f"#starred [href='#{GENERAL}']")
        push, seq = site.push(), max(self._person.post_numbers()) + 1
        yield "a forge's push arrives", lambda: (push(), self._do(until=f"[data-key='post {seq}']"))
        self._person.driver.get("about:blank")
        site.undo()
        site.make_unread()
        self._person.open(f"/#{GENERAL}")
        self._do(until="#starred li")
        yield "load the sidebar", self._reload
        yield "list unread channels", step("#home-open", until="#home-channels li")
        yield "mark all as read", step("#all-read", CONFIRM, until="#all-read[hidden]")

    def _enrol(self, form: str, table: str) -> None:
        self._person.paste(self._person.find_all(f"{form} .picker input")[0], table)
        self._do(until=f"{form} .chips li")
        self._do(f"{form} .add > button", until=f"{form}:not(:has(.chips li))")

    def _classes(self) -> Iterator[Step]:
        for label, is_space in CLASSES.items():
            name = self.site.new_class(is_space=is_space)
            self._go(name, f"[aria-current][href^='#{name}']")
            opener, form = ("#space-open", "#space-members") if is_space else ("#settings-open", "#members")
            self._do(opener, until=f"dialog[open] {form} .rows li")
            yield label, partial(self._enrol, form, self.site.class_list())
            self.site.check_class(name)

    def setup(self) -> Iterator[Step]:
        self._person.open(f"/#setup={self.site.setup_key()}")
        self._do(until="#remove-accounts")
        for field, text in ("board", "Lab"), ("name", USER), ("password", PASSWORD):
            self._type(f"#setup-{field}", text)
        clicks = "#setup [value=equipe]", "#remove-accounts", "#setup > button"
        yield "setup with clean-up", self._step(*clicks, until="#channels li")
