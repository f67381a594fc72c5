"""Checks that the files, modules, commands, options, variables and headings named in the docs exist."""

import re
import shlex
import subprocess
from importlib import util

from twisted.scripts.twistd import ServerOptions
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.catalogue import START
from bulletin.cli.program import Options as ClientOptions, parser_for, split_at_command
from bulletin.roles.supervisor.options import Options as SupervisorOptions
from tests.documents import CODE, DEPLOYMENT_FILES, DOCS, DOCUMENTS, ROOT, command_lines, twistd_commands
from tests.support.optional import commit, require

TOP_DIRECTORIES = (
    "bulletin",
    "tests",
    "twisted",
    "docs",
    "deploy",
    "examples",
    "benchmarks",
    "tools",
    "typings",
)
FILES = {
    "/" + str(path.relative_to(ROOT))
    for top in TOP_DIRECTORIES
    for path in (ROOT / top).rglob("*")
    if path.is_file()
}
LINK = re.compile(r"\]\(([^)\s]+)\)")
WHOLE_PATH = re.compile(rf"(?<![\w/.-])(?:{'|'.join(TOP_DIRECTORIES)})/[\w./-]*[\w/]")
TWISTD_COMMAND = re.compile(r"\bbulletin-(?:board|broker|proxy|reference|server|client|bot|web)\b")
BULLETIN_COMMAND = re.compile(r"\s*(?:sudo )?(?:\S*/)?bulletin (\S.*)")
OPTION = re.compile(r"(?<![\w-])--([a-z][a-z0-9-]*)")
VARIABLE = re.compile(r"\bBULLETIN_[A-Z_]+\b")
FOREIGN_OPTIONS = {
    "auto-compaction-retention",
    "counts",
    "csv",
    "data-urlencode",
    "every",
    "faults",
    "prefix",
    "scale",
    "skip",
    "tier",
    "wait",
}  # options of the test commands, docker compose, curl and etcd
WRITTEN_PATH = re.compile(
    r'(?:(?:--data|--data-pool|--to|--links|--keep|--logfile| -o|\' >>?|bulletin backup) |cursor_file=")'
    r"([a-z][\w.-]*)"
)
MODULE = re.compile(r"python3? -m ((?:tests|tools|bulletin|benchmarks)[\w.]*)")


def option_names(options):
    """Return the long options of a command and its subcommands."""
    commands = getattr(options, "load_commands", list)()
    own = (option for command in commands for option in command.all_options)
    return {"help", "version", *(option.name for option in (*options.table, *own))}


def anchors(text):
    """Return the anchors of a document's headings."""
    headings = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


class DocumentTests(SynchronousTestCase):
    def documents(self):
        for path in DOCUMENTS:
            yield path, str(path.relative_to(ROOT)), path.read_text()

    def test_each_pattern_finds_something_to_check(self):
        for pattern in (CODE, LINK, WHOLE_PATH, VARIABLE, MODULE):
            self.assertTrue(any(pattern.search(text) for _, _, text in self.documents()), pattern)

    def test_relative_links_and_their_anchors_exist(self):
        for path, name, text in self.documents():
            for target in LINK.findall(text):
                if re.match(r"[a-z]+:", target):
                    continue
                file, _, anchor = target.partition("#")
                found = path.parent / file if file else path
                self.assertTrue(found.exists(), f"{name}: {target}")
                if anchor:
                    self.assertIn(anchor, anchors(found.read_text()), f"{name}: {target}")

    def test_index_links_to_every_page(self):
        index = DOCS / "README.md"
        linked = {DOCS / target for target in LINK.findall(index.read_text())}
        self.assertEqual(set(DOCS.rglob("*.md")) - linked, {index})

    def test_both_readmes_have_the_same_commands(self):
        english, portuguese = (
            re.findall(r"^```sh\n(.*?)^```", (ROOT / name).read_text(), re.MULTILINE | re.DOTALL)
            for name in ("README.md", "README.pt-BR.md")
        )
        self.assertNotEqual(english, [])
        self.assertEqual(english, portuguese)

    def test_files_mentioned_in_the_docs_exist(self):
        """A file is named by its path from the repository's root, or a module by the end of its path."""
        for _, name, text in self.documents():
            for named in WHOLE_PATH.findall(text):
                self.assertTrue((ROOT / named).exists(), f"{name}: {named}")
            for named in CODE.findall(text):
                # Outside the internals, a bare file name may be one that the reader creates.
                is_project_file = "/" in named or name.startswith("docs/internals/")
                if is_project_file and re.fullmatch(r"[\w/]+\.py", named):
                    self.assertTrue(any(file.endswith("/" + named) for file in FILES), f"{name}: {named}")

    def test_documented_python_m_commands_name_existing_modules(self):
        for _, name, text in self.documents():
            for module in MODULE.findall(text):
                self.assertIsNotNone(util.find_spec(module), f"{name}: {module}")

    def test_git_ignores_what_the_manuals_commands_write(self):
        require(commit("HEAD"))
        written = {
            name
            for path in (ROOT / "README.md", *DOCS.rglob("*.md"))
            for line in command_lines(path.read_text())
            for name in WRITTEN_PATH.findall(line)
        }
        self.assertIn("board.backup", written)
        command = ["git", "check-ignore", *(f"{name}/" for name in written)]
        ignored = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
        self.assertEqual(written - {name.rstrip("/") for name in ignored.split()}, set())

    def test_documented_options_exist(self):
        """An option after a command must belong to that command; an option on its own, to any command."""
        known = {name: option_names(options) for name, options in twistd_commands().items()}
        known["bulletin"] = option_names(ClientOptions())  # It has options that its twistd form lacks.
        twistd = {name.removesuffix("=") for name in ServerOptions().longOpt}
        checked = 0
        for _, name, text in self.documents():
            for line in command_lines(text):
                found = TWISTD_COMMAND.search(line)
                short = BULLETIN_COMMAND.match(line)
                if short is not None:
                    _, typed, _ = split_at_command(shlex.split(short[1]))
                    own = option_names((SupervisorOptions if typed == START.name else parser_for(typed))())
                    options = OPTION.findall(line)
                elif found is not None:
                    own = known[found.group()] | twistd
                    options = OPTION.findall(line[found.end() :])
                elif line.startswith("--"):
                    own = set().union(*known.values(), twistd, FOREIGN_OPTIONS)
                    options = OPTION.findall(line)
                else:
                    continue
                checked += len(options)
                self.assertEqual(set(options) - own, set(), f"{name}: {line}")
        self.assertGreater(checked, 20)

    def test_every_command_is_documented(self):
        whole = "\n".join(text for _, _, text in self.documents())
        self.assertEqual({name for name in twistd_commands() if name not in whole}, set())

    def test_documented_environment_variables_exist(self):
        """A variable must belong to an option, or appear in the source or in a deployment file."""
        options = set().union(*(option_names(options) for options in twistd_commands().values()))
        known = {"BULLETIN_" + name.upper().replace("-", "_") for name in options} | {"BULLETIN_NAME"}
        read = [*(ROOT / "bulletin").rglob("*.py"), *DEPLOYMENT_FILES]
        code = set(VARIABLE.findall("\n".join(path.read_text() for path in read if path.is_file())))
        for _, name, text in self.documents():
            for variable in VARIABLE.findall(text):
                self.assertTrue(variable in known | code, f"{name}: {variable}")
