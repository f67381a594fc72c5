"""Writes the emoji table from the npm package emojibase-data: ``python -m tools.emoji PACKAGE_FOLDER``."""

import json
import re
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any

from bulletin.core.input_checks.chosen_text import is_emoji
from bulletin.roles.web.service import PAGE_DIRECTORY

TARGET = PAGE_DIRECTORY / "widgets/emoji"
"""`bulletin.runtime.short_codes` also reads the table from here, and relies on its first and last column."""

COMPONENTS = 2
"""The group of skin tones and hair styles, which don't stand alone."""

ALIASES = {
    "👍": "joinha", "❤️": "coracao", "😂": "risada", "🎉": "party festa", "😄": "sorriso",
    "🙏": "obrigado", "✅": "check feito", "👀": "olhos", "🔥": "fogo", "👏": "palmas", "🤔": "pensando",
    "😉": "piscada", "😢": "triste", "😭": "choro", "😮": "surpresa", "👋": "oi tchau", "💪": "forca",
    "✋": "mao", "😇": "anjo", "🥰": "smiling_face_with_hearts", "😘": "beijo", "🤗": "abraco",
    "😱": "susto", "😡": "raiva", "😴": "sono", "🤒": "doente", "💀": "caveira", "⭐": "estrela",
    "🚀": "foguete", "🏆": "trofeu", "🎁": "presente", "🎂": "aniversario", "🍰": "bolo", "🍿": "pipoca",
    "☕": "cafe", "🍺": "cerveja", "⚽": "futebol", "🎵": "musica", "📚": "livros", "📖": "livro",
    "✏️": "lapis", "🎓": "formatura", "🏫": "escola", "💡": "ideia", "📅": "calendario", "📢": "aviso",
    "🔔": "sino", "📱": "celular", "🔑": "chave", "⚠️": "atencao", "❓": "duvida", "☀️": "sol",
    "☔": "chuva", "🌙": "lua", "🏠": "casa", "🚌": "onibus", "🐶": "cachorro", "🐱": "gato",
}  # fmt: skip
"""Short codes that neither Slack nor GitHub has, mostly Portuguese ones."""


def short_codes(package: Path) -> dict[str, list[str]]:
    """Return Slack's and GitHub's short codes by hexcode. Slack wins if they disagree about a code."""
    hexcodes: dict[str, str] = {}
    for preset in ("iamcal", "github"):
        for hexcode, codes in json.loads((package / f"en/shortcodes/{preset}.json").read_bytes()).items():
            for code in [codes] if isinstance(codes, str) else codes:
                hexcodes.setdefault(code, hexcode)
    result = defaultdict(list)
    for code, hexcode in hexcodes.items():
        result[hexcode].append(code)
    return result


def row(english: dict[str, Any], portuguese: dict[str, Any], codes: list[str]) -> list[object]:
    """Return the fields that ``table.js`` describes."""
    labels = [english["label"], portuguese["label"]]
    tags = {*english.get("tags", ()), *portuguese.get("tags", ())} - set(" ".join(labels).split())
    lightest = next((skin["emoji"] for skin in english.get("skins", ()) if skin["tone"] == 1), "")
    # The package appends U+FE0F also to emoji that need none.
    is_plain = english["type"] == 1 and "-" not in english["hexcode"]
    emoji = english["emoji"][0] if is_plain else english["emoji"]
    names = " ".join([*codes, *ALIASES.get(emoji, "").split()])
    return [emoji, english["group"], english["version"], *labels, " ".join(sorted(tags)), lightest, names]


def main(package: Path) -> None:
    english, portuguese = (
        {each["hexcode"]: each for each in json.loads((package / language / "data.json").read_bytes())}
        for language in ("en", "pt")
    )
    listed = [each for each in english.values() if each.get("group", COMPONENTS) != COMPONENTS]
    if refused := [each["emoji"] for each in listed if not is_emoji(each["emoji"])]:
        sys.exit(f"The board would refuse these reactions. Extend is_emoji first: {refused}")
    listed.sort(key=lambda each: each["order"])
    codes = short_codes(package)
    rows = (row(each, portuguese[each["hexcode"]], codes[each["hexcode"]]) for each in listed)
    lines = ",\n".join(json.dumps(each, ensure_ascii=False, separators=(",", ":")) for each in rows)
    (TARGET / "table.json").write_text(f"[\n{lines}\n]\n", encoding="utf-8")
    version = json.loads((package / "package.json").read_bytes())["version"]
    notice = TARGET / "table.LICENSE"
    notice.write_bytes(re.sub(rb"(?<=emojibase-data )[\d.]*\d", version.encode(), notice.read_bytes()))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
