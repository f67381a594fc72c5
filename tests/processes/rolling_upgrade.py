"""Upgrades three machines one at a time from the previous release, goes back, and upgrades again.

Each machine is a network namespace that this program creates::

    python -m tests.processes.rolling_upgrade

It prints the longest pause of a writer in each phase. It fails if an acknowledged write is lost, if the
servers' tables differ, or if a pause exceeds ``--limit`` seconds. With ``--pages``, Chromium keeps a page
open on two of the machines, and in each phase both must post, and show the other's post. A third page
holds the draft of an anonymous question, which must stay anonymous, and is sent at the end. A terminal chat
of each release stays open too, and both must show every post once.
"""

import argparse
import json
import os
import shlex
import signal
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from types import SimpleNamespace

from selenium.webdriver.support.select import Select

import bulletin
from bulletin.client import run
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL
from tests.browser.driver import Person
from tests.equipment.torture.cluster import parse_metrics
from tests.processes.machines import (
    BULLETIN,
    TIMEOUT_SECONDS,
    Site,
    in_own_namespaces,
    isolate_clients,
    longest_pause,
    wait_for,
)
from tests.processes.mixed_versions import (
    PASSWORD,
    PREVIOUS_VERSION,
    Workload,
    install_previous_release,
    read_tables,
)
from tests.processes.terminal import Terminals

HOLD = "--hold-upgrade"


def server_directory(machine):
    (directory,) = machine.data.glob("server?")
    return directory


def metric(machine, name):
    """Return a metric of a machine's server, or 0 while that doesn't answer."""
    port = json.loads((machine.data / "pages.json").read_text())[server_directory(machine).name]
    curl = "curl", "--silent", "--noproxy", "*", f"http://127.0.0.1:{port}/metrics"
    command = [*machine.site.network.prefix(machine.name), *curl]
    page = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    return parse_metrics(page).get(f"bulletin_{name}", 0)


def stop(machine):
    machine.process.terminate()
    assert machine.process.wait(TIMEOUT_SECONDS) == 0


def upgrade_state(machine, *words):
    return json.loads(machine.command("--json", "upgrade", *words).splitlines()[0])  # notices follow


def doctor_codes(machine):
    return {json.loads(line)["code"] for line in machine.run("--json", "doctor").stdout.splitlines()}


class OpenPages:
    """Two people who keep the page open throughout, each on another machine and in another language."""

    LANGUAGES = (("paula", "pt-BR"), ("pedro", "es"))

    def __init__(self, machines, stack):
        self._people, self._texts = [], []
        machines[0].get("/api/channel", {"channel": "aula"})
        for machine, (name, language) in zip(machines, self.LANGUAGES, strict=False):
            person = Person(SimpleNamespace(address=f"http://{machine.address}:5559"), name, language)
            stack.callback(person.quit)
            person.log_in("/#aula")
            self._people.append(person)

    def exchange_posts(self, phase):
        for person in self._people:
            self._texts.append(f"{person.name}: {phase}")
            person.send_posts(self._texts[-1])
        for person in self._people:
            person.wait_for_posts(self._texts)
            assert len(person.post_texts()) == len(self._texts), person.post_texts()

    def check_languages(self):
        for person in self._people:
            person.driver.refresh()
            person.wait_for_posts(self._texts)
            assert person.run("return document.documentElement.lang") == person.language, person.name


class OpenChats:
    """Two people who keep a terminal chat open throughout, each with another release."""

    CHANNEL = "terminais"

    def __init__(self, machine, releases, stack):
        self._panes, self._texts = {}, []
        machine.get("/api/channel", {"channel": self.CHANNEL})
        terminals = Terminals({"BULLETIN_BROKER": machine.address})
        stack.callback(terminals.end)
        for name, release in zip(("tania", "tiago"), releases, strict=True):
            pane = self._panes[name] = terminals.open(name)
            pane.enter(shlex.join(["env", f"PYTHONPATH={release}", BULLETIN, "--user", name, "chat"]))
            pane.wait_for_prompt(f"{name}>")
            pane.enter(f"/join {self.CHANNEL}")
            pane.wait_for_prompt(f"{name}@{self.CHANNEL}>")

    def exchange_posts(self):
        for name, pane in self._panes.items():
            self._texts.append(f"post {len(self._texts)} of {name}")
            pane.enter(self._texts[-1])
        for pane in self._panes.values():
            for text in self._texts[-2:]:
                pane.wait_for_text(text)
            assert all(pane.count(text) == 1 for text in self._texts), pane.all_lines()


