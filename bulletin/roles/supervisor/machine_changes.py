"""Tells the user about changes of the board's machines, and cleans up after retired servers."""

from collections.abc import Iterator
from pathlib import Path

from bulletin.roles.machine.topology import Stage, Topology
from bulletin.storage.disk.server_directory import RETIRED_SUFFIX


def has_moved_away(before: Topology | None, after: Topology) -> bool:
    """Return whether gossip says that this machine has another address, which only a copy of it can have set."""
    return before is not None and len(before.machines) > 1 and before.own.host != after.own.host


def describe(before: Topology | None, after: Topology) -> Iterator[str]:
    """Yield a message about each difference between two versions of the topology."""
    if before is None:
        yield "Restarting all services once, with encryption, so that other machines can join."
        return
    if has_moved_away(before, after):
        yield (
            f"A copy of this data directory was started at {after.own.address}, and has taken this machine's "
            "place. Delete this directory."
        )
    known = {machine.id: machine for machine in before.machines}
    for machine in after.records:
        old = known.get(machine.id)
        if machine.id not in after.removed:
            if old is None:
                yield f"The machine {machine.address} is joining the board."
            if machine.stage is Stage.SETTLED and (old is None or old.stage is not Stage.SETTLED):
                yield f"The machine {machine.address} has caught up."
        elif machine.id == after.own_id:
            yield "This machine was removed from the board. Delete its data directory, which holds all posts."
        elif old is not None:
            yield f"The machine {machine.address} was removed from the board."


def move_retired_servers_aside(data: Path, topology: Topology) -> Iterator[str]:
    """Rename the directories of this machine's retired servers, and yield a message about each.

    A backup or a rescue must not mistake their stale data for the board's.
    """
    for name in sorted(topology.retired_servers - {*topology.own.server_names}):
        directory = data / name
        if directory.is_dir():
            try:
                aside = directory.rename(data / f"{name}{RETIRED_SUFFIX}")
            except OSError as error:
                yield f"{name} has retired, but {directory} cannot be renamed: {error.strerror}. Delete it."
            else:
                yield f"{name} has retired. You can delete its data: {aside}"
