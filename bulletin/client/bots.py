"""`Board`'s coroutines for bots: their accounts, the stream of new posts, and replies that happen once."""

from abc import abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from functools import partial
from hashlib import sha256
from pathlib import Path
from secrets import token_urlsafe
from typing import Final, TypeVar

from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.conversations import ConversationOperations
from bulletin.client.cursor_file import CursorFile
from bulletin.client.mistakes import log
from bulletin.core.errors import Code
from bulletin.core.limits import USERS_MAX
from bulletin.core.wire.bot_requests import AddBot, Bot, BotList, ListBots, ListUpdates, RevokeBot, Updates
from bulletin.core.wire.operations import ReadLevel
from bulletin.core.wire.publications import Published
from bulletin.core.wire.replies import TOKEN_PREFIX, Noted, Posted
from bulletin.core.wire.requests import Publish, Send

T = TypeVar("T")

RETRY_SECONDS: Final = 1.0

COUNTED_POSTS_MAX: Final = 10_000
"""For how many posts a client remembers the number of its replies."""

_LEVEL: Final = ReadLevel.LINEARIZABLE

_UNANSWERABLE: Final = frozenset(
    {
        Code.FORBIDDEN,
        Code.MUTED,
        Code.NO_SUCH_POST,
        Code.NO_SUCH_CHANNEL,
        Code.NO_SUCH_USER,
        Code.USER_REMOVED,
    }
)
"""Others can cause these refusals. An exception would stop a bot at the same post after each restart."""


