"""Cuts a proxy's link until it drops its subscribers. It must run as root in its own namespaces.

    python -m tests.transport.outage_scenario

It prints which subscribers received a message before and after the outage.
"""

import sys

import attrs
import zmq
from twisted.internet import reactor
from twisted.internet.task import LoopingCall

from bulletin.transport.bounds import SUBSCRIBER_PORT_BOUNDS
from bulletin.transport.sockets import ZEROMQ
from tests.equipment.torture.network import NamespaceNetwork
from tests.interop.program import RunningProgram

PORT = 5558
LINKS = [("reader", "proxy"), ("proxy", "reader")]
PROXY_BOUNDS = attrs.evolve(SUBSCRIBER_PORT_BOUNDS, keepalive_seconds=1, peer_timeout_milliseconds=2000)
"""These are the proxy's limits with shorter timeouts, so that the test takes less than a minute."""

KEEPALIVE = {"tcp_keepalive": 1, "tcp_keepalive_idle": 1, "tcp_keepalive_intvl": 1, "tcp_keepalive_cnt": 3}


def publish():
    """Publish ``before`` repeatedly, and switch to ``after`` once all subscribers have been dropped."""
    back = ZEROMQ.BackXPub(ZEROMQ.Transport(), listen=[f"tcp://*:{PORT}"], bounds=PROXY_BOUNDS)
    words = [b"before"]

    def tick():
        if back.subscribers == 3 and len(words) == 1:
            words.append(b"before")
            print("all are here", flush=True)
        elif not back.subscribers and len(words) == 2:
            words.append(b"after")
            print("all are gone", flush=True)
        back.forward(b"geral", words[-1])

    LoopingCall(tick).start(0.1)
    reactor.run()


def read(endpoint):
    """Subscribe with three kinds of socket, and print each word once per socket that receives it."""
    heard = set()

    def report(subscriber_name, word):
        if (subscriber_name, word) not in heard:
            heard.add((subscriber_name, word))
            print(subscriber_name, word.decode(), flush=True)

    context = zmq.Context()
    plain = {"plain": context.socket(zmq.SUB), "with keepalive": context.socket(zmq.SUB)}
    for name, value in KEEPALIVE.items():
        setattr(plain["with keepalive"], name, value)
    for socket in plain.values():
        socket.connect_timeout = 2000
        socket.subscribe(b"geral")
        socket.connect(endpoint)

    def poll():
        for subscriber_name, socket in plain.items():
            while socket.poll(0):
                report(subscriber_name, socket.recv_multipart()[1])

    ours = ZEROMQ.Subscriber(
        ZEROMQ.Transport(), connect=[endpoint], received=lambda _topic, word: report("ours", word)
    )
    ours.subscribe(b"geral")
    LoopingCall(poll).start(0.1)
    reactor.run()


def main():
    network = NamespaceNetwork()
    command = [sys.executable, "-m", "tests.transport.outage_scenario"]
    proxy = RunningProgram([*network.prefix("proxy"), *command, "publish"])
    reader = RunningProgram([*network.prefix("reader"), *command, f"tcp://{network.address('proxy')}:{PORT}"])
    try:
        reader.wait_for("ours before", "with keepalive before", "plain before")
        proxy.wait_for("all are here")
        network.cut(LINKS)
        proxy.wait_for("all are gone")
        network.heal(LINKS)
        reader.wait_for("ours after", "with keepalive after")
    finally:
        proxy.end()
        reader.end()
        network.close()
    print(*sorted(reader.lines), sep="\n")


if __name__ == "__main__":
    if len(sys.argv) == 1:
        main()
    elif sys.argv[1] == "publish":
        publish()
    else:
        read(sys.argv[1])
