"""``bulletin-bot``: creates traffic on a board, for tests."""

import json
import math
from collections import Counter
from collections.abc import Coroutine, Iterable, Mapping, Sequence
from itertools import count
from random import Random, SystemRandom
from typing import IO, Any, ClassVar, Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from bulletin.client.api import Board
from bulletin.client.connection import NO_BOARD, Link, Refused, reach_of
from bulletin.client.options import TEXT
from bulletin.core.board.validation import RESERVED_NAMES
from bulletin.core.errors import Code
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counter, gauge
from bulletin.runtime import shutdown
from bulletin.runtime.escape import harmless
from bulletin.runtime.key_options import BOARD_KEY
from bulletin.runtime.options import (
    BROKER,
    FILE,
    HTTP,
    NAME,
    PROXY,
    Mistake,
    Option,
    RoleOptions,
    integer,
    real,
)
from bulletin.runtime.process import Process, in_process
from bulletin.runtime.service import Role, StartError
from bulletin.transport.endpoints import proxies_beside

IN_FLIGHT_MAX: Final = 16  # while so many posts have no known result, the bot writes nothing new
CATCH_UP_SECONDS: Final = (
    0.25  # after a pause, it writes what was due in the last part of it, and skips the rest
)
CHANNELS_MIN: Final = 3  # on a board with fewer channels, it creates some
CHANNELS_OWN: Final = 4  # it uses so many at most
PRIVATE_SHARE: Final = 0.05  # private messages for each post
PATIENCE: Final = 10.0  # it is not ready while a post has waited for longer

CHANNELS: Final = ("geral", "avisos", "duvidas", "trabalhos", "caronas")
BIRDS: Final = ("arara", "canario", "coruja", "gaviao", "papagaio", "pardal", "sabia", "tucano")
POSTS: Final = (
    "A aula de redes mudou de sala.",
    "Alguém tem as notas de cálculo?",
    "A lista de compiladores é para sexta.",
    "Encontrei um casaco perto da biblioteca.",
    "Does anybody have notes on networks?",
    "There is room for one more in the physics group.",
)

METRICS: Final = (
    (counter, "posts_total", "Posts acknowledged.", "posts"),
    (counter, "private_sent_total", "Private messages acknowledged.", "sent"),
    (counter, "refused_total", "Posts and private messages refused for good.", "refused"),
    (counter, "read_total", "Posts read in its channels, its own included.", "read"),
    (counter, "private_received_total", "Private messages read.", "received"),
    (counter, "retries_total", "Sendings of a request above its first.", "retries"),
    (counter, "round_trip_seconds_total", "Seconds until each acknowledgement, summed.", "waited"),
    (gauge, "round_trip_seconds_max", "The longest such wait in this second.", "longest"),
    (gauge, "in_flight", "Posts and private messages without a known result.", "in_flight"),
    (gauge, "writing", "Whether it will write again: it has a rate, and its time is not up.", "writing"),
    (counter, "healed_total", "Posts that came from the history.", "healed"),
    (gauge, "lamport_clock", "Its Lamport clock.", "clock"),
)

_log = Logger()


class Options(RoleOptions):
    """The options of ``bulletin-bot``."""

    table: ClassVar = (
        BROKER,
        PROXY,
        BOARD_KEY,
        Option("name", NAME, "the bot's name; the seed chooses one if not given"),
        Option("token", TEXT, "what proves the name, if it has a password; safer as a variable"),
        Option("rate", real(0, 1000), "posts per second; with 0 it only reads", "1"),
        Option(
            "seed",
            integer(0, 10**18 - 1),
            "a number to repeat an earlier run, whose log has it; a random one if not given",
        ),
        Option(
            "seconds",
            real(0, 1e9),
            "for how many seconds it writes; then it only reads. No limit if not given",
        ),
        Option("journal", FILE, "a file for all that it writes and reads, one JSON object per line"),
        HTTP,
    )

    def check(self) -> None:
        self["proxy"] = self["proxy"] or proxies_beside(self["broker"])
        if self["seed"] is None:
            self["seed"] = SystemRandom().randrange(10**9)
        if self["name"] is None:
            rng = Random(self["seed"])  # noqa: S311 - a game
            self["name"] = f"bot-{rng.choice(BIRDS)}-{rng.randrange(1000):03}"
        if self["name"] in RESERVED_NAMES:
            raise Mistake(f"--name: {self['name']!r} is reserved; choose another name")


