"""Times the feed and the directory on a large board, without guests and with a tenth of its people as guests.

It runs a server's code in this process, without sockets or tables. Calls of functions are counted too, since
they don't vary with the machine's load. ``--guests 0`` also runs in a checkout from before guests.
"""

import argparse
import cProfile
import pstats
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from bulletin.core.board.commands import AuthMethod, Command, IdScope, encode, token_id
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.posts import PUBLISH
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.setting_values import StoredToken
from bulletin.core.board.settings import any_setting
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.interface import position_of
from bulletin.core.operations import request_codec
from bulletin.core.operations.basics import History, ListChannels
from bulletin.core.operations.directory import FindPeople
from bulletin.core.operations.feed import Changes, ListChanges
from bulletin.core.operations.people import ListPeople
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.server.auth.tokens import authenticate
from bulletin.core.server.feed.journal import Journal
from bulletin.core.server.feed.query import list_changes
from bulletin.core.server.reading.reads import resolve
from bulletin.core.server.request_steps import Request

CHANNELS, CLASS_SIZE, COURSE_SIZE, NOW = 30, 100, 40, 1000.0
LEVEL = ReadLevel.LOCAL


def token_of(user: str) -> str:
    return f"bib_{user:_<32}"


class LargeBoard:
    """An invite-only board, with a private course for every ten people.

    Every tenth person may be a guest: half of them in a public channel, and the others in a private class.
    """

    def __init__(self, people: int, *, has_guests: bool) -> None:
        self.board = board = StateMachine.empty(2 * people, people)
        self.users = [f"person{number}" for number in range(people)]
        self.visitors, self.students = self.users[::20], self.users[10::20]
        self._set("politica", "", "", "convite")
        for user in self.users:
            board.create_stream(StreamKind.INBOX, user, 0)
            self._set("senha", user, "", b"verifier")
            self._set("ficha", user, token_id(token_of(user)), StoredToken("", 0.0, 1e10))
        for number, user in enumerate(self.visitors):
            board.create_stream(StreamKind.CHANNEL, f"public{number % CHANNELS}", 0)
            self._set("papel", f"public{number % CHANNELS}", user, "membro")
        for number, user in enumerate(self.students):
            board.create_stream(StreamKind.CHANNEL, f"class{number // CLASS_SIZE}", 0)
            self._set("privado", f"class{number // CLASS_SIZE}", "", True)
            self._set("papel", f"class{number // CLASS_SIZE}", user, "membro")
        step = max(1, people // COURSE_SIZE)
        for course in range(people // 10):
            name = f"course{course}"
            board.create_stream(StreamKind.CHANNEL, name, 0)
            self._set("privado", name, "", True)
            for number, user in enumerate(self.users[course % step :: step]):
                self._set("papel", name, user, "membro" if number else "dono")
        for user in (*self.visitors, *self.students) if has_guests else ():
            self._set("visitante", user, "", True)
        board.create_stream(StreamKind.CHANNEL, "own", 0)
        self._set("papel", "own", self.users[1], "dono")
        board.rows.clear()
        board.settings.added_or_removed.clear()
        self.journal = Journal(board.streams, "board", 0, 0, board.settings)
        self.index = 0
        self._posts: dict[str, Post] = {}

    def _set(self, setting: str, subject: str, which: str, value: object) -> None:
        self.board.settings.set(any_setting(setting), subject, which, value)

    def write(self, user: str, draft: Any) -> None:
        self.index += 1
        command = Command(
            draft.rule.kind, IdScope.USER, str(self.index), user, bytes.fromhex(token_id(token_of(user))),
            draft.target, draft.message, NOW, None, 0, NOW, 0.0, bytes(16),
            payload=draft.payload.pack() if draft.payload else b"", revision=REVISION,
        )  # fmt: skip
        outcome = self.board.apply(position_of(self.index, 1), 1, encode(command))
        assert not outcome.answer.code, outcome.answer
        self.board.finish_entry(self.index)
        self.journal.record(self.index, outcome)
        if outcome.post:
            self._posts[outcome.post.stream] = outcome.post

    def request(self, user: str, query: Query) -> Request:
        incoming = request_codec.read(
            request_codec.write(query, clock=0, timestamp=NOW, token=token_of(user))
        )
        request = Request(b"", 0, 0.0, incoming, incoming.request)
        authenticate(request, self.board.settings, NOW)
        assert request.auth_method is AuthMethod.TOKEN
        request.time = NOW
        return request

    def poll(self, request: Request) -> Changes:
        query: Any = request.operation
        steps, answer = list_changes(request, query, self.board, self.journal, str, lambda: 0.0), None
        try:
            while True:
                read = steps.send(answer).query
                answer = (
                    HistoryPage((self._posts[read.query.stream],), False)
                    if isinstance(read, History)
                    else None
                )
        except StopIteration as stop:
            changes: Changes = stop.value
            assert changes.is_complete
            return changes


def measure(work: Callable[[], object], rounds: int) -> str:
    """Return the best CPU time of some work, and its calls."""
    times = []
    for _ in range(rounds):
        start = time.thread_time()
        work()
        times.append(time.thread_time() - start)
    profile = cProfile.Profile()
    profile.runcall(work)
    return f"{1000 * min(times):7.2f} ms {pstats.Stats(profile).total_calls:7} calls"  # type: ignore[attr-defined]


def run(large: LargeBoard, listeners: int, rounds: int) -> dict[str, str]:
    member, tokens, results = large.users[1], tuple(map(token_of, large.users[:listeners])), {}
    polls = {
        "nothing": [],
        "one post": [PUBLISH.draft("public0", None, "hello")],
        f"posts in {CHANNELS} channels": [
            PUBLISH.draft(f"public{n}", None, "hello") for n in range(CHANNELS)
        ],
        "a new display name": [draft_change("apelido", member, "", "Somebody")],
        "a channel becomes private": [draft_change("privado", "own", "", True)],
        "a private channel is deleted": [draft_change("removido", "course1", "", True)],
    }
    for name, drafts in polls.items():
        query = ListChanges(
            LEVEL, cursor=f"board:{large.index}", listeners=tokens, caches_people=True, attention=True
        )
        for draft in drafts:
            large.write(member, draft)
        results[f"feed: {name}"] = measure(partial(large.poll, large.request(member, query)), rounds)
    queries = {
        "completion": FindPeople(LEVEL, matching="person1"),
        "neighbours": FindPeople(LEVEL, near=True, limit=300),
        "a page of people": ListPeople(LEVEL),
        "channels": ListChannels(LEVEL, mine=True),
        "all channels": ListChannels(LEVEL),
        "settings": ShowSettings(LEVEL, mine=True),
    }
    for who, user in ("member", member), ("visitor", large.visitors[0]), ("student", large.students[0]):
        for name, each in queries.items():
            ask = partial(resolve, large.board, large.request(user, each), each, trusted=False)
            results[f"{who}: {name}"] = measure(ask, rounds)
    return results


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--people", type=int, default=20_000)
    parser.add_argument("--listeners", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--guests", type=int, choices=(0, 1), help="measure only the board without, or with")
    options = parser.parse_args()
    boards = (0, 1) if options.guests is None else (options.guests,)
    columns = [
        run(LargeBoard(options.people, has_guests=bool(each)), options.listeners, options.rounds)
        for each in boards
    ]
    print(f"{'':30}", *(f"{'with guests' if each else 'without guests':>24}" for each in boards))
    for name in columns[0]:
        print(f"{name:30}", *(column[name] for column in columns))


if __name__ == "__main__":
    main()
