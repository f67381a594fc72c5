"""Measure the CPU time of a visit with Home, for a teacher of 20 classes and a pupil in five of them.

    python -m benchmarks.home BOARD [--against CHECKOUT]

BOARD is a folder that `python -m benchmarks.campus --only fill --level 21 --boards FOLDER` has filled. A copy
gets 20 more classes, each with a year of posts. With --against, that checkout and this one take turns on it.
"""

import argparse
import asyncio
import shutil
import statistics
import tempfile
import time
from collections import Counter, defaultdict
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from benchmarks.campus.deployment import Deployment, web_role
from benchmarks.campus.pages import CampusPage
from benchmarks.campus.population import COURSE_SIZE, Population, channels_of, user_name
from bulletin.torture.cluster import ProcessCluster
from tests.recorded.sample_data import checkout_environment

CLASSES = 20
QUESTIONS = 200
ANNOUNCEMENTS = 80
WAITING = 2
"""These three are per class. The teacher answers the other questions, and half of those are resolved."""

TEACHER, PUPIL = user_name(0), user_name(1)
OPEN_CHANNEL = "ano-0"
TURNS, ROUNDS, REPEATS = 2, 7, 12
IDLE_SAMPLE_SECONDS = 4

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


def page_of(deployment, user):
    return CampusPage(deployment.ports[0], deployment.population, user, OPEN_CHANNEL, Counter())


async def add_class(deployment, number):
    space, questions, _ = channels_of(f"ano-{number}")
    names = [user_name(1 + number // 5 * COURSE_SIZE + each) for each in range(COURSE_SIZE)]
    teacher, *pupils = (partial(page_of(deployment, name).ask, write=True) for name in (TEACHER, *names))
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
    await asyncio.gather(*(add_class(deployment, number) for number in range(CLASSES)))


async def wait_for_upgrade(page):
    async with asyncio.timeout(120):
        while True:
            if (await page.ask("unread", write=True, final=True)).get("home"):
                return
            await asyncio.sleep(1)


async def sample(deployment, samples, *, is_baseline):
    actions = {}
    for role, user in ("teacher", TEACHER), ("pupil", PUPIL):
        page = page_of(deployment, user)
        actions[role, "a channel, other version" if is_baseline else "a channel"] = page.load
        if not is_baseline:
            await wait_for_upgrade(page)
            actions[role, "Home"] = page.visit
            actions[role, "only the request home"] = partial(page.ask, "home", write=True)
    for act in [*actions.values()] * 6:  # warms the caches of all servers
        await act()
    for _ in range(ROUNDS):
        idle, idle_seconds = await cpu_and_seconds(deployment, partial(asyncio.sleep, IDLE_SAMPLE_SECONDS), 1)
        for label, act in actions.items():
            used, seconds = await cpu_and_seconds(deployment, act, REPEATS)
            samples[label].append(1000 * (used - idle * seconds / idle_seconds) / REPEATS)


async def cpu_and_seconds(deployment, act, repeats):
    before, started = deployment.cpu(), time.monotonic()
    for _ in range(repeats):
        await act()
    return (deployment.cpu() - before).total(), time.monotonic() - started


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("board", type=Path)
    parser.add_argument("--against", type=Path)
    options, samples = parser.parse_args(), defaultdict(list)
    with tempfile.TemporaryDirectory() as scratch:
        first = shutil.copytree(options.board, Path(scratch, "first"))
        with running(first, options.against) as deployment:
            asyncio.run(add_classes(deployment))
        boards = {options.against: first}
        if options.against:
            boards[None] = shutil.copytree(
                first, Path(scratch, "upgraded"), ignore=shutil.ignore_patterns("control")
            )
        for checkout, folder in [*boards.items()] * TURNS:
            with running(folder, checkout) as deployment:
                asyncio.run(sample(deployment, samples, is_baseline=checkout is not None))
    for (role, label), costs in sorted(samples.items()):
        print(f"{role}, {label}: {statistics.median(costs):.1f} ms of CPU in all roles")


if __name__ == "__main__":
    main()
