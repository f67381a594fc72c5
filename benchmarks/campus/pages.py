"""A simulated page of a person with several courses. It makes the requests of the real page."""

import asyncio
import random
import time

from benchmarks.crowd_pages import CONNECTIONS_MAX, Page, index_of, parse_events

PERIOD_SECONDS = 30
"""A visible page polls for presence, and saves its read position, this often."""


class CampusPage(Page):
    """:ivar arrivals: when the page learned of each post, by channel and ``seq``."""

    def __init__(self, port, population, user, channel, requests, connections=CONNECTIONS_MAX):
        super().__init__(port, user, requests, population.token(user), connections)
        self.channel, self.loads = channel, 0
        self._heads, self._people = {}, []

    async def load(self):
        _, listed, people = await self.visit(self.channel)
        self.loads += 1
        self._people = people[:20]
        for channel, seq in zip(listed["channels"], listed["seqs"], strict=True):
            self._advance(channel, seq)

    async def stay_visible(self):
        await self.is_current.wait()
        saved = self._heads[self.channel]
        await asyncio.sleep(PERIOD_SECONDS * random.random())
        while True:
            await self.ask("online", names="\n".join(self._people))
            if saved < self._heads[self.channel]:
                saved = self._heads[self.channel]
                await self.ask(
                    "set", write=True, setting="lido", which=self.channel, value=saved, generation=0
                )
            await asyncio.sleep(PERIOD_SECONDS)

    def _advance(self, channel, last):
        for seq in range(self._heads.setdefault(channel, last) + 1, last + 1):
            self.arrivals[channel, seq], self._heads[channel] = time.monotonic(), seq

    async def _receive(self, since, cursor, events):
        if not self.cursor:
            await self.load()
        elif index_of(since) > index_of(self.cursor):
            missed = await self.missed_changes()
            cursor = missed["cursor"]
            if not missed["complete"]:
                await self.load()
            await self._follow([event for each in missed["deliveries"] for event in each["events"]])
        else:
            await self._follow(parse_events(events))
        self.cursor = cursor
        self.is_current.set()

    async def _follow(self, events):
        for event in events:
            if event["event"] == "post" and (channel := event["post"].get("channel")):
                seq = event["post"]["seq"]
                self.arrivals.setdefault((channel, seq), time.monotonic())
                self._heads[channel] = max(seq, self._heads.get(channel, 0))
            elif event["event"] == "stale" and (channel := event.get("channel")):
                if channel == self.channel:
                    await self.ask("history", channel=channel, since=self._heads[channel], limit=80)
                await self.ask("unread", write=True, final=True)
                self._advance(channel, event["seq"])
