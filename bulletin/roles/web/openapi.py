"""Serves ``/api/openapi.json``, which is generated from the table of operations."""

from functools import cache
from typing import Final

from bulletin.client.operation_descriptions import public_operations, summary_of
from bulletin.core.board.text.validation import operation_id
from bulletin.core.codec import pack_json
from bulletin.core.operations.bots import ListUpdates
from bulletin.core.operations.table import Operation, Write
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.fields import Field
from bulletin.roles.web.compression import compressed
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.json_schemas import (
    STRING,
    Json,
    Schemas,
    choice_of,
    object_schema,
    text_constraints,
)
from bulletin.runtime.version import version

_INTEGER: Final[Json] = {"type": "integer"}
_BYTES: Final[Json] = STRING | {"format": "binary"}
_EVENTS: Final[Json] = {"text/event-stream": {"schema": STRING}}
_REQUEST_ID: Final[Json] = (
    STRING
    | text_constraints(Field("id", operation_id))
    | {"description": "makes a retry take effect once; unique for the user."}
)

_ERROR: Final = object_schema(
    {
        "error": choice_of("erro"),
        "message": STRING | {"description": "for people, in the language of `Accept-Language`."},
        "definite": {"type": "boolean", "description": "whether the request certainly had no effect."},
        "retry_after": {"type": "number", "description": "retry with the same `id` after so many seconds."},
        "field": STRING,
        "reason": choice_of("motivo"),
        "subject": choice_of("sobre"),
        "fits": _INTEGER | {"description": "how many characters of an overlong value fit."},
        "similar": STRING | {"description": "the existing name that was probably meant."},
    },
    *("error", "message", "definite"),
)


def _json(schema: Json) -> Json:
    return {"application/json": {"schema": schema}}


def _parameters(place: str, schema: Json) -> list[Json]:
    return [
        {"name": name, "in": place, "required": name in schema.get("required", ()), "schema": each}
        for name, each in schema["properties"].items()
    ]


def _method(name: str, summary: str, content: Json, **request: object) -> Json:
    refused = {"description": "Refused.", "content": _json({"$ref": "#/components/schemas/Error"})}
    responses = {"200": {"description": "Done.", "content": content}, "4XX": refused, "5XX": refused}
    return {"operationId": name, "summary": summary, **request, "responses": responses}


def _describe(operation: Operation, schemas: Schemas) -> Json:
    name, summary = operation.name_in(Dialect.SERVICE), summary_of(operation)
    fields = schemas.of_request(operation.request, operation.fields)
    content = _json(schemas.of_type(operation.result))
    if operation.request is ListUpdates:
        summary += " With `Accept: text/event-stream`, the response is a stream of server-sent events."
    if issubclass(operation.request, Write):
        fields["properties"]["id"] = _REQUEST_ID
    body = {"required": "required" in fields, "content": _json(fields)}
    if not operation.safe:
        return {"post": _method(name, summary, content, requestBody=body)}
    return {
        "get": _method(name, summary, content, parameters=_parameters("query", fields)),
        "post": _method(f"{name}_by_post", summary, content, requestBody=body),
    }


def _other_paths() -> Json:
    def strings(place: str, *names: str) -> list[Json]:
        required = names if place == "path" else ()
        return _parameters(place, object_schema(dict.fromkeys(names, STRING), *required))

    stored = object_schema(
        {"id": STRING, "name": STRING, "size": _INTEGER, "seq": _INTEGER}, "id", "name", "size"
    )
    put_file = _method(
        "put_file",
        "Upload a file, and post it if a channel is named.",
        _json(stored),
        parameters=[
            *strings("path", "name"),
            *strings("query", "user", "channel", "message", "description"),
            *_parameters("query", object_schema({"reply": _INTEGER})),
        ],
        requestBody={"content": {"application/octet-stream": {"schema": _BYTES}}},
    )
    get_file = _method(
        "get_file",
        "Download a file. With `size` 128 or 960, get a preview if the file has one.",
        {"*/*": {"schema": _BYTES}},
        parameters=[*strings("path", "id", "name"), *strings("query", "size")],
    )
    events = _method("events", "Stream live events.", _EVENTS, parameters=strings("query", "user", "channel"))
    cluster = _method("cluster", "Get the state of the servers.", _json({"type": "object"}))
    return {
        "/api/files/{name}": {"put": put_file},
        "/api/file/{id}/{name}": {"get": get_file},
        "/api/events": {"get": events},
        "/api/cluster": {"get": cluster, "post": cluster | {"operationId": "cluster_by_post"}},
    }


def describe_api() -> Json:
    schemas = Schemas()
    paths = {
        f"/api/{each.name_in(Dialect.SERVICE)}": _describe(each, schemas) for each in public_operations()
    }
    description = (
        "With a token, `user` is needed only to log in, or to name an inbox. "
        "Responses also have the wire protocol's Portuguese names, which this "
        "description leaves out."
    )
    return {
        "openapi": "3.1.0",
        "info": {"title": "BulletInBoard", "version": version(), "description": description},
        "servers": [{"url": ".."}],  # relative to this document, because the board may be under a path
        "security": [{"token": []}, {}],
        "paths": paths | _other_paths(),
        "components": {
            "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}},
            "schemas": schemas.components | {"Error": _ERROR},
        },
    }


@cache
def _document() -> HttpResponse:
    return HttpResponse(200, pack_json(describe_api()) + b"\n")


async def serve_openapi(request: StreamingRequest) -> HttpResponse:
    return compressed(request, _document())
