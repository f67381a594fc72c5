"""Reads settings from a server's database, since no request shows some of them, such as the trusted date."""

from bulletin.core.board.settings import DELETING, LEFTOVERS, RULES
from bulletin.storage.offline.offline_reader import open_offline_data
from bulletin.storage.sql.log_replay import load_state_machine

REQUIRED_SETTINGS = sorted(
    {name for name, rule in RULES.items() if rule.first_level >= 22} - {DELETING, LEFTOVERS}
)
"""A new recording must have a value of each. The two exceptions exist only between a deletion's batches."""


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
        return {field: _as_json(each) for field, each in value._asdict().items()}
    return value.hex() if isinstance(value, bytes) else value
