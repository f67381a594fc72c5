"""Asks the broker at a machine's address which board it serves, as a client would."""

from contextlib import suppress
from typing import Final

from bulletin.core.errors import Refusal
from bulletin.core.wire.machines import MACHINES_REQUEST, MachineList, read_machines
from bulletin.roles.machine.topology import Machine, Port
from bulletin.transport import blocking
from bulletin.transport.curve import CurveKeys, encrypted_endpoint

TIMEOUT_SECONDS: Final = 1.5


def ask_broker(machine: Machine, keys: CurveKeys | None) -> MachineList | None:
    """Return the broker's list of machines, or None if no broker answers. This blocks.

    A reinstalled machine lacks the board's keys, so the plaintext port is asked too. The answer is then
    unauthenticated, and may only be shown to the operator.
    """
    endpoint = machine.endpoint(Port.CLIENTS)
    encrypted = {} if keys is None else {encrypted_endpoint(endpoint): keys.connect_options()}
    replies = blocking.ask(
        {endpoint: (), **encrypted},
        [b"", MACHINES_REQUEST],
        ipv6=":" in machine.host,
        timeout=TIMEOUT_SECONDS,
    )
    for reply in filter(None, replies):
        with suppress(Refusal):  # it is no broker
            return read_machines(reply, MachineList)
    return None
