"""Finds a user's *grants*: the bot tokens, webhooks and links that outlast the login that created them."""

from collections.abc import Iterator
from enum import StrEnum

import attrs

from bulletin.core.board.access.links import LinkKind, stored_links
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import JOIN_LINK, LINK, TOKEN, WEBHOOK, AnySetting


class GrantKind(StrEnum):
    """The type of a grant. The last three are links."""

    BOT = "bot"
    WEBHOOK = "webhook"
    INVITE = "invite"
    RESET = "reset"
    JOIN = "join"


@attrs.frozen
class StoredGrant:
    """A credential that a user has created. A time is 0 if it is not stored.

    :param address: the setting, subject and key under which it is stored.
    :param name: the name of the bot or the webhook, or of the user whose password a link resets.
    """

    address: tuple[AnySetting, str, str]
    kind: GrantKind
    name: str = ""
    channel: str = ""
    created_at: float = 0.0
    expires_at: float = 0.0

    @property
    def id(self) -> str:
        """It covers the whole address, because clients choose keys and could reuse one that is kept."""
        return token_id("\n".join(self.address))


def grants_of(settings: BoardSettings, user: str, time: float) -> list[StoredGrant]:
    """Return the valid grants that a user and their bots have created, in a deterministic order."""
    return sorted(_find_grants(settings, user, time), key=lambda it: (it.kind, it.name, it.address))


def _find_grants(settings: BoardSettings, user: str, time: float) -> Iterator[StoredGrant]:
    for bot in settings.bots.bots_of(user):
        for id_, token in settings.logins.tokens(bot).items():
            yield StoredGrant((TOKEN, bot, id_), GrantKind.BOT, bot, created_at=token.issued_at)
    for creator in settings.bots.with_bots(user):
        for channel, id_ in settings.webhooks.created_by(creator):
            hook = settings.get_all(WEBHOOK, channel)[id_]
            yield StoredGrant((WEBHOOK, channel, id_), GrantKind.WEBHOOK, hook.name, channel, hook.created_at)
        # The links of an archived space are included, because they work again if it is unarchived.
        for id_ in settings.spaces.links_by_creator[creator]:
            space = settings.spaces.space_by_link[id_]
            expires_at = settings.get_all(JOIN_LINK, space)[id_].expires_at
            if expires_at > time:
                yield StoredGrant((JOIN_LINK, space, id_), GrantKind.JOIN, "", space, expires_at=expires_at)
    for id_, link in stored_links(settings).items():
        if link.creator == user and link.expires_at > time and not link.used_by:
            kind = GrantKind.RESET if link.kind == LinkKind.RESET else GrantKind.INVITE
            yield StoredGrant((LINK, "", id_), kind, link.user, expires_at=link.expires_at)
