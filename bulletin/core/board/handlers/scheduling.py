"""The commands that schedule posts, and deliver them.

The leader proposes a delivery for each post that is due (:mod:`bulletin.core.server.later`). That command
names the post's version. It publishes the post and changes the stored one together, so a second proposal
finds another version and does nothing.

A post passes the checks of an ordinary one when it is scheduled, and again when it is sent. One that can't be
sent is *stopped*: it stays stored with its problem, and another command tells its author.

A post to oneself is a *reminder*. It mentions its author, which tells it from a typed note.
"""

import re
from typing import Any, Final

import attrs

from bulletin.core.board.access.permissions import closing_reason, may_read
from bulletin.core.board.access.shares import check_room
from bulletin.core.board.actor import Actor
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, anybody, operator_only
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.dates import is_date_doubtful
from bulletin.core.board.handlers.posts import PUBLISH, SEND, PostExtras, attach_files, check_new_post
from bulletin.core.board.handlers.threads import keep_waiting_after_reply
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.post_completion import complete_post
from bulletin.core.board.setting_values import WaitingPost
from bulletin.core.board.settings import SCHEDULED
from bulletin.core.board.state import BoardState, CheckedState
from bulletin.core.board.text.validation import check_length
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX, MIB
from bulletin.core.value_class import value

# Changing one of these needs a gate, and the refusals name them.
POSTS_PER_USER_MAX: Final = 100
BYTES_PER_USER_MAX: Final = 256 * KIB
BOARD_BYTES_MAX: Final = 64 * MIB
WAIT_SECONDS_MAX: Final = 366 * 86_400.0

_ENDS_WITH_LINK: Final = re.compile(r"#[^\s#]+/[0-9]+\Z")


def require_login(actor: Actor) -> None:
    """Refuse a name without a password: anybody could read and change what it keeps."""
    if actor.auth is not AuthMethod.TOKEN:
        raise Refusal(Code.NOT_AUTHORIZED, "user")


def _own_post(board: BoardState, actor: Actor, number: int) -> WaitingPost:
    require_login(actor)
    post = board.settings.get(SCHEDULED, actor.user, str(number))
    if post is None:
        raise Refusal(Code.NO_SUCH_POST, "numero", Reason.NOT_SCHEDULED)
    return post


# Posting


def _as_ordinary(command: Command, user: str, post: WaitingPost) -> tuple[Command, PostExtras]:
    """Return the command with which the author would send the post, and its payload."""
    kind = (SEND if post.inbox else PUBLISH).kind
    ordinary = attrs.evolve(command, kind=kind, user=user, target=post.stream, message=post.text)
    return ordinary, PostExtras(post.reply, files=post.files)


def _check_sendable(board: BoardState, author: Actor, command: Command, post: WaitingPost) -> None:
    if post.problem == Reason.CHANNEL_WAS_DELETED.word:
        raise Refusal(Code.NO_SUCH_CHANNEL, "canal", Reason.CHANNEL_WAS_DELETED)
    if board.settings.guests.has_ended(author.user, author.time) and post.stream != author.user:
        raise Refusal(Code.FORBIDDEN, "user", Reason.GUEST_ENDED)
    ordinary, extras = _as_ordinary(command, author.user, post)
    if post.inbox and post.stream == author.user:
        check_new_post(board, author, ordinary, extras)  # Nobody else reads it, so a mute doesn't count.
        return
    assert isinstance(board, CheckedState)
    try:
        board.check(ordinary, extras, author)
    except Refusal as refusal:
        if refusal.reason is Reason.WOULD_REVEAL_ASKER:
            raise attrs.evolve(refusal, reason=Reason.ANONYMOUS_NOT_SCHEDULED) from None
        if refusal.code is not Code.FORBIDDEN or refusal.reason or post.inbox:
            raise
        is_readable = may_read(board.settings, author.user, author.auth, StreamKind.CHANNEL, post.stream)
        reason = closing_reason(board.settings, post.stream, Access.POST, is_readable=is_readable)
        raise attrs.evolve(refusal, reason=reason) from None


