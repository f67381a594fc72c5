"""Runs commands one after the other, without starting Python for each: nine tenths of their work is to import the same modules.

    python tests/recorded/runner.py COMMANDS.json

``commands.py`` starts this with the version to run in ``PYTHONPATH``.  The results are printed as JSON.  Each command runs in a child of
this process, which calls the same function as the installed script does.
"""

import gc
import importlib
import json
import os
import pkgutil
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

from twisted.application.service import IServiceMaker
from twisted.plugin import getPlugins
from twisted.scripts import twistd

import bulletin.cli
from bulletin.cli.main import main as bulletin_main

PROGRAMS = {"twistd": twistd.run, "bulletin": bulletin_main}
"""The functions that the installed scripts call."""


def load():
    """Import what the commands import, but no reactor: each process needs its own."""
    for module in pkgutil.walk_packages(bulletin.cli.__path__, "bulletin.cli."):
        importlib.import_module(module.name)
    importlib.import_module("twisted.internet.epollreactor")
    list(getPlugins(IServiceMaker))
    assert "twisted.internet.reactor" not in sys.modules


def run_all(commands):
    """Run them; in a child, the function to go on with."""
    results = []
    for command in commands:
        files = [tempfile.TemporaryFile() for _ in range(3)]  # noqa: SIM115 - they are closed below
        files[0].write(command["input"].encode())
        files[0].seek(0)
        # A reader of so many lines, for what runs until its reader has enough.
        head = None
        if command["lines"] is not None:
            head = subprocess.Popen(
                ["head", "-n", str(command["lines"])], stdin=subprocess.PIPE, stdout=files[1]
            )
        child = os.fork()
        if child == 0:
            out = files[1] if head is None else head.stdin
            for number, file in enumerate((files[0], out, files[2])):
                os.dup2(file.fileno(), number)
            os.closerange(3, 256)
            os.environ.clear()
            os.environ.update(command["environment"])
            os.chdir(command["folder"])
            sys.argv = command["words"]
            return PROGRAMS[Path(sys.argv[0]).name]
        if head is not None:
            head.stdin.close()
            head.wait()
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        outputs = []
        for file in files[1:]:
            file.seek(0)
            outputs.append(file.read().decode())
        for file in files:
            file.close()
        results.append([status, *outputs])
    json.dump(results, sys.stdout)
    return None


if __name__ == "__main__":
    __doc__ = None  # Twisted would print it below the options
    load()
    gc.freeze()
    go_on = run_all(json.loads(Path(sys.argv[1]).read_text()))
    if go_on is not None:
        status = 0
        try:
            go_on()
        except SystemExit as end:
            status = end.code or 0
        except BaseException:  # noqa: BLE001 - the interpreter would print it, too
            traceback.print_exc()
            status = 1
        if isinstance(status, str):
            sys.stderr.write(f"{status}\n")
            status = 1
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(status)  # an interpreter that cleans up takes most of a short command's time
