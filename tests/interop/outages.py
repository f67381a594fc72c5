"""In namespaces of its own, as root: clients on one machine, and two brokers on two others, the first of which fails in every way.

    python -m tests.interop.outages

The clients are the examples, which follow a channel, and our own, which publishes.  Prints what did not reach whom.
"""

import contextlib
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from twisted.trial.unittest import SkipTest

from bulletin.torture.cluster import TWISTD, Board
from bulletin.torture.network import Network
from tests.interop.plain import UnansweredError
from tests.interop.running import Running
from tests.interop.test_examples import EXAMPLES, c, go, javascript, python, shell

CHANNEL = "geral"
FIRST = [("client", "broker"), ("broker", "client")]
"""The links between the clients and the broker that they name first."""


def commands():
    """How to start each example that can be started here."""
    for example in (python, javascript, go, c, shell):
        with contextlib.suppress(SkipTest):
            yield example()


def main():
    network = Network()
    with tempfile.TemporaryDirectory() as folder:
        board = Board(Path(folder), servers=1, two_brokers=True, hosts=network)
        brokers = f"{board.broker_endpoint},{board.second_broker_endpoint}"
        here = network.prefix("client")
        clients = []

        def ask(*command):
            client = [*TWISTD, "bulletin-client", "--broker", brokers, "--user", "bia", *command]
            subprocess.run([*here, *client], check=True, stdout=subprocess.DEVNULL)

        def publish(text):
            ask("publish", CHANNEL, text)
            for client in clients:
                try:
                    client.wait_for(": cut off", text)
                except UnansweredError as error:
                    print(f"{client.process.args}: {error}")

        try:
            board.start()
            network.cut(FIRST)
            ask("create", CHANNEL)
            for command in commands():
                arguments = ["ana", CHANNEL, "cut off", brokers, board.proxy_endpoint]
                clients.append(Running([*here, *command, *arguments], EXAMPLES))
            publish("still cut off")
            network.mend(FIRST)
            publish("back")
            board.broker.signal(signal.SIGSTOP)
            publish("stopped")
            board.broker.kill()
            publish("killed")
        finally:
            for client in clients:
                client.end()
            board.destroy()
            network.close()


if __name__ == "__main__":
    sys.exit(main())
