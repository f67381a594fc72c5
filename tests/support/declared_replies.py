"""Checks events and the reply of ``settings`` against their declarations.

mypy checks the code that builds them, but not what is merged in. So the in-memory board checks every reply.
"""

from functools import cache
from typing import Annotated, Any, Literal, Union, get_args, get_origin, is_typeddict

from bulletin.core.operations.events import Event
from bulletin.core.operations.settings_replies import AccountSettings, ChannelSettings
from bulletin.core.wire.fields import fields_of
from bulletin.core.wire.publications import Published
from tools.event_types import declared_keys, stored_keys

_EVENTS = {name: cls for cls in get_args(Event) for name in get_args(declared_keys(cls)["event"])}
_ADDRESS_OF_POST = {"type", "topic", "user", "channel", "canal", "src", "from", "dst", "receptor", "to"}


@cache
def _keys(cls: Any) -> dict[str, Any]:
    if is_typeddict(cls):
        return declared_keys(cls)
    names = {name for _, field in fields_of(cls) for name in field.names}
    return dict.fromkeys(names | (_ADDRESS_OF_POST if cls is Published else set()), Any)


def _check_map(value: dict[str, Any], classes: tuple[Any, ...], path: str) -> None:
    keys = dict.fromkeys(stored_keys(classes[0]), Any)  # Not cached, since tests declare settings.
    keys |= {key: kind for cls in classes for key, kind in _keys(cls).items()}
    names = " or ".join(cls.__name__ for cls in classes)
    assert value.keys() <= keys.keys(), f"{path} has {sorted(value.keys() - keys)}. Declare that in {names}."
    required = getattr(classes[0], "__required_keys__", set())
    assert required <= value.keys(), (
        f"{path} lacks {sorted(required - value.keys())}, which {names} requires."
    )
    for key, each in value.items():
        _check(each, keys[key], f"{path}.{key}")


def _check(value: Any, kind: Any, path: str) -> None:
    if kind is Any:
        return
    origin, arguments = get_origin(kind), get_args(kind)
    if origin is Annotated and isinstance(arguments[1], str):
        _check(value, arguments[0], path)
    elif origin is Annotated or is_typeddict(kind):
        _check_map(value, arguments[1:] or (kind,), path)
    elif origin in (dict, list, tuple):
        assert isinstance(value, dict if origin is dict else list), f"{path} is {value!r}, not {kind}."
        for each in value.values() if origin is dict else value:
            _check(each, arguments[-1], path + "[]")
    elif origin is not Literal:
        types = arguments if origin is Union else (kind,)
        is_number = type(value) is int and float in types
        assert type(value) in types or is_number, f"{path} is {value!r}, not {kind}."


def check_reply(data: dict[str, Any]) -> None:
    """Check the fields of any reply, as msgpack decodes them.

    :raises AssertionError: an event or the settings have an undeclared key, or a value of another type.
    """
    if isinstance(shown := data.get("ajustes"), dict):
        _check_map(shown, (ChannelSettings if "fixados" in shown else AccountSettings,), "settings")
    for delivery in data.get("deliveries", ()):
        for event in delivery["events"]:
            assert event["event"] in _EVENTS, f"Declare the event {event['event']!r}, and add it to Event."
            _check_map(event, (_EVENTS[event["event"]],), event["event"])
