"""A valid request for every operation, and a board that answers them all."""

import attrs

from bulletin.core.errors import Refusal
from bulletin.core.operations import request_codec
from bulletin.core.operations.replies import Posted
from tests.core.operations.sample_replies import RESULTS
from tests.support.fake_board import FakeBoard

SAMPLES = ("geral", 1, ["a", "b"], [1], [], "0" * 32, "bib_" + "k" * 32, "👍", "a@example.org", "invite")
"""A required field gets the first of these that it accepts."""

FURTHER_FIELDS = {
    "history": {"channel": "geral"},
    "edit": {"channel": "geral"},
    "delete": {"channel": "geral"},
    "react": {"channel": "geral"},
    "mark_read": {"positions": "- 0 1 geral"},
    "save": {"channel": "geral"},
    "remind": {"channel": "geral"},
    "schedule": {"channel": "geral", "time_zone": "UTC"},
    "login": {"password": "a password"},
    "set": {"setting": "title", "channel": "geral", "value": "Geral"},
    "preview_contact": {"contact": "teachers"},
    "preview_period": {"kind": "private", "days": 30},
    "set_period": {"kind": "private"},
    "setup": {"policy": "open"},
    "upload": {"data": "eA=="},
}


class AgreeableBoard(FakeBoard):
    """Answers every request with an example of its result."""

    def apply(self, request, id_):
        result = RESULTS[request_codec.operation_of(request).names[1]]
        return attrs.evolve(result, id=id_) if isinstance(result, Posted) else result


def accepts(field, value):
    try:
        field.check(value, field.name)
    except Refusal:
        return False
    return True


def valid_fields(operation):
    """Return the fields of a valid request, by their English names."""
    return {
        field.english: next((each for each in SAMPLES if accepts(field, each)), None)
        for _, field in operation.fields
        if field.required
    } | FURTHER_FIELDS.get(operation.names[1], {})