class AnonymousDraft:
    """A question that is begun in the previous release, and sent after the upgrade."""

    CHANNEL, TITLE, DETAILS = "duvidas", "O que é um quórum?", "Faltei na aula."

    def __init__(self, machine, workload, stack):
        self._workload = workload
        workload.write("ana", "channel", channel=self.CHANNEL, threads=True)
        workload.set("ana", "anonimas", True, self.CHANNEL)
        self._person = person = Person(SimpleNamespace(address=f"http://{machine.address}:5559"), "bia")
        stack.callback(person.quit)
        person.log_in_with_password(PASSWORD, f"/#{self.CHANNEL}")
        person.find("#ask-title").send_keys(self.TITLE)
        person.find("#text").send_keys(self.DETAILS)
        person.find("#ask-audience [value=anonymous]")
        Select(person.find("#ask-audience")).select_by_value("anonymous")

    def reload(self, phase):
        """Load the page of the machine's current release. An older release may hide the draft."""
        person = self._person
        person.driver.refresh()
        person.wait_for_channels()
        person.find("#ask-title")
        script = "return ['ask-title', 'text', 'ask-audience'].map((id) => document.getElementById(id).value)"
        draft = person.run(script)
        assert draft == [self.TITLE, self.DETAILS, "anonymous"] or draft[:2] == ["", ""], (phase, draft)

    def send(self):
        self._person.expect_value("#ask-title").to_equal(self.TITLE)
        self._person.find("#ask-send").click()
        (post,) = wait_for(
            lambda: self._workload.call("ana", "history", channel=self.CHANNEL)["messages"], "the question"
        )
        assert (post["user"], post["message"]) == ("(anonymous)", f"{self.TITLE}\n\n{self.DETAILS}"), post


class Operator:
    """Runs the scenario on three machines.

    :param previous: the directory in which the previous release is installed.
    """

    def __init__(self, site, previous):
        self.site = site
        self.old, self.new = previous, Path(bulletin.__file__).parents[1]
        self.pauses, self.pages, self.chats, self.draft = {}, None, None, None
        self.machines = one, two, three = [*map(site.new_machine, ("one", "two", "three"))]
        for machine in self.machines:
            self.install(machine, self.old)
        self.start(one, self.old, "--open", "--servers=1", "--retain-seconds=1")
        one.command("policy", "open")
        site.join(two, one)
        site.join(three, one)
        wait_for(lambda: "any 1 machine" in one.command("servers", status=None), "three voters")
        broker = SimpleNamespace(broker_endpoint=f"tcp://{one.address}:5555")
        self.workload = Workload(broker, one.command, site.directory)

    def install(self, machine, program):
        """Replace a machine's installation in place, as pip does, so that running servers notice it."""
        link = self.site.directory / f"{machine.name}-installation"
        link.unlink(missing_ok=True)
        link.symlink_to(program)
        machine.program = [*self.site.network.prefix(machine.name), "env", f"PYTHONPATH={link}", BULLETIN]

    def start(self, machine, program, *options):
        self.install(machine, program)
        machine.start(*options)
        machine.wait_until_it_says("All roles are ready")

    def restart(self, machine, program, *options):
        stop(machine)
        self.start(machine, program, *options)

    def leader(self):
        leading = 'log_role{role="leader"}'
        return wait_for(
            lambda: next((each for each in self.machines if metric(each, leading)), None), "a leader"
        )

    def make_leader(self, machine):
        """Have other leaders hand over, by stopping their servers, which their supervisors restart."""
        while (leader := self.leader()) is not machine:
            restarts = leader.terminal.count("is ready again")
            (pid,) = (pid for pid in leader.role_pids() if "server" in Path(f"/proc/{pid}/comm").read_text())
            os.kill(pid, signal.SIGTERM)
            wait_for(lambda at=leader, n=restarts: at.terminal.count("is ready again") > n, "the restart")

    def restart_with_snapshot(self, machine, program, *options):
        """Keep a machine down until the leader has trimmed what it lacks. A deletion makes it trim soon."""
        stop(machine)
        leader = self.leader()
        last = metric(leader, "log_last_index")
        self.workload.write_every_kind()
        wait_for(lambda: metric(leader, "log_first_index") > last + 2, "a trimmed log")
        self.start(machine, program, *options)
        assert metric(machine, 'log_events_total{event="snapshots_installed"}')
        assert metric(leader, "server_snapshot_bytes_sent_total")

    @contextmanager
    def phase(self, name, level=SERVED_LEVEL):
        """Run a step, then write, and compare the tables before a snapshot can hide a difference."""
        first = len(self.site.acknowledged_at)
        yield
        self.workload.write_every_kind()
        self.workload.check_passwords()

        def equal_tables():
            tables = [read_tables(server_directory(machine)) for machine in self.machines]
            return tables[0] if tables[0] == tables[1] == tables[2] else None

        assert wait_for(equal_tables, f"equal tables after: {name}")["format"] == level, name
        # Each machine has its own broker, so posts get through even if old and new roles can't talk.
        expected = {"versions"} if level == SERVED_LEVEL else set()
        wait_for(lambda: doctor_codes(self.machines[1]) <= expected, f"a healthy board after: {name}")
        if self.pages:
            self.pages.exchange_posts(name)
        if self.chats:
            self.chats.exchange_posts()
        if self.draft:
            self.draft.reload(name)
        self.pauses[name] = longest_pause(self.site.acknowledged_at[first - 1 :])

    def operate(self):
        one, two, three = self.machines
        wait_for(lambda: self.site.acknowledged_at, "the first post")
        with self.phase("upgrade one machine, with a snapshot from an old leader"):
            self.install(two, self.new)
            wait_for(lambda: upgrade_state(two)["step"] == "restart", "the advice to restart")
            self.restart_with_snapshot(two, self.new)
            assert [row["running"] for row in upgrade_state(two)["servers"]].count(PREVIOUS_VERSION) == 2
            two.command("upgrade", "--finish", status=1)
        with self.phase("make it the leader"):
            self.make_leader(two)
        with self.phase("send an old server a snapshot from it"):
            self.restart_with_snapshot(three, self.old)
            assert self.leader() is two
        with self.phase("upgrade the others, and hold"):
            for machine in (one, three):
                self.restart(machine, self.new, HOLD)
            wait_for(lambda: upgrade_state(two)["step"] == "finish", "a held upgrade")
        with self.phase("go back"):
            two.command("backup", "held.backup")
            for machine in self.machines:
                self.restart(machine, self.old)
            two.command("--data", "restored", "restore", "held.backup")
        with self.phase("upgrade all, and finish", NEWEST_LEVEL):
            for machine in self.machines:
                self.restart(machine, self.new)  # the hold is remembered
            wait_for(lambda: upgrade_state(two)["step"] == "finish", "a held upgrade")
            follower = next(machine for machine in self.machines if machine is not self.leader())
            assert upgrade_state(follower, "--finish")["level"] == NEWEST_LEVEL
        if self.pages:
            self.pages.check_languages()
        if self.draft:
            self.draft.send()
        self.workload.check_nothing_is_lost()


