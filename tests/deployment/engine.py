"""The Docker engine that ``DOCKER_HOST`` names.  Tests use no other: somebody's board may run there."""

import os
import subprocess
from pathlib import Path

from twisted.trial.unittest import SkipTest

ROOT = Path(__file__).parents[2]


def run(*command, folder=ROOT, **given):
    """The standard output of a program.

    :raises AssertionError: it failed; with all that it wrote.
    """
    done = subprocess.run(command, cwd=folder, capture_output=True, check=False, **given)
    if done.returncode:
        written = (done.stdout + done.stderr).decode(errors="replace")
        raise AssertionError(f"{command} ended with status {done.returncode}:\n{written}")
    return done.stdout.decode()


def patiently(line):
    """A shell's line that is tried again if it fails, for half a minute."""
    return f"for try in $(seq 30); do ({line}) && exit; sleep 1; done; exit 1"


def need_engine():
    """Skip the test where no engine with Compose can be had."""
    if not os.environ.get("DOCKER_HOST"):
        raise SkipTest("DOCKER_HOST names no Docker engine for tests")
    try:
        run("docker", "info")
        run("docker", "compose", "version")
    except (AssertionError, FileNotFoundError) as error:
        raise SkipTest(f"the Docker engine cannot be used: {error}") from None


def documented(page, words):
    """The block of commands in a page of the docs that has these words."""
    blocks = [block.partition("\n")[2] for block in (ROOT / "docs" / page).read_text().split("```")[1::2]]
    (found,) = [block for block in blocks if words in block]
    return found
