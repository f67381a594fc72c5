"""One machine of the campaign: what the operator can do at it, and what the campaign knows about it."""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
from contextlib import contextmanager, suppress
from http.client import HTTPException
from pathlib import Path

from tests.equipment.torture.waiting import until
from tests.processes.machines import TIMEOUT_SECONDS, Machine, wait_for
from tests.processes.operator.ledger import require
from tests.processes.operator.writers import CHANNEL

BANNER_END = "Ctrl-C stops the board"


def spell(words):
    return re.sub(r"--secret \S+", "--secret …", shlex.join(("bulletin", *map(str, words))))


def records(done):
    return [json.loads(line) for line in done.stdout.splitlines()]


def has_exited(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except OSError:
        return True


class Host(Machine):
    def __init__(self, site, name, program):
        super().__init__(site, name, program)
        self.is_cut = False
        self.client = None
        """The library client that was told this machine's address."""
        self.reset()

    def __str__(self):
        return self.name

    def reset(self):
        self.board = None
        """The only board that this machine's page may write to."""
        self.is_retired = False
        """Whether it was removed from its board, or has moved to another machine. It must then stop by itself."""
        self.early_snapshot = None
        """A copy of its data from before its first ``add-machine``, if it was its board's first machine."""
        self.start_options = ("--open",)
        """The options of the next start. They are kept until a start succeeds."""

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    # Commands

    def type(self, *words, is_patient=False):
        """Run a command, and print it with its outcome. It waits long for a board that has no fault."""
        is_impaired = self.board is not None and not self.site.is_whole(self.board) and not is_patient
        timeout = () if words[0] == "start" else ("--timeout", "2" if is_impaired else "30")
        done = self.run(*timeout, *map(str, words))
        problem = f" {done.stderr.strip()}" if done.returncode else ""
        self.site.say(f"{self}$ {spell(words)} -> {done.returncode}{problem}")
        require("Traceback" not in done.stderr, f"{spell(words)} crashed on {self}")
        return done

    def must(self, *words):
        done = self.type(*words, is_patient=True)
        require(done.returncode == 0, f"{spell(words)} failed on {self}: {done.stdout}{done.stderr}")
        return done

    def interrupt(self, words, delay, watched=None):
        """Run a command, and kill it shortly after it has begun its work.

        :param watched: a directory whose first change marks the beginning. By default, the first socket does.
        """
        before = watched and {*watched.rglob("*")}

        def has_begun():
            with suppress(FileNotFoundError):  # files and descriptors come and go
                if watched:
                    return {*watched.rglob("*")} != before
                return any("socket" in str(each.readlink()) for each in descriptors.iterdir())

        with subprocess.Popen(
            [*self.program, *map(str, words)],
            cwd=self.home,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        ) as process:
            descriptors = Path(f"/proc/{process.pid}/fd")
            until(
                lambda: process.poll() is not None or has_begun(), spell(words), TIMEOUT_SECONDS, every=0.002
            )
            with suppress(subprocess.TimeoutExpired):
                process.wait(delay)
            process.kill()
        outcome = (
            f"killed {delay * 1000:.0f} ms into its work" if process.returncode < 0 else process.returncode
        )
        self.site.say(f"{self}$ {spell(words)} -> {outcome}")

    def voters(self):
        """Return the name and the host of each voter, as this machine knows them."""
        done = wait_for(
            lambda: (done := self.run("--json", "servers")).stdout and done, f"the servers of {self}"
        )
        rows = [row for row in records(done) if row["votes"]]
        return sorted((row["name"], row["address"].split("/")[2].partition(":")[0]) for row in rows)

    def read(self, query=""):
        """Return the history that the page shows, as soon as it answers."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            try:
                return self.history(CHANNEL, query)
            except (OSError, HTTPException) as error:
                require(time.monotonic() < deadline, f"the page of {self} shows no history: {error}")
                time.sleep(0.1)

    # The supervisor

    def launch(self):
        self.site.say(f"{self}$ {spell(('start', *self.start_options))}")
        self.start(*self.start_options)

    def has_come_up(self):
        """Wait for the outcome of `launch`, and return whether the machine runs."""
        wait_for(lambda: not self.is_running or BANNER_END in self.terminal, f"{self} to start or to refuse")
        if not self.is_running:
            self.site.say(f"{self} exited with {self.process.returncode}: {self.terminal.strip()[-300:]}")
            require("Traceback" not in self.terminal, f"start crashed on {self}: {self.terminal}")
            return False
        self.start_options = ("--open",)
        return True

    def try_to_start(self):
        self.launch()
        return self.has_come_up()

    def must_start(self, *options):
        self.start_options = options or self.start_options
        require(self.try_to_start(), f"{self} does not start")

    def must_refuse_to_start(self, why, *options):
        before, self.start_options = self.start_options, options
        require(not self.try_to_start() and self.process.returncode, f"{self} has started, although {why}")
        self.start_options = before

    def stop(self):
        if self.is_running:
            self.site.say(f"{self} is stopped")
            self.process.terminate()
            self.process.wait(TIMEOUT_SECONDS)

    def power_off(self):
        if self.is_running:
            self.site.say(f"{self} loses power")
            with suppress(FileNotFoundError, ProcessLookupError):  # a retired machine may just have stopped
                roles = self.role_pids()
                self.pull_the_plug()
                wait_for(lambda: all(map(has_exited, roles)), f"the roles of {self} to die")

    def server_pids(self):
        return [
            pid
            for pid in self.role_pids()
            if Path(f"/proc/{pid}/comm").read_text().startswith("board-server")
        ]

    @contextmanager
    def frozen(self, pids):
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    # The disk

    def copy_data(self, target):
        """Copy the data directory as it is at one instant, like the snapshot of a virtual machine."""
        self.site.say(f"{self}'s data is copied to {target.relative_to(self.site.directory)}")
        with (
            self.frozen([self.process.pid] if self.is_running else []),
            self.frozen(self.role_pids() if self.is_running else []),
        ):
            subprocess.run(["cp", "-a", self.data, target], check=True)

    def erase(self):
        """Delete the data directory, but keep its logs as evidence."""
        self.power_off()
        if self.data.exists():
            self.site.say(f"{self} is erased")
            if (self.data / "logs").exists():
                (self.data / "logs").rename(self.home / f"logs-until-{self.site.elapsed():.1f}")
            shutil.rmtree(self.data)