def scenario(site, previous, with_pages):
    operator = Operator(site, previous)
    with ExitStack() as stack, ThreadPoolExecutor() as threads:
        if with_pages:
            operator.pages = OpenPages(operator.machines, stack)
            operator.chats = OpenChats(operator.machines[0], (operator.old, operator.new), stack)
            operator.draft = AnonymousDraft(operator.machines[1], operator.workload, stack)
        work = threads.submit(operator.operate)
        work.add_done_callback(lambda _: site.is_over.set())
        run(site.write_and_read, "dora", broker=site.machines[0].address, timeout=str(TIMEOUT_SECONDS))
        work.result()
    history = site.machines[0].history("geral")
    assert history == sorted(site.acknowledged.items()), "the history differs from the acknowledged posts"
    delivered = [(post.seq, post.message) for post in site.delivered]
    assert delivered == history[: len(delivered)], "the reader saw other posts"
    for name, seconds in operator.pauses.items():
        print(f"{name}: paused {seconds - site.post_interval:.2f} s")
    print(f"All {len(history) + len(operator.workload.notes['requests'])} acknowledged writes were kept.")
    assert max(operator.pauses.values()) <= site.limit, f"a pause exceeded {site.limit} s"


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--limit", type=float, default=2.0, help="the longest acceptable pause, in seconds")
    parser.add_argument(
        "--pages", action="store_true", help="keep pages and chats open; needs Chromium, tmux"
    )
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:
        if arguments.inside is None:  # pip needs the network, which the namespaces lack
            previous = install_previous_release(Path(directory))
            sys.exit(subprocess.call(in_own_namespaces(__spec__.name, f"--inside={previous}", *sys.argv[1:])))
        isolate_clients(directory)
        site = Site(Path(directory), arguments.limit, post_interval=0.2)
        with site.logs_on_failure():
            scenario(site, arguments.inside, arguments.pages)


if __name__ == "__main__":
    main()
