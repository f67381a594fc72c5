"""Compare the throughput of the board's sockets with plain pyzmq in the same run.

    python -m benchmarks.transport [--rounds 3]

It measures an echo through the broker's kind of socket, and forwarding through the proxy's. The output has medians of all
rounds: messages a second, and processor time per message, which varies less. A message has 100 bytes. The plain
variants are a blocking loop for the echo and ``zmq.proxy`` for the proxy.
"""

import argparse
import multiprocessing
import os
import resource
import statistics
import threading
import time

import zmq
from twisted.internet import reactor

from bulletin.transport.connection import Transport
from bulletin.transport.sockets import BackXPub, FrontXSub, Router

BODY = b"x" * 100
CLIENTS, WINDOW, SECONDS = 50, 20, 1.0
"""The number of DEALER sockets, the messages in flight on each, and the duration of a round."""
PUBLICATIONS, UNREAD_MAX = 60_000, 500
"""The number of publications, and the limit on unread ones that keeps the sockets from dropping many."""
LOST_AFTER_MS = 1000
"""A publication that takes longer counts as dropped."""
STOP = b"stop"


def processor_seconds():
    """Return the CPU time of all threads of this process."""
    used = resource.getrusage(resource.RUSAGE_SELF)
    return used.ru_utime + used.ru_stime


def echo_plain(pipe):
    router = zmq.Context().socket(zmq.ROUTER)
    router.bind_to_random_port("tcp://127.0.0.1")
    pipe.send(router.get(zmq.LAST_ENDPOINT).decode().rstrip("\0"))
    served, began = 0, processor_seconds()
    while True:
        message = router.recv_multipart()
        if message[-1] == STOP:
            pipe.send((processor_seconds() - began) / max(1, served))
            os._exit(0)
        router.send_multipart(message)
        served += 1


def echo_ours(pipe):
    served, began = 0, processor_seconds()

    def received(envelope, body):
        nonlocal served
        if body == [STOP]:
            pipe.send((processor_seconds() - began) / max(1, served))
            os._exit(0)
        router.send_to(envelope, *body)
        served += 1

    router = Router(Transport(), listen=["tcp://127.0.0.1:0"], received=received)
    pipe.send(router.endpoint)
    reactor.run()


def measure_echo(serve):
    """Return the messages a second and the CPU seconds per message of one echo server."""
    ours, theirs = multiprocessing.Pipe()
    server = multiprocessing.Process(target=serve, args=(theirs,), daemon=True)
    server.start()
    endpoint = ours.recv()
    context, poller, dealers = zmq.Context(), zmq.Poller(), []
    for _ in range(CLIENTS):
        dealer = context.socket(zmq.DEALER)
        dealer.connect(endpoint)
        poller.register(dealer, zmq.POLLIN)
        dealers.append(dealer)
        for _ in range(WINDOW):
            dealer.send(BODY)
    echoed, end = 0, time.perf_counter() + SECONDS
    while time.perf_counter() < end:
        for dealer, _ in poller.poll(100):
            try:
                while True:
                    dealer.recv_multipart(zmq.NOBLOCK)
                    echoed += 1
                    dealer.send(BODY)
            except zmq.Again:
                pass
    dealers[0].send(STOP)
    per_message = ours.recv()
    server.join(10)
    context.destroy(0)
    return echoed / SECONDS, per_message


def forward_plain(pipe):
    context = zmq.Context()
    front, back = context.socket(zmq.XSUB), context.socket(zmq.XPUB)
    for each in (front, back):
        each.bind_to_random_port("tcp://127.0.0.1")
        pipe.send(each.get(zmq.LAST_ENDPOINT).decode().rstrip("\0"))
    began = processor_seconds()

    def wait():
        pipe.recv()
        pipe.send(processor_seconds() - began)
        os._exit(0)

    threading.Thread(target=wait, daemon=True).start()
    zmq.proxy(front, back)


def forward_ours(pipe):
    transport = Transport()
    back = BackXPub(transport, listen=["tcp://127.0.0.1:0"])
    front = FrontXSub(transport, listen=["tcp://127.0.0.1:0"], received=back.forward)
    pipe.send(front.endpoint)
    pipe.send(back.endpoint)

    began = processor_seconds()

    def poll_pipe():
        if pipe.poll():
            pipe.send(processor_seconds() - began)
            os._exit(0)
        reactor.callLater(0.05, poll_pipe)

    poll_pipe()
    reactor.run()


def measure_forwarding(serve):
    """Return the publications a second and the CPU seconds per publication of one proxy."""
    ours, theirs = multiprocessing.Pipe()
    server = multiprocessing.Process(target=serve, args=(theirs,), daemon=True)
    server.start()
    front, back = ours.recv(), ours.recv()
    context = zmq.Context()
    publisher, subscriber = context.socket(zmq.XPUB), context.socket(zmq.SUB)
    publisher.connect(front)
    subscriber.connect(back)
    subscriber.subscribe(b"geral")
    while not subscriber.poll(10):
        publisher.send_multipart([b"geral", b"hello"])
    while subscriber.poll(100):
        subscriber.recv_multipart()
    sent = received = lost = 0
    began = time.perf_counter()
    while received < PUBLICATIONS:
        while sent < PUBLICATIONS and sent - received < UNREAD_MAX:
            publisher.send_multipart([b"geral", BODY])
            sent += 1
        if not subscriber.poll(LOST_AFTER_MS):
            lost += sent - received
            received = sent
        try:
            while True:
                subscriber.recv_multipart(zmq.NOBLOCK)
                received += 1
        except zmq.Again:
            pass
    took = time.perf_counter() - began
    if lost:
        print(f"{lost} of {PUBLICATIONS} publications were dropped; waiting for them took a second.")
    ours.send("used")
    used = ours.recv()
    server.join(10)
    context.destroy(0)
    return PUBLICATIONS / took, used / PUBLICATIONS


def main():
    arguments = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    arguments.add_argument("--rounds", type=int, default=3)
    rounds = arguments.parse_args().rounds
    multiprocessing.set_start_method("spawn")
    for name, measure, plain, ours in (
        ("Router echo", measure_echo, echo_plain, echo_ours),
        ("XSUB to XPUB", measure_forwarding, forward_plain, forward_ours),
    ):
        seen = {plain: [], ours: []}
        for _ in range(rounds):
            for serve in (plain, ours):
                seen[serve].append(measure(serve))
        plain_rate, plain_cost = map(statistics.median, zip(*seen[plain], strict=True))
        rate, cost = map(statistics.median, zip(*seen[ours], strict=True))
        print(
            f"{name:13} rate {rate / plain_rate:.2f} of plain, processor time {cost / plain_cost:.2f}"
            f"   ({rate:.0f} and {plain_rate:.0f} a second, {cost * 1e6:.1f} and {plain_cost * 1e6:.1f} us)"
        )


if __name__ == "__main__":
    main()
