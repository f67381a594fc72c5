"""The board as one user sees it: a coroutine for each operation.

A request is sent again until it is answered, and takes effect once.  Where only the capitals, accents or blanks of a name are wrong, the
existing spelling is used.
"""

import asyncio
import mimetypes
import os
import re
import socket
from base64 import b64decode
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Sequence
from functools import partial
from hashlib import sha256
from itertools import chain, zip_longest
from pathlib import Path
from secrets import token_urlsafe
from typing import Any, Final, TypedDict, Unpack
from urllib.parse import quote

import attrs
from twisted.internet.defer import CancelledError, DeferredQueue

from bulletin.client.attachments import cancel_uploads, line_of, reader_of, split_file_lines, upload
from bulletin.client.connection import SESSION_BYTES, AnyResult, Link, NoAnswer, Refused, without_effect
from bulletin.client.downloads import save
from bulletin.client.suggestions import COMPARED_MAX, near
from bulletin.core.board.commands import Value
from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import ADMINISTRATOR, LEGACY_WEBHOOK_DEVICE, PAGE, PASSWORD
from bulletin.core.board.validation import look
from bulletin.core.client.reader import Delivered, Event, Failed
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import CHANNELS_MAX, NAME_BYTES_MAX, PAGE_POSTS_DEFAULT, USERS_MAX
from bulletin.core.wire import replies, requests
from bulletin.core.wire.publications import Published
from bulletin.core.wire.replies import LoggedIn, Posted, PublishedPage
from bulletin.core.wire.requests import Query, ReadLevel, Write

LOGINS_MAX: Final = 20
"""How often a login is tried while the board is overloaded: when a class logs in, it takes a while until everybody has a turn."""

UPLOAD_IDS_MAX: Final = 32
"""Ids that are tried for one file of a post.  Each upload that was cancelled or evicted has used one up."""

_CLIENT_ID: Final = re.compile(f"[0-9a-f]{{{2 * SESSION_BYTES}}}:[0-9]+")
"""The form of the request ids that the client makes itself."""

_MISSING: Final = (Code.NO_SUCH_CHANNEL, Code.NO_SUCH_USER)

_FIELDS: Final[dict[str, tuple[str, ...]]] = {
    "canal": ("channel", "stream"),
    "receptor": ("receiver", "stream"),
    "user": ("user",),
    "qual": ("which",),
    "com": ("partner",),
}
"""By the field that a refusal names: the attributes of requests that may have the refused name."""

_NAMES: Final = frozenset(chain.from_iterable(_FIELDS.values()))


class Extras(TypedDict, total=False):
    """What a post may have; see `Board.publish`."""

    id: str | None
    files: Sequence[str | Path]
    progress: Callable[[str, int, int], object]


class Page(TypedDict, total=False):
    """Which posts to read; see `Board.history`."""

    since: int | None
    before: int | None
    limit: int
    local: bool


@attrs.frozen
class NewWebhook:
    """A webhook that was just created.

    :param id: by which it is listed and revoked.
    :param address: where programs post; only a path if the board doesn't know the address of its page.  It can't be shown again.
    """

    id: str
    address: str