def _send(board: BoardState, author: Actor, command: Command, post: WaitingPost) -> Post:
    """Add a post that has passed `_check_sendable`.

    Make all changes to settings before the post is added. If a command's first row is a channel's post, the
    feed's journal ignores the command's other rows.
    """
    ordinary, extras = _as_ordinary(command, author.user, post)
    if post.stream == author.user:
        return _remind(board, author, ordinary, extras)
    if post.keeps_waiting and not post.inbox:
        keep_waiting_after_reply(board, author, ordinary)
    sent = (SEND if post.inbox else PUBLISH).handler(board, author, ordinary, extras)
    assert isinstance(sent, Post)
    return sent


def _remind(board: BoardState, author: Actor, command: Command, extras: PostExtras) -> Post:
    inbox = board.streams.by_name[author.user]
    note = board.append(author, command, inbox, extras.reply, mentions=(author.user,))
    attach_files(board.settings, inbox.name, note.seq, extras)
    return complete_post(board, note)


# The author's commands


def check_time(board: BoardState, actor: Actor, due: float) -> None:
    if is_date_doubtful(board.settings, actor.time):  # The post would wait, and nobody would be told.
        raise Refusal(Code.FORBIDDEN, "quando", Reason.DATE_UNCONFIRMED)
    if due <= actor.time:
        raise Refusal(Code.INVALID_FIELD, "quando", Reason.TIME_IS_PAST)
    if due > actor.time + WAIT_SECONDS_MAX:
        raise Refusal(Code.INVALID_FIELD, "quando", Reason.TIME_TOO_FAR)
    if board.settings.guests.has_ended(actor.user, due):
        raise Refusal(Code.INVALID_FIELD, "quando", Reason.TIME_AFTER_GUEST_END)


def check_may_wait(board: BoardState, actor: Actor, post: WaitingPost, replaced: str = "") -> None:
    """Refuse a post that exceeds a limit, or can't wait.

    :param replaced: the key of the post that it takes the place of.
    """
    settings, waiting = board.settings, board.settings.waiting
    if settings.bots.owner_of(actor.user):  # Revoking the bot would not stop its posts.
        raise Refusal(Code.FORBIDDEN, "user", Reason.BOTS_NOT_SCHEDULED)
    if post.weekly and post.files:
        raise Refusal(Code.INVALID_FIELD, "arquivos", Reason.WEEKLY_ATTACHMENTS)
    if any(waiting.by_file[file_id] - {(actor.user, replaced)} for file_id, *_ in post.files):
        raise Refusal(Code.NO_SUCH_FILE, "arquivos")
    own = settings.get_all(SCHEDULED, actor.user)
    growth = post.size - (own[replaced].size if replaced else 0)
    is_full = not replaced and len(own) >= POSTS_PER_USER_MAX
    if is_full or waiting.bytes_of[actor.user] + growth > BYTES_PER_USER_MAX:
        raise Refusal(Code.FULL, "message", Reason.TOO_MANY_SCHEDULED)
    if waiting.total_bytes + growth > BOARD_BYTES_MAX:
        raise Refusal(Code.FULL, "message", Reason.SCHEDULE_FULL)
    if not replaced:
        check_room(settings, actor, "message")


def cancel(board: BoardState, actor: Actor, key: str) -> None:
    board.settings.set(SCHEDULED, actor.user, key, None)
    board.note_erasure(actor)


@value
class NewWaitingPost(Payload):
    """The payload of a command that schedules a post. `WaitingPost` describes the fields."""

    inbox: bool
    due: float
    weekly: str = ""
    language: str = ""
    reply: int = 0
    files: tuple[list[Any], ...] | list[list[Any]] = ()
    keeps_waiting: bool = False

    def stored(self, actor: Actor, command: Command) -> WaitingPost:
        return WaitingPost(
            self.inbox, command.target, command.message, self.due, actor.clock,
            self.weekly, self.language, self.reply, list(self.files),
            keeps_waiting=self.keeps_waiting or None,
        )  # fmt: skip


