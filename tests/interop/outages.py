"""Check that clients fail over to a second broker when the first is partitioned, paused or killed.

    python -m tests.interop.outages

Run this as root in separate namespaces. The clients and each broker are on their own simulated hosts. The
example clients follow a channel while ``bulletin-client`` publishes. Every missed post is printed.
"""

import contextlib
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from twisted.trial.unittest import SkipTest

from tests.equipment.torture.cluster import TWISTD, ProcessCluster
from tests.equipment.torture.network import NamespaceNetwork
from tests.interop.example_clients import EXAMPLES, c, go, javascript, python, shell
from tests.interop.plain_client import UnansweredError
from tests.interop.program import RunningProgram

CHANNEL = "geral"
FIRST_BROKER_LINKS = [("client", "broker"), ("broker", "client")]
"""The network links between the clients and the first broker in their list."""


def example_commands():
    """Yield the command line of each example client whose dependencies are installed."""
    for example in (python, javascript, go, c, shell):
        with contextlib.suppress(SkipTest):
            yield example()


def main():
    network = NamespaceNetwork()
    with tempfile.TemporaryDirectory() as folder:
        board = ProcessCluster(Path(folder), servers=1, two_brokers=True, hosts=network)
        brokers = f"{board.broker_endpoint},{board.second_broker_endpoint}"
        on_client_host = network.prefix("client")
        clients = []

        def run_client(*command):
            client = [*TWISTD, "bulletin-client", "--broker", brokers, "--user", "bia", *command]
            subprocess.run([*on_client_host, *client], check=True, stdout=subprocess.DEVNULL)

        def publish(text):
            run_client("publish", CHANNEL, text)
            for client in clients:
                try:
                    client.wait_for(": cut off", text)
                except UnansweredError as error:
                    print(f"{client.process.args}: {error}")

        try:
            board.start()
            network.cut(FIRST_BROKER_LINKS)
            run_client("create", CHANNEL)
            for command in example_commands():
                arguments = ["ana", CHANNEL, "cut off", brokers, board.proxy_endpoint]
                clients.append(RunningProgram([*on_client_host, *command, *arguments], EXAMPLES))
            publish("still cut off")
            network.heal(FIRST_BROKER_LINKS)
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
