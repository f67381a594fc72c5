"""The commands that import the history of another chat service. Only a server's control socket may send them.

An import creates each channel itself, or takes the unused first one, and keeps it closed until its last post. So the imported posts are consecutive and
come first, and one number says which posts of a channel never count as unread.

The posts of a channel are numbered from 1. A number that was applied before changes nothing, and one that would leave a gap
is refused. Posts can therefore be pipelined, and sent again at any later time, without duplicates or reordering.
"""

from collections.abc import Sequence
from typing import Any, Final

import attrs

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import item_usage
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, operator_only
from bulletin.core.board.commands import AuthMethod, Command, Payload, secret_hash
from bulletin.core.board.content.reactions import StoredReaction
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.marks import PINS_MAX
from bulletin.core.board.handlers.posts import PostExtras, attach_files, check_new_post
from bulletin.core.board.handlers.roles import assign_role
from bulletin.core.board.handlers.spaces import member_error
from bulletin.core.board.model import Post, StreamKind, post_key
from bulletin.core.board.setting_values import ImportedChannel, ImportedUser, StoredProfile
from bulletin.core.board.settings import (
    ARCHIVED,
    GUEST,
    IMPORTED_CHANNEL,
    IMPORTED_USER,
    IMPORTING,
    MEMBER,
    OWNER,
    PASSWORD,
    PINNED,
    PRIVATE,
    PROFILE,
    REACTION,
    TOPIC,
    WEBHOOK,
    WEBHOOK_CREATOR,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Refusal
from bulletin.core.value_class import value


def imported_count(settings: BoardSettings, channel: str) -> int:
    """Return how many posts were imported into a channel so far."""
    imported, done = settings.get(IMPORTED_CHANNEL, channel), settings.get(IMPORTING, channel)
    return 0 if imported is None else imported.total if done is None else done


def last_imported_seq(settings: BoardSettings, channel: str) -> int:
    """Return the ``seq`` up to which a channel's posts are imported, or 0."""
    imported = settings.get(IMPORTED_CHANNEL, channel)
    return 0 if imported is None else imported.base + imported_count(settings, channel)


def unused_first_channel(board: BoardState, revision: int) -> str | None:
    """Return the board's first channel, which the setup creates, if it can take a public channel's history."""
    first = next(board.streams.heads(StreamKind.CHANNEL), None)
    if revision < Gate.IMPORT_INTO_FIRST_CHANNEL or first is None or first.seq:
        return None
    obstacles = PRIVATE, ARCHIVED, WEBHOOK, WEBHOOK_CREATOR, IMPORTED_CHANNEL
    is_used = any(first.name in board.settings.by_subject(setting) for setting in obstacles)
    return first.name if board.has_channel(first.name) and not is_used else None


@value
class NewUser(Payload):
    """The payload of a command that registers an imported author.

    :param verifier: a random password verifier, which no password matches.
    :param about: the "about" line of the user's profile. Only a new account gets it, so a repeated import
        overwrites nothing.
    """

    source: str
    verifier: bytes
    is_guest: bool = False
    about: str = ""


def _import_user(board: BoardState, actor: Actor, _command: Command, new: NewUser) -> None:
    """Register a user and lock the account in one step, so that nobody can claim the name in between."""
    settings, user = board.settings, actor.user
    stored = settings.get(IMPORTED_USER, user)
    if stored is not None and stored.source == new.source:
        return
    board.check_user_name(user)
    if board.has_user(user) or settings.webhooks.has_name(user):
        raise Refusal(Code.NAME_IN_USE, "user")
    board.create_stream(StreamKind.INBOX, user, actor.position)
    settings.set(PASSWORD, user, "", new.verifier)
    settings.set(IMPORTED_USER, user, "", ImportedUser(new.source, secret_hash(new.verifier)))
    if new.is_guest:  # under any policy, since a board may be closed only after the import
        settings.set(GUEST, user, "", True)
    if new.about:
        settings.set(PROFILE, user, "", StoredProfile(new.about))


IMPORT_USER: Final = CommandRule(
    kind=13, payload=NewUser, handler=_import_user,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip


@value
class NewChannel(Payload):
    """The payload of a command that creates a channel for ``total`` imported posts.

    :param members: the users who get a role, unless their accounts can't have one. They include ``owner``,
        unless that is empty.
    """

    source: str
    total: int
    topic: str
    is_private: bool
    is_archived: bool
    owner: str = ""
    members: Sequence[str] = ()


def _import_channel(board: BoardState, actor: Actor, command: Command, new: NewChannel) -> None:
    settings, channel = board.settings, command.target
    board.check_not_in_trash(channel, "canal")
    imported = settings.get(IMPORTED_CHANNEL, channel)
    if imported is not None and imported.source == new.source:
        return
    board.check_channel_name(channel, actor.revision)
    if board.has_channel(channel) and (
        new.is_private or channel != unused_first_channel(board, actor.revision)
    ):
        raise Refusal(Code.NAME_IN_USE, "canal")
    members = [user for user in new.members if not member_error(board, user, MEMBER)]
    if members:
        item_usage(settings).check("membros", len(members))
    board.create_stream(StreamKind.CHANNEL, channel, actor.position)
    imported = ImportedChannel(new.source, board.last_seq(channel), new.total)
    settings.set(IMPORTED_CHANNEL, channel, "", imported)
    if new.total:
        settings.set(IMPORTING, channel, "", 0)
    if new.topic and not settings.get(TOPIC, channel):
        settings.set(TOPIC, channel, "", new.topic)
    if new.is_private:
        settings.set(PRIVATE, channel, "", True)
    if new.is_archived:
        settings.set(ARCHIVED, channel, "", True)
    for user in members:
        # The board's first channel may have roles already, which must not be lowered.
        if user == new.owner or not settings.roles.role_in(channel, user):
            assign_role(board, actor, channel, user, OWNER if user == new.owner else MEMBER)
    audit(settings, actor, IMPORTED_CHANNEL, channel, "", True)


IMPORT_CHANNEL: Final = CommandRule(
    kind=14, payload=NewChannel, handler=_import_channel,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip


@value
class NewPost(Payload):
    """The payload of a command that adds an imported post. The command's timestamp is the post's original time.

    :param number: the post's number among the channel's imported posts.
    :param reply: the number of the post that it replies to, or 0.
    :param files: as in :class:`~bulletin.core.board.handlers.posts.PostExtras`.
    :param reactions: pairs of an emoji and the users who chose it.
    """

    source: str
    number: int
    reply: int = 0
    files: tuple[list[Any], ...] | list[list[Any]] = ()
    reactions: tuple[Any, ...] | list[Any] = ()
    is_pinned: bool = False


def _import_post(board: BoardState, actor: Actor, command: Command, new: NewPost) -> Post | None:
    settings, channel = board.settings, command.target
    imported, done = settings.get(IMPORTED_CHANNEL, channel), imported_count(settings, channel)
    if imported is None or imported.source != new.source:
        raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
    settings.trash.check_not_hidden(channel, "canal")
    if new.number <= done:
        return None
    stream = board.streams.by_name[channel]
    if new.number != done + 1 or new.number > imported.total or stream.seq != imported.base + done:
        raise Refusal(Code.NO_SUCH_POST, "numero")
    if not board.has_user(actor.user):
        raise Refusal(Code.NO_SUCH_USER, "user")
    extras = PostExtras(new.reply and imported.base + new.reply, b"", new.files)
    check_new_post(board, actor, command, extras)
    reactions = [
        StoredReaction(emoji, user)
        for emoji, users in new.reactions
        for user in users
        if not settings.users.is_erased(user)
    ]
    if reactions:
        item_usage(settings).check("reacoes", len(reactions))
    post = board.append(attrs.evolve(actor, auth=AuthMethod.IMPORTED), command, stream, extras.reply)
    attach_files(settings, channel, post.seq, extras)
    # A reaction's value only orders it. Negative numbers keep this order, before the clocks of later ones.
    for place, reaction in enumerate(reactions, -len(reactions)):
        settings.set(REACTION, post_key(channel, post.seq), reaction.which, place)
    if new.is_pinned and len(settings.get_all(PINNED, channel)) < PINS_MAX:
        settings.set(PINNED, channel, str(post.seq), actor.clock)
    settings.set(IMPORTING, channel, "", new.number if new.number < imported.total else None)
    return post


IMPORT_POST: Final = CommandRule(
    kind=15, payload=NewPost, handler=_import_post,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip
