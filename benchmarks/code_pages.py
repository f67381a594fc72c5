"""Measure how often a post that is not UTF-8 is read right, refused or garbled, for several lists of code pages.

    python -m benchmarks.code_pages

Each post is decoded alone with a line break, as from standard input, and within the JSON of a request.
The posts are those of ``code_pages.toml``, and the sentences and labels of the Portuguese catalogue.
With every list, a text below 16 bytes can only be Windows-1252.
"""

import json
import re
import tomllib
from collections import Counter, defaultdict
from functools import partial
from pathlib import Path

from babel.messages.pofile import read_po
from chardet import EncodingEra
from chardet.registry import get_candidates

import bulletin
from bulletin.runtime.text_input import EXPORTS, HTTP_POSTS, NARROW, PLAIN_POSTS, decode

SENTENCE_WORDS_MIN = 4


def era(which):
    return [each.name for each in get_candidates(which)]


LISTS = {
    "Windows-1252": NARROW,
    "and 1251": (*NARROW, "cp1251"),
    "chardet's web": ["cp1252", *era(EncodingEra.MODERN_WEB)],
    "all of chardet": ["cp1252", *era(EncodingEra.ALL)],
    "HTTP": HTTP_POSTS,
    "exports": EXPORTS,
    "standard input": PLAIN_POSTS,
}
DECODERS = {name: partial(decode, code_pages=pages) for name, pages in LISTS.items()}


def samples():
    """Return pairs of a post and its encoding, by group."""
    groups = defaultdict(list)
    for table in tomllib.loads(Path(__file__).with_suffix(".toml").read_text("utf-8")).values():
        groups[table["group"]] += [
            (post, encoding) for post in table["posts"].splitlines() for encoding in table["encodings"]
        ]
    with (Path(bulletin.__file__).parent / "locale/pt_BR/LC_MESSAGES/bulletin.po").open("rb") as file:
        texts = [message.string for message in read_po(file) if message.id and not message.pluralizable]
    for text in sorted({sentence for each in texts for sentence in re.split(r"(?<=[.?!]) ", each)}):
        if (
            "{" not in text
            and not text.isascii()
            and text.encode("cp1252", "ignore").decode("cp1252") == text
        ):
            kind = "sentences" if len(text.split()) >= SENTENCE_WORDS_MIN else "labels"
            groups[f"the catalogue's {kind} in 1252"].append((text, "cp1252"))
    return groups


def outcome(decoder, text, encoding):
    try:
        return "right" if decoder(text.encode(encoding)) == text else "garbled"
    except UnicodeDecodeError:
        return "refused"


def print_table(title, groups, decoders, wrap):
    print(f"\n{title}: % garbled (% refused)\n\n| posts | number |", " | ".join(decoders), "|")
    for group, posts in groups.items():
        cells = []
        for decoder in decoders.values():
            counts = Counter(outcome(decoder, wrap(post), encoding) for post, encoding in posts)
            garbled, refused = (100 * counts[each] / len(posts) for each in ("garbled", "refused"))
            cells.append(f"{garbled:.1f}" + (f" ({refused:.0f})" if refused else ""))
        print(f"| {group} | {len(posts)} |", " | ".join(cells), "|")


def in_json(post):
    return json.dumps({"user": "ana", "channel": "geral", "message": post}, ensure_ascii=False)


def main():
    groups = samples()
    print_table("Alone", groups, DECODERS, "{}\n".format)
    print_table("Within JSON", groups, DECODERS, in_json)


if __name__ == "__main__":
    main()
