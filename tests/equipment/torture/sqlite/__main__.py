"""Entry point of ``python -m tests.equipment.torture.sqlite``, which only reports that the command was removed."""

import sys


def main() -> int:
    """Print which command tests the same guarantees."""
    sys.stdout.write(
        "This command was removed: servers now set a corrupt database aside and install a snapshot from a peer."
        " To test stored data, run: python -m tests.equipment.torture\n"
    )
    return 0


if __name__ == "__main__":
    sys.exit(main())
