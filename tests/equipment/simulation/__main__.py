"""Entry point of ``python -m tests.equipment.simulation``."""

import sys

from tests.equipment.simulation.cli_support import run_main


def main() -> int:
    """Import the command lazily and run it."""
    from tests.equipment.simulation.command import main as command  # noqa: PLC0415 - Ctrl-C may arrive during this slow import

    return command()


if __name__ == "__main__":
    sys.exit(run_main(main))
