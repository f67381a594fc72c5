"""The actions that change a board's machines: joins, removals and new addresses."""

import json
import time

from tests.processes.machines import wait_for
from tests.processes.operator.faults import interruption_delay
from tests.processes.operator.ledger import require

REFUSED = 1


def invite(site, host, rng):
    """Run ``add-machine``, and return the options of the printed command. Only an impaired board may refuse."""
    is_whole = site.is_whole(host.board)
    if is_whole:
        site.wait_for_posts(site.members(host.board))
    if not (host.data / "machines.json").exists():
        host.early_snapshot = host.home / f"alone-until-{site.elapsed():.1f}"
        host.copy_data(host.early_snapshot)
    is_interrupted, delay = rng.random() < 0.2, interruption_delay(rng, 1.0)
    if is_interrupted:
        host.interrupt(("add-machine",), delay)
    done = (host.must if is_whole else host.type)("--json", "add-machine")
    if done.returncode:
        return None
    invitation = json.loads(done.stdout)
    return "--join", invitation["join"], "--secret", invitation["secret"]


def join(site, inviter, rng):
    """Join a spare machine. It may lose power on the way, and then repeats the command."""
    board, host = inviter.board, site.spares[0]
    is_interrupted, delay = rng.random() < 0.4, interruption_delay(rng, 3.0)
    if (options := invite(site, inviter, rng)) is None:
        return
    is_whole, site.notes[board].votes = site.is_whole(board), None
    site.assign(host, board)
    host.start_options = options
    if is_interrupted:
        host.launch()
        wait_for(lambda: host.data.exists() or not host.is_running, f"{host} to begin its join")
        time.sleep(delay)
        host.power_off()
    require(host.try_to_start() or not is_whole, f"{host} cannot join a healthy board")


def join_two(site, board, rng):
    """Join two machines at the same moment, invited by different machines if the board has several."""
    members, hosts = site.members(board), site.spares[:2]
    invitations = [invite(site, inviter, rng) for inviter in (members[0], members[-1])]
    site.notes[board].votes = None
    for host, options in zip(hosts, invitations, strict=True):
        site.assign(host, board)
        host.start_options = options
        host.launch()
    for host in hosts:
        require(host.has_come_up(), f"{host} cannot join a healthy board")


def remove(site, host, rng):
    """Remove a machine, running or not. The command is typed on any machine, and may be refused."""
    board, notes = host.board, site.notes[host.board]
    at = rng.choice([each for each in site.members(board) if each.is_running])
    words, is_whole = ("remove-machine", "--yes", host.address), site.is_whole(board)
    is_interrupted, is_repeated, delay = rng.random() < 0.3, rng.random() < 0.5, interruption_delay(rng, 1.0)
    if is_whole:
        site.wait_for_posts(site.members(board))
    if is_interrupted:
        at.interrupt(words, delay)
        status = None
    else:
        voters = at.voters()
        status = (at.must if is_whole else at.type)(*words).returncode
        if status == REFUSED:
            require(at.voters() == voters, f"a refused removal has changed the voters: {voters}")
            return
    host.is_retired, notes.votes = True, None
    if status != 0 or is_repeated:
        notes.to_remove.append(host.address)


def destroy(site, host, rng):
    """Lose a machine with its disk. Its replacement may get the same address, and then needs no removal."""
    board, notes = host.board, site.notes[host.board]
    address, is_whole, notes.votes = host.address, site.is_whole(board), None
    site.release(host)
    if is_whole and rng.random() < 0.5:
        rejoin(site, host, board, rng)
    else:
        site.network.change_address(host.name)  # whichever board gets this machine, it has no predecessor
        notes.to_remove.append(address)


def rejoin(site, host, board, rng):
    """Join a spare machine that has the address of a lost one."""
    options = invite(site, site.members(board)[0], rng)
    site.assign(host, board)
    host.must_start(*options)


def _renumber(site, host):
    host.power_off()
    site.network.change_address(host.name)
    site.say(f"{host} gets the address {host.address}")
    site.replace_client(host)
    for other in site.hosts:
        # Its client may have followed this machine to a rescued board, and never switches back by itself.
        if other.board is not host.board and other.client is not None and host in other.client.told:
            site.replace_client(other)


def new_address(site, host, rng):
    """Reboot one machine with a new address. One that is alone may have an invitation that nobody used."""
    if len(site.members(host.board)) > 1:
        _renumber(site, host)
        host.must_start("--advertise", host.address)
    else:
        if rng.random() < 0.7:
            invite(site, host, rng)
        _renumber(site, host)
        host.must_start()
    site.wait_for_posts(site.members(host.board))


def new_addresses(site, board, rng):
    """Reboot all machines with new addresses. They start in any order."""
    members = site.members(board)
    anchor = rng.choice(members)
    for host in members:
        _renumber(site, host)
    for host in rng.sample(members, len(members)):
        host.must_start("--advertise", host.address, *(() if host is anchor else ("--join", anchor.address)))
    site.wait_for_posts(members)
