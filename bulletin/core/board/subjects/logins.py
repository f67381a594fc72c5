"""Login tokens, and the single sign-on provider, which may shorten them."""

from typing import Final

from bulletin.core.board.identity_provider import Provider
from bulletin.core.board.setting_values import NOT_RENEWABLE, StoredToken
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    LEGACY_WEBHOOK_DEVICE,
    LINK,
    LINKED_IDENTITY,
    LOGIN_CUTOFF,
    PROVIDER,
    PUSH,
    REMOVED_TOKEN,
    TEACHER_LINK,
    TERMINAL_TOKEN,
    TOKEN,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.bots import Bots
from bulletin.core.board.subjects.guests import Guests
from bulletin.core.board.subjects.users import Users
from bulletin.core.board.text.claimed_names import ClaimedNames
from bulletin.core.limits import RENEWED_TOKEN_DAYS_MAX, TOKEN_DAYS_DEFAULT, TOKEN_RENEWAL_INTERVAL_SECONDS

_UNKNOWN: Final = "", None
_DAY_SECONDS: Final = 86_400


class Logins:
    """Its methods take the id of a token (:func:`token_id`), and never the token itself."""

    def __init__(
        self, store: SettingsStore, users: Users, bots: Bots, guests: Guests, claimed: ClaimedNames
    ) -> None:
        self._guests: Final = guests
        self._store, self._users, self._bots, self._claimed = store, users, bots, claimed
        self._by_id: Final[dict[str, tuple[str, StoredToken]]] = {}
        self.removed_holders: Final[dict[str, str]] = {}
        """The removed users, by the ids of the tokens that they had."""
        self._cutoff: float | None = None
        self.provider: Provider | None = None
        store.watch(PROVIDER, self._read_limits)
        store.watch(LOGIN_CUTOFF, self._read_limits)
        store.watch(LINKED_IDENTITY, lambda user, _which, _old, new: claimed.put(user, new))
        store.watch(TOKEN, self._index_token)
        store.watch(REMOVED_TOKEN, self._index_removed_token)
        store.watch(TOKEN, self._remove_with_login, replays=False)
        store.watch(ADMINISTRATOR, self._store_capped_expiries, replays=False)
        # However a link ends, a later one with the same key must not inherit its mark.
        store.watch(
            LINK, lambda _subject, id_, _old, _new: store.discard(TEACHER_LINK, "", id_), replays=False
        )

    def tokens(self, user: str) -> dict[str, StoredToken]:
        """Return a user's tokens by their ids, including the expired ones."""
        return {
            id_: token._replace(expires_at=self._expiry(user, token))
            for id_, token in self._store.get_all(TOKEN, user).items()
        }

    def token_owner(self, token: str, time: float) -> str | None:
        """Return the user that a token belongs to, or None if it is unknown, expired or an ended guest's."""
        user, stored = self._by_id.get(token, _UNKNOWN)
        if stored is None or self._expiry(user, stored) <= time:
            return None
        return None if self._guests.ends and self._guests.has_ended(user, time) else user

    def login_owner(self, token: str, time: float) -> str | None:
        """Like `token_owner`, but return None for a legacy webhook token too."""
        user, stored = self._by_id.get(token, _UNKNOWN)
        if stored is None or stored.device == LEGACY_WEBHOOK_DEVICE or self._expiry(user, stored) <= time:
            return None
        return None if self._guests.ends and self._guests.has_ended(user, time) else user

    def legacy_webhook_user(self, token: str) -> str | None:
        """Return the token's user if an earlier version put it into a webhook URL, or else None."""
        user, stored = self._by_id.get(token, _UNKNOWN)
        return user if stored is not None and stored.device == LEGACY_WEBHOOK_DEVICE else None

    def renewed(self, id_: str, time: float) -> StoredToken | None:
        """Return a stored token as it would be after a renewal at ``time``, or None if it isn't renewable."""
        _, token = self._by_id[id_]
        if not _is_renewable(token):
            return None
        latest = token.issued_at + RENEWED_TOKEN_DAYS_MAX * _DAY_SECONDS
        expires_at = min(time + TOKEN_DAYS_DEFAULT * _DAY_SECONDS, latest)
        return token._replace(expires_at=max(expires_at, token.expires_at), renewed_at=time)

    def renewal_due_at(self, id_: str) -> float | None:
        """Return when a client should next renew a stored token, or None if its expiry is final."""
        user, token = self._by_id[id_]
        due_at = token.expires_at - TOKEN_DAYS_DEFAULT * _DAY_SECONDS + TOKEN_RENEWAL_INTERVAL_SECONDS
        renewed = self.renewed(id_, due_at)
        return due_at if renewed and self._expiry(user, renewed) > self._expiry(user, token) else None

    def _expiry(self, user: str, token: StoredToken, *, exempts_administrators: bool = True) -> float:
        """Shorten a login while single sign-on is required. Rewriting all tokens would stall a large board."""
        provider = self.provider
        if self._cutoff is not None and token.issued_at <= self._cutoff:
            limit = self._cutoff
        elif provider is not None and provider.required_since:
            limit = max(token.issued_at, provider.required_since) + provider.login_seconds
        else:
            return token.expires_at
        if token.expires_at <= limit or token.device == LEGACY_WEBHOOK_DEVICE:
            return token.expires_at
        is_exempt = exempts_administrators and self._users.is_administrator(user)
        return token.expires_at if is_exempt or self._bots.owner_of(user) else limit

    def _read_limits(self, *_change: object) -> None:
        self.provider = self._claimed.provider = self._store.get(PROVIDER)
        self._cutoff = self._store.get(LOGIN_CUTOFF)

    def _store_capped_expiries(self, _subject: str, user: str, old: object, new: object) -> None:
        """Make the cap on a new administrator's logins permanent, so that their exemption revives none."""
        if new and not old:
            for id_, token in sorted(self._store.get_all(TOKEN, user).items()):
                expiry = self._expiry(user, token, exempts_administrators=False)
                if expiry != token.expires_at:
                    mark = None if token.renewed_at is None else NOT_RENEWABLE
                    self._store.set(TOKEN, user, id_, token._replace(expires_at=expiry, renewed_at=mark))

    def _index_token(self, user: str, id_: str, _old: object, new: StoredToken | None) -> None:
        if new is not None:
            self._by_id[id_] = user, new
        else:
            self._by_id.pop(id_, None)

    def _index_removed_token(self, user: str, id_: str, _old: object, new: object) -> None:
        if new is not None:
            self.removed_holders[id_] = user
        else:
            self.removed_holders.pop(id_, None)

    def _remove_with_login(self, user: str, id_: str, _old: object, new: object) -> None:
        """Remove an ended login's push subscription, and the token that it has issued for the terminal."""
        if new is not None:
            return
        issued = self._store.get(TERMINAL_TOKEN, user, id_)
        self._store.discard(PUSH, user, id_)
        self._store.discard(TERMINAL_TOKEN, user, id_)
        if issued is not None:
            self._store.discard(TOKEN, user, issued)


def _is_renewable(token: StoredToken) -> bool:
    if token.renewed_at is not None:
        return token.renewed_at != NOT_RENEWABLE
    # Shared computers, single sign-on and bots all get other lifetimes.
    days = round((token.expires_at - token.issued_at) / _DAY_SECONDS)
    return days == TOKEN_DAYS_DEFAULT and token.device != LEGACY_WEBHOOK_DEVICE
