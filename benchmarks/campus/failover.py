"""Kills containers of the large deployment under the crowd's load, and checks every acknowledged post."""

import asyncio
import itertools
import random
import time
from collections import defaultdict

from benchmarks.campus.compose import start_project
from benchmarks.campus.crowd import Crowd
from benchmarks.campus.deployment import Deployment
from benchmarks.campus.population import Population
from tests.deployment.docker_engine import run

_MARK = "failover"
_POSTS_PER_ATTACHMENT = 20
_ATTACHMENT_BYTES = 150_000
_PAGES_PER_WEB_ROLE = 1500


class FailoverCrowd(Crowd):
    def __init__(self, project, population, size, rate, seconds):
        # On loopback, Docker's proxy takes six descriptors for each connection, and exits when it has none.
        super().__init__(Deployment(population, [project.port()]), size, rate, seconds, connections=1)
        self._project, self._numbers, self._killed = project, itertools.count(), []
        self._acknowledged, self._attachments = defaultdict(dict), []
        self._latencies, self._pauses = [], []

    async def _publish(self, author, course, message, **fields):
        number = next(self._numbers)
        if number % _POSTS_PER_ATTACHMENT == 0:
            contents = random.randbytes(_ATTACHMENT_BYTES)
            file = await author.upload(contents)
            fields["files"] = [{"id": file, "name": "anexo.bin"}]
            self._attachments.append((course, file, contents))
        text, started = f"{_MARK} {message}{number}", time.monotonic()
        seq = await super()._publish(author, course, text, **fields)
        self._latencies.append(time.monotonic() - started)
        self._acknowledged[course][text] = seq
        return seq

    async def _post_steadily(self):
        self._latencies.clear()
        delivery = await super()._post_steadily()
        print(f"    {len(self._latencies):,} posts: all acknowledged within {max(self._latencies):.2f} s")
        self._pauses.append((max(self._latencies), delivery))
        return delivery

    async def _inject_faults(self):
        project = self._project
        print(f"    memory: {', '.join(await asyncio.to_thread(project.memory))}")
        victims = {
            "etcd's leader dies": project.etcd_leader,
            "the board's leader dies too": project.board_leader,
            "a web role dies too": project.oldest_web_role,
        }
        for label, find in victims.items():
            await self._kill_under_load(label, find)
        await self._part("they restart", self._post_steadily(), self._restart())
        await self._kill_under_load("all three die at once", *victims.values())
        await self._verify()
        await self._restart()
        acknowledgement, delivery = map(max, zip(*self._pauses, strict=True))
        print(
            f"longest pause: {acknowledgement:.1f} s until a post was acknowledged, "
            f"{delivery:.1f} s until every member's page had it"
        )

    async def _kill_under_load(self, label, *finders):
        containers = [await asyncio.to_thread(find) for find in finders]

        async def kill():
            await asyncio.sleep(self._seconds / 4)
            await asyncio.to_thread(run, "docker", "kill", *containers)

        self._killed += containers
        await self._part(label, self._post_steadily(), kill())

    async def _restart(self):
        await asyncio.to_thread(run, "docker", "start", *self._killed)
        self._killed.clear()
        await asyncio.to_thread(self._project.wait_until_healthy)

    async def _verify(self):
        """Check that each post is stored once, under its acknowledged ``seq``, and each attachment intact."""
        for course, posts in self._acknowledged.items():
            differences = await self._stored_posts(course) ^ set(posts.items())
            assert not differences, f"lost, moved or duplicated in {course}: {differences}"
        for course, file, contents in self._attachments:
            assert await self._audience[course][0].download(file) == contents, f"{file} is damaged"
        print(
            f"nothing is lost or duplicated: {sum(map(len, self._acknowledged.values())):,} acknowledged "
            f"posts, {len(self._attachments)} attachments"
        )

    async def _stored_posts(self, course):
        reader, since, found = self._audience[course][0], 0, set()
        while posts := (await reader.ask("history", channel=course, since=since))["messages"]:
            found |= {(post["message"], post["seq"]) for post in posts if post["message"].startswith(_MARK)}
            since = posts[-1]["seq"]
        return found


def check_failover(filled, pages, rate, seconds):
    with start_project(filled, web_roles=2 + (pages - 1) // _PAGES_PER_WEB_ROLE) as project:
        asyncio.run(FailoverCrowd(project, Population.load(filled), pages, rate, seconds).measure())
