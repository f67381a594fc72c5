"""Describes commands to operators, without their texts and values.

A kind is named after the constant that declares it: ``CAST_VOTE`` is ``cast-vote``. The command ``set`` does
many jobs, so its name includes the setting, as in ``set:topico``.
"""

import inspect
from collections.abc import Container
from functools import cache
from typing import NamedTuple

from bulletin.core.board import handlers, state_machine  # noqa: F401 - the latter imports all handlers
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.command_rules import CommandRule, decode_payload
from bulletin.core.board.commands import decode
from bulletin.core.board.handlers.anonymous_posts import POST_ANONYMOUSLY
from bulletin.core.board.setting_rules import Key
from bulletin.core.board.settings import RULES


class CommandSummary(NamedTuple):
    """A command's kind, its sender, and the channel, user or post that it concerns."""

    kind: str
    user: str
    target: str


@cache
def kind_names() -> dict[int, str]:
    return {
        rule.kind: name.lower().replace("_", "-")
        for _, module in inspect.getmembers(handlers, inspect.ismodule)
        for name, rule in vars(module).items()
        if isinstance(rule, CommandRule) and not name.startswith("_")
    }


def is_kind_name(name: str) -> bool:
    kind, _, setting = name.partition(":")
    return name in kind_names().values() or (kind == "set" and setting in RULES)


def summarise_command(encoded: bytes) -> CommandSummary:
    kind = "unknown"
    try:
        command = decode(encoded)
        kind = kind_names().get(command.kind, kind)
        payload = decode_payload(command)
    except Exception:  # noqa: BLE001 - the decoder may have the very bug that is being reported
        return CommandSummary(kind, "", "")
    if isinstance(payload, SettingChange):
        is_name = payload.setting in RULES and RULES[payload.setting].key in {Key.USER, Key.CHANNEL}
        target = f"{payload.subject} {payload.which}" if is_name else payload.subject
        return CommandSummary(f"{kind}:{payload.setting}", command.user, target.strip())
    seq = getattr(payload, "seq", None)
    user = "" if command.kind == POST_ANONYMOUSLY.kind else command.user
    return CommandSummary(kind, user, f"{command.target} #{seq}" if seq else command.target)


def is_of_kind(encoded: bytes, names: Container[str]) -> bool:
    kind = summarise_command(encoded).kind
    return kind in names or kind.partition(":")[0] in names