class Board:
    """The board as one user sees it, with a coroutine for each operation.

    :param link: open connections to the board.
    :param user: the user's name; empty: an anonymous reader.
    :param careful: whether names may be corrected; else they are used exactly as they are given.
    :param default_secret: used while `secret` is empty, except for posts with an id of the caller's own: another machine may repeat those, and
        a repetition must have the same secret.
    """

    def __init__(self, link: Link, user: str = "", *, careful: bool = True, default_secret: str = "") -> None:
        self.link = link
        self._user = user
        self._careful = careful
        self._spellings: dict[str, str] = {}
        self._followers: dict[Stream, DeferredQueue[Event]] = {}
        self._default_secret = default_secret
        self.secret = ""
        """Sent with each post.  For ten minutes, the same secret is enough to edit or delete the post, without a password."""
        self.last_id = ""
        """The id of the last write.  The same request, sent again with this id, tells what became of it."""

    # Names

    @property
    def user(self) -> str:
        """The user's name, as the board has it."""
        return self.spelled(self._user)

    @user.setter
    def user(self, name: str) -> None:
        self._user = name

    def spelled(self, name: str) -> str:
        """A name as the board has it, as far as that is known from its answers."""
        return self._spellings.get(name, name)

    async def near(self, refused: Refused) -> str | None:
        """The name that was probably meant, if the board doesn't have the one in a request."""
        refusal, given = refused.refusal, refused.name
        if refusal.similar is not None or refusal.code not in _MISSING or not given:
            return refusal.similar
        names = self.users if refusal.code is Code.NO_SUCH_USER else self.channels
        try:
            return near(given, await names(local=True, most=COMPARED_MAX))
        except (Refused, NoAnswer):  # then there is no suggestion
            return None

    # People

    async def login(
        self,
        password: str | None = None,
        *,
        new_password: str | None = None,
        invite: str | None = None,
        device: str = "",
    ) -> LoggedIn:
        """Log in, and register the name if it is new.  Without a password, the name must have none.

        :param new_password: from now on.
        :param invite: the code with which a new user comes to a board that wants one.
        :param device: what the user calls this login; empty: by this machine's name.
        """
        if password is None:
            return await self.ask(requests.Login(self.user, careful=self._careful), LoggedIn)
        device = device or _this_device()
        enter = requests.Enter(self.user, password, new_password, invite, device, careful=self._careful)
        for left in reversed(range(LOGINS_MAX)):
            try:
                result = await self.ask(enter, LoggedIn)
                break
            except Refused as refused:
                if refused.refusal.code is not Code.OVERLOADED or not left:
                    raise
                await self.link.pause(refused.refusal.retry_after or 0.0)
        self.link.caller.token = result.token
        return result

    async def has_password(self) -> bool:
        """Whether the user's name has one.  A board that wants a password from everybody says so only after a login; this gives True before."""
        try:
            return (await self.settings())[PASSWORD] is True
        except Refused as refused:
            if refused.refusal.code is Code.NOT_AUTHORIZED:
                return True
            raise

    async def users(
        self, *, after: str | None = None, local: bool = False, most: int | None = None
    ) -> list[str]:
        """The users, the oldest first.

        :param after: here and below: only those who came after this one.
        :param local: here and below: ask one server alone, which works without a majority, and may lack what is newest.
        :param most: stop after so many.
        """
        names: list[str] = []
        while len(names) < (most or USERS_MAX):  # whatever a broker says
            page = await self.ask(requests.ListUsers(_level(local=local), after), replies.UserNames)
            names += page.names
            if not (page.more and page.names):
                break
            after = page.names[-1]
        return names

    async def present(self) -> None:
        """Show the user as present, for a minute."""
        await self.ask(requests.Present(self.user), replies.Noted)

    # Channels

    async def channels(
        self, *, after: str | None = None, local: bool = False, most: int | None = None
    ) -> dict[str, int | None]:
        """The channels, the oldest first, each with the number of its last post; None: the user can't read it."""
        channels: dict[str, int | None] = {}
        while len(channels) < (most or CHANNELS_MAX):
            page = await self.ask(requests.ListChannels(_level(local=local), after), replies.ChannelNames)
            channels |= zip_longest(page.names, page.seqs)
            if not (page.more and page.names):
                break
            after = page.names[-1]
        return channels

    async def create(self, channel: str) -> bool:
        """Create a channel, unless it exists.

        :returns: whether it is new.
        """
        request = requests.CreateChannel(self.user, channel, careful=self._careful)
        return not (await self.ask(request, replies.ChannelCreated)).existing

    async def settings(self, channel: str = "") -> dict[str, Any]:
        """The settings of a channel; or, without one, those of the board and the user.  docs/reference/protocol.md lists them."""
        request = requests.ShowSettings(ReadLevel.LINEARIZABLE, self.user, channel)
        return (await self.ask(request, replies.SettingsShown)).settings

    async def set(self, setting: str, value: Value, *, channel: str = "", which: str = "") -> None:
        """Change a setting; None removes it.

        :param which: the user that it is about, for settings of several.
        """
        await self.ask(requests.Set(self.user, setting, channel, which, value), replies.Noted)

    # Webhooks

    async def create_webhook(self, channel: str, name: str = "webhook") -> NewWebhook:
        """Create an address at which programs can post to a channel in Slack's format, and do nothing else.

        :param name: under which they post.
        """
        page = (await self.settings()).get(PAGE) or ""
        key = replies.TOKEN_MARK + token_urlsafe(24)
        created = await self.ask(
            requests.CreateWebhook(self.user, channel, name, key), replies.WebhookCreated
        )
        path = "/".join(quote(part, safe="") for part in (self.spelled(channel), name, key))
        return NewWebhook(created.id, f"{page.rstrip('/')}/hooks/{path}")

    async def webhooks(self, channel: str) -> tuple[replies.Webhook, ...]:
        """The webhooks of a channel, the oldest first."""
        request = requests.ListWebhooks(ReadLevel.LINEARIZABLE, self.user, channel)
        return (await self.ask(request, replies.WebhookList)).webhooks

    async def revoke_webhook(self, channel: str, webhook: str) -> None:
        """Revoke a webhook by its id."""
        await self.ask(requests.RevokeWebhook(self.user, channel, webhook), replies.Noted)

    # Posts

    async def publish(
        self, channel: str, text: str = "", *, reply: int = 0, **extras: Unpack[Extras]
    ) -> Posted:
        """Publish a text in a channel.

        :param reply: the number of the post that this one answers.
        :param extras: ``files=["plano.pdf"]``: paths of files that go with it, here and below.  ``id="…"``: that of an earlier try, since
            the same id takes effect once.  ``progress=…``: called with a file's name, its size, and how many bytes were sent.
        """
        if "files" in extras:
            await self._check_channel(channel)
        request = requests.Publish(self.user, channel, text, self._careful, reply)
        return await self._post(request, **extras)

    async def _check_channel(self, channel: str) -> None:
        """Refuse a missing or closed channel before files are uploaded for it."""
        try:
            await self.settings(channel)
        except Refused as refused:
            # Administrators may post in private channels that they can't read.
            if refused.refusal.code is not Code.FORBIDDEN or not (await self.settings())[ADMINISTRATOR]:
                raise

    async def send(self, user: str, text: str = "", *, reply: int = 0, **extras: Unpack[Extras]) -> Posted:
        """Send a private message.

        :param reply: the number of the message from that user that this one answers.
        """
        if "files" in extras:
            await self.inbox(user, limit=1)
        clock = (await self.received(user, reply)).clock if reply else 0
        return await self._post(requests.Send(self.user, user, text, self._careful, clock), **extras)

    async def _post(self, request: requests.Publish | requests.Send, **extras: Unpack[Extras]) -> Posted:
        id_ = extras.get("id")
        own_id = id_ is not None and _CLIENT_ID.fullmatch(id_) is None
        request = attrs.evolve(request, secret=self.secret or ("" if own_id else self._default_secret))
        if not extras.get("files"):
            return await self.ask(request, Posted, id=id_)
        self.last_id = id_ = id_ or self.link.caller.next_id()
        page = (await self.settings()).get(PAGE) or ""
        attached = await self._upload_all(id_, extras["files"], extras.get("progress", lambda *_: None))
        lines = (line_of(page, file.id, file.name) for file in attached)
        request = attrs.evolve(
            request, message="\n".join(filter(None, (request.message, *lines))), files=attached
        )
        try:
            return await self.ask(request, Posted, id=id_)
        except Refused as refused:
            if _is_final(refused):
                await cancel_uploads(self.link, self.user, (file.id for file in attached))
            raise

    async def _upload_all(
        self, post_id: str, paths: Sequence[str | Path], progress: Callable[[str, int, int], object]
    ) -> tuple[requests.Attached, ...]:
        """Upload the files of a post.  If that is cancelled or fails permanently, their space is freed; after an outage it can be resumed."""
        begun: dict[int, requests.Attached] = {}
        ask = partial(self.link.ask, expected=replies.PieceStored)
        try:
            for number, path in enumerate(map(Path, paths)):
                kind = mimetypes.guess_type(path.name)[0] or requests.UNKNOWN_TYPE
                ids = _upload_ids(f"{self.user} {post_id} {number}")
                for file in ids:
                    with path.open("rb") as source:
                        begun[number] = requests.Attached(file, path.name, kind)
                        size = os.fstat(source.fileno()).st_size
                        try:
                            await upload(
                                ask,
                                self.user,
                                file,
                                reader_of(source),
                                size,
                                partial(progress, path.name, size),
                            )
                            break
                        except Refused as refused:
                            if refused.refusal.code is not Code.NO_SUCH_FILE or file == ids[-1]:
                                raise
        except (Refused, OSError, CancelledError, asyncio.CancelledError) as error:
            if not isinstance(error, Refused) or _is_final(error):
                await cancel_uploads(self.link, self.user, (file.id for file in begun.values()))
            raise
        return tuple(begun.values())

    async def download(
        self,
        channel: str,
        seq: int,
        folder: str | Path = ".",
        *,
        renamed: Callable[[str, Path], object] = lambda _name, _path: None,
    ) -> list[Path]:
        """Save the files of a post, under their names.  An unsafe name is changed, and one that is there already gets a number.

        :param channel: see `find_post`.
        :param renamed: called with the name and the path of each file that is saved under another name.
        """
        post = await self.find_post(channel, seq)
        paths = []
        for file in post.files if post else ():
            paths.append(await save(self._pieces(file.id), Path(folder), file.name))
            if paths[-1].name != file.name:
                renamed(file.name, paths[-1])
        return paths

    async def _pieces(self, file: str) -> AsyncIterator[bytes]:
        since, more = 0, True
        while more:
            request = requests.Download(ReadLevel.LINEARIZABLE, self.user, file, since)
            read = await self.ask(request, replies.FileRead)
            for piece in read.pieces:
                yield b64decode(piece)
            since, more = since + len(read.pieces), read.more

    async def react(self, channel: str, seq: int, emoji: str, *, remove: bool = False) -> None:
        """React to a post with an emoji, or take that back.

        :param channel: or your own name, for a message to you.
        """
        own = channel == self.user
        await self.ask(requests.React(self.user, own, channel, seq, emoji, remove), replies.Amended)

    async def edit(self, channel: str, seq: int, text: str) -> None:
        """Change the text of a post; its files stay.  Without a password, that works for ten minutes.

        :param channel: or the receiver of a private message, here and below.
        """
        text = await self._with_file_lines(channel, seq, text) if text else ""
        request = requests.Amend(self.user, False, channel, seq, text, self.secret or self._default_secret)
        try:
            await self.ask(request, replies.Amended)
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_CHANNEL:
                raise
            try:  # no user has the name of a channel
                await self.ask(attrs.evolve(request, inbox=True), replies.Amended)
            except Refused as other:
                if other.refusal.code is not Code.NO_SUCH_USER:
                    raise
                raise refused from None

    async def _with_file_lines(self, channel: str, seq: int, text: str) -> str:
        """A post's new text, with the lines by which old clients see its files."""
        try:
            post = await self.find_post(channel, seq)
        except Refused as refused:
            if refused.refusal.retry_after is not None:
                raise
            return text  # the edit says what is wrong; or the sender may not read the receiver's inbox
        if post is None or not post.files:
            return text
        page = (await self.settings()).get(PAGE) or ""
        written, _ = split_file_lines(text, post.files)
        return "\n".join(filter(None, (written, *(line_of(page, file.id, file.name) for file in post.files))))

    async def delete(self, channel: str, seq: int) -> None:
        """Delete a post."""
        await self.edit(channel, seq, "")

    async def find_post(self, channel: str, seq: int) -> Published | None:
        """A post by its number, or None.

        :param channel: or your own name, for a message to you; or the receiver of a message from you.
        """
        if channel == self.user:
            return await self.fetch(Stream(StreamKind.INBOX, channel), seq)
        try:
            return await self.fetch(Stream(StreamKind.CHANNEL, channel), seq)
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_CHANNEL or not self.user:
                raise
            try:
                return await self.fetch(Stream(StreamKind.INBOX, channel), seq)
            except Refused as other:
                raise (refused if other.refusal.code is Code.NO_SUCH_USER else other) from None

    async def received(self, sender: str, seq: int) -> Published:
        """A private message from somebody, by its number in the user's inbox.

        :raises Refused: there is none.
        """
        post = await self.fetch(Stream(StreamKind.INBOX, self.user), seq)
        if post is None or post.user != self.spelled(sender):
            raise Refused(Refusal(Code.NO_SUCH_POST), "")
        return post

    async def fetch(self, stream: Stream, seq: int) -> Published | None:
        """A post of a channel or an inbox, or None.  In somebody else's inbox, only the user's own messages are found."""
        if stream.kind is StreamKind.CHANNEL or stream.name == self.user:
            posts = (await self.page(stream, since=seq - 1, limit=1)).posts
            return next((post for post in posts if post.seq == seq), None)
        before = None
        while True:  # a conversation is paged by clocks, not by numbers
            page = await self.page(stream, self.user, before=before)
            sent = {post.seq: post for post in page.posts if post.stream == self.spelled(stream.name)}
            if not (page.more and page.posts) or min(sent, default=seq + 1) <= seq:
                return sent.get(seq)
            before = page.posts[0].clock

    async def history(self, channel: str, **page: Unpack[Page]) -> PublishedPage:
        """Posts of a channel, the oldest first.

        :param page: ``since=12``: the first ones after number 12; ``before=12``: the last ones before it; without both: the last ones.
            ``limit=20``: so many at most.  ``local=True``: see `users`.
        """
        return await self.page(Stream(StreamKind.CHANNEL, channel), **page)

    async def inbox(self, partner: str | None = None, **page: Unpack[Page]) -> PublishedPage:
        """Private messages to the user, or the conversation with another one; then ``since`` and ``before`` are Lamport clocks."""
        return await self.page(Stream(StreamKind.INBOX, self.user), partner, **page)

    async def page(self, stream: Stream, partner: str | None = None, **page: Unpack[Page]) -> PublishedPage:
        """Posts of a channel or an inbox; see `history` and `inbox`."""
        cursor = page.get("since"), page.get("before"), page.get("limit", PAGE_POSTS_DEFAULT)
        query = PageQuery(stream.kind, stream.name, partner, *cursor)
        return await self.ask(requests.History(_level(local=page.get("local", False)), query), PublishedPage)

    async def search(
        self,
        words: str,
        *,
        channel: str | None = None,
        before: int | None = None,
        limit: int = PAGE_POSTS_DEFAULT,
        local: bool = False,
    ) -> PublishedPage:
        """Posts that have all these words, the newest first.  After a login with a password, the user's private messages are searched, too."""
        return await self.ask(
            requests.Search(_level(local=local), self.user, words, channel, before, limit), PublishedPage
        )

    async def follow(
        self, *channels: str, since: int | None = None, last: int = 0
    ) -> AsyncIterator[Published]:
        """New posts of channels, each once; also those that come while the connection is lost.  Without a channel: private messages.

        Only one loop follows a channel: a second one takes its place.

        :param since: begin after the post with this number.
        :param last: or with so many of the last posts.
        :raises Refused: a channel can't be read.
        """
        async for event in self.events(*channels, since=since, last=last):
            match event:
                case Delivered(_, post):
                    yield post
                case Failed(stream, Refusal(retry_after=None) as why):
                    raise Refused(without_effect(why), "", stream.name)

    async def events(
        self, *channels: str, since: int | None = None, last: int = 0
    ) -> AsyncGenerator[Event, None]:
        """All that happens in streams; see `follow`, and :class:`~bulletin.core.client.reader.Reader`."""
        events: DeferredQueue[Event] = DeferredQueue()

        def begin(kind: StreamKind, name: str) -> None:
            stream = Stream(kind, self.spelled(name))
            if self._followers.get(stream) is not events:
                self._leave(stream)  # Python may end a loop that was left later than the next one begins
                self._followers[stream] = events
                self.link.follow(stream, since=since, last=last)

        for name in channels:
            begin(StreamKind.CHANNEL, name)
        if not channels:
            begin(StreamKind.INBOX, self.user)
        try:
            while True:
                event = await self.link.wait(events.get())
                if isinstance(event, Failed) and isinstance(event.why, Refusal):
                    kind, name = event.stream.kind, event.stream.name
                    if self._overcome(Refused(event.why, "", name)):
                        self._leave(event.stream)
                        begin(kind, name)
                        continue
                yield event
        finally:
            for stream in [each for each, queue in self._followers.items() if queue is events]:
                self._leave(stream)

    def _leave(self, stream: Stream) -> None:
        if self._followers.pop(stream, None) is not None and not self.link.closed:
            self.link.leave(stream)

    def heard(self, event: Event) -> None:
        """Take what happens in the streams; see `Link.open`."""
        if event.stream in self._followers:
            self._followers[event.stream].put(event)

    # Requests

    async def ask(
        self,
        request: Write | Query,
        expected: type[AnyResult],
        *,
        id: str | None = None,  # noqa: A002 - the wire's own word
    ) -> AnyResult:
        """Make a request; see `Link.ask`."""
        while True:
            asked = self._corrected(request)
            if isinstance(asked, Write):
                self.last_id = id or self.link.caller.next_id()
            try:
                return await self.link.ask(
                    asked, expected, id=self.last_id if isinstance(asked, Write) else None
                )
            except Refused as refused:
                refused.name = _named(asked, refused.refusal.field)
                if not self._overcome(refused):
                    raise

    def _overcome(self, refused: Refused) -> bool:
        """Whether the same request may succeed now: without a token that has ended, or with another spelling."""
        if refused.refusal.code is Code.NOT_AUTHORIZED and self.link.caller.token is not None:
            self.link.caller.token = None  # an administrator may have freed the name: then it needs none
            return True
        return self.learn(refused)

    def learn(self, refused: Refused) -> bool:
        """Take the spelling of a name that exists, unless a new name differs in capitals on purpose."""
        given, refusal = refused.name, refused.refusal
        if not self._careful or refusal.similar in {None, given} or not given:
            return False
        if refusal.code not in _MISSING and look(given) != look(refusal.similar):
            return False
        self._spellings[given] = refusal.similar
        return True

    def _corrected(self, request: Any) -> Any:
        """The same request, with the names as the board has them."""
        if isinstance(request, requests.History):
            return attrs.evolve(request, query=self._corrected(request.query))
        given = {name: getattr(request, name, None) for name in _NAMES}
        return attrs.evolve(request, **{name: self.spelled(text) for name, text in given.items() if text})


