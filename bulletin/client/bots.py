"""`Board`'s coroutines for bots: their accounts, the stream of new posts, and replies that happen once."""

from abc import abstractmethod
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager
from functools import partial
from hashlib import sha256
from inspect import isasyncgenfunction, isgeneratorfunction, signature
from itertools import count
from pathlib import Path
from secrets import token_urlsafe
from typing import Final

import attrs

from bulletin.client.arguments import PermanentName, clean_text, wrong_type
from bulletin.client.connection import Refused
from bulletin.client.conversations import ConversationOperations
from bulletin.client.cursor_file import CursorFile
from bulletin.client.dispatcher import BACKLOG_MAX, Dispatcher, Feed, Handler, describe, suppress_interrupt
from bulletin.client.mistakes import log
from bulletin.client.outages import RETRY_SECONDS, outlast_outage
from bulletin.client.outgoing_files import Descriptions, Files, sources_of
from bulletin.client.paging import fetch_pages
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.errors import Code
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.basics import History, Publish, Send
from bulletin.core.operations.bots import AddBot, Bot, ListBots, ListUpdates, RevokeBot, Updates
from bulletin.core.operations.logins import EndLogins, Grant, GrantList, ListGrants
from bulletin.core.operations.replies import TOKEN_PREFIX, Posted, Receipt
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import Published

COUNTED_POSTS_MAX: Final = 10_000
"""For how many posts a client remembers the number of its replies."""

_LEVEL: Final = ReadLevel.LINEARIZABLE

SEARCHED_PAGES_MAX: Final = 3
"""How far to look for an earlier reply that may not exist. A muted bot does so for every post."""

_UNANSWERABLE: Final = frozenset(
    {
        Code.FORBIDDEN,
        Code.MUTED,
        Code.NO_SUCH_POST,
        Code.NO_SUCH_CHANNEL,
        Code.NO_SUCH_USER,
        Code.USER_REMOVED,
        Code.INVALID_FIELD,
        Code.TOO_LARGE,
        Code.NO_SUCH_FILE,
        Code.NO_SPACE,  # the file exceeds the bot's quota, but smaller replies still fit
    }
)
"""Refusals of one reply's place or content. An exception would stop a bot at that post in every run."""


