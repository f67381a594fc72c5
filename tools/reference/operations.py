"""The reference of the protocol's operations."""

from bulletin.client.operation_descriptions import public_operations, summary_of
from bulletin.core.operations.english import FIELDS, SETTINGS, VALUES
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.wire.fields import fields_of

TEMPLATE = """\
# Operations

Required fields are **bold**. With a token, `user` is needed only to log in, for `hook`, and to name an inbox.
Every write also takes [`id`](protocol.md#retries-and-idempotency), and every read
[`leitura`](protocol.md#read-consistency). The [protocol](protocol.md) has the rules of each operation, and \
a board's `/api/openapi.json` the types.

## Over HTTP

| request | what it does | fields | response |
|---|---|---|---|
{http}

## Over ZeroMQ

The first name of an operation is that of the native envelope, and the second that of the service envelope. \
Every name works in both, and over HTTP.
A request may use any name of a field, and a reply has them all. The operations for imports are \
[internal](protocol.md#imported-posts).

| operation | fields | reply |
|---|---|---|
{wire}

## English names

HTTP and Python accept and return these next to the wire's names, with English values. [Errors](errors.md) have their own page.

| kind | wire = English |
|---|---|
{english}
"""


def listed(schema, names_of, *, is_request=False):
    cells = [
        ("**{}**" if is_request and field.required else "{}").format(
            " = ".join(f"`{n}`" for n in names_of(field))
        )
        for _, field in schema
        if field.name != "leitura"
    ]
    return ", ".join(cells)


def row(operation, names_of, *first):
    cells = listed(operation.fields, names_of, is_request=True), listed(fields_of(operation.result), names_of)
    return f"| {' | '.join((*first, *cells))} |"


def render():
    http = (
        row(
            each,
            lambda field: [field.english],
            f"`{'GET' if each.safe else 'POST'} /api/{each.names[1]}`",
            summary_of(each),
        )
        for each in public_operations()
    )
    wire = (
        row(each, lambda field: field.names, ", ".join(f"`{name}`" for name in each.names))
        for each in sorted(set(OPERATIONS_BY_NAME.values()), key=lambda each: each.names[1])
    )
    tables = {"fields": FIELDS, "settings": SETTINGS}
    listed_elsewhere = {"ajuste", "campo", "erro", "motivo"}
    tables |= {f"values of `{name}`": VALUES[name] for name in VALUES if name not in listed_elsewhere}
    english = (
        f"| {kind} | {', '.join(f'`{old}` = `{new}`' for old, new in sorted(names.items()) if old != new)} |"
        for kind, names in tables.items()
    )
    return TEMPLATE.format(http="\n".join(http), wire="\n".join(wire), english="\n".join(english))
