"""Grows a board that began with ``--servers 1``, and switches its second machine off on the way.

``test_machines`` runs this in namespaces of its own.
"""

import tempfile
from pathlib import Path

from tests.equipment.torture.network import ip
from tests.processes.machines import TOLERANT, Site, isolate_clients, votes_of, wait_for

TWO_VOTERS = "two voters"


def healthy_report(machine):
    """Return what ``doctor`` prints, once it exits with status 0."""
    return wait_for(
        lambda: (done := machine.run("doctor")).returncode == 0 and done.stdout, "a healthy board"
    )


def post(site, machine, text):
    """Post a text with an attachment, which needs a quorum of its own."""
    file = site.directory / "notes.txt"
    file.write_text(text)
    site.person("--broker", machine.address, "--user", "ana", "post", "geral", text, "--file", str(file))


def restart(machine):
    machine.start()
    machine.wait_until_it_says("All roles are ready")


def scenario(site):
    one, two, three = map(site.new_machine, ("one", "two", "three"))
    one.start("--open", "--servers", "1")
    one.wait_until_it_says("All roles are ready")
    one.command("policy", "open")
    site.person("--broker", one.address, "--user", "ana", "create", "geral")
    site.join(two, one)
    post(site, two, "through the learner")
    assert votes_of(two) == [one.address]
    assert TWO_VOTERS not in healthy_report(one) + healthy_report(two)

    site.set_cut(two, is_cut=True)
    two.pull_the_plug()
    post(site, one, "without the second machine")
    one.pull_the_plug()
    restart(one)
    post(site, one, "after a restart without it")
    site.set_cut(two, is_cut=False)
    restart(two)
    healthy_report(one)

    one.command("add", "server2")
    assert TWO_VOTERS in healthy_report(one)
    done = one.run("--json", "doctor")
    assert (done.returncode, done.stdout) == (0, ""), done
    site.join(three, one)
    wait_for(lambda: TOLERANT in three.command("servers"), "three voters")
    assert TWO_VOTERS not in healthy_report(three)
    one.pull_the_plug()
    post(site, three, "without the first machine")
    assert len(three.history("geral")) == 4
    print("The board has grown to three voters.")


def main():
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:
        isolate_clients(directory)
        site = Site(Path(directory), limit=None, post_interval=None)
        # A cut must come before the rule that delivers packets to this namespace.
        ip("rule add lookup local priority 1", "rule delete lookup local priority 0")
        with site.logs_on_failure():
            scenario(site)


if __name__ == "__main__":
    main()
