"""The agent's options, and the option with which other roles find the roster."""

from typing import ClassVar, Final

from bulletin.runtime.key_options import KEYS
from bulletin.runtime.option_types import FILE, Option
from bulletin.runtime.options import HTTP, ProgramOptions, listening

MACHINES: Final = Option(
    "machines", FILE, "the file that lists the board's machines; only bulletin-board sets this option"
)


class Options(ProgramOptions):
    """The options of the machine agent."""

    table: ClassVar = (
        listening("joining", "new machines", 5656),
        listening("gossip", "the other machines", 5657),
        MACHINES,
        KEYS,
        HTTP,
    )
