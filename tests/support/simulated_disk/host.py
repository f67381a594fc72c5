"""Runs a store's workers step by step, in one thread, on a simulated disk."""

from collections.abc import Callable
from typing import Final

from bulletin.storage.disk.environment import Steppable, StoreEnvironment
from tests.support.simulated_disk.disk import SimulatedDisk


class Host:
    """Represents one process on a simulated disk, from its start until it dies."""

    def __init__(self, disk: SimulatedDisk, monotonic: Callable[[], float]) -> None:
        """Start a process, killing the previous one on this disk.

        :param monotonic: the machine's clock, in seconds.
        """
        self._workers: Final[list[Steppable]] = []
        self._disk: Final = disk
        self._mount: Final = disk.mount()
        self.environment: Final = StoreEnvironment(
            self._mount,
            random_bytes=disk.random.randbytes,
            monotonic=monotonic,
            run=self._run,
            pause=lambda _seconds: None,
        )
        """Pass this to exactly one store."""

    @property
    def alive(self) -> bool:
        """Return whether the process is still running."""
        return not self._mount.dead

    def step(self) -> bool:
        """Run one step of a randomly chosen worker. Return False if all workers are idle."""
        workers = self._disk.random.sample(self._workers, len(self._workers))
        return any(worker.step(wait=False) for worker in workers)

    def _run(self, _name: str, worker: Steppable) -> Callable[[], None]:
        self._workers.append(worker)
        return lambda: None
