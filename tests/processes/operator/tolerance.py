"""Asks a machine which loss the board tolerates, and then causes that loss."""

import re
import time

from tests.processes.operator.diagnosis import ALL_IS_WELL
from tests.processes.operator.ledger import require

MACHINES = re.compile(r"tolerates the loss of any (\d+) machine")
SERVERS = re.compile(r"tolerates the loss of (\d+) server")

DETECTION_SECONDS = 4.0
"""How long a board may take to notice a fault: a server counts as silent after 3 s."""


def try_tolerance(site, host, rng):
    """Whatever the faults so far, posts must go on after a loss that ``servers`` or ``doctor`` calls tolerable."""
    board, command = host.board, rng.choice(("servers", "doctor"))
    if not site.is_whole(board):
        time.sleep(DETECTION_SECONDS)
    said = host.type(command).stdout
    site.say(f"{host} says: {said.strip().rpartition(chr(10))[2]}")
    members = site.members(board)
    if len(members) > 1 and site.is_settled(board) and any(it.is_cut or not it.is_running for it in members):
        require(ALL_IS_WELL not in said, f"the doctor on {host} overlooks a lost machine")
    order = rng.sample(members, len(members))
    if claim := MACHINES.search(said):
        # The working machines come first, since losing another one would prove nothing.
        order.sort(key=lambda each: each.is_cut or not each.is_running)
        for victim in order[: int(claim[1])]:
            victim.power_off()
        site.wait_for_posts(members, any)
    elif claim := SERVERS.search(said):
        servers = host.server_pids()
        site.say(f"{claim[1]} of the servers on {host} hang")
        with host.frozen(rng.sample(servers, int(claim[1]))):  # the supervisor would restart a killed one
            site.wait_for_posts(members, any)
