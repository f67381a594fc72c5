"""Collects the English names that fields, settings and values declare, and translates messages with them.

The HTTP API and the Python library add these names next to the wire's names. They are not sent over ZeroMQ,
so its messages don't grow. A value is translated only under an English name that older versions did not send.
"""

from collections.abc import Mapping
from typing import Any, Final, get_args

from bulletin.core.board.reading.search import FilterProblem
from bulletin.core.board.settings import ENGLISH_NAMES, RULES
from bulletin.core.errors import CODE_BY_WIRE_NAME, REASON_BY_WIRE_NAME, SUBJECT_BY_WIRE_NAME
from bulletin.core.operations import complete_table
from bulletin.core.operations.events import Event
from bulletin.core.operations.settings_replies import AccountSettings, ChannelSettings, OwnLogin, english_keys
from bulletin.core.operations.table import OPERATIONS_BY_NAME, ReadLevel
from bulletin.core.wire.fields import ADDED_NAMES
from bulletin.core.wire.refusals import REFUSAL_NAMES

complete_table()

_EVENT_KEYS: Final = {key: name for each in get_args(Event) for key, name in english_keys(each).items()}

FIELDS: Final = ADDED_NAMES | REFUSAL_NAMES | _EVENT_KEYS | {"politica": "access"}
"""The fields that have no English alias on the wire. ``politica`` has one, but with Portuguese values."""

SETTINGS: Final = ENGLISH_NAMES | english_keys(ChannelSettings) | english_keys(AccountSettings)
"""The settings, the audit log's actions, and the keys that the reply of ``settings`` computes."""

_REQUEST_FIELDS: Final = [field for each in OPERATIONS_BY_NAME.values() for _, field in each.fields]
_TOKEN_FIELDS: Final = english_keys(OwnLogin)
_TRANSLATED_OBJECTS: Final = frozenset({"recibo", "enquete", "post", "quoted", "question"})
"""The fields whose value is an object that needs English names added.

Other maps are left alone, because their keys may be users' names or texts.
"""

VALUES: Final[dict[str, Mapping[str, str]]] = {
    **{name: rule.values.english for name, rule in RULES.items() if rule.values.english},
    "leitura": {level.value: level.name.lower() for level in ReadLevel},
    "problema": {problem.value: problem.name.lower() for problem in FilterProblem},
    "erro": {word: code.name.lower() for word, code in CODE_BY_WIRE_NAME.items()},
    "motivo": {word: reason.name.lower() for word, reason in REASON_BY_WIRE_NAME.items()},
    "sobre": {word: subject.name.lower() for word, subject in SUBJECT_BY_WIRE_NAME.items()},
    "ajuste": SETTINGS,
    "campo": SETTINGS
    | {field.name: field.english for field in _REQUEST_FIELDS}
    | FIELDS
    | {"politica": "policy"},
}
"""The English values of a field or a setting, by its wire name."""

CHOICES: Final = {name for name in VALUES if name not in RULES or RULES[name].values.words}
"""The fields that accept only the words that :data:`VALUES` has for them.

That excludes the settings whose words appear only in the audit log, since an unrelated field may have the
same name.
"""

_WIRE_VALUES: Final = {
    name: {english: wire for wire, english in reversed([*values.items()])} for name, values in VALUES.items()
}
"""The inverse of :data:`VALUES`. Of several wire values with one translation, the first wins."""

_UNKNOWN_TO_SERVERS: Final = {
    each.english: each.name for each in _REQUEST_FIELDS if each.english not in each.names
}
_TABLE_BY_ALIAS: Final = {each.english: each.name for each in _REQUEST_FIELDS if each.name in CHOICES}


def documented_name(name: str) -> str:
    """Return the name that HTTP documents for a request's field, if all operations agree on it."""
    names = {field.english for field in _REQUEST_FIELDS if field.name == name}
    return names.pop() if len(names) == 1 else name


def _english_value(name: str, value: Any) -> Any:
    if name not in VALUES:
        return value
    if isinstance(value, dict):
        return {key: _english_value(name, each) for key, each in value.items()}
    return VALUES[name].get(value, value)


def wire_value(name: str, value: Any) -> Any:
    """Return the wire's form of a field's or a setting's value, which may be in either language."""
    return _WIRE_VALUES[name].get(value, value) if name in VALUES and isinstance(value, str) else value


def wire_setting(setting: str, value: Any) -> tuple[str, Any]:
    setting = wire_value("ajuste", setting)
    return setting, wire_value(setting, value)


def with_wire_names(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Return a request's fields, with the names and values that servers don't know in English translated."""
    wire = {name: fields[english] for english, name in _UNKNOWN_TO_SERVERS.items() if english in fields} | {
        **fields
    }
    setting = str(wire_value("ajuste", fields.get("ajuste") or fields.get("setting")))
    tables = _TABLE_BY_ALIAS | {"valor": setting, "value": setting}
    return {name: wire_value(tables.get(name, name), value) for name, value in wire.items()}


def with_english_names(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of a reply or a post, with the English names added at every depth."""
    result = dict(fields)
    for name, raw in fields.items():
        if isinstance(raw, dict):
            if name in _TRANSLATED_OBJECTS:
                result[name] = with_english_names(raw)
            elif name == "settings":
                result[name] = english_settings(raw)
        elif isinstance(raw, list | tuple) and raw and isinstance(raw[0], dict):
            result[name] = list(map(with_english_names, raw))
        if name in FIELDS:
            result.setdefault(FIELDS[name], _english_value(name, result[name]))
    return result


def english_settings(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return settings with each repeated in English."""
    english = {SETTINGS.get(name, name): _english_value(name, value) for name, value in settings.items()}
    if "token" in english:
        english["token"] = {
            id_: {_TOKEN_FIELDS.get(name, name): value for name, value in token.items()}
            for id_, token in english["token"].items()
        }
    if "log" in english:
        english["log"] = list(map(_english_audit_entry, english["log"]))
    return {**settings, **english}


def _english_audit_entry(entry: Mapping[str, Any]) -> dict[str, Any]:
    setting = entry["ajuste"]
    value = _english_value("politica" if setting == "configurar" else setting, entry["valor"])
    english = {"setting": SETTINGS.get(setting, setting), "channel": entry["canal"], "which": entry["qual"]}
    return {**entry, **english, "value": value}


def english_export_entry(entry: Mapping[str, Any]) -> dict[str, Any]:
    """Return an entry of a personal export with the English names of settings and values."""
    tables = {"setting": "ajuste", "action": "ajuste", "value": entry["setting"]}
    return {label: _english_value(tables.get(label, ""), value) for label, value in entry.items()}
