"""Run trial with these arguments, and then list the twenty slowest tests.

    python -m tests.slowest -j3 tests.quick

For the times of all tests, run trial with an absolute path in the variable ``TEST_TIMES``.
"""

import os
import subprocess
import sys
from tempfile import NamedTemporaryFile

if __name__ == "__main__":
    with NamedTemporaryFile("r") as times:
        trial = [sys.executable, "-m", "twisted.trial", *sys.argv[1:]]
        status = subprocess.call(trial, env=os.environ | {"TEST_TIMES": times.name})
        lines = sorted(times, key=lambda line: -float(line.split()[0]))
    print("\nseconds     CPU  test\n", *lines[:20], sep="", end="")
    sys.exit(status)
