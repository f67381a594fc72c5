"""Tests that the distribution has every package and command, and that importing them installs no reactor."""

import importlib
import json
import os
import shutil
import subprocess
import sys
from configparser import ConfigParser
from fnmatch import fnmatchcase
from importlib.metadata import Distribution
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from twisted.application.service import IServiceMaker
from twisted.plugin import getPlugins
from twisted.trial.unittest import SynchronousTestCase

from tests.support.optional import GIT, require
from tools import lock
from twisted.plugins import twisted_trial

ROOT = Path(__file__).parent.parent
COMMANDS = {
    "bulletin-board",
    "bulletin-bot",
    "bulletin-broker",
    "bulletin-admin",
    "bulletin-client",
    "bulletin-proxy",
    "bulletin-push",
    "bulletin-reference",
    "bulletin-server",
    "bulletin-web",
}

# Loads each command's options and help as twistd does, and reports whether that installed a reactor.
INSPECT_COMMANDS = """
import importlib, json, sys
for name in sys.argv[1:]:
    module = importlib.import_module(name)
    options = module.Options()
    print(json.dumps({
        "module": name,
        "options": "--" in options.help(),
        "makes": callable(module.makeService),
        "reactor": "twisted.internet.reactor" in sys.modules,
        "txzmq": "txzmq" in sys.modules,
    }))
"""


def commands():
    return {
        plugin.tapname: plugin.module
        for plugin in getPlugins(IServiceMaker)
        if plugin.tapname.startswith("bulletin-")
    }


class PackagingTests(SynchronousTestCase):
    def test_every_package_is_in_the_wheel(self):
        config = ConfigParser()
        config.read(ROOT / "setup.cfg")
        self.assertEqual(config["options"]["packages"].strip(), "find_namespace:")
        patterns = config["options.packages.find"]["include"].split()
        folders = {
            ".".join(path.parent.relative_to(ROOT).parts)
            for top in ("bulletin", "twisted")
            for path in (ROOT / top).rglob("*.py")
        }
        excluded = {name for name in folders if not any(fnmatchcase(name, pattern) for pattern in patterns)}
        self.assertEqual(excluded, set())
        self.assertFalse([pattern for pattern in patterns if fnmatchcase("tests.core", pattern)])

    def test_every_data_file_is_in_the_wheel(self):
        config = ConfigParser()
        config.read(ROOT / "setup.cfg")
        declared = {
            path
            for package, patterns in config["options.package_data"].items()
            for pattern in patterns.split()
            for path in ROOT.glob(f"{package.replace('.', '/').replace('*', 'bulletin/**')}/{pattern}")
        }
        data = {path for path in ROOT.glob("bulletin/**/[!.]*.*") if path.suffix != ".py"}
        self.assertEqual({path for path in data - declared if path.parent.name != "__pycache__"}, set())

    def test_every_source_folder_has_an_init_file(self):
        """A folder without ``__init__.py`` works in a checkout, but is easily left out of a wheel."""
        bare = {
            str(path.parent.relative_to(ROOT))
            for path in (ROOT / "bulletin").rglob("*.py")
            if not (path.parent / "__init__.py").exists()
        }
        self.assertEqual(bare, set())

    def test_twisted_plugin_folder_has_no_init_file(self):
        """An ``__init__.py`` there would shadow Twisted itself, or all other plugins."""
        self.assertEqual(list((ROOT / "twisted").rglob("__init__.py")), [])

    def test_py_typed_marker_exists(self):
        self.assertTrue((ROOT / "bulletin" / "py.typed").exists())

    def test_twistd_finds_every_command(self):
        self.assertEqual(set(commands()), COMMANDS)

    def test_every_console_script_is_callable(self):
        config = ConfigParser()
        config.read(ROOT / "setup.cfg")
        for line in config["options.entry_points"]["console_scripts"].strip().split("\n"):
            module, _, function = line.partition(" = ")[2].partition(":")
            self.assertTrue(callable(getattr(importlib.import_module(module), function)), line)

    def test_loading_the_plugins_does_not_import_bulletin(self):
        code = (
            "import sys; from importlib import import_module; import_module('twisted.plugins.bulletin_plugins'); "
            "sys.exit(any(name.split('.')[0] == 'bulletin' for name in sys.modules))"
        )
        subprocess.run([sys.executable, "-c", code], check=True, cwd=ROOT)

    def test_every_plugin_module_defines_options_and_a_service_without_installing_a_reactor(self):
        modules = sorted(commands().values())
        result = subprocess.run(
            [sys.executable, "-c", INSPECT_COMMANDS, *modules],
            capture_output=True,
            text=True,
            cwd=ROOT,
            check=False,
        )
        self.assertEqual(result.returncode, 0, result.stderr)
        expected = {"options": True, "makes": True, "reactor": False, "txzmq": False}
        self.assertEqual(
            [json.loads(line) for line in result.stdout.splitlines()],
            [{"module": module, **expected} for module in modules],
        )

    def test_every_module_can_be_imported(self):
        for path in sorted((ROOT / "bulletin").rglob("*.py")):
            name = ".".join(path.relative_to(ROOT).with_suffix("").parts)
            importlib.import_module(name.removesuffix(".__init__"))