def _check_new(board: BoardState, actor: Actor, command: Command, new: NewWaitingPost) -> None:
    require_login(actor)
    check_time(board, actor, new.due)
    _check_sendable(board, actor, command, new.stored(actor, command))
    check_may_wait(board, actor, new.stored(actor, command))


def _schedule(board: BoardState, actor: Actor, command: Command, new: NewWaitingPost) -> None:
    board.settings.set(SCHEDULED, actor.user, str(actor.clock), new.stored(actor, command))


SCHEDULE: Final = CommandRule(
    kind=110, payload=NewWaitingPost, handler=_schedule, precheck=_check_new,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


@value
class WaitingPostChange(Payload):
    """The payload of a command that edits a scheduled post. None, like an empty text, keeps a value.

    :param wall_time: `WaitingPost.weekly` for the time ``due``, or empty if the request has no time zone.
    :param sets_days: whether the request has named the days of ``wall_time``. If not, a post that repeats on
        several days keeps those days.
    """

    number: int
    due: float | None = None
    is_weekly: bool | None = None
    wall_time: str = ""
    files: tuple[list[Any], ...] | list[list[Any]] | None = None
    sets_days: bool = False


def _resumed(post: WaitingPost, actor: Actor, due: float) -> WaitingPost:
    return post._replace(
        due=due, version=actor.clock, problem="", is_stopped=False, is_untold=False, skipped=0.0
    )


def _edited_text(old: WaitingPost, actor: Actor, text: str) -> str:
    """Return the text that an edit leaves. The reminder of a saved post keeps its link as the last line.

    :raises Refusal: the text leaves no room for that link in a post.
    """
    link = old.text.rpartition("\n")[2]
    # An edit before `Gate.REMINDERS_KEEP_LINKS` may have removed the link.
    has_link = old.about and _ENDS_WITH_LINK.search(link)
    if not (text and has_link and actor.revision >= Gate.REMINDERS_KEEP_LINKS):
        return text or old.text
    note_lines = [line for line in text.split("\n") if line != link]
    check_length("\n".join(note_lines), MESSAGE_BYTES_MAX - len(f"\n{link}".encode()), "message")
    return "\n".join([*note_lines, link])


def _changed(board: BoardState, actor: Actor, command: Command, change: WaitingPostChange) -> WaitingPost:
    """Return the edited post. It resumes unless its time is past."""
    old = _own_post(board, actor, change.number)
    is_weekly = bool(old.weekly) if change.is_weekly is None else change.is_weekly
    weekly = old.weekly if change.due is None else change.wall_time
    if is_weekly and not weekly:
        raise Refusal(Code.INVALID_FIELD, "quando" if change.due is None else "fuso_horario", Reason.MISSING)
    old_days = old.weekly.partition(" ")[0]
    if "," in old_days and not change.sets_days:  # This needs no gate: level 26 stores only one day.
        weekly = f"{old_days} {weekly.partition(' ')[2]}"
    new = old._replace(
        text=_edited_text(old, actor, command.message),
        due=old.due if change.due is None else change.due,
        version=actor.clock,
        weekly=weekly if is_weekly else "",
        files=old.files if change.files is None else list(change.files),
        skipped=0.0,
    )
    return _resumed(new, actor, new.due) if new.due > actor.time else new


def _check_change(board: BoardState, actor: Actor, command: Command, change: WaitingPostChange) -> None:
    old, new = _own_post(board, actor, change.number), _changed(board, actor, command, change)
    if change.due is not None:
        check_time(board, actor, change.due)
    _check_sendable(board, actor, command, new._replace(problem=old.problem))
    check_may_wait(board, actor, new, str(change.number))


def _reschedule(board: BoardState, actor: Actor, command: Command, change: WaitingPostChange) -> None:
    board.settings.set(SCHEDULED, actor.user, str(change.number), _changed(board, actor, command, change))
    board.note_erasure(actor)


RESCHEDULE: Final = CommandRule(
    kind=111, payload=WaitingPostChange, handler=_reschedule, precheck=_check_change,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


@value
class WaitingNumber(Payload):
    """The payload of a command that cancels one of its user's scheduled posts, or sends it at once."""

    number: int


def _unschedule(board: BoardState, actor: Actor, _command: Command, chosen: WaitingNumber) -> None:
    _own_post(board, actor, chosen.number)
    cancel(board, actor, str(chosen.number))


UNSCHEDULE: Final = CommandRule(
    kind=112, payload=WaitingNumber, handler=_unschedule,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


def _send_now(board: BoardState, actor: Actor, command: Command, chosen: WaitingNumber) -> Post:
    """Send a post at once. A weekly one goes on at its next time, even if it was stopped."""
    post = _own_post(board, actor, chosen.number)
    if post.version not in actor.findings.posts:  # The mentions that were found are another text's.
        raise Refusal(Code.FORBIDDEN, "numero", Reason.SCHEDULED_CHANGED)
    _check_sendable(board, actor, command, post)
    if not post.weekly:
        board.settings.set(SCHEDULED, actor.user, str(chosen.number), None)
    elif post.is_stopped:
        _, due = actor.findings.posts
        board.settings.set(SCHEDULED, actor.user, str(chosen.number), _resumed(post, actor, due))
    return _send(board, actor, command, post)


SEND_SCHEDULED: Final = CommandRule(
    kind=113, payload=WaitingNumber, handler=_send_now,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


# The leader's commands, whose target is the author


@value
class Delivery(Payload):
    """The payload of a command that sends a post which is due.

    :param next_due: a weekly post's next time. Servers may have different time zone databases.
    :param is_late: whether it is too late to send the post.
    """

    number: int
    version: int
    next_due: float = 0.0
    is_late: bool = False


def _deliver(board: BoardState, actor: Actor, command: Command, delivery: Delivery) -> Post | None:
    settings, user, key = board.settings, command.target, str(delivery.number)
    post = settings.get(SCHEDULED, user, key)
    if post is None or post.version != delivery.version or post.is_stopped:
        return None
    problem = post.problem if post.is_untold else ""  # A skipped week may directly precede this one.
    following = post._replace(due=delivery.next_due, version=actor.clock, problem=problem)
    if delivery.is_late:
        skipping = following._replace(skipped=post.due, problem=Reason.TOO_LATE.word, is_untold=True)
        settings.set(SCHEDULED, user, key, skipping if post.weekly else post.stopped(Reason.TOO_LATE.word))
        return None
    author = attrs.evolve(actor, user=user, auth=AuthMethod.TOKEN)
    try:
        _check_sendable(board, author, command, post)
    except Refusal as refusal:
        settings.set(SCHEDULED, user, key, post.stopped((refusal.reason or refusal).word))
        return None
    settings.set(SCHEDULED, user, key, following if post.weekly else None)
    return _send(board, author, command, post)


DELIVER: Final = CommandRule(
    kind=114, payload=Delivery, handler=_deliver,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip


@value
class UnsentPosts(Payload):
    """The payload of a command whose text tells an author of unsent posts: the key and version of each."""

    posts: tuple[Any, ...] | list[Any]


def _report_unsent(board: BoardState, actor: Actor, command: Command, unsent: UnsentPosts) -> Post | None:
    settings, user = board.settings, command.target
    own = settings.get_all(SCHEDULED, user)
    if not all(
        key in own and own[key].is_untold and own[key].version == version for key, version in unsent.posts
    ):
        return None  # The text is outdated, or another leader has told them.
    for key, _ in unsent.posts:
        settings.set(SCHEDULED, user, key, own[key]._replace(is_untold=False))
    if not board.has_user(user):
        return None  # An erasure has begun, and would miss the note.
    return _remind(board, attrs.evolve(actor, user=user, auth=AuthMethod.TOKEN), command, PostExtras())


REPORT_UNSENT: Final = CommandRule(
    kind=115, payload=UnsentPosts, handler=_report_unsent,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip
