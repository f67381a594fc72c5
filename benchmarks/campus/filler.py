"""Fills three servers' directories with a university's semesters, through the real state machine."""

import os
import secrets
import shutil
import time
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import closing
from itertools import accumulate, count, islice, starmap
from operator import itemgetter
from pathlib import Path

import apsw
import attrs

from benchmarks.campus.population import (
    ADMINISTRATOR,
    PUBLIC_CHANNELS,
    STUDENT,
    Population,
    channels_of,
    display_name,
)
from benchmarks.database_filler import DatabaseFiller, copy_server_directory
from bulletin.core.board import settings
from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import NO_FINDINGS, AuthMethod, Command, Findings, IdScope, token_id
from bulletin.core.board.content.attachments import blob_hash, references_to
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.accounts import LOGIN, NewToken
from bulletin.core.board.handlers.threads import THREAD_LIST
from bulletin.core.board.handlers.uploads import UPLOAD, UploadPiece
from bulletin.core.board.rows import PostRow
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.operations.basics import CreateChannel, Publish, React, Send
from bulletin.core.operations.files import Attachment
from bulletin.core.operations.people import OpenGroup
from bulletin.core.operations.polls import CastVote, CreatePoll
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.spaces import CreateSpace
from bulletin.core.operations.table import Write
from bulletin.core.operations.threads import MarkThread
from bulletin.core.server.auth.passwords import ARGON2ID, SALT_BYTES, verifier_of
from bulletin.core.store.records import post_key
from bulletin.roles.server.password_hashing import derive_key
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.disk.filesystem import SystemFiles
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY, DATABASE_FILE, SEARCH_INDEX_FILE
from bulletin.storage.indexes.search_index import SearchIndex
from bulletin.storage.indexes.search_queries import index_entries
from bulletin.storage.sql.legacy_mentions import LegacyMentions
from bulletin.storage.store import StoreTuning

SERVERS = ("server1", "server2", "server3")
POSTS_PER_PERSON = 15
PUBLIC_POSTS = 2000
GROUPS_PER_PERSON = 0.15
REACTIONS_PER_POST = 2 / 3
POLLS_PER_COURSE = 2
"""All five are per semester."""

ATTACHMENTS_PER_POST = 0.05
REPLY_SHARE = 2 / 3
"""Of the posts in a channel for questions. A reply makes its author and the asker follow the thread."""

READER_SHARE = 0.5
VOTER_SHARE = 0.6
"""The shares of a course's members who open each thread, and who vote in each poll."""

CHANNEL_SHARES = (0.1, 0.3, 0.6)
"""How a course's posts divide among its announcements, questions and chat."""

COMMON_WORD = "prova"
OTHERS_WORD = "laboratorio"
"""It is in a fifth of the private posts that `STUDENT` may not read, and in no other."""

_WORDS = [COMMON_WORD, *(f"termo{number:04}" for number in range(5000))]
_ZIPF_WEIGHTS = list(accumulate(1 / rank for rank in range(3, len(_WORDS) + 3)))
_COMMANDS_PER_ENTRY = 256
_POSTS_PER_INDEX_BATCH = 5000
_DAY = 86_400
_MARKS_PER_ENTRY = 5000
_FILE_BYTES = 1000
_BLOBS = {blob_hash(data): data for data in (bytes([byte]) * _FILE_BYTES for byte in range(256))}
"""Attachments share a few small contents, so that the benchmark measures their metadata and not the disk."""

Rosters = dict[str, list[str]]


@attrs.define
class Thread:
    """A question, with the ``seq`` of its first and last post."""

    asker: str
    root: int
    last: int


