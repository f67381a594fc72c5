"""Measure ``bulletin import`` on a generated export, through a follower, while another client posts.

    python -m benchmarks.importing --messages 100000 --format slack
    python -m benchmarks.importing --messages 100000 --scale 10 --kills 2

The Slack export is of a company with 100 people, 165 public and 12 private channels, each times ``--scale``.
A fifth of the messages are replies, a tenth have a reaction, and a tenth of the people never write.
``--kills`` kills the command that often, and runs it again. The figures then cover all runs.
``cpu_s`` is processor time, ``peak_mib`` the command's peak memory, and ``other_posts`` the other client's latency.
"""

import argparse
import json
import os
import random
import signal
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
PER_DAY = 50
PEOPLE, PUBLIC_CHANNELS, PRIVATE_CHANNELS, MEMBERS = 100, 165, 12, 12
TEXT = "a message of the usual length, with a few more words than it needs, number"


def write_slack(path: Path, messages: int, scale: int) -> None:
    choose, ids = random.Random(0), [f"U{n}" for n in range(PEOPLE * scale)]
    users = [
        {"id": id_, "name": f"user{n}", "profile": {"real_name": f"Person {n}", "title": "Engineer"}}
        for n, id_ in enumerate(ids)
    ]
    for user in users[50::PEOPLE]:
        user["deleted"] = True
    silent, public, channels = set(ids[9::10]), PUBLIC_CHANNELS * scale, []
    for n in range(public + PRIVATE_CHANNELS * scale):
        members, name = (choose.sample(ids, MEMBERS), f"topic-{n}") if n else (ids, "general")
        channels.append(
            {"id": f"C{n}", "name": name, "is_general": not n, "creator": members[0], "members": members}
        )
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as export:
        for file, content in ("users", users), ("channels", channels[:public]), ("groups", channels[public:]):
            export.writestr(f"{file}.json", json.dumps(content))
        for place, channel in enumerate(channels):
            authors = [id_ for id_ in channel["members"] if id_ not in silent]
            count = len(range(place, messages, len(channels)))
            for first in range(0, count, PER_DAY):
                day = [slack_message(n, authors) for n in range(first, min(count, first + PER_DAY))]
                date = datetime.fromtimestamp(float(day[0]["ts"]), UTC)
                export.writestr(f"{channel['name']}/{date:%F}.json", json.dumps(day))


def slack_message(number: int, authors: list[str]) -> dict:
    def timestamp(number: int) -> str:
        return f"{START + number * 86_400 // PER_DAY}.000100"

    message = {
        "user": authors[number % len(authors)],
        "ts": timestamp(number),
        "text": f"<@U1> {TEXT} {number}",
    }
    if number % 5 == 4:
        message["thread_ts"] = timestamp(number - 4)
    if number % 10 == 0:
        message["reactions"] = [{"name": "tada", "users": authors[:1]}]
    if number == 1:
        message["pinned_to"] = ["C"]
    return message


def write_whatsapp(path: Path, messages: int) -> None:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as export, export.open("history.txt", "w") as chat:
        for n in range(messages):
            stamp = f"{datetime.fromtimestamp(START + n * 87, UTC):%d/%m/%Y %H:%M}"
            chat.write(f"{stamp} - Person {n % AUTHORS}: {TEXT} {n}\n".encode())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=100_000)
    parser.add_argument("--format", choices=("slack", "whatsapp"), default="slack")
    parser.add_argument("--scale", type=int, default=1)
    parser.add_argument("--kills", type=int, default=0)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-import-") as folder:
        export = Path(folder) / "export.zip"
        if options.format == "slack":
            write_slack(export, options.messages, options.scale)
        else:
            write_whatsapp(export, options.messages)
        board = ProcessCluster(Path(folder) / "board")
        try:
            board.start()
            print(json.dumps(measure(board, export, options.messages, options.kills)))
        finally:
            board.destroy()


def measure(board: ProcessCluster, export: Path, messages: int, kills: int) -> dict:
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

    def public_posts() -> int:
        return sum(filter(None, ask("channels", **ana)["seqs"][1:]))

    program = [Path(sys.executable).with_name("bulletin"), "--data", board.data(follower)]
    ask("channel", channel="geral")
    ana = {"user": "ana", "token": ask("login", user="ana", password="a long password")["token"]}
    subprocess.run([*program, "user", "ana", "admin"], check=True, stdout=subprocess.DEVNULL)
    for setting, value in ("politica", "convite"), ("finalidade", "equipe"), ("adesao", True):
        ask("set", setting=setting, value=value, **ana)
    before = sum(cpu_seconds(role.running.pid) for role in board.roles)
    started, latencies, usages = time.monotonic(), [], []
    for run in range(1, kills + 2):
        command = subprocess.Popen(
            [*program, "import", export, "--yes", "--public"], stdout=subprocess.DEVNULL
        )
        while not (ended := os.wait4(command.pid, os.WNOHANG))[0]:
            sent = time.monotonic()
            ask("publish", channel="geral", message="still here", **ana)
            latencies.append(time.monotonic() - sent)
            if run <= kills and public_posts() > messages * run / (kills + 1):
                os.kill(command.pid, signal.SIGKILL)  # `Popen.kill` could reap it, and lose its usage.
            time.sleep(0.1)
        command.returncode = os.waitstatus_to_exitcode(ended[1])
        assert command.returncode == (-signal.SIGKILL if run <= kills else 0)
        usages.append(ended[2])
    seconds = time.monotonic() - started
    preview = subprocess.check_output([*program, "--json", "import", export, "--dry-run", "--public"])
    assert sum(json.loads(line).get("done", 0) for line in preview.splitlines()) == messages
    latencies.sort()
    return {
        "messages": messages,
        "wall_s": round(seconds, 1),
        "cpu_s": {
            "command": round(sum(usage.ru_utime + usage.ru_stime for usage in usages), 1),
            "board": round(sum(cpu_seconds(role.running.pid) for role in board.roles) - before, 1),
        },
        "peak_mib": round(max(usage.ru_maxrss for usage in usages) / 1024),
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
