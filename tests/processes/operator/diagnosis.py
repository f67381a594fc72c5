"""Checks what ``doctor`` says against what the campaign knows."""

from tests.equipment.torture.waiting import until
from tests.processes.machines import TIMEOUT_SECONDS
from tests.processes.operator.faults import make_unreachable
from tests.processes.operator.host import records
from tests.processes.operator.ledger import require

ALL_IS_WELL = "All is well"


def findings_of(host, *options):
    """Return the doctor's findings. A doctor that can't examine the board counts as one."""
    done = host.run("--json", "doctor", *options)
    require("Traceback" not in done.stderr, f"doctor crashed on {host}: {done.stderr}")
    findings = [each for each in records(done) if "code" in each]
    return findings or [{"code": "failed", "description": done.stdout + done.stderr}] * bool(done.returncode)


def require_finding(host, code, about=None, options=()):
    findings = []

    def matches():
        findings[:] = findings_of(host, *options)
        return [each for each in findings if each["code"] == code and about in {None, each.get("about")}]

    found = until(matches, lambda: f"{code} from the doctor on {host}, not {findings}", TIMEOUT_SECONDS)
    host.site.say(f"{host} says: {found[0]['description']}")


def lose_and_ask(site, host, rng):
    """Lose a machine. Every other one must name it, and none may be content."""
    make_unreachable(site, host, rng)
    for other in site.members(host.board):
        if other is not host:
            require_finding(other, "machine_silent", host.address)
    done = host.type("doctor")
    require(done.returncode and ALL_IS_WELL not in done.stdout, f"the doctor on the lost {host} is content")
