"""Measure what a visit to the web UI transfers, and how soon it shows a post, with an empty and with a filled cache.

    python -m benchmarks.page_load

A member of an invite-only board with 300 people opens the page on a phone, over HTTP/1.1. Needs Chromium.
"""

import argparse
import statistics
import tempfile
import time
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from tests.browser.driver import Person, WebRole
from tests.browser.relay import Relay
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.forked import run

SLOW_4G = {"offline": False, "latency": 150, "downloadThroughput": 200_000, "uploadThroughput": 93_750}
"""Lighthouse's profile: round trips of 150 ms, and 1.6 Mbit/s down."""

OFFLINE_STORAGE = "service_workers,cache_storage,indexeddb"
"""The service worker keeps the page's files apart from the browser's cache."""

QUIET_SECONDS = 10
KEEPALIVE_BYTES_MAX = 500
"""A visit has ended once no more than this arrives in `QUIET_SECONDS`. The event stream is never silent."""

PEOPLE = 300
POSTS = 200
PASSWORD = "a long password"

WATCH = """
    new MutationObserver(() => {
        if (document.querySelector('.post')) window.firstPost ??= performance.now();
    }).observe(document, { childList: true, subtree: true });
"""
FILES = """
    return performance.getEntriesByType('resource').filter((each) => each.transferSize && !each.name.includes('/api/')).length;
"""
IS_SETTLED = "return performance.getEntriesByType('resource').some((each) => /people|batch/.test(each.name)) && document.querySelector('#filter:not([hidden])')"


def fill(board: ProcessCluster, page: WebRole) -> None:
    token = page.write("login", user="ana", password=PASSWORD)["token"]
    page.write("channel", channel="geral")
    for number in range(PEOPLE - 1):
        page.write("login", user=f"student {number}")
    for number in range(POSTS):
        text = f"Post {number}: does anybody know in which room the exam is on Thursday?"
        page.write("publish", user=f"student {number}", channel="geral", message=text)
    page.write("set", user="ana", token=token, setting="lido", which="geral", value=POSTS)
    result = run("bulletin-admin", "--data", board.data(board.servers[0]), "policy", "invite")
    assert result.returncode == 0, result.stderr


def wait_until_quiet(relay: Relay) -> None:
    """Wait for what follows the first screen, such as the service worker and the offline copy."""
    while True:
        before = relay.bytes_received
        time.sleep(QUIET_SECONDS)
        if relay.bytes_received - before <= KEEPALIVE_BYTES_MAX:
            return


def visit(person: Person, relay: Relay) -> tuple[float, int, int]:
    """Return the seconds until the first post, the bytes received with their headers, and the files requested."""
    person.driver.get("about:blank")
    before = relay.bytes_received
    person.open()
    milliseconds = person.wait_until(lambda: person.run("return window.firstPost"), "a post")
    person.wait_until(lambda: person.run(IS_SETTLED), "the list of people")
    wait_until_quiet(relay)
    return milliseconds / 1000, relay.bytes_received - before, person.run(FILES)


def report(label: str, visits: list[tuple[float, int, int]]) -> None:
    seconds, size, files = (statistics.median(column) for column in zip(*visits, strict=True))
    print(
        f"{label}: first post after {seconds:.2f} s (at best {min(visits)[0]:.2f} s), "
        f"{size / 1000:.0f} kB (at most {max(each[1] for each in visits) / 1000:.0f} kB), {files:.0f} files"
    )


def measure(person: Person, relay: Relay, rounds: int) -> None:
    command = person.driver.execute_cdp_cmd
    person.open()
    person.find("#login-name").send_keys(person.name)
    person.find("#login-password").send_keys(PASSWORD, Keys.ENTER)
    person.find(".post")
    wait_until_quiet(relay)
    command("Page.addScriptToEvaluateOnNewDocument", {"source": WATCH})
    command("Network.enable", {})
    # The service worker has a cache of its own, and its requests would not be slowed down.
    command("Network.setBypassServiceWorker", {"bypass": True})
    command("Network.emulateNetworkConditions", SLOW_4G)
    first, repeated = [], []
    for _ in range(rounds):
        person.driver.get("about:blank")
        command("Network.clearBrowserCache", {})
        command("Storage.clearDataForOrigin", {"origin": relay.address, "storageTypes": OFFLINE_STORAGE})
        first.append(visit(person, relay))
        repeated.append(visit(person, relay))
    report("first visit", first)
    report("next visit", repeated)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5, help="the results are medians of this many visits")
    rounds = parser.parse_args().rounds
    with tempfile.TemporaryDirectory() as folder:
        board = ProcessCluster(Path(folder))
        page = WebRole(board)
        relay = Relay(page)
        person = Person(relay, "ana", size=(412, 900), full_browser=True)
        try:
            board.start()
            fill(board, page)
            measure(person, relay, rounds)
        finally:
            person.quit()
            relay.stop()
            board.destroy()


if __name__ == "__main__":
    main()
