"""The commands that mark a post: reactions, pins, votes, and the closing of a poll."""

from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.blocking import check_reachable
from bulletin.core.board.access.permissions import is_moderator, may_pin
from bulletin.core.board.access.shares import check_room
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import item_usage
from bulletin.core.board.command_rules import CHANNEL, POST, Access, CommandRule, Live, anybody, in_channel
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.content.polls import VOTERS_WITHOUT_PASSWORD_MAX
from bulletin.core.board.content.reactions import (
    EMOJIS_MAX,
    EMOJIS_PER_USER_MAX,
    REACTIONS_WITHOUT_PASSWORD_MAX,
    StoredReaction,
    emoji_key,
    emojis_of,
)
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.bulk_deletion import record_reaction_time
from bulletin.core.board.model import post_key
from bulletin.core.board.results import AtPost
from bulletin.core.board.settings import BOT, PINNED, POLL, POLL_CLOSED, POLL_LOCKED, REACTION, VOTE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

PINS_MAX: Final = 100
"""Maximum number of pinned posts per channel."""


@value
class Reaction(Payload):
    """The payload of a command that adds or removes an emoji reaction.

    :param inbox: whether the post is a private message.
    """

    inbox: bool
    seq: int
    emoji: str
    removes: bool = False


def _may_react(_settings: BoardSettings, actor: Actor, command: Command, reaction: Reaction) -> bool:
    """Only its recipient may react to a private message."""
    return not reaction.inbox or actor.user == command.target


def _react(board: BoardState, actor: Actor, command: Command, reaction: Reaction) -> None:
    """Add a reaction to a post, or remove it. Both are idempotent."""
    settings, post = board.settings, post_key(command.target, reaction.seq)
    reactions = settings.get_all(REACTION, post)
    key_of = emoji_key if actor.revision >= Gate.EMOJI_VARIANTS_MERGED else str
    present = emojis_of(reactions)
    emojis = present | {reaction.emoji}
    spellings = sorted(emoji for emoji in emojis if key_of(emoji) == key_of(reaction.emoji))
    own = [which for emoji in spellings if (which := StoredReaction(emoji, actor.user).which) in reactions]
    if reaction.removes:
        for which in own:
            settings.set(REACTION, post, which, None)
        return
    if reaction.inbox:
        check_reachable(settings, actor.user, actor.findings.author, "seq")
    different = len(set(map(key_of, emojis)))
    if actor.revision < Gate.SHARES:
        is_full = different > EMOJIS_PER_USER_MAX or not item_usage(settings).has_room()
    elif actor.owner:
        names = (account := settings.bots.account_of(actor.user), *settings.bots.bots_of(account))
        used = len(
            {each for each in emojis for name in names if StoredReaction(each, name).which in reactions}
        )
        is_full = not own and (different > EMOJIS_MAX or used >= EMOJIS_PER_USER_MAX)
    else:
        is_new = present.isdisjoint(spellings)
        is_full = not own and (
            (is_new and different > EMOJIS_PER_USER_MAX) or len(reactions) >= REACTIONS_WITHOUT_PASSWORD_MAX
        )
    if is_full:
        raise Refusal(Code.FULL, "emoji", Reason.TOO_MANY_REACTIONS)
    if not own:
        check_room(settings, actor, "emoji")
        settings.set(REACTION, post, StoredReaction(reaction.emoji, actor.user).which, actor.clock)
        record_reaction_time(settings, actor)


REACT: Final = CommandRule(
    kind=8, payload=Reaction, handler=_react,
    applies_to=POST, needs=Access.WRITE, who=_may_react, when_muted=False,
)  # fmt: skip


@value
class Pin(Payload):
    """The payload of a command that pins or unpins a post."""

    seq: int
    removes: bool = False


