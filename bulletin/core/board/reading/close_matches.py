"""Finds and ranks the posts that resemble a search, for when few match it exactly.

The index supplies the newest posts that have any one of the words. They are ranked by BM25 over trigrams,
which forgives other endings without a stemmer. The page ranks similar questions alike (``similarity.js``).

The statistics come from those candidates alone. FTS5's own ``bm25()`` covers the whole board, so it would
let private posts change the order, and slow down as the board grows.
"""

import re
from collections.abc import Sequence
from itertools import pairwise
from math import log
from typing import Final

from bulletin.core.board.reading.search import (
    QUERY_WORDS_MAX,
    Phrase,
    parse_phrases,
    split_query,
    split_words,
)

WORDS_MAX: Final = 8
CANDIDATES_PER_WORD: Final = 50
RANKED_MAX: Final = 100
"""Ranking runs in Python, where the CPU limit of a search can't interrupt it."""
_RANKED_CHARACTERS: Final = 1000
"""Of a longer text, half as many are taken from each end. The names of its attachments come last."""

_COVERAGE_MIN: Final = 0.4
"""A close match has at least this share of the query's trigrams."""

_SATURATION: Final = 1.2
_LENGTH_WEIGHT: Final = 0.75
"""The usual values of BM25's k1 and b."""

_LETTERS_OR_DIGITS: Final = re.compile(r"\d+|[^\d ]+")
_PLURAL_ENDINGS: Final = (
    ("", "s"),
    ("r", "res"),
    ("z", "zes"),
    ("ao", "oes"),
    ("l", "is"),
    ("m", "ns"),
    ("y", "ies"),
)
"""Pairs of a singular and a plural ending, in Portuguese and English."""


def _tokens(text: str) -> list[str]:
    """Return a text's normalised words, with ``lista3`` as ``lista`` and ``3``."""
    return _LETTERS_OR_DIGITS.findall(" ".join(split_words(text)))


def quotations(text: str) -> tuple[Phrase, ...]:
    """Return the phrases in quotation marks, which a close match must have too."""
    return parse_phrases(" ".join(f'"{part}"' for part, is_quoted in split_query(text) if is_quoted))


def sought_words(text: str) -> list[set[str]]:
    """Return the spellings of each of a query's longest words. For ``lista 3``, ``lista3`` is a word too."""
    tokens = _tokens(text)[:QUERY_WORDS_MAX]
    joined = [
        first + second for first, second in pairwise(tokens) if second.isdigit() and not first.isdigit()
    ]
    words = dict.fromkeys([*joined, *split_words(text)[:QUERY_WORDS_MAX], *tokens])
    return [_singular_and_plural(word) for word in sorted(words, key=len, reverse=True)[:WORDS_MAX]]


def _singular_and_plural(word: str) -> set[str]:
    changes = [
        (plural, singular) if word.endswith("s") else (singular, plural)
        for singular, plural in _PLURAL_ENDINGS
    ]
    return {word, *(word.removesuffix(old) + new for old, new in changes if word.endswith(old))} - {""}


def rank(query: str, texts: Sequence[str]) -> list[int]:
    """Return the indexes of the texts that resemble a query, the best first. A first line counts twice."""
    words = [f" {token} " for token in _tokens(query)[:QUERY_WORDS_MAX]]
    trigrams = sorted({word[start : start + 3] for word in words for start in range(len(word) - 2)})
    wholes = [_padded(text) for text in texts]
    titles = [_padded(text.partition("\n")[0]) for text in texts]
    scores = [sum(pair) for pair in zip(_bm25(trigrams, wholes), _bm25(trigrams, titles), strict=True)]
    needed = _COVERAGE_MIN * len(trigrams)
    close = [index for index, text in enumerate(wholes) if sum(each in text for each in trigrams) >= needed]
    return sorted(close, key=scores.__getitem__, reverse=True)


def _padded(text: str) -> str:
    if len(text) > _RANKED_CHARACTERS:
        text = f"{text[: _RANKED_CHARACTERS // 2]} {text[-_RANKED_CHARACTERS // 2 :]}"
    return f" {' '.join(_tokens(text))} "


def _bm25(trigrams: list[str], texts: list[str]) -> list[float]:
    scores, mean_length = [0.0] * len(texts), sum(map(len, texts)) / max(1, len(texts))
    damping = [
        _SATURATION * (1 - _LENGTH_WEIGHT + _LENGTH_WEIGHT * len(text) / mean_length) for text in texts
    ]
    for trigram in trigrams:
        counts = {index: count for index, text in enumerate(texts) if (count := text.count(trigram))}
        rarity = log((len(texts) + 1) / (len(counts) + 0.5))
        for index, count in counts.items():
            scores[index] += rarity * count / (count + damping[index])
    return scores
