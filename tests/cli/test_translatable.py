"""Checks that every user-facing message of the library and the command line is marked for translation."""

import ast
import re
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin import cli, client
from bulletin.runtime import option_types, text_input

MODULES = sorted(path for package in (cli, client) for path in Path(package.__file__).parent.rglob("*.py"))
MODULES += Path(option_types.__file__), Path(text_input.__file__)
WORD = re.compile(r"[^\W\d_]{2,}")
PHRASE = re.compile(r"[^\W\d_]{2,}[,;:]? [^\W\d_]+")
MARKER_CALLS = {"N_", "count", "command", "usage"}  # the last two take the name of a command
OUTPUT_CALLS = {
    "say",
    "notice",
    "print_error",
    "print_line",
    "UserError",
    "line",
    "translate",
    "translate_error",
    "CommandLineError",
    "UsageError",
    "print",
}
COMMANDS = {"twistd bulletin-admin", "--data my-board doctor", "--user ana interactive"}
DEVELOPER_CALLS = {
    "__init__",
    "debug",
    "info",
    "warn",
    "warning",
    "OSError",
    "RuntimeError",
    "TypeError",
    "ValueError",
    "error",
    "failure",
    "wrong_type",
}  # exception constructors and log calls, which are not translated
DEVELOPER_CONSTANTS = {"NUMBER_AFTER_POST", "_EXPECTED", "_AMBIGUOUS", "_NEVER_IGNORED"}
"""The texts of the library's exceptions."""
DOCSTRING_PATTERNS = {"_DOCSTRING_START", "_CODE_REFERENCE"}
LOG_FRAGMENTS = {"private message"}


def name_of(call):
    return getattr(call.func, "attr", None) or getattr(call.func, "id", "")


def literals(node):
    """Return the string literals in an expression, except those marked for translation."""
    if isinstance(node, ast.Constant):
        return [node.value] if isinstance(node.value, str) else []
    if isinstance(node, ast.Call) and name_of(node) in MARKER_CALLS:
        return []
    if isinstance(node, ast.Call) and name_of(node) == "get":  # its first argument is a key
        return [text for child in (node.func, *node.args[1:]) for text in literals(child)]
    return [text for child in ast.iter_child_nodes(node) for text in literals(child)]


def untranslated_texts(node):
    """Yield the line number and text of each literal that would be shown untranslated."""
    match node:
        case ast.Expr(ast.Constant()) | ast.Assert():  # docstrings and assertions are for developers
            return
        case ast.AnnAssign(ast.Name(name)) if name in DEVELOPER_CONSTANTS | DOCSTRING_PATTERNS:
            return
        case ast.Call() if name_of(node) in OUTPUT_CALLS:
            arguments = [*node.args, *(keyword.value for keyword in node.keywords)]
            for text in (text for argument in arguments for text in literals(argument)):
                if WORD.search(text):
                    yield node.lineno, text
        case ast.Call() if name_of(node) in MARKER_CALLS | DEVELOPER_CALLS:
            return
        case ast.Constant(str() as text):
            if (
                PHRASE.search(text)
                and text.strip() not in COMMANDS | LOG_FRAGMENTS
                and not text.startswith("ansi")
            ):
                yield node.lineno, text
        case _:
            for child in ast.iter_child_nodes(node):
                yield from untranslated_texts(child)


def unmarked(source):
    return list(untranslated_texts(ast.parse(source)))


class TranslationMarkTests(SynchronousTestCase):
    def test_all_user_facing_messages_are_marked_for_translation(self):
        """If this fails, wrap the message as ``language.translate(N_("…"))``; see bulletin/i18n.py."""
        found = {str(path): shown for path in MODULES if (shown := unmarked(path.read_text()))}
        self.assertEqual(found, {})

    def test_checker_finds_unmarked_messages(self):
        for source in (
            'show.notice("gone")',
            'raise Mistake(f"{x} is wrong")',
            'language.translate("gone")',
            'doc = "who you are"',
            'show.notice(N_("well"), why="broken")',
        ):
            self.assertEqual(len(unmarked(source)), 1, source)

    def test_checker_ignores_marked_messages_logs_and_docstrings(self):
        for source in (
            'show.notice(N_("gone"), at=x)',
            'console.line(f"{where}#{seq}: {first}")',
            'language.count("{number} post", "{number} posts", 3)',
            '_log.info("The client is up")',
            '"""It says so."""',
            'Option("broker", kind, N_("the broker to ask"))',
        ):
            self.assertEqual(unmarked(source), [], source)
