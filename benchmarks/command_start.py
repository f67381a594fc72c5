"""Measure the CPU time of short commands, most of which goes into imports.

    python -m benchmarks.command_start
    python -m benchmarks.command_start ../old/.venv/bin/bulletin .venv/bin/bulletin

If several programs are given, their runs are interleaved, and each is compared with the first.
With --instructions, Valgrind counts the instructions of a few commands instead.
"""

import argparse
import os
import re
import resource
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median

from tests.equipment.torture.cluster import free_base_port

COMMANDS = ("--version", "--help", "post geral oi")
COUNTED_COMMANDS = ("post geral oi", "read geral", "channels --json", "post geral oi --broker={web}")


def cpu_seconds(program, command):
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run([program, *command.split()], stdout=subprocess.DEVNULL, check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def compare(programs, command, rounds):
    runs = [[cpu_seconds(program, command) for program in programs] for _ in range(rounds)]
    for column, program in enumerate(programs):
        seconds, ratio = median(run[column] for run in runs), median(run[column] / run[0] for run in runs)
        print(f"{command:14} {seconds:.2f} s  {ratio:.2f} of the first  {program}")


def instructions(program, command):
    cpu_seconds(program, command)  # compiles the modules
    valgrind = ["valgrind", "--tool=cachegrind", "--cache-sim=no", f"--cachegrind-out-file={os.devnull}"]
    argv = [*valgrind, program, *command.split(), "--timeout=60"]
    report = subprocess.run(argv, capture_output=True, text=True, check=True).stderr
    return int(re.search(r"I +refs: +([\d,]+)", report)[1].replace(",", ""))


def compare_instructions(programs, command):
    counts = [instructions(program, command) for program in programs]
    for program, count in zip(programs, counts, strict=True):
        print(f"{command:14} {count / 1e6:.0f} million  {count / counts[0]:.2f} of the first  {program}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("programs", nargs="*", default=[Path(sys.executable).with_name("bulletin")])
    parser.add_argument("--rounds", type=int, default=31)
    parser.add_argument("--instructions", action="store_true")
    parser.add_argument("--base-port", type=int)
    options = parser.parse_args()
    first, port = options.programs[0], options.base_port or free_base_port()
    with tempfile.TemporaryDirectory(prefix="bulletin-commands-") as folder:
        os.environ.update(XDG_CONFIG_HOME=folder, XDG_STATE_HOME=folder)
        start = [first, "start", f"--data={folder}/data", f"--base-port={port}"]
        with subprocess.Popen(start, stdout=subprocess.DEVNULL) as board:
            try:
                cpu_seconds(first, f"connect 127.0.0.1:{port} --user ana --timeout 60")
                cpu_seconds(first, "create geral")
                if options.instructions:
                    for command in COUNTED_COMMANDS:
                        compare_instructions(
                            options.programs, command.format(web=f"http://127.0.0.1:{port + 4}")
                        )
                else:
                    for command in COMMANDS:
                        compare(options.programs, command, options.rounds)
            finally:
                board.terminate()


if __name__ == "__main__":
    main()
