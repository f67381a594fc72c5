"""Reads settings from a server's database, since no request shows some of them, such as the trusted date."""

import json
from pathlib import Path

from bulletin.core.board.setting_values import WaitingPost
from bulletin.core.board.settings import RULES
from bulletin.core.levels import SERVED_LEVEL
from bulletin.storage.offline.offline_reader import open_offline_data
from bulletin.storage.sql.log_replay import load_state_machine

_DELIVERY_STATE = ("version", "problem", "is_stopped", "is_untold")
"""The fields of a scheduled post that change once its time has passed, however old the recording is."""


def required_settings():
    """Return the settings that a new recording must have: those of the previous recording, and the new ones."""
    previous = json.loads((Path(__file__).parent / f"format-{SERVED_LEVEL}" / "board.json").read_text())
    new = (name for name, rule in RULES.items() if rule.first_level > SERVED_LEVEL)
    return sorted({*previous["settings"], *new})


def read_settings(directory, names):
    """Return the subject, the key and the decoded value of these settings' rows, as JSON data."""
    with open_offline_data(directory) as data:
        settings = load_state_machine(data.connection).settings
    return {
        name: sorted(
            [subject, key, _as_json(value)]
            for subject, values in settings.by_subject(name).items()
            for key, value in values.items()
        )
        for name in names
    }


def _as_json(value):
    if isinstance(value, tuple):
        left_out = _DELIVERY_STATE if isinstance(value, WaitingPost) else ()
        return {field: _as_json(each) for field, each in value._asdict().items() if field not in left_out}
    return value.hex() if isinstance(value, bytes) else value