def _this_device() -> str:
    """This machine's name in a list of logins.  One name is reserved: its tokens can only post as a webhook."""
    name = socket.gethostname()[:NAME_BYTES_MAX]
    return f"{name} (computer)" if name == LEGACY_WEBHOOK_DEVICE else name


def _is_final(refused: Refused) -> bool:
    """Whether a request took no effect, and a retry would take none."""
    return refused.refusal.definite and refused.refusal.retry_after is None


def _upload_ids(place: str) -> list[str]:
    """The ids to try for a file of a post.  Each try of the post has the same ones, so it finds what an earlier try uploaded."""
    seeds = (f"{place} {attempt}" if attempt else place for attempt in range(UPLOAD_IDS_MAX))
    return [sha256(seed.encode()).hexdigest()[:32] for seed in seeds]


def _level(*, local: bool) -> ReadLevel:
    return ReadLevel.LOCAL if local else ReadLevel.LINEARIZABLE


def _named(request: Write | Query, field: str | None) -> str | None:
    """The refused name in a request, by the field that the refusal names."""
    if isinstance(request, requests.Amend | requests.React) and request.inbox and field == "user":
        field = "receptor"  # the board says "user" for both
    place = request.query if isinstance(request, requests.History) else request
    names = (getattr(place, name, None) for name in _FIELDS.get(field or "", ()))
    return next(filter(None, names), None)
