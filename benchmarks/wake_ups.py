"""Measure what wake-ups cost on an invite-only board with three servers.

    python -m benchmarks.wake_ups --rounds 5 ../old .
    python -m benchmarks.wake_ups ../old . --followers 0 50 200

Each argument is a checkout, whose board and library are measured. The runs of several are interleaved.

The *delay* runs from the start of a post's request until a subscriber has the post. The subscriber follows the
channel over ZeroMQ, with the code that the terminal uses. It is measured on a quiet board, and under the load.
The *load* is 10 posts a second in a channel that nobody follows. For the *CPU time* of all roles, 50 idle
clients also follow another channel and their inbox.

With --followers, that many clients follow one channel instead, which gets two posts a second. They share a
process, and the writer has another. The run without followers gives the writer's normal wait.
"""

import argparse
import asyncio
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from contextlib import AsyncExitStack
from itertools import product
from pathlib import Path

from bulletin.client import Refusal, connect
from bulletin.core.operations import replies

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


async def join_and_close_board(stack, broker, data, count):
    """Return this many clients with accounts, after making the board invite-only."""
    clients = [
        await stack.enter_async_context(connect(broker, user=f"user{number}", password=PASSWORD))
        for number in range(count)
    ]
    for channel in ("timed", "busy", "calm"):
        await clients[0].create(channel)
    await asyncio.to_thread(subprocess.check_output, [*BULLETIN, "policy", "invite", "--data", data])
    return clients


async def measure_idle_clients(pid, broker, data, options):
    async with AsyncExitStack() as stack:
        writer, talker, reader, *idle = await join_and_close_board(stack, broker, data, options.clients + 3)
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
        return f"delay {quiet:.0f} ms, under load {busy:.0f} ms; CPU time {cpu_seconds(pid) - before:.1f} s"


def post_times(broker, token, count, rate):
    """Post the current time repeatedly, and return how long each request took."""

    async def post():
        waits = []
        async with connect(broker, token=token, timeout=60) as writer:
            for _ in range(count):
                started = time.monotonic()
                await writer.publish("timed", repr(started))
                waits.append(time.monotonic() - started)
                await asyncio.sleep(1 / rate - waits[-1])
        return waits

    return asyncio.run(post())


async def delays_of(follower, count):
    delays = []
    async for post in follower.follow("timed", since=0):
        delays.append(time.monotonic() - float(post.message))
        if len(delays) == count:
            break
    return delays


def count_replies():
    """Return a counter of the replies that this process gets from now on, by operation or as ``refused``."""
    counts, read = Counter(), replies.read

    def read_and_count(body):
        reply = read(body)
        counts["refused" if isinstance(reply.result, Refusal) else reply.header.name] += 1
        return reply

    replies.read = read_and_count
    return counts


def percentiles(seconds):
    cuts = statistics.quantiles(seconds, n=100, method="inclusive")
    return f"median {1000 * cuts[49]:.0f} ms, 99 % {1000 * cuts[98]:.0f} ms"


async def measure_followers(pid, broker, data, options):
    count = round(options.seconds * options.rate)
    async with AsyncExitStack() as stack:
        writer, *followers = await join_and_close_board(stack, broker, data, options.worker + 1)
        process = stack.enter_context(ProcessPoolExecutor(1))
        arrivals = asyncio.gather(*(delays_of(each, count) for each in followers))
        await asyncio.sleep(3)
        counts, before, own_before = count_replies(), cpu_seconds(pid), time.process_time()
        posting = process.submit(post_times, broker, writer.link.caller.token, count, options.rate)
        waits = await asyncio.wrap_future(posting)
        delays = [delay for each in await arrivals for delay in each]
        cpu, own = (cpu_seconds(pid) - before) / count, (time.process_time() - own_before) / count
        requests = ", ".join(f"{number / count:.1f} {name}" for name, number in counts.most_common())
        return (
            f"{len(followers)} followers; delay: {percentiles(delays) if delays else 'none'}; "
            f"writer's wait: {percentiles(waits)}\n"
            f"    per post: CPU time of the roles {1000 * cpu:.0f} ms, of the followers {1000 * own:.0f} ms; "
            f"replies: {requests or 'none'}; {counts['refused']} refusals in all"
        )


def run_board(options):
    """Start a board of the checkout that this process has imported, and print its figures."""
    with tempfile.TemporaryDirectory() as folder:
        os.environ.update(XDG_CONFIG_HOME=folder, XDG_STATE_HOME=folder)
        argv = *BULLETIN, "start", "--data", f"{folder}/data", "--base-port", str(options.base_port)
        board = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True, cwd=folder)
        try:
            if not any("All roles are ready" in line for line in board.stdout):
                raise SystemExit("The board ended before it was ready.")
            measure = measure_followers if options.followers else measure_idle_clients
            print(
                asyncio.run(
                    measure(board.pid, f"tcp://127.0.0.1:{options.base_port}", f"{folder}/data", options)
                )
            )
        finally:
            board.send_signal(signal.SIGTERM)
            board.communicate()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("checkouts", nargs="*", default=["."])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--clients", type=int, default=50)
    parser.add_argument("--followers", type=int, nargs="+", default=[])
    parser.add_argument("--rate", type=float, default=2, help="the followed channel's posts a second")
    parser.add_argument("--posts", type=int, default=15)
    parser.add_argument("--seconds", type=float, default=20)
    parser.add_argument("--base-port", type=int, default=15555)
    parser.add_argument("--worker", type=int, help=argparse.SUPPRESS)  # its value is the number of followers
    options = parser.parse_args()
    if options.worker is not None:
        run_board(options)
        return
    with tempfile.TemporaryDirectory() as cache:  # so that nothing is written into a checkout
        for _, followers, checkout in product(
            range(options.rounds), options.followers or [0], options.checkouts
        ):
            paths = {"PYTHONPATH": str(Path(checkout).resolve()), "PYTHONPYCACHEPREFIX": cache}
            argv = sys.executable, __file__, *sys.argv[1:], f"--worker={followers}"
            output = subprocess.check_output(
                argv, env=os.environ | paths | {"PYTHONSAFEPATH": "1"}, text=True
            )
            print(f"{checkout}: {output}", end="", flush=True)


if __name__ == "__main__":
    main()
