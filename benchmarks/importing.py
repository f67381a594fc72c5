"""Measure ``bulletin import`` on a generated export, through a follower, while another client posts.

    python -m benchmarks.importing --messages 100000 --format slack

In the Slack export, a fifth of the messages are replies, and a tenth have a reaction. All go into one channel.
``cpu_s`` is processor time, ``peak_mib`` the command's peak memory, and ``other_posts`` the other client's latency.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
import zipfile
from datetime import UTC, datetime
from pathlib import Path

import zmq

from benchmarks.publish import cpu_seconds
from tests.equipment.torture.cluster import ProcessCluster

START = 1_600_000_000
AUTHORS = 50
PER_DAY = 1000
TEXT = "a message of the usual length, with a few more words than it needs, number"


def write_slack(path: Path, messages: int) -> None:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as export:
        export.writestr("channels.json", json.dumps([{"id": "C1", "name": "history"}]))
        export.writestr(
            "users.json", json.dumps([{"id": f"U{n}", "name": f"user{n}"} for n in range(AUTHORS)])
        )
        for first in range(0, messages, PER_DAY):
            day = []
            for n in range(first, min(messages, first + PER_DAY)):
                message = {
                    "user": f"U{n % AUTHORS}",
                    "ts": f"{START + n * 87}.000100",
                    "text": f"<@U1> {TEXT} {n}",
                }
                if n % 5 == 4:
                    message["thread_ts"] = f"{START + (n - 4) * 87}.000100"
                if n % 10 == 0:
                    message["reactions"] = [{"name": "tada", "users": ["U2"]}]
                day.append(message)
            export.writestr(
                f"history/{datetime.fromtimestamp(START + first * 87, UTC):%F}.json", json.dumps(day)
            )


def write_whatsapp(path: Path, messages: int) -> None:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as export, export.open("history.txt", "w") as chat:
        for n in range(messages):
            stamp = f"{datetime.fromtimestamp(START + n * 87, UTC):%d/%m/%Y %H:%M}"
            chat.write(f"{stamp} - Person {n % AUTHORS}: {TEXT} {n}\n".encode())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=100_000)
    parser.add_argument("--format", choices=("slack", "whatsapp"), default="slack")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-import-") as folder:
        export = Path(folder) / "export.zip"
        (write_slack if options.format == "slack" else write_whatsapp)(export, options.messages)
        board = ProcessCluster(Path(folder) / "board")
        try:
            board.start()
            print(json.dumps(measure(board, export, options.messages)))
        finally:
            board.destroy()


def measure(board: ProcessCluster, export: Path, messages: int) -> dict:
    leader = board.leader()
    follower = next(server for server in board.servers if server is not leader)
    socket = zmq.Context.instance().socket(zmq.REQ)
    socket.linger, socket.rcvtimeo = 0, 30_000
    socket.connect(board.broker_endpoint)

    def ask(service, **data):
        socket.send_json({"service": service, "data": data})
        reply = socket.recv_json()["data"]
        assert reply["status"] in ("OK", "sucesso"), reply
        return reply

    ask("channel", channel="geral")
    before = sum(cpu_seconds(role.running.pid) for role in board.roles)
    started, latencies = time.monotonic(), []
    program = Path(sys.executable).with_name("bulletin")
    command = subprocess.Popen(
        [program, "--data", board.data(follower), "import", export, "--yes", "--public"],
        stdout=subprocess.DEVNULL,
    )
    while not (ended := os.wait4(command.pid, os.WNOHANG))[0]:
        sent = time.monotonic()
        ask("publish", user="ana", channel="geral", message="still here")
        latencies.append(time.monotonic() - sent)
        time.sleep(0.1)
    seconds, (_, status, usage) = time.monotonic() - started, ended
    command.returncode = os.waitstatus_to_exitcode(status)
    assert command.returncode == 0
    assert ask("history", channel="history", limit=1)["messages"][0]["seq"] == messages
    latencies.sort()
    return {
        "messages": messages,
        "wall_s": round(seconds, 1),
        "cpu_s": {
            "command": round(usage.ru_utime + usage.ru_stime, 1),
            "board": round(sum(cpu_seconds(role.running.pid) for role in board.roles) - before, 1),
        },
        "peak_mib": round(usage.ru_maxrss / 1024),
        "leader_peak_mib": peak_mib(leader.running.pid),
        "other_posts": {
            "median_ms": round(1000 * latencies[len(latencies) // 2]),
            "worst_ms": round(1000 * latencies[-1]),
        },
    }


def peak_mib(pid: int) -> int:
    return round(int(Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024)


if __name__ == "__main__":
    main()
