"""Measures how soon posts reach thousands of open pages, also while a web role dies."""

import asyncio
import random
import time
from collections import Counter, defaultdict

from benchmarks.campus.pages import CampusPage
from benchmarks.crowd_pages import CONNECTIONS_MAX
from benchmarks.warm_up import wait_until_idle

OPENING_AT_ONCE = 16
DELIVERY_SECONDS_MAX = 120


class Crowd:
    def __init__(self, deployment, size, rate, seconds, connections=CONNECTIONS_MAX):
        self._deployment, self._rate, self._seconds = deployment, rate, seconds
        self._requests, self._courses = Counter(), defaultdict(list)
        population, ports = deployment.population, deployment.ports
        rosters = population.current_chats()
        for course, members in rosters.items():
            for user in members:
                self._courses[user].append(course)
        pages = {
            user: CampusPage(
                ports[number % len(ports)],
                population,
                user,
                self._courses[user][0],
                self._requests,
                connections,
            )
            for number, user in enumerate(population.enrolled(population.semesters)[:size])
        }
        self._pages = list(pages.values())
        self._audience = {
            course: [pages[user] for user in members if user in pages] for course, members in rosters.items()
        }

    async def measure(self):
        await wait_until_idle(self._deployment.cpu)
        async with asyncio.TaskGroup() as group:  # A page that fails ends the run.
            tasks, slots = [], asyncio.Semaphore(OPENING_AT_ONCE)

            async def open_page(page):
                async with slots:
                    tasks.extend(map(group.create_task, (page.run(), page.stay_visible())))
                    await page.is_current.wait()

            await self._part(f"{len(self._pages):,} pages open", *map(open_page, self._pages))
            await self._part(f"{self._rate:g} posts a second", self._post_steadily())
            await self._inject_faults()
            for task in tasks:
                task.cancel()

    async def _inject_faults(self):
        if self._deployment.web_roles:
            await self._part("a web role dies", self._post_steadily(), self._kill_web_role())

    async def _part(self, label, *jobs):
        print(label)
        before, own, started = self._deployment.cpu(), time.process_time(), time.monotonic()
        self._requests.clear()
        await asyncio.gather(*jobs)
        seconds = time.monotonic() - started
        used = {**(self._deployment.cpu() - before), "the benchmark": time.process_time() - own}
        print(f"    requests in {seconds:.0f} s: {dict(self._requests)}")
        print(f"    of a core: {', '.join(f'{name} {cpu / seconds:.0%}' for name, cpu in used.items())}")

    async def _publish(self, author, course, message, **fields):
        """Return the ``seq`` of a new post, once it is acknowledged."""
        fields |= {"channel": course, "message": message, "id": random.randbytes(16).hex()}
        return (await author.ask("publish", write=True, **fields))["seq"]

    async def _post(self, delay):
        """Post in a course, and return the delay at each member's page. The run fails if one lacks it."""
        await asyncio.sleep(delay)
        author, started = random.choice(self._pages), time.monotonic()
        course = random.choice(self._courses[author.user])
        post = course, await self._publish(author, course, "aviso " * 15)
        while missing := [page.user for page in self._audience[course] if post not in page.arrivals]:
            assert time.monotonic() - started < DELIVERY_SECONDS_MAX, f"{missing} lack {post}"
            await asyncio.sleep(0.5)
        return [page.arrivals[post] - started for page in self._audience[course]]

    async def _post_steadily(self):
        starts = [self._seconds * random.random() for _ in range(round(self._rate * self._seconds))]
        delays = sorted(delay for each in await asyncio.gather(*map(self._post, starts)) for delay in each)
        print(
            f"    {len(delays):,} deliveries: median {delays[len(delays) // 2]:.2f} s, "
            f"99 % within {delays[len(delays) * 99 // 100]:.2f} s, all within {delays[-1]:.2f} s"
        )
        return delays[-1]

    async def _kill_web_role(self):
        """Kill the last web role, and send its pages to the others, as a load balancer would."""
        await asyncio.sleep(self._seconds / 4)
        *others, port = self._deployment.ports
        moved = [page for page in self._pages if page.port == port]
        before, loads, started = self._requests.copy(), self._count_loads(), time.monotonic()
        self._deployment.web_roles[-1].kill()
        for number, page in enumerate(moved):
            page.port = others[number % len(others)]
            page.is_current.clear()
        async with asyncio.timeout(DELIVERY_SECONDS_MAX):
            await asyncio.gather(*(page.is_current.wait() for page in moved))
        print(
            f"    its {len(moved):,} pages are current after {time.monotonic() - started:.1f} s, with "
            f"{self._count_loads() - loads} full reloads; all requests meanwhile: {dict(self._requests - before)}"
        )

    def _count_loads(self):
        return sum(page.loads for page in self._pages)
