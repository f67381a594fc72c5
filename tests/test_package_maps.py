"""The maps of modules in the packages' docstrings are complete, and name nothing that is gone."""

import ast
import re
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

ROOT = Path(__file__).parent.parent
PACKAGES = sorted(
    path.parent for top in ("bulletin", "tests/equipment") for path in (ROOT / top).rglob("__init__.py")
)
UNMAPPED_MODULES_MAX = 12
ONE_MODULE_PER_SUBJECT = {ROOT / "bulletin/core/board/handlers", ROOT / "bulletin/core/board/subjects"}
"""A map of these packages would only repeat the names of their modules."""

ROW = re.compile(r"^ {4}([\w./]+(?:, [\w./]+)*) {2,}\S", re.MULTILINE)
"""A row of a map: an indent of four, names with commas between them, two or more spaces, and a description."""


def mapped_names(package):
    docstring = ast.get_docstring(ast.parse((package / "__init__.py").read_text())) or ""
    return {name for row in ROW.findall(docstring) for name in row.split(", ")}


def modules_of(package):
    """Return the names that a map must have: ``module`` and ``subpackage/``."""
    modules = {path.stem for path in package.glob("*.py")} - {"__init__", "__main__"}
    return modules | {f"{path.parent.name}/" for path in package.glob("*/__init__.py")}


def other_files_of(package):
    """Return the names that a map may have too. A deleted subpackage can leave a folder with only its cache."""
    files = {path.name for path in package.iterdir() if path.is_file()}
    return files | {f"{path.parent.name}/" for path in package.glob("*/*") if path.is_file()}


def omitted_names(package):
    mapped, modules = mapped_names(package), modules_of(package)
    is_large = len(modules) > UNMAPPED_MODULES_MAX and package not in ONE_MODULE_PER_SUBJECT
    return modules - mapped if mapped or is_large else set()


def stale_names(package):
    return mapped_names(package) - modules_of(package) - other_files_of(package)


class PackageMapTests(SynchronousTestCase):
    def assert_none(self, find, advice):
        found = [
            f"{package.relative_to(ROOT)}/__init__.py: {', '.join(sorted(names))}"
            for package in PACKAGES
            if (names := find(package))
        ]
        if found:
            self.fail("\n".join([advice, *found]))

    def test_no_map_omits_a_module(self):
        self.assert_none(omitted_names, "Add these modules to the left column of their package's map:")

    def test_no_map_names_a_module_that_is_gone(self):
        self.assert_none(stale_names, "Remove these names from their package's map:")

    def test_omitted_and_stale_names_are_found(self):
        package = Path(self.mktemp())
        for name in "first.py", "second.py", "new.py", "sub/__init__.py", "gone/__pycache__/old.pyc":
            (package / name).parent.mkdir(parents=True, exist_ok=True)
            (package / name).touch()
        rows = "    first, second    make a new post\n    old, gone/       deleted\n"
        (package / "__init__.py").write_text(f'"""A package.\n\nIts modules::\n\n{rows}"""')
        self.assertEqual(omitted_names(package), {"new", "sub/"})
        self.assertEqual(stale_names(package), {"old", "gone/"})
