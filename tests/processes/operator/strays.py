"""The actions in which a machine returns as a second board, with the network intact."""

import time
from contextlib import closing
from http.client import HTTPConnection

from tests.processes.machines import TIMEOUT_SECONDS, wait_for
from tests.processes.operator.diagnosis import require_finding
from tests.processes.operator.ledger import require
from tests.processes.operator.membership import rejoin
from tests.processes.operator.writers import CHANNEL, USER

HEALTH_URL = "/api/health?min_machines=2"


def reinstall(site, host, rng):
    """Start one of several machines with an empty directory."""
    _return_alone(site, host, rng, None)


def roll_back_first(site, host, rng):
    """Return a board's first machine to a snapshot from before ``add-machine``."""
    _return_alone(site, host, rng, host.early_snapshot)


def _return_alone(site, host, rng, snapshot):
    board = host.board
    others = [each for each in site.members(board) if each is not host]
    site.replace_client(host)
    _wait_for_post(host.client)
    with site.pages[host].paused():  # browsers would come through the load balancer
        host.erase()
        if snapshot is not None:
            snapshot.rename(host.data)
        returned_at = time.monotonic()
        host.must_start("--open")
        host.wait_until_it_says("All roles are ready")
        host.must("policy", "open")
        host.get("/api/login", {"user": USER})
        if snapshot is None:
            host.get("/api/channel", {"user": USER, "channel": CHANNEL})
        for other in others:
            require_finding(other, "stray_machine", host.address)
            require(_health(other) == 204, f"a load balancer would skip {other}")
        require_finding(host, "machines_missing", options=("--expect-machines", "2"))
        require(_health(host) == 503, f"a load balancer would use the stray {host}")
        _wait_for_post(host.client)
        host.client.restart()
        _wait_for_post(host.client)
        recent = {post.text for post in site.ledger.posts[:] if post.answered > returned_at}
        strayed = recent.intersection(text for _, text in host.read())
        require(not strayed, f"clients have posted to the stray {host}: {sorted(strayed)}")
        site.notes[board].votes = None
        site.release(host)
    rejoin(site, host, board, rng)


def _wait_for_post(client):
    now = time.monotonic()
    wait_for(lambda: client.has_posted_since(now), f"a post of {client.name}")


def _health(host):
    with closing(HTTPConnection(host.address, 5559, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request("GET", HEALTH_URL)
        return connection.getresponse().status
