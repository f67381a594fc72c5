"""Models a file's visible content, its durable content and the unsynced operations between them."""

from collections.abc import Sequence
from typing import Final

from tests.support.simulated_disk.power_loss import Operation, SurvivalPolicy, Truncated, Wrote


class File:
    """Simulates a file, or a directory, which has no content."""

    def __init__(self, synced: bytes | bytearray = b"", *, is_directory: bool = False) -> None:
        self.is_directory: Final = is_directory
        self.content = bytearray(synced)
        """The running system sees this content."""
        self.synced = bytearray(synced)
        """This content is durable."""
        self.pending: list[Operation] = []
        """These operations have run since the last sync."""

    def modify(self, operation: Operation) -> None:
        """Change the content without syncing it."""
        apply(self.content, (operation,))
        self.pending.append(operation)

    def sync(self) -> None:
        """Make all pending operations durable."""
        apply(self.synced, self.pending)
        self.pending.clear()

    def after_power_loss(self, keep: SurvivalPolicy) -> File:
        """Return a copy of the file as a power loss would leave it."""
        content = bytearray(self.synced)
        if self.pending:
            apply(content, keep(self.pending))
        return File(content, is_directory=self.is_directory)


def apply(content: bytearray, operations: Sequence[Operation]) -> None:
    """Apply writes and truncations to a buffer."""
    for operation in operations:
        match operation:
            case Wrote(offset, data):
                if len(content) < offset:
                    content.extend(bytes(offset - len(content)))
                content[offset : offset + len(data)] = data
            case Truncated(size):
                del content[size:]
                content.extend(bytes(size - len(content)))
