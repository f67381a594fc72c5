"""The public `Board` class, with a coroutine for each task of bots and operators.

`Board.api` reaches every operation of the protocol, so a new operation needs no method of its own.

Requests are retried until they are answered or time out, and a retried write takes effect only once. If a
name differs from an existing one only in case, accents or whitespace, the existing spelling is used.
"""

import os
import re
import socket
import time
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Sequence
from functools import partial
from itertools import chain
from math import inf
from pathlib import Path
from secrets import token_hex, token_urlsafe
from typing import Any, Final, TypedDict, Unpack, cast, overload
from urllib.parse import quote

import attrs
from twisted.internet.defer import DeferredQueue

from bulletin.client import space_names
from bulletin.client.arguments import (
    NUMBER_AFTER_POST,
    OMITTED,
    argument_after_post,
    check_seq,
    clean_text,
    in_channel_or_inbox,
    locate,
    reject_posts,
    wrong_type,
)
from bulletin.client.attachments import (
    cancel_uploads,
    download,
    with_attachment_lines,
)
from bulletin.client.bots import BotOperations
from bulletin.client.calls import read_call
from bulletin.client.channel_paths import ChannelPaths
from bulletin.client.connection import (
    SESSION_BYTES,
    BoardConnection,
    NoAnswer,
    Refused,
    as_definite,
)
from bulletin.client.deletions import outlast_deletion
from bulletin.client.downloads import save
from bulletin.client.later import LaterOperations
from bulletin.client.mistakes import log, warn_of_invalid_reply, warn_of_unknown_arguments
from bulletin.client.outages import outlast_outage, retry_in_handler
from bulletin.client.outgoing_files import (
    PostOptions,
    PostUploader,
    Progress,
    descriptions_of,
    is_final,
    sources_of,
)
from bulletin.client.polls import refused_option
from bulletin.client.reports import ReportOperations
from bulletin.client.suggestions import closest_match
from bulletin.client.trash import TrashOperations
from bulletin.core.board.commands import Value
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    FILE_SIZE_LIMIT,
    LEGACY_WEBHOOK_DEVICE,
    PAGE_URL,
    PASSWORD,
)
from bulletin.core.board.text.validation import is_blank, visible_form
from bulletin.core.client.reader import Delivered, Event, Failed, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.limits import NAME_BYTES_MAX, PAGE_POSTS_DEFAULT, USERS_MAX
from bulletin.core.operations import basics as requests, replies, settings as setting_requests, webhooks
from bulletin.core.operations.anonymous import AskAnonymously
from bulletin.core.operations.english import english_settings, wire_setting
from bulletin.core.operations.polls import CreatePoll
from bulletin.core.operations.replies import LoggedIn, Posted, PublishedPage, Reply
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.wire.publications import Published
from bulletin.system.time_zone import local_zone

LOGIN_ATTEMPTS_MAX: Final = 20
"""Maximum login attempts while the board is overloaded, as it is when a whole class logs in at once."""

_GENERATED_ID: Final = re.compile(f"[0-9a-f]{{{2 * SESSION_BYTES}}}:[0-9]+")
"""Matches the request ids that the client generates, as opposed to ids that the caller supplies."""

_UNKNOWN_NAME_CODES: Final = (Code.NO_SUCH_CHANNEL, Code.NO_SUCH_USER)

_ATTRIBUTES_BY_FIELD: Final[dict[str, tuple[str, ...]]] = {
    "canal": ("channel", "stream"),
    "receptor": ("receiver", "stream"),
    "user": ("user",),
    "qual": ("which",),
    "espaco": ("space",),
    "com": ("partner",),
}
"""Maps the protocol field named in a refusal to the request attributes that may hold the refused name."""

_NAME_ATTRIBUTES: Final = frozenset(chain.from_iterable(_ATTRIBUTES_BY_FIELD.values()))


_NewPost = requests.Publish | requests.Send | AskAnonymously


class PageOptions(TypedDict, total=False):
    """The keyword arguments that select a page of posts; see `Board.history`."""

    since: int | None
    before: int | None
    limit: int
    local: bool


@attrs.frozen
class NewWebhook:
    """A webhook that was just created.

    :param id: identifies the webhook when it is listed or revoked.
    :param address: the URL that programs post to, or only its path if the board doesn't know the URL of its
        web page. It can't be retrieved later.
    """

    id: str
    address: str