class CampusFiller(DatabaseFiller):
    def __init__(self, directory: Path, population: Population, level: int) -> None:
        super().__init__(directory, SERVERS, StoreTuning(search=False), level=level)
        self._revision = REVISION_OF_LEVEL[level]
        self._clock = 0
        self._last_seqs: Counter[str] = Counter()
        """Unlike the board's, they include the posts that wait for the next entry."""
        self._threads: defaultdict[str, list[Thread]] = defaultdict(list)
        self._population = population
        self._commands: list[Command] = []
        self.post_keys: list[int] = []
        self._ids = count()
        self._time = time.time() - (180 * population.semesters - 170) * _DAY
        salt = ARGON2ID + os.urandom(SALT_BYTES)
        self._verifier = verifier_of(salt, derive_key(population.password.encode(), salt))

    def _propose(self, user, draft, findings=NO_FINDINGS, auth=AuthMethod.TOKEN) -> None:
        self._time += 0.05
        self._clock += 1
        self._commands.append(
            Command(
                draft.rule.kind, IdScope.USER, f"fill-{next(self._ids)}", user, auth, draft.target,
                draft.message, self._time, None, self._clock, self._time, 0.001, self._random.randbytes(16),
                draft.payload.pack() if draft.payload else b"", self._revision,
                b"" if findings is NO_FINDINGS else findings.pack(),
            )
        )  # fmt: skip
        if len(self._commands) == _COMMANDS_PER_ENTRY:
            self._flush()

    def _flush(self) -> None:
        commands, self._commands = self._commands, []
        for command, outcome in zip(commands, self.write(commands) if commands else (), strict=True):
            assert not outcome.answer.code, (command, outcome.answer)
            self.post_keys += [
                post_key(row.number, row.post.seq) for row in outcome.rows if type(row) is PostRow
            ]

    def _send(self, request, findings=NO_FINDINGS) -> None:
        auth = AuthMethod.TOKEN if request.user else AuthMethod.ADMINISTRATOR
        self._propose(request.user, request.draft(), findings, auth)

    def _mark(self, requests: Iterator[Write]) -> None:
        """Run only the handlers of reactions, votes or read positions, which is several times as fast.

        The next command stores their rows with its own. The log lacks them, but `finish` empties it anyway.
        """
        self._flush()
        while batch := list(islice(requests, _MARKS_PER_ENTRY)):
            for request in batch:
                self._clock += 1
                draft = request.draft()
                actor = Actor(request.user, AuthMethod.TOKEN, self._time, self._clock, self._revision)
                # These handlers read only the command's target, which the draft has too.
                draft.rule.handler(self.board, actor, draft, draft.payload)
            self._send(batch[-1])  # a repetition changes nothing
            self._flush()

    def _register(self, user: str) -> None:
        token = token_id(self._population.token(user))
        login = NewToken(b"", self._verifier, token, "benchmark", time.time() + 365 * _DAY, "")
        self._propose(user, LOGIN.draft("", login), auth=AuthMethod.UNAUTHENTICATED)

    def set_up(self) -> None:
        for user in (ADMINISTRATOR, STUDENT):
            self._register(user)
        self._send(SetSetting(user="", what=settings.ADMINISTRATOR, which=ADMINISTRATOR, value=True))
        self._send(SetSetting(user="", what=settings.BOARD_NAME, value="Campus"))
        # Even a small board needs room for the registrar's file.
        total = max(self._population.people, 20_000) * self._population.semesters
        items = 100 * total  # a person adds about 65, and doctor warns at 70 % of the limit
        limits = {settings.CHANNEL_LIMIT: total, settings.GROUP_LIMIT: total, settings.ITEM_LIMIT: items}
        for limit, needed in limits.items():
            self._send(SetSetting(user="", what=limit, value=needed))
        for channel in PUBLIC_CHANNELS:
            self._send(CreateChannel(ADMINISTRATOR, channel))

    def add_semester(self, semester: int) -> None:
        started = self._time
        people, courses = self._population.enrolled(semester), self._population.courses(semester)
        for user in people:
            if not self.board.has_user(user):
                self._register(user)
                self._send(SetSetting(user, settings.DISPLAY_NAME, value=display_name(user)))
        for course, (teacher, *students) in courses.items():
            self._send(CreateSpace(teacher, course, members=tuple(students)))
        channels = {name: members for course, members in courses.items() for name in channels_of(course)}
        groups = self._add_groups(list(courses.values()))
        self._add_posts(people, courses, channels, groups)
        self._add_polls(courses)
        self._mark(self._read_positions(channels | groups))
        self._mark(self._thread_positions(channels))
        self._threads.clear()
        if semester < self._population.semesters:
            for course, members in courses.items():
                self._send(SetSetting(members[0], settings.ARCHIVED, course, value=True, whole_space=True))
        self._flush()
        self._time = started + 180 * _DAY

    def _add_groups(self, rosters: list[list[str]]) -> dict[str, list[str]]:
        stored = self.board.settings
        older = set(stored.by_subject(settings.GROUP))
        for number in range(int(self._population.people * GROUPS_PER_PERSON)):
            user, *others = self._random.sample(rosters[number % len(rosters)][:-1], 4)
            self._send(OpenGroup(STUDENT if number < 2 else user, tuple(others)))
        self._flush()
        groups = stored.by_subject(settings.GROUP)
        return {name: list(stored.roles.roles_in(name)) for name in groups if name not in older}

    def _add_posts(self, people: list[str], courses: Rosters, channels: Rosters, groups: Rosters) -> None:
        """Write posts in random order. Of the private ones, 70 % are in courses, and 15 % in groups."""
        random, private = self._random, len(people) * POSTS_PER_PERSON - PUBLIC_POSTS
        places = [
            *random.choices([(name, people) for name in PUBLIC_CHANNELS], k=PUBLIC_POSTS),
            *random.choices(list(channels.items()), CHANNEL_SHARES * len(courses), k=private * 70 // 100),
            *random.choices(list(groups.items()), k=private * 15 // 100),
            *random.choices([("", members) for members in courses.values()], k=private * 15 // 100),
        ]
        random.shuffle(places)
        for channel, members in places:
            words = random.choices(_WORDS, cum_weights=_ZIPF_WEIGHTS, k=12)
            if members is not people and STUDENT not in members and random.random() < 0.2:
                words.append(OTHERS_WORD)
            self._add_post(channel, members, " ".join(words), is_announcement=channel in courses)
        self._flush()
        in_channels = [place for place in places if place[0]]
        self._mark(self._reactions(random.choices(in_channels, k=int(len(places) * REACTIONS_PER_POST))))

    def _add_post(self, channel: str, members: list[str], text: str, *, is_announcement: bool) -> None:
        (user, other), chance = self._random.sample(members, 2), self._random.random()
        user, findings = members[0] if is_announcement else user, NO_FINDINGS
        files = (self._upload(user),) if self._random.random() < ATTACHMENTS_PER_POST else ()
        if not channel:
            self._send(Send(user, other, text, files=files))
            return
        if is_announcement and chance < 0.3:
            text, findings = f"@todos {text}", Findings(mentions_all=True)
        elif chance < 0.1:
            text, findings = f"@{other} {text}", Findings(mentions=(other,))
        self._last_seqs[channel] += 1
        if self.board.settings.get(settings.THREADED, channel):
            findings = self._ask_or_reply(channel, user, findings)
        self._send(Publish(user, channel, text, reply=findings.thread, files=files), findings)

    def _ask_or_reply(self, channel: str, user: str, findings: Findings) -> Findings:
        """Put a channel's newest post into a new or a recent thread, and return its findings."""
        threads, seq = self._threads[channel], self._last_seqs[channel]
        if not threads or self._random.random() >= REPLY_SHARE:
            threads.append(Thread(user, seq, seq))
            return findings
        thread = self._random.choice(threads[-3:])
        thread.last = seq
        return attrs.evolve(findings, thread=thread.root, thread_authors=(thread.asker,))

    def _upload(self, user: str) -> Attachment:
        id_, blob = self._random.randbytes(16).hex(), self._random.choice(list(_BLOBS))
        self._propose(user, UPLOAD.draft(id_, UploadPiece(1, _FILE_BYTES), references_to([blob])))
        return Attachment(id_, f"lista-{id_[:6]}.pdf", "application/pdf", 0, 0)

    def _add_polls(self, courses: Rosters) -> None:
        polls = []
        for course, members in [*courses.items()] * POLLS_PER_COURSE:
            self._send(CreatePoll(members[0], course, "Qual dia?", ("segunda", "quarta", "sexta")))
            self._last_seqs[course] += 1
            polls.append((course, self._last_seqs[course]))
        self._mark(
            CastVote(user, course, seq, (self._random.randint(1, 3),))
            for course, seq in polls
            for user in self._some_of(courses[course], VOTER_SHARE)
        )

    def _reactions(self, places: list[tuple[str, list[str]]]) -> Iterator[React]:
        random = self._random
        for channel, members in sorted(places, key=itemgetter(0)):  # SQLite writes adjacent rows faster
            seq = random.randint(1, self._last_seqs[channel])
            yield React(random.choice(members), False, channel, seq, random.choice("👍🎉😂"))

    def _read_positions(self, channels: Rosters) -> Iterator[SetSetting]:
        for user, channel in sorted((user, name) for name, members in channels.items() for user in members):
            read = max(0, self._last_seqs[channel] - self._random.randrange(5))
            # Without the generation that the page sends, this would count as "mark as unread".
            yield SetSetting(
                user, settings.READ_POSITION, which=channel, value=read, only_higher=True, generation=0
            )

    def _thread_positions(self, channels: Rosters) -> Iterator[MarkThread]:
        positions = []
        for channel, threads in self._threads.items():
            positions += [(user, channel, THREAD_LIST, threads[-1].root) for user in channels[channel]]
            for thread in threads:
                readers = self._some_of(channels[channel], READER_SHARE)
                positions += [(user, channel, thread.root, thread.last) for user in readers]
        return starmap(MarkThread, sorted(positions))

    def _some_of(self, members: list[str], share: float) -> list[str]:
        return self._random.sample(members, round(share * len(members)))

    def finish(self) -> None:
        """Make the board invite-only, wait for the tables, empty the log, and close the store."""
        self._send(SetSetting(user="", what=settings.POLICY, value=settings.INVITE_ONLY))
        self._flush()
        self.wait(self.store.sync)
        self.raft_log.trim(self.raft_log.last)
        self.raft_log.sync()
        self.loop.run(lambda: not self.raft_log.is_syncing)
        self.close()


def _build_index(directory: Path, filler: CampusFiller) -> None:
    """Index the posts once. Otherwise each server would, and would pause for most of the time."""
    with closing(apsw.Connection(str(directory / DATABASE_FILE))) as tables:
        legacy, keys = LegacyMentions(tables), filler.post_keys
        legacy.refresh()
        source = filler.document.cluster + legacy.digest
        with closing(SearchIndex.open(directory / SEARCH_INDEX_FILE, source, SystemFiles())) as index:
            for first in range(0, len(keys), _POSTS_PER_INDEX_BATCH):
                index.put(index_entries(tables, keys[first : first + _POSTS_PER_INDEX_BATCH], legacy), {})
            index.put((), {head.number: head.seq for head in filler.board.streams.by_name.values()})


def fill(folder: Path, people: int, semesters: int, level: int = NEWEST_LEVEL) -> None:
    """Create a board in a new folder. The manifest is written last, so it marks a complete one."""
    folder.mkdir(mode=0o700, parents=True)
    population, source = Population(people, semesters, secrets.token_urlsafe(12)), folder / SERVERS[0]
    filler, started = CampusFiller(source, population, level), time.process_time()
    filler.set_up()
    for semester in range(1, semesters + 1):
        filler.add_semester(semester)
        print(
            f"{people:,} people, semester {semester}: {filler.board.settings.size:,} settings, "
            f"filled after {time.process_time() - started:.0f} s of CPU time",
            flush=True,
        )
    filler.finish()
    _build_index(source, filler)
    for member in filler.document.members[1:]:
        copy_server_directory(source, folder / member.name, member.id)
        shutil.copy(source / SEARCH_INDEX_FILE, folder / member.name)
    for server in SERVERS:
        BlobDirectory(folder / server / BLOBS_DIRECTORY).put(_BLOBS)
    population.save(folder)
