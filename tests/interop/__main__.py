"""Run the protocol tests against a new board and print the results as tables.

With ``--log etcd``, the board keeps its log in etcd.
"""

import signal
import sys
import time
import unittest
from collections.abc import Iterator

import zmq

from tests.interop import (
    test_client_quirks,
    test_compatibility,
    test_consistency,
    test_errors,
    test_idempotency,
    test_publications,
)
from tests.interop.operations import OPERATIONS, run_check
from tests.interop.plain_client import ENCODINGS, ENVELOPES, FRAMINGS, PlainClient, WireFormat
from tests.interop.shared_board import SHARED

MODULES = (
    test_publications,
    test_consistency,
    test_idempotency,
    test_client_quirks,
    test_compatibility,
    test_errors,
)


def run_operations(context: zmq.Context, endpoint: str) -> int:
    """Run each operation under each name and wire format, print the results and return the failure count."""
    columns = [(encoding, envelope) for encoding in ENCODINGS for envelope in ENVELOPES]
    failures: list[str] = []
    for framing in FRAMINGS:
        clients = [PlainClient(context, endpoint, WireFormat(framing, *column)) for column in columns]
        print(f"\n{framing:72}", *(f"{encoding + ' ' + envelope:20}" for encoding, envelope in columns))
        for operation in OPERATIONS:
            for name in operation.names:
                cells = []
                for client in clients:
                    failure = run_check(operation, client, name)
                    cells.append("as promised" if failure is None else "DIFFERENT")
                    if failure is not None:
                        failures.append(failure)
                print(f"  {operation.title:26} {name:43}", *(f"{cell:20}" for cell in cells))
        for client in clients:
            client.close()
    for failure in failures:
        print(failure)
    return len(failures)


class TableResult(unittest.TestResult):
    """A test result that prints a row as each test finishes."""

    def startTest(self, test):
        super().startTest(test)
        self.outcome = "as promised"
        self.started_at = time.monotonic()

    def addFailure(self, test, err):
        if isinstance(err[1], SystemExit):  # trial reports SystemExit as a test failure
            raise err[1]
        super().addFailure(test, err)
        self.outcome = "DIFFERENT"

    def addError(self, test, err):
        self.addFailure(test, err)

    def stopTest(self, test):
        super().stopTest(test)
        words = test.id().rsplit(".", 1)[-1].removeprefix("test_").replace("_", " ")
        print(f"  {words:100} {self.outcome}  {time.monotonic() - self.started_at:5.1f} s")


def _flatten(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for test in suite:
        if isinstance(test, unittest.TestSuite):
            yield from _flatten(test)
        elif not test.id().endswith(".runTest"):  # unittest loads trial's base classes as tests
            yield test


def run_test_modules() -> int:
    """Run the tests in `MODULES` and return the number of failures."""
    table = TableResult()
    for module in MODULES:
        print(f"\n{module.__doc__.splitlines()[0]}")
        for test in _flatten(unittest.defaultTestLoader.loadTestsFromModule(module)):
            test.run(table)
    for _, traceback in table.failures:
        print(traceback)
    return len(table.failures)


def main() -> int:
    if sys.argv[1:] not in ([], ["--log", "etcd"]):
        print(
            "python -m tests.interop founds a board of its own. It takes one option: --log etcd",
            file=sys.stderr,
        )
        return 2
    SHARED.etcd = len(sys.argv) > 1
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # exit normally, so that atexit stops the board
    board = SHARED.acquire()
    context = zmq.Context()
    try:
        failures = run_operations(context, board.broker_endpoint)
    finally:
        context.destroy(0)
    failures += run_test_modules()
    print(f"\n{failures or 'Nothing'} differed from docs/reference/protocol.md.")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
