"""Runs helper modules in their own network, mount and PID namespaces, where they may change DNS and links."""

import subprocess
import sys
from pathlib import Path

from twisted.trial.unittest import SkipTest

ROOT = Path(__file__).parents[2]
UNSHARE = ("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")


def run_in_namespaces(module, *arguments, prepare="true"):
    """Run a module in new namespaces, and return its standard output.

    :param prepare: a shell command to run in the namespaces first.
    :raises AssertionError: the module failed.
    :raises SkipTest: this machine does not support such namespaces.
    """
    probe = subprocess.run([*UNSHARE, "ip", "link"], capture_output=True, text=True, check=False)
    if probe.returncode:
        raise SkipTest(f"this machine has no network namespaces: {probe.stderr.strip()}")
    result = subprocess.run(
        [
            *UNSHARE,
            *("sh", "-c", f'{prepare} && exec "$@"', "sh", sys.executable, "-m", module, *arguments),
        ],
        capture_output=True,
        text=True,
        check=False,
        cwd=ROOT,
    )
    if result.returncode:
        raise AssertionError(f"{module}: status {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout
