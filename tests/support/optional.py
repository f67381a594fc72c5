"""Decides which optional programs, packages and kernel features this machine has. No other test code does.

    skip = skip_reason(ETCD, TLS)     # in a module or class: skips all its tests
    require(TMUX)                     # in a test: skips the rest of it
    [NGINX.path, "-c", ...]           # does the same, and gives the path
    if self.can_use(AXE_CORE): ...    # in a PartialCase: leaves out one check

If the variable ``TESTS_MAY_LACK`` is set, only the dependencies that it names, separated by spaces, may be
missing. A test that needs another missing one fails, so that CI can't lose tests unnoticed.
"""

import ctypes
import os
import shutil
import socket
import subprocess
import sys
from collections.abc import Callable
from functools import cached_property
from importlib.util import find_spec
from pathlib import Path

import attrs
from twisted.trial.unittest import SkipTest, SynchronousTestCase

from tests.equipment.torture.etcd import is_etcd_installed

ROOT = Path(__file__).parents[2]
MAY_LACK_VARIABLE = "TESTS_MAY_LACK"
UNSHARE = ("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
_PR_GET_MDWE = 66


@attrs.frozen(slots=False)
class Dependency:
    """Something that tests need, and that ``pip install '.[test]'`` doesn't provide.

    :param name: identifies it in skip reasons and in ``TESTS_MAY_LACK``.
    :param advice: how to get it.
    :param probe: returns a false value if it is missing, and otherwise its path or True.
    """

    name: str
    advice: str
    probe: Callable[[], str | Path | bool | None]

    @cached_property
    def found(self) -> str | Path | bool | None:
        """The probe's result. To leave out a check, use `PartialCase.can_use`, which reports that."""
        return self.probe()

    @property
    def path(self) -> str:
        """The path of the program or file. Skips the test if it is missing."""
        require(self)
        return os.fspath(self.found)


def skip_reason(*dependencies: Dependency) -> str | None:
    """Return which of the dependencies are missing and how to get them, or None if all are there.

    :raises AssertionError: one is missing that ``TESTS_MAY_LACK`` doesn't excuse.
    """
    missing = [each for each in dependencies if not each.found]
    if not missing:
        return None
    reason = "missing: " + ", ".join(f"{each.name} ({each.advice})" for each in missing)
    may_lack = os.environ.get(MAY_LACK_VARIABLE)
    if may_lack is not None and any(each.name not in may_lack.split() for each in missing):
        raise AssertionError(f"{reason}. {MAY_LACK_VARIABLE} excuses only: {may_lack}")
    return reason


def require(*dependencies: Dependency) -> None:
    """Skip the rest of the running test unless all dependencies are there."""
    if reason := skip_reason(*dependencies):
        raise SkipTest(reason)


class PartialCase(SynchronousTestCase):
    """A test that leaves out the checks that it can't make. It then counts as skipped, and never as passed."""

    _left_out: str | None = None

    def can_use(self, dependency: Dependency) -> bool:
        """Return whether a check that needs the dependency can be made."""
        reason = skip_reason(dependency)
        if reason and reason not in (self._left_out or ""):
            self._left_out = f"{self._left_out or 'only some checks ran'}; {reason}"
        return reason is None

    def tearDown(self):
        if self._left_out:
            raise SkipTest(self._left_out)


def _succeeds(*command: str, **options) -> bool:
    return bool(shutil.which(command[0])) and (
        subprocess.run(command, capture_output=True, check=False, **options).returncode == 0
    )


def _program(name: str, debian_package: str) -> Dependency:
    return Dependency(name, f"apt install {debian_package}", lambda: shutil.which(name))


def _extra(name: str, *modules: str) -> Dependency:
    return Dependency(name, f"pip install '.[{name}]'", lambda: all(map(find_spec, modules)))


def _has_header(name: str) -> bool:
    return _succeeds("cc", "-fsyntax-only", "-x", "c", "-", input=f"#include <{name}>\n".encode())


def _has_ipv6() -> bool:
    """Containers often have IPv6 sockets, but no address to bind them to."""
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6, dualstack_ipv6=True).close()
    except OSError, ValueError:
        return False
    return True


def _has_docker() -> bool:
    """Only the engine that ``DOCKER_HOST`` names counts: a real board may be running on the default one."""
    return (
        bool(os.environ.get("DOCKER_HOST"))
        and _succeeds("docker", "info")
        and _succeeds("docker", "compose", "version")
    )


def _can_run_as_nobody() -> bool:
    try:
        return _succeeds(sys.executable, "-c", f"import twisted; open({__file__!r})", user="nobody", cwd="/")
    except PermissionError, KeyError:
        return False


