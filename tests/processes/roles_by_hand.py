"""Scenarios that start roles without options. They use default ports, so they need a network namespace."""

import os
import re
import subprocess
import sys
import tempfile
from contextlib import chdir
from pathlib import Path
from urllib.request import urlopen

from tests.equipment.torture.waiting import until

README = Path(__file__).parents[2] / "README.md"
BLOCKS = re.findall(r"^```sh\n(.*?)^```", README.read_text(), re.MULTILINE | re.DOTALL)
(START,) = (block for block in BLOCKS if "twistd bulletin-broker" in block)
(STOP,) = (block for block in BLOCKS if block.startswith("kill"))


def shell(script, typed="", status=0):
    """Run commands, check their exit status, and return their output."""
    result = subprocess.run(["bash", "-ec", script], input=typed, capture_output=True, text=True, check=False)
    assert status in {None, result.returncode}, result
    return result.stdout + result.stderr


def names(pattern):
    return sorted(path.name for path in Path().glob(pattern))


def wait_for_log(file, *words):
    until(lambda: all(word in Path(file).read_text() for word in words), Path(file).read_text)


def whole_board():
    """Only a role with the keys of ``bulletin start`` can join its board."""
    os.environ["BULLETIN_TIMEOUT"] = "60"
    shell("twistd bulletin-board --servers 1")
    shell("bulletin --user ana create geral")
    manual = (README.parent / "docs/operating/single-machine.md").read_text()
    (fourth,) = re.findall(r"`twistd -n (bulletin-server .*?)`", manual)
    stranger = fourth.partition(" --keys")[0].replace("server4", "stranger").replace("5564", "5565")
    shell(f"twistd {stranger} && twistd {fourth}")
    wait_for_log("twistd-stranger.log", "--keys")
    until(lambda: "server4" in shell("bulletin servers", status=None), "the fourth server")
    assert "stranger" not in shell("bulletin servers", status=None)
    assert "server1" in shell("bulletin clocks --once")
    until(lambda: "--keys" in shell("cd / && bulletin --timeout 2 clocks --once", status=3), "the advice")
    with urlopen("http://127.0.0.1:5559/api/cluster") as response:
        assert b"server1" in response.read()


def exposed_roles():
    """Any role that serves other machines closes the board, although its server is on loopback."""
    os.environ["BULLETIN_TIMEOUT"] = "60"
    for exposed in ("broker --clients '*'", "proxy --subscribers '*'", "web --listen '*:5559'"):
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, chdir(folder):
            role = exposed.split()[0]
            for each in {"reference", "broker", "proxy"} - {role}:
                shell(f"twistd bulletin-{each}")
            shell("twistd bulletin-server --expect 1")
            if role != "broker":
                shell("bulletin users")  # The board is open so far.
            shell(f"twistd bulletin-{exposed}")
            until(lambda: "invite" in shell("bulletin policy", status=None), f"the closing by the {role}")
            shell("bulletin users", status=1)
            shell(STOP)
            until(lambda: not names("twistd*.pid"), "the roles' end")


def check_that_only_this_user_has_the_keys():
    """Another user's server has another home, or no keys. This user's commands work in any directory."""
    with tempfile.TemporaryDirectory() as folder, chdir(folder):
        shell(f"XDG_STATE_HOME={folder} twistd bulletin-server --name alheio --listen 127.0.0.1:5570")
        shell("twistd bulletin-server --name sem --data sem --listen 127.0.0.1:5571 --keys none")
        for log in names("twistd*.log"):
            wait_for_log(log, "--keys")
        clocks = shell("bulletin clocks --once")
        assert set(re.findall("servidor|alheio|sem ", clocks)) == {"servidor"}, clocks
        shell(STOP)
        until(lambda: not names("twistd*.pid"), "the strangers' end")


def readme():
    os.environ["BULLETIN_TIMEOUT"] = "60"  # at a terminal, the client would wait without a limit
    output = shell(START, "/create geral\nbom dia\n/quit\n")
    assert len(names("twistd*.pid")) == len(names("twistd*.log")) == 6
    assert all(name in output for name in names("twistd*")), output

    check_that_only_this_user_has_the_keys()

    leader = re.findall(r"Server (\S+) is the leader", Path("twistd-servidor-1.log").read_text())[-1]
    shell(f"kill -9 $(cat twistd-{leader}.pid)")
    shell("twistd bulletin-client interactive", "/join geral\nboa tarde\n")
    shell(STOP, status=None)  # one pid is gone
    # The servers may still be stopping. Their successors must wait for them, and not take new names.
    until(lambda: names("twistd*.pid") == names("twistd-servidor-*.pid"), "the other roles have stopped")

    shell(START)
    history = shell("twistd bulletin-client history geral")
    assert re.findall("bom dia|boa tarde", history) == ["bom dia", "boa tarde"], history
    assert names("bulletin-servers/*/") == ["servidor-1", "servidor-2", "servidor-3"]
    Path("bulletin-data").mkdir()  # as left by README's first command
    assert "servidor-3" in shell("bulletin servers", status=None)
    shell(STOP)
    until(lambda: not names("twistd*.pid"), "all roles have stopped")


def missing_roles():
    def advice(status):
        output = shell("twistd bulletin-client --timeout 7 channels", status=status)
        return re.findall(r"twistd bulletin-(\w+)$", output, re.MULTILINE)

    assert "bulletin-servers/servidor-1" in shell("twistd bulletin-server")
    assert names("twistd*") == ["twistd.log", "twistd.pid"]
    roles = advice(3)
    assert roles == ["reference", "broker", "proxy", "server", "server"], roles
    wait_for_log("twistd.log", "twistd bulletin-reference", "twistd bulletin-broker", "twistd bulletin-proxy")
    shell("twistd bulletin-broker")
    roles = advice(1)
    assert roles == ["reference", "proxy", "server", "server"], roles

    assert "another port" in shell("twistd bulletin-server --name other", status=1)  # the end of a long error
    shell("twistd bulletin-reference")
    wait_for_log("twistd.log", "twistd bulletin-server", "--expect 1")

    shell("twistd bulletin-server & twistd -n bulletin-server &> foreground.log & twistd bulletin-proxy &")
    shell("twistd bulletin-client --timeout 60 create geral")
    assert len(names("twistd*.pid")) == 5


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        os.chdir(folder)
        Path(".venv/bin").mkdir(parents=True)
        Path(".venv/bin/activate").touch()
        os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        os.environ.update(BULLETIN_USER="ana", XDG_STATE_HOME=folder, XDG_CONFIG_HOME=folder)
        {
            "readme": readme,
            "missing_roles": missing_roles,
            "whole_board": whole_board,
            "exposed_roles": exposed_roles,
        }[sys.argv[1]]()
        print("passed")
