"""Known bugs that the campaign must find. Run as a module, this is the ``bulletin`` command with one of them.

The supervisor forks the roles, so they have the bug too. The actions ``rescue-minority``, ``join-copy`` and
``backup-cut-off`` find one each.
"""

import sys
from contextlib import ExitStack

import attrs

from bulletin.cli.admin import backup
from bulletin.cli.main import main
from bulletin.core.cluster_fence import ClusterFence
from bulletin.core.server.cluster.brokers import Brokers
from bulletin.roles.machine.topology import Topology
from bulletin.roles.supervisor import identity
from tests.equipment.simulation.mutants import Bug


def _keep_machines(original, topology, board, cluster):
    return attrs.evolve(topology, cluster=cluster)


def _always(result):
    return lambda *arguments: result


async def _skip_barrier(*arguments):
    return True


BUGS = {
    "mixed-boards": (
        Bug("", "a rescued machine keeps the old topology", Topology, "alone_in", _keep_machines),
        Bug("", "a broker admits any server", ClusterFence, "admits", _always(True)),
        Bug("", "a server serves any broker", Brokers, "is_foreign", _always(False)),
    ),
    "joined-copy": (
        Bug("", "any secret of the board counts as used here", identity, "has_joined_with", _always(True)),
        Bug("", "the original is not looked for", identity, "refuse_copy_of_running_machine", _always(None)),
    ),
    "stale-backup": (Bug("", "a backup has no read barrier", backup, "has_current_tables", _skip_barrier),),
}


def missing_functions(name):
    """Return the functions that a bug would replace, but that the product no longer has."""
    return [part.function for part in BUGS[name] if part.function not in vars(part.owner)]


def program_with(name):
    """Return the command line that stands for ``bulletin`` with this bug."""
    return sys.executable, "-m", __name__, name


if __name__ == "__main__":
    with ExitStack() as planted:
        for part in BUGS[sys.argv.pop(1)]:
            planted.enter_context(part.planted())
        main()
