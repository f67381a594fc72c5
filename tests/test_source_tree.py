"""Checks of the source tree that no linter covers: module names, leftovers and unused modules."""

import ast
import re
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.catalogue import ENTRIES

ROOT = Path(__file__).parent.parent
PACKAGE = sorted([*(ROOT / "bulletin").rglob("*.py"), *(ROOT / "tests/equipment").rglob("*.py")])
"""The typed source: the product and the test equipment."""
TEXT_FILES = [
    *sorted((ROOT / "bulletin").rglob("*.py")),
    *sorted((ROOT / "tests").rglob("*.py")),
    *sorted((ROOT / "docs").rglob("*.md")),
    *sorted(ROOT.glob("*.md")),
]
ALLOWED_UNIMPORTED = {
    # The public client library.
    "bulletin.client",
    # The in-memory store, which the tests of the core use.
    "tests.equipment.simulation.store",
    # The fork server imports it by name.
    "tests.equipment.torture.preload",
    # The exhaustive search, against which the other history checkers are tested.
    "tests.equipment.linearizability.search",
    # The checker that simulations use to verify a whole board against its log.
    "tests.equipment.linearizability.log_order",
}
FORBIDDEN_NAMES = {"utils", "util", "helpers", "common", "misc"}


def imported_test_modules(source):
    names = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names += (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            names += node.module, *(f"{node.module}.{alias.name}" for alias in node.names)
    return [name for name in names if re.fullmatch(r"tests(\.\w+)*\.test_\w+", name)]


class SourceTreeTests(SynchronousTestCase):
    def test_no_module_has_a_generic_name(self):
        self.assertEqual([str(path) for path in PACKAGE if path.stem in FORBIDDEN_NAMES], [])

    def test_no_module_imports_a_test_module(self):
        """Put what tests share into a module that is named for it. Only a runner may import the tests."""
        for folder in "tests", "tools", "benchmarks":
            for path in (ROOT / folder).rglob("*.py"):
                if path.name != "__main__.py":
                    self.assertEqual(imported_test_modules(path.read_text()), [], path)

    def test_every_form_of_importing_a_test_module_is_found(self):
        for source in "import tests.test_ci", "from tests import test_ci", "from tests.test_ci import ROOT":
            self.assertEqual(imported_test_modules(source), ["tests.test_ci"])

    def test_every_package_has_a_docstring(self):
        undocumented = [
            str(path.relative_to(ROOT))
            for path in PACKAGE
            if path.name == "__init__.py" and not ast.get_docstring(ast.parse(path.read_text()))
        ]
        self.assertEqual(undocumented, [])

    def test_source_has_no_todo_markers_or_stubs(self):
        for path in PACKAGE:
            for number, line in enumerate(path.read_text().splitlines(), 1):
                for word in ("TODO", "FIXME", "XXX", "NotImplementedError"):
                    self.assertNotIn(
                        word,
                        line.replace("except NotImplementedError", ""),
                        f"{path.relative_to(ROOT)}:{number}",
                    )

    def test_no_merge_conflict_markers_remain(self):
        marks = tuple(7 * mark + " " for mark in "<>|")
        found = [
            f"{path.relative_to(ROOT)}:{number}"
            for path in TEXT_FILES
            for number, line in enumerate(path.read_text().splitlines(), 1)
            if line.startswith(marks)
        ]
        self.assertEqual(found, [])

    def test_every_property_test_is_seeded(self):
        """Import ``given`` from `tests.support.properties`."""
        pattern = re.compile(r"^from hypothesis import .*\bgiven\b", re.MULTILINE)
        self.assertEqual(
            [path.name for path in TEXT_FILES if pattern.search(path.read_text())], ["properties.py"]
        )

    def test_no_module_is_unused(self):
        """Every module is imported by another one, is an entry point, or is named in a systemd unit."""
        imported = {f"bulletin.cli.{entry.module}" for entry in ENTRIES.values()}
        for path in [*PACKAGE, *(ROOT / "twisted").rglob("*.py")]:
            for node in ast.walk(ast.parse(path.read_text())):
                if isinstance(node, ast.ImportFrom) and node.module:
                    imported.add(node.module)
                    imported.update(f"{node.module}.{alias.name}" for alias in node.names)
                elif isinstance(node, ast.Import):
                    imported.update(alias.name for alias in node.names)
        plugins = (ROOT / "twisted/plugins/bulletin_plugins.py").read_text()
        units = "".join(path.read_text() for path in (ROOT / "deploy/systemd").glob("*.service"))
        scripts = (ROOT / "setup.cfg").read_text()
        unused = []
        for path in PACKAGE:
            if path.name in {"__init__.py", "__main__.py"} or '__name__ == "__main__"' in path.read_text():
                continue
            name = ".".join(path.relative_to(ROOT).with_suffix("").parts)
            named = f'"{name}"' in plugins or f"={name}." in units or f"= {name}:" in scripts
            if name not in imported | ALLOWED_UNIMPORTED and not named:
                unused.append(name)
        self.assertEqual(unused, [])
