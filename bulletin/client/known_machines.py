"""Remembers the machines of a board, so that the next command finds them even if the configured one is down."""

import json
from collections.abc import Iterable
from hashlib import sha256
from os import getpid
from pathlib import Path
from typing import Annotated

from twisted.logger import Logger

from bulletin.core.errors import Refusal
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, list_of, string
from bulletin.core.wire.machines import MachineList, read_machines, write_machines

_log = Logger()


@value
class KnownMachines(MachineList):
    """The machines of the board that a client uses.

    :param named: the board that each configured broker named last, or an empty text, in the order of their
        endpoints. It is left empty if only one is configured.
    """

    named: Annotated[tuple[str, ...], Field("named", list_of(string), ())] = ()


class KnownMachinesFile:
    """Caches the list of machines that the board at some addresses last announced.

    :param directory: the client's state folder.
    :param brokers: the configured endpoints, which identify the board.
    """

    def __init__(self, directory: Path, brokers: Iterable[str]) -> None:
        key = sha256(json.dumps(sorted(brokers)).encode()).hexdigest()[:16]
        self._path = directory / f"machines-{key}"

    def load(self) -> KnownMachines:
        """Return what is cached. It is empty if the file is missing or damaged."""
        try:
            return read_machines(self._path.read_bytes(), KnownMachines) or KnownMachines()
        except OSError, Refusal:
            return KnownMachines()

    def save(self, machines: KnownMachines) -> None:
        """Replace the cached list. It is not synced, since any broker can supply it again."""
        draft = self._path.with_suffix(f".{getpid()}")  # several commands may run at once
        try:
            self._path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            draft.write_bytes(write_machines(machines))
            draft.replace(self._path)
        except OSError as error:
            _log.warn(
                "Cannot remember the board's machines in {file}: {why}", file=self._path, why=error.strerror
            )