class BotOperations(ConversationOperations):
    """A base class of `bulletin.client.Board`, which implements the abstract members."""

    _user: str
    _reply_counts: dict[int, int]
    """The number of replies so far, by the post's clock."""

    cursor = ""
    """The position after the post that `updates` yielded last, for programs that store it themselves."""

    @abstractmethod
    async def _post(self, request: Publish | Send, *, id: str, files: Sequence[str | Path]) -> Posted: ...  # noqa: A002

    async def identify(self) -> str:
        """Set `user` to the holder of the token, and return that name."""
        self._user = await self.link.token_holder()
        return self._user

    async def add_bot(self, name: str) -> str:
        """Add a bot that this user owns, and return its token, which can't be retrieved later."""
        token = TOKEN_PREFIX + token_urlsafe(32)
        await self.ask(AddBot(self.user, name, token), Noted)
        return token

    async def bots(self) -> list[Bot]:
        """Return the user's bots, or for an administrator all bots."""
        bots: list[Bot] = []
        while len(bots) < USERS_MAX:  # bounded, in case a broker always reports more
            page = await self.ask(ListBots(_LEVEL, self.user, bots[-1].name if bots else ""), BotList)
            bots += page.bots
            if not (page.more and page.bots):
                break
        return bots

    async def revoke_bot(self, name: str) -> None:
        """Revoke a bot's token. Adding the bot again gives it a new one."""
        await self.ask(RevokeBot(self.user, name), Noted)

    async def updates(
        self, *, cursor_file: str | Path | None = None, cursor: str = "", wait: bool = True
    ) -> AsyncIterator[Published]:
        """Yield every new post and private message that the user may read, in order, except their own.

        It waits for the end of an outage. After a restore, it logs a warning and continues from the end.

        :param cursor_file: keeps the position between runs. A post counts as handled when the loop asks for
            the next one, so after a crash or a ``break`` it is yielded again. One process uses it at a
            time: another waits, or with ``wait=False`` gets nothing.
        :param cursor: where to start if no file has a position; see `cursor`. The default is now.
        :param wait: False ends the loop when it has caught up.
        :raises Refused: the user may no longer read the board.
        """
        file = None if cursor_file is None else CursorFile(cursor_file, self.user)
        save: Callable[[str], None] = (lambda _: None) if file is None else file.save
        if file:
            if not await self._lock(file, wait=wait):
                return
            self.link.on_close.add(file.unlock)  # after a `break`, this generator may never be resumed
        try:
            cursor = (file and file.load()) or cursor
            if not (cursor or file or wait):
                log.warning(
                    "With wait=False and no cursor, updates() yields nothing. It only sets board.cursor."
                )
            while True:
                seen = self.link.activity.count
                page = await self._outlast_outage(
                    partial(self.ask, ListUpdates(_LEVEL, self.user, cursor), Updates)
                )
                if page.was_reset:
                    log.warning(
                        "The cursor is from another board, or from before a restore. Continuing from now."
                    )
                for post in page.posts:
                    self._reply_counts.pop(post.clock, None)
                    self.cursor = after = page.cursor_after(post)
                    yield post
                    self.link.check_usable()  # after closing, another process may own the file
                    save(after)
                self.cursor = cursor = page.cursor
                save(cursor)
                if not page.more:
                    if not wait:
                        return
                    await self.link.wait_for_activity(seen)
        finally:
            if file:
                self.link.on_close.discard(file.unlock)
                file.unlock()

    async def _lock(self, file: CursorFile, *, wait: bool) -> bool:
        if file.try_lock():
            return True
        file.load()  # don't wait for a file that is another user's
        if not wait:
            log.warning("Another program is using the cursor file. Leaving the new posts to it.")
            return False
        log.warning("Another program is using the cursor file. Waiting until it ends.")
        while not file.try_lock():
            await self.link.sleep(RETRY_SECONDS)
        return True

    async def reply(
        self, post: Published, text: str = "", *, files: Sequence[str | Path] = ()
    ) -> Posted | None:
        """Reply to a post in its channel, or privately to a private message. This waits out an outage.

        The request's id is derived from the post and from the number of earlier replies to it. So a program
        that handles the post again after a restart does not reply twice, even with another text.

        :returns: the reply; or None, with a logged warning, if it was made before with another text, if the
            user may not reply there, or if the board refuses the text.
        """
        if not (isinstance(post, Published) and isinstance(text, str)):
            raise TypeError("reply() takes the post itself, and then the text as a str.")
        counts = self._reply_counts
        ordinal = counts[post.clock] = counts.pop(post.clock, 0) + 1
        if len(counts) > COUNTED_POSTS_MAX:
            del counts[next(iter(counts))]
        seed = "\0".join((self.user, post.stream, str(post.seq), post.id, str(ordinal)))
        request: Publish | Send = Publish(self.user, post.stream, text, reply=post.seq)
        if post.channel is None:
            partner = post.stream if post.user == self.user else post.user
            request = Send(self.user, partner, text, reply=post.clock)
        try:
            id_ = sha256(seed.encode()).hexdigest()[:32]
            return await self._outlast_outage(partial(self._post, request, id=id_, files=files))
        except OSError:
            if (
                counts.get(post.clock) == ordinal
            ):  # a reply that apologizes for the file takes this one's place
                counts[post.clock] -= 1
            raise
        except Refused as refused:
            if refused.refusal.code is Code.ID_REUSED:
                log.warning("An earlier run has already replied to post %d of %r.", post.seq, post.stream)
            elif refused.refusal.code in _UNANSWERABLE or refused.refusal.field == "message":
                log.warning("No reply to post %d of %r was posted. %s", post.seq, post.stream, refused)
            else:
                raise
            return None

    async def _outlast_outage(self, request: Callable[[], Awaitable[T]]) -> T:
        has_warned = False
        while True:
            try:
                result = await request()
            except (Refused, NoAnswer) as error:
                if isinstance(error, Refused) and error.refusal.retry_after is None:
                    raise
                if not has_warned:
                    log.warning("%s Retrying until the board answers.", error)
                has_warned = True
                await self.link.sleep(RETRY_SECONDS)
            else:
                if has_warned:
                    log.warning("The board answers again.")
                return result
