"""Measure what Web Push costs the posts that cause it, and what subscriptions cost an idle board.

    python -m benchmarks.push --devices 200 --seconds 20

One client posts to a channel, one post at a time: without subscriptions, with every device set to "everything", and
with a push service that never answers. The mock service runs in another process, and decrypts every push.
"""

import argparse
import multiprocessing
import tempfile
import time
from pathlib import Path

import msgpack
import zmq

from benchmarks.publish import cpu_seconds, drive
from bulletin.torture.cluster import ProcessCluster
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

    def server_seconds():
        return sum(cpu_seconds(server.running.pid) for server in board.servers)

    def measure_idle(label):
        time.sleep(SETTLE_SECONDS)
        before = server_seconds()
        time.sleep(options.seconds)
        print(f"{label:32} {100 * (server_seconds() - before) / options.seconds:.2f} % of a core", flush=True)

    def measure_posts(label):
        before = server_seconds()
        posts, latencies = drive(board.broker_endpoint, 1, options.seconds)
        median, worst = (1000 * latencies[int(share * posts)] for share in (0.5, 0.99))
        cpu = 1000 * (server_seconds() - before) / posts
        print(
            f"{label:32} median {median:.2f} ms, p99 {worst:.2f} ms; servers' CPU {cpu:.2f} ms per post",
            flush=True,
        )

    with tempfile.TemporaryDirectory(prefix="bulletin-push-") as folder:
        board = ProcessCluster(Path(folder))
        for server in board.servers:
            server.environment["BULLETIN_PUSH_ORIGINS"] = origin
        try:
            board.start()
            ask = connect(board.broker_endpoint)
            ask("login", user="ana")
            ask("channel", channel="geral")
            measure_posts("posts, no devices")
            measure_idle("idle, no devices")
            pipe.send(ask("push_key")["key"])
            subscribe(ask, subscriptions)
            measure_posts(f"posts, {options.devices} devices")
            measure_idle(f"idle, {options.devices} devices")
            pipe.send("hang")
            print(f"{pipe.recv()} pushes were delivered")
            measure_posts("posts, dead push service")
        finally:
            board.destroy()


if __name__ == "__main__":
    main()
