"""Awkward values and exact limits. A field's own validation says which of them it takes."""

from bisect import bisect_left
from functools import cache

from bulletin.core.errors import Refusal
from bulletin.core.limits import CLOCK_MAX, MESSAGE_BYTES_MAX

# fmt: off
NAMES = (
    "Ana", "ana 1", "geral 2", "1", "José", "Jose\u0301", "İß", "محمد", "李", "a'b\"c", "%_*", "a/b", "@bia",
    "todos", "(anonymous)", "webhook", "alertas", "Beatriz Souza", "Mural", "turma-duvidas", "velho",
    "n" * 64, "ç" * 32,
)
"""Names with separators, at the length limit, or like another name on the board."""

TIMESTAMPS = (0, -1, 1.7e9, 1_700_000_000_000, 2**64 - 1, 1e300, "2024-02-29T23:59:59-03:00", "ontem")

_TEXTS = (
    "local", "pt", "en", "chat", "threads", "announcements", "contas", "convite", "nenhum", "tudo", "sub",
    "@ana @bia @todos", "@Beatriz Souza prova", "a\nb", "a\r\nb\t", " a ", "\ufeffa", "a\u2028b", "a\0b",
    "👍", "❤", "❤️", "👨‍👩‍👧", "```\n$x$", 'from:ana "a" OR -b*', "has:file", "in:forum prova", "a.c",
)
_OTHERS = (True, False, -1, 0, 1, 2, 3, 60, 0.5, 1e10, [], [1], [2, 1], ["ana"], ["bia", "davi", "bia"])
# fmt: on


def _accepts(check, value):
    try:
        check(value, "field")
    except Refusal:
        return False
    return True


def _largest(check, build, size_max):
    """Return the largest value that ``build`` makes of a size, and that the check accepts."""
    sizes = range(2, size_max + 1)
    return build(1 + bisect_left(sizes, True, key=lambda size: not _accepts(check, build(size))))


@cache
def awkward_values(check):
    """Return the awkward values that a validation accepts, with its largest number and longest texts."""
    if _accepts(check, "a") and isinstance(check("a", "field"), bool):  # A flag takes anything.
        return [True, False]
    # Quotation marks grow in JSON, "İ" in lowercase, and U+0958 in Unicode normalization.
    longest = [_largest(check, letter.__mul__, MESSAGE_BYTES_MAX) for letter in 'x"İ\u0958']
    candidates = *NAMES, *_TEXTS, *_OTHERS, *longest, _largest(check, int, CLOCK_MAX)
    return [value for value in candidates if _accepts(check, value)]
