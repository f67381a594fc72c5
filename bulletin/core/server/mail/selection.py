"""Finds the posts that each user has missed in a round, by the rule for push notifications.

Quiet hours are ignored, or the night's announcements would never be mailed.
"""

from collections import defaultdict
from collections.abc import Sequence
from typing import Final, NamedTuple

from bulletin.core.board.attention import parent_author
from bulletin.core.board.mail_values import MailRound
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ClockRange, Listed
from bulletin.core.board.settings import EMAIL
from bulletin.core.notifications.recipients import CANDIDATES_PER_TURN, possible_recipients, recipients
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.mail.context import MailContext
from bulletin.core.server.mail.marks import Marks
from bulletin.core.server.request_steps import IndexQuery, NextTurn, Read, Request, slices

LOOKBACK_SECONDS: Final = 3 * 86_400.0

POSTS_PER_STREAM_MAX: Final = 50
"""A summary considers a user's newest posts in each stream, so that a flood takes bounded memory."""

_STREAMS_PER_READ: Final = 100
_POSTS_PER_READ: Final = 50
_USERS_PER_TURN: Final = 2000


class _Missed(NamedTuple):
    """A post, without its text. All its recipients share one instance."""

    stream: int
    seq: int
    replied_to: str


class Selection:
    """The missed posts of the users whom a round has yet to serve. Users are their inboxes' numbers."""

    def __init__(self, mail: MailContext, round_: MailRound, marks: Marks) -> None:
        self._mail, self._round, self._marks = mail, round_, marks
        self.missed: Final[defaultdict[int, dict[int, tuple[_Missed, ...]]]] = defaultdict(dict)
        """The posts by user and stream."""
        self._users: set[str] = set()
        self._marked: Final[dict[str, int]] = {}
        """The marks of those users who have one."""
        self._ranges_to_scan: list[ClockRange] | None = None

    async def complete(self, job: Request) -> None:
        """Read the round's posts. After a failed read, another call continues from there."""
        if self._ranges_to_scan is None:
            self._ranges_to_scan = await self._changed_ranges()
        while self._ranges_to_scan:
            range_ = self._ranges_to_scan[-1]
            page = await self._read(job, range_, is_fresh=True)
            posts = [post for post in page.posts if not (post.deleted or post.imported or self._is_old(post))]
            authors = await self._parent_authors(job, posts)
            for post in posts:
                await self._add(post, authors.get((post.stream, post.reply), ""))
            self._ranges_to_scan.pop()
            if page.more and page.posts:
                self._ranges_to_scan.append(ClockRange(range_.streams, page.posts[-1].clock, range_.last))

    async def recheck(self, job: Request, user: StreamHead) -> list[Post]:
        """Return a user's missed posts as they are now, without those that were read or deleted since."""
        streams = self.missed.get(user.number, {}).values()
        replied_to = {(each.stream, each.seq): each.replied_to for missed in streams for each in missed}
        found: list[Post] = []
        for keys in slices(sorted(replied_to), _POSTS_PER_READ):
            for post in await self._read_listed(job, keys):
                author = replied_to[self._number(post.stream), post.seq]
                if not self._is_old(post) and recipients(self._mail.board, post, author, None, [user.name]):
                    found.append(post)
        return found

    async def _changed_ranges(self) -> list[ClockRange]:
        round_ = self._round
        for users in slices(list(self._mail.settings.by_subject(EMAIL)), _USERS_PER_TURN):
            for user in filter(self._mail.settings.mail.gets_summaries, users):
                inbox = self._mail.board.streams.by_name[user]
                if mark := self._marks.get(inbox):
                    self._marked[user] = mark
                if mark or (inbox.number > round_.served and not round_.is_finished):
                    self._users.add(user)
            await NextTurn()
        if not self._users:
            return []
        board, oldest = self._mail.board, self._mail.time() - LOOKBACK_SECONDS
        heads = (*board.heads(), *map(board.streams.by_name.__getitem__, self._users))
        numbers = sorted(head.number for head in heads if head.received >= oldest)
        after = min([round_.after, *self._marked.values()])
        return [
            ClockRange(frozenset(each), after, round_.last) for each in slices(numbers, _STREAMS_PER_READ)
        ]

    async def _parent_authors(self, job: Request, posts: list[Post]) -> dict[tuple[str, int], str]:
        replies = [post for post in posts if post.reply and post.kind is StreamKind.CHANNEL]
        parents = await self._read_listed(
            job, sorted({(self._number(it.stream), it.reply) for it in replies})
        )
        return {(parent.stream, parent.seq): parent_author(parent) for parent in parents}

    async def _add(self, post: Post, replied_to: str) -> None:
        missed = _Missed(self._number(post.stream), post.seq, replied_to)
        among = self._users if post.clock > self._round.after else self._marked.keys()
        candidates = possible_recipients(self._mail.board, post, replied_to, among)
        await NextTurn()
        for some in slices(candidates, CANDIDATES_PER_TURN):
            owed = [user for user in some if post.clock > self._marked.get(user, 0)]
            for user in recipients(self._mail.board, post, replied_to, None, owed):
                streams = self.missed[self._number(user)]
                streams[missed.stream] = (*streams.get(missed.stream, ()), missed)[-POSTS_PER_STREAM_MAX:]
            await NextTurn()

    def _is_old(self, post: Post) -> bool:
        return post.time < self._mail.time() - LOOKBACK_SECONDS

    def _number(self, stream: str) -> int:
        return self._mail.board.streams.by_name[stream].number

    async def _read_listed(self, job: Request, keys: Sequence[tuple[int, int]]) -> list[Post]:
        """Return the undeleted posts with these sorted stream numbers and ``seq``."""
        posts: list[Post] = []
        while keys:
            page = await self._read(job, Listed(tuple(keys)))
            posts += page.posts
            if not (page.more and page.posts):
                break
            keys = keys[keys.index((self._number(posts[-1].stream), posts[-1].seq)) + 1 :]
        return posts

    async def _read(
        self, job: Request, selection: ClockRange | Listed, *, is_fresh: bool = False
    ) -> HistoryPage:
        query = SearchQuery.of(selection, _POSTS_PER_READ)
        read = Read(IndexQuery(ReadLevel.LOCAL, query), trusted=True, is_fresh=is_fresh)
        page = await self._mail.read(job, read)
        assert isinstance(page, HistoryPage)
        return page
