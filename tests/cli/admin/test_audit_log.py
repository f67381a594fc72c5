"""Tests the sentences of ``bulletin log`` against ``audit_cases.json``, and that those examples are complete.

``tests/browser/unit/audit.test.js`` tests the page against the same examples.
"""

import ast
import json
from importlib import import_module
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin.audit_log import describe_entry
from bulletin.cli.output import format_time
from bulletin.core.board import settings
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.setting_rules import Audit
from bulletin.i18n import Language

ROOT = Path(__file__).parents[3]
TABLE = json.loads((ROOT / "tests/support/audit_cases.json").read_text("utf-8"))
CASES = [TABLE["defaults"] | case for case in TABLE["cases"]]
AUDIT_FUNCTIONS = ("audit", "audit_batch")
LANGUAGES = (Language("en"), Language("pt"))


def audited_settings():
    return {
        name: rule
        for name, rule in settings.RULES.items()
        if rule.is_settable and rule.audit is not Audit.NOTHING
    }


def actions_of_audit_calls():
    """Return the actions that the core names in its calls of ``audit``, as constants or as literals."""
    actions = set()
    for path in (ROOT / "bulletin/core").rglob("*.py"):
        for call in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(call, ast.Call) and ast.unparse(call.func).rpartition(".")[2] in AUDIT_FUNCTIONS:
                module = import_module(".".join(path.relative_to(ROOT).with_suffix("").parts))
                for node in ast.walk(call.args[2]):
                    if isinstance(node, ast.Constant) or (
                        isinstance(node, ast.Name | ast.Attribute)
                        and ast.unparse(node).rpartition(".")[2].isupper()
                    ):
                        actions.add(eval(ast.unparse(node), vars(module)))
    return actions


def example_values(action):
    return [case["valor"] for case in CASES if case["ajuste"] == action]


class CompletenessTests(SynchronousTestCase):
    """If one of these fails, add an example to ``tests/support/audit_cases.json``."""

    def test_examples_cover_exactly_the_audited_actions(self):
        audited = {*audited_settings(), *actions_of_audit_calls()}
        self.assertEqual({case["ajuste"] for case in CASES}, audited)

    def test_every_setting_has_examples_of_being_set_and_removed(self):
        for name in audited_settings().keys() - {settings.REMOVED}:  # a deleted channel can't be restored
            self.assertEqual(set(map(bool, example_values(name))), {True, False}, name)

    def test_every_choice_of_a_setting_and_every_kind_of_link_has_an_example(self):
        words = {value for name, value in vars(settings).items() if name.isupper() and type(value) is str}
        for name, rule in audited_settings().items():
            if not rule.values.accepts("any text"):
                self.assertEqual(
                    set(filter(rule.values.accepts, words)) - set(example_values(name)), set(), name
                )
        self.assertEqual(set(LinkKind) - set(example_values(settings.LINK)), set())


class SentenceTests(SynchronousTestCase):
    def test_every_example_has_a_sentence_of_its_own(self):
        seen = set()
        for language in LANGUAGES:
            for case in CASES:
                sentence = describe_entry(case, language)
                fallback = describe_entry(case | {"ajuste": "?"}, language).replace("?", case["ajuste"])
                self.assertNotIn(sentence, {fallback, *seen}, case)
                seen.add(sentence)

    def test_every_sentence_shows_the_facts_of_its_example(self):
        for language in LANGUAGES:
            for case in CASES:
                sentence = describe_entry(case, language)
                for field in ("user", *case["shows"]):
                    self.assertIn(
                        format_time(case["valor"]) if field == "until" else str(case[field]), sentence
                    )
                if case["ajuste"] == settings.MUTED and case["valor"] and "until" not in case["shows"]:
                    self.assertNotIn(format_time(case["valor"]), sentence)
                self.assertNotRegex(sentence, r"None|True|False|[{}]|  | $")
