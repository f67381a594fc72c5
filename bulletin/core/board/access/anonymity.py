"""The rules by which other commands and queries protect anonymous askers.

None needs a gate, since no level before 21 stores an anonymous post or hides a mute.
"""

from collections.abc import Mapping

from bulletin.core.board.access.permissions import is_moderator
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import Post
from bulletin.core.board.settings import ASKER, HIDDEN_MUTES, MUTED
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.validation import ANONYMOUS_NAME
from bulletin.core.errors import Code, Reason, Refusal


def check_pseudonym_is_free(board: BoardState, field: str) -> None:
    """Refuse anonymous questions on a board where the pseudonym was taken before it was reserved."""
    if board.has_inbox(ANONYMOUS_NAME) or board.settings.webhooks.has_name(ANONYMOUS_NAME):
        raise Refusal(Code.FORBIDDEN, field, Reason.PSEUDONYM_TAKEN)


def check_named_reply(settings: BoardSettings, actor: Actor, channel: str, parent: int) -> None:
    """Refuse a reply under the asker's own name in their anonymous thread, such as from an older client."""
    is_asker = settings.anonymous.author_of(channel, actor.findings.thread or parent) == actor.user
    # Anybody can claim a name that has lost its password, and must not learn from the refusal who asked.
    if is_asker and actor.auth is AuthMethod.TOKEN:
        raise Refusal(Code.FORBIDDEN, "responde", Reason.WOULD_REVEAL_ASKER)


def keep_asker_until(settings: BoardSettings, reply: Post) -> None:
    """Keep the record of a thread's anonymous asker, if any, for as long as this new reply."""
    if asker := settings.get(ASKER, reply.stream, str(reply.thread)):
        settings.set(ASKER, reply.stream, str(reply.thread), asker._replace(kept_until=reply.seq))


def forget_expired_askers(settings: BoardSettings, channel: str, purged: int) -> None:
    askers = settings.get_all(ASKER, channel)
    for seq in [seq for seq, asker in askers.items() if asker.kept_until <= purged]:
        settings.set(ASKER, channel, seq, None)


def hide_mutes(settings: BoardSettings, channel: str) -> None:
    """Hide the mutes of a channel's roster for good. A mute right after a rude question would name its asker."""
    settings.set(HIDDEN_MUTES, settings.spaces.roster_of(channel), "", True)


def visible_mutes(settings: BoardSettings, channel: str, user: str, auth: AuthMethod) -> Mapping[str, float]:
    """Return those of a channel's mutes that a reader may see. A bot sees no more than its owner."""
    mutes = settings.get_all(MUTED, settings.spaces.roster_of(channel))
    own_names = dict.fromkeys((user, settings.bots.account_of(user)))
    if not settings.roles.hides_mutes(channel) or all(
        is_moderator(settings, name, auth, channel) for name in own_names
    ):
        return mutes
    if auth is AuthMethod.UNAUTHENTICATED and settings.users.has_password(user):
        return {}
    return {name: mutes[name] for name in own_names if name in mutes}
