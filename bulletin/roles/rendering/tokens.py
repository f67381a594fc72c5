"""Classifies the tokens of code. The result has no text, so highlighting cannot change what a post says."""

from itertools import groupby
from typing import Final

from pygments.lexers import find_lexer_class_by_name, find_lexer_class_for_filename
from pygments.token import Token
from pygments.util import ClassNotFound

_CLASSES: Final = {
    "keyword": (Token.Keyword, Token.Operator.Word, Token.Comment.Preproc, Token.Name.Tag),
    "string": (Token.String, Token.Comment.PreprocFile, Token.Generic.Inserted),
    "comment": (Token.Comment, Token.Generic.Prompt),
    "number": (Token.Number, Token.Name.Constant, Token.Name.Attribute),
    "name": (
        Token.Name.Function,
        Token.Name.Class,
        Token.Name.Builtin,
        Token.Name.Decorator,
        Token.Generic.Subheading,
        Token.Generic.Heading,
    ),
    "error": (Token.Generic.Deleted, Token.Generic.Error, Token.Name.Exception),
}
"""The token types of each class. The first match wins."""


def _class_of(token: tuple[int, tuple[str, ...], str]) -> str:
    return next((name for name, types in _CLASSES.items() if any(token[1] in each for each in types)), "")


def highlight(language: str, code: str) -> list[tuple[int, str]] | None:
    """Return each token's length in UTF-16 units and its class, or None if the language is unknown."""
    try:
        lexer = find_lexer_class_by_name(language)
    except ClassNotFound:
        by_extension = find_lexer_class_for_filename(f"file.{language.lower()}")
        if by_extension is None:
            return None
        lexer = by_extension
    # Unlike get_tokens, this keeps blank lines and a BOM. PHP snippets usually lack the opening tag.
    tokens = lexer(startinline="<?" not in code).get_tokens_unprocessed(f"{code}\n")
    return [
        (sum(len(text.encode("utf-16-le")) // 2 for _, _, text in run), name)
        for name, run in groupby(tokens, _class_of)
    ]