def _pin(board: BoardState, actor: Actor, command: Command, pin: Pin) -> None:
    """Pin a post, or unpin it. Pinning it again makes it the latest pin."""
    settings, channel, which = board.settings, command.target, str(pin.seq)
    if settings.get(PINNED, channel, which) is None:
        if pin.removes:
            return
        if len(settings.get_all(PINNED, channel)) >= PINS_MAX:
            raise Refusal(Code.FULL, "seq", Reason.TOO_MANY_PINS)
        check_room(settings, actor, "seq")
    settings.set(PINNED, channel, which, None if pin.removes else actor.clock)
    if actor.auth is not AuthMethod.UNAUTHENTICATED:
        audit(settings, actor, PINNED, channel, which, None if pin.removes else True)


PIN: Final = CommandRule(
    kind=12, payload=Pin, handler=_pin,
    applies_to=POST, needs=Access.WRITE, who=in_channel(may_pin), when_muted=False,
    live=lambda pin, _: Live.NONE if pin.removes else Live.POST,
)  # fmt: skip


@value
class Vote(Payload):
    """The payload of a command that replaces its user's vote in a poll. Without choices, it takes the vote back."""

    seq: int
    choices: list[int]


def _vote(board: BoardState, actor: Actor, command: Command, vote: Vote) -> AtPost:
    settings, post = board.settings, post_key(command.target, vote.seq)
    poll, votes = settings.get(POLL, post), settings.get_all(VOTE, post)
    if poll is None:
        raise Refusal(Code.NO_SUCH_POST, "enquete", Reason.NOT_A_POLL)
    if settings.get(POLL_CLOSED, post):
        raise Refusal(Code.FORBIDDEN, "enquete", Reason.POLL_CLOSED)
    if settings.bots.owner_of(actor.user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    if not all(1 <= choice <= poll.options for choice in vote.choices):
        raise Refusal(Code.INVALID_FIELD, "opcoes", Reason.NO_SUCH_OPTION)
    if len(vote.choices) > 1 and not poll.multiple:
        raise Refusal(Code.INVALID_FIELD, "varias", Reason.SINGLE_CHOICE)
    if vote.choices and actor.user not in votes:
        if not actor.owner and len(votes) >= VOTERS_WITHOUT_PASSWORD_MAX:
            raise Refusal(Code.FULL, "opcoes", Reason.TOO_MANY_VOTERS)
        check_room(settings, actor, "opcoes")
    if vote.choices != votes.get(actor.user, []):
        settings.set(VOTE, post, actor.user, vote.choices or None)
    return AtPost(vote.seq)


# The setting of a poll ends with its post, so the proposing server need not read that.
CAST_VOTE: Final = CommandRule(
    kind=19, payload=Vote, handler=_vote,
    applies_to=CHANNEL, needs=Access.WRITE, who=anybody, when_muted=False,
)  # fmt: skip


@value
class PollClosing(Payload):
    """The payload of a command that closes a poll, or reopens it."""

    seq: int
    reopens: bool = False


def _may_close(settings: BoardSettings, actor: Actor, command: Command, _closing: PollClosing) -> bool:
    is_author = actor.user == actor.findings.author != ""
    return is_author or is_moderator(settings, actor.user, actor.auth, command.target)


def _close_poll(board: BoardState, actor: Actor, command: Command, closing: PollClosing) -> None:
    settings, post = board.settings, post_key(command.target, closing.seq)
    if settings.get(POLL, post) is None:
        raise Refusal(Code.NO_SUCH_POST, "enquete", Reason.NOT_A_POLL)
    is_staff = is_moderator(settings, actor.user, actor.auth, command.target)
    if closing.reopens:
        if settings.get(POLL_LOCKED, post) and not is_staff:
            raise Refusal(Code.FORBIDDEN, "enquete", Reason.POLL_LOCKED)
        settings.discard(POLL_CLOSED, post)
        settings.discard(POLL_LOCKED, post)
        return
    settings.set(POLL_CLOSED, post, "", True)
    if is_staff and actor.revision >= Gate.POLLS_LOCKED:
        settings.set(POLL_LOCKED, post, "", True)


CLOSE_POLL: Final = CommandRule(
    kind=118, payload=PollClosing, handler=_close_poll,
    applies_to=POST, needs=Access.WRITE, who=_may_close, when_muted=False,
)  # fmt: skip