class Bot(Role):
    """A bot on a board.

    :param options: those of ``bulletin-bot``.
    :param arguments: see `Role`.
    """

    label: ClassVar[str] = "bot"

    def __init__(self, options: Mapping[str, Any], **arguments: Any) -> None:
        super().__init__(keys=options["board-key"], http=options["http"], **arguments)
        self.board = Board(Link(self, reach_of(options, math.inf)), options["name"])
        self._options = options
        self._rng = Random(options["seed"])  # noqa: S311 - a game
        self._journal: IO[bytes] | None = None
        self._tasks: set[Deferred[None]] = set()
        self._open: dict[str, tuple[dict[str, str], float]] = {}
        """By id, the posts without a known result: where they go, and when they were written."""
        self._peer: str | None = None
        """The user whose post it read last."""
        self._counts = Counter(posts=0, read=0, sent=0, received=0, refused=0)
        self._reported = self._counts.copy()
        self._waited = self._longest = 0.0
        self._writing = options["rate"] > 0
        self._joined = False

    def open(self) -> None:
        options = self._options
        _log.info(
            "The bot {name} writes {rate:g} posts per second. To repeat this run, use --seed {seed}",
            **{name: options[name] for name in ("name", "rate", "seed")},
        )
        if options["journal"] is not None:
            try:
                self._journal = options["journal"].open("ab", buffering=0)
            except OSError as error:
                raise StartError(f"cannot write the journal: {error}") from None
        self.board.link.open(heard=self.board.heard)
        self._start(self._run())
        self.every(1.0, self._report)

    def drain(self) -> Deferred[None]:
        """Wait for the results of what was written."""
        return Deferred.fromCoroutine(self._settle())

    async def _settle(self) -> None:
        while self._open:
            await self.board.link.pause(0.02)

    def close(self) -> None:
        for task in list(self._tasks):
            task.cancel()
        for id_, (place, _) in self._open.items():
            self._note("unsettled", place, id=id_)
        self._report()
        if self._journal is not None:
            self._journal.close()
        _log.info("The bot {name} has stopped; unsettled={open}", name=self.board.user, open=len(self._open))

    def health(self) -> Health:
        """Ready while the board answers."""
        if not self.running:
            return Health(False, "The bot is stopping.")
        if not self._joined or self._longest_open() > PATIENCE:
            return Health(False, NO_BOARD)
        return Health(True, "The bot is at work.")

    def samples(self) -> Iterable[Sample]:
        figures = self._figures()
        for kind, name, help_, figure in METRICS:
            yield kind(f"bot_{name}", help_, float(figures[figure]))

    # Tasks

    def _start(self, work: Coroutine[Any, Any, None]) -> None:
        """Run a coroutine until it ends, or the bot does."""
        task = Deferred.fromCoroutine(work)
        self._tasks.add(task)
        task.addBoth(self._ended, task)

    def _ended(self, result: object, task: Deferred[None]) -> None:
        self._tasks.discard(task)
        if not isinstance(result, Failure) or result.check(CancelledError):
            return
        if not result.check(Refused):
            _log.failure("Internal error in the bot; please report it", result)
        shutdown.fail(self.reactor, f"bot: {result.getErrorMessage()}")

    async def _run(self) -> None:
        for number in count(2):
            try:
                await self.board.login()
                break
            except Refused as refused:
                if refused.refusal.code is not Code.NAME_IN_USE:
                    raise
                self.board.user = f"{self._options['name']}-{number}"
        inbox = await self.board.inbox(limit=1)
        channels = await self._find_channels()
        mine = self._rng.sample(list(channels), min(CHANNELS_OWN, len(channels)))
        names = harmless(", ".join(mine))
        _log.info("The bot {name} is in {channels}", name=self.board.user, channels=names)
        self._joined = True
        self._start(self._read(inbox.posts[-1].seq if inbox.posts else inbox.gone))
        for name in mine:
            self._start(self._read(channels[name], name))
        if self._writing:
            await self._write(mine)

    async def _find_channels(self) -> dict[str, int]:
        """Channels that it may read, each with the number of its last post."""
        listed = await self.board.channels(most=1000)
        channels = {name: seq for name, seq in listed.items() if seq is not None}
        for name in CHANNELS:
            if len(channels) < CHANNELS_MIN and name not in channels:
                try:
                    await self.board.create(name)
                    channels[name] = 0
                except Refused:  # such as a name that a user has
                    if name == CHANNELS[-1] and not channels:
                        raise
        return channels

    async def _read(self, since: int, *channel: str) -> None:
        """Read a channel, or without one the bot's inbox."""
        place = {"channel": channel[0]} if channel else {"inbox": self.board.user}
        self._note("began", place, seq=since)
        async for post in self.board.follow(*channel, since=since):
            self._counts["read" if channel else "received"] += 1
            self._note("read", place, seq=post.seq, id=post.id, user=post.user)
            if post.user != self.board.user:
                self._peer = post.user

    async def _write(self, channels: Sequence[str]) -> None:
        """Write at the wanted rate, until the time is up."""
        rng, rate, now = self._rng, self._options["rate"], self.now().monotonic
        posts = messages = 0
        due, seconds = now, self._options["seconds"]
        ends = math.inf if seconds is None else now + seconds
        while self.running and now < ends:
            due = max(due, now - CATCH_UP_SECONDS)
            while due <= now and len(self._open) < IN_FLIGHT_MAX:
                due += 1 / rate
                posts += 1
                text = f"{rng.choice(POSTS)} (#{posts})"
                self._start(self._send("channel", rng.choice(channels), text))
                if rng.random() < PRIVATE_SHARE and self._peer is not None:
                    messages += 1
                    self._start(self._send("inbox", self._peer, f"Oi, {self._peer}! (#{messages})"))
            await self.board.link.pause(0.02)
            now = self.now().monotonic
        self._writing = False

    async def _send(self, kind: str, name: str, text: str) -> None:
        id_, begun, place = self.board.link.caller.next_id(), self.now().monotonic, {kind: name}
        self._open[id_] = place, begun
        send = self.board.publish if kind == "channel" else self.board.send
        try:
            posted = await send(name, text, id=id_)
        except Refused as refused:
            self._counts["refused"] += 1
            self._note("refused", place, id=id_, erro=refused.refusal.word)
            self.quiet.warn("refused", "The board refused a post: {why}", why=refused)
        else:
            self._counts["posts" if kind == "channel" else "sent"] += 1
            self._note("wrote", place, seq=posted.seq, id=id_)
            waited = self.now().monotonic - begun
            self._waited += waited
            self._longest = max(self._longest, waited)
        del self._open[id_]

    # The report

    def _report(self) -> None:
        new = self._counts - self._reported
        self._reported = self._counts.copy()
        _log.info(
            "posts={posts} posts_now={posts_now} read={read} read_now={read_now} sent={sent} received={received} "
            "refused={refused} in_flight={in_flight} retries={retries} healed={healed} longest_s={longest:.3f} clock={clock}",
            **self._figures(),
            posts_now=new["posts"],
            read_now=new["read"],
        )
        self._longest = 0.0

    def _figures(self) -> dict[str, float]:
        link = self.board.link
        return {
            **self._counts,
            "retries": link.caller.resent,
            "in_flight": len(self._open),
            "healed": link.reader.healed,
            "clock": link.clock.value,
            "waited": self._waited,
            "longest": max(self._longest, self._longest_open()),
            "writing": self._writing,
        }

    def _longest_open(self) -> float:
        now = self.now().monotonic
        return max((now - begun for _, begun in self._open.values()), default=0.0)

    def _note(self, what: str, place: dict[str, str], **fields: Any) -> None:
        if self._journal is not None:
            line = json.dumps({"what": what, **place, **fields}, ensure_ascii=False)
            try:
                self._journal.write(line.encode() + b"\n")
            except OSError as error:
                self._journal = None
                shutdown.fail(self.reactor, f"bot: cannot write the journal: {error}.")


def makeService(options: Options) -> Process:
    """The service of one bot."""
    return in_process(Bot(options), options)
