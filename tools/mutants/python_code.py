"""Makes mutants of Python code, and finds their tests in the last run of ``tools.branch_coverage``."""

import ast
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from functools import cache, partial
from io import BytesIO
from pathlib import Path

from babel.messages.extract import extract
from coverage import CoverageData
from mutmut.mutation.file_mutation import create_mutations

from tools.branch_coverage import ROOT, TIMES
from tools.mutants import TRIAL, Mutant
from tools.translations import KEYWORDS

CATALOGUE_TESTS = "tests.test_translations.CatalogueTests"
"""They notice a changed message, which loses its translation, by reading the code instead of running it."""


def files() -> list[str]:
    paths = (path.relative_to(ROOT) for path in (ROOT / "bulletin").rglob("*.py"))
    return sorted(map(str, paths))


@cache
def _seconds_by_class() -> Counter[str]:
    seconds = {line.split()[2]: float(line.split()[0]) for line in TIMES.read_text().splitlines()}
    classes: Counter[str] = Counter()
    for test, duration in seconds.items():
        classes[test.rpartition(".")[0]] += duration
    return classes


@cache
def _classes_by_line(path: str) -> dict[int, list[str]]:
    data = CoverageData(ROOT / ".coverage")
    if not TIMES.exists():
        sys.exit("There is no coverage data. Run: python -m tools.branch_coverage")
    if (ROOT / path).stat().st_mtime > TIMES.stat().st_mtime:
        sys.exit(f"{path} has changed since its coverage was measured. Run: python -m tools.branch_coverage")
    data.read()
    return {line: [*filter(None, names)] for line, names in data.contexts_by_lineno(str(ROOT / path)).items()}


def _first_line_of_statement(source: str, line: int) -> int:
    statements = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.stmt))
    return max(node.lineno for node in statements if node.lineno <= line <= node.end_lineno)


def _related_tests(path: str, source: str, line: int, seconds_max: float) -> list[str]:
    """Return the test classes that run a line, as many as fit into the time.

    Those that run most of its file come first. If the best one doesn't fit, it comes last.
    For a line that runs at import, all that use the file count, after those that are named after it.
    """
    by_line, seconds = _classes_by_line(path), _seconds_by_class()
    lines_run = Counter(name for names in by_line.values() for name in names)
    classes = by_line.get(line) or by_line.get(_first_line_of_statement(source, line), [])
    namesakes = []
    if _runs_at_import(source, line):
        namesakes = [name for name in seconds if f".test_{Path(path).stem}." in name]
        classes = [name for name in lines_run if name not in namesakes]
    ranked = namesakes + sorted(classes, key=lambda name: (-lines_run[name], seconds[name], name))
    chosen, total = [], 0.0
    for name in ranked:
        if total + seconds[name] <= seconds_max:
            chosen.append(name)
            total += seconds[name]
    return list(dict.fromkeys(chosen + ranked[:1]))


def _runs_at_import(source: str, line: int) -> bool:
    functions = (
        n for n in ast.walk(ast.parse(source)) if isinstance(n, ast.FunctionDef | ast.AsyncFunctionDef)
    )
    return not any(node.body[0].lineno <= line <= node.end_lineno for node in functions)


def _messages(source: str) -> set[object]:
    return {message for _, message, _, _ in extract("python", BytesIO(source.encode()), KEYWORDS)}


def mutants(path: str, seconds_max: float) -> Iterator[Callable[[], Mutant]]:
    """Yield a function for each mutant of a file. Building a mutant is too slow to do for all."""
    source = (ROOT / path).read_text("utf-8")
    module, mutations, *_ = create_mutations(path, source)

    def build(mutation) -> Mutant:
        changed = module.deep_replace(mutation.original_node, mutation.mutated_node).code
        pairs = zip(source.split("\n"), changed.split("\n"), strict=False)
        line = next((number for number, (old, new) in enumerate(pairs, 1) if old != new), 1)
        tests = _related_tests(path, source, line, seconds_max)
        if _messages(changed) != _messages(source):
            tests.append(CATALOGUE_TESTS)
        seconds = max(seconds_max, sum(_seconds_by_class()[name] for name in tests))
        return Mutant(path, line, changed, ((*TRIAL, *tests),) if tests else (), seconds)

    return (partial(build, each) for each in mutations if each.contained_by_top_level_function)
