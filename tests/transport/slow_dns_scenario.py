"""Sends a message while DNS lookups hang. It must run as root in its own namespaces.

    python -m tests.transport.slow_dns_scenario ENDPOINTS

The sender connects to the comma-separated ENDPOINTS, in which PORT stands for the receiver's port. The
program prints ``message`` when the message arrives, and then shuts down like a role. It prints ``lookup`` if
the DNS query is retried before the process has exited, which means that something waited for the lookup.
"""

import os
import socket
import sys
import threading

from twisted.internet import reactor

from bulletin.transport.sockets import ZEROMQ

QUERY_ID_BYTES = 2
"""A DNS query starts with an id of this size."""


def main():
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))
    transport = ZEROMQ.Transport()

    def received(_envelope, _body):
        print("message", flush=True)
        reactor.stop()

    router = ZEROMQ.Router(transport, listen=["tcp://127.0.0.1:0"], received=received)
    dealers = [ZEROMQ.Dealer(transport, connect=["tcp://nobody.example:1"], received=print) for _ in range(2)]

    def watch_dns_queries():
        """Wait for the first DNS query, trigger the message, and exit if the query is retried."""
        query_ids = {server.recv(512)[:QUERY_ID_BYTES]}
        reactor.callFromThread(send)
        while (query_id := server.recv(512)[:QUERY_ID_BYTES]) not in query_ids:
            query_ids.add(query_id)
        print("lookup", flush=True)
        os._exit(0)

    def send():
        port = router.endpoint.rpartition(":")[2]
        sender = ZEROMQ.Dealer(
            transport, connect=sys.argv[1].replace("PORT", port).split(","), received=print
        )
        sender.send(b"hello")
        dealers.append(sender)

    reactor.callWhenRunning(threading.Thread(target=watch_dns_queries, daemon=True).start)
    reactor.run()
    transport.shutdown()


if __name__ == "__main__":
    main()
