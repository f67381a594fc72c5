"""Compares the CPU time of a person's actions, in all roles, on a small and a large board."""

import asyncio
import itertools
import statistics
import time
from collections import Counter

from benchmarks.campus.filler import COMMON_WORD, OTHERS_WORD
from benchmarks.campus.pages import CampusPage
from benchmarks.campus.population import ADMINISTRATOR, COURSE_SIZE, STUDENT, display_name
from benchmarks.warm_up import wait_until_idle

ROUNDS = 7


class Actions:
    def __init__(self, deployment):
        population = deployment.population
        self._course = next(iter(population.current_chats()))
        self._student, self._administrator = (
            CampusPage(deployment.ports[0], population, user, self._course, Counter())
            for user in (STUDENT, ADMINISTRATOR)
        )
        self._people = itertools.cycle(population.enrolled(population.semesters))
        self._typed = itertools.cycle(itertools.accumulate("maria silv"))

    async def visit(self):
        await self._student.load()

    async def visit_home(self):
        await self._student.visit()

    async def type_mention(self):
        await self._student.ask("find_people", write=True, matching=next(self._typed), channel=self._course)

    async def search_common_word(self):
        assert (await self._student.ask("search", text=COMMON_WORD))["messages"]

    async def search_others_word(self):
        assert not (await self._student.ask("search", text=OTHERS_WORD))["messages"]

    async def list_mentions(self):
        await self._student.ask("mentions")

    async def enrol(self):
        ask, space = self._administrator.ask, f"turma-{time.time_ns()}"
        users = list(itertools.islice(self._people, COURSE_SIZE))
        await ask("create_space", write=True, space=space)
        roster = await ask("read_class_list", write=True, text="\n".join(map(display_name, users)))
        assert len(roster["entries"]) == len(users), roster
        await ask("set_roles", write=True, space=space, members=users)


ACTIONS = (
    ("a visit to Home", Actions.visit_home, 15),
    ("a visit to a channel", Actions.visit, 15),
    ("a key after @", Actions.type_mention, 60),
    ("a search for a common word", Actions.search_common_word, 30),
    ("a search for a word that only others use", Actions.search_others_word, 60),
    ("the list of mentions", Actions.list_mentions, 60),
    ("a space of 40", Actions.enrol, 8),
)
"""Each is repeated often enough for the kernel's CPU counters, which have a resolution of 10 ms."""


async def compare_costs(small, large):
    idle_rates = await asyncio.gather(wait_until_idle(small.cpu), wait_until_idle(large.cpu))
    boards = [(each, Actions(each), rate, []) for each, rate in zip((small, large), idle_rates, strict=True)]
    print(f"CPU time in all roles, with {small.population.people:,} and {large.population.people:,} people")
    for label, act, repeats in ACTIONS:
        for deployment, actions, idle_rate, samples in boards * ROUNDS:
            before, started = deployment.cpu(), time.monotonic()
            for _ in range(repeats):
                await act(actions)
            used = (deployment.cpu() - before).total() - idle_rate * (time.monotonic() - started)
            samples.append(1000 * used / repeats)
        low, high = (statistics.median(samples[-ROUNDS:]) for *_, samples in boards)
        print(f"    {label}: {low:.1f} and {high:.1f} ms, {high / low:.2f} times")
