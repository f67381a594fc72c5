"""Measures the CPU time of one scrape of a machine, in all its processes: ``python -m benchmarks.scrape``."""

import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.request import urlopen

from tests.equipment.torture.cluster import LOOPBACK, free_base_port

SCRAPES = 300


def scrape(address: str) -> list[str]:
    with urlopen(f"http://{address}/metrics") as response:
        return [line for line in response.read().decode().splitlines() if not line.startswith("#")]


def cpu_seconds(samples: list[str]) -> float:
    return sum(float(each.split()[-1]) for each in samples if each.startswith("process_cpu_seconds_total"))


def main() -> None:
    base = free_base_port()
    address = f"{LOOPBACK}:{base + 10}"
    command = Path(sys.executable).with_name("bulletin"), "start", f"--base-port={base}", "--metrics", address
    with (
        tempfile.TemporaryDirectory() as folder,
        subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as board,
    ):
        try:
            assert any("All roles are ready" in line for line in board.stdout), "the board has stopped"
            first, *_, last = (scrape(address) for _ in range(SCRAPES + 1))
        finally:
            board.terminate()
    milliseconds = 1000 * (cpu_seconds(last) - cpu_seconds(first)) / SCRAPES
    print(f"{len(last)} series; {milliseconds:.0f} ms of CPU time per scrape, including the idle board's")


if __name__ == "__main__":
    main()