def commit(version: str) -> Dependency:
    """Return the dependency on an earlier commit, which archives and shallow clones lack."""
    return Dependency(
        "git-history",
        f"a git clone with the commit {version}",
        lambda: _succeeds("git", "cat-file", "-e", f"{version}^{{commit}}", cwd=ROOT),
    )


# Browsers
CHROMIUM = _program("chromium", "chromium")
CHROMEDRIVER = _program("chromedriver", "chromium-driver")
HEADLESS_SHELL = _program("chromium-headless-shell", "chromium-headless-shell")
"""Chromium's engine without the browser around it. No test needs it, but it saves much processor time."""
FIREFOX = _program("firefox-esr", "firefox-esr")
GECKODRIVER = Dependency("geckodriver", "conda install geckodriver", lambda: shutil.which("geckodriver"))
WEBKIT = _program("WebKitWebDriver", "webkit2gtk-driver")
XVFB = _program("Xvfb", "xvfb")
_AXE_SCRIPT = ROOT / "tests/browser/node_modules/axe-core/axe.min.js"
AXE_CORE = Dependency(
    "axe-core", "npm install, in tests/browser", lambda: _AXE_SCRIPT.exists() and _AXE_SCRIPT
)
_OIDC_PACKAGE = ROOT / "tests/browser/node_modules/oidc-provider"
OIDC_PROVIDER = Dependency(
    "oidc-provider", "npm install, in tests/browser", lambda: _OIDC_PACKAGE.exists() and _OIDC_PACKAGE
)

# Languages
BASH = _program("bash", "bash")
GO = _program("go", "golang-go")
NODE = Dependency(
    "node",
    "Node.js 26 or newer",
    lambda: _succeeds("node", "-e", "assert(parseInt(process.versions.node) >= 26)") and shutil.which("node"),
)
NODE_ZEROMQ = Dependency(
    "node-zeromq",
    "npm install, in examples",
    lambda: _succeeds("node", "-e", 'require("zeromq"); require("@msgpack/msgpack")', cwd=ROOT / "examples"),
)
C_COMPILER = Dependency(
    "cc", "apt install gcc libc6-dev", lambda: _has_header("stdio.h") and shutil.which("cc")
)
LIBZMQ = Dependency("libzmq", "apt install libzmq3-dev", lambda: _has_header("zmq.h"))
JANSSON = Dependency("jansson", "apt install libjansson-dev", lambda: _has_header("jansson.h"))

# Servers and tools
ALERTMANAGER = Dependency(
    "alertmanager",
    "apt install prometheus-alertmanager",
    lambda: shutil.which("prometheus-alertmanager") or shutil.which("alertmanager"),
)
CADDY = _program("caddy", "caddy")
CURL = _program("curl", "curl")
DOCKER = Dependency("docker", "set DOCKER_HOST to an engine for tests, with Compose", _has_docker)
ETCD = Dependency("etcd", "apt install etcd-server", is_etcd_installed)
GIT = _program("git", "git")
IP = _program("ip", "iproute2")
MICROMAMBA = Dependency("micromamba", "conda install micromamba", lambda: shutil.which("micromamba"))
NGINX = _program("nginx", "nginx")
OPENSSL = _program("openssl", "openssl")
PEBBLE = _program("pebble", "pebble")
PEBBLE_DNS = _program("pebble-challtestsrv", "pebble")
PROMTOOL = _program("promtool", "prometheus")
SEAWEEDFS = Dependency("weed", "conda install seaweedfs", lambda: shutil.which("weed"))
TMUX = _program("tmux", "tmux")
WINE = _program("wine", "wine wine64")
ZBARIMG = _program("zbarimg", "zbar-tools")

# Python and its packages
LAZY_IMPORTS = Dependency("lazy-imports", "Python 3.15 or newer", lambda: sys.version_info >= (3, 15))
ATHERIS = _extra("fuzz", "atheris")
BOTOCORE = _extra("s3", "botocore")
TLS = _extra("tls", "OpenSSL", "service_identity", "idna")

# The kernel
IPV6 = Dependency("ipv6", "the address ::1", _has_ipv6)
MEMORY_DENY_WRITE_EXECUTE = Dependency(
    "mdwe", "Linux 6.3 or newer", lambda: ctypes.CDLL(None).prctl(_PR_GET_MDWE, 0, 0, 0, 0) >= 0
)
OTHER_USER = Dependency(
    "other-user", "root, and a Python and a checkout that all can read", _can_run_as_nobody
)
NAMESPACES = Dependency(
    "namespaces",
    "run as root, with unshare, nsenter and mount",
    lambda: all(map(shutil.which, ("nsenter", "mount"))) and _succeeds(*UNSHARE, "true"),
)
