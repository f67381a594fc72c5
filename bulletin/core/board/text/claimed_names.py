"""Finds accounts by the name claim of single sign-on, which is how a registrar's lists name people."""

from collections.abc import Container
from typing import Final

from bulletin.core.board.identity_provider import LinkedIdentity, Provider


class ClaimedNames:
    """Indexes the linked identities by their claimed names, ignoring case. Other threads may read it.

    A name counts only while its namespace and claim are the provider's.

    :param removed: the users who were removed from the board.
    """

    def __init__(self, removed: Container[str]) -> None:
        self.provider: Provider | None = None
        self._removed: Final = removed
        self._identities: Final[dict[str, LinkedIdentity]] = {}
        self._by_lowercase: Final[dict[str, tuple[str, ...]]] = {}

    @property
    def is_enabled(self) -> bool:
        provider = self.provider
        return bool(provider and provider.name_claim)

    def put(self, user: str, identity: LinkedIdentity | None) -> None:
        if old := self._identities.pop(user, None):
            key = old.claimed_name.lower()
            if others := tuple(each for each in self._by_lowercase[key] if each != user):
                self._by_lowercase[key] = others
            else:
                del self._by_lowercase[key]
        if identity and (key := identity.claimed_name.lower()):
            self._identities[user] = identity
            self._by_lowercase[key] = (*self._by_lowercase.get(key, ()), user)

    def name_of(self, user: str) -> str:
        """Return a user's claimed name, or an empty string."""
        provider, identity = self.provider, self._identities.get(user)
        if provider is None or identity is None or identity.namespace != provider.identity_namespace:
            return ""
        return identity.claimed_name if identity.name_claim == provider.name_claim else ""

    def holders(self, name: str) -> list[str]:
        """Return the users with a claimed name. Removed ones count only if there is no other."""
        users = sorted(filter(self.name_of, self._by_lowercase.get(name.lower(), ())))
        return [user for user in users if user not in self._removed] or users

    def verified_name(self, user: str) -> str:
        """Return a user's claimed name if it identifies them alone, or else an empty string."""
        name = self.name_of(user)
        return name if self.holders(name) == [user] else ""
