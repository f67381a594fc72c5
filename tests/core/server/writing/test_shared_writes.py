"""Tests the batching of uploads to a shared store."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.blobs.shared_reads import BATCH_BLOBS
from bulletin.core.server.blobs.shared_writes import WAIT_SECONDS_MAX, SharedWrites
from bulletin.core.store.blobs import BlobsUnavailable


class SharedWritesTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.now, self.operations, self.results = 0.0, [], []
        self.writes = SharedWrites(lambda *operation: self.operations.append(operation), lambda: self.now)

    def put(self, *numbers: int) -> None:
        self.writes.put({bytes([number]): b"data" for number in numbers}, self.results.append)

    def finish(self, error: BlobsUnavailable | None = None) -> int:
        """Complete the only running operation, and return its number of blobs."""
        ((contents, done),), self.operations = self.operations, []
        done(error)
        return len(contents)

    def test_waiting_puts_share_an_operation_and_its_result(self) -> None:
        for number in range(BATCH_BLOBS + 3):
            self.put(number)
        error = BlobsUnavailable()
        self.assertEqual([self.finish(), self.finish(error), self.finish()], [1, BATCH_BLOBS, 2])
        self.assertEqual(self.results, [None, *[error] * BATCH_BLOBS, None, None])

    def test_put_that_exceeds_a_batch_is_written_whole(self) -> None:
        self.put(*range(BATCH_BLOBS + 1))
        self.assertEqual((self.finish(), self.results), (BATCH_BLOBS + 1, [None]))

    def test_put_that_has_waited_too_long_fails_without_reaching_the_store(self) -> None:
        self.put(1)
        self.put(2)
        self.now += WAIT_SECONDS_MAX
        self.finish()
        self.assertIsInstance(self.results[1], BlobsUnavailable)
        self.assertEqual(self.operations, [])
