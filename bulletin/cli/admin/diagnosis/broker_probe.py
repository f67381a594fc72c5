"""Asks the broker at a machine's address which board it serves, as a client would."""

from contextlib import suppress
from typing import Final

import zmq

from bulletin.core.errors import Refusal
from bulletin.core.limits import MIB
from bulletin.core.wire.machines import MACHINES_REQUEST, MachineList, read_machines
from bulletin.roles.machine.topology import Machine, Port
from bulletin.transport.curve import CurveKeys, encrypted_endpoint

TIMEOUT_MILLISECONDS: Final = 1500


def ask_broker(machine: Machine, keys: CurveKeys | None) -> MachineList | None:
    """Return the broker's list of machines, or None if no broker answers. This blocks.

    A reinstalled machine lacks the board's keys, so the plaintext port is asked too. The answer is then
    unauthenticated, and may only be shown to the operator.
    """
    endpoint, poller = machine.endpoint(Port.CLIENTS), zmq.Poller()
    encrypted = {} if keys is None else {encrypted_endpoint(endpoint): keys.connect_options()}
    context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
    try:
        for target, options in {endpoint: (), **encrypted}.items():
            dealer = context.socket(zmq.DEALER)
            for option, value in (*options, (zmq.IPV6, ":" in machine.host), (zmq.MAXMSGSIZE, MIB)):
                dealer.set(option, value)
            dealer.connect(target)
            with suppress(zmq.Again):  # the handshake has already failed
                dealer.send_multipart([b"", MACHINES_REQUEST], zmq.NOBLOCK)
            poller.register(dealer, zmq.POLLIN)
        for dealer, _ in poller.poll(TIMEOUT_MILLISECONDS):
            with suppress(Refusal):  # it is no broker
                return read_machines(dealer.recv_multipart()[-1], MachineList)
        return None
    finally:
        context.destroy(0)
