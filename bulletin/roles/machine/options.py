"""The agent's options, and the options of other programs that concern machines."""

from typing import ClassVar, Final

from bulletin.core.errors import N_
from bulletin.roles.machine.topology import BASE_PORT_MAX, DEFAULT_BASE_PORT
from bulletin.runtime.errors import UsageError
from bulletin.runtime.key_options import KEYS
from bulletin.runtime.option_types import FILE, HostPort, Option, OptionType, with_scheme_and_port
from bulletin.runtime.options import HTTP, ProgramOptions, listening
from bulletin.transport.endpoints import IPC, TCP, parse_host_port, quote_input


def _parse_address(text: str) -> HostPort:
    endpoint = with_scheme_and_port(text.strip().lower(), DEFAULT_BASE_PORT)
    address = HostPort(*parse_host_port(endpoint.removeprefix(TCP), listen=False))
    if address.port > BASE_PORT_MAX:
        raise UsageError(N_("the port in {given} is too high for a board"), given=quote_input(text))
    return address


def _parse_host(text: str) -> str | None:
    """Parse ``--advertise``. It accepts what a server's does, since both read one variable, and ignores a port."""
    return None if text == "auto" or text.startswith(IPC) else _parse_address(text).host


MACHINE_ADDRESS: Final = OptionType(_parse_address)
"""Parses a machine's address: its host, and its base port unless that is the default."""

ADVERTISE: Final = Option(
    "advertise",
    OptionType(_parse_host),
    N_("the address at which the board's other machines reach this one, if it is not detected correctly"),
)

MACHINES: Final = Option(
    "machines", FILE, "the file that lists the board's machines; only bulletin-board sets this option"
)


class Options(ProgramOptions):
    """The options of the machine agent."""

    table: ClassVar = (
        listening("joining", "new machines", 5656),
        listening("gossip", "the other machines", 5657),
        Option(
            "seed", MACHINE_ADDRESS, "a further machine to gossip with, in case all addresses have changed"
        ),
        MACHINES,
        KEYS,
        HTTP,
    )
