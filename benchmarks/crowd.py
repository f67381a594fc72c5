"""Measure what a lecture hall of open pages costs a board with three servers.

    python -m benchmarks.crowd [--pages 1000] [--policy invite|open] [--posts 300000] [--browser] [--formulas]

Times are the processor time of all roles together. Every page must get every post, reaction and vote, or the run fails. With ``--browser``,
a real Chromium has the board open too, and its requests in each part are printed: the simulated pages must make the same.
"""

import argparse
import asyncio
import contextlib
import inspect
import itertools
import json
import random
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter, OrderedDict
from pathlib import Path

import msgpack
import zmq

from benchmarks.crowd_pages import CHANNEL, Page
from benchmarks.publish import cpu_seconds
from benchmarks.warm_up import wait_until_idle
from tests.browser.driver import Person, WebRole
from tests.equipment.torture.cluster import ProcessCluster

INVITATION = "i" * 22
JOINING = 300
"""This many people join within a minute, and later react."""

THREADED_CHANNEL, THREADS = "duvidas", 10_000

STREAMS_MAX = 2000
IN_FLIGHT = 256
REQUEST_NUMBERS = itertools.count()


def setup_key(board):
    command = [
        Path(sys.executable).with_name("twistd"),
        "bulletin-admin",
        "--data",
        board.folder,
        "--json",
        "setup",
    ]
    return json.loads(subprocess.run(command, capture_output=True, check=True).stdout)["link"].rpartition(
        "="
    )[2]


