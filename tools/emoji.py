"""Writes the picker's table from the npm package emojibase-data: ``python -m tools.emoji PACKAGE_FOLDER``."""

import json
import sys
from pathlib import Path
from typing import Any

from bulletin.core.board.text.chosen_text import is_emoji
from bulletin.roles.web.service import PAGE_DIRECTORY

TARGET = PAGE_DIRECTORY / "widgets/emoji"
COMPONENTS = 2
"""The group of skin tones and hair styles, which don't stand alone."""


def row(english: dict[str, Any], portuguese: dict[str, Any]) -> list[object]:
    """Return the fields that ``table.js`` describes."""
    labels = [english["label"], portuguese["label"]]
    tags = {*english.get("tags", ()), *portuguese.get("tags", ())} - set(" ".join(labels).split())
    lightest = next((skin["emoji"] for skin in english.get("skins", ()) if skin["tone"] == 1), "")
    # The package appends U+FE0F also to emoji that need none.
    is_plain = english["type"] == 1 and "-" not in english["hexcode"]
    emoji = english["emoji"][0] if is_plain else english["emoji"]
    return [emoji, english["group"], english["version"], *labels, " ".join(sorted(tags)), lightest]


def main(package: Path) -> None:
    english, portuguese = (
        {each["hexcode"]: each for each in json.loads((package / language / "data.json").read_bytes())}
        for language in ("en", "pt")
    )
    listed = [each for each in english.values() if each.get("group", COMPONENTS) != COMPONENTS]
    if refused := [each["emoji"] for each in listed if not is_emoji(each["emoji"])]:
        sys.exit(f"The board would refuse these reactions. Extend is_emoji first: {refused}")
    rows = (row(each, portuguese[each["hexcode"]]) for each in sorted(listed, key=lambda each: each["order"]))
    lines = ",\n".join(json.dumps(each, ensure_ascii=False, separators=(",", ":")) for each in rows)
    (TARGET / "table.json").write_text(f"[\n{lines}\n]\n", encoding="utf-8")
    version = json.loads((package / "package.json").read_bytes())["version"]
    credit = f"table.json is derived from emojibase-data {version}, which uses data of the Unicode CLDR.\n\n"
    (TARGET / "table.LICENSE").write_text(credit + (package / "LICENSE").read_text())


if __name__ == "__main__":
    main(Path(sys.argv[1]))
