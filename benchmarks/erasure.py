"""Erase a user of every feature, while another client posts, and search the disks for their words.

    python -m benchmarks.erasure --posts 100000

The person's posts alternate with somebody else's. ``gone_after_s`` is the time from the command's end until
no file in a data directory has the person's words. The run fails if some remain, there or in a new backup.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from base64 import b64encode
from contextlib import suppress
from pathlib import Path

import zmq

from tests.equipment.torture.cluster import ProcessCluster

WORD = "xylophonequartz"
WAIT_SECONDS = 900


def use_every_feature(ask) -> None:
    zoe, bia, _ = (
        {"user": name, "token": ask("login", user=name, password="secret", device=device)["token"]}
        for name, device in (("zoe", WORD), ("bia", "phone"), ("caio", "phone"))
    )
    here, key = {"channel": "geral"}, "bib_" + "k" * 32
    ask("channel", **zoe, **here)
    ask("poll", **bia, **here, question="when?", options=["now", "later"])
    ask("poll", **zoe, **here, question=WORD, options=[WORD, "no"])
    ask("vote", **zoe, **here, seq=1, options=[1])
    ask("react", **zoe, **here, seq=1, emoji="👍")
    for file in ("a" * 32, "b" * 32):
        content = (WORD + file).encode()
        ask("upload", **zoe, file=file, size=len(content), part=1, data=b64encode(content).decode())
    ask("publish", **zoe, **here, message=f"@bia {WORD}", reply=1, files=[{"id": "a" * 32, "name": WORD}])
    ask("edit", **zoe, **here, seq=3, message=f"{WORD} again")
    ask("pin", **zoe, **here, seq=3)
    ask("set", **zoe, setting="apelido", value=WORD)
    ask("message", **zoe, dst="bia", message=WORD)
    ask("add_bot", **zoe, name="robot", key=key)
    ask("publish", token=key, **here, message=WORD)
    ask("create_webhook", **zoe, **here, name="ci", key="bib_" + "h" * 32)
    group = ask("group", **zoe, members=["bia", "caio"])["channel"]
    ask("publish", **zoe, channel=group, message=WORD)
    ask("set", **zoe, channel=group, setting="papel", which="zoe")


def files_with_word(*folders: Path) -> dict[str, int]:
    counts = {}
    for path in (path for folder in folders for path in folder.rglob("*") if path.is_file()):
        with suppress(FileNotFoundError):  # The servers are deleting logs and blobs.
            counts[str(path)] = path.read_bytes().count(WORD.encode())
    return {path: count for path, count in counts.items() if count}


def measure(board: ProcessCluster, folder: Path, posts: int) -> dict:
    directories = [board.data(server) for server in board.servers]
    program = Path(sys.executable).with_name("bulletin"), "--data", board.data(board.leader())
    socket = zmq.Context.instance().socket(zmq.REQ)
    socket.linger, socket.rcvtimeo = 0, 30_000
    socket.connect(board.broker_endpoint)

    def ask(service, **data):
        socket.send_json({"service": service, "data": data})
        reply = socket.recv_json()["data"]
        assert reply["status"] in ("OK", "sucesso"), reply
        return reply

    def run(*words):
        started, latencies = time.monotonic(), []
        command = subprocess.Popen([*program, *words], stdout=sys.stderr)
        while command.poll() is None:
            sent = time.monotonic()
            ask("publish", user="ana", channel="geral", message="still here")
            latencies.append(round(1000 * (time.monotonic() - sent)))
            time.sleep(0.1)
        assert command.returncode == 0, words
        others = {"median_ms": sorted(latencies)[len(latencies) // 2], "worst_ms": max(latencies)}
        return {"wall_s": round(time.monotonic() - started, 1), "other_posts": others}

    use_every_feature(ask)
    with (folder / "old.txt").open("w") as chat:
        for n in range(posts):
            chat.write(f"25/12/2023 19:02 - zoe: {n}{WORD} {f'{WORD} ' * (n * n % 37)}\n")
            chat.write("" if n % 5 else f"25/12/2023 19:02 - Edu: answer {n}\n")
    (folder / "names.txt").write_text("zoe = zoe")
    run("import", folder / "old.txt", "--names", folder / "names.txt", "--yes")
    results = {"posts": posts, "export": run("user", "zoe", "export", folder / "export")}
    assert files_with_word(*directories)
    results["erase"] = run("user", "zoe", "erase", "--yes")
    ended = time.monotonic()
    (folder / "backups").mkdir()
    run("backup", folder / "backups" / "new.sqlite")
    while (
        left := files_with_word(*directories, folder / "backups")
    ) and time.monotonic() < ended + WAIT_SECONDS:
        print(left, file=sys.stderr)
        time.sleep(10)
    return results | {"gone_after_s": round(time.monotonic() - ended), "left": left}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--posts", type=int, default=100_000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-erasure-") as folder:
        board = ProcessCluster(Path(folder) / "board")
        try:
            board.start()
            results = measure(board, Path(folder), options.posts)
        finally:
            board.destroy()
    print(json.dumps(results))
    return bool(results["left"])


if __name__ == "__main__":
    sys.exit(main())
