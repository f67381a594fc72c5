"""Tests that declared messages between roles survive a round trip, and that nothing else is accepted."""

from typing import Any

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core import codec
from bulletin.core.errors import Refusal
from bulletin.core.server.cluster import membership
from bulletin.core.wire import broker
from bulletin.core.wire.fields import MessageCodec, fields_of
from tests.core.wire.strategies import messages
from tests.support.properties import given

PROTOCOLS: dict[str, MessageCodec[Any]] = {
    "administration, questions": membership.QUESTIONS,
    "administration, answers": membership.ANSWERS,
    "to a broker": broker.TO_BROKER,
    "to a server": broker.TO_SERVER,
}


class ProtocolTests(SynchronousTestCase):
    @given(st.data())
    def test_every_declared_message_survives_a_round_trip(self, data: st.DataObject) -> None:
        protocol = PROTOCOLS[data.draw(st.sampled_from([*PROTOCOLS]))]
        message = data.draw(messages(data.draw(st.sampled_from([*protocol.messages.values()]))))
        self.assertEqual(protocol.decode(protocol.encode(message)), message)

    @given(st.data())
    def test_message_with_a_missing_or_mistyped_field_is_refused(self, data: st.DataObject) -> None:
        protocol = PROTOCOLS[data.draw(st.sampled_from([*PROTOCOLS]))]
        cls = data.draw(st.sampled_from([cls for cls in protocol.messages.values() if fields_of(cls)]))
        parts = codec.unpack(
            protocol.encode(data.draw(messages(cls))), bytes_max=10**7, nesting_max=9, items_max=10**5
        )
        required = sum(not field.is_extension for _, field in fields_of(protocol.messages[parts[0]]))
        self.assertRaises(Refusal, protocol.decode, codec.pack(parts[:required]))
        parts[data.draw(st.integers(1, len(parts) - 1))] = data.draw(
            st.sampled_from([{}, float("nan"), None])
        )
        self.assertRaises(Refusal, protocol.decode, codec.pack(parts))

    def test_frame_that_is_not_a_message_is_refused(self) -> None:
        for protocol in PROTOCOLS.values():
            for parts in (None, [], "x", {}, ["nothing"], [["list"]], [7]):
                self.assertRaises(Refusal, protocol.decode, codec.pack(parts))
            self.assertRaises(Refusal, protocol.decode, b"\xc1")
