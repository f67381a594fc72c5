"""``bulletin-admin`` on a real board, as an operator uses it."""

import json
import re
import shutil
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.torture.cluster import Board, RoleProcess
from bulletin.torture.forked import run
from bulletin.torture.waiting import until

PATIENCE = 60.0
OPERATING_DOCS = Path(__file__).parents[2] / "docs/operating"


def documented(section):
    """The commands in a section's table, and what one sees."""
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
        self.board = Board(Path(folder.name))
        self.addCleanup(self.board.destroy)
        self.board.start()

    def admin(self, *words, data=None):
        """The exit status of a command, and the objects that it prints."""
        done = run("bulletin-admin", "--data", data or self.board.folder, "--json", *words)
        return done.returncode, [json.loads(line) for line in done.stdout.splitlines()]

    def servers(self, **arguments):
        status, rows = self.admin("servers", **arguments)
        self.assertEqual(status, 0)
        return {row["name"]: row for row in rows}

    def test_servers(self):
        names = {server.name for server in self.board.servers}
        leader = until(self.board.leader, "somebody leads", PATIENCE)
        lost = next(server for server in self.board.servers if server is not leader)
        asked = next(server for server in self.board.servers if server not in {leader, lost})

        for data in (None, self.board.data(leader), self.board.data(asked)):
            rows = self.servers(data=data)
            self.assertEqual(rows.keys(), names)
            self.assertEqual([name for name, row in rows.items() if row["leads"]], [leader.name])
            self.assertTrue(all(row["answers"] and row["votes"] for row in rows.values()))

        lost.kill()
        until(
            lambda: not self.servers(data=self.board.data(asked))[lost.name]["answers"],
            "the server is missed",
            PATIENCE,
        )
        self.board.reference.kill()
        self.assertFalse(self.servers(data=self.board.data(asked))[lost.name]["answers"])
        self.assertEqual(self.servers().keys(), names)

    def doctor(self, *words):
        """The exit status, and what is wrong with whom."""
        status, findings = self.admin("doctor", *words)
        return status, {(finding["code"], finding["about"]) for finding in findings}

    def test_doctor(self):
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
            PATIENCE,
        )
        web.start()
        web.wait_ready()
        until(lambda: self.doctor("--http", page) == (0, set()), "all is well", PATIENCE)

        lost = self.board.servers[0]
        lost.kill()
        self.board.proxy.kill()
        until(
            lambda: self.doctor() == (1, {("server_silent", lost.name), ("role_silent", "proxy")}),
            "both are missed",
            PATIENCE,
        )

    def voters(self):
        """The ids of the servers that vote, by their names."""
        status, rows = self.admin("servers")
        self.assertEqual(status, 0)
        return {row["name"]: row["member"] for row in rows if row["votes"]}

    def until_done(self, *words):
        """Give a command until it is done: a server that was just started may not have joined yet."""
        until(lambda: self.admin(*words)[0] == 0, f"{words} is done", PATIENCE)

    def test_votes(self):
        """One more server, one less, and one that lost its disk; what would stop the board is refused."""
        first, second, third = self.board.servers
        names = {server.name for server in self.board.servers}
        self.assertEqual(self.admin("replace", first.name, second.name)[0], 1)  # that would cost a vote
        fourth = self.board.add_server()
        fourth.start()
        self.until_done("add", f" {fourth.name.upper()}")
        self.assertEqual(self.voters().keys(), names | {fourth.name})
        self.until_done("remove", first.name)
        self.assertEqual(self.voters().keys(), names - {first.name} | {fourth.name})
        self.assertEqual(first.stop(), 0)

        before = self.voters()
        second.kill()
        shutil.rmtree(self.board.data(second))
        self.assertEqual(self.admin("replace", second.name)[0], 1)  # nobody is there to take its place
        self.assertEqual(self.admin("remove", third.name)[0], 1)
        second.start()
        self.until_done("replace", second.name)
        after = self.voters()
        self.assertEqual({name for name in before if before[name] != after[name]}, {second.name})

    def test_the_documented_commands(self):
        """Each row of the table in docs/operating/membership.md: what it says that one sees is there."""
        names = {"one": "server1", "two": "server2", "three": "server3", "four": "server4"}
        self.board.add_server().start()
        for command, pattern in documented("Add, replace and remove servers"):
            words = [names.get(word, word) for word in command.split()]
            if words == ["replace", "server3"]:
                lost = self.board.servers[2]
                lost.kill()
                shutil.rmtree(self.board.data(lost))
                lost.start()
            self.until_seen(pattern, *words)

    def test_the_documented_commands_for_people(self):
        for name in ("ana", "bia"):
            self.until_done("users", name, "token", "--yes")
        for command, pattern in documented("Users and access policy") + documented(
            "Public URL and file quotas"
        ):
            self.assertRegex(self.said(*command.split()), pattern)

    def until_seen(self, pattern, *words):
        """Give a command until one sees that."""
        until(lambda: pattern.search(self.said(*words)), f"{words} says {pattern.pattern}", PATIENCE)

    def said(self, *words):
        """What a command prints for a person."""
        done = run("bulletin-admin", "--data", self.board.folder, *words, folder=self.board.folder)
        return " ".join(done.stdout.split())
