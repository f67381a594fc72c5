"""The ``api`` command, which sends any operation of the table and prints the reply as JSON."""

import json
import re
import sys
from collections.abc import Sequence
from contextlib import nullcontext
from enum import Enum
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, get_args, get_origin

from bulletin.cli.parser import Argument, command
from bulletin.cli.plaintext import PlaintextGuard
from bulletin.client.api import Board
from bulletin.client.calls import find_operation, is_required
from bulletin.client.operation_descriptions import documentation, public_operations, summary_of, wire_type
from bulletin.client.plain_fields import convert_form
from bulletin.core.board.settings import RULES
from bulletin.core.codec import unpack_json
from bulletin.core.errors import N_, Refusal
from bulletin.core.limits import ITEMS_MAX, NESTING_MAX, REQUEST_BYTES_MAX
from bulletin.core.operations.english import CHOICES, SETTINGS, VALUES
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import Operation, Write
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.fields import Field
from bulletin.i18n import Language
from bulletin.runtime.errors import UsageError
from bulletin.runtime.help_text import format_columns, wrap_paragraph
from bulletin.runtime.text_input import decode, stdin_closed_error
from bulletin.transport.endpoints import quote_input

if TYPE_CHECKING:
    from bulletin.cli.command_runner import CommandRunner

_ASSIGNMENT: Final = re.compile(r"([\w-]+)(=|:=|@)(.*)", re.DOTALL)
"""Matches ``FIELD=VALUE``, ``FIELD:=JSON`` and ``FIELD@FILE``.

Only the first separator says how to read the value. So a text such as ``@ana`` in ``message=@ana`` can't make
the command read a file.
"""

_TYPE_NAMES: Final[dict[object, str]] = {
    str: "TEXT", str | bytes: "TEXT", int: "NUMBER", float: "NUMBER", bool: "true|false"
}  # fmt: skip


def _explain(name: str, language: Language) -> list[str]:
    """Return the help of an operation. What comes from docstrings is in English."""
    operation = find_operation(name)
    texts = documentation(operation.request, operation.fields)[1]
    if operation is SetSetting.operation:
        settings = sorted(SETTINGS.get(name, name) for name, rule in RULES.items() if rule.is_settable)
        texts["what"] = language.translate(N_("one of {names}."), names=", ".join(settings))
        texts["value"] = language.translate(N_("the new value. value:=null removes the setting."))
    rows = [
        (
            _field_usage(operation, attribute, field),
            ("required. " if is_required(field) else "optional. ") + texts.get(attribute, ""),
        )
        for attribute, field in operation.fields
    ]
    if issubclass(operation.request, Write):
        rows.append(("id=TEXT", "optional. " + language.translate(N_("makes the request safe to repeat."))))
    return [*wrap_paragraph(summary_of(operation)), "", *format_columns(rows)]


def _field_usage(operation: Operation, attribute: str, field: Field) -> str:
    name, kind = field.english, wire_type(operation.request, attribute, field)
    is_list = get_origin(kind) is tuple
    item = get_args(kind)[0] if is_list else kind
    if field.name == "ajuste":
        value = "TEXT"  # The settings are too many for this column.
    elif field.name in CHOICES:
        value = "|".join(dict.fromkeys(VALUES[field.name].values()))
    elif isinstance(item, type) and issubclass(item, Enum):
        value = "|".join(each.value for each in item)
    elif field.name == "valor":
        value = "VALUE"
    elif item in _TYPE_NAMES:
        value = _TYPE_NAMES[item]
    else:
        return f"{name}:=JSON"
    return f"{name}={value}" + ("…" if is_list else "")


