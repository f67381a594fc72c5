"""Detects which faults this machine can inject, and why it cannot inject the others.

The command re-executes itself in new Linux namespaces (:func:`enter_namespaces`), so that the links and
mounts it creates disappear with it.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from importlib.resources import as_file, files
from pathlib import Path
from typing import Final

import attrs

from tests.equipment.torture import signal_forwarding, slow_link

NAMESPACE_VARIABLE: Final = "TORTURE_INSIDE"
"""The environment variable that records the attempt to enter namespaces.

It is empty inside the namespaces. If entering them failed, it holds the reason.
"""

_PROGRAMS: Final = ("ip", "unshare", "nsenter", "mount")


@attrs.frozen
class Capabilities:
    """For each capability that faults need, the reason why it is unavailable, or None.

    :param network: network namespaces with links that can be cut.
    :param slow_links: TUN devices that delay packets.
    :param mounts: a small private file system for each server.
    :param disk_faults: the preloaded library that injects disk faults.
    """

    network: str | None
    slow_links: str | None
    mounts: str | None
    disk_faults: str | None


def _failure_of(*command: str) -> str | None:
    """Run a command, and return why it failed, or None if it succeeded."""
    try:
        result = subprocess.run(command, capture_output=True, check=False, text=True, timeout=30)
    except (OSError, subprocess.TimeoutExpired) as error:
        return str(error)
    return None if result.returncode == 0 else result.stderr.strip() or f"status {result.returncode}"


def _unshare_command() -> list[str] | str:
    """Return the command that enters new namespaces, or a string that says why this is impossible."""
    missing = [program for program in _PROGRAMS if shutil.which(program) is None]
    if missing:
        return f"these programs are missing: {', '.join(missing)}"
    unshare = [
        "unshare",
        "--net",
        "--mount",
        "--propagation",
        "private",
        "--pid",
        "--fork",
        "--kill-child",
        "--mount-proc",
    ]
    if os.geteuid():
        unshare.append("--map-root-user")
    failure = _failure_of(*unshare, "ip", "rule", "add", "from", "10.99.1.2", "to", "10.99.2.2", "blackhole")
    return unshare if failure is None else f"namespaces are unavailable ({failure})"


def enter_namespaces(arguments: Sequence[str]) -> int | None:
    """Re-execute this command in new namespaces and return its exit status.

    Return None if the caller should run the campaign itself: it is already inside, or namespaces are
    unavailable.
    """
    if NAMESPACE_VARIABLE in os.environ:
        if not os.environ[NAMESPACE_VARIABLE]:
            signal_forwarding.watch_parent()
        return None
    unshare = _unshare_command()
    if isinstance(unshare, str):
        os.environ[NAMESPACE_VARIABLE] = unshare
        return None
    command = [*unshare, "--", sys.executable, "-m", "tests.equipment.torture", *arguments]
    return signal_forwarding.run(command, os.environ | {NAMESPACE_VARIABLE: ""})


def detect_capabilities() -> Capabilities:
    """Find out which kinds of fault this machine can inject. Call this after :func:`enter_namespaces`."""
    network = os.environ.get(NAMESPACE_VARIABLE, "namespaces were not probed") or None
    return Capabilities(
        network=network,
        slow_links=network or _probe_tun(),
        mounts=network or _probe_mounts(),
        disk_faults=None if shutil.which("cc") or shutil.which("gcc") else "there is no C compiler",
    )


def _probe_tun() -> str | None:
    try:
        os.close(slow_link.open_device("probe"))
    except OSError as error:
        return f"{slow_link.DEVICE} cannot be used ({error.strerror})"
    return None


def _probe_mounts() -> str | None:
    with tempfile.TemporaryDirectory(prefix="bulletin-mount-") as folder:
        failure = _failure_of("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", folder)
        if failure is None:
            failure = _failure_of("umount", folder)
    return failure


def has_netem() -> bool:
    """Return whether ``tc netem`` works here. It is not required: slow links are emulated with TUN devices."""
    failure = _failure_of(
        "unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms"
    )
    return failure is None


def compile_library(target: Path) -> None:
    """Compile the library that injects disk faults into servers.

    :raises subprocess.CalledProcessError: the compiler fails.
    """
    compiler = shutil.which("cc") or shutil.which("gcc")
    assert compiler is not None
    with as_file(files("tests.equipment.torture") / "disk.c") as source:
        subprocess.run([compiler, "-shared", "-fPIC", "-o", target, source, "-ldl"], check=True)


def mount(folder: Path, mebibytes: int) -> None:
    """Mount a small tmpfs on a new directory. It disappears with the namespace.

    :raises subprocess.CalledProcessError: it cannot be mounted.
    """
    folder.mkdir(parents=True)
    command = ["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m,mode=0700", "tmpfs", str(folder)]
    subprocess.run(command, check=True, capture_output=True)


def unmount(folder: Path) -> None:
    """Undo :func:`mount`.  All files are lost.

    :raises subprocess.CalledProcessError: the folder cannot be unmounted.
    """
    subprocess.run(["umount", "--lazy", str(folder)], check=True, capture_output=True)
