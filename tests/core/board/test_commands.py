"""Tests for the encoding and decoding of log commands."""

import msgpack
from attrs import evolve
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.command_rules import decode_payload
from bulletin.core.board.commands import AuthMethod, IdScope, decode, encode
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.uploads import UploadPiece
from bulletin.core.board.state_machine import COMMAND_RULES
from bulletin.core.limits import CLOCK_MAX
from tests.core.board.command_builders import create, drawn_commands, send
from tests.core.board.sample_commands import LOGIN, PAYLOADS, POST
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.support.properties import given, settings


class CommandsTests(SynchronousTestCase):
    @given(drawn_commands)
    def test_random_command_survives_a_round_trip(self, command):
        self.assertEqual(decode(encode(command)), command)

    def test_unusual_field_values_survive_a_round_trip(self):
        for command in (
            create("p", "geral"),
            send("p", "ana", "bia", ""),
            evolve(POST, sent=1_700_000_000_000),
            evolve(POST, sent="2026-01-01T00:00:00Z"),
            evolve(POST, sent=2**64 - 1, timestamp=1e300),
            evolve(POST, clock=CLOCK_MAX, bound=None),
            evolve(POST, auth=AuthMethod.TOKEN),
            evolve(POST, auth=b"t" * 16),
            evolve(POST, scope=IdScope.BROKER),
        ):
            self.assertEqual(decode(encode(command)), command)

    def test_command_encoding_matches_the_recorded_bytes(self):
        self.assertEqual(
            encode(POST).hex(),
            "9e010300a431613a35a3616e6100a5676572616ca46f6cc3a1"
            "cb408f380000000000c000cb408f400000000000cb3fe0000000000000"
            "c410000102030405060708090a0b0c0d0e0f",
        )

    def test_payloads_survive_a_round_trip(self):
        for command, kind, payload in PAYLOADS:
            read = decode(encode(evolve(command, kind=kind, payload=payload.pack())))
            self.assertEqual(decode_payload(read), payload)
        self.assertIsNone(decode_payload(POST))

    def test_missing_or_unknown_payload_is_rejected(self):
        for command in (
            evolve(LOGIN, kind=CommandKind.SET),
            evolve(POST, kind=CommandKind.CANCEL_UPLOAD, payload=UploadPiece(1, 3).pack()),
            evolve(LOGIN, kind=CommandKind.SET, payload=SettingChange("cor", "", "", "azul").pack()),
            evolve(POST, kind=CommandKind.UPLOAD, payload=msgpack.packb([1, 2, 3])),
            evolve(POST, kind=CommandKind.UPLOAD, payload=b"\xc1"),
        ):
            self.assertRaises(ValueError, decode_payload, command)

    def test_command_decodes_at_the_current_rules_version_but_not_at_a_newer_one(self):
        command = evolve(POST, kind=CommandKind.UPLOAD, payload=UploadPiece(1, 3).pack(), revision=REVISION)
        self.assertEqual(decode(encode(command)), command)
        self.assertRaises(ValueError, decode, encode(evolve(command, revision=REVISION + 1)))

    def test_command_with_invalid_format_or_field_is_rejected(self):
        good = msgpack.unpackb(encode(POST))
        for index, invalid in (
            *(
                (0, 2),
                (0, 3),
                (1, max(COMMAND_RULES) + 1),
                (1, []),
                (2, 9),
                (5, 9),
                (5, "t" * 16),
                (10, -1),
                (10, 2**63),
                (10, ""),
                *((index, 0) for index in (3, 4, 6, 7, 13)),
                *((index, b"") for index in (8, 11, 12)),
            ),
        ):
            fields = [*good]
            fields[index] = invalid
            with self.assertRaises(ValueError):
                decode_payload(decode(msgpack.packb(fields)))
        for other in (good[:-1], [*good, 1], "", [], b"", None, [3, "of a newer version"]):
            self.assertRaises(ValueError, decode, msgpack.packb(other))

    @settings(max_examples=300)
    @given(drawn_commands, st.integers(0, 200), st.integers(0, 255))
    def test_corrupted_command_decodes_or_raises_value_error(self, command, at, byte):
        data = bytearray(encode(command))
        data[at % len(data)] = byte
        try:
            decode(bytes(data))
        except ValueError:
            return
