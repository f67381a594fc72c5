"""Reports the failing commands and unreadable rows that servers and backups have recorded on this machine."""

from collections import defaultdict
from pathlib import Path

from bulletin.monitoring.checks.verdicts import Finding
from bulletin.storage.disk.failure_records import FailureRecords
from bulletin.storage.offline.bug_errors import StoppedByBug
from bulletin.storage.offline.offline_errors import report_io_errors
from bulletin.storage.offline.offline_reader import find_server_directories


def check_bugs(data: Path) -> list[Finding]:
    """Return one finding for each bug, however many servers have it. No server needs to run."""
    errors: defaultdict[tuple[str, int | str], list[StoppedByBug]] = defaultdict(list)
    for server in find_server_directories(data):
        records = FailureRecords(server)
        with report_io_errors(server):
            if (command := records.command()) is not None:
                errors["command_failed", command.position].append(StoppedByBug(server, command))
            if (row := records.row()) is not None:
                errors["row_unreadable", row.name].append(StoppedByBug(server, row))
    findings = []
    for (code, _), alike in errors.items():
        places = ", ".join(str(error.values["place"]) for error in alike)
        findings.append(Finding(code, "board", alike[0].template, alike[0].values | {"place": places}))
    return findings
