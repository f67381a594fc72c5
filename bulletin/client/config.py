"""The client's saved settings and tokens, which the library and the ``bulletin`` command share.

``board.json``, in the user's configuration directory, is a JSON object with the options ``broker``,
``board-key`` and ``user``, and the seed of the secrets for editing posts. Unknown fields are preserved,
because a later version may have written them. Tokens are in the user's state directory, in one file for each
user of each board.
"""

import json
import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from secrets import token_hex
from typing import Any, Final

from bulletin import invocation
from bulletin.core.errors import N_
from bulletin.core.limits import TOKEN_RENEWAL_INTERVAL_SECONDS
from bulletin.i18n import UserError
from bulletin.runtime.environment import read_variable
from bulletin.runtime.option_types import Option
from bulletin.runtime.private_files import config_folder, replace_private, state_folder

SAVED_OPTIONS: Final = ("broker", "board-key", "user")


def account_key(user: str, brokers: Iterable[str]) -> str:
    """Return a short hash that identifies one user of one board, for use in file names."""
    return sha256(json.dumps([user, sorted(brokers)]).encode()).hexdigest()[:16]


class TokenFile:
    """Stores the token of one user of one board, readable only by the file's owner.

    :param directory: the result of `state_folder`.
    :param key: the result of `account_key`.
    """

    def __init__(self, directory: Path, key: str) -> None:
        self._path = directory / f"token-{key}"

    def load(self) -> str | None:
        """Return the token of the last login with a password, or None."""
        try:
            return self._path.read_text() or None
        except OSError, UnicodeDecodeError:
            return None

    def save(self, token: str) -> None:
        """Save a token, or forget the saved one if ``token`` is empty."""
        _write_private(self._path, token.encode())

    def begin_renewal(self, now: float) -> bool:
        """Return whether the token is due for renewal. If so, record that in the file's modification time."""
        with suppress(OSError):  # A read-only file's token is renewed every time.
            if abs(now - self._path.stat().st_mtime) < TOKEN_RENEWAL_INTERVAL_SECONDS:
                return False
            os.utime(self._path, (now, now))
        return True


class Config:
    """Reads and writes the saved board, user name, secret and tokens.

    Methods raise `UserError` if ``board.json`` is unreadable or a file can't be written.

    :param environment: the environment variables, which locate the files and override saved options.
    """

    def __init__(self, environment: Mapping[str, str]) -> None:
        self._environment = environment
        self.path = config_folder(environment) / "board.json"

    def load(self) -> dict[str, Any]:
        """Return the contents of ``board.json``, which are empty if the file doesn't exist."""
        try:
            saved = json.loads(self.path.read_bytes())
            if isinstance(saved, dict) and all(
                isinstance(saved.get(name, ""), str) for name in SAVED_OPTIONS
            ):
                return saved
        except FileNotFoundError, NotADirectoryError:
            return {}
        except OSError, ValueError, RecursionError:
            pass
        command = invocation.command(invocation.CLIENT, "connect")
        raise UserError(
            N_("{file} cannot be read. Delete it, and run: {command} ADDRESS"),
            file=self.path,
            command=command,
        )

    def update(self, changes: Mapping[str, str | None]) -> None:
        """Change fields of ``board.json``. An option whose value is empty or None is removed."""
        values = {**self.load(), **changes}
        self._store({name: value for name, value in values.items() if value or name not in SAVED_OPTIONS})

    def with_saved_options(self, explicit: Mapping[str, str], table: Sequence[Option]) -> dict[str, str]:
        """Return the ``explicit`` options, completed with the values saved in ``board.json``.

        A saved value is used only if the option is set neither in ``explicit`` nor by an environment
        variable.
        """
        saved = self.load()
        if "broker" in explicit or read_variable(self._environment, "BULLETIN_BROKER"):
            saved.pop("board-key", None)  # the saved key belongs to the saved board
        defaults = {
            option.name: saved[option.name]
            for option in table
            if option.name in SAVED_OPTIONS
            and saved.get(option.name)
            and not read_variable(self._environment, option.variable)
        }
        return {**defaults, **explicit}

    def secret(self, user: str, brokers: Iterable[str]) -> str:
        """Derive the secret with which a user edits recent posts on a board; see `Board.secret`.

        The result is empty if the random seed can't be saved.
        """
        saved = self.load()
        with suppress(UserError):
            if "secret" not in saved:
                saved["secret"] = token_hex()
                self._store(saved)
            return sha256(f"{saved['secret']} {account_key(user, brokers)}".encode()).hexdigest()
        return ""

    def token(self, user: str, brokers: Iterable[str]) -> str | None:
        """Return the token that a command or a chat session has saved for this user and board, or None."""
        return self.token_file(user, brokers).load()

    def save_token(self, user: str, brokers: Iterable[str], token: str) -> None:
        """Save a token, or forget the saved one if ``token`` is empty."""
        try:
            self.token_file(user, brokers).save(token)
        except OSError as error:
            raise _write_error(error) from None

    def token_file(self, user: str, brokers: Iterable[str]) -> TokenFile:
        return TokenFile(state_folder(self._environment), account_key(user, brokers))

    def _store(self, values: dict[str, Any]) -> None:
        try:
            _write_private(self.path, json.dumps(values, ensure_ascii=False, indent=2).encode() + b"\n")
        except OSError as error:
            raise _write_error(error) from None


def _write_private(path: Path, data: bytes) -> None:
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    replace_private(path, data)


def _write_error(error: OSError) -> UserError:
    return UserError(N_("Cannot write {file}: {why}"), file=error.filename, why=error.strerror)
