"""The board's data model: streams, posts, and their attachments and reactions."""

from enum import IntEnum

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.value_class import value


class StreamKind(IntEnum):
    """The type of a stream: a channel, a user's inbox, or a file."""

    CHANNEL = 1
    INBOX = 2
    FILE = 3
    """The pieces of a file, in order (see :mod:`bulletin.core.board.content.attachments`)."""


@value
class File:
    """A file attached to a post.

    :param type: the media type, as declared by the sender.
    :param size: the size in bytes.
    :param width: the width of an image in pixels, or 0 for other files.
    :param description: the sender's plain text for people who can't see or hear the file, or empty.
    """

    id: str
    name: str
    type: str
    size: int
    width: int = 0
    height: int = 0
    description: str = ""


Reactions = tuple[tuple[str, tuple[str, ...]], ...]
"""The reactions to a post: each emoji with the users who chose it."""


ReactionCounts = tuple[tuple[str, int], ...]
"""Each emoji on a post with the number of users who chose it."""


Votes = tuple[tuple[str, tuple[int, ...]], ...]
"""The votes in a poll: each voter with the numbers of the options that they chose, from 1."""


@value
class Poll:
    """A poll with its result.

    :param multiple: whether a voter may choose several options.
    :param counts: the number of votes for each option.
    :param voters: the number of voters, of whom ``votes`` may lack some in a very large poll.
    :param votes: each voter with the numbers of the options that they chose, from 1.
    :param closed: whether its votes are frozen.
    :param locked: whether the channel's staff have closed it, so that only they can reopen it.
    """

    question: str
    options: tuple[str, ...]
    multiple: bool
    counts: tuple[int, ...]
    voters: int
    votes: Votes
    closed: bool = False
    locked: bool = False


@value
class Post:
    """A post in a channel or an inbox.

    :param stream: the name of the channel or the recipient.
    :param seq: the post's number in its stream, starting at 1.
    :param position: the log position of the command that created it.
    :param user: the name that the sender claimed.
    :param salt: 16 bytes that are hashed with the text.
    :param timestamp: the sender's time, in seconds since the epoch.
    :param sent: the sender's time in its original form, if that was not a float of seconds; otherwise None.
    :param clock: the post's Lamport clock, which is unique and increasing across the whole board.
    :param received: the board's time, in seconds since the epoch. It never decreases within a stream.
    :param uncertainty: the error bound of ``received`` in seconds, or None if the clock was never
        synchronised.
    :param chain: the stream's chain hash after this post, 32 bytes (see
        :mod:`bulletin.core.board.content.hash_chain`).
    :param auth: how the sender was authenticated.
    :param reply: the post that this one replies to: its ``seq`` in a channel, its ``clock`` in a private
        conversation; or 0.
    :param secret: the hash of the secret that lets the sender edit the post for a while, or empty.
    :param edited: the time of the last edit, or None. Like ``deleted``, it comes from the post's
        :class:`EditRow`.
    :param deleted: whether the post was deleted, in which case it has no text.
    :param may_mention_all: whether the text has ``@all`` or a synonym, and its author was allowed to use it.
    :param by_administrator: whether its author was an administrator then, and posted it with a login.
    :param mentions: the users whom the text mentions by name, sorted. It is None in a private message, in a text
        without ``@``, and in the row of a legacy post (see :mod:`bulletin.core.board.legacy_mentions`).
        A reminder mentions its author.
    :param thread: for a reply in a channel, the ``seq`` of its thread's first post. It is 0 in imported replies, in
        those from before storage format 14, and in some replies to these; the search index knows their threads.
    :param corrected_time: the board's time, if an earlier post under a wrong date holds ``received`` ahead
        of it; otherwise None.
    :param files: the attachments. Like the fields after it, they are stored as settings, not in the post's row.
    :param resolved: whether the thread that the post begins is resolved.
    :param reaction_counts: empty, unless ``reactions`` is a summary with only a few names.
    :param owner: the owner of the bot that wrote it, or empty.
    :param bulk_deleted: whether ``delete_recent`` has deleted it. Clients show nothing in its place.
    :param parent_author: the author of the post that it replies to, if its text begins with ``@``. It is
        neither stored nor sent.
    :param reply_mention: a reply's leading mention of the author whom it answers, which clients hide.
    :param accepted: the ``seq`` of the accepted answer in the thread that the post begins, or 0.
    :param by_teacher: whether it has the teacher's badge, which follows its author's current role.
    :param accepted_by: ``staff`` or ``asker``. It is empty for an answer accepted before level 22.
    :param by_staff: in a threaded channel, whether its author was staff or an administrator when writing it.
    """

    kind: StreamKind
    stream: str
    seq: int
    position: int
    id: str
    user: str
    message: str
    salt: bytes
    timestamp: float
    sent: int | float | str | None
    clock: int
    received: float
    uncertainty: float | None
    chain: bytes
    auth: AuthMethod = AuthMethod.UNAUTHENTICATED
    reply: int = 0
    secret: bytes = b""
    edited: float | None = None
    deleted: bool = False
    may_mention_all: bool = False
    by_administrator: bool = False
    mentions: tuple[str, ...] | None = None
    thread: int = 0
    corrected_time: float | None = None
    files: tuple[File, ...] = ()
    reactions: Reactions = ()
    poll: Poll | None = None
    resolved: bool = False
    reaction_counts: ReactionCounts = ()
    owner: str = ""
    bulk_deleted: bool = False
    parent_author: str = ""
    reply_mention: str = ""
    accepted: int = 0
    by_teacher: bool = False
    accepted_by: str = ""
    by_staff: bool = False

    @property
    def time(self) -> float:
        """When the board received the post. Unlike ``received``, it may decrease within a stream."""
        return self.corrected_time or self.received

    @property
    def by_webhook(self) -> bool:
        return self.auth is AuthMethod.WEBHOOK

    @property
    def bot(self) -> bool:
        """Whether a webhook or a bot wrote the post."""
        return self.auth is AuthMethod.WEBHOOK or self.owner != ""

    @property
    def anonymous(self) -> bool:
        return self.auth is AuthMethod.ANONYMOUS

    @property
    def unreadable(self) -> bool:
        """Always false. Only a client replaces a post with a placeholder."""
        return False

    @property
    def imported(self) -> bool:
        """Whether the post was imported from another service, where it was written at ``timestamp``.

        Such a post mentions nobody, notifies nobody, is never unread, and has no badge.
        """
        return self.auth is AuthMethod.IMPORTED


def post_key(stream: str, seq: int) -> str:
    """Return the name of a post as the subject or the key of a setting."""
    return f"{stream} {seq}"


def split_post_key(key: str) -> tuple[str, int]:
    """Return the stream and the ``seq`` of a `post_key`."""
    stream, _, seq = key.rpartition(" ")
    return stream, int(seq)


@attrs.define
class StreamHead:
    """Identifies a stream (a channel, inbox or file), and holds what is needed to append its next post.

    :param seq: the number of the last post, or 0 if there is none.
    :param chain: the hash chain's value after the last post. It is unused while there are no posts, because
        the initial hash is computed from ``kind`` and ``name``.
    :param received: the time that the board assigned to the last post.
    """

    number: int
    kind: StreamKind
    name: str
    position: int
    seq: int = 0
    chain: bytes = b""
    received: float = 0.0
