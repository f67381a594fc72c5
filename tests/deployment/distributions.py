"""Checks that every way to obtain the last commit gives the same release, and a board that takes a post.

Usage: ``python -m tests.deployment.distributions [BASE_PORT]``. The image needs an engine in ``DOCKER_HOST``.
"""

import subprocess
import sys
import tempfile
import zipfile
from configparser import ConfigParser
from pathlib import Path

from packaging.version import Version

from tests.deployment.docker_engine import ROOT, run, with_retries
from tests.support.optional import DOCKER, skip_reason

SMOKE_TEST = f"""
bulletin start --base-port "$0" >&2 &
trap "kill $!; wait" EXIT
export XDG_CONFIG_HOME="$PWD" XDG_STATE_HOME="$PWD" BULLETIN_USER=ana
export BULLETIN_BROKER="http://127.0.0.1:$(($0 + 4))"
({with_retries("bulletin create geral")}) >&2
bulletin post geral 'bom dia' >&2
bulletin read geral | grep 'bom dia' >&2
bulletin --version
"""
"""A shell script whose ``$0`` is the base port. Its only output is the version."""


def pip(*arguments):
    run(sys.executable, "-m", "pip", *arguments)


def obtain_sources(folder):
    """Return the argument of ``pip install`` for each way to obtain the board."""
    run("git", "clone", ROOT, folder / "clone")
    run("git", "clone", "--depth=1", ROOT.as_uri(), folder / "shallow")
    run("git", "archive", "--output", folder / "source.zip", "HEAD")
    with zipfile.ZipFile(folder / "source.zip") as archive:
        archive.extractall(folder / "zip")
    pip("wheel", "--no-deps", "--wheel-dir", folder, folder / "clone")
    return {name: folder / name for name in ("clone", "shallow", "zip")} | {
        "wheel": next(folder.glob("*.whl"))
    }


def smoke_test_installation(source, venv, port):
    run(sys.executable, "-m", "venv", "--without-pip", venv)
    pip("--python", venv / "bin/python", "install", "--no-compile", source)
    return run("sh", "-ec", ". bin/activate" + SMOKE_TEST, port, folder=venv, stdin=subprocess.DEVNULL)


def smoke_test_image(source, port):
    image = run("docker", "build", "--quiet", source).strip()
    return run("docker", "run", "--rm", "--network=none", "--entrypoint=sh", image, "-ec", SMOKE_TEST, port)


def check_release(name, output):
    config = ConfigParser()
    config.read_string(run("git", "show", "HEAD:setup.cfg"))
    version = Version(output.split()[1].rstrip(","))
    assert version.public == config["metadata"]["version"], f"{name} reports {version}"
    print(f"{name}: {version} took a post", flush=True)


def main(port="6555"):
    with tempfile.TemporaryDirectory() as folder:
        sources = obtain_sources(Path(folder))
        for name, source in sources.items():
            check_release(name, smoke_test_installation(source, Path(folder, f"venv-{name}"), port))
        if reason := skip_reason(DOCKER):
            sys.exit(f"The image was not checked; {reason}")
        check_release("image", smoke_test_image(sources["clone"], port))


if __name__ == "__main__":
    main(*sys.argv[1:])
