"""Measure how a board with the rate limit takes bursts of a forge's deliveries.

    python -m benchmarks.deliveries

Issues are closed at once, and then a webhook of the same name posts to another channel.
After that, 200 pushes of almost the largest size arrive at once.
"""

import http.client
import json
import secrets
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks.memory import memory_of
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.recorded.sample_data import RUN_SHORT, command
from tests.roles.web.sample_deliveries import TOPIC, commit, github, pushed

CONNECTIONS_MAX = 300


def send_all(web: WebRole, path: str, delivery: tuple[dict[str, str], object], count: int) -> str:
    """Send a delivery many times, each time with a new id, and describe the responses."""
    headers, body = delivery[0], json.dumps(delivery[1]).encode()

    def send(_number: int) -> str:
        connection = http.client.HTTPConnection(web.address.removeprefix("http://"), timeout=600)
        try:
            connection.request("POST", path, body, headers | {"X-GitHub-Delivery": secrets.token_hex()})
            return connection.getresponse().read().decode()
        except ConnectionError as error:
            return type(error).__name__
        finally:
            connection.close()

    started = time.monotonic()
    with ThreadPoolExecutor(CONNECTIONS_MAX) as pool:
        responses = dict(Counter(pool.map(send, range(count))))
    return f"{count} of {len(body) // 1024} KiB in {time.monotonic() - started:.1f} s: {responses}"


def measure(board: ProcessCluster, web: WebRole) -> None:
    ana = {"user": "ana", "token": web.write("login", user="ana", password="a password")["token"]}
    command("--data", board.data(board.servers[0]), "user", "ana", "admin", program=RUN_SHORT)
    web.write("set", **ana, setting="rate_limit", value=True)

    def new_webhook() -> str:
        channel, key = f"c{secrets.token_hex(4)}", f"bib_{secrets.token_hex()}"
        web.write("channel", **ana, channel=channel)
        web.write("create_webhook", **ana, channel=channel, name="code", key=key)
        return f"/hooks/{channel}/code/{key}"

    closed = github("issues", action="closed", issue=TOPIC | {"body": "x" * 10_000})
    for count in 300, 1000:
        print("closed issues:", send_all(web, new_webhook(), closed, count))
        print("  then in another channel:", send_all(web, new_webhook(), closed, 100))
    push = github("push", **pushed([commit(number, "Why. " * 330) for number in range(2048)]))
    print(f"the web role's peak so far: {memory_of(web.role.running.pid)[1]:.0f} MiB")
    print("large pushes:", send_all(web, new_webhook(), push, 200))
    print(f"the web role's peak: {memory_of(web.role.running.pid)[1]:.0f} MiB")


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        board = ProcessCluster(Path(folder))
        web = WebRole(board)
        try:
            board.start()
            measure(board, web)
        finally:
            board.destroy()


if __name__ == "__main__":
    main()
