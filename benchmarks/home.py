"""Measure the CPU time of a visit with Home, for teachers of 20 and of five classes, and a pupil in five.

    python -m benchmarks.home BOARD [--against CHECKOUT] [--keep FOLDER]

BOARD is a folder that `python -m benchmarks.campus --only fill --boards FOLDER` has filled. A copy gets 25
more classes, each with a year of posts. With --against, that checkout and this one each run a copy, and are
visited in turn. For that, fill the board at a --level that both can open. With --keep, the copies stay in a
folder, where the next run reuses them.
"""

import argparse
import asyncio
import shutil
import statistics
import tempfile
import time
from collections import Counter, defaultdict
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from benchmarks.campus.deployment import Deployment, web_role
from benchmarks.campus.pages import CampusPage
from benchmarks.campus.population import COURSE_SIZE, Population, channels_of, user_name
from tests.equipment.torture.cluster import ProcessCluster
from tests.recorded.sample_data import checkout_environment

QUESTIONS = 200
ANNOUNCEMENTS = 80
WAITING = 2
"""These three are per class. The teacher answers the other questions, and half of those are resolved."""

TEACHERS = [user_name(0)] * 20 + [user_name(1000)] * 5
"""The teacher of each class."""

VISITORS = {
    "a teacher of 20": (TEACHERS[0], "ano-0"),
    "a teacher of five": (TEACHERS[20], "ano-20"),
    "a pupil": (user_name(1), "ano-0"),
}
"""Each visitor's account, and the channel that they open."""

REPEATS = 6
IDLE_SAMPLE_SECONDS = 1
WARM_UP_ROUNDS = 6
"""These don't count: after a start, caches are cold, and servers check their index and attachments."""

POSTPONE_PURGE = "import bulletin.storage.indexes.search as search; search.PURGE_DELAY_SECONDS = 1800\n"
"""A server rewrites its index soon after each start, which would count as load."""


@contextmanager
def running(folder, checkout):
    cluster = ProcessCluster(folder)
    port = cluster.base + 12
    cluster.roles.append(web_role(cluster, "web", port))
    for server in cluster.servers:
        server.command[2] = POSTPONE_PURGE + server.command[2]
    try:
        for role in cluster.roles:
            role.environment |= checkout_environment(checkout or Path(__file__).parents[1])
            role.start()
        for role in cluster.roles:
            role.wait_ready(600)
        yield Deployment(Population.load(folder), [port], cluster)
    finally:
        cluster.destroy()


def page_of(deployment, user, channel=None):
    return CampusPage(deployment.ports[0], deployment.population, user, channel, Counter())


async def add_class(deployment, number):
    space, questions, _ = channels_of(f"ano-{number}")
    names = [user_name(1 + number // 5 * COURSE_SIZE + each) for each in range(COURSE_SIZE)]
    pages = [page_of(deployment, name) for name in (TEACHERS[number], *names)]
    teacher, *pupils = (partial(page.ask, write=True) for page in pages)
    text = "Como se resolve este exercício da lista? " * 4
    await teacher("create_space", space=space, members=names)
    for _ in range(ANNOUNCEMENTS):
        await teacher("publish", channel=space, message=text)
    await pupils[0]("set", setting="lido", which=space, value=ANNOUNCEMENTS - 1, generation=0)
    await teacher("set", setting="lido", which=space, value=ANNOUNCEMENTS, generation=0)
    for count in range(QUESTIONS):
        asker = pupils[count % COURSE_SIZE]
        root = (await asker("publish", channel=questions, message=text))["seq"]
        if count < QUESTIONS - WAITING:
            await teacher("publish", channel=questions, message=text, reply=root)
            if count % 2:
                await asker("resolve", channel=questions, seq=root)


async def add_classes(deployment):
    await asyncio.gather(*(add_class(deployment, number) for number in range(len(TEACHERS))))


async def read_question_lists(deployment):
    """Leave the teacher of five only the waiting questions to read. The other teacher reads none."""
    for number, teacher in enumerate(TEACHERS):
        if teacher == TEACHERS[-1]:
            _, questions, _ = channels_of(f"ano-{number}")
            await page_of(deployment, teacher).ask(
                "mark_thread", write=True, channel=questions, thread=0, seq=2 * (QUESTIONS - WAITING)
            )


async def wait_for_upgrade(page):
    async with asyncio.timeout(120):
        while True:
            if (await page.ask("unread", write=True, final=True)).get("home"):
                return
            await asyncio.sleep(1)


async def measure(current, baseline, rounds):
    """Return the milliseconds of CPU time of each kind of visit in each round, less an idle board's."""
    actions, samples = {}, defaultdict(list)
    for role, visitor in VISITORS.items():
        page = page_of(current, *visitor)
        await wait_for_upgrade(page)
        actions[role, "Home"] = current, page.visit
        if baseline:
            actions[role, "a channel, other version"] = baseline, page_of(baseline, *visitor).load
        actions[role, "a channel"] = current, page.load
    await asyncio.gather(*map(read_question_lists, filter(None, (current, baseline))))
    pause = partial(asyncio.sleep, IDLE_SAMPLE_SECONDS)
    for number in range(-WARM_UP_ROUNDS, rounds):
        idle = await asyncio.gather(*(cpu_and_seconds(board, pause, 1) for board, _ in actions.values()))
        for (label, (board, act)), (idle_cpu, idle_seconds) in zip(actions.items(), idle, strict=True):
            used, seconds = await cpu_and_seconds(board, act, REPEATS)
            samples[label].append(1000 * (used - idle_cpu * seconds / idle_seconds) / REPEATS)
        print(f"round {number}:", *(round(costs[-1]) for costs in samples.values()), flush=True)
    return {label: costs[WARM_UP_ROUNDS:] for label, costs in samples.items()}


async def cpu_and_seconds(deployment, act, repeats):
    before, started = cpu_seconds(deployment), time.monotonic()
    for _ in range(repeats):
        await act()
    return cpu_seconds(deployment) - before, time.monotonic() - started


def cpu_seconds(deployment):
    """Read Linux's CPU clock of each role, since the 10 ms ticks of /proc are too coarse for a few visits."""
    # This is the clock id that clock_getcpuclockid(3) returns.
    return sum(time.clock_gettime(~role.running.pid << 3 | 2) for role in deployment.cluster.roles)


def prepare(board, folder, checkout):
    first = shutil.copytree(board, folder / "baseline")
    with running(first, checkout) as deployment:
        asyncio.run(add_classes(deployment))
    shutil.copytree(first, folder / "current", ignore=shutil.ignore_patterns("control"))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("board", type=Path)
    parser.add_argument("--against", type=Path)
    parser.add_argument("--keep", type=Path)
    parser.add_argument("--rounds", type=int, default=15)
    options = parser.parse_args()
    with ExitStack() as stack:
        folder = Path(options.keep or stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        if not (folder / "current").exists():
            prepare(options.board, folder, options.against)
        baseline = options.against and stack.enter_context(running(folder / "baseline", options.against))
        current = stack.enter_context(running(folder / "current", None))
        samples = asyncio.run(measure(current, baseline, options.rounds))
    print("CPU time in all roles: the median, and the quartiles")
    for (role, label), costs in samples.items():
        low, median, high = statistics.quantiles(costs)
        print(f"{role}, {label}: {median:.1f} ms ({low:.1f} to {high:.1f})")


if __name__ == "__main__":
    main()
