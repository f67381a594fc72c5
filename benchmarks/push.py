"""Measure what Web Push costs the posts that cause it, and what subscriptions cost an idle board.

    python -m benchmarks.push --devices 200 --seconds 20

One client posts to two boards in turns, one post at a time. One has no subscriptions; on the other, every device has set the
channel to "everything". That is repeated with a push service that never answers. The mock service runs in another process, and decrypts every push.
"""

import argparse
import multiprocessing
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

import msgpack
import zmq

from benchmarks.publish import cpu_seconds, drive
from tests.equipment.torture.cluster import ProcessCluster
from tests.support.push_service import MockPushService

DEVICES_PER_USER = 5
SETTLE_SECONDS = 12
"""Longer than it takes to push the last posts of a run."""


def run_push_service(pipe, devices):
    """Serve pushes, and take orders from the benchmark through a pipe."""
    service = MockPushService()
    service.handle_error = lambda *_: None  # the board hangs up on the dead service
    pipe.send((service.origin, [service.new_device().subscription for _ in range(devices)]))
    service.board_key = pipe.recv()
    while True:
        if pipe.recv() == "hang":
            service.is_answering.clear()
        pipe.send(sum(device.notifications.qsize() for device in service.devices.values()))


def connect(endpoint):
    """Return a function that executes one request."""
    socket = zmq.Context.instance().socket(zmq.REQ)
    socket.linger = 0
    socket.connect(endpoint)

    def ask(operation, **fields):
        socket.send(msgpack.packb({"opcao": operation, "dados": fields}))
        reply = msgpack.unpackb(socket.recv())["dados"]
        assert reply["status"] == "sucesso", reply
        return reply

    return ask


def subscribe(ask, subscriptions):
    for number, subscription in enumerate(subscriptions):
        user = f"user{number // DEVICES_PER_USER}"
        login = {"user": user, "token": ask("login", user=user, password="um segredo")["token"]}
        ask("set", setting="avisos", which="geral", value="tudo", **login)
        ask("subscribe_push", subscription=subscription, **login)


def server_seconds(board):
    return sum(cpu_seconds(server.running.pid) for server in board.servers)


def measure_idle(boards, seconds):
    time.sleep(SETTLE_SECONDS)
    before = {label: server_seconds(board) for label, board in boards.items()}
    time.sleep(seconds)
    for label, board in boards.items():
        print(f"idle, {label}: {100 * (server_seconds(board) - before[label]) / seconds:.2f} % of a core")


def measure_posts(title, boards, seconds):
    """Post to the boards in turns of a second, so that changes in the machine's speed affect both."""
    before = {label: server_seconds(board) for label, board in boards.items()}
    latencies = {label: [] for label in boards}
    for _ in range(round(seconds)):
        for label, board in boards.items():
            latencies[label] += drive(board.broker_endpoint, 1, 1.0)[1]
    for label, board in boards.items():
        times = sorted(latencies[label])
        median, p99 = (1000 * times[int(share * len(times))] for share in (0.5, 0.99))
        cpu = 1000 * (server_seconds(board) - before[label]) / len(times)
        print(
            f"{title}, {label}: median {median:.2f} ms, p99 {p99:.2f} ms; servers' CPU {cpu:.2f} ms per post"
        )


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--devices", type=int, default=200)
    parser.add_argument("--seconds", type=float, default=20)
    options = parser.parse_args()
    pipe, other_end = multiprocessing.Pipe()
    multiprocessing.Process(target=run_push_service, args=(other_end, options.devices), daemon=True).start()
    origin, subscriptions = pipe.recv()

    with tempfile.TemporaryDirectory(prefix="bulletin-push-") as folder, ExitStack() as stack:
        boards = {}
        for label in ("no devices", f"{options.devices} devices"):
            boards[label] = board = ProcessCluster(Path(folder) / label)
            stack.callback(board.destroy)
            for server in board.servers:
                server.environment["BULLETIN_PUSH_ORIGINS"] = origin
            board.start()
            ask = connect(board.broker_endpoint)
            ask("login", user="ana")
            ask("channel", channel="geral")
        pipe.send(ask("push_key")["key"])
        subscribe(ask, subscriptions)
        measure_posts("posts", boards, options.seconds)
        measure_idle(boards, options.seconds)
        pipe.send("hang")
        print(f"{pipe.recv()} pushes were delivered")
        measure_posts("dead service", boards, options.seconds)


if __name__ == "__main__":
    main()
