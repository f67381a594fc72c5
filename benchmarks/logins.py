"""Measure how long users wait when a whole classroom logs in at the same moment.

    python -m benchmarks.logins --people 40 --runs 5

Starts a board, gives every user a password, and logs them all in at once through the web role, retrying as the
page does. Each run prints one line: ``first`` counts the users whose first request succeeded, ``in`` all who
logged in, ``median_s`` and ``last_s`` are their waits, and ``answer_s`` is the slowest single response.
``--busy N`` adds N processes that each keep a core busy.

Five runs of 40 users on two shared cores (AMD EPYC, load average 4 to 12): every login succeeded. In the two fastest
runs, all first requests succeeded and the last user waited 4 s. In the slowest, 5 did and the last user waited 30 s.
"""

import argparse
import http.client
import json
import multiprocessing
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from pathlib import Path

from tests.equipment.torture.cluster import free_base_port

LOGIN_TIMEOUT_SECONDS = 60.0
PASSWORD_CACHE_SECONDS = 31.0
"""After this long, a server no longer remembers a verified password and has to hash it again."""


def spin() -> None:
    """Keep a core busy."""
    while True:
        pass


class User:
    """Logs in as the page does, and records the response times."""

    def __init__(self, port: int, name: str) -> None:
        self.port = port
        self.name = name
        self.response_times: list[float] = []
        self.waited = 0.0
        self.succeeded = False

    def request_login(self, body: bytes) -> dict:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=15)
        started = time.monotonic()
        try:
            connection.request("POST", "/api/login", body)
            return json.loads(connection.getresponse().read())
        finally:
            connection.close()
            self.response_times.append(time.monotonic() - started)

    def log_in(self, start: threading.Barrier) -> None:
        fields = {"user": self.name, "password": f"segredo de {self.name}", "id": str(uuid.uuid4())}
        start.wait()
        started = time.monotonic()
        while time.monotonic() - started < LOGIN_TIMEOUT_SECONDS:
            response = self.request_login(json.dumps(fields).encode())
            if "tente_em" not in response:
                self.succeeded = response["status"] == "sucesso"
                break
            time.sleep(response["tente_em"])
        self.waited = time.monotonic() - started


def measure_logins(port: int, number: int) -> dict:
    """Log in ``number`` users at the same moment, and return the statistics."""
    names = [f"aluno{each}" for each in range(number)]
    for name in names:
        User(port, name).log_in(threading.Barrier(1))  # the first login sets the password
    time.sleep(PASSWORD_CACHE_SECONDS)
    users = [User(port, name) for name in names]
    start = threading.Barrier(number)
    threads = [threading.Thread(target=user.log_in, args=(start,)) for user in users]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    waits = sorted(user.waited for user in users)
    return {
        "first": sum(user.succeeded and len(user.response_times) == 1 for user in users),
        "in": sum(user.succeeded for user in users),
        "median_s": round(waits[number // 2], 1),
        "last_s": round(waits[-1], 1),
        "answer_s": round(max(max(user.response_times) for user in users), 1),
    }


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--people", type=int, default=40)
    parser.add_argument("--busy", type=int, default=0, help="other processes that want a core")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    busy = [multiprocessing.Process(target=spin, daemon=True) for _ in range(options.busy)]
    twistd = [str(Path(sys.executable).with_name("twistd")), "-n", "--pidfile="]
    for _ in range(options.runs):
        base_port = free_base_port()
        with tempfile.TemporaryDirectory(prefix="bulletin-logins-") as folder:
            command = [*twistd, "bulletin-board", f"--base-port={base_port}", f"--data={folder}/data"]
            board = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
            try:
                while "All roles are ready now." not in board.stdout.readline():
                    assert board.poll() is None, "the board did not start"
                for process in busy:
                    if not process.is_alive():
                        process.start()
                print(json.dumps(measure_logins(base_port + 4, options.people)), flush=True)
            finally:
                board.terminate()
                board.communicate()
    return 0


if __name__ == "__main__":
    sys.exit(main())
