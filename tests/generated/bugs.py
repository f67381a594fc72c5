"""Planted bugs. Each function returns a context manager that plants it."""

from unittest.mock import patch

from bulletin.core.board.gates import REVISION, Gate
from bulletin.core.board.rows import SettingRow
from bulletin.core.board.subjects.multimap import Multimap
from bulletin.core.server import requests
from bulletin.core.store import records, settings_scan


def webhook_report():
    """Version 1.0.0 expected two line feeds in a setting's key, although a report's key can have more."""

    def decode_setting(key, body):
        return records._read("settings", key, body, lambda value: SettingRow(*key.split("\n"), value))

    return patch.multiple(
        settings_scan, _split_key=lambda key: key.rsplit(b"\n", 1), decode_setting=decode_setting
    )


def stale_index():
    """Indexes keep what was removed, until the next restart."""
    return patch.object(Multimap, "remove", lambda *_: None)


def growing_question():
    """Version 1.1.0 didn't validate an anonymous question again after it had renamed the attachments."""
    return patch.object(requests, "check_readable", lambda _: None)


def overtaking_deletion():
    """Version 1.1.0 accepted an answer that was deleted after the leader had inspected it."""
    return patch.object(Gate, "DELETIONS_RECHECKED", REVISION + 1)


BUGS = {bug.__name__.replace("_", "-"): bug for bug in (webhook_report, stale_index, overtaking_deletion)}
"""The bugs for ``--plant``, which random seeds find."""
