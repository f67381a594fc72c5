"""Post to a channel and follow it. Needs pyzmq and msgpack.

Usage: python3 board.py [USER [CHANNEL [TEXT [BROKER [PROXY]]]]]
"""

import os
import signal
import sys
import time

import msgpack
import zmq

defaults = ["ana", "geral", "Bom dia!", "tcp://127.0.0.1:5555", "tcp://127.0.0.1:5558"]
user, channel, text, broker_at, proxy_at = sys.argv[1:6] + defaults[len(sys.argv) - 1 :]
clock = 0  # Lamport clock: incremented before each request, raised to any higher clock received
wanted = 1  # sequence number of the next post to print
context = zmq.Context()  # options set here apply to all sockets
context.immediate, context.rcvtimeo = 1, 5000  # send only to a connected broker; time out after 5 s
context.tcp_keepalive, context.tcp_keepalive_cnt, context.connect_timeout = 1, 3, 5000  # detect a dead link
context.tcp_keepalive_idle = context.tcp_keepalive_intvl = 10
signal.signal(signal.SIGINT, signal.SIG_DFL)  # exit on Ctrl-C without a traceback


def connect(kind, endpoints):
    socket = context.socket(kind)
    for endpoint in endpoints.split(","):
        socket.connect(endpoint)
    return socket


def ask(service, **fields):  # retry until answered; the id makes retries idempotent
    global clock, broker
    fields["id"] = os.urandom(8).hex()
    while True:
        clock += 1
        fields |= {"timestamp": time.time(), "clock": clock}
        broker.send(msgpack.packb({"service": service, "data": fields}))
        try:
            reply = msgpack.unpackb(broker.recv())["data"]
        except zmq.Again:  # timed out: a new socket connects to a working broker
            broker.close()
            broker = connect(zmq.REQ, broker_at)
            continue
        clock = max(clock, reply["clock"])
        if reply["status"] != "erro":
            return reply
        if "tente_em" not in reply:
            sys.exit(reply["description"])
        time.sleep(reply["tente_em"])


def show(post):  # print a post if it is the next one; return False if an earlier one is missing
    global clock, wanted
    clock = max(clock, post["clock"])
    if post["seq"] == wanted and "message" in post:
        print(f"#{wanted} {post['user']}: {post['message']} (clock {post['clock']})", flush=True)
        wanted += 1
    return post["seq"] < wanted


broker, proxy = connect(zmq.REQ, broker_at), connect(zmq.SUB, proxy_at)
proxy.subscribe(channel)
proxy.subscribe("\0heads")  # a post that not everybody may read causes only a wake-up, under this topic
ask("login", user=user)
ask("channel", channel=channel, user=user)
ask("publish", user=user, channel=channel, message=text)
complete, checked, woken = False, 0.0, 0
while True:
    if not complete or time.monotonic() > checked + 2:  # publications can be lost; the history has every post
        page, checked = ask("history", channel=channel, desde=wanted - 1), time.monotonic()
        wanted = max([wanted, *(post["seq"] for post in page["messages"][:1])])  # old posts may expire
        complete = all(show(post) for post in page["messages"]) and not page["mais"]
    elif proxy.poll(2000):
        topic, body = proxy.recv_multipart()
        if topic == channel.encode():  # topics match by prefix
            complete = show(msgpack.unpackb(body))
        elif topic == b"\0heads" and time.monotonic() > checked + 1:  # beacons repeat a skipped wake-up
            wake_up = msgpack.unpackb(body)["data"]["users"].get("servers", woken)
            complete, woken = wake_up == woken, wake_up
