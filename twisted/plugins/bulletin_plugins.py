"""Registers this package's twistd commands. A command's module is imported only when it is run."""

import sys
from copy import copy
from importlib.util import find_spec
from pathlib import Path

from twisted.application.service import ServiceMaker

from twisted.plugins import twisted_trial


class LinuxServiceMaker(ServiceMaker):
    """A command that, on any system but Linux, says so instead of importing its module."""

    @property
    def options(self) -> object:
        from bulletin.runtime.linux_only import require_linux  # noqa: PLC0415 - only when the command is run

        require_linux()
        return super().options


board = LinuxServiceMaker(
    "BulletInBoard, all of it",
    "bulletin.roles.supervisor",
    "Runs a whole board on this machine.",
    "bulletin-board",
)
broker = LinuxServiceMaker(
    "BulletInBoard broker",
    "bulletin.roles.broker",
    "Passes requests from clients to the servers.",
    "bulletin-broker",
)
proxy = LinuxServiceMaker(
    "BulletInBoard proxy",
    "bulletin.roles.proxy",
    "Passes new posts from the servers to the clients.",
    "bulletin-proxy",
)
reference = LinuxServiceMaker(
    "BulletInBoard reference",
    "bulletin.roles.reference",
    "Keeps the list of servers and synchronizes their clocks.",
    "bulletin-reference",
)
server = LinuxServiceMaker(
    "BulletInBoard server",
    "bulletin.roles.server",
    "Stores all posts, together with the other servers.",
    "bulletin-server",
)
client = ServiceMaker(
    "BulletInBoard client",
    "bulletin.cli.service",
    "Posts and reads, with commands or in a chat.",
    "bulletin-client",
)
bot = LinuxServiceMaker(
    "BulletInBoard bot",
    "bulletin.roles.bot",
    "Posts and reads automatically, to generate load.",
    "bulletin-bot",
)
web = LinuxServiceMaker(
    "BulletInBoard web",
    "bulletin.roles.web",
    "Serves the board to browsers, and to scripts over HTTP.",
    "bulletin-web",
)
push = LinuxServiceMaker(
    "BulletInBoard push relay",
    "bulletin.roles.push_relay",
    "Lets servers without internet access reach the push services.",
    "bulletin-push",
)
admin = LinuxServiceMaker(
    "BulletInBoard administration",
    "bulletin.cli.admin",
    "Manages a board's servers, users and data.",
    "bulletin-admin",
)

# Make "trial tests" work in a checkout: the script doesn't put the working directory on the path. Reporters are
# the only plugins that it loads first, hence this alias of the default one. It stops at the first match, so a
# new module, which would come last in an existing plugin cache, would not be loaded.
reporter = copy(twisted_trial.Tree)
reporter.longOpt, reporter.shortOpt = "bulletin", None

if Path(sys.argv[0]).name == "trial" and Path("twisted", "plugins", Path(__file__).name).is_file():
    sys.path.insert(0, str(Path.cwd()))
    if find_spec("hypothesis") is None:
        sys.stderr.write("Some tests need more packages. Install them with: pip install '.[test]'\n")
