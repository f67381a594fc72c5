"""The command ``python -m tests.equipment.torture``: its options and its report."""

import argparse
import json
import secrets
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from tests.equipment.simulation.cli_support import Parser, integer, new_directory, positive_number
from tests.equipment.torture.campaign import Campaign, CampaignResult, Plan
from tests.equipment.torture.capabilities import detect_capabilities, enter_namespaces, has_netem
from tests.equipment.torture.etcd import ETCD_MISSING, is_etcd_installed
from tests.equipment.torture.faults import KINDS
from tests.equipment.torture.faults.base import Conditions
from tests.equipment.torture.faults.reconfiguration import SERVERS_MAX

PROGRAM: Final = "python -m tests.equipment.torture"

SECONDS: Final = 120.0
SECONDS_MAX: Final = 7 * 86400
VIOLATIONS_SHOWN_MAX: Final = 20
"""The maximum number of violations printed at the end. The campaign's log has all of them."""


def _parse_kinds(text: str) -> tuple[str, ...]:
    names = tuple(dict.fromkeys(name.strip() for name in text.split(",") if name.strip()))
    unknown = [name for name in names if name not in KINDS]
    if unknown or not names:
        raise argparse.ArgumentTypeError(
            f"unknown fault: {', '.join(unknown) or 'none given'}. Known faults: {', '.join(KINDS)}"
        )
    return names


def parser() -> Parser:
    argument_parser = Parser(
        PROGRAM, "Inject faults into a cluster of real processes under load, and check its guarantees."
    )
    length = argument_parser.add_mutually_exclusive_group()
    length.add_argument(
        "--minutes",
        type=lambda text: 60 * positive_number(SECONDS_MAX / 60)(text),
        dest="seconds",
        metavar="N",
        default=SECONDS,
        help="how many minutes to inject faults (2)",
    )
    length.add_argument(
        "--seconds",
        type=positive_number(SECONDS_MAX),
        metavar="N",
        default=SECONDS,
        help="how many seconds to inject faults (120)",
    )
    argument_parser.add_argument(
        "--seed",
        type=integer(0, 2**63),
        metavar="N",
        help="repeat the faults of this seed (random)",
    )
    argument_parser.add_argument(
        "--servers",
        type=integer(1, SERVERS_MAX),
        metavar="N",
        default=3,
        help="number of servers (3)",
    )
    argument_parser.add_argument(
        "--log",
        choices=("servers", "etcd"),
        default="servers",
        help="where the replicated log is stored: on the servers, or in a three-member etcd (servers)",
    )
    argument_parser.add_argument(
        "--faults",
        type=_parse_kinds,
        metavar="LIST",
        help=f"comma-separated faults to inject: {', '.join(KINDS)} (all)",
    )
    argument_parser.add_argument(
        "--retain",
        type=integer(1, 2**31),
        metavar="N",
        help="log entries that each server keeps (derived from the seed)",
    )
    argument_parser.add_argument(
        "--keep",
        type=new_directory,
        metavar="DIRECTORY",
        help="write data, logs and results to this new directory, and keep them",
    )
    argument_parser.add_argument("--quiet", action="store_true", help="do not print each fault")
    return argument_parser


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a campaign. Return 0 if all guarantees held, 1 on a violation, and 2 if it cannot run.

    :param arguments: the arguments, or None for those of this process.
    """
    arguments = sys.argv[1:] if arguments is None else arguments
    options = parser().parse_args(arguments)
    status = enter_namespaces(arguments)
    return _run(options) if status is None else status


def _run(options: argparse.Namespace) -> int:
    available = detect_capabilities()
    seed = secrets.randbelow(10**6) if options.seed is None else options.seed
    etcd = options.log == "etcd"
    if etcd and not is_etcd_installed():
        print(f"{PROGRAM}: {ETCD_MISSING}.", file=sys.stderr)
        return 2
    conditions = Conditions(available, options.servers, etcd)
    wanted = options.faults or tuple(kind for kind in KINDS if KINDS[kind].etcd in {None, etcd})
    obstacles = {kind: KINDS[kind].obstacle(conditions) for kind in wanted}
    kinds = tuple(kind for kind, obstacle in obstacles.items() if obstacle is None)
    kinds_by_obstacle: dict[str, list[str]] = {}
    for kind, obstacle in obstacles.items():
        if obstacle is not None:
            kinds_by_obstacle.setdefault(obstacle, []).append(kind)
    impossible = "; ".join(f"{', '.join(names)}: {obstacle}" for obstacle, names in kinds_by_obstacle.items())
    if not kinds:
        print(f"{PROGRAM}: this machine can run none of these faults ({impossible}).", file=sys.stderr)
        return 2
    if impossible:
        print(f"This machine cannot run: {impossible}.", file=sys.stderr)
    if not options.quiet and "slow" in kinds and not has_netem():
        print("This kernel has no tc netem, so a program simulates slow links.", file=sys.stderr)
    folder = Path(tempfile.mkdtemp(prefix="bulletin-torture-")) if options.keep is None else options.keep
    plan = Plan(
        options.seconds, seed, options.servers, kinds, folder.resolve(), options.retain, available, etcd
    )
    try:
        campaign = _set_up(plan, options)
        if campaign is None:
            return 2
        try:
            outcome = campaign.run()
            if outcome.violations or options.keep is not None:
                campaign.save_data()
        finally:
            campaign.close()
    except KeyboardInterrupt:
        _remove(plan, options)
        raise
    status = _report(outcome, plan, options)
    print(json.dumps(outcome.statistics), flush=True)
    return status


def _set_up(plan: Plan, options: argparse.Namespace) -> Campaign | None:
    """Create the campaign. If that fails, print the reason and return None."""
    try:
        plan.folder.mkdir(parents=True, exist_ok=True)
        return Campaign(plan, lambda line: None if options.quiet else print(line, file=sys.stderr))
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"{PROGRAM}: cannot start: {error}.", file=sys.stderr)
        _remove(plan, options)
        return None


def _remove(plan: Plan, options: argparse.Namespace) -> None:
    """Remove the campaign's directory unless ``--keep`` was given. The campaign must be closed."""
    if options.keep is None:
        shutil.rmtree(plan.folder, ignore_errors=True)


def _report(outcome: CampaignResult, plan: Plan, options: argparse.Namespace) -> int:
    for message in outcome.violations[:VIOLATIONS_SHOWN_MAX]:
        print(f"VIOLATION: {message}", file=sys.stderr)
    if outcome.violations:
        words = [f"--seed {plan.seed}", f"--seconds {plan.seconds:g}", f"--servers {plan.servers}"]
        words += [f"--retain {plan.retain}"] if plan.retain is not None else []
        words += ["--log etcd"] if plan.etcd else []
        words += [f"--faults {','.join(plan.kinds)}"] if options.faults else []
        print(f"Evidence: {plan.folder}", file=sys.stderr)
        print(f"To reproduce: {PROGRAM} {' '.join(words)}", file=sys.stderr)
        return 1
    _remove(plan, options)
    return 0
