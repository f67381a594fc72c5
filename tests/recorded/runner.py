"""Run many commands from one preloaded interpreter, because imports take 90% of a command's time.

    python tests/recorded/runner.py COMMANDS.json

``commands.py`` starts this script with the version under test in ``PYTHONPATH``. Each command runs in a
forked child that calls the entry point of the installed script. The results are printed as JSON.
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
"""The entry points of the installed scripts."""


def preload():
    """Import the commands' modules without installing a reactor, because each child needs its own."""
    for module in pkgutil.walk_packages(bulletin.cli.__path__, "bulletin.cli."):
        importlib.import_module(module.name)
    importlib.import_module("twisted.internet.epollreactor")
    list(getPlugins(IServiceMaker))
    assert "twisted.internet.reactor" not in sys.modules


def run_all(commands):
    """Fork for each command. Return the entry point in a child; print the results in the parent."""
    results = []
    for command in commands:
        files = [tempfile.TemporaryFile() for _ in range(3)]  # noqa: SIM115 - they are closed below
        files[0].write(command["input"].encode())
        files[0].seek(0)
        # A command that streams output runs until ``head`` closes the pipe.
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
            for file in (*files, out):
                file.close()  # newer Pythons print an error if a finalizer finds its descriptor closed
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
    __doc__ = None  # otherwise Twisted prints it in --help
    preload()
    gc.freeze()
    entry_point = run_all(json.loads(Path(sys.argv[1]).read_text()))
    if entry_point is not None:
        status = 0
        try:
            entry_point()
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
        os._exit(status)  # skip interpreter cleanup, which would dominate a short command's time
