"""Measures the share of the formulas in Jupyter notebooks that the page would draw.

Each distinct Markdown cell counts as one post. Authors' mistakes, such as a missing dollar, count as misses.
"""

import argparse
import json
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from bulletin.core.formatting.blocks import blocks
from bulletin.core.formatting.spans import spans
from bulletin.roles.rendering.worker import render

NOTEBOOK_FORMULA = re.compile(
    r"```[\s\S]*?```|`[^`\n]+`|<!--[\s\S]*?-->|\\\$"
    r"|(\$\$(?:\\[\s\S]|[^\\])+?\$\$|\$(?:\\[\s\S]|[^$\\\n]|\n(?!\s*\n))+\$"
    r"|\\begin\{([a-zA-Z]+\*?)\}[\s\S]*?\\end\{\2\})"
)
"""Its first group matches any pair of dollars and any environment, outside code and comments."""


def markdown_cells(folder: Path) -> Iterator[str]:
    for path in folder.rglob("*.ipynb"):
        try:
            notebook = json.loads(path.read_bytes())
        except ValueError:
            print(f"Skipped {path}, which is not JSON.")
            continue
        for sheet in notebook.get("worksheets", [notebook]):
            yield from ("".join(cell["source"]) for cell in sheet["cells"] if cell["cell_type"] == "markdown")


def tally(formulas: list[str]) -> Counter[str]:
    """Count formulas without the indentation and quote marks that parsing removes."""
    return Counter(re.sub(r"[\s>]", "", formula) for formula in formulas)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    total = found = drawn = 0
    for cell in set(markdown_cells(parser.parse_args().folder)):
        expected = tally([match[1] for match in NOTEBOOK_FORMULA.finditer(cell) if match[1]])
        sources = [span.text for block in blocks(cell) for span in spans(block) if "formula" in span.styles]
        total += expected.total()
        found += (expected & tally(sources)).total()
        drawn += (expected & tally([each for each in sources if render("", each).startswith("[")])).total()
    if not total:
        parser.error("the folder has no notebook with a formula")
    print(f"{total} formulas: {found / total:.2%} recognized, {drawn / total:.2%} drawn")


if __name__ == "__main__":
    main()
