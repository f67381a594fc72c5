"""Run ``bulletin-admin`` against a real board."""

import json
import os
import re
import shlex
import shutil
import tempfile
from pathlib import Path
from unittest.mock import patch

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until

TIMEOUT_SECONDS = 60.0
OPERATING_DOCS = Path(__file__).parents[2] / "docs/operating"


def documented(section):
    """Return the commands in a docs section's table, each with a pattern for its expected output."""
    pages = "\n".join((OPERATING_DOCS / name).read_text() for name in ("membership.md", "administration.md"))
    text = pages.split(f"\n## {section}\n")[1].split("\n## ")[0]
    text = re.sub(r"`bulletin user\b", "`bulletin users", text)  # the command's name in bulletin-admin
    rows = re.findall(r"^\| .* \| `bulletin (.*)` \| `(.*?)`.* \|$", text, re.MULTILINE)
    assert len(rows) > 3
    return [(command, re.compile(".*".join(map(re.escape, seen.split("…"))))) for command, seen in rows]


class AdminTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-admin-")
        self.addCleanup(folder.cleanup)
        self.board = ProcessCluster(Path(folder.name))
        self.addCleanup(self.board.destroy)
        self.board.start()

    def admin(self, *words, data=None):
        """Run a command and return its exit status and parsed JSON output."""
        result = run("bulletin-admin", "--data", data or self.board.folder, "--json", *words)
        return result.returncode, [json.loads(line) for line in result.stdout.splitlines()]

    def servers(self, **arguments):
        status, rows = self.admin("servers", **arguments)
        self.assertEqual(status, 0)
        return {row["name"]: row for row in rows}

    def test_servers_command_reports_the_leader_and_unreachable_servers(self):
        names = {server.name for server in self.board.servers}
        leader = until(self.board.leader, "somebody leads", TIMEOUT_SECONDS)
        lost = next(server for server in self.board.servers if server is not leader)
        follower = next(server for server in self.board.servers if server not in {leader, lost})

        for data in (None, self.board.data(leader), self.board.data(follower)):
            rows = self.servers(data=data)
            self.assertEqual(rows.keys(), names)
            self.assertEqual([name for name, row in rows.items() if row["leads"]], [leader.name])
            self.assertTrue(all(row["answers"] and row["votes"] for row in rows.values()))

        lost.kill()
        until(
            lambda: not self.servers(data=self.board.data(follower))[lost.name]["answers"],
            "the server is missed",
            TIMEOUT_SECONDS,
        )
        self.board.reference.kill()
        self.assertFalse(self.servers(data=self.board.data(follower))[lost.name]["answers"])
        self.assertEqual(self.servers().keys(), names)

    def doctor(self, *words):
        """Run ``doctor`` and return its exit status and findings as (code, subject) pairs."""
        status, findings = self.admin("doctor", *words)
        return status, {(finding["code"], finding["about"]) for finding in findings}

    def test_doctor_reports_roles_that_are_down(self):
        web = RoleProcess(
            "web",
            ["bulletin-web", "--listen", "127.0.0.1:0", "--broker", self.board.broker_endpoint],
            self.board.base + 39,
            self.board.folder,
        )
        self.board.roles.append(web)
        page = f"127.0.0.1:{web.http_port}"
        until(
            lambda: self.doctor("--http", page) == (1, {("role_silent", page)}),
            "only the page is missed",
            TIMEOUT_SECONDS,
        )
        web.start()
        web.wait_ready()
        until(lambda: self.doctor("--http", page) == (0, set()), "all is well", TIMEOUT_SECONDS)
        self.check_doctor_names_a_locked_account()

        lost = self.board.servers[0]
        lost.kill()
        self.board.proxy.kill()
        until(
            lambda: self.doctor() == (1, {("server_silent", lost.name), ("role_silent", "proxy")}),
            "both are missed",
            TIMEOUT_SECONDS,
        )

    def check_doctor_names_a_locked_account(self):
        login = "bulletin-client", "--broker", self.board.broker_endpoint, "login", "zuleica", "--password"
        for number in range(6):  # The first one sets the password.
            with patch.dict(os.environ, BULLETIN_PASSWORD=f"password {number}"):
                run(*login)
        done = run("bulletin-admin", "--data", self.board.folder, "--json", "doctor")
        self.assertIn("zuleica", done.stderr)
        self.assertNotIn("zuleica", done.stdout)

    def voters(self):
        """Return the member ids of the voters, keyed by name."""
        status, rows = self.admin("servers")
        self.assertEqual(status, 0)
        return {row["name"]: row["member"] for row in rows if row["votes"]}

    def retry_until_success(self, *words):
        """Retry a command until it succeeds, because a new server may not have joined yet."""
        until(lambda: self.admin(*words)[0] == 0, f"{words} is done", TIMEOUT_SECONDS)

    def test_voters_can_be_added_removed_and_replaced(self):
        """Changes that would leave the board without a quorum are refused."""
        first, second, third = self.board.servers
        names = {server.name for server in self.board.servers}
        self.assertEqual(self.admin("replace", first.name, second.name)[0], 1)  # both are voters already
        fourth = self.board.add_server()
        fourth.start()
        self.retry_until_success("add", f" {fourth.name.upper()}")
        self.assertEqual(self.voters().keys(), names | {fourth.name})
        self.retry_until_success("remove", first.name)
        self.assertEqual(self.voters().keys(), names - {first.name} | {fourth.name})
        self.assertEqual(first.stop(), 0)

        before = self.voters()
        second.kill()
        shutil.rmtree(self.board.data(second))
        self.assertEqual(self.admin("replace", second.name)[0], 1)  # no replacement has joined yet
        self.assertEqual(self.admin("remove", third.name)[0], 1)
        second.start()
        self.retry_until_success("replace", second.name)
        after = self.voters()
        self.assertEqual({name for name in before if before[name] != after[name]}, {second.name})

    def test_documented_membership_commands_print_the_documented_output(self):
        names = {"one": "server1", "two": "server2", "three": "server3", "four": "server4"}
        self.board.add_server().start()
        for command, pattern in documented("Add, replace and remove servers"):
            words = [names.get(word, word) for word in command.split()]
            if words == ["replace", "server3"]:
                lost = self.board.servers[2]
                lost.kill()
                shutil.rmtree(self.board.data(lost))
                lost.start()
            self.retry_until_output(pattern, *words)

    def test_documented_user_and_file_commands_print_the_documented_output(self):
        for name in ("ana", "bia"):
            self.retry_until_success("users", name, "token", "--yes")
        for command, pattern in documented("Users and access policy") + documented(
            "Public URL and file quotas"
        ):
            self.assertRegex(self.output_of(*shlex.split(command)), pattern)

    def retry_until_output(self, pattern, *words):
        """Retry a command until its output matches the pattern."""
        until(
            lambda: pattern.search(self.output_of(*words)), f"{words} says {pattern.pattern}", TIMEOUT_SECONDS
        )

    def output_of(self, *words):
        """Run a command and return its human-readable output, with whitespace collapsed."""
        result = run("bulletin-admin", "--data", self.board.folder, *words, folder=self.board.folder)
        return " ".join(result.stdout.split())
