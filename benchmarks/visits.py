"""Measure a repeated visit in Chromium: its CPU time in all roles, and how soon it shows a post on slow 4G.

    python -m benchmarks.visits ../old/.venv/bin/bulletin .venv/bin/bulletin

A member with a password opens a channel of 80 posts. The versions are visited in turn.
"""

import time
from contextlib import ExitStack

from benchmarks.page_load import PASSWORD, SLOW_4G, WATCH
from benchmarks.side_by_side import boards_of, compare, make_parser
from tests.browser.driver import Person

POSTS = 80
VISITS_PER_ROUND = 3
SETTLE_SECONDS = 0.5
"""A visit's last requests and the first poll for its event stream follow the posts."""

REQUESTS = (
    "return performance.getEntriesByType('resource').flatMap(({ name }) => name.match(/api\\/\\w+/) ?? [])"
)


def fill(board, people):
    token = board.write("login", user="ana", password=PASSWORD)["token"]
    board.write("channel", channel="geral")
    for number in range(people - 1):
        board.write("login", user=f"student {number}")
    for number in range(POSTS):
        text = f"Post {number}: does anybody know in which room the exam is on Thursday?"
        board.write("publish", user=f"student {number % (people - 1)}", channel="geral", message=text)
    board.write("set", user="ana", token=token, setting="lido", which="geral", value=POSTS)


def visit(person):
    """Return the seconds until the first post."""
    person.open("/#geral")
    milliseconds = person.wait_until(lambda: person.run("return window.firstPost"), "a post")
    person.wait_until(lambda: person.find_all("#lists:not([aria-busy])"), "the channels")
    person.wait_until_idle()
    time.sleep(SETTLE_SECONDS)
    person.requests = person.run(REQUESTS)
    person.driver.get("about:blank")
    return milliseconds / 1000


def main():
    parser = make_parser(__doc__)
    parser.add_argument("--people", type=int, default=40)
    options = parser.parse_args()
    with boards_of(options.commands) as boards, ExitStack() as stack:
        visitors = {}
        for board in boards:
            fill(board, options.people)
            visitors[board] = person = Person(board, "ana", size=(412, 900))
            stack.callback(person.quit)
            person.log_in_with_password(PASSWORD, "/#geral")
            person.find(".post")
            time.sleep(10)  # the service worker stores the page and the offline copy
            person.inject(WATCH)
            person.driver.get("about:blank")
            visit(person)
            print(board.command, "requests", *visitors[board].requests)

        def cpu_seconds(board):
            used = board.cpu_seconds(lambda: [visit(visitors[board]) for _ in range(VISITS_PER_ROUND)])
            return used / VISITS_PER_ROUND

        compare("CPU time of a visit", boards, cpu_seconds, options.rounds)
        for person in visitors.values():
            person.driver.execute_cdp_cmd("Network.enable", {})
            # The service worker's requests would not be slowed down.
            person.driver.execute_cdp_cmd("Network.setBypassServiceWorker", {"bypass": True})
            person.driver.execute_cdp_cmd("Network.emulateNetworkConditions", SLOW_4G)
            visit(person)  # fills the browser's own cache
        compare("first post on slow 4G", boards, lambda board: visit(visitors[board]), options.rounds)


if __name__ == "__main__":
    main()
