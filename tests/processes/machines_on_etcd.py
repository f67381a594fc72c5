"""Moves a board of three machines to etcd and back: ``python -m tests.processes.machines_on_etcd``.

It needs ``etcd``, ``etcdctl`` and network namespaces, and takes a few minutes.
"""

import json
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.equipment.torture.etcd import EtcdCluster
from tests.processes.machines import TIMEOUT_SECONDS, Site, in_own_namespaces, isolate_clients, wait_for


def start(machine, *options):
    machine.start(*options)
    machine.wait_until_it_says("All roles are ready")


def wait_until_well(machine, servers):
    reports = []

    def is_well():
        reports.append(machine.command("doctor", status=None))
        return reports[-1].startswith("All is well") and (
            servers == 1 or f"of {servers} servers" in reports[-1]
        )

    try:
        wait_for(is_well, "a healthy board")
    finally:
        print(reports[-1], flush=True)
    return reports[-1]


def recover(machine, others, *options):
    """Replace the board with its backup, on one machine."""
    machine.command("backup", "backup")
    for each in (machine, *others):
        each.process.terminate()
        each.process.wait(TIMEOUT_SECONDS)
    for each in others:
        shutil.rmtree(each.data)
    machine.command("restore", "--yes", "backup")
    (machine.home / "backup").unlink()
    start(machine, *options)


def scenario(site, etcd):
    def live_keys():
        return subprocess.check_output(
            ["etcdctl", "--endpoints", etcd.members[0].client, "get", "--prefix", ""]
        )

    one, two, three = map(site.new_machine, ("one", "two", "three"))
    # A server that retires before it has trimmed its log delays the erasure by --retain-seconds.
    start(one, "--open", "--retain-seconds=20", "--log", f"{etcd.address}/first")
    one.command("policy", "open")
    one.get("/api/login", {"user": "ana"})
    post = {"user": "ana", "channel": "geral", "segredo": "s"}
    one.get("/api/channel", post)
    for text in ("kept", "regrettable"):
        one.get("/api/publish", post | {"message": text})
    assert b"regrettable" in live_keys()
    one.get("/api/delete", post | {"seq": 2})
    site.join(two, one)
    site.join(three, two)
    one.wait_until_it_says("server2 has retired")
    wait_until_well(three, 3)
    wait_for(lambda: b"regrettable" not in live_keys(), "the erasure in etcd")

    recover(one, (two, three), "--log=")
    site.join(two, one)
    site.join(three, one)
    assert "--prefix first/" in wait_until_well(three, 3)

    recover(one, (two, three), "--log", f"{etcd.address}/second")
    site.join(two, one)
    site.join(three, one)
    (line,) = (line for line in wait_until_well(two, 3).splitlines() if "etcdctl" in line)
    subprocess.check_call(shlex.split(line[line.index("etcdctl") :]))
    assert b"first/" not in live_keys()
    assert "etcdctl" not in wait_until_well(two, 3)

    one.pull_the_plug()
    two.pull_the_plug()

    def silent_machines():
        findings = map(json.loads, three.run("--json", "doctor").stdout.splitlines())
        return {each["about"] for each in findings if each["code"] == "machine_silent"}

    wait_for(lambda: silent_machines() == {one.address, two.address}, "the doctor to miss two machines")
    three.command("remove-machine", three.address, status=1)
    three.command("remove-machine", one.address)
    start(two)
    wait_until_well(two, 2)
    assert two.get("/api/history?channel=geral")["messages"][0]["message"] == "kept"


def main():
    if sys.argv[1:] != ["--inside"]:
        sys.exit(subprocess.call(in_own_namespaces(__spec__.name, "--inside")))
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:
        isolate_clients(directory)
        site = Site(Path(directory), limit=0.0, post_interval=0.0)
        etcd = EtcdCluster(site.directory / "etcd", site.network)
        for member in etcd.members:
            member.start()
        with site.logs_on_failure():
            scenario(site, etcd)


if __name__ == "__main__":
    main()
