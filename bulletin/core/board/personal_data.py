"""Finds a user's values of all settings from their `Personal` declarations, for export and erasure."""

from collections.abc import Iterator, Set as AbstractSet
from heapq import nsmallest
from typing import Any

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.model import split_post_key
from bulletin.core.board.setting_rules import Key, Personal, Place, Scope
from bulletin.core.board.settings import DECLARED, REACTION, RULES, AnySetting
from bulletin.core.board.text.validation import ERASED_NAME

Address = tuple[AnySetting, str, str]
"""The setting, subject and key of a value. A named tuple would make scans several times as slow."""


def values_naming(
    settings: BoardSettings, setting: AnySetting, place: Place | str, users: AbstractSet[str]
) -> Iterator[Address]:
    """Yield the values of a setting that have one of these users at ``place``, in no fixed order."""
    subjects = settings.by_subject(setting).items()
    if place is Place.SUBJECT:
        found = ((user, which) for user in users for which in settings.get_all(setting, user))
    elif place is Place.KEY:
        found = ((subject, user) for user in users for subject, values in subjects if user in values)
    elif setting == REACTION:  # too many to scan
        found = (each for user in users for each in settings.reactions.of_user(user))
    elif place is Place.KEY_SUFFIX:
        found = (
            (subject, which)
            for subject, values in subjects
            for which in values
            if not users.isdisjoint(which.partition(" ")[2].split("\n"))
        )
    else:
        found = (
            (subject, which)
            for subject, values in subjects
            for which, value in values.items()
            if _user_at(place, subject, which, value) in users
        )
    return ((setting, subject, which) for subject, which in found)


def _user_at(place: Place | str, subject: str, which: str, value: Any) -> Any:
    if isinstance(place, str):
        return getattr(value, place)
    if place is Place.KEY_SUFFIX:
        return which.partition(" ")[2]
    return subject if place is Place.SUBJECT else which if place is Place.KEY else value


def exported_values(
    settings: BoardSettings, users: AbstractSet[str], after: tuple[str, str, str], limit: int
) -> list[tuple[Address, dict[str, Any]]]:
    """Return the next entries of these users' export, in order of address. An empty result marks the end.

    All are of one setting, so that a call doesn't scan the following ones in vain.
    """
    for setting in sorted(name for name, _ in DECLARED if name >= after[0]):
        found: dict[Address, Personal] = {}
        for personal in RULES[setting].personal_data:
            if personal.export is not False:
                addresses = values_naming(settings, setting, personal.place, users)
                found |= dict.fromkeys(
                    nsmallest(limit, (each for each in addresses if each > after)), personal
                )
        if found:
            return [(each, _export_entry(settings, each, found[each])) for each in sorted(found)[:limit]]
    return []


def _export_entry(settings: BoardSettings, address: Address, personal: Personal) -> dict[str, Any]:
    setting, subject, which = address
    value = settings.get(*address)
    user = _user_at(personal.place, subject, which, value)
    entry = {"setting": setting, "user": user}
    for label, part in _describe_address(address, personal):
        entry[label] = ERASED_NAME if settings.users.is_erased(part) else part
    if not isinstance(personal.export, bool):
        return entry | {label: getattr(value, field) for field, label in personal.export.items()}
    return entry | {"value": value}


def _describe_address(address: Address, personal: Personal) -> Iterator[tuple[str, Any]]:
    """Yield a label for each part of the subject and the key that says what the value applies to."""
    setting, subject, which = address
    rule = RULES[setting]
    if rule.scope is Scope.POST or rule.key is Key.POST:
        stream, seq = split_post_key(subject if rule.scope is Scope.POST else which)
        yield from (("conversation", stream), ("seq", seq))
    elif rule.of_channel and subject:
        yield "channel", subject
    if rule.key is Key.CHANNEL:
        yield "channel", which
    elif rule.key is Key.SEQ:
        yield "seq", int(which)
    elif rule.key is Key.USER and personal.place is not Place.KEY:
        yield "person", which
    elif personal.key_label:
        yield personal.key_label, which.partition(" ")[0] if personal.place is Place.KEY_SUFFIX else which