class TrialScriptTests(SynchronousTestCase):
    def test_finds_the_tests_although_the_checkout_is_not_on_the_path(self):
        """Like a regular installation, the script has the board's plugins in one folder with Twisted's."""
        folder = Path(self.mktemp()).absolute()
        folder.mkdir()
        for module in (twisted_trial.__file__, ROOT / "twisted/plugins/bulletin_plugins.py"):
            shutil.copy2(module, folder)
        (folder / "trial").write_text(
            "import os, sys, twisted.plugins\n"
            "twisted.plugins.__path__[:] = [os.path.dirname(__file__)]\n"
            "sys.path[:] = [each for each in sys.path if os.path.realpath(each) != os.getcwd()]\n"
            "from twisted.scripts.trial import run\n"
            "run()\n"
        )
        command = sys.executable, folder / "trial", f"--temp-directory={folder / 'temp'}", "tests.test_ci"
        for cache in ("cold", "warm"):
            result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
            self.assertEqual(result.returncode, 0, f"{cache} plugin cache: {result.stdout}{result.stderr}")


class LockTests(SynchronousTestCase):
    """If one of these fails, run ``python -m tools.lock``."""

    def test_constraints_pin_every_requirement_of_the_image_and_the_linters(self):
        lines = map(Requirement, lock.CONSTRAINTS.read_text().splitlines()[1:])
        pins = {line.name: [bound.version for bound in line.specifier] for line in lines}
        for requirement in map(Requirement, lock.locked_requirements("lint")):
            name = canonicalize_name(requirement.name)
            is_pinned = name in pins and all(version in requirement.specifier for version in pins[name])
            self.assertTrue(is_pinned, f"{requirement}: run python -m tools.lock")

    def test_npm_locks_are_current_and_name_no_registry(self):
        for project in lock.NPM_PROJECTS:
            manifest = json.loads((project / "package.json").read_text())
            locked = json.loads((project / "package-lock.json").read_text())["packages"]
            for kind in ("dependencies", "devDependencies"):
                self.assertEqual(locked[""].get(kind), manifest.get(kind))
            self.assertEqual([name for name in locked if "resolved" in locked[name]], [])


class VersionTests(SynchronousTestCase):
    """``pip install --upgrade git+URL`` replaces an installation only if the version differs."""

    def setUp(self):
        self.tree = self.unpack(Path(self.mktemp()).resolve())
        config = ConfigParser()
        config.read(ROOT / "setup.cfg")
        self.release = config["metadata"]["version"]

    def unpack(self, tree):
        tree.mkdir()
        for name in ("setup.py", "setup.cfg", "README.md"):
            shutil.copy(ROOT / name, tree)
        return tree

    def version(self, tree, **options):
        command = [sys.executable, "setup.py", "egg_info"]
        subprocess.run(command, cwd=tree, check=True, capture_output=True, **options)
        return Distribution.at(tree / "bulletinboard.egg-info").version

    def git(self, *arguments):
        require(GIT)
        identity = ("-c", "user.name=test", "-c", "user.email=test@example.org")
        command = ["git", *identity, *arguments]
        return subprocess.run(command, cwd=self.tree, check=True, capture_output=True, text=True).stdout

    def commit(self):
        self.git("init")
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "a change")
        return self.git("rev-parse", "HEAD")[:8]

    def test_version_counts_the_commits(self):
        for count in (1, 2):
            commit = self.commit()
            self.assertEqual(self.version(self.tree), f"{self.release}+{count}.g{commit}")

    def test_shallow_clone_has_no_count(self):
        self.commit()
        commit = self.commit()
        self.git("clone", "--depth=1", self.tree.as_uri(), "shallow")
        self.assertEqual(self.version(self.tree / "shallow"), f"{self.release}+0.g{commit}")

    def test_archive_ignores_a_repository_around_it(self):
        self.commit()
        self.assertEqual(self.version(self.unpack(self.tree / "archive")), self.release)

    def test_clone_builds_without_git(self):
        (self.tree / ".git").mkdir()
        self.assertEqual(self.version(self.tree, env={**os.environ, "PATH": ""}), self.release)
