"""The machine agent: the role that lets a board made by ``bulletin start`` span several machines.

Every machine runs all roles under its own supervisor, and keeps a copy of the *topology*, the list of machines.
The agents gossip the topology, so it needs no quorum and no machine is special. The other roles only read the
local copy: servers connect to every broker and proxy in it, brokers announce it to clients, references choose
the active one among them, and the supervisor runs the servers that it assigns to this machine.

::

    topology, topology_file    the topology, and how copies merge; stores it
    invitations                creates and redeems the one-time secrets with which a machine joins
    following                  applies the decisions of :mod:`bulletin.core.server.cluster.placement`
    service, options           the agent, which does the I/O for all of these; its options

Only the supervisor starts this role, so it has no ``twistd`` command.
"""

from typing import TYPE_CHECKING

from bulletin.roles.machine.options import Options

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> Process:
    """Create the agent's service."""
    # Commands import this package for the topology alone, and shouldn't wait for the service's imports.
    from bulletin.roles.machine.service import Agent  # noqa: PLC0415
    from bulletin.runtime.process import make_process_service  # noqa: PLC0415

    return make_process_service(Agent(options), options)
