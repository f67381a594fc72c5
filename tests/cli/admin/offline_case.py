"""Runs the admin commands that work on files, and need no running server."""

import io
import json

from twisted.trial.unittest import TestCase

from bulletin.cli.admin import Options
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import Console, Printer
from bulletin.i18n import Language
from tests.support.tty_buffer import TtyBuffer


class OfflineCommandCase(TestCase):
    """The latest command's output is in the buffers ``out`` and ``err``."""

    def start(self, *words, as_json=True):
        """Start a command, and return its job and a Deferred for the exit status."""
        options = Options({})
        options.parseOptions([*["--json"] * as_json, *map(str, words)])
        self.out, self.err = io.BytesIO(), TtyBuffer()
        show = Printer(Console(self.out, self.err), Language(), options["json"])
        admin = Admin(options, show)
        admin.startService()
        return admin, admin.done

    async def run_command(self, *words):
        """Run a command, and return its exit status and the JSON objects that it printed."""
        status = await self.start(*words)[1]
        return status, [json.loads(line) for line in self.out.getvalue().splitlines()]
