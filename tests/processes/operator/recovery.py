"""Ends a round: heals all faults, follows the manual, and checks that every board is whole and works."""

import time

from tests.equipment.torture.waiting import until
from tests.processes.machines import TIMEOUT_SECONDS, TOLERANT, wait_for
from tests.processes.operator.diagnosis import ALL_IS_WELL, findings_of
from tests.processes.operator.faults import bring_back
from tests.processes.operator.membership import rejoin

OTHER_BOARD = "other_board"
STALE = "data directory is stale"


def recover(site, rng):
    site.say("All faults heal, and all machines return.")
    _bring_back_all(site)
    # Old and new boards run side by side now, before the operator has told either about the other.
    for _ in range(4):
        site.wait_for_posts([host for board in site.boards for host in site.members(board)])
    check_posts(site)
    for board in site.boards:
        _require_rivals_named(site, board)
    for board in site.boards:
        _follow_manual(site, board, rng)
    site.release(*(host for host in site.hosts if host.board is not None and not host.board.is_alive))
    for board in site.boards:
        _require_health(site, board)
    now = time.monotonic()
    for client in (host.client for host in site.hosts if host.client):
        wait_for(lambda client=client: client.has_posted_since(now), f"a post of {client.name}")


def check_posts(site, discard=()):
    """Check every board's history, and then erase some boards before anybody can post to them again."""
    with site.writers_paused():
        for board in site.boards:
            site.check_histories(board)
        site.ledger.check()
        for board in discard:
            for host in site.members(board):
                host.power_off()
            site.end(board)
    for board in discard:
        site.release(*site.members(board))


def _bring_back_all(site):
    hosts = [host for host in site.hosts if host.board is not None]
    for host in hosts:
        site.set_cut(host, is_cut=False)
    stopped = [host for host in hosts if not host.is_running]
    # A machine that has yet to join needs the one that invited it, and a retired one needs its successor.
    for host in sorted(stopped, key=lambda host: (host.is_retired, "--secret" in host.start_options)):
        bring_back(site, host)


def _require_rivals_named(site, board):
    notes = site.notes[board]
    rivals = [host for host in notes.rivals if host.address in notes.to_remove and host.is_running]
    for host in (*rivals, *site.members(board)[:1]) if rivals else ():
        wait_for(
            lambda host=host: any(
                each["code"] in {OTHER_BOARD, "stray_machine"} for each in findings_of(host)
            ),
            f"the doctor on {host} to name the other board",
        )
    notes.rivals.clear()


def _follow_manual(site, board, rng):
    notes = site.notes[board]
    for host in notes.stale:
        if any(STALE in each["description"] for each in findings_of(host)):
            site.release(host)
            notes.stale = []
            rejoin(site, host, board, rng)
    notes.stale = []
    for address in notes.to_remove:
        if all(host.address != address for host in site.members(board)):  # a new machine there needs none
            site.members(board)[0].must("remove-machine", address)
    notes.to_remove = []
    for host in site.hosts:
        if host.board is board and host.is_retired:
            wait_for(lambda host=host: not host.is_running, f"the retired {host} to stop by itself")
            site.release(host)
            site.network.change_address(host.name)


def _require_health(site, board):
    members, findings = site.members(board), []

    def is_healthy():
        reported = findings_of(members[0])
        findings[:] = [each for each in reported if each["code"] != OTHER_BOARD]
        return not findings and (reported or ALL_IS_WELL in members[0].run("doctor").stdout)

    until(
        is_healthy, lambda: f"a healthy {board}; the doctor on {members[0]} says {findings}", TIMEOUT_SECONDS
    )
    if len(members) >= 3:
        wait_for(lambda: TOLERANT in members[-1].run("servers").stdout, f"{board} to tolerate a loss")
    site.wait_for_posts(members)
    site.count_votes(board)
    site.say(
        f"{board} works. Votes: {', '.join(f'{host} {n}' for host, n in site.notes[board].votes.items())}"
    )