@command(
    "api",
    N_(
        "Sends any operation to the board, and prints the reply as JSON. Without OPERATION, it lists the "
        "operations, and 'api OPERATION --help' lists the fields of one. FIELD=VALUE gets the field's type; "
        "repeat it for a list. FIELD:=JSON gives a value as JSON. FIELD@FILE reads a text from a file, and "
        "FIELD@- from standard input, which keeps a secret off the command line. Nothing asks for confirmation."
    ),
    Argument(N_("OPERATION"), "operation", optional=True),
    Argument(N_("FIELD=VALUE"), "assignments", optional=True, many=True),
    explain=_explain,
)
async def api(client: CommandRunner, operation: str | None, assignments: Sequence[str]) -> None:
    if operation is None:
        _list_operations(client)
        return
    declared, fields = find_operation(operation).fields, _read_fields(operation, assignments)
    if any(each.required and each.name == "user" and not fields.keys() & each.names for _, each in declared):
        client.options.require_user()
    has_password = any("password" in each.english and fields.keys() & each.names for _, each in declared)
    # The runner's `Board` leaves ``SPACE/TITLE`` to the runner, which can't tell which of an operation's
    # fields are channels. So this command needs a `Board` that resolves such paths itself.
    board = Board(client.link, client.board.user, careful=not client.options["exact"])
    guard = PlaintextGuard(client, client.show, client.ask_yes_or_no)
    if has_password:
        await guard.require_consent()
    with guard.sending_password() if has_password else nullcontext():
        reply = await board.api(operation, **fields)
    client.show.console.print_line(json.dumps(reply, indent=None if client.show.json else 2))


def _list_operations(client: CommandRunner) -> None:
    rows = []
    for each in public_operations():
        name, summary = each.name_in(Dialect.SERVICE), summary_of(each)
        rows.append((name, summary))
        client.show.record(
            operation=name,
            summary=summary,
            fields=[field.english for _, field in each.fields],
            required=[field.english for _, field in each.fields if is_required(field)],
        )
    for line in format_columns(rows):
        client.show.line(line)


def _read_fields(operation: str, assignments: Sequence[str]) -> dict[str, Any]:
    texts, from_json, names = [], {}, []
    for position, assignment in enumerate(assignments, 1):
        if not (match := _ASSIGNMENT.fullmatch(assignment)):  # It is not echoed, since it may be a secret.
            message = N_("field {position} must have the form FIELD=VALUE, FIELD:=JSON or FIELD@FILE")
            raise UsageError(message, position=position)
        name, separator, text = match.groups()
        names.append(name)
        if separator == ":=":
            from_json[name] = _parse_json(name, text)
        else:
            texts.append((name, _read_file(name, text) if separator == "@" else text))
    fields = convert_form(operation, texts)
    for name in names:
        if names.count(name) > 1 and (name in from_json or not isinstance(fields[name], list)):
            raise UsageError(N_("the field {field} takes only one value"), field=name)
    return fields | from_json


def _parse_json(name: str, text: str) -> Any:
    try:
        return unpack_json(
            text.encode(), bytes_max=REQUEST_BYTES_MAX, nesting_max=NESTING_MAX, items_max=ITEMS_MAX
        )
    except Refusal:
        raise UsageError(N_("the field {field} is not valid JSON. For a text, use ="), field=name) from None


def _read_file(name: str, path: str) -> str:
    """Return the text of a file or of standard input, without its final line break."""
    if path == "-" and sys.stdin is None:
        raise stdin_closed_error()
    try:
        with nullcontext(sys.stdin.buffer) if path == "-" else Path(path).open("rb") as file:
            data = file.read(REQUEST_BYTES_MAX + 1)
        text = decode(data).removesuffix("\n")
    except (OSError, UnicodeDecodeError) as error:
        why = error.strerror if isinstance(error, OSError) else error.reason
        raise UsageError(N_("cannot read {path} as text: {why}"), path=quote_input(path), why=why) from None
    if len(data) > REQUEST_BYTES_MAX:
        raise UsageError(N_("the field {field} is larger than a request may be"), field=name)
    if not text:  # An empty value would remove a setting, and a second read of standard input is empty.
        raise UsageError(N_("the file for the field {field} is empty"), field=name)
    return text
