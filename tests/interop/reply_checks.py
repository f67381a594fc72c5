"""Assertions that replies and publications conform to docs/reference/protocol.md."""

import math
import re

from tests.interop.plain_client import ENVELOPE_KEYS, JSON, NATIVE, SERVICE, Reply, WireFormat

OK_STATUS_OPERATIONS = {"publish", "message", "listar", "listarCanal", "cadastrarCanal"}
"""Operation names whose success status is "OK" in the service envelope."""

LIST_FIELDS = {"lista", "messages"}

REFERENCE_OPERATIONS = {"rank", "list", "heartbeat", "clock", "members"}
"""Operations served by the reference role."""

CLOCK_MAX = 2**53

_ESCAPED = re.compile(rb"\\u(?!00[01][0-9a-f]|007f)")
_SPACED = re.compile(rb'"\s+:|:\s|,\s')


def success_status(wire_format: WireFormat, name: str) -> str:
    return "OK" if wire_format.envelope == SERVICE and name in OK_STATUS_OPERATIONS else "sucesso"


def check_envelope(reply: Reply, wire_format: WireFormat, name: str) -> None:
    """Check the outer map, timestamps, clocks and encoding of a reply."""
    name_key, inner_key = ENVELOPE_KEYS[wire_format.envelope]
    extra_keys = set(reply.outer) - {name_key, inner_key, "timestamp", "clock"}
    if wire_format.envelope == NATIVE or name in REFERENCE_OPERATIONS:
        assert not extra_keys, extra_keys
    else:
        assert reply.outer["success"] is (reply.inner["status"] != "erro")
        assert extra_keys <= {"success", "users", "channels", "messages", "publications", "message"}, (
            extra_keys
        )
        assert all(reply.outer[key] == reply.inner[key] for key in extra_keys - {"success"})
    assert reply.outer[name_key] == name, reply.outer[name_key]
    for stamps in (reply.outer, reply.inner):
        assert type(stamps["timestamp"]) is float, stamps["timestamp"]
        assert math.isfinite(stamps["timestamp"])
        assert type(stamps["clock"]) is int, stamps["clock"]
        assert 0 < stamps["clock"] <= CLOCK_MAX
    assert reply.outer["timestamp"] == reply.inner["timestamp"]
    assert reply.outer["clock"] == reply.inner["clock"]
    assert (reply.body[:1] == b"{") == (wire_format.encoding == JSON), reply.body[:1]
    if wire_format.encoding == JSON:
        assert not _ESCAPED.search(reply.body), reply.body
        assert not _SPACED.search(re.sub(rb'"(?:[^"\\]|\\.)*"', b'""', reply.body)), reply.body


def check_success(
    reply: Reply, wire_format: WireFormat, name: str, id_: str | None, fields: set[str]
) -> None:
    """Check that a reply is a success with exactly these extra fields, and does not contain "erro"."""
    check_envelope(reply, wire_format, name)
    inner = reply.inner
    assert inner["status"] == success_status(wire_format, name), inner["status"]
    expected = {"status", "timestamp", "clock", *fields}
    if wire_format.envelope == NATIVE:
        expected.add("msg")
        assert isinstance(inner["msg"], str)
        assert inner["msg"]
    if id_ is not None:
        expected.add("id")
        assert inner["id"] == id_, inner["id"]
    assert set(inner) == expected, f"{sorted(inner)}, not {sorted(expected)}"
    if wire_format.encoding == JSON and not fields & LIST_FIELDS:  # lists echo user-supplied names and texts
        assert b"erro" not in reply.body, reply.body


def check_error(
    reply: Reply,
    wire_format: WireFormat,
    name: str,
    code: str,
    *,
    field: str | None = None,
    reason: str | None = None,
) -> None:
    """Check that a reply is a well-formed error with this code, and does not contain "OK" or "sucesso".

    ``field`` and ``reason`` are compared where they are given.
    """
    check_envelope(reply, wire_format, name)
    inner = reply.inner
    assert inner["status"] == "erro"
    assert inner["erro"] == code, f"{inner['erro']}, not {code}"
    assert type(inner["definitivo"]) is bool
    assert isinstance(inner["description"], str)
    assert inner["description"]
    assert inner["message"] == inner["description"]
    assert ("msg" in inner) == (wire_format.envelope == NATIVE)
    if field is not None:
        assert inner.get("campo") == field, f"campo {inner.get('campo')}, not {field}"
    if reason is not None:
        assert inner.get("motivo") == reason, f"motivo {inner.get('motivo')}, not {reason}"
    if wire_format.encoding == JSON:  # in MessagePack, a number's bytes could spell "OK"
        assert b"OK" not in reply.body, reply.body
        assert b"sucesso" not in reply.body, reply.body


def check_receipt(reply: Reply, seq: int) -> None:
    """Check the sequence number and receipt in the reply to a post."""
    assert type(reply["seq"]) is int
    assert reply["seq"] == seq, f"seq {reply['seq']}, not {seq}"
    receipt = reply["recibo"]
    assert set(receipt) == {"indice", "termo", "hash"}, receipt
    assert type(receipt["indice"]) is int
    assert receipt["indice"] > 0
    assert type(receipt["termo"]) is int
    assert receipt["termo"] > 0
    assert re.fullmatch("[0-9a-f]{64}", receipt["hash"]), receipt


CHANNEL_POST = {
    *("type", "topic", "user", "channel", "canal", "message", "timestamp", "clock"),
    *("seq", "id", "recebido", "incerteza"),
}
PRIVATE_POST = {
    *("type", "topic", "src", "user", "from", "dst", "receptor", "to", "message", "timestamp", "clock"),
    *("seq", "id", "recebido", "incerteza"),
}


def check_post(item: dict, *, user: str, stream: str, message: str, seq: int, private: bool = False) -> None:
    """Check the fields of a post from a history page."""
    assert set(item) - {"enviado"} == (PRIVATE_POST if private else CHANNEL_POST), sorted(item)
    assert item["type"] == ("user" if private else "channel")
    assert item["topic"] == stream
    assert item["user"] == user
    if private:
        assert item["src"] == item["from"] == user
        assert item["dst"] == item["receptor"] == item["to"] == stream
    else:
        assert item["channel"] == item["canal"] == stream
    assert item["message"] == message
    assert item["seq"] == seq, f"seq {item['seq']}, not {seq}"
    assert type(item["timestamp"]) is float
    assert type(item["recebido"]) is float
    assert type(item["clock"]) is int
    assert isinstance(item["id"], str)
    assert item["incerteza"] is None or type(item["incerteza"]) is float


def check_publication(value: dict, item: dict) -> None:
    """Check that a publication equals the post from the history, plus the ``service`` envelope."""
    private = value["type"] == "user"
    expected = PRIVATE_POST if private else CHANNEL_POST
    assert set(value) - {"enviado"} == {*expected, "service", "data"}, sorted(value)
    assert {key: value[key] for key in value if key not in {"service", "data"}} == item
    assert value["service"] == ("message" if private else "publish")
    names = ("src", "user", "dst") if private else ("user", "channel")
    assert value["data"] == {key: value[key] for key in (*names, "message", "timestamp", "clock")}
