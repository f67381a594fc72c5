"""The commands that save a post, with or without a reminder. Only its owner removes a saved post."""

from typing import Final

from bulletin.core.board.access.shares import check_room
from bulletin.core.board.actor import Actor
from bulletin.core.board.command_rules import BOARD, POST, Access, CommandRule, anybody
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.scheduling import cancel, check_may_wait, check_time, require_login
from bulletin.core.board.model import post_key, split_post_key
from bulletin.core.board.results import AtPost
from bulletin.core.board.setting_values import WaitingPost
from bulletin.core.board.settings import MARKED_UNREAD, PURPOSE, SAVED, SCHEDULED, TEAM, THREADED
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

SAVED_PER_USER_MAX: Final = 1000


@value
class SavedPost(Payload):
    """The payload of a command that saves a post, or removes it from the saved ones.

    :param inbox: whether the post is a private message.
    :param due: the time of a reminder. Its text is the command's, followed by the findings' ``copy``.
    :param number: the number of the saved item to remove, or 0 to find the item by its post alone.
    """

    inbox: bool
    seq: int
    due: float | None = None
    language: str = ""
    number: int = 0


def _reminder_key(board: BoardState, user: str, post: str) -> str:
    own = board.settings.get_all(SCHEDULED, user)
    return next((key for key, waiting in own.items() if waiting.about == post), "")


def _reminder(actor: Actor, command: Command, saved: SavedPost, due: float) -> WaitingPost:
    text = "\n".join(filter(None, (command.message, *actor.findings.copy)))
    about = post_key(command.target, saved.seq)
    return WaitingPost(True, actor.user, text, due, actor.clock, "", saved.language, 0, [], about)


def _check_save(board: BoardState, actor: Actor, command: Command, saved: SavedPost) -> None:
    require_login(actor)
    post, own = post_key(command.target, saved.seq), board.settings.get_all(SAVED, actor.user)
    if post not in own:
        if len(own) >= SAVED_PER_USER_MAX:
            raise Refusal(Code.FULL, "seq", Reason.TOO_MANY_SAVED)
        check_room(board.settings, actor, "seq")
    if saved.due is not None:
        check_time(board, actor, saved.due)
        reminder = _reminder(actor, command, saved, saved.due)
        check_may_wait(board, actor, reminder, _reminder_key(board, actor.user, post))


def _save(board: BoardState, actor: Actor, command: Command, saved: SavedPost) -> None:
    """Save a post. A reminder replaces the post's earlier one."""
    settings, post = board.settings, post_key(command.target, saved.seq)
    if settings.get(SAVED, actor.user, post) is None:
        settings.set(SAVED, actor.user, post, actor.clock)
    if saved.due is not None:
        if earlier := _reminder_key(board, actor.user, post):
            cancel(board, actor, earlier)
        settings.set(SCHEDULED, actor.user, str(actor.clock), _reminder(actor, command, saved, saved.due))


SAVE: Final = CommandRule(
    kind=116, payload=SavedPost, handler=_save, precheck=_check_save,
    applies_to=POST, needs=Access.READ, who=anybody, when_muted=True,
)  # fmt: skip


def shown_place(board: BoardState, post: str) -> tuple[str, int]:
    """Return the stream and the ``seq`` of a `post_key`, without the name of an erased recipient."""
    stream, seq = split_post_key(post)
    return ERASED_NAME if board.settings.users.is_erased(stream) else stream, seq


def _unsave(board: BoardState, actor: Actor, command: Command, saved: SavedPost) -> AtPost:
    """Remove a saved post and its reminder, even if the post is gone or unreadable."""
    require_login(actor)
    own = board.settings.get_all(SAVED, actor.user)
    candidates = sorted(own) if command.target == ERASED_NAME else [post_key(command.target, saved.seq)]
    posts = [
        post
        for post in candidates
        if shown_place(board, post) == (command.target, saved.seq) and saved.number in (0, own.get(post))
    ]
    if len(posts) > 1 and actor.revision >= Gate.UNSAVE_BY_NUMBER:
        raise Refusal(Code.INVALID_FIELD, "numero", Reason.AMBIGUOUS_SAVED)
    for post in posts:
        board.settings.discard(SAVED, actor.user, post)
        if reminder := _reminder_key(board, actor.user, post):
            cancel(board, actor, reminder)
    return AtPost(saved.seq)


UNSAVE: Final = CommandRule(
    kind=117, payload=SavedPost, handler=_unsave,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


def save_marked_posts(board: BoardState) -> None:
    """Save the posts that are marked as unread in a team's ordinary channels, where that meant "for later"."""
    settings = board.settings
    if settings.get(PURPOSE) != TEAM:
        return
    for user, marks in sorted(settings.by_subject(MARKED_UNREAD).items()):
        for thread, mark in sorted(marks.items()):
            channel, _ = split_post_key(thread)
            if not (settings.groups.is_group(channel) or settings.get(THREADED, channel)):
                settings.set(SAVED, user, post_key(channel, mark.seq), mark.clock)
