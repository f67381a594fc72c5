"""The reference of `Board` and of a post's fields, from their signatures and docstrings."""

import inspect
import re
from collections.abc import Callable, Iterator
from enum import Enum
from typing import get_type_hints

import attrs

from bulletin import client
from bulletin.client import Board, Published, connect, run
from bulletin.core.board.model import Post
from tools.reference.markdown import code, page, table

INTERNAL_METHODS = {"heard", "learn"}
DESCRIBED_ELSEWHERE = (Published, client.Code, client.Reason)
DOCSTRING_FIELD = re.compile(r"^:(?:param )?([^:`\n]+): ", re.MULTILINE)


def parse_docstring(documented: object) -> tuple[str, dict[str, str]]:
    """Return a docstring's description and its fields, such as parameters, as Markdown."""
    text = re.sub(r":\w+:`(?:~[\w.]+\.)?", "`", inspect.getdoc(documented) or "")
    text = text.replace("``", "`").replace("\n::\n\n", "\n").replace("::\n", ":\n")
    description, *fields = DOCSTRING_FIELD.split(text)
    return description.strip(), dict(zip(fields[::2], fields[1::2], strict=True))


def type_name(annotation: object) -> str:
    """Format a type without module names."""
    text = annotation if isinstance(annotation, str) else inspect.formatannotation(annotation)
    return re.sub(r"~|\b(?:\w+\.)+(?=\w)", "", text)


def call_syntax(name: str, function: Callable) -> str:
    signature = inspect.signature(function)
    parameters = [
        each.replace(annotation=each.empty) for each in signature.parameters.values() if each.name != "self"
    ]
    call = name + re.sub(r"<(?:function|object) .*? at \w+>", "…", str(inspect.Signature(parameters)))
    if inspect.iscoroutinefunction(function):
        call = f"await {call}"
    result = signature.return_annotation
    return code(call) if result is None else f"{code(call)} → {code(type_name(result))}"


def description_blocks(function: Callable) -> Iterator[str]:
    description, fields = parse_docstring(function)
    yield description
    yield "\n".join(
        "- " + re.sub(r"\S+$", r"`\g<0>`", name) + ": " + " ".join(text.split())
        for name, text in fields.items()
    )


def method_sections() -> Iterator[str]:
    for name, method in inspect.getmembers(Board, inspect.isfunction):
        if not name.startswith("_") and name not in INTERNAL_METHODS:
            yield f"### {name}"
            yield call_syntax(f"board.{name}", method)
            yield from description_blocks(method)


def field_meanings(result: type) -> dict[str, str]:
    """Return the descriptions of a type's fields, including the inherited ones."""
    return {name: text for base in result.__mro__[::-1] for name, text in parse_docstring(base)[1].items()}


def field_table(result: type, meanings: dict[str, str]) -> str:
    """Return a table of a type's public fields and properties, or nothing if it has none."""
    types = get_type_hints(result)
    rows = [(name, types[name], meanings.get(name, "")) for name in attrs.fields_dict(result)]
    for name, member in inspect.getmembers(result, lambda member: isinstance(member, property)):
        meaning = parse_docstring(member)[0]
        rows.append((name, get_type_hints(member.fget)["return"], meaning[:1].lower() + meaning[1:]))
    public = [(code(name), code(type_name(type_)), text) for name, type_, text in rows if name[0] != "_"]
    return table(("field", "type", "meaning"), public) if public else ""


def post_table() -> str:
    meanings = parse_docstring(Post)[1] | parse_docstring(Published)[1]
    for name in attrs.fields_dict(Published):
        assert name in meanings, f"add ':param {name}:' to the docstring of Published"
    return field_table(Published, meanings)


def result_sections() -> Iterator[str]:
    """Describe each data class and enumeration that `bulletin.client` exports."""
    for name in sorted(client.__all__):
        result = getattr(client, name)
        if not inspect.isclass(result) or result in DESCRIBED_ELSEWHERE:
            continue
        description = parse_docstring(result)[0] if result.__doc__ else ""
        if attrs.has(result):
            yield from (f"### Type {name}", description, field_table(result, field_meanings(result)))
        elif issubclass(result, Enum):
            members = ", ".join(code(member.name) for member in result)
            yield from (f"### Type {name}", description, f"Its members are {members}.")


def render() -> str:
    return page(
        "# Python reference",
        "[Python API](../using/python-api.md) has examples and the exceptions. "
        "Import every name from `bulletin.client`.",
        "## A post",
        "Posts have the type `Published`.",
        post_table(),
        "## connect",
        *description_blocks(connect),
        "## run",
        *description_blocks(run),
        "## Board",
        *method_sections(),
        "## Results",
        "[Errors](errors.md) lists the values of `Code` and `Reason`.",
        *result_sections(),
    )
