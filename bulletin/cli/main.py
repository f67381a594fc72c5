"""The entry point of ``bulletin``. It answers ``--help`` and ``--version`` without loading the client."""

import os
import sys
from importlib import import_module

from bulletin.cli.lazy_imports import is_short_command, make_imports_lazy
from bulletin.cli.overview import overview
from bulletin.runtime.environment import requested_language
from bulletin.runtime.help_text import print_and_exit
from bulletin.runtime.version import describe_versions
from bulletin.system import SYSTEM


def main() -> None:
    """Run the command, and exit with its status."""
    words = sys.argv[1:] or ["--help"]
    if words[0] in {"help", "-h"}:
        words = [*words[1:2], "--help"]
    if words == ["--help"]:
        SYSTEM.prepare_output()
        print_and_exit(overview(requested_language(words, os.environ)))
    if words == ["--version"]:
        print_and_exit(describe_versions())
    if is_short_command(words):
        make_imports_lazy()
    import_module("bulletin.cli.program").run(words)
