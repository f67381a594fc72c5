"""Installs the Windows build of Python under Wine, and this checkout in a virtual environment of it."""

import os
import subprocess
import sys
import tempfile
from functools import cache
from pathlib import Path

from tests.support.optional import MICROMAMBA, ROOT, WINE

PYTHON_VERSION = "3.15"

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "bulletin-wine" / PYTHON_VERSION
"""Holds Python, the virtual environment and Wine's drive C: between runs."""

SCRIPTS = CACHE / "venv/Scripts"


def windows_path(path):
    """Return the name by which Windows programs know an absolute Linux path."""
    return "Z:" + str(path).replace("/", "\\")


def environment():
    """Return the variables for Wine, without this machine's settings for Python, pip and the board."""
    kept = {name: os.environ[name] for name in ("HOME", "PATH") if name in os.environ}
    return kept | {
        "WINEPREFIX": str(CACHE / "prefix"),
        "WINEDEBUG": "-all",
        "WINEDLLOVERRIDES": "mscoree=;mshtml=;winemenubuilder.exe=",  # no downloads, and no desktop entries
        "WINEPATH": windows_path(SCRIPTS),
        "LC_CTYPE": "C.UTF-8",
    }


def _run(*command, env=None):
    done = subprocess.run(command, env=env, input="", capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command} failed:\n{done.stdout}{done.stderr}"


@cache
def install():
    """Install the checkout as a user would, so that the metadata and ``bulletin.exe`` are tested too."""
    wine, python = WINE.path, CACHE / "python/python.exe"
    if not python.exists():
        platform = ("--platform", "win-64", "--channel", "conda-forge")
        _run(MICROMAMBA.path, "create", "-y", "-p", python.parent, *platform, f"python={PYTHON_VERSION}")
        (python.parent / "DLLs/_wmi.pyd").unlink()  # Wine 8 lacks its calls, and Python works without it.
    if not (SCRIPTS / "pip.exe").exists():
        _run(wine, python, "-m", "venv", windows_path(SCRIPTS.parent), env=environment())
    with tempfile.TemporaryDirectory() as wheels:
        # The pip of Linux fetches the wheels, because it has this machine's index and certificates.
        pip = (sys.executable, "-m", "pip")
        _run(*pip, "wheel", "--no-deps", "--wheel-dir", wheels, ROOT, "txzmq")
        (ours,) = Path(wheels).glob("bulletinboard-*.whl")
        platform = ("--platform", "win_amd64", "--python-version", PYTHON_VERSION, "--only-binary", ":all:")
        _run(*pip, "download", "--dest", wheels, "--find-links", wheels, *platform, ours)
        windows_pip = (wine, SCRIPTS / "python.exe", "-m", "pip")
        _run(*windows_pip, "uninstall", "--yes", "bulletinboard", env=environment())
        source = ("--no-index", "--find-links", windows_path(wheels))
        _run(*windows_pip, "install", *source, "bulletinboard", env=environment())


def boot():
    """Start Wine, and keep it running until `stop`. Its services would otherwise inherit a command's pipes."""
    quiet = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
    for command in (("wineserver", "--persistent"), (WINE.path, "winecfg", "-v", "win10")):
        subprocess.run(command, env=environment(), check=True, **quiet)


def stop():
    """End the programs that run in this prefix, and no others."""
    subprocess.run(["wineserver", "--kill"], env=environment(), check=False)
    subprocess.run(["wineserver", "--wait"], env=environment(), check=True)