def fill(board, posts, token):
    """Post to 30 channels; a tenth of the posts mentions somebody, and a seventh replies."""
    channels = [f"canal{number}" for number in range(30 if posts else 0)]
    send_all(board, [("channel", {"channel": name}) for name in channels], token)
    requests = []
    for number in range(posts):
        text = f"{'@prof ' * (number % 10 == 0)}mensagem {number} {'palavra ' * 10}"
        reply = {"reply": 1 + number // 60} if number % 7 == 0 and number > 1000 else {}
        requests.append(("publish", {"channel": channels[number % 30], "message": text, **reply}))
    send_all(board, requests, token)


def fill_threads(board, token):
    """Create a threaded channel in which every thread has two replies, and all but one in a hundred are resolved."""
    here, roots = {"channel": THREADED_CHANNEL}, range(1, THREADS + 1)
    send_all(board, [("channel", here | {"threads": True})], token)
    send_all(
        board,
        [("publish", here | {"message": f"pergunta {root} {'palavra ' * 10}"}) for root in roots],
        token,
    )
    send_all(
        board,
        [("publish", here | {"message": "resposta " * 10, "reply": root}) for root in [*roots, *roots]],
        token,
    )
    send_all(board, [("resolve", here | {"seq": root}) for root in roots if root % 100], token)


def send_all(board, requests, token):
    socket = zmq.Context.instance().socket(zmq.DEALER)
    socket.connect(board.broker_endpoint)
    waiting = OrderedDict((f"fill-{next(REQUEST_NUMBERS)}", request) for request in requests)
    while batch := list(itertools.islice(waiting.items(), IN_FLIGHT)):
        for id_, (service, data) in batch:
            fields = {"user": "prof", "token": token, "id": id_, **data}
            socket.send_multipart([b"", msgpack.packb({"service": service, "data": fields})])
        for _ in batch:
            reply = msgpack.unpackb(socket.recv_multipart()[-1])["data"]
            if "tente_em" not in reply:
                assert "erro" not in reply, reply
                del waiting[reply["id"]]
    socket.close()


class Hall:
    def __init__(self, board, web, options):
        self.board, self.web, self.options = board, web, options
        self.port, self.requests = board.base + 4, Counter()
        self.teacher = Page(self.port, "prof", Counter())
        self.pages, self.tasks, self.browser = [], [], None

    def cpu(self):
        web = self.web.role.running.pid
        workers = map(int, Path(f"/proc/{web}/task/{web}/children").read_text().split())
        roles = (role.running.pid for role in self.board.roles if role.alive)
        return {pid: cpu_seconds(pid) for pid in (*roles, *workers)}

    @contextlib.contextmanager
    def part(self, name):
        """Measure a part, and print a line for it with the notes that it adds."""
        before, started, notes = self.cpu(), time.monotonic(), []
        self.requests.clear()
        yield notes
        self.used = sum(seconds - before.get(pid, 0) for pid, seconds in self.cpu().items())
        web = self.web.role.running.pid
        in_web = self.cpu()[web] - before.get(web, 0)
        figures = f"{self.used:.2f} s of processor time ({in_web:.2f} s in the web role) in {time.monotonic() - started:.1f} s"
        print(f"{name}: {'; '.join([figures, *notes])}; requests: {dict(self.requests) or 0}", flush=True)
        if self.browser:
            script = "const all = performance.getEntriesByType('resource'); performance.clearResourceTimings(); return all.map((each) => each.name)"
            names = [url.partition("/api/")[2].partition("?")[0] for url in self.browser.run(script)]
            print(f"    the real page's requests: {dict(Counter(filter(None, names))) or 0}", flush=True)

    async def until(self, condition, seconds=120):
        deadline = time.monotonic() + seconds
        while not all(map(condition, self.pages)):
            for task in self.tasks:
                assert not task.done(), task.exception()
            assert time.monotonic() < deadline, (
                f"{sum(not condition(page) for page in self.pages)} pages are behind"
            )
            await asyncio.sleep(0.1)

    async def found_board(self):
        policy = {"invite": "convite", "open": "aberto"}[self.options.policy]
        key = setup_key(self.board)
        founder = {
            "key": key,
            "password": "segredo123",
            "board_name": "Turma",
            "policy": policy,
            "channel": CHANNEL,
        }
        self.teacher.token = (await self.teacher.ask("setup", write=True, **founder))["token"]
        await self.teacher.ask("create_link", write=True, kind="invite", key=INVITATION)
        await self.teacher.ask("set", write=True, setting="anuncios", channel=CHANNEL, value=True)
        await self.announce()

    async def set_up(self):
        await self.found_board()
        fill(self.board, self.options.posts, self.teacher.token)
        if not self.options.formulas:
            fill_threads(self.board, self.teacher.token)
        await wait_until_idle(self.cpu)
        if self.options.browser:
            self.browser = Person(self.web, "real")
            self.browser.open("/")
            login = {"user": "real", "password": "segredo123", "invite": INVITATION}
            self.browser.run(
                "return fetch('api/login', {method: 'POST', body: JSON.stringify(arguments[0])})", login
            )
            self.browser.log_in(f"/#{CHANNEL}")

    async def announce(self, text="aviso " * 20):
        return (await self.teacher.ask("publish", write=True, channel=CHANNEL, message=text))["seq"]

    async def join(self, count, seconds, *, copies=False):
        """Open more pages, evenly over some time. Copies are further pages of the people who are in."""

        async def one(number, delay):
            await asyncio.sleep(delay)
            page = Page(self.port, f"aluno{number:o}".replace("0", "9").replace("1", "8"), self.requests)
            if copies:
                original = random.choice(self.pages)
                page.user, page.token = original.user, original.token
            else:
                await page.log_in(INVITATION if self.options.policy == "invite" else "")
            self.pages.append(page)
            self.tasks.append(asyncio.create_task(page.run()))
            await page.is_current.wait()

        first = len(self.pages)
        await asyncio.gather(*(one(first + number, seconds * number / count) for number in range(count)))

    async def post_and_wait(self):
        """Return the delay after which 99 % of the pages have a new post."""
        started = time.monotonic()
        seq = await self.announce()
        await self.until(lambda page: seq in page.arrivals)
        return sorted(page.arrivals[seq] - started for page in self.pages)[len(self.pages) * 99 // 100]

    async def measure(self):
        await self.set_up()
        if self.options.formulas:
            await self.join(30, 5)
            await self.join(self.options.pages - 30, 40, copies=True)
            await asyncio.sleep(3)
            with self.part(f"{len(self.pages)} pages are idle"):
                await asyncio.sleep(30)
            await self.measure_formulas(self.used / 30)
            return
        with self.part("60 s without pages"):
            await asyncio.sleep(60 * self.options.idle)
        baseline = self.used
        with self.part(f"{JOINING} people join within a minute"):
            await self.join(JOINING, 60)
        rest = self.options.pages - JOINING
        with self.part(f"{rest} more join"):
            await self.join(rest, rest / 4)
        await asyncio.sleep(3)
        with self.part(f"{len(self.pages)} pages are idle"):
            await asyncio.sleep(60 * self.options.idle)
        idle_rate = self.used / (60 * self.options.idle)
        print(
            f"    {(self.used - baseline) / self.options.idle / len(self.pages) * 1000:.2f} ms for each page and minute"
        )
        await self.measure_posts(idle_rate)
        await self.measure_formulas(idle_rate)
        await self.measure_reactions()
        await self.measure_votes()
        await self.measure_threads()
        await self.measure_restart()
        with self.part(f"{STREAMS_MAX} pages are open") as notes:
            more = STREAMS_MAX - len(self.pages) - bool(self.browser)
            await self.join(more, more / 30, copies=True)
            notes.append(f"99 % have a post after {await self.post_and_wait():.2f} s")

    async def measure_posts(self, idle_rate):
        delays, started = [], time.monotonic()
        with self.part("10 posts") as notes:
            for _ in range(10):
                delays.append(await self.post_and_wait())
                await asyncio.sleep(1)
            notes.append(
                f"99 % have each after {statistics.median(delays):.2f} s, at worst {max(delays):.2f} s"
            )
        print(
            f"    {(self.used - idle_rate * (time.monotonic() - started)) / 10:.3f} s for each post, beyond idling"
        )
        if self.options.policy == "invite":
            with self.part("every page saves its read position"):
                await self.spread(self.pages, 30, Page.save_read_position)

    async def measure_formulas(self, idle_rate):
        """Alternate plain posts and posts with a new formula. The first formula starts the worker."""

        async def cost(text, is_rendered):
            before, started = sum(self.cpu().values()), time.monotonic()
            expected = self.pages[0].renderings + is_rendered
            seq = await self.announce(text)
            await self.until(lambda page: seq in page.arrivals and page.renderings == expected)
            await asyncio.sleep(0.3)
            return sum(self.cpu().values()) - before - idle_rate * (time.monotonic() - started)

        with self.part("30 plain posts and 31 with a formula") as notes:
            first, plain, formula = await cost("$x^2$", True), 0, 0
            for number in range(30):
                plain += await cost("aviso " * 20, False) / 30
                formula += await cost(rf"Como resolvo $\frac{{x^2-{number}}}{{x-1}}$?", True) / 30
            notes.append(f"beyond idling, {plain:.3f} s for a plain post, and {formula:.3f} s for a formula")
            notes.append(f"{formula / plain:.1f} times as much; {first:.2f} s for the first formula")
        with self.part("10 kB of code, 5 times without a language and 5 times with one") as notes:
            code, plain, colored = inspect.getsource(argparse.HelpFormatter)[:10_000], 0, 0
            for number in range(5):
                plain += await cost(f"```\n{number}\n{code}\n```", False) / 5
                colored += await cost(f"```py\n{number}\n{code}\n```", True) / 5
            notes.append(
                f"beyond idling, {plain:.3f} s and {colored:.3f} s: {colored / plain:.1f} times as much"
            )

    async def spread(self, pages, seconds, act):
        async def one(page):
            await asyncio.sleep(seconds * random.random())
            await act(page)

        await asyncio.gather(*map(one, pages))

    async def measure_reactions(self):
        post = {"channel": CHANNEL, "seq": max(self.pages[0].arrivals), "emoji": "👍"}
        with self.part(f"{JOINING} people react within 10 s") as notes:
            reacting = asyncio.create_task(
                self.spread(self.pages[:JOINING], 10, lambda page: page.ask("react", write=True, **post))
            )
            await asyncio.sleep(5)
            notes.append(f"99 % have a post meanwhile after {await self.post_and_wait():.2f} s")
            await reacting
            await self.until(lambda page: len(page.reactions) == JOINING)

    async def measure_votes(self):
        poll = {"channel": CHANNEL, "question": "Quando?", "options": ["sexta", "sábado"]}
        post = {"channel": CHANNEL, "seq": (await self.teacher.ask("poll", write=True, **poll))["seq"]}
        with self.part(f"{len(self.pages)} people vote within 30 s") as notes:
            voting = asyncio.create_task(
                self.spread(
                    self.pages,
                    30,
                    lambda page: page.ask("vote", write=True, options=[random.randint(1, 2)], **post),
                )
            )
            await asyncio.sleep(15)
            notes.append(f"99 % have a post meanwhile after {await self.post_and_wait():.2f} s")
            await voting
            await self.until(lambda page: page.voters == len(self.pages))

    async def measure_threads(self):
        here = {"channel": THREADED_CHANNEL}
        for name, fields in (("newest", {}), ("open", {"open": "true"})):
            with self.part(f"{JOINING} people list the {name} of {THREADS} threads within 10 s"):
                await self.spread(
                    self.pages[:JOINING],
                    10,
                    lambda page, fields=fields: page.ask("threads", **here, **fields),
                )
        with self.part("10 replies in a thread"):
            for page in self.pages[:10]:
                seq = (
                    await page.ask("publish", write=True, message="resposta " * 10, reply=THREADS, **here)
                )["seq"]
                await self.until(lambda page, seq=seq: seq in page.replies)
                await asyncio.sleep(1)

    async def measure_restart(self):
        with self.part("the web role is killed, and a post is made as soon as it is back") as notes:
            self.web.role.kill()
            self.web.role.start()
            seq = await self.announce()
            await self.until(lambda page: seq in page.arrivals and page.is_current.is_set())
            notes.append(
                f"{(self.requests.total() - self.requests['failed']) / len(self.pages):.1f} requests for each page"
            )


async def run(hall):
    try:
        await hall.measure()
    finally:
        if hall.browser:
            hall.browser.quit()


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--pages", type=int, default=1000, help=f"from {JOINING} to {STREAMS_MAX - 1}")
    parser.add_argument("--policy", choices=("invite", "open"), default="invite")
    parser.add_argument("--posts", type=int, default=0, help="the board's history")
    parser.add_argument("--idle", type=float, default=1.0, help="the minutes of each idle part")
    parser.add_argument("--browser", action="store_true")
    parser.add_argument("--formulas", action="store_true", help="only compare formulas with plain posts")
    options = parser.parse_args()
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65_536), hard))
    with tempfile.TemporaryDirectory(prefix="bulletin-crowd-") as folder:
        board = ProcessCluster(Path(folder))
        try:
            web = WebRole(board)
            board.start()
            asyncio.run(run(Hall(board, web, options)))
        finally:
            board.destroy()


if __name__ == "__main__":
    main()
