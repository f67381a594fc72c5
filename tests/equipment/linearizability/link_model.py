"""The model's rules for setup, invitation and reset links, written from the protocol documentation."""

from typing import Final

import attrs

from bulletin.core.board.handlers.accounts import LinkChange, NewToken
from bulletin.core.errors import Code

_DAY: Final = 86_400


@attrs.define
class ModelLink:
    """A link in the model.

    :param creator: the administrator who issued it, or empty.
    :param used_by: the request that used it, or empty.
    :param guest_channels: the channels of the guests that it creates, or None if it creates none.
    """

    kind: str
    user: str
    creator: str
    expires_at: float
    used_by: bytes = b""
    guest_channels: list[str] | None = None
    guest_until: float = 0.0


@attrs.define(eq=False)
class Links:
    """The links by id."""

    by_id: dict[str, ModelLink] = attrs.Factory(dict)

    def find(self, id_: str, time: float, request: bytes = b"") -> ModelLink | None:
        """Return a link that is valid, or that ``request`` itself has used."""
        link = self.by_id.get(id_)
        if link is None or link.expires_at <= time:
            return None
        return link if link.used_by in (b"", request) else None

    def of_login(self, user: str, login: NewToken, time: float) -> ModelLink | None:
        """Return a login's link if it is valid and of the right kind for that login."""
        link = self.find(login.link, time, login.request)
        expected = ("setup", "") if login.setup else ("reset", user)
        return link if link is not None and (link.kind, link.user) == expected else None

    def change(self, change: LinkChange, creator: str, time: float) -> Code | None:
        """Create or revoke a link. Return the error code of the refusal, or None."""
        if not change.kind:
            if self.find(change.id, time) is None:
                return Code.INVALID_LINK
            del self.by_id[change.id]
            return None
        if change.id in self.by_id and self.by_id[change.id].expires_at > time:
            return Code.INVALID_LINK
        if change.kind != "invite":
            self.drop_unused(change.kind, change.user)
        link = self.by_id[change.id] = ModelLink(change.kind, change.user, creator, time + change.days * _DAY)
        if change.for_guests:
            link.guest_channels, link.guest_until = list(change.channels), change.until
            link.expires_at = min(link.expires_at, change.until or link.expires_at)
        return None

    def drop_unused(self, kind: str, user: str = "") -> None:
        self.by_id = {
            id_: link
            for id_, link in self.by_id.items()
            if link.used_by or (link.kind, link.user) != (kind, user)
        }

    def forget_channel(self, channel: str) -> None:
        for link in self.by_id.values():
            if link.guest_channels and channel in link.guest_channels:
                link.guest_channels.remove(channel)

    def drop_issued_by(self, user: str) -> None:
        self.by_id = {id_: link for id_, link in self.by_id.items() if link.creator != user}

    def drop_of(self, user: str) -> None:
        """Drop the links that a user issued, and those that reset their password."""
        self.by_id = {id_: link for id_, link in self.by_id.items() if user not in (link.user, link.creator)}
