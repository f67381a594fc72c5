"""Entry point of ``python -m bulletin.torture``."""

import sys

from bulletin.simulation.cli_support import run_main


def main() -> int:
    """Import the command lazily and run it."""
    from bulletin.torture.command import main as command  # noqa: PLC0415 - Ctrl-C may arrive during this slow import

    return command()


if __name__ == "__main__":
    sys.exit(run_main(main))
