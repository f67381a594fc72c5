"""Every operation works under each of its names, in every framing, encoding and envelope."""

from collections.abc import Iterable

import zmq

from tests.interop.base import BoardTestCase
from tests.interop.operations import OPERATIONS, run_check
from tests.interop.plain_client import BARE, DELIMITED, REQ, WIRE_FORMATS, PlainClient, WireFormat


def find_violations(context: zmq.Context, endpoint: str, wire_formats: Iterable[WireFormat]) -> list[str]:
    """Run every operation in these wire formats and return the protocol violations."""
    violations = []
    for wire_format in wire_formats:
        client = PlainClient(context, endpoint, wire_format)
        for operation in OPERATIONS:
            for name in operation.names:
                violation = run_check(operation, client, name)
                if violation is not None:
                    violations.append(violation)
        client.close()
    return violations


class OperationTests(BoardTestCase):
    def _check(self, framing: str) -> None:
        wire_formats = [wire_format for wire_format in WIRE_FORMATS if wire_format.framing == framing]
        self.assertEqual(find_violations(self.context, self.board.broker_endpoint, wire_formats), [])

    def test_every_operation_works_over_a_req_socket(self):
        self._check(REQ)

    def test_every_operation_works_over_a_dealer_without_a_delimiter(self):
        self._check(BARE)

    def test_every_operation_works_over_a_dealer_with_a_delimiter(self):
        self._check(DELIMITED)
