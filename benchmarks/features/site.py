"""A team's board of a chosen size, what the actions need on it, and the meter of their costs."""

import json
import shutil
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from itertools import count
from pathlib import Path
from random import Random
from typing import Any, NamedTuple, Self

from benchmarks.campus.population import display_name, user_name
from tests.browser.driver import WAIT_TIMEOUT_SECONDS, WebRole
from tests.browser.gestures import PASSWORD
from tests.equipment.torture import forked
from tests.equipment.torture.cluster import ProcessCluster, parse_metrics

USER, GENERAL, POLLS = "rita", "general", "polls"
HOOK_KEY = "bib_" + "k" * 32
DAY = 86_400
_WORDS = """the report is due on **Friday** ¿quién trae el `proyector`? reunião às 14h
    https://example.org/notes 🎉 please review _before_ lunch""".split()  # noqa: SIM905

Step = tuple[str, Callable[[], object]]
"""A label, and the action to measure. What precedes it in a tour is not measured."""


class Cost(NamedTuple):
    """Milliseconds of CPU time, and counts."""

    client: float
    board: float
    requests: float
    writes: float


class OpenBoard(NamedTuple):
    """A stopped board that has accounts and webhooks, but no administrator yet."""

    data: Path
    tokens: dict[str, str]
    scale: int
    seed: int


def each(act: Callable[[Any], Any], items: Iterable[Any]) -> list[Any]:
    with ThreadPoolExecutor(16) as pool:
        return list(pool.map(act, items))


def open_board(folder: Path, scale: int, seed: int) -> OpenBoard:
    def register(user: str) -> str:
        token = web.write("login", user=user, password=PASSWORD)["token"]
        web.write("set", user=user, token=token, setting="apelido", value=display_name(user))
        return token

    cluster = ProcessCluster(folder / "open", 1)
    web, users = WebRole(cluster), [user_name(n) for n in Random(seed).sample(range(100_000), 40 * scale)]
    try:
        cluster.start()
        with ThreadPoolExecutor(2) as pool:  # the server refuses many logins at once
            tokens = dict(zip(users, pool.map(register, users), strict=True))
        stranger = {"user": users[0], "token": tokens[users[0]], "channel": "offers"}
        web.write("channel", **stranger)
        for number in range(10 * scale):
            web.write("create_webhook", **stranger, name=f"hook{number}", key=f"bib_{number:032}")
        cluster.stop()
    finally:
        cluster.destroy()
    return OpenBoard(cluster.data(cluster.servers[0]), tokens, scale, seed)


def _cpu_seconds(pid: int) -> float:
    """Read the clock that ``clock_getcpuclockid`` names. The counters in /proc advance in steps of 10 ms."""
    return time.clock_gettime(~pid << 3 | 2)


