"""The streams and settings of a board: what handlers change, and what queries read."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Set as AbstractSet
from operator import attrgetter
from typing import Final

import attrs

from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import channel_usage
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.content.hash_chain import chain_post, chain_start, text_hash
from bulletin.core.board.gates import Gate
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.rows import EditRow, PostRow, PurgeRow, Row, StoredState
from bulletin.core.board.setting_values import Purge
from bulletin.core.board.settings import ERASED, PURGED, RATE_EXEMPT, REMOVED
from bulletin.core.board.streams import StreamIndex
from bulletin.core.board.text.names import NameIndex
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.log.interface import index_of

_CLOCK_SKEW_SECONDS: Final = 1.0
"""A smaller step back is the ordinary difference between two servers' clocks."""


class BoardState:
    """The users, channels, files and settings. Only the handlers of commands may change them."""

    def __init__(self, restored: StoredState) -> None:
        self.level = restored.applied_state.level
        """The board's level. It limits what may be proposed; handlers go by their command's revision."""
        self.erased_index = restored.applied_state.erased_index
        """The index of the last log entry that removed a post's text or personal data, or 0."""
        self.rows: Final[list[Row]] = []
        """The rows produced so far by the command that is being applied."""
        self.names: Final = NameIndex()
        """The users by name and display name. Applying a command must not depend on it."""
        # The settings come first, so that each user is indexed once, together with the display name.
        self.settings: Final = BoardSettings(restored.settings, self.rows, self.names)
        self.streams: Final = StreamIndex(
            restored.users_max, restored.channels_max, restored.streams, self.names
        )
        for head in self.heads():
            self.settings.channels.classify(head.name)

    # Queries

    def has_user(self, name: str) -> bool:
        """Return whether a user exists. An erased one doesn't."""
        return self.head(StreamKind.INBOX, name) is not None and not self.settings.users.is_erased(name)

    def has_inbox(self, name: str) -> bool:
        """Return whether a name is or was a user's. An erased user's inbox keeps others' messages."""
        return self.head(StreamKind.INBOX, name) is not None

    def has_channel(self, name: str) -> bool:
        return self.head(StreamKind.CHANNEL, name) is not None

    def similar_name(self, kind: StreamKind, name: str) -> str | None:
        """Return an existing name that looks like ``name`` or differs from it only in case, or None."""
        titled = self.settings.channels.by_title(name) if kind is StreamKind.CHANNEL else None
        found = titled or self.streams.similar_name(kind, name)
        return None if found is None or self.settings.channels.is_deleted(found) else found

    def last_seq(self, stream: str) -> int:
        """Return the number of a stream's last post, or 0 if it has none."""
        return self.streams.by_name[stream].seq

    def heads(self, kind: StreamKind = StreamKind.CHANNEL) -> Iterator[StreamHead]:
        """Iterate over the heads (last ``seq``) of the streams of one kind, in order of creation.

        Exhaust the iterator before the next call of :meth:`apply`.
        """
        return self.streams.heads(kind)

    def users(
        self, after: str | None, bytes_max: int, hidden: AbstractSet[str] = frozenset()
    ) -> tuple[tuple[str, ...], bool]:
        """Return one page of user names in order of registration, and whether more follow.

        :param after: the name after which the page starts, or None for the first page. An unknown name gives
            an empty page.
        :param bytes_max: the maximum total size, counting 3 extra bytes per name. The page has at least one
            name if any is left.
        :param hidden: the users to leave out.
        """
        return self.streams.names(
            StreamKind.INBOX, after, bytes_max, {*self.settings.get_all(ERASED), *hidden}
        )

    def channels(self, after: str | None, bytes_max: int, user: str = "") -> tuple[tuple[str, ...], bool]:
        """Return one page of channel names in order of creation, and whether more follow (see :meth:`users`).

        :param user: the user whose group conversations are included.
        """
        skipped = {*self.settings.by_subject(REMOVED), *self.settings.groups.groups_without(user)}
        skipped |= self.settings.trash.hidden
        return self.streams.names(StreamKind.CHANNEL, after, bytes_max, skipped)

    def readable_channels(self, user: str) -> list[StreamHead]:
        """Return the channels that an authenticated user may read, in order of creation."""
        heads = map(self.streams.by_name.__getitem__, self.settings.channels.readable_by(user))
        return sorted(heads, key=attrgetter("number"))

    def head(self, kind: StreamKind, name: str) -> StreamHead | None:
        """Return the head (last ``seq``) of a channel or an inbox, or None if it doesn't exist."""
        stream = self.streams.by_name.get(name)
        if (
            stream is None
            or stream.kind is not kind
            or (kind is StreamKind.CHANNEL and self.settings.channels.is_deleted(name))
        ):
            return None
        return stream

    def edited_posts(self, rows: Iterable[Row]) -> list[tuple[str, int]]:
        """Return the stream and the ``seq`` of each post that these rows edit or delete."""
        return [
            (self.streams.by_number(row.number).name, row.seq) for row in rows if isinstance(row, EditRow)
        ]

    # Changes

    def check_user_name(self, name: str) -> None:
        """Check that a user exists or can be registered. Users and channels share one namespace.

        :raises Refusal: the name is a channel's, a display name or erased, or the board has the maximum
            number of users.
        """
        stream = self.streams.by_name.get(name)
        if (
            self.settings.users.by_display_name(name)
            if stream is None
            else stream.kind is not StreamKind.INBOX
        ):
            raise Refusal(Code.NAME_IN_USE, "user")
        if self.settings.users.is_erased(name):
            raise Refusal(Code.USER_REMOVED, "user")
        if stream is None and self.streams.is_at_user_limit():
            raise Refusal(Code.FULL, "user", Reason.TOO_MANY_USERS)

    def check_channel_name(self, name: str, revision: int, *, is_counted: bool = True) -> None:
        """Check that a channel exists or can be created.

        :param is_counted: whether it counts towards the limit of channels.
        :raises Refusal: the name is a user's, a title, a deleted group conversation's or in the trash, or the
            board has the maximum number of channels.
        """
        self.check_not_in_trash(name, "canal")
        stream = self.streams.by_name.get(name)
        is_title = self.settings.channels.by_title(name) not in (None, name)
        was_group = self.settings.groups.is_group(name) and self.settings.channels.is_deleted(name)
        if is_title or was_group or (stream is not None and stream.kind is not StreamKind.CHANNEL):
            raise Refusal(Code.NAME_IN_USE, "canal")
        deleted = self.settings.by_subject(REMOVED) if revision >= Gate.DELETED_CHANNELS_UNCOUNTED else ()
        if is_counted and (stream is None or name in deleted):
            channel_usage(self.streams, self.settings, revision).check("canal")

    def check_not_in_trash(self, name: str, field: str) -> None:
        """Refuse a new name that a hidden channel still holds, as its name or as its title."""
        self.settings.trash.check_not_hidden(
            self.settings.channels.by_title(name) or name, field, Code.NAME_IN_USE
        )

    def create_stream(self, kind: StreamKind, name: str, position: int) -> bool:
        """Create a user or a channel unless it exists, and return whether it did exist."""
        if name not in self.streams.by_name:
            self.rows.append(self.streams.create(kind, name, position))
            # A new user must not inherit a webhook's exemption. There is none before `WEBHOOKS_EXEMPTED`.
            if kind is StreamKind.INBOX:
                self.settings.discard(RATE_EXEMPT, "", name)
            if kind is StreamKind.CHANNEL:
                self.settings.channels.classify(name)
        elif kind is StreamKind.CHANNEL and self.settings.channels.is_deleted(name):
            # Continue the old numbering: readers would take lower numbers for a reset of the board.
            self.settings.set(REMOVED, name, "", None)
        else:
            return True
        return False

    def note_erasure(self, actor: Actor) -> None:
        """Have the logs compacted soon, because the current command removes data that must leave the disks."""
        self.erased_index = index_of(actor.position)

    def mark_purged(self, stream: StreamHead, last: int) -> None:
        """Record that a stream's posts up to the number ``last`` are gone, and have the database remove them."""
        self.settings.set(PURGED, stream.name, "", Purge(stream.number, last))
        self.rows.append(PurgeRow(stream.number, last))

    def append(
        self,
        actor: Actor,
        command: Command,
        stream: StreamHead,
        reply: int = 0,
        secret: bytes = b"",
        may_mention_all: bool = False,
        by_administrator: bool = False,
        mentions: tuple[str, ...] | None = None,
        thread: int = 0,
    ) -> Post:
        """Append a command's text to a stream: as a post of a channel or an inbox, or as a piece of a file."""
        id_, user, auth, clock = command.id, actor.user, actor.auth, actor.clock
        seq, sent, timestamp, bound = stream.seq + 1, command.sent, command.timestamp, command.bound
        received = command.time if command.time > stream.received else stream.received  # noqa: FURB136 - faster
        uncertainty = None if bound is None else bound + (received - command.time)
        chain = chain_post(
            stream.chain or chain_start(stream.kind, stream.name),
            (seq, id_, user, auth, timestamp, sent, clock, received, uncertainty),
            text_hash(command.salt, command.message),
        )
        stream.seq, stream.chain, stream.received = seq, chain, received
        post = Post(
            stream.kind,
            stream.name,
            seq,
            actor.position,
            id_,
            user,
            command.message,
            command.salt,
            timestamp,
            sent,
            clock,
            received,
            uncertainty,
            chain,
            auth,
            reply,
            secret,
        )
        if (
            mentions is None
            and "@" in command.message
            and actor.revision >= Gate.MENTIONS_STORED
            and stream.kind is StreamKind.CHANNEL
        ):
            mentions = ()  # whichever command adds it, it must not pass for a legacy post
        if may_mention_all or by_administrator or mentions is not None or thread:
            post = attrs.evolve(
                post,
                may_mention_all=may_mention_all,
                by_administrator=by_administrator,
                mentions=mentions,
                thread=thread,
            )
        if received - command.time > _CLOCK_SKEW_SECONDS and actor.revision >= Gate.CORRECTED_TIME:
            post = attrs.evolve(post, corrected_time=command.time)
        self.rows.append(PostRow(stream.number, post))
        return post


class CheckedState(BoardState, ABC):
    """The state that commands are applied to. The checks import the handlers, so a handler reaches them here."""

    @abstractmethod
    def check(self, command: Command, payload: Payload | None, actor: Actor) -> None:
        """Refuse a command that its declaration doesn't allow."""
