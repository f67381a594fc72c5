"""The terms in which a kind of command is declared, and the table of all declarations.

A declaration stands next to its payload and its handler. The state machine checks a command against it in this order: the user
(``when_muted``, ``needs``), the target (``applies_to``), and ``who``. Only then does it call the handler.

Pitfalls:

- `anybody` includes names without a password, which anybody can claim and which need not be registered.
- ``needs`` doesn't protect private messages, so ``who`` must, like ``_may_react``. It can recognise only the
  recipient.
- Below level 22, a deletion can overtake a command about a post, whose value then outlives ``WITH_POST``. So
  readers must skip deleted posts. Such values, and those of posts that the user may no longer read, still
  count towards a limit: give the removing command a form that clears them all.
- The checks apply to undoing, too. If users must always be able to remove a value of their own, declare a
  second command with `BOARD`, ``Access.NONE`` and `authenticated`.
"""

from collections.abc import Callable
from enum import Enum, Flag, auto
from typing import Any, Final

import attrs

from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.model import StreamKind
from bulletin.core.board.results import HandlerResult
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Refusal
from bulletin.core.value_class import value


class Access(Enum):
    """The permission that a command requires in its target channel."""

    NONE = auto()
    """Nothing: the target is no channel, or ``who`` decides alone."""
    READ = auto()
    WRITE = auto()
    """Change its posts, as by a reaction. Not everybody may in a private or an archived channel."""
    POST = auto()
    """Write, and add posts. Not everybody may in an announcement channel."""


class Live(Flag):
    """The posts that must not be deleted for a command about a post to succeed."""

    NONE = 0
    POST = auto()
    ROOT = auto()
    """The first post of its thread. The default inspector puts its number and author into the `Findings`."""


@attrs.frozen
class Target:
    """The target of a command.

    :param check: raises a refusal if the command's target does not exist, or can't be created.
    :param field: the request's field that a refusal by ``who`` names.
    :param before_user: whether the target is checked before the user, so that anybody learns whether it exists,
        except on an invite-only board.
    """

    check: Callable[[BoardState, Actor, Command, Any], None]
    field: str
    before_user: bool = False


def stream_kind_of(payload: Payload | None) -> StreamKind:
    """Return whether the post that a command applies to is in a channel or in an inbox."""
    return StreamKind.INBOX if getattr(payload, "inbox", False) else StreamKind.CHANNEL


def _require_channel(board: BoardState, _actor: Actor, command: Command, _payload: object) -> None:
    if not board.has_channel(command.target):
        raise Refusal(Code.NO_SUCH_CHANNEL, "canal")


def _require_post(board: BoardState, _actor: Actor, command: Command, payload: Any) -> None:
    stream = board.head(stream_kind_of(payload), command.target)
    if stream is None or not board.settings.posts.purged_seq(stream.name) < payload.seq <= stream.seq:
        raise Refusal(Code.NO_SUCH_POST, "seq")


BOARD: Final = Target(lambda *_: None, "user")
"""Nothing that must exist."""
CHANNEL: Final = Target(_require_channel, "canal")
POST: Final = Target(_require_post, "seq")
"""The post ``payload.seq`` of the channel ``target``, or of that user's inbox if the payload has a true ``inbox``.

A deleted post is refused as `CommandRule.live` says.
"""

type Permission[P: Payload | None] = Callable[[BoardSettings, Actor, Command, P], bool]


def anybody(_settings: BoardSettings, _actor: Actor, _command: Command, _payload: object) -> bool:
    return True


def authenticated(_settings: BoardSettings, actor: Actor, _command: Command, _payload: object) -> bool:
    return actor.auth is AuthMethod.TOKEN


def operator_only(_settings: BoardSettings, actor: Actor, _command: Command, _payload: object) -> bool:
    """Permit only requests through a control socket, which needs access to a server's data directory."""
    return actor.auth is AuthMethod.ADMINISTRATOR


def in_channel(permits: Callable[[BoardSettings, str, AuthMethod, str], bool]) -> Permission[Any]:
    """Apply a function of :mod:`bulletin.core.board.access.permissions` to a command's user and channel."""
    return lambda settings, actor, command, _: permits(settings, actor.user, actor.auth, command.target)


@attrs.frozen(eq=False, kw_only=True)
class CommandRule[P: Payload | None]:
    """The declaration of a kind of command. Creating it adds it to :data:`COMMAND_RULES`.

    :param kind: its number in the log, which must never change.
    :param payload: the class of its payload, or None if it has none.
    :param handler: changes the state, and returns the post that it added or another `HandlerResult`. It may
        refuse the command, but only before it changes anything.
    :param precheck: makes the handler's refusals in advance, so that a refused text need not be logged.
    :param who: returns whether a user who passed the other checks may use it.
    :param when_muted: whether a user may use it who is muted on the board, or in the channel that it ``needs``.
    :param live: returns what must not be deleted, given the payload and the text of a command about a `POST`.
        The inspector checks that in the tables, and the state machine again among the latest deletions.
    :param has_mentions: whether its text mentions people, if it is for a channel.
    :param keeps_refused_text: whether even a long text is logged when the command is going to be refused.
    :param for_guests: whether guests may use it although it needs no channel. It must then reach nothing that
        they can't see.
    """

    kind: int
    payload: type[P] | None
    is_payload_optional: bool = False
    handler: Callable[[BoardState, Actor, Command, P], HandlerResult]
    precheck: Callable[[BoardState, Actor, Command, P], None] | None = None
    applies_to: Target
    needs: Access
    who: Permission[P]
    when_muted: bool
    live: Callable[[P, str], Live] = lambda *_: Live.POST
    has_mentions: bool = False
    keeps_refused_text: bool = False
    for_guests: bool = False

    def __attrs_post_init__(self) -> None:
        if self.kind in COMMAND_RULES:
            raise ValueError(f"command kind {self.kind} is taken; the highest is {max(COMMAND_RULES)}")
        if self.applies_to is POST and not hasattr(self.payload, "seq"):
            raise ValueError("a command that applies to a post needs a payload with a seq")
        if self.applies_to in (CHANNEL, POST) and self.needs is Access.NONE:
            raise ValueError("a command that applies to a channel or a post needs access to the channel")
        COMMAND_RULES[self.kind] = self

    def draft(self, target: str, payload: P, message: str = "") -> Draft:
        return Draft(self, target, message, payload)


@value
class Draft:
    """The fields of a command that depend on its kind. The proposing server adds the user, the id and the time."""

    rule: CommandRule[Any]
    target: str
    message: str
    payload: Payload | None

    @property
    def live(self) -> Live:
        return self.rule.live(self.payload, self.message)


COMMAND_RULES: Final[dict[int, CommandRule[Any]]] = {}
"""The declarations by kind. Importing :mod:`bulletin.core.board.state_machine` completes it."""


def decode_payload(command: Command) -> Payload | None:
    """Decode a command's payload, or return None if it has none.

    :raises ValueError: this version does not know the kind or the payload, or a required payload is missing.
    """
    rule = COMMAND_RULES.get(command.kind)
    if rule is None:
        raise ValueError(f"unknown command kind {command.kind}")
    if not command.payload and (rule.is_payload_optional or rule.payload is None):
        return None
    if rule.payload is None:
        raise ValueError("unknown command payload")
    payload: Payload = rule.payload.unpack(command.payload)
    return payload
