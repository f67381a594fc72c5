"""The compound values of settings. Times are in seconds since the epoch.

Each is stored as an array of its fields, so their order must never change. A field that is added at the end
needs a default for the stored values, and a gate, because it changes the bytes that a command writes.
A last field whose default is None is stored only if it has another value.
"""

from typing import Any, Final, NamedTuple

# Accounts


class StoredToken(NamedTuple):
    """A login.

    :param renewed_at: None until the first renewal, or `NOT_RENEWABLE`.
    """

    device: str
    issued_at: float
    expires_at: float
    renewed_at: float | None = None


NOT_RENEWABLE: Final = 0.0


class StoredProfile(NamedTuple):
    """A user's optional profile fields. Read them with :mod:`bulletin.core.board.access.profiles`."""

    about: str = ""
    time_zone: str = ""
    away_until: float = 0.0
    away_note: str = ""
    photo: str = ""
    """The id of a file; see :mod:`bulletin.core.board.handlers.photos`."""


def merge_profiles(backup: StoredProfile | None, later: StoredProfile | None) -> StoredProfile | None:
    """For a restore, keep only the fields that are filled in on both boards, with their later values.

    So nothing returns that the user has removed or replaced since the backup.
    """
    if backup is None or later is None:
        return None
    merged = StoredProfile._make(old and new for old, new in zip(backup, later, strict=True))
    if backup.photo != later.photo:  # The backup lacks the later photo's file.
        merged = merged._replace(photo="")
    return merged if any(merged) else None


class StoredLink(NamedTuple):
    """A link as the board stores it.

    :param user: the user whose password it resets, or empty.
    :param creator: the administrator who issued it; empty if it was issued on a server's machine.
    :param used_by: identifies the request that used the link, so that its retry succeeds; empty until then.
    """

    kind: str
    user: str
    creator: str
    expires_at: float
    used_by: bytes = b""


class GuestInvitation(NamedTuple):
    """The channels and the end date of the guests that an invitation creates.

    :param until: when their access ends, or 0 if it doesn't.
    """

    channels: list[str]
    until: float


class StoredJoinLink(NamedTuple):
    """A link that joins a space.

    :param creator: empty if it was issued on a server's machine.
    :param uses: how often somebody has joined with it.
    """

    creator: str
    expires_at: float
    uses: int = 0


def merge_join_links(backup: StoredJoinLink | None, later: StoredJoinLink | None) -> StoredJoinLink | None:
    """For a restore, keep a link only if both boards have it.

    A different expiry means that it was reissued.
    """
    return later if backup and later and backup.expires_at == later.expires_at else None


class UsedNonce(NamedTuple):
    """The nonce of a recent ID token."""

    nonce: str
    kept_until: float


class PushTarget(NamedTuple):
    """A browser's Web Push subscription.

    :param page: the URL at which that browser opens the board, or empty.
    """

    endpoint: str
    p256dh: str
    auth: str
    page: str
    language: str


class VapidKey(NamedTuple):
    """The key pair with which the board signs its pushes."""

    private: str
    public: str


class ImportedUser(NamedTuple):
    """The import that created a user.

    :param verifier_hash: the hash of the verifier that locked the account.
    """

    source: str
    verifier_hash: bytes


# Channels


class Creation(NamedTuple):
    """A channel's creator and creation time."""

    creator: str
    time: float


class AuthoredTopic(NamedTuple):
    """A channel's current topic, with the user who wrote it."""

    author: str
    text: str


class Purge(NamedTuple):
    """The last post that was purged from a stream."""

    stream_number: int
    seq: int


class Arrival(NamedTuple):
    """A channel's last post when a user got access, and the generation of their read position then.

    :param keeps_mentions: True if the user has joined a channel that they could read before. The earlier
        posts that are meant for the user, such as mentions, then stay unread. One of those may be the reason
        why the user was added.
    """

    seq: int = 0
    generation: int = 0
    keeps_mentions: bool | None = None


class ImportedChannel(NamedTuple):
    """The import that created a channel.

    :param source: a digest of what is imported.
    :param base: the channel's last ``seq`` before the import. It is above 0 if a deleted channel had the name.
    :param total: the number of posts to import.
    """

    source: str
    base: int
    total: int


class StoredWebhook(NamedTuple):
    """A webhook, with the name under which it posts."""

    name: str
    creator: str
    created_at: float


class WebhookOrigin(NamedTuple):
    """The name and the creator of a webhook, which may have been revoked."""

    name: str
    creator: str


# Posts and files


class ThreadMark(NamedTuple):
    """A user's position in a thread, with the Lamport clock of its last change."""

    seq: int
    clock: int


class Asker(NamedTuple):
    """The author of an anonymous post.

    :param kept_until: the post with which this record expires. For a question, that is its thread's last one.
    """

    user: str
    kept_until: int


class ReactionTime(NamedTuple):
    """The time and the Lamport clock of a reaction."""

    time: float
    clock: int


class StoredPoll(NamedTuple):
    """The number of a poll's options, and whether a voter may choose several."""

    options: int
    multiple: bool


class WaitingPost(NamedTuple):
    """A scheduled post or a reminder.

    :param inbox: whether ``stream`` is a recipient rather than a channel.
    :param version: changes whenever the text or the time does.
    :param weekly: its weekly time (:mod:`bulletin.core.notifications.weekly`), or empty.
    :param language: that in which its author is told of a problem.
    :param files: as in a `PostExtras`.
    :param about: the `post_key` of the saved post that it reminds of, or empty.
    :param problem: the wire name of the reason, or else the error code, for which it was last not sent.
    :param is_untold: whether its author has yet to get a note about that.
    :param skipped: the last time that a weekly post has skipped, or 0.
    :param keeps_waiting: whether a reply keeps its question in the queue. It is None instead of False, so
        that the row keeps the form that level 26 knows.
    """

    inbox: bool
    stream: str
    text: str
    due: float
    version: int
    weekly: str
    language: str
    reply: int
    files: list[list[Any]]
    about: str = ""
    problem: str = ""
    is_stopped: bool = False
    is_untold: bool = False
    skipped: float = 0.0
    keeps_waiting: bool | None = None

    @property
    def size(self) -> int:
        """The bytes that count towards the limits: those of its text and of its files' labels."""
        labels = (part for file in self.files for part in file if isinstance(part, str))
        return sum(len(text.encode()) for text in (self.text, *labels))

    def stopped(self, problem: str) -> WaitingPost:
        return self._replace(problem=problem, is_stopped=True, is_untold=True)


HELD_PREFIX: Final = "\x02"
"""Precedes `StoredFile.stream` while only a report keeps the file."""

PHOTO_PREFIX: Final = "\x03"
"""Together with a user's name, this is the `StoredFile.stream` of their profile photo."""


class StoredFile(NamedTuple):
    """The metadata of a file whose upload has started or finished.

    :param owner: the uploading user; empty for all users without a password.
    :param stream: the channel or inbox of the post that the file is attached to; empty while it is
        unattached.
    :param position: the file's index among the post's attachments.
    :param description: None if it has none, so that the row has the form that levels before 24 know.
    """

    owner: str
    size: int
    time: float
    stream: str = ""
    seq: int = 0
    name: str = ""
    type: str = ""
    width: int = 0
    height: int = 0
    position: int = 0
    description: str | None = None

    @property
    def is_held(self) -> bool:
        """Whether its post is deleted, and it exists only for the reviewers of a report."""
        return self.stream.startswith(HELD_PREFIX)

    @property
    def is_photo(self) -> bool:
        """Whether it is its owner's profile photo, which has no post."""
        return self.stream.startswith(PHOTO_PREFIX)

    @property
    def post(self) -> tuple[str, int]:
        """The stream and the ``seq`` of its post, even if it is held. For a photo, its owner and 0."""
        return self.stream.removeprefix(HELD_PREFIX).removeprefix(PHOTO_PREFIX), self.seq


# Moderation


class AuditEntry(NamedTuple):
    """An entry of the audit log. For a deleted or edited post, ``whom`` is its author and ``value`` its number.

    :param by: empty for the operator.
    :param action: the name of the changed setting, or of another action.
    """

    time: float
    by: str
    action: str
    channel: str
    whom: str
    value: object


class Trashed(NamedTuple):
    """The record of a space or a channel in the trash, with the settings that restoring it brings back.

    :param by: empty for the operator.
    """

    by: str
    time: float
    by_administrator: bool
    was_private: bool
    was_archived: bool


class Deletion(NamedTuple):
    """The progress of a channel's permanent deletion.

    :param by: the user whose share is refunded; empty for the operator.
    :param last_member: the last member, in sorted order, whose read positions are gone.
    """

    by: str
    last_member: str = ""


class StoredReport(NamedTuple):
    """The content of a report, with the copy of its post.

    :param holder: the account towards whose limit it counts; empty for all names without a password.
    :param is_deleted: whether the post has been deleted since.
    """

    reporter: str
    author: str
    time: float
    reason: str
    stream: str
    seq: int
    holder: str
    text: str
    posted_at: float
    by_webhook: bool
    is_deleted: bool = False


class StoredEvidence(NamedTuple):
    """The content of a kept report. Apart from ``kept_until``, the fields are those of `StoredReport`."""

    reporter: str
    author: str
    time: float
    reason: str
    stream: str
    seq: int
    text: str
    posted_at: float
    by_webhook: bool
    kept_until: float


class TrustedDate(NamedTuple):
    """A time at which the board was running.

    :param grace: the seconds of running time that had yet to pass before the trash and kept reports expire.
    """

    time: float
    grace: float
