"""The action in which all machines' clocks are a year ahead for a while."""

import os
import signal
import sys
import time

from tests.processes.machines import wait_for
from tests.processes.operator.diagnosis import require_finding
from tests.processes.operator.host import has_exited
from tests.processes.operator.ledger import require
from tests.processes.operator.writers import CHANNEL

YEAR_SECONDS = 365 * 86400
TOLERANCE_SECONDS = 60

_PROGRAM = f"""
import os, sys, time
flag, real_time = sys.argv.pop(1), time.time
time.time = lambda: real_time() + {YEAR_SECONDS} * os.path.exists(flag)
from bulletin.cli.main import main
main()
"""
"""``bulletin`` on a machine whose date is wrong while a file exists. Its forked roles share that."""


def post_under_wrong_date(site, board, _rng):
    """Boot with a wrong date, post, and correct it as the manual says. Later posts must show real times."""
    members, flag = site.members(board), site.directory / "wrong-date"
    flag.touch()
    for host in members:
        host.stop()
    for host in members:
        program = host.program
        host.program = [*site.network.prefix(host.name), sys.executable, "-c", _PROGRAM, flag]
        host.must_start()
        host.program = program
    wait_for(lambda: _time_error(site, members) > YEAR_SECONDS / 2, "a post under the wrong date")
    site.say("The clocks are corrected")
    flag.unlink()
    require_finding(members[0], "clock")
    for pid in [pid for host in members for pid in host.server_pids()]:
        os.kill(pid, signal.SIGTERM)  # its supervisor restarts it
        wait_for(lambda pid=pid: has_exited(pid), "a server to stop")
        site.wait_for_posts(members)
    error = _time_error(site, members)
    require(abs(error) < TOLERANCE_SECONDS, f"a new post of {board} shows a time that is {error:.0f} s off")


def _time_error(site, members):
    """Return how far the time that a new post shows is ahead of the real one."""
    site.wait_for_posts(members)
    posts = members[0].get(f"/api/history?channel={CHANNEL}&limit=500")["messages"]
    received = [post["recebido"] for post in posts]
    require(received == sorted(received), "recebido has decreased")
    return posts[-1].get("hora_corrigida", received[-1]) - time.time()
