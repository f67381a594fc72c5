"""Translates between plain dictionaries and the requests and replies of `Board.api`."""

import json
import re
from collections.abc import Iterable, Mapping
from typing import Any, Final

import attrs

from bulletin.client.connection import Refused
from bulletin.client.operation_descriptions import public_operations
from bulletin.client.plain_fields import read_operation
from bulletin.client.suggestions import closest_match
from bulletin.core.codec import pack_json
from bulletin.core.errors import N_, Reason, Refusal
from bulletin.core.operations.english import with_english_names, with_wire_names
from bulletin.core.operations.replies import Reply, fields_of_result
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import OPERATIONS_BY_NAME, Operation, Query, Write
from bulletin.core.wire.envelope import Dialect, Header
from bulletin.core.wire.fields import Field
from bulletin.runtime.errors import UsageError
from bulletin.transport.endpoints import quote_input

_USER_FIELDS: Final = frozenset({"user", "src", "from"})


@attrs.frozen
class Call:
    """A request that was read from plain fields.

    :param header: has the request's id, if the caller chose one.
    """

    request: Write | Query
    header: Header

    def reply_fields(self, reply: Reply) -> dict[str, Any]:
        """Return what a client of the HTTP API would get."""
        fields: dict[str, Any] = json.loads(
            pack_json(with_english_names(fields_of_result(self.header, reply)))
        )
        return fields


def find_operation(name: str) -> Operation:
    """Return a public operation by any of its names.

    :raises UsageError: there is none.
    """
    operations = public_operations()
    if OPERATIONS_BY_NAME.get(name) in operations:
        return OPERATIONS_BY_NAME[name]
    # The word may be a misplaced FIELD=VALUE. The message must not repeat the value, which may be a secret.
    name = re.split("[=:@]", name)[0]
    near = closest_match(name, (each.name_in(Dialect.SERVICE) for each in operations))
    if near is None:
        message = N_("unknown operation {name}. The command 'api' lists the operations")
    else:
        message = N_("unknown operation {name}. Did you mean {near}?")
    raise UsageError(message, name=quote_input(name), near=near)


def is_required(field: Field) -> bool:
    """Return whether the caller of `read_call` must give a field.

    ``user`` is not required, because the login supplies it. A setting's ``value`` is, because leaving it out
    would remove the setting.
    """
    return (field.required and field.name != "user") or field.name == "valor"


def read_call(name: str, fields: Mapping[str, Any], *, user: str, token: str | None, careful: bool) -> Call:
    """Build a request. Unlike the servers, refuse a field that has no effect, since it is probably a mistake.

    :param user: the default for the field ``user``.
    :param careful: the default for the field ``careful``.
    :raises UsageError: the operation or a field is unknown, or a field would have no effect.
    :raises Refused: a field is missing or invalid.
    """
    operation = find_operation(name)
    name = operation.name_in(Dialect.SERVICE)
    _check_names(name, operation, fields)
    defaults = {"careful": careful} | ({} if _USER_FIELDS & fields.keys() else {"user": user})
    # The validators expect what JSON has, and so no tuples.
    given = {key: list(each) if isinstance(each, tuple) else each for key, each in fields.items()}
    incoming, ignored = read_operation(name, with_wire_names(defaults | given), token)
    if isinstance(request := incoming.request, Refusal):
        if request.reason is Reason.MISSING:  # Other refusals name the field as the caller did.
            english = {field.name: field.english for _, field in operation.fields}
            request = attrs.evolve(request, field=english.get(request.field or "", request.field))
        raise Refused(request)
    if ignored:
        raise UsageError(N_("the field {field} would have no effect in this request"), field=min(ignored))
    _check_omissions(operation, fields)
    return Call(request, incoming.header)


def _check_names(name: str, operation: Operation, given: Iterable[str]) -> None:
    known = {each for _, field in operation.fields for each in field.names}
    shown = [field.english for _, field in operation.fields]
    if issubclass(operation.request, Write):
        shown.append("id")
    if unknown := set(given) - known - set(shown):
        message = N_("the operation {operation} has no field {field}. Its fields are: {fields}")
        raise UsageError(message, operation=name, field=quote_input(min(unknown)), fields=", ".join(shown))


def _check_omissions(operation: Operation, given: Mapping[str, Any]) -> None:
    """Refuse an empty field or a missing value, which may come from an unset variable or a forgotten word.

    The servers would use the default instead. That could, for example, make a private channel public.
    """
    if operation is SetSetting.operation and all(given.get(name, "") == "" for name in ("valor", "value")):
        raise UsageError(N_("the setting needs a value. To remove it, give value:=null, or None in Python"))
    # Servers read an empty text like an omitted field. They check the required ones themselves.
    required = {name for _, field in operation.fields if is_required(field) for name in field.names}
    if empty := {name for name, each in given.items() if each == ""} - required:
        raise UsageError(N_("the field {field} is empty. Give it a value, or leave it out"), field=min(empty))
