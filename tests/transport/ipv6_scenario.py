"""Runs a board and a client on one IPv6 host. It must run as root in its own namespaces.

    python -m tests.transport.ipv6_scenario HOST

It prints the post that one client receives after another client has published it.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

from tests.equipment.torture.cluster import TWISTD, ProcessCluster


class SameHost:
    """Places all roles on the same host."""

    def __init__(self, host):
        self.host = host

    def address(self, _role):
        return self.host

    def prefix(self, _role):
        return ()


def main():
    with tempfile.TemporaryDirectory() as folder:
        board = ProcessCluster(Path(folder), servers=2, hosts=SameHost(sys.argv[1]))
        client = [*TWISTD, "bulletin-client", "--broker", board.broker_endpoint, "--user", "ana"]
        try:
            board.start()
            subprocess.run([*client, "create", "geral"], check=True, stdout=subprocess.DEVNULL)
            following = subprocess.Popen([*client, "tail", "geral"], stdout=subprocess.PIPE, text=True)
            subprocess.run([*client, "publish", "geral", "Bom dia!"], check=True, stdout=subprocess.DEVNULL)
            print(following.stdout.readline(), end="")
            following.kill()
            following.wait()
        finally:
            board.destroy()


if __name__ == "__main__":
    main()
