"""Faults that restart a role with a skewed clock, on another port, or without its data."""

import shutil
from random import Random
from typing import Final

from tests.equipment.torture.cluster import RoleProcess
from tests.equipment.torture.faults.base import FaultContext
from tests.equipment.torture.faults.processes import Kill

CLOCK_OFFSETS_SECONDS: Final = (-3600.0, -5.0, -0.2, 0.0, 0.2, 5.0, 3600.0)

SERVERS_MAX: Final = 7
"""The most servers for which a cluster's port range has a spare port each, as :class:`Move` requires."""

CLOCK_DRIFTS_PPM: Final = (-200.0, -20.0, 0.0, 20.0, 200.0)
"""Clock drift rates. The extremes are the worst drift that the board must tolerate."""


class Clock(Kill):
    """Restarts a server with a different clock offset and drift."""

    kind = "clock"

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._offset, self._drift = rng.choice(CLOCK_OFFSETS_SECONDS), rng.choice(CLOCK_DRIFTS_PPM)
        self.detail = f"{self._offset:+g} s, {self._drift:+g} ppm"

    def end(self) -> None:
        for server in self.claims:
            set_option(server, "--clock-offset", str(self._offset))
            set_option(server, "--clock-drift", str(self._drift))
        super().end()


class Move(Kill):
    """Restarts a server on a different port, which its peers learn from the reference."""

    kind = "move"

    def end(self) -> None:
        for server in self.claims:
            listen = server.command.index("--listen") + 1
            host, _, port = server.command[listen].rpartition(":")
            default_port = self.context.board.base + 5 + self.context.board.servers.index(server) + 1
            moved = default_port + SERVERS_MAX if int(port) == default_port else default_port
            server.command[listen] = f"{host}:{moved}"
            self.detail = f"to port {moved}"
            self.context.log_event(f"{server.name} moves {self.detail}")
        super().end()


class Forget(Kill):
    """Restarts the reference with an empty directory, so that it must recover its state from the servers."""

    kind = "forget"
    servers_min = 1

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del rng, budget
        return (context.board.reference,) if context.board.reference in free else None

    def end(self) -> None:
        shutil.rmtree(self.context.board.folder / "reference")
        super().end()


def set_option(role: RoleProcess, option: str, value: str) -> None:
    """Set a command-line option for a role's future starts."""
    if option in role.command:
        role.command[role.command.index(option) + 1] = value
    else:
        role.command += [option, value]
