"""Helpers for tests that need Docker."""

import subprocess
from pathlib import Path

ROOT = Path(__file__).parents[2]

SYSTEMD_CONTAINER_OPTIONS = [
    "--cgroupns=host",
    "--volume=/sys/fs/cgroup:/sys/fs/cgroup:rw",
    "--tmpfs=/run:exec",
    "--tmpfs=/run/lock",
    "--tmpfs=/tmp:exec",
    "--cap-add=SYS_ADMIN",
    "--cap-add=NET_ADMIN",
    "--cap-add=SYS_PTRACE",
    "--cap-add=SYS_NICE",
    "--cap-add=DAC_READ_SEARCH",
    "--security-opt=seccomp=unconfined",
]


def run(*command, folder=ROOT, **options):
    """Run a program and return its standard output.

    :raises AssertionError: if it fails. The message includes all its output.
    """
    result = subprocess.run(command, cwd=folder, capture_output=True, check=False, **options)
    if result.returncode:
        output = (result.stdout + result.stderr).decode(errors="replace")
        raise AssertionError(f"{command} ended with status {result.returncode}:\n{output}")
    return result.stdout.decode()


def build_systemd_image():
    """Build the image of a Debian machine with systemd, and return its id."""
    definition = Path(__file__).with_name("systemd.Dockerfile").read_bytes()
    return run("docker", "build", "--quiet", "-", input=definition).strip()


def clone_archive():
    """Return the working tree as a tar archive, without the files that git ignores."""
    files = run("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").encode()
    command = ("tar", "--create", "--null", "--files-from=-", "--ignore-failed-read")
    return subprocess.run(command, cwd=ROOT, input=files, capture_output=True, check=True).stdout


def with_retries(line):
    """Wrap a shell command so that it is retried for 30 seconds until it succeeds."""
    return f"for try in $(seq 30); do ({line}) && exit; sleep 1; done; exit 1"


def documented_commands(page, words):
    """Return the one code block in a page of the docs that contains ``words``."""
    blocks = [block.partition("\n")[2] for block in (ROOT / "docs" / page).read_text().split("```")[1::2]]
    (found,) = [block for block in blocks if words in block]
    return found


def with_global_options(caddyfile, block):
    """Merge a block of global options into that of a Caddyfile, since Caddy allows only one."""
    return caddyfile.replace("\n{\n", "\n" + block.removesuffix("}\n"), 1)
