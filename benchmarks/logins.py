"""How long a class waits that logs in at the same moment.

    python -m benchmarks.logins --people 40 --runs 5

Starts a board, gives everybody a password, and then has everybody log in at once, through the page's role and with the page's rules for
trying again. Each line of output is one such class: ``first`` is the number of people whose first request succeeded, ``in`` that of all who
got in, ``median_s`` and ``last_s`` how long they waited, and ``answer_s`` the longest time to any single answer. With ``--busy``, so many
other processes want a core all the time.

Five classes of 40 on two cores (AMD EPYC) that also had other work, with a load average between 4 and 12: everybody got in each time. In the two
quickest, all first requests succeeded, and the last person waited 4 s. In the slowest, 5 of them did, and the last one waited 30 s.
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

from bulletin.torture.cluster import free_base_port

PATIENCE = 60.0
KEPT_SECONDS = 31.0
"""After these, a server has to check a password again that it has seen."""


def spin() -> None:
    """Keep a core busy."""
    while True:
        pass


class Person:
    """One browser."""

    def __init__(self, port: int, name: str) -> None:
        self.port = port
        self.name = name
        self.answers: list[float] = []
        self.waited = 0.0
        self.succeeded = False

    def ask(self, body: bytes) -> dict:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=15)
        begun = time.monotonic()
        try:
            connection.request("POST", "/api/login", body)
            return json.loads(connection.getresponse().read())
        finally:
            connection.close()
            self.answers.append(time.monotonic() - begun)

    def log_in(self, start: threading.Barrier) -> None:
        fields = {"user": self.name, "password": f"segredo de {self.name}", "id": str(uuid.uuid4())}
        start.wait()
        begun = time.monotonic()
        while time.monotonic() - begun < PATIENCE:
            answer = self.ask(json.dumps(fields).encode())
            if "tente_em" not in answer:
                self.succeeded = answer["status"] == "sucesso"
                break
            time.sleep(answer["tente_em"])
        self.waited = time.monotonic() - begun


def everybody(port: int, number: int) -> dict:
    """One login of each, at the same moment."""
    names = [f"aluno{each}" for each in range(number)]
    for name in names:
        Person(port, name).log_in(threading.Barrier(1))  # this chooses the password
    time.sleep(KEPT_SECONDS)
    people = [Person(port, name) for name in names]
    start = threading.Barrier(number)
    threads = [threading.Thread(target=person.log_in, args=(start,)) for person in people]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    waits = sorted(person.waited for person in people)
    return {
        "first": sum(person.succeeded and len(person.answers) == 1 for person in people),
        "in": sum(person.succeeded for person in people),
        "median_s": round(waits[number // 2], 1),
        "last_s": round(waits[-1], 1),
        "answer_s": round(max(max(person.answers) for person in people), 1),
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
                print(json.dumps(everybody(base_port + 4, options.people)), flush=True)
            finally:
                board.terminate()
                board.communicate()
    return 0


if __name__ == "__main__":
    sys.exit(main())
