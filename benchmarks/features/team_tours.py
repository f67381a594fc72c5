"""A company's actions, through the page and through HTTP."""

import time
from collections.abc import Iterator
from functools import partial
from typing import Any

from selenium.webdriver.common.keys import Keys

from benchmarks.features.page_tour import CONFIRM, POST, PageTour
from benchmarks.features.site import GENERAL, USER, Step
from benchmarks.features.team_site import EXCLUDING_SEARCH, HANDLE, LINKS, PINNED_SEARCH, TASKS, TeamSite
from benchmarks.features.tours import Tour
from benchmarks.profile_photos import jpeg

SEARCHES = {"search with exclusions": EXCLUDING_SEARCH, "search among pins": PINNED_SEARCH}
ANSWERED = "body:not(:has(#question[open]))"


class TeamPageTour(PageTour):
    site: TeamSite

    def steps(self) -> Iterator[Step]:
        self._go(GENERAL, POST)
        yield from self._joining()
        yield from self._handles()
        yield from self._profile()
        yield from self._reading()
        yield from self._times()

    def _joining(self) -> Iterator[Step]:
        site, step = self.site, self._step
        if not site.act("settings")["settings"].get("adesao"):
            self._do("#me", "#open-board", "#joining", until="#for-everybody")
            yield "switch joining on", step(CONFIRM, until="#joining-off:not([hidden])")
        name = site.strangers_channel()
        self._go(GENERAL, POST)
        yield "browse channels", step("#browse-open", until="#browse[open] li")
        self._go(name, "#join-bar:not([hidden])")
        yield "join a channel", step("#join-channel", until=f"#channels [href='#{name}']")
        yield "leave it", step("#level-open", "#leave-channel", until="#join-bar:not([hidden])")

    def _send(self, text: str) -> None:
        seq = max(self._person.post_numbers()) + 1
        self._type("#text", text)
        self._do("#send", until=f"[data-key='post {seq}']")

    def _handles(self) -> Iterator[Step]:
        self._go(GENERAL, POST)
        yield "mention a handle", partial(self._send, f"@{HANDLE} {self.site.text()}")
        self._do("#list .handle", until="#handle[open] .chips li")
        clicks = "#handle .chips li button", "#handle footer button"
        yield "change a handle", self._step(*clicks, until="body:not(:has(#handle[open]))")

    def _profile(self) -> Iterator[Step]:
        self._go(GENERAL, POST)
        self._do("#me", "#display-name", until="#profile-photo")
        self._type("#profile-fields label:nth-of-type(2) input", self.site.text()[:60])
        yield "edit a profile", self._step(CONFIRM, until=ANSWERED)
        picture = self.site.cluster.folder / "portrait.jpg"
        picture.write_bytes(jpeg())
        self._do("#me", "#display-name", until="#profile-photo")
        self._person.find_all("#profile-photo input")[0].send_keys(str(picture))
        self._do(until="#profile-photo canvas")
        yield "set a photo", self._step(CONFIRM, until=ANSWERED)

    def _search(self, text: str) -> None:
        self._type("#search-text", text)
        self._person.find_all("#search-text")[0].send_keys(Keys.ENTER)
        self._do(until="#found button")

    def _next_unread(self) -> None:
        self._person.run(
            "document.body.dispatchEvent(new KeyboardEvent('keydown', arguments[0]))",
            {"key": "ArrowDown", "altKey": True, "shiftKey": True, "bubbles": True},
        )
        self._do(until=f"body:not(:has([aria-current][href='#{GENERAL}'])) #list .post")

    def _reading(self) -> Iterator[Step]:
        site = self.site
        self._reload()  # The page keeps the linked posts that it has read.
        yield "show links to posts", partial(self._go, LINKS, ".linked .excerpt")
        site.act("edit", channel=TASKS, seq=site.task_list, message=site.tasks)
        self._go(TASKS, "#list:not(:has(:checked)) .text input:enabled")
        yield "tick a checkbox", self._step("#list .text input", until="#list .text input:checked")
        for label, text in SEARCHES.items():
            self._go(GENERAL, POST)
            self._reload()  # The dialog keeps its last results.
            self._do("#search-open", until="dialog[open] #search-text")
            yield label, partial(self._search, text)
        self._go(GENERAL, POST)
        site.mention_everywhere()
        self._do()
        yield "next unread", self._next_unread

    def _times(self) -> Iterator[Step]:
        site, step = self.site, self._step
        self._go(GENERAL, POST)
        self._type("#text", site.text())
        self._do("#send-later", "#question .tick input", until="#question .weekdays")
        days = (f"#question .weekdays [value='{day}']:not(:checked)" for day in "12345")
        self._person.run("arguments[0].forEach((day) => document.querySelector(day)?.click())", [*days])
        yield "schedule a series", step(CONFIRM, until=ANSWERED)
        site.undo()
        self._do("#me", "[aria-controls=menu-preferences]", "#open-quiet", until="#quiet-days-save")
        yield "set quiet days", step("dialog[open] .weekdays [value='7']", "#quiet-days-save", until="body")


class TeamHttpTour(Tour):
    site: TeamSite
    cpu_seconds = staticmethod(time.process_time)

    def _all_channels(self) -> None:
        page = self.site.act("public_channels")
        while page.get("more"):
            page = self.site.act("public_channels", since=page["channels"][-1]["name"])

    def _read_linked(self) -> None:
        for channel, seq in self.site.linked:
            self.site.act("history", channel=channel, since=seq - 1, limit=1)

    def steps(self) -> Iterator[Step]:
        site = self.site

        def call(operation: str, **fields: Any) -> partial[dict[str, Any]]:
            return partial(site.act, operation, **fields)

        site.ensure_joining()
        name = site.strangers_channel()
        yield "browse channels", self._all_channels
        yield "join a channel", call("set_roles", space=name, members=[USER])
        yield "leave it", call("set", channel=name, setting="papel", which=USER, value=None)
        yield "change a handle", call("set_handle", name=HANDLE, members=site.crew())
        yield "mention a handle", call("publish", channel=GENERAL, message=f"@{HANDLE} {site.text()}")
        yield "edit a profile", call("set_profile", about=site.text()[:60])
        yield "set a photo", lambda: site.act("set_profile", photo=site.upload_photo())
        yield "show links to posts", self._read_linked
        site.act("edit", channel=TASKS, seq=site.task_list, message=site.tasks)
        ticked = site.tasks.replace("[ ]", "[x]", 1)
        yield "tick a checkbox", call("edit", channel=TASKS, seq=site.task_list, message=ticked)
        for label, text in SEARCHES.items():
            yield label, call("search", text=text)
        site.mention_everywhere()
        yield "next unread", call("unread")
        series = {"at": site.later(), "weekdays": [1, 2, 3, 4, 5], "time_zone": "Europe/Lisbon"}
        yield "schedule a series", call("schedule", channel=GENERAL, message=site.text(), **series)
        site.undo()
        site.act("set", setting="dias_de_sossego", value=None)
        yield "set quiet days", call("set", setting="dias_de_sossego", value="67 Europe/Lisbon")
