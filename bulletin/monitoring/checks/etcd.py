"""Checks that every member of etcd serves requests, and has room below its quota."""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from bulletin.core.errors import N_
from bulletin.core.etcd.error_hints import NO_SPACE, configuration_hint
from bulletin.core.limits import MIB
from bulletin.monitoring.checks.verdicts import Finding, Unchecked, Verdict

QUOTA_WARNING_FRACTION: Final = 0.8


def check_etcd(probe: Mapping[str, Any]) -> Iterator[Verdict]:
    """Judge a server's reply to ``POST /probe``."""
    if not probe:
        yield Unchecked(N_("the members of etcd"), is_transient=False)
    for member, reason in probe.get("etcd", {}).items():
        if reason is None:
            yield from _check_space(member, probe.get("etcd_space", {}).get(member))
        elif NO_SPACE in reason:
            template = N_(
                "etcd is full, so only local reads work. Run 'etcdctl --command-timeout=5m' with 'compact "
                "--physical REVISION', 'defrag --cluster' and 'alarm disarm', as the manual describes under "
                "'etcd failures'."
            )
            yield Finding("etcd_full", "etcd", template)
        else:
            template = N_(
                "The etcd member {server} serves no requests ({reason}). Start it, or read its log. If it was "
                "removed, take it out of --log."
            )
            hint = configuration_hint(reason)
            detail = f"{reason.rstrip('.')}. {hint.rstrip('.')}" if hint else reason
            yield Finding("etcd", member, template, {"reason": detail})


def _check_space(member: str, space: tuple[int, int] | None) -> Iterator[Verdict]:
    if space is None:
        yield Unchecked(N_("the free space in etcd"), member, is_transient=False)
        return
    size, quota = space
    if 0 < QUOTA_WARNING_FRACTION * quota <= size:  # a negative quota means none
        template = N_(
            "The etcd member {server} uses {size} of its {quota} MiB. Once it is full, only local reads work. "
            "Compact and defragment it, or raise its --quota-backend-bytes."
        )
        yield Finding("etcd_space", member, template, {"size": size // MIB, "quota": quota // MIB})
