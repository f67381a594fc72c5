"""Measure the cost of an idle board: `bulletin start` with its web page, in a new directory.

    python -m benchmarks.idle --rounds 3
    python -m benchmarks.idle --rounds 5 ../old/.venv/bin/bulletin .venv/bin/bulletin

Prints the time until "All roles are ready", the processor time of the start and of ``--seconds`` idle seconds, and the wake-ups and
memory (PSS) of each process. If several commands are given, their runs are interleaved.

For two minutes after the start's health checks, the web role still polls as if it were in use. ``--settle 125`` skips that time.
"""

import argparse
import os
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.equipment.torture.cluster import free_base_port

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
READY = "All roles are ready"
START_TIMEOUT_SECONDS = 60
ROW = re.compile(r"  (\w+) +(\d+) +\d+ +(?:tcp|\S+:\d)")


def processor_seconds(pid):
    """Return the CPU time of a process, including its children that have exited."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / TICKS_PER_SECOND


def activity(pid):
    """Return a process's exact CPU time in seconds, and how often its threads have gone to sleep."""
    statuses = (file.read_text() for file in Path(f"/proc/{pid}/task").glob("*/status"))
    sleeps = sum(
        int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", text, re.MULTILINE)[1]) for text in statuses
    )
    return time.clock_gettime(~pid << 3 | 2), sleeps  # the clock id that clock_getcpuclockid(3) returns


def pss_mib(pid):
    """Return a process's proportional set size in MiB."""
    return (
        int(re.search(r"^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE)[1]) / 1024
    )


def process_tree(pid):
    """Return the pids of a process and its descendants."""
    parents = {}
    for file in Path("/proc").glob("[0-9]*/stat"):
        try:
            parents[int(file.parent.name)] = int(file.read_text().rpartition(")")[2].split()[1])
        except OSError:  # the process has exited
            continue
    found = [pid]
    for each in found:
        found += [child for child, parent in parents.items() if parent == each]
    return found


def measure(command, seconds, settle):
    """Start a board once, and return the seconds until it is ready and a row for each process."""
    with tempfile.TemporaryDirectory(prefix="bulletin-idle-") as folder:
        argv = (command, "start", "--data", f"{folder}/data", "--base-port", str(free_base_port()))
        started = time.monotonic()
        board = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True, cwd=folder)
        try:
            names = {board.pid: "supervisor"}
            for text in board.stdout:
                if row := ROW.match(text):
                    names[int(row[2])] = row[1]
                if READY in text:
                    break
            else:
                raise SystemExit(f"{command} ended before the board was ready.")
            ready = time.monotonic() - started
            assert ready < START_TIMEOUT_SECONDS, f"not ready after {START_TIMEOUT_SECONDS} s"
            pids = process_tree(board.pid)
            start = {pid: processor_seconds(pid) for pid in pids}
            time.sleep(settle)  # skip the extra work right after startup
            before = {pid: activity(pid) for pid in pids}
            time.sleep(seconds)
            rows = []
            for pid in pids:
                used, sleeps = (
                    (new - old) / seconds for new, old in zip(activity(pid), before[pid], strict=True)
                )
                rows.append((names.get(pid, "other"), start[pid], 100 * used, sleeps, pss_mib(pid)))
            return ready, rows
        finally:
            board.send_signal(signal.SIGTERM)
            board.communicate()


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    default_command = str(Path(sys.executable).with_name("bulletin"))
    parser.add_argument(
        "commands", nargs="*", default=[default_command], help="the command bulletin of each version"
    )
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--seconds", type=float, default=20)
    parser.add_argument("--settle", type=float, default=3, help="seconds to wait before measuring")
    options = parser.parse_args()
    results = {command: [] for command in options.commands}
    for _ in range(options.rounds):
        for command, measured in results.items():
            ready, rows = measure(Path(command).absolute(), options.seconds, options.settle)
            measured.append((ready, *(sum(column) for column in list(zip(*rows, strict=True))[1:])))
            print(f"\n{command}\n{'':12}  start, s  idle, %  wake-ups/s  PSS, MiB")
            for name, *values in rows:
                print(f"{name:12}  " + "{:8.2f}  {:7.2f}  {:10.1f}  {:8.1f}".format(*values))
            print(
                "{1:>22.2f}  {2:7.2f}  {3:10.1f}  {4:8.1f}   ready after {0:.2f} s".format(*measured[-1]),
                flush=True,
            )
    print(
        "\nmedians: ready after, s; processor time of the start, s; idle, % of a core; wake-ups a second; PSS, MiB"
    )
    for command, measured in results.items():
        print(
            "  ".join(f"{statistics.median(column):7.2f}" for column in zip(*measured, strict=True)), command
        )


if __name__ == "__main__":
    main()
