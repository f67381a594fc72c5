"""Checks every promise, and orders the results."""

from typing import Final

import attrs

from bulletin.cli.admin.diagnosis.classes import check_classes
from bulletin.cli.admin.diagnosis.clocks import check_clocks
from bulletin.cli.admin.diagnosis.copies import check_copies
from bulletin.cli.admin.diagnosis.erasures import check_erasures
from bulletin.cli.admin.diagnosis.evidence import Evidence
from bulletin.cli.admin.diagnosis.keys import check_keys
from bulletin.cli.admin.diagnosis.periods import check_periods
from bulletin.cli.admin.diagnosis.presence import check_presence
from bulletin.cli.admin.diagnosis.room import check_room
from bulletin.cli.output import name_list
from bulletin.client.connection import NO_ANSWER_MESSAGE
from bulletin.core.wire.reference import NO_BROKER
from bulletin.monitoring.checks.dates import check_date
from bulletin.monitoring.checks.etcd import check_etcd
from bulletin.monitoring.checks.moderation import check_reports
from bulletin.monitoring.checks.verdicts import Finding, Unchecked

_CODES_BY_SEVERITY: Final = (
    "wrong_key",
    "address_changed",
    "stray_machine",
    "other_board",
    "etcd_full",
    "no_leader",
    "machine_silent",
    "server_silent",
    "server_not_ready",
    "etcd",
    "files_unavailable",
    "files_lost",
    "files_at_risk",
    "disk_space",
    "etcd_space",
    "no_vote",
)
"""The sort order of the doctor's findings, most severe first. Findings with other codes follow these."""


def diagnose(evidence: Evidence) -> tuple[list[Finding], list[Unchecked]]:
    """Return the problems, most severe first, and what could not be checked."""
    if evidence.cluster.is_membership_outdated:
        evidence = attrs.evolve(evidence, cluster=attrs.evolve(evidence.cluster, servers=[]))
    checks = check_presence, check_copies, check_room, check_clocks
    verdicts = [verdict for check in checks for verdict in check(evidence)]
    verdicts += check_keys(evidence.cluster)
    verdicts += check_date(evidence.probe)
    verdicts += check_periods(evidence.probe)
    verdicts += check_reports(evidence.probe, name_list)
    verdicts += check_classes(evidence.probe)
    verdicts += check_erasures(evidence.probe)
    if evidence.cluster.uses_etcd or evidence.probe.get("etcd"):
        verdicts += check_etcd(evidence.probe)
    findings = [each for each in verdicts if isinstance(each, Finding)]
    # If the broker is down, the other roles' reports of that are redundant.
    redundant = (
        {NO_BROKER, NO_ANSWER_MESSAGE} if any(finding.about == "broker" for finding in findings) else set()
    )
    unique: dict[tuple[str, str], Finding] = {}
    for finding in sorted(findings, key=_severity):
        if finding.values.get("problem") not in redundant:
            unique.setdefault((finding.code, finding.about), finding)
    return [*unique.values()], [each for each in verdicts if isinstance(each, Unchecked)]


def _severity(finding: Finding) -> int:
    # A missing broker blocks posts just as a missing leader does.
    code = "no_leader" if finding.about == "broker" else finding.code
    return _CODES_BY_SEVERITY.index(code) if code in _CODES_BY_SEVERITY else len(_CODES_BY_SEVERITY)
