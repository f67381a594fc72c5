"""Counts the API requests of a real page in Chromium, and the CPU time of its main thread."""

import asyncio
import secrets
import time
from collections import Counter
from contextlib import contextmanager
from urllib.parse import urlsplit

from selenium.webdriver.common.keys import Keys

from benchmarks.campus.population import ADMINISTRATOR, STUDENT
from benchmarks.crowd_pages import Page
from tests.browser.driver import Person
from tests.equipment.torture.forked import run

QUIET_SECONDS = 4
"""A step ends after this long without a request. The feed is polled every two seconds."""

TYPED = "maria silv"

_TAKE_REQUESTS = """
    const all = performance.getEntriesByType('resource').filter((each) => each.name.includes('/api/'));
    performance.clearResourceTimings();
    return all.map((each) => [each.name, each.transferSize, each.decodedBodySize]);
"""


class Browser(Person):
    def __enter__(self):
        command = self.driver.execute_cdp_cmd
        command("Network.enable", {})
        command("Network.setBypassServiceWorker", {"bypass": True})  # Its responses have no transfer size.
        command("Performance.enable", {})
        return self

    def __exit__(self, *_exception):
        self.quit()

    def _cpu_seconds(self):
        metrics = self.driver.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
        return next(each["value"] for each in metrics if each["name"] == "ThreadTime")

    def take_requests(self):
        """Wait until the page is quiet, and return the finished requests since the previous call."""
        requests = self.run(_TAKE_REQUESTS)
        while True:
            time.sleep(QUIET_SECONDS)
            if not (more := self.run(_TAKE_REQUESTS)):
                return requests
            requests += more

    @contextmanager
    def step(self, label, *, reloads=False):
        self.run(_TAKE_REQUESTS)
        before = 0 if reloads else self._cpu_seconds()  # The counter restarts with each document.
        yield
        requests = self.take_requests()
        names = Counter(urlsplit(url).path.removeprefix("/api/") for url, *_ in requests)
        sent, decoded = (sum(request[column] for request in requests) / 1000 for column in (1, 2))
        print(
            f"    {label}: {len(requests)} requests, {sent:.0f} kB ({decoded:.0f} kB uncompressed), "
            f"{1000 * (self._cpu_seconds() - before):.0f} ms in the page; {dict(names)}"
        )

    def fill_login(self, channel):
        self.open(f"/#{channel}")
        self.find("#login-name").send_keys(self.name)
        self.find("#login-password").send_keys(self.page.population.password)


def _write(deployment, user, token, operation, **fields):
    return asyncio.run(Page(deployment.ports[0], user, Counter(), token).ask(operation, write=True, **fields))


def _watch_stranger(deployment, browser):
    user, key = f"novo-{secrets.token_hex(4)}", secrets.token_hex(11)
    _write(
        deployment,
        ADMINISTRATOR,
        deployment.population.token(ADMINISTRATOR),
        "create_link",
        kind="invite",
        key=key,
    )
    with browser.step("a stranger joins"):
        token = _write(deployment, user, "", "login", password=key, invite=key)["token"]
    with browser.step("a stranger is renamed"):
        _write(deployment, user, token, "set", setting="apelido", value=f"Pessoa {user}")
    if deployment.cluster:
        with browser.step("a stranger is erased"):
            result = run(
                "bulletin-admin", "--data", deployment.cluster.folder, "users", user, "erase", "--yes"
            )
            assert result.returncode == 0, result.stderr


def measure_browser(deployment):
    print(f"a real page, with {deployment.population.people:,} people, not counting its event stream")
    with Browser(deployment, STUDENT, full_browser=True) as student:
        student.fill_login(next(iter(deployment.population.current_chats())))
        with student.step("the first visit, with the login"):
            student.press(Keys.ENTER)
            student.find(".post")
        with student.step("a repeated visit", reloads=True):
            student.driver.refresh()
            student.find(".post")
        _watch_stranger(deployment, student)
        student.find("#text").send_keys("@")
        with student.step(f"{len(TYPED)} keys after @"):
            for key in TYPED:
                student.press(key)
                time.sleep(0.3)  # a slow typist, for whom every key causes a lookup
        with student.step("a visit to Home", reloads=True):
            student.open()
            student.find("#home[aria-busy=false]")
    with Browser(deployment, ADMINISTRATOR, full_browser=True) as administrator:
        administrator.fill_login("geral")
        administrator.press(Keys.ENTER)
        administrator.find(".post")
        administrator.take_requests()
        with administrator.step('opening "Manage people"'):
            administrator.menu_entry("#open-people").click()
            administrator.find("#people-list li")
