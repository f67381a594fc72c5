"""Times ``bulletin space sync`` for a whole semester, and the posts that somebody writes meanwhile."""

import asyncio
import json
import os
import sys
import time
from collections import Counter
from itertools import cycle, islice

from benchmarks.campus.population import ADMINISTRATOR, COURSE_SIZE, PUBLIC_CHANNELS, STUDENT
from benchmarks.crowd_pages import Page
from benchmarks.warm_up import wait_until_idle

SYNCED_SPACES = 2000
POST_INTERVAL_SECONDS = 0.1
BASELINE_SECONDS = 5


def _registrar_file(population) -> bytes:
    rosters = cycle(population.courses(population.semesters).values())
    rows = [
        f"nova-{number},{user},{'member' if index else 'owner'}"
        for number, members in enumerate(islice(rosters, SYNCED_SPACES))
        for index, user in enumerate(members[:COURSE_SIZE])
    ]
    return "\n".join(("space,user,role", *rows)).encode()


async def _sync(deployment, file: bytes) -> str:
    process = await asyncio.create_subprocess_exec(
        *(
            sys.executable,
            "-c",
            "from bulletin.cli.main import main; main()",
            "--broker",
            deployment.cluster.broker_endpoint,
        ),
        *("--json", "space", "sync", "--yes", "-"),
        env=os.environ | {"BULLETIN_TOKEN": deployment.population.token(ADMINISTRATOR)},
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
    )
    output, _ = await process.communicate(file)
    assert process.returncode == 0
    (totals,) = (each for each in map(json.loads, output.splitlines()) if each["type"] == "totals")
    return f"{totals['create']:,} new spaces and {totals['add']:,} enrolments"


async def _beside_a_poster(deployment, job) -> None:
    page = Page(deployment.ports[0], STUDENT, Counter(), deployment.population.token(STUDENT))
    task, delays, before, started = asyncio.ensure_future(job), [], deployment.cpu(), time.monotonic()
    while not task.done():
        sent = time.monotonic()
        await page.ask("publish", write=True, channel=PUBLIC_CHANNELS[0], message="oi")
        delays.append(1000 * (time.monotonic() - sent))
        await asyncio.sleep(POST_INTERVAL_SECONDS)
    delays.sort()
    print(
        f"    {task.result()}: {time.monotonic() - started:.0f} s, with "
        f"{(deployment.cpu() - before).total():.0f} s of CPU time in all roles; {len(delays)} posts: "
        f"median {delays[len(delays) // 2]:.0f} ms, 99 % within {delays[len(delays) * 99 // 100]:.0f} ms, "
        f"all within {delays[-1]:.0f} ms"
    )


async def measure_sync(deployment) -> None:
    print("a registrar's file, and the same file again")
    file = _registrar_file(deployment.population)
    await wait_until_idle(deployment.cpu)
    await _beside_a_poster(deployment, asyncio.sleep(BASELINE_SECONDS, "without a sync"))
    for _ in range(2):
        await _beside_a_poster(deployment, _sync(deployment, file))