class BotOperations(ConversationOperations):
    """A base class of `bulletin.client.Board`, which implements the abstract members."""

    _user: str
    _has_invalid_token: bool
    _reply_counts: dict[int, int]
    """The number of replies so far, by the post's clock."""

    cursor = ""
    """The position after the last post that `updates` yielded or `serve` finished."""

    @abstractmethod
    async def _post(
        self,
        request: Publish | Send,
        *,
        id: str,  # noqa: A002
        files: Files,
        descriptions: Descriptions,
    ) -> Posted: ...

    async def identify(self) -> str:
        """Set `user` to the holder of the token, and return that name."""
        self._user = await self.link.token_holder()
        return self._user

    async def add_bot(self, name: str) -> str:
        """Add a bot that this user owns, and return its token, which can't be retrieved later."""
        token = TOKEN_PREFIX + token_urlsafe(32)
        await self.ask(AddBot(self.user, name, token))
        return token

    async def bots(self) -> list[Bot]:
        """Return the user's bots, or for an administrator all bots."""
        pages = await fetch_pages(
            lambda after: self.ask(ListBots(_LEVEL, self.user, after)), lambda page: page.bots
        )
        return [bot for page in pages for bot in page.bots]

    async def grants(self) -> GrantList:
        """Return the bots, webhooks and links that the user has created, which outlast a change of password."""
        return await self.ask(ListGrants(_LEVEL, self.user))

    async def end_logins(
        self, *, revoke: bool = False, keep: Iterable[Grant] = (), unlink_password: str | None = None
    ) -> None:
        """Log out the user's other devices.

        :param revoke: also revoke all the user's `grants`, except those in ``keep``.
        :param unlink_password: the user's password, to unlink their single sign-on identity as well.
        """
        await self.ask(EndLogins(self.user, revoke, tuple(grant.id for grant in keep), unlink_password))

    async def revoke_bot(self, name: str) -> None:
        """Revoke a bot's token. Adding the bot again gives it a new one."""
        await self.ask(RevokeBot(self.user, name))

    async def updates(
        self, *, cursor_file: str | Path | None = None, cursor: str = "", wait: bool = True
    ) -> AsyncIterator[Published]:
        """Yield every new post and private message that the user may read, in order, except their own.

        Their anonymous posts are included, since those have another author's name.
        It waits for the end of an outage. After a restore, it logs a warning and continues from the end.

        :param cursor_file: keeps the position between runs. A post counts as handled when the loop asks for
            the next one, so after a crash or a ``break`` it is yielded again. One process uses it at a
            time: another waits, or with ``wait=False`` gets nothing.
        :param cursor: where to start if no file has a position; see `cursor`. The default is now.
        :param wait: False ends the loop when it has caught up.
        :raises Refused: the user may no longer read the board.
        """
        async with self._open_cursor(cursor_file, cursor, wait=wait) as (start, save):
            if start is None:
                return
            async for post, after in self._feed(start, wait=wait):
                self.cursor = after
                if post is not None:
                    yield post
                save(after)

    async def serve(
        self,
        handler: Handler,
        *,
        cursor_file: str | Path | None = None,
        concurrency: int = 1,
        include_bots: bool = False,
        cursor: str = "",
        wait: bool = True,
    ) -> None:
        """Call ``await handler(post)`` for each post of `updates`, until Ctrl-C or a cancellation.

        The cursor passes a post when its handler and all earlier ones have ended, so a restart skips none. A
        handler's exception is logged, and its post counts as handled. In a handler, every request to the
        board waits out an outage.

        :param cursor_file: like ``cursor`` and ``wait``, as for `updates`.
        :param concurrency: the number of handlers that may run at once. They start in the order of the posts.
        :param include_bots: whether to handle the posts of other bots and of webhooks.
        :raises Refused: the token was rejected. Unfinished posts are left to the next run.
        """
        try:
            signature(handler).bind(None)
        except TypeError:
            raise TypeError("serve() takes a function of one argument: async def handle(post).") from None
        except ValueError:  # some built-in functions have no signature
            pass
        if isgeneratorfunction(handler) or isasyncgenfunction(handler):
            raise TypeError("A handler with 'yield' would never run. Answer with board.reply(post, text).")
        if not isinstance(concurrency, int) or not 1 <= concurrency <= BACKLOG_MAX:
            raise ValueError(f"The concurrency must be a whole number from 1 to {BACKLOG_MAX}.")
        with suppress_interrupt():
            async with self._open_cursor(cursor_file, cursor, wait=wait) as (start, save):
                if start is not None:
                    dispatcher = Dispatcher(self.link, handler, concurrency, save, self._check_login)
                    await dispatcher.run(self._feed(start, wait=wait, include_bots=include_bots))

    async def _check_login(self, has_handler_failed: bool) -> None:
        """Raise `Refused` if the user has lost access. A handler may have caught or wrapped that refusal."""
        if has_handler_failed or self._has_invalid_token:
            await self._list_updates("")

    async def _list_updates(self, cursor: str) -> Updates:
        request = ListUpdates(_LEVEL, self.user, cursor)
        return await outlast_outage(self.link, partial(self.ask, request), even_if_blocked=True)

    async def _feed(self, cursor: str, *, wait: bool, include_bots: bool = True) -> Feed:
        while True:
            seen = self.link.activity.count
            page = await self._list_updates(cursor)
            if page.was_reset:
                log.warning(
                    "The cursor is from another board, or from before a restore. Continuing from now."
                )
            for post in page.posts:
                self._reply_counts.pop(post.clock, None)
                if post.unreadable:
                    log.warning("Skipping %s, which can't be read.", describe(post))
                elif include_bots or not post.bot:
                    yield post, page.cursor_after(post)
            cursor = page.cursor
            yield None, cursor
            if not page.more:
                if not wait:
                    return
                await self.link.wait_for_activity(seen)

    @asynccontextmanager
    async def _open_cursor(
        self, path: str | Path | None, cursor: str, *, wait: bool
    ) -> AsyncIterator[tuple[str | None, Callable[[str], None]]]:
        """Lock the cursor file. Yield the cursor (None if it is busy), and a function that saves one."""
        file = None if path is None else CursorFile(path, self.user)

        def save(position: str) -> None:
            self.link.check_usable()  # after closing, another process may own the file
            self.cursor = position
            if file:
                file.save(position)

        if file is None:
            if not (cursor or wait):
                log.warning("With wait=False and no cursor, there are no posts. This only sets board.cursor.")
            yield cursor, save
        elif not await self._lock(file, wait=wait):
            yield None, save
        else:
            self.link.on_close.add(file.unlock)  # after a `break`, `updates` may never be resumed
            try:
                yield file.load() or cursor, save
            finally:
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
        self,
        post: Published,
        text: str | bytes = "",
        *,
        files: Files = (),
        descriptions: Descriptions = (),
        key: str | None = None,
    ) -> Posted | None:
        """Reply to a post in its channel, or privately to a private message. This waits out an outage.

        A program that handles the post again after a restart does not reply twice, even with another text.

        :param files: like ``descriptions``, as for `publish`.
        :param key: identifies this reply among the user's replies to the post. If one with this key exists,
            it is returned unchanged; with an empty receipt if its content differs. Replies without a key are
            identified by their order within a run.
        :returns: the reply; or None, with a logged warning, if its content or its place is refused, or if it
            has no key and was made before with other content.
        :raises Refused: the cause would affect other replies too, such as a rejected token or a full board.
        """
        if not isinstance(post, Published):
            raise wrong_type("the post to reply to", post)
        if not isinstance(key, str | None):
            raise wrong_type("the key as a str", key)
        text, sources = clean_text(text), sources_of(files)
        label = self._count_reply(post) if key is None else f"key {key}"
        seed = "\0".join((self.user, post.stream, str(post.seq), post.id, str(label)))
        id_ = sha256(seed.encode()).hexdigest()[:32]
        request: Publish | Send = Publish(self.user, PermanentName(post.stream), text, reply=post.seq)
        if post.channel is None:
            partner = post.stream if post.user == self.user else post.user
            request = Send(self.user, partner, text, reply=post.clock)
        send = partial(self._post, request, id=id_, files=sources, descriptions=descriptions)
        try:
            return await outlast_outage(self.link, send)
        except OSError:
            if self._reply_counts.get(post.clock) == label:
                self._reply_counts[post.clock] -= 1  # an apology for the file takes this reply's place
            raise
        except Refused as refused:
            return await self._handle_refusal(refused, post, request, id_ if key is not None else None)

    async def _handle_refusal(
        self, refused: Refused, post: Published, request: Publish | Send, keyed_id: str | None
    ) -> Posted | None:
        """Return the earlier reply with the same key, or log a warning, or raise the refusal."""
        code = refused.refusal.code
        if code is Code.NOT_AUTHORIZED:
            raise refused
        # Content is checked before the id, so any refusal may hide an earlier reply.
        if keyed_id and (earlier := await self._find_reply(request, keyed_id, code)):
            return earlier
        if code is Code.ID_REUSED:
            log.warning(
                "An earlier run has already replied to %s. If this is another reply, give it a key.",
                describe(post),
            )
        elif code in _UNANSWERABLE or refused.refusal.field in {"message", "descricao"}:
            log.warning("No reply to %s was posted. %s", describe(post), refused)
        else:
            raise refused
        return None

    def _count_reply(self, post: Published) -> int:
        counts = self._reply_counts
        ordinal = counts[post.clock] = counts.pop(post.clock, 0) + 1
        if len(counts) > COUNTED_POSTS_MAX:
            del counts[next(iter(counts))]
        return ordinal

    async def _find_reply(self, request: Publish | Send, id_: str, refused_with: Code) -> Posted | None:
        """Find the user's post with an id, among those after the post that a request replies to."""
        if isinstance(request, Send):
            query = PageQuery(
                StreamKind.INBOX, self.user, request.receiver, request.reply, None, PAGE_POSTS_MAX
            )
        else:
            query = PageQuery(StreamKind.CHANNEL, request.channel, None, request.reply, None, PAGE_POSTS_MAX)
        for _ in count() if refused_with is Code.ID_REUSED else range(SEARCHED_PAGES_MAX):
            try:
                page = await outlast_outage(self.link, partial(self.ask, History(_LEVEL, query)))
            except Refused as refused:
                if refused.refusal.code is Code.NOT_AUTHORIZED:
                    raise
                return None  # the conversation is gone, closed to the user, or blocked by a firewall
            for post in page.posts:
                if (post.id, post.user) == (id_, self.user):
                    return Posted(id_, post.seq, Receipt(0, 0, b""), post.kind, post.stream)
            if not (page.more and page.posts):
                break
            query = attrs.evolve(query, since=page.posts[-1].clock if query.partner else page.posts[-1].seq)
        return None