class Site:
    """A running copy of an `OpenBoard`."""

    def __init__(self, board: OpenBoard) -> None:
        self._board, self._numbers = board, count()
        self.scale, self.random, self.tokens = board.scale, Random(board.seed), dict(board.tokens)
        self.people = list(board.tokens)
        self.guests, self.members = self.people[1::4], self.people[2::4]
        self.channels = [f"project-{number}" for number in range(30 * self.scale)]

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory(dir=self._board.data.parent))
            self.cluster = ProcessCluster(Path(folder), 1)
            stack.callback(self.cluster.destroy)
            self.web, self.data = WebRole(self.cluster), self.cluster.data(self.cluster.servers[0])
            shutil.copytree(self._board.data, self.data)
            self.cluster.start()
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stack.close()

    def cost_of(self, action: Callable[[], object], client_seconds: Callable[[], float]) -> Cost:
        def cpu() -> list[float]:
            board = sum(_cpu_seconds(role.running.pid) for role in self.cluster.roles)
            return [1000 * client_seconds(), 1000 * board]

        def counts() -> list[float]:
            metrics = parse_metrics(self.cluster.servers[0].get("/metrics", WAIT_TIMEOUT_SECONDS)[1])
            return [metrics["bulletin_server_succeeded_total"], metrics["bulletin_board_operations_total"]]

        counted = counts()
        before = cpu() + counted  # A scrape costs more than most actions.
        action()
        return Cost(*(end - start for start, end in zip(before, cpu() + counts(), strict=True)))

    def act(self, operation: str, user: str = USER, **fields: Any) -> dict[str, Any]:
        return self.web.write(operation, user=user, token=self.tokens[user], **fields)

    def text(self) -> str:
        return " ".join(self.random.choices(_WORDS, k=self.random.randint(3, 40)))

    def setup_key(self) -> str:
        command = forked.run("bulletin-admin", "--data", self.data, "setup")
        command.check_returncode()
        return command.stdout.strip().rpartition("=")[2]

    def fill(self) -> None:
        """Set the board up, keep its accounts, and leave room for one saved and one scheduled post."""
        act, random, scale = self.act, self.random, self.scale
        board = {"board_name": "Lab", "policy": "convite", "purpose": "equipe", "channel": GENERAL}
        founder = self.web.write("setup", user=USER, password=PASSWORD, key=self.setup_key(), **board)
        self.tokens[USER] = founder["token"]
        each(lambda channel: act("channel", channel=channel), [POLLS, *self.channels])
        act("create_webhook", channel=GENERAL, name="forge", key=HOOK_KEY)
        act("publish", self.members[0], channel=GENERAL, message=self.text())
        self.poll = act("poll", channel=POLLS, question="Which day?", options=["Mon", "Wed", "Fri"])["seq"]
        votes = {user: [random.randint(1, 3)] for user in self.people}
        each(lambda user: act("vote", user, channel=POLLS, seq=self.poll, options=votes[user]), votes)
        posts = self._post_in(random.choices(self.channels, k=100 * scale - 1))
        each(lambda post: act("save", channel=post[0], seq=post[1]), posts)
        for channel, seq in random.sample(posts, 5 * scale):
            act("remind", channel=channel, seq=seq, at=self.later())
        for channel in random.choices(self.channels, k=5 * scale - 1):
            act("schedule", channel=channel, message=self.text(), at=self.later())
        for channel in random.sample(self.channels, 10 * scale):
            act("set", setting="canal_favorito", which=channel, value=True)
        for guest in self.guests:
            act("set", setting="visitante", which=guest, value=True)
            act("set", setting="papel", channel=random.choice(self.channels), which=guest, value="membro")
        self._scheduled = {post["number"] for post in act("later")["scheduled"]}

    def _post_in(self, channels: list[str]) -> list[tuple[str, int]]:
        posts = [(self.random.choice(self.members), channel, self.text()) for channel in channels]
        seqs = each(lambda post: self.act("publish", post[0], channel=post[1], message=post[2])["seq"], posts)
        return list(zip(channels, seqs, strict=True))

    def later(self) -> float:
        return time.time() + self.random.uniform(DAY, 300 * DAY)

    def undo(self) -> None:
        """Take back what the actions have saved, scheduled, starred and closed."""
        self.act("save", channel=GENERAL, seq=1, remove=True)
        for number in {post["number"] for post in self.act("later")["scheduled"]} - self._scheduled:
            self.act("unschedule", number=number)
        self.act("set", setting="canal_favorito", which=GENERAL, value=None)
        self.act("close_poll", channel=POLLS, seq=self.poll, reopen=True)

    def make_unread(self) -> None:
        self._post_in(self.channels)

    def new_class(self, *, is_space: bool) -> str:
        name = f"class-{next(self._numbers)}"
        self.act("create_space", space=name) if is_space else self.act("channel", channel=name, private=True)
        return name

    def class_list(self) -> str:
        """Return a registrar's table in Spanish, which has no user names."""
        names = (
            display_name(user).split(" ", 1) for user in self.random.sample(self.people, len(self.people))
        )
        rows = (f"{number};{last.upper()};{first};Activo" for number, (first, last) in enumerate(names, 1))
        return "\n".join(["Nº;Apellidos;Nombre;Estado", *rows])

    def check_class(self, name: str) -> None:
        assert self.act("settings", channel=name)["settings"]["papel"].keys() == {USER, *self.people}

    def push(self) -> Callable[[], None]:
        """Return a function that delivers a push, as GitHub does."""
        url = "https://forge.example/lab/code"
        ids = [self.random.randbytes(20).hex() for _ in range(20 * self.scale)]
        files = [f"src/module{number}.py" for number in range(20)]
        commits = [
            {"id": id_, "message": self.text(), "url": f"{url}/{id_}", "modified": files} for id_ in ids
        ]
        repository = {"full_name": "lab/code", "html_url": url, "private": False}
        body = {"ref": "refs/heads/main", "after": ids[-1], "commits": commits, "repository": repository}
        request = urllib.request.Request(
            f"{self.web.address}/hooks/{GENERAL}/forge/{HOOK_KEY}",
            json.dumps({**body, "sender": {"login": USER}}).encode(),
            {"Content-Type": "application/json", "X-GitHub-Event": "push", "X-GitHub-Delivery": ids[0]},
        )

        def deliver() -> None:
            with urllib.request.urlopen(request, timeout=WAIT_TIMEOUT_SECONDS) as response:
                assert response.read() == b"ok"

        return deliver
