"""Divides all tests between ``tests.quick`` and ``tests.slow``. A test is quick unless it is listed here."""

from collections.abc import Iterator
from pathlib import Path

from twisted.trial.runner import TestLoader, TestSuite

ROOT = Path(__file__).parent

SLOW = (
    # Browsers, deployments and boards of real processes. They come first, so that no worker is left with a
    # long test at the end. Those that wait for `enough_processors` are far apart.
    "processes.test_rolling_upgrade",
    "generated.test_year",
    "recorded.test_commands",
    "browser",
    "processes.test_operator",
    "recorded.test_stored",
    "processes",
    "deployment",
    "interop.test_etcd",
    "interop.test_examples",
    "interop.test_operations",
    "interop.test_outages",
    "torture.test_command",
    "transport.test_ipv6",
    "transport.test_outage",
    "transport.test_slow_dns",
    # Many starts of a program
    "cli.admin.test_restore",
    "cli.test_foreground_job",
    "cli.test_main",
    "client.test_runner",
    "roles.rendering",
    "roles.server.test_etcd_admin",
    "roles.server.test_etcd_tls",
    "roles.server.test_process",
    "system.test_other_systems",
    "test_invocation",
    "test_packaging",
    # Campaigns: many seeds, faults or combinations
    "generated.test_campaign",
    "generated.test_restore",
    "simulation.test_board_tier",
    "simulation.test_campaign",
    "simulation.test_log_tier",
    "simulation.test_clocks",
    "fuzzing.test_guided",
    "fuzzing.test_targets",
    "recorded.test_offline_commands",
    "storage.disk.test_failing_disk",
    "storage.test_power_loss",
    "storage.blobs.test_s3",
    "storage.test_search",
    "linearizability.test_log_order",
    "cli.chat.test_line_parser",
    "cli.chat.test_renderer",
    "test_source_tree",
    "core.test_formatting",
    "core.etcd.test_log",
    "core.server.test_claim",
    "core.server.reading.test_budgets",
    "core.server.push.test_push",
    "core.server.mail.test_arbitrary_replies",
    "core.server.cluster.test_log_compaction",
    "core.server.cluster.test_log_guarantees",
    "core.server.admission.test_overload",
    "core.server.cluster.test_placement",
    "core.server.access.test_privacy_leaks",
    "core.server.access.test_strangers",
    "core.server.cluster.test_snapshot_transfer",
)
"""The slow packages and modules, in the order in which they run."""

QUICK_EXCEPTIONS = ("processes.test_failover",)


def all_modules() -> Iterator[str]:
    """Yield the names of all test modules, without the prefix ``tests.``."""
    for path in sorted(ROOT.rglob("test_*.py")):
        if path.with_name("__init__.py").exists():
            yield ".".join(path.relative_to(ROOT).with_suffix("").parts)


def slow_modules() -> list[str]:
    modules = [name for name in all_modules() if name not in QUICK_EXCEPTIONS]
    return [*dict.fromkeys(name for each in SLOW for name in modules if f"{name}.".startswith(f"{each}."))]


def quick_modules() -> list[str]:
    slow = set(slow_modules())
    return [name for name in all_modules() if name not in slow]


def load(modules: list[str]) -> TestSuite:
    return TestLoader().loadByNames([f"tests.{name}" for name in modules])
