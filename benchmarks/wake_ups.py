"""Measure what wake-ups cost on an invite-only board with three servers.

    python -m benchmarks.wake_ups --rounds 5 ../old .

Each argument is a checkout, whose board and library are measured. The runs of several are interleaved.

The *delay* runs from the start of a post's request until a subscriber has the post. The subscriber follows the
channel over ZeroMQ, with the code that the terminal uses. It is measured on a quiet board, and under the load.
The *load* is 10 posts a second in a channel that nobody follows. For the *CPU time* of all roles, 50 idle
clients also follow another channel and their inbox.
"""

import argparse
import asyncio
import json
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import AsyncExitStack
from pathlib import Path

from bulletin.client import connect

BULLETIN = sys.executable, "-c", "from bulletin.cli.main import main; main()"
PASSWORD = "a long password"
POSTS_PER_SECOND = 10
QUIET_SECONDS = 2.5
"""The least time between two timed posts. The rest varies, so that they don't keep step with a timer."""


def cpu_seconds(pid):
    """Return the CPU time of a process and its descendants."""
    children = " ".join(file.read_text() for file in Path(f"/proc/{pid}/task").glob("*/children"))
    own = time.clock_gettime(~pid << 3 | 2)  # the clock id that clock_getcpuclockid(3) returns
    return own + sum(cpu_seconds(int(child)) for child in children.split())


async def median_delay(writer, reader, count):
    posts, delays = reader.follow("timed"), []
    for number in range(count):
        arrival = asyncio.ensure_future(anext(posts))
        await asyncio.sleep(QUIET_SECONDS + number / 37)
        started = time.monotonic()
        await asyncio.gather(writer.publish("timed", "now"), arrival)
        delays.append(time.monotonic() - started)
    await posts.aclose()
    return 1000 * statistics.median(delays)


async def post_steadily(writer):
    due = time.monotonic()
    while True:
        await writer.publish("busy", "nothing for the others")
        due += 1 / POSTS_PER_SECOND
        await asyncio.sleep(due - time.monotonic())


async def measure(pid, data, options):
    async with AsyncExitStack() as stack:
        broker = f"tcp://127.0.0.1:{options.base_port}"
        writer, talker, reader, *idle = [
            await stack.enter_async_context(connect(broker, user=f"user{number}", password=PASSWORD))
            for number in range(options.clients + 3)
        ]
        for channel in ("timed", "busy", "calm"):
            await writer.create(channel)
        await asyncio.to_thread(subprocess.check_output, [*BULLETIN, "policy", "invite", "--data", data])
        quiet = await median_delay(writer, reader, options.posts)
        load = asyncio.ensure_future(post_steadily(talker))
        stack.callback(load.cancel)
        busy = await median_delay(writer, reader, options.posts)
        for client in idle:
            for posts in (client.follow("calm"), client.follow()):
                stack.callback(asyncio.ensure_future(anext(posts)).cancel)
        await asyncio.sleep(3)
        before = cpu_seconds(pid)
        await asyncio.sleep(options.seconds)
        assert not load.done(), load.exception()
        return quiet, busy, cpu_seconds(pid) - before


def run_board(options):
    """Start a board of the checkout that this process has imported, and print its figures as JSON."""
    with tempfile.TemporaryDirectory() as folder:
        os.environ.update(XDG_CONFIG_HOME=folder, XDG_STATE_HOME=folder)
        argv = *BULLETIN, "start", "--data", f"{folder}/data", "--base-port", str(options.base_port)
        board = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True, cwd=folder)
        try:
            if not any("All roles are ready" in line for line in board.stdout):
                raise SystemExit("The board ended before it was ready.")
            print(json.dumps(asyncio.run(measure(board.pid, f"{folder}/data", options))))
        finally:
            board.send_signal(signal.SIGTERM)
            board.communicate()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("checkouts", nargs="*", default=["."])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--clients", type=int, default=50)
    parser.add_argument("--posts", type=int, default=15)
    parser.add_argument("--seconds", type=float, default=20)
    parser.add_argument("--base-port", type=int, default=15555)
    parser.add_argument("--worker", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.worker:
        run_board(options)
        return
    with tempfile.TemporaryDirectory() as cache:  # so that nothing is written into a checkout
        for checkout in options.checkouts * options.rounds:
            paths = {"PYTHONPATH": str(Path(checkout).resolve()), "PYTHONPYCACHEPREFIX": cache}
            argv = sys.executable, __file__, *sys.argv[1:], "--worker"
            output = subprocess.check_output(argv, env=os.environ | paths | {"PYTHONSAFEPATH": "1"})
            quiet, busy, cpu = json.loads(output)
            print(
                f"{checkout}: delay {quiet:.0f} ms, under load {busy:.0f} ms; CPU time {cpu:.1f} s",
                flush=True,
            )


if __name__ == "__main__":
    main()
