"""The reference of `Board` and of a post's fields, from their signatures and docstrings."""

import inspect
import re
from collections.abc import Callable, Iterator
from typing import get_type_hints

import attrs

from bulletin.client import (
    Board,
    NewLink,
    Published,
    Report,
    SeenBy,
    Space,
    SpaceEntered,
    SpaceMembers,
    connect,
    run,
)
from bulletin.core.board.model import Post
from tools.reference.markdown import code, page, table

INTERNAL_METHODS = {"heard", "learn"}
RESULT_TYPES = (NewLink, Report, SeenBy, Space, SpaceEntered, SpaceMembers)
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


def post_rows() -> Iterator[tuple[str, str, str]]:
    meanings = parse_docstring(Post)[1] | parse_docstring(Published)[1]
    types = get_type_hints(Published)
    for name in attrs.fields_dict(Published):
        assert name in meanings, f"add ':param {name}:' to the docstring of Published"
        yield code(name), code(type_name(types[name])), meanings[name]
    for name, member in inspect.getmembers(Published, lambda member: isinstance(member, property)):
        meaning, result = parse_docstring(member)[0], get_type_hints(member.fget)["return"]
        yield code(name), code(type_name(result)), meaning[:1].lower() + meaning[1:]


def result_sections() -> Iterator[str]:
    for result in RESULT_TYPES:
        (description, meanings), types = parse_docstring(result), get_type_hints(result)
        rows = (
            (code(name), code(type_name(types[name])), meanings.get(name, ""))
            for name in attrs.fields_dict(result)
        )
        yield from (f"### Type {result.__name__}", description, table(("field", "type", "meaning"), rows))


def render() -> str:
    return page(
        "# Python reference",
        "[Python API](../using/python-api.md) has examples and the exceptions. "
        "Import every name from `bulletin.client`.",
        "## A post",
        "Posts have the type `Published`.",
        table(("field", "type", "meaning"), post_rows()),
        "## connect",
        *description_blocks(connect),
        "## run",
        *description_blocks(run),
        "## Board",
        *method_sections(),
        "## Results",
        *result_sections(),
    )
