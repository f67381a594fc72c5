"""Checks that every server holds a current copy of the posts and attachments, and that S3 works."""

from collections.abc import Iterator

from bulletin.cli.admin.attachment_copies import copy_problems, uses_bucket
from bulletin.cli.admin.cluster_view import ServerRow
from bulletin.cli.admin.diagnosis.evidence import Evidence
from bulletin.cli.admin.tolerance import LAG_ENTRIES_MAX
from bulletin.core.errors import N_
from bulletin.monitoring.checks.attachments import check_bucket
from bulletin.monitoring.checks.verdicts import Finding, Unchecked, Verdict


def check_copies(evidence: Evidence) -> Iterator[Verdict]:
    cluster = evidence.cluster
    for server in cluster.working_servers:
        yield from _check_log(evidence, server)
        if server.files_missing is None:
            yield Unchecked(N_("the attachments on {server}"), server.name)
    if evidence.probe.get("files_scan_age", 0) is None:
        template = N_("the attachments, because {server} is still looking for missing ones")
        yield Unchecked(template, cluster.local_servers[0]["name"], is_transient=False)
    yield from copy_problems(cluster)
    yield from _check_bucket(evidence)


def _check_log(evidence: Evidence, server: ServerRow) -> Iterator[Verdict]:
    commit, behind = evidence.cluster.commits.get(server.name), server.behind or 0
    lacking = 0 if commit is None else evidence.commit - commit
    if behind > LAG_ENTRIES_MAX or lacking > 0:
        template = N_(
            "{server} is {entries} entries behind the leader. Check its disk, its CPU and its network."
        )
        yield Finding("behind", server.name, template, {"entries": max(behind, lacking)})
    elif commit is None:
        yield Unchecked(N_("the replication lag of {server}"), server.name)


def _check_bucket(evidence: Evidence) -> Iterator[Verdict]:
    states = evidence.cluster.local_servers
    for state in states:
        probed = evidence.probe.get("files_failure") if state is states[0] else None
        yield from check_bucket(state["name"], probed or state["files_failure"])
    if not evidence.probe and any(uses_bucket(evidence.cluster, state["name"]) for state in states):
        yield Unchecked(N_("the S3 store"), is_transient=False)
