"""Simulated pages for :mod:`benchmarks.crowd`. Each makes the requests of the real page, over connections of its own."""

import asyncio
import contextlib
import json
import random
import re
import time
from collections import Counter
from functools import lru_cache
from urllib.parse import urlencode

CHANNEL = "avisos"
CONNECTIONS_MAX = 5
"""A browser has six connections to a site, and the stream takes one."""

BATCH = re.compile(rb'event: changes\ndata: {"since":"([^"]*)","cursor":"([^"]*)","events":(.*)}\n\n')


@lru_cache(maxsize=256)
def parse_events(data):
    """Most pages receive the same bytes."""
    return json.loads(data)


def index_of(cursor):
    return int(cursor.partition(":")[2])


def retry_delay(seconds, failures):
    """As in ``api/backoff.js``."""
    return max(seconds, min(seconds * 2**failures, 8)) * (0.5 + random.random())


async def read_chunk(reader):
    """Return the data of the next HTTP chunk, which is empty at the end of the body."""
    size = int(await reader.readuntil(b"\r\n"), 16)
    return (await reader.readexactly(size + 2))[:-2]


class Page:
    """A page with the announcement channel open. It shows no private conversation, so it polls no presence.

    :param requests: counts the requests of all pages, by operation.
    :ivar arrivals: when each post of the channel arrived, by its number.
    """

    def __init__(self, port, user, requests: Counter, token="", connections=CONNECTIONS_MAX):
        self.port, self.user, self.requests, self.token = port, user, requests, token
        self.cursor = ""
        self.arrivals = {}
        self.reactions = set()
        self.voters = self.renderings = 0
        self.replies = set()
        self.is_current = asyncio.Event()
        self._idle, self._slots = [], asyncio.Semaphore(connections)

    def _head(self, method, path):
        authorization = f"Authorization: Bearer {self.token}\r\n" if self.token else ""
        return f"{method} /api/{path} HTTP/1.1\r\nHost: 127.0.0.1\r\nBulletin-Names: wire\r\n{authorization}"

    async def ask(self, operation, *, write=False, **fields):
        """Send a request, and retry it until its answer is final."""
        fields = {"user": self.user, **fields}
        if operation in ("history", "threads"):
            fields |= {"voter": self.user, "summary_for": self.user}
        if operation == "history":
            fields |= {"quotes": "true", "skip_bulk_deleted": "true"}
        body = json.dumps(fields) if write else ""
        head = (
            self._head("POST", operation) if write else self._head("GET", f"{operation}?{urlencode(fields)}")
        )
        return json.loads(await self._send(operation, head, body.encode()))

    async def upload(self, contents):
        """Store an attachment, and return its id."""
        head = self._head("PUT", f"files/anexo.bin?{urlencode({'user': self.user})}")
        return json.loads(await self._send("upload", head, contents))["id"]

    async def download(self, file):
        head = self._head("GET", f"file/{file}/anexo.bin?{urlencode({'user': self.user})}")
        return await self._send("download", head, b"")

    async def _send(self, operation, head, body):
        for failures in range(100):
            self.requests[operation] += 1
            with contextlib.suppress(OSError, asyncio.IncompleteReadError):  # the web role is down
                status, answer = await self._exchange(
                    f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body
                )
                if status < 500:
                    assert status == 200, answer
                    return answer
            self.requests["failed"] += 1
            await asyncio.sleep(retry_delay(1, failures))
        raise TimeoutError(operation)

    async def _exchange(self, request):
        async with self._slots:
            while self._idle and self._idle[-1][0].at_eof():
                self._idle.pop()[1].close()
            reader, writer = (
                self._idle.pop() if self._idle else await asyncio.open_connection("127.0.0.1", self.port)
            )
            writer.write(request)
            head = await reader.readuntil(b"\r\n\r\n")
            body = await reader.readexactly(int(re.search(rb"(?i)content-length: (\d+)", head)[1]))
            self._idle.append((reader, writer))
            return int(head[9:12]), body

    async def log_in(self, invitation):
        """Create an account with an invitation, or else take a name without a password."""
        await self.ask("about")
        secrets = {"password": "segredo123", "invite": invitation} if invitation else {}
        self.token = (await self.ask("login", write=True, conferir=True, **secrets)).get("token", "")

    async def run(self):
        failures = 0
        while True:
            with contextlib.suppress(OSError):  # the web role is down
                failures = 0 if await self._listen() else failures
            self.is_current.clear()
            await asyncio.sleep(retry_delay(0.5, failures))
            failures += 1

    async def _listen(self):
        """Follow one stream until it ends, and return whether it lasted."""
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        self.requests["feed"] += 1
        writer.write(f"{self._head('GET', 'feed?' + urlencode({'user': self.user}))}\r\n".encode())
        rest, lasted = b"", False
        try:
            if not (await reader.readuntil(b"\r\n\r\n")).startswith(b"HTTP/1.1 200"):
                self.requests["failed"] += 1
                return False
            while data := await read_chunk(reader):
                lasted = lasted or b"event: alive" in data
                complete, separator, rest = (rest + data).rpartition(b"\n\n")
                self.renderings += complete.count(b"event: rendered\ndata: [[")
                for since, cursor, events in BATCH.findall(complete + separator):
                    await self._receive(since.decode(), cursor.decode(), events)
        except asyncio.IncompleteReadError:  # the web role has died
            return lasted
        finally:
            writer.close()
        return lasted

    async def _receive(self, since, cursor, events):
        if not self.cursor:
            await self._load()
        elif index_of(since) > index_of(self.cursor):
            missed = await self.missed_changes()
            cursor = missed["cursor"]
            found = [event for delivery in missed["deliveries"] for event in delivery["events"]]
            if not missed["complete"]:
                await self._load()
            elif any(event["event"] in ("post", "stale") for event in found):
                await self.ask("history", channel=CHANNEL, since=max(self.arrivals), limit=80)
            if any(event["event"] == "stale" for event in found):
                await self.ask("unread", write=True, final=True)
            self._apply(found)
        else:
            self._apply(parse_events(events))
        self.cursor = cursor
        self.is_current.set()

    def _apply(self, events):
        for event in events:
            if event["event"] == "post" and event["post"].get("channel") == CHANNEL:
                self.arrivals.setdefault(event["post"]["seq"], time.monotonic())
            elif event["event"] == "post" and "thread" in event["post"]:
                self.replies.add(event["post"]["seq"])
            elif event["event"] == "votes":
                self.voters = event["voters"]
            elif event["event"] == "reactions":
                self.reactions.update(*event["added"].values())

    async def visit(self, channel=None):
        """Load the board at a channel, or at Home. Return the posts, the list of channels, and the people."""
        ask = self.ask
        _, listed, near = await asyncio.gather(
            ask("settings", mine="true"),
            ask("channels", mine="true"),
            ask("find_people", write=True, near=True, limit=300),
        )
        if channel:
            reads = [
                ask("history", channel=channel, limit=80),
                ask("settings", channel=channel, brief="true"),
            ]
        else:
            reads = [ask("mentions", roots="true", limit=20)]
        unread, page, *_ = await asyncio.gather(ask("unread", write=True, final=True), *reads)
        if unread.get("home") and listed.get("espacos"):
            await ask("home", write=True)
        people = [person["name"] for person in near["people"]]
        if near["more"] and (unknown := {post["user"] for post in page["messages"]}.difference(people)):
            await ask("find_people", write=True, names=sorted(unknown))
        return page, listed, people

    async def missed_changes(self):
        return await self.ask("changes", cursor=self.cursor, reaction_counts="true", caches_people="true")

    async def _load(self):
        page, *_ = await self.visit(CHANNEL)
        self.arrivals |= {post["seq"]: time.monotonic() for post in page["messages"]}

    async def save_read_position(self):
        await self.ask(
            "set", write=True, setting="lido", which=CHANNEL, value=max(self.arrivals), generation=0
        )
