"""Users' passwords, display names and removals, and who administers the board."""

from functools import partial
from typing import Final

from bulletin.core.board.commands import secret_hash
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BANNED,
    BOT,
    DISPLAY_NAME,
    ERASED,
    IMPORTED_USER,
    MAY_INVITE,
    PASSWORD,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.text.names import NameIndex

BOT_SUFFIX: Final = "-bot"
"""The suffix of `ImportedUser.source` for an account that holds the posts of another service's bot."""


class Users:
    """Also keeps ``names`` current."""

    def __init__(self, store: SettingsStore, names: NameIndex) -> None:
        self._store, self._names = store, names
        self._passwords: Final = store.by_subject(PASSWORD)
        self._users_by_display_name: Final[dict[bytes, str]] = {}
        store.watch(DISPLAY_NAME, self._index_display_name)
        store.watch(BANNED, partial(_index_user, names.removed))
        store.watch(ERASED, partial(_index_user, names.erased))

    def has_password(self, user: str) -> bool:
        return user in self._passwords

    def is_administrator(self, user: str) -> bool:
        return user in self._store.get_all(ADMINISTRATOR)

    def is_teacher(self, user: str) -> bool:
        """Return whether a user is an administrator or may invite. A bot is never a teacher."""
        has_role = user in self._store.by_subject(MAY_INVITE) or self.is_administrator(user)
        return has_role and user not in self._store.by_subject(BOT)

    def is_banned(self, user: str) -> bool:
        """Return whether an administrator has removed a user from the board."""
        return user in self._store.get_all(BANNED)

    def is_erased(self, user: str) -> bool:
        return user in self._store.get_all(ERASED)

    def unfinished_erasures(self) -> list[str]:
        """Return the erased users who still have a password, which the last step of an erasure removes."""
        return sorted(filter(self.has_password, self._store.get_all(ERASED)))

    def display_name(self, user: str) -> str:
        """Return a user's display name, or else their name."""
        return self._store.get(DISPLAY_NAME, user) or user

    def by_display_name(self, name: str) -> str | None:
        """Return the user who has this display name, ignoring the case of ASCII letters."""
        return self._users_by_display_name.get(_ascii_lowercase(name))

    def is_unclaimed(self, user: str) -> bool:
        """Return whether an account is still locked as its import left it."""
        imported = self._store.get(IMPORTED_USER, user)
        return imported is not None and imported.verifier_hash == self.verifier_hash(user)

    def is_imported_bot(self, user: str) -> bool:
        """Return whether an account only holds a bot's imported posts. A webhook may use its name."""
        imported = self._store.get(IMPORTED_USER, user)
        is_bot = imported is not None and imported.source.endswith(BOT_SUFFIX)
        return is_bot and self.is_unclaimed(user) and not self.is_erased(user)

    def verifier_hash(self, user: str) -> bytes:
        """Return the hash of a user's current password verifier, or empty bytes if the user has no password."""
        verifier = self._store.get(PASSWORD, user)
        return b"" if verifier is None else secret_hash(verifier)

    def _index_display_name(self, user: str, _which: str, old: str | None, new: str | None) -> None:
        if old is not None:
            self._names.remove(old, user)
            del self._users_by_display_name[_ascii_lowercase(old)]
        if new is not None:
            self._names.add(new, user)
            self._users_by_display_name[_ascii_lowercase(new)] = user


def _index_user(users: set[str], _subject: str, user: str, _old: object, new: object) -> None:
    (users.add if new else users.discard)(user)


def _ascii_lowercase(name: str) -> bytes:
    """Fold case without Unicode tables, which differ between Python versions."""
    return name.encode().lower()