class Board(ReportOperations, TrashOperations, BotOperations, LaterOperations):
    """A client that acts as one user of a board. `api` reaches the operations that have no method.

    :param link: the open connection to the board.
    :param user: the user's name, or empty to read anonymously.
    :param careful: whether to correct user and channel names to the spelling that exists on the board. If
        false, names are used exactly as given.
    :param default_secret: replaces an empty `secret`, the string that authorizes editing a post without a
        password. It is not used for a post whose id the caller supplies: another machine may retry such a
        post, and a retry must carry the same secret.
    :param paths: whether a careful client takes ``SPACE/TITLE`` for a channel. A name with several
        readings is refused.
    """

    def __init__(
        self,
        link: BoardConnection,
        user: str = "",
        *,
        careful: bool = True,
        default_secret: str = "",
        paths: bool = True,
    ) -> None:
        self.link = link
        link.user = lambda: self.user
        self._user = user
        self._reply_counts = {}
        self._has_invalid_token = False
        self._careful = careful
        self._spellings: dict[str, str] = {}
        self._paths = ChannelPaths(self) if careful and paths else None
        self._followers: dict[Stream, DeferredQueue[Event | None]] = {}
        """The queue of the loop that follows each stream. None says that another loop has taken one over."""
        self._default_secret = default_secret
        self.secret = ""
        """A string sent with each post, to prove authorship later.

        For ten minutes, a client that presents the same string can edit or delete the post without a
        password.
        """
        self.last_id = ""
        """The id of the last write. Resending the request with this id returns its original outcome."""

    # Names

    @property
    def user(self) -> str:
        """The user's name, in the board's spelling."""
        return self._corrected(self._user)

    @user.setter
    def user(self, name: str) -> None:
        self._user = name

    def spelled(self, name: str) -> str:
        """Return a user or channel name as it is spelled on the board, such as ``Ana`` for ``ana``.

        The name is returned unchanged if no earlier reply has revealed another spelling.
        """
        return (self._paths.last_meaning(name) if self._paths else None) or self._corrected(name)

    def _corrected(self, name: str) -> str:
        return self._spellings.get(name, name)

    async def near(self, refused: Refused) -> str | None:
        """Return an existing user or channel name that resembles the refused one, or None if there is none."""
        refusal, name = refused.refusal, refused.name
        if refusal.similar is not None or refusal.code not in _UNKNOWN_NAME_CODES or not name:
            return refusal.similar
        try:
            if refusal.code is Code.NO_SUCH_USER:
                return await self._closest_user(name)
            return closest_match(name, await self.channels(local=True, mine=True))
        except Refused, NoAnswer:  # a suggestion is optional
            return None

    # Users

    async def login(
        self,
        password: str | None = None,
        *,
        new_password: str | None = None,
        invite: str | None = None,
        device: str = "",
    ) -> LoggedIn:
        """Log in as this client's user, and register the user if the name is new.

        :param password: required if the name has a password. A name without one gets this password.
        :param new_password: replaces the current password.
        :param invite: the invitation code, for a new user of a board that requires one.
        :param device: a label for this login. The default is this machine's host name.
        """
        if password is None:
            if new_password is not None or invite is not None:
                log.warning("A login without a password ignores new_password and invite.")
            return await self.ask(requests.Login(self.user, careful=self._careful))
        device = device or default_device_name()
        request = requests.PasswordLogin(
            self.user, password, new_password, invite, device, careful=self._careful
        )
        for attempts_left in reversed(range(LOGIN_ATTEMPTS_MAX)):
            try:
                result = await self.ask(request)
                break
            except Refused as refused:
                if refused.refusal.code is not Code.OVERLOADED or not attempts_left:
                    raise
                await self.link.sleep(refused.refusal.retry_after or 0.0)
        self.link.caller.token, self._has_invalid_token = result.token, False
        return result

    async def has_password(self) -> bool:
        """Return whether the user's name has a password.

        A board that requires passwords reveals this only after a login. Until then, the result is True.
        """
        try:
            return (await self.settings(mine=True))[PASSWORD] is True
        except Refused as refused:
            if refused.refusal.code is Code.NOT_AUTHORIZED:
                return True
            raise

    async def users(
        self, *, after: str | None = None, local: bool = False, most: int | None = None
    ) -> list[str]:
        """Return the names of the users, oldest first.

        :param after: list only the users who registered after this one.
        :param local: read from a single server. This works without a quorum, but the result may be stale.
        :param most: return at most this many names.
        """
        names: list[str] = []
        wanted = USERS_MAX if most is None else most  # bounded, in case a broker always reports more
        while len(names) < wanted:
            page = await self.ask(requests.ListUsers(_read_level(local=local), after))
            names += page.names
            if not (page.more and page.names):
                break
            after = page.names[-1]
        return names[:most]

    async def present(self) -> None:
        """Mark the user as online for one minute."""
        await self.ask(requests.Present(self.user))

    # Channels

    async def channels(
        self, *, after: str | None = None, local: bool = False, most: int | None = None, mine: bool = False
    ) -> dict[str, int | None]:
        """Return a dict that maps each channel's name to the number of its last post, oldest channel first.

        The number is None if the user can't read the channel. The other parameters are those of `users`.

        :param mine: lets the board omit the channels that the user can't read.
        """
        channels: dict[str, int | None] = {}
        while len(channels) < (space_names.LISTED_CHANNELS_MAX if most is None else most):
            page = await self.ask(requests.ListChannels(_read_level(local=local), after, mine))
            channels |= zip(page.names, page.seqs, strict=False)
            if not (page.more and page.names):
                break
            after = page.names[-1]
        return dict(list(channels.items())[:most])

    async def create(
        self, channel: str, *, private: bool = False, announcements: bool = False, threads: bool = False
    ) -> bool:
        """Create a channel, unless it exists. An existing channel keeps its kind.

        To create a channel in a space, use `add_space_channel`.

        :param private: whether only its members can read it. This needs a login with a password.
        :param announcements: whether only its owners, moderators and webhooks can post. So does this.
        :param threads: whether it shows only the first post of each thread. So does this.
        :returns: whether it is new.
        """
        request = requests.CreateChannel(self.user, channel, self._careful, private, announcements, threads)
        return not (await self.ask(request)).existing

    async def settings(self, channel: str = "", *, mine: bool = False) -> dict[str, Any]:
        """Return the settings of a channel or, without a channel, those of the board and the user.

        The protocol reference lists the settings.

        :param mine: lets the board omit the names of the private channels that the user can't read.
        """
        request = setting_requests.ShowSettings(ReadLevel.LINEARIZABLE, self.user, channel, mine=mine)
        return english_settings((await self.ask(request)).settings)

    async def set(
        self,
        setting: str,
        value: Value,
        *,
        channel: str = "",
        which: str = "",
        keep_webhooks: bool = False,
        keep_guests: Sequence[str] = (),
    ) -> None:
        """Change a setting, or remove it if the value is None.

        :param which: for a per-user setting, the user that it applies to.
        :param keep_webhooks: whether removing a user, or their role, leaves the webhooks that they created.
        :param keep_guests: the guests who stay in a public channel that becomes private. The others lose it.
        """
        setting, value = wire_setting(setting, value)
        request = setting_requests.SetSetting(
            self.user, setting, channel, which, value, keep_webhooks, kept_guests=tuple(keep_guests)
        )
        await self.ask(request)

    # Webhooks

    async def create_webhook(self, channel: str, name: str = "webhook") -> NewWebhook:
        """Create a URL that accepts messages in Slack's format and can only post to one channel.

        :param name: the user name under which the messages are posted.
        """
        page = (await self.settings(mine=True)).get(PAGE_URL) or ""
        key = replies.TOKEN_PREFIX + token_urlsafe(24)
        created = await self.ask(webhooks.CreateWebhook(self.user, channel, name, key))
        path = "/".join(quote(part, safe="") for part in (self.spelled(channel), name, key))
        return NewWebhook(created.id, f"{page.rstrip('/')}/hooks/{path}")

    async def webhooks(self, channel: str) -> tuple[replies.Webhook, ...]:
        """Return the webhooks of a channel, oldest first."""
        request = webhooks.ListWebhooks(ReadLevel.LINEARIZABLE, self.user, channel)
        return (await self.ask(request)).webhooks

    async def revoke_webhook(self, channel: str, webhook: str) -> None:
        """Revoke a webhook by its id."""
        await self.ask(webhooks.RevokeWebhook(self.user, channel, webhook))

    # Posts

    async def publish(
        self, channel: str, text: str | bytes = "", *, reply: int = 0, **extras: Unpack[PostOptions]
    ) -> Posted:
        """Publish a post in a channel.

        :param reply: the number of the post that this one replies to.
        :param extras: ``files=["plano.pdf", ("notas.csv", data)]`` attaches files from disk and from memory.
            ``descriptions=["A map of the school", ""]`` describes them, for people who can't see them.
            ``id="…"`` makes the post idempotent: posts with the same id take effect once. ``progress=…`` is
            called with a file's name, its size, and the number of bytes sent so far.
        """
        warn_of_unknown_arguments(extras, {"reply", *PostOptions.__annotations__})
        reject_posts(channel, reply)
        warn_of_invalid_reply(reply)
        text = "" if text is None else clean_text(text)
        if "files" in extras:
            await self._check_channel(channel)
        request = requests.Publish(self.user, channel, text, self._careful, reply)
        return await self._post(request, **extras)

    async def ask_anonymously(
        self, channel: str, text: str, *, reply: int = 0, **extras: Unpack[PostOptions]
    ) -> Posted:
        """Like `publish`, but only staff and administrators can learn who asked. ``reply`` follows up.

        An owner allows it with ``set("anonymous_questions", True, channel=channel)``.
        """
        warn_of_unknown_arguments(extras, {"reply", *PostOptions.__annotations__})
        reject_posts(channel, reply)
        warn_of_invalid_reply(reply)
        self._require_token()
        return await self._post(AskAnonymously(self.user, channel, clean_text(text), reply), **extras)

    async def _check_channel(self, channel: str) -> None:
        """Raise `Refused` if the channel is missing or inaccessible, before any file is uploaded for it."""
        try:
            await self.settings(channel)
        except Refused as refused:
            # Administrators may post in private channels that they can't read.
            if (
                refused.refusal.code is not Code.FORBIDDEN
                or not (await self.settings(mine=True))[ADMINISTRATOR]
            ):
                raise

    async def send(
        self, user: str, text: str | bytes = "", *, reply: int = 0, **extras: Unpack[PostOptions]
    ) -> Posted:
        """Send a private message.

        :param reply: the number of the message from that user that this one replies to.
        :param extras: as for `publish`.
        """
        warn_of_unknown_arguments(extras, {"reply", *PostOptions.__annotations__})
        reject_posts(user, reply)
        text = "" if text is None else clean_text(text)
        if "files" in extras:
            await self.inbox(user, limit=1)
        clock = (await self.received(user, reply)).clock if reply else 0
        return await self._post(requests.Send(self.user, user, text, self._careful, clock), **extras)

    async def poll(
        self,
        channel: str,
        question: str,
        *options: str,
        multiple: bool = False,
        reply: int = 0,
        id: str | None = None,  # noqa: A002 - the wire's own word
    ) -> Posted:
        """Post a poll with 2 to 12 options. ``reply`` and ``id`` are as for `publish`.

        :param multiple: whether a voter may choose several options.
        """
        reject_posts(channel, reply)
        warn_of_invalid_reply(reply)
        question, *choices = (
            clean_text(text) if isinstance(text, str | bytes) else text for text in (question, *options)
        )
        request = CreatePoll(
            self.user, channel, question, tuple(choices), multiple, self._careful, reply, self._secret_for(id)
        )
        return await self._ask_to_post(request, id)

    async def _ask_to_post(self, request: _NewPost | CreatePoll, id_: str | None) -> Posted:
        posted = await self.ask(request, id=id_)
        if isinstance(request, requests.Send):
            return attrs.evolve(posted, kind=StreamKind.INBOX, stream=self.spelled(request.receiver))
        return attrs.evolve(posted, stream=self.spelled(request.channel))

    def _secret_for(self, id_: str | None) -> str:
        is_callers_id = id_ is not None and _GENERATED_ID.fullmatch(id_) is None
        return self.secret or ("" if is_callers_id else self._default_secret)

    async def _post(self, request: _NewPost, **extras: Unpack[PostOptions]) -> Posted:
        if isinstance(request, AskAnonymously):
            # The session's counter would show a gap between named posts.
            extras["id"] = extras.get("id") or token_hex(16)
        else:
            request = attrs.evolve(request, secret=self._secret_for(extras.get("id")))
        return await self._post_with_files(request, self._ask_to_post, extras)

    async def _post_with_files[Sent](
        self, request: Any, send: Callable[[Any, str | None], Awaitable[Sent]], extras: PostOptions
    ) -> Sent:
        """Upload a post's files, if it has any, and then call ``send`` with the complete request and its id."""
        id_ = extras.get("id")
        # Without a secret in them, classmates could compute the ids of each person's files.
        file_secret = (self.link.caller.token or "") if isinstance(request, AskAnonymously) else ""
        sources = sources_of(extras.get("files"))
        descriptions = descriptions_of(extras.get("descriptions"), len(sources))
        if not sources:
            return await send(request, id_)
        self.last_id = id_ = id_ or self.link.caller.next_id()
        settings, progress = await self.settings(mine=True), extras.get("progress", lambda *_: None)
        uploader = PostUploader(
            self.link, self.user, id_ + file_secret, settings.get(FILE_SIZE_LIMIT, inf), progress
        )
        attached, page = await uploader.upload_all(sources), settings.get(PAGE_URL) or ""
        files = tuple(
            attrs.evolve(file, description=text) for file, text in zip(attached, descriptions, strict=True)
        )
        message = with_attachment_lines(request.message, files, page)
        try:
            return await send(attrs.evolve(request, message=message, files=files), id_)
        except Refused as refused:
            if is_final(refused):
                await cancel_uploads(self.link, self.user, (file.id for file in attached))
            raise

    async def download(
        self,
        channel: str | Published | Posted,
        seq: int | str | Path | None = None,
        folder: str | Path | None = None,
        *,
        renamed: Callable[[str, Path], object] = lambda _name, _path: None,
        progress: Progress = lambda *_: None,
    ) -> list[Path]:
        """Save the attachments of a post under their own names, and return their paths.

        Call it as ``download(post, folder)`` or ``download(channel, seq, folder)``. The folder is optional.
        An unsafe name is sanitized, and a name that is already taken gets a number.

        :param channel: as for `find_post`.
        :param renamed: called with the original name and the path of each file that is saved under another
            name.
        :param progress: called with a file's name, its size, and the number of bytes received so far.
        """
        if isinstance(channel, str):
            post = await self.find_post(channel, check_seq(seq))
        else:
            folder = argument_after_post(seq, folder)
            post = channel if isinstance(channel, Published) else await self.fetch(*locate(channel))
        if not isinstance(folder, str | os.PathLike | None):
            raise wrong_type("the folder as a path", folder)
        paths = []
        for file in post.files if post else ():
            received = partial(progress, file.name, file.size)
            paths.append(await save(self.read_file(file.id), Path(folder or "."), file.name, received))
            if paths[-1].name != file.name:
                renamed(file.name, paths[-1])
        return paths

    def read_file(self, file_id: str) -> AsyncIterator[bytes]:
        """Yield the contents of an attachment piece by piece, given its `File.id`."""
        return download(self.ask, self.user, file_id)

    @overload
    async def react(self, post: Published | Posted, /, emoji: str, *, remove: bool = False) -> None: ...
    @overload
    async def react(self, channel: str, seq: int, emoji: str, *, remove: bool = False) -> None: ...
    async def react(self, channel: Any, seq: Any = None, emoji: Any = None, *, remove: bool = False) -> None:  # type: ignore[misc]
        """Add a reaction to a post, or remove it: ``react(post, emoji)`` or ``react(channel, seq, emoji)``.

        :param channel: a channel, or your own name for a private message to you.
        """
        if isinstance(channel, str):
            in_inbox, seq = channel == self.user, check_seq(seq)
        else:
            (stream, seq), emoji = locate(channel), argument_after_post(seq, emoji)
            in_inbox, channel = stream.kind is StreamKind.INBOX, stream.name
        if not isinstance(emoji, str):
            raise wrong_type("an emoji", emoji)
        if in_inbox and channel != self.user:
            raise Refused(Refusal(Code.FORBIDDEN, reason=Reason.ONLY_RECIPIENT_REACTS))
        await self.ask(requests.React(self.user, in_inbox, channel, seq, emoji, remove))

    @overload
    async def edit(self, post: Published | Posted, /, text: str | bytes) -> None: ...
    @overload
    async def edit(self, channel: str, seq: int, text: str | bytes) -> None: ...
    async def edit(self, channel: Any, seq: Any = None, text: Any = OMITTED) -> None:  # type: ignore[misc]
        """Change a post's text, but not its files: ``edit(post, text)`` or ``edit(channel, seq, text)``.

        In the first form, ``post`` may be the result of posting, and an edit that would leave nothing is
        skipped with a logged warning. In the second, an empty text deletes the post. Without a password,
        editing works for ten minutes after posting.

        :param channel: a channel, or the recipient of a private message.
        """
        if isinstance(channel, str) and text in ("", None):
            await self.delete(channel, seq)
            return
        text = None if text is OMITTED else text
        if isinstance(channel, str):
            name, seq, in_inbox = channel, check_seq(seq), False
            # The board refuses a blank text, whereas an empty one would delete the post.
            text = await self._edited_message(clean_text(text) or " ", self.find_post(name, seq))
        else:
            (stream, seq), text = locate(channel), clean_text(argument_after_post(seq, text))
            name, in_inbox = stream.name, stream.kind is StreamKind.INBOX
            text = await self._edited_message(text, self.fetch(stream, seq), keep_mention=True)
            if not text or is_blank(text):
                log.warning("The new text is empty, so post %d of %r stays as it is.", seq, name)
                return
        await self._replace_text(name, seq, text, in_inbox=in_inbox)

    async def _replace_text(self, name: str, seq: int, text: str, *, in_inbox: bool = False) -> None:
        request = requests.EditPost(self.user, in_inbox, name, seq, text, self.secret or self._default_secret)
        private = attrs.evolve(request, inbox=True)
        await in_channel_or_inbox(self.ask, request, private)

    async def _edited_message(
        self, text: str, lookup: Awaitable[Published | None], *, keep_mention: bool = False
    ) -> str:
        """Return the edited text of a post, with a line appended for each of the post's attachments.

        Clients that ignore a post's files rely on these lines.

        :param keep_mention: also restore the mention that `Published.text` hides.
        """
        try:
            post = await lookup
        except Refused as refused:
            if refused.refusal.retry_after is not None:
                raise
            return text  # the edit will report the error; or the sender just can't read the recipient's inbox
        # The no-break space after a typed mention stays, so that the page still shows that mention.
        mention = post.reply_mention.rstrip(" \n") if post and keep_mention else ""
        has_mention = text.startswith(tuple(mention.rstrip() + end for end in " \n\N{NO-BREAK SPACE}"))
        if mention and text and not is_blank(text) and not has_mention:
            text = f"{mention}\n{text}"  # after a space, the text could extend the name or lose its markup
        if post is None or not post.files:
            return text
        page = (await self.settings(mine=True)).get(PAGE_URL) or ""
        body, _ = split_attachment_lines(text, post.files)
        return with_attachment_lines(body, post.files, page)

    async def delete(self, channel: str | Published | Posted, seq: int | None = None) -> None:
        """Delete a post: ``delete(post)`` or ``delete(channel, seq)``. See `edit` for the time limit."""
        if isinstance(channel, str):
            await self._replace_text(channel, check_seq(seq), "")
            return
        stream, number = locate(channel)
        if seq is not None:
            raise TypeError(NUMBER_AFTER_POST)
        await self._replace_text(stream.name, number, "", in_inbox=stream.kind is StreamKind.INBOX)

    async def find_post(self, channel: str, seq: int) -> Published | None:
        """Return the post numbered ``seq``, or None if there is no such post.

        :param channel: the post's channel. For a private message, pass the name of its recipient, which is
            your own name if you received it.
        """
        stream, inbox = Stream(StreamKind.CHANNEL, channel), Stream(StreamKind.INBOX, channel)
        if channel == self.user:
            return await self.fetch(inbox, seq)
        if not self.user:
            return await self.fetch(stream, seq)
        return await in_channel_or_inbox(partial(self.fetch, seq=seq), stream, inbox)

    async def received(self, sender: str, seq: int) -> Published:
        """Return a private message from this sender, by its number in the user's inbox.

        :raises Refused: there is no such message.
        """
        post = await self.fetch(Stream(StreamKind.INBOX, self.user), seq)
        if post is None or post.user != self.spelled(sender):
            raise Refused(Refusal(Code.NO_SUCH_POST))
        return post

    async def fetch(self, stream: Stream, seq: int) -> Published | None:
        """Return a post of a channel or an inbox, or None.

        In another user's inbox, only the messages that this user sent can be found.
        """
        if stream.kind is StreamKind.CHANNEL or stream.name == self.user:
            posts = (await self.page(stream, since=seq - 1, limit=1)).posts
            return next((post for post in posts if post.seq == seq), None)
        before = None
        while True:  # a conversation is paged by Lamport clock, not by post number
            page = await self.page(stream, self.user, before=before)
            sent = {post.seq: post for post in page.posts if post.stream == self.spelled(stream.name)}
            if not (page.more and page.posts) or min(sent, default=seq + 1) <= seq:
                return sent.get(seq)
            before = page.posts[0].clock

    async def history(self, channel: str, **page: Unpack[PageOptions]) -> PublishedPage:
        """Return a page of a channel's posts, oldest first. By default it has the latest posts.

        :param page: ``since=12`` selects the first posts after number 12, and ``before=12`` the last ones
            before it. ``limit=20`` sets the page size. ``local=True`` is as for `users`.
        """
        return await self.page(Stream(StreamKind.CHANNEL, channel), **page)

    async def inbox(self, partner: str | None = None, **page: Unpack[PageOptions]) -> PublishedPage:
        """Return a page of the private messages to the user, or of the conversation with ``partner``.

        For a conversation, ``since`` and ``before`` are Lamport clocks instead of post numbers.
        """
        return await self.page(Stream(StreamKind.INBOX, self.user), partner, **page)

    async def page(
        self, stream: Stream, partner: str | None = None, **page: Unpack[PageOptions]
    ) -> PublishedPage:
        """Return a page of posts of a channel or an inbox; see `history` and `inbox`."""
        warn_of_unknown_arguments(page, PageOptions.__annotations__)
        cursor = page.get("since"), page.get("before"), page.get("limit", PAGE_POSTS_DEFAULT)
        query = PageQuery(
            stream.kind, stream.name, partner, *cursor, skips_bulk_deleted=self.link.reader.skips_bulk_deleted
        )
        return await self.ask(requests.History(_read_level(local=page.get("local", False)), query))

    async def search(
        self,
        words: str,
        *,
        channel: str | None = None,
        before: int | None = None,
        limit: int = PAGE_POSTS_DEFAULT,
        local: bool = False,
        close_matches: bool = False,
    ) -> PublishedPage:
        """Return the posts that contain all these words, newest first.

        After a login with a password, the user's private messages are searched too. ``from:ana`` and ``in:geral``
        among the words select authors and channels. The page's ``filters`` tell which of them had a ``problem``.

        :param close_matches: return the posts that resemble the words instead, the best first.
        """
        if not isinstance(words, str):
            raise wrong_type("the words as a str", words)
        operation = requests.SearchCloseMatches if close_matches else requests.Search
        return await self.ask(
            operation(
                _read_level(local=local),
                self.user,
                words,
                channel,
                before,
                limit,
                utc_offset=time.localtime().tm_gmtoff // 60,
                time_zone=local_zone() if ":" in words else "",  # only filters need it
            )
        )

    async def follow(
        self, *channels: str, since: int | None = None, last: int = 0
    ) -> AsyncIterator[Published]:
        """Yield each new post of the channels exactly once, including posts made during an outage.

        Without a channel, yield the user's private messages. Only one loop can follow a channel at a time: a
        second loop replaces the first.

        :param since: start after the post with this number.
        :param last: without ``since``, start with this many of the latest posts.
        :raises Refused: a channel can't be read.
        """
        async for event in self.events(*channels, since=since, last=last):
            match event:
                case Delivered(_, post):
                    yield post
                case Failed(stream, Refusal(retry_after=None) as why):
                    raise self._blame_token(Refused(as_definite(why), name=stream.name))
                case Failed(stream):
                    log.warning(
                        "The board is unavailable. Following %r resumes when it answers.", stream.name
                    )
                case WasReset(stream, cursor, head):
                    log.warning(
                        "Post %d of %r is not on this board, as after a restore. Continuing after post %d.",
                        cursor,
                        stream.name,
                        head,
                    )

    async def events(self, *channels: str, since: int | None = None, last: int = 0) -> AsyncGenerator[Event]:
        """Yield every event of the channels: new and changed posts, failures and resets.

        The parameters are as for `follow`. :class:`~bulletin.core.client.reader.Reader` describes the events.
        """
        events: DeferredQueue[Event | None] = DeferredQueue()
        subscribe = partial(self._subscribe, events, since, last)
        for name in [await self._channel_to_follow(each) for each in channels]:
            subscribe(StreamKind.CHANNEL, name)
        if not channels:
            subscribe(StreamKind.INBOX, self.user)
        try:
            while True:
                event = await self.link.wait(events.get())
                if event is None:
                    log.warning(
                        "A second loop follows the same channel, so the first no longer gets its posts."
                    )
                    if events not in self._followers.values():
                        return
                    continue
                if (
                    isinstance(event, Failed)
                    and isinstance(event.why, Refusal)
                    and self._recover_from(Refused(event.why, name=event.stream.name))
                ):
                    self._unfollow(event.stream)
                    subscribe(event.stream.kind, event.stream.name)
                    continue
                yield event
        finally:
            for stream in [each for each, queue in self._followers.items() if queue is events]:
                self._unfollow(stream)

    async def _channel_to_follow(self, name: str) -> str:
        return await outlast_outage(self.link, partial(self._paths.resolve, name)) if self._paths else name

    def _subscribe(
        self, events: DeferredQueue[Event | None], since: int | None, last: int, kind: StreamKind, name: str
    ) -> None:
        stream = Stream(kind, self._corrected(name))
        if (previous := self._followers.get(stream)) is not events:
            self._unfollow(
                stream
            )  # Python may finalize an abandoned loop only after the next one has started
            if previous is not None:
                previous.put(None)
            self._followers[stream] = events
            self.link.follow(stream, since=since, last=last)

    def _unfollow(self, stream: Stream) -> None:
        if self._followers.pop(stream, None) is not None and not self.link.is_closed:
            self.link.unfollow(stream)

    def heard(self, event: Event) -> None:
        """Pass an event to the loop that follows its stream. This is the callback for `BoardConnection.open`."""
        if event.stream in self._followers:
            self._followers[event.stream].put(event)

    # Requests

    async def api(self, operation: str, /, **fields: Any) -> dict[str, Any]:
        """Send any operation, and return its reply: ``await board.api("pins", channel="geral")``.

        The operations, their fields and their replies are those of the HTTP API. The field ``user`` defaults
        to this client's user, and ``id`` makes a write idempotent. A login that is made this way only
        returns its token.

        None omits a field. An optional field must not be an empty text, and ``set`` needs its ``value``.

        :raises ValueError: the operation or a field is unknown, or a field would have no effect.
        """
        call = read_call(
            operation, fields, user=self.user, token=self.link.caller.token, careful=self._careful
        )
        # The fields may name another user or key, whose refusal says nothing about this client's token.
        return call.reply_fields(await self._ask(call.request, call.header.id, self.learn))

    async def ask[R: Reply](
        self,
        request: Write[R] | Query[R],
        expected: type[R] | None = None,  # noqa: ARG002 - programs for 2.0.0 pass it
        *,
        id: str | None = None,  # noqa: A002 - the wire's own word
    ) -> R:
        """Send a request and return its result, correcting names where possible; see `BoardConnection.ask`.

        :param expected: not needed, since a request knows the class of its result.
        """
        return await self._ask(request, id, self._recover_from)

    async def _ask[R: Reply](
        self, request: Write[R] | Query[R], chosen_id: str | None, recover: Callable[[Refused], bool]
    ) -> R:
        """Send a request, and repeat it while ``recover`` removes the cause of a refusal."""
        if self._paths:
            request = await self._paths.resolve_in(request)
        while True:
            corrected = self._correct_names(request)
            if isinstance(corrected, Write):
                self.last_id = chosen_id or self.link.caller.next_id()
            id_ = self.last_id if isinstance(corrected, Write) else None
            try:
                return await retry_in_handler(self.link, partial(self._ask_once, corrected, id_))
            except Refused as refused:
                refused.name = refused.refusal.member or _refused_name(corrected, refused.refusal.field)
                if not recover(refused):
                    if refused.name and (
                        refused.refusal.member or refused.refusal.code in _UNKNOWN_NAME_CODES
                    ):
                        refused.add_note(f"Name: {refused.name!r}")  # for tracebacks; the text is stable
                    raise self._blame_token(refused) from None

    async def _ask_once[R: Reply](self, request: Write[R] | Query[R], id_: str | None) -> R:
        try:
            return await self.link.ask(request, id=id_)
        except (NoAnswer, Refused) as error:
            if not await outlast_deletion(self.link, request, error):
                raise
        return cast("R", replies.Noted())

    def _blame_token(self, refused: Refused) -> Refused:
        """Explain a missing login by the token that was rejected earlier, if there was one."""
        if refused.refusal.code is not Code.NOT_AUTHORIZED or not self._has_invalid_token:
            return refused
        return Refused(
            attrs.evolve(refused.refusal, reason=Reason.INVALID_TOKEN), refused.sentence, refused.name
        )

    def _recover_from(self, refused: Refused) -> bool:
        """Try to fix the cause of a refusal, and return whether the request is worth retrying.

        If the login token was rejected, stop sending it. If the refusal suggests another spelling of a user
        or channel name, use that spelling from now on.
        """
        if refused.refusal.says_access_ended:
            return False  # Without the token, the board would not give this reason.
        if refused.refusal.code is Code.NOT_AUTHORIZED and self.link.caller.token is not None:
            self.link.caller.token = None  # if an administrator has freed the name, it needs no token
            self._has_invalid_token = True
            return True
        return self.learn(refused)

    def learn(self, refused: Refused) -> bool:
        """Remember the spelling that a refusal suggests for a user or channel name, for use in later requests.

        Return whether a spelling was remembered. When a name is being created and differs from an existing
        name in letter case, it is not corrected, because the difference may be deliberate.
        """
        name, refusal = refused.name, refused.refusal
        if not self._careful or refusal.similar in {None, name} or not name:
            return False
        if refusal.code not in _UNKNOWN_NAME_CODES and visible_form(name) != visible_form(refusal.similar):
            return False
        self._spellings[name] = refusal.similar
        return True

    def _correct_names(self, request: Any) -> Any:
        """Return a copy of the request with its names in the board's spelling."""
        if isinstance(request, requests.History):
            return attrs.evolve(request, query=self._correct_names(request.query))
        names = {field: getattr(request, field, None) for field in _NAME_ATTRIBUTES}
        return attrs.evolve(
            request, **{field: self._corrected(name) for field, name in names.items() if name}
        )


def default_device_name(suffix: str = "") -> str:
    """Return the default device name, which is the host name.

    A host named ``webhook`` gets a suffix, because the board treats a device with that name as a webhook,
    whose token can only post.
    """
    name = socket.gethostname()[: NAME_BYTES_MAX - len(suffix)] + suffix
    return f"{name} (computer)" if name == LEGACY_WEBHOOK_DEVICE else name


def _read_level(*, local: bool) -> ReadLevel:
    return ReadLevel.LOCAL if local else ReadLevel.LINEARIZABLE


def _refused_name(request: Write | Query, field: str | None) -> str | None:
    """Return the user, channel or poll option that was refused, given the protocol field that the refusal cites."""
    if isinstance(request, CreatePoll) and field == "opcoes":
        return refused_option(request.options)
    if isinstance(request, requests.EditPost | requests.React) and request.inbox and field == "user":
        field = "receptor"  # the board reports the field "user" for both the sender and the recipient
    source = request.query if isinstance(request, requests.History) else request
    names = (getattr(source, name, None) for name in _ATTRIBUTES_BY_FIELD.get(field or "", ()))
    return next(filter(None, names), None)
