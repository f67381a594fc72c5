"""Measure how long the web page takes to start over a slow network, with an empty and with a filled cache.

Run with ``python -m benchmarks.page_load``. Needs Chromium.
"""

import tempfile
from pathlib import Path

from bulletin.torture.cluster import ProcessCluster
from tests.browser.driver import Person, WebRole

NETWORK = {"offline": False, "latency": 100, "downloadThroughput": 1_250_000, "uploadThroughput": 250_000}
"""Round trips of 100 ms, and 10 Mbit/s down."""

REPEATS = 3

MEASURE = """
    const entries = performance.getEntries().filter((each) => /\\.(js|css)$/.test(each.name) && each.transferSize);
    const started = performance.getEntriesByType('navigation')[0].domContentLoadedEventEnd;
    return [started, entries.length, entries.reduce((sum, each) => sum + each.transferSize, 0)];
"""


def measure(person: Person, label: str) -> None:
    person.driver.get("about:blank")
    person.open()
    person.find("#login-name")
    milliseconds, requests, size = person.run(MEASURE)
    print(f"{label}: {milliseconds / 1000:.2f} s, {requests} scripts and stylesheets, {size // 1000} kB")


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        board = ProcessCluster(Path(folder))
        page = WebRole(board)
        person = Person(page, "ana")
        try:
            board.start()
            person.driver.execute_cdp_cmd("Network.enable", {})
            person.driver.execute_cdp_cmd("Network.emulateNetworkConditions", NETWORK)
            for _ in range(REPEATS):
                person.driver.execute_cdp_cmd("Network.clearBrowserCache", {})
                measure(person, "first visit")
                measure(person, "next visit")
        finally:
            person.quit()
            board.destroy()


if __name__ == "__main__":
    main()
