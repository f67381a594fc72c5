"""Runs ``bulletin import`` against an in-memory cluster, on exports that the tests write."""

import io
import json
import tempfile
import zipfile
from functools import partial
from pathlib import Path

from twisted.internet.task import Clock

from bulletin.cli.admin import Options, control_client
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.waiting import POLL_INTERVAL_SECONDS
from bulletin.cli.output import Console, Printer
from bulletin.i18n import Language
from tests.core.server.case import AccountsTestCase
from tests.support.board_size import on_three_servers
from tests.support.no_sockets import NO_SOCKETS

USERS = [
    {"id": "U1", "name": "dora.lima", "profile": {"real_name": "Dora Lima"}},
    {"id": "U2", "name": "edu", "profile": {"real_name": "Eduardo"}},
]
START = 1_700_000_000


def said(offset, text, user="U1", **fields):
    """Return a Slack message that was written ``offset`` seconds after `START`."""
    return {"type": "message", "user": user, "ts": ts(offset), "text": text, **fields}


def ts(offset):
    return f"{START + offset}.000200"


def workspace(*messages, **files):
    """Return the files of a Slack export with the channel "turma"."""
    return {
        "users.json": USERS,
        "channels.json": [{"id": "C1", "name": "turma", "topic": {"value": "Provas &amp; notas"}}],
        "turma/2023-11-14.json": list(messages),
    } | files


def encoded(content):
    if isinstance(content, bytes):
        return content
    return (content if isinstance(content, str) else json.dumps(content, ensure_ascii=False)).encode()


@on_three_servers
class ImportCase(AccountsTestCase):
    """The board has the users ana, bia and caio, and the channel geral."""

    def setUp(self):
        super().setUp()
        folder = tempfile.TemporaryDirectory(prefix="bulletin-import-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.patch(control_client, "_local_replies", self.local_replies)
        self.before_request = lambda body: None

    async def local_replies(self, _admin, _request, bodies):
        """Stand in for the control socket of a follower."""
        server = next(server for server in self.cluster.alive if not server.is_leader)
        replies, lines = {}, bodies.split(b"\n")
        for index, body in enumerate(lines):
            self.before_request(body)
            server.input(server.core.admin_request, body, partial(replies.__setitem__, index))
        self.cluster.until(lambda: len(replies) == len(lines))
        yield b"\n".join(replies[index] for index in range(len(lines))).decode()

    def write(self, name, content):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(encoded(content))
        return path

    def zip(self, files, name="export.zip"):
        with zipfile.ZipFile(self.folder / name, "w", zipfile.ZIP_DEFLATED) as archive:
            for path, content in files.items():
                archive.writestr(path, encoded(content))
        return self.folder / name

    def run_import(self, path, *words, json_output=True):
        return self.run_command("import", path, *words, json_output=json_output)

    def run_command(self, *words, json_output=True):
        """Return the exit status. What was printed is in ``records`` or ``out``, and in ``err``."""
        options = Options({})
        options.parseOptions([*["--json"] * json_output, *map(str, words)])
        out, err, statuses, clock = io.BytesIO(), io.BytesIO(), [], Clock()
        show = Printer(Console(out, err), Language(), json_output)
        admin = Admin(options, show, sockets=NO_SOCKETS, reactor=clock)

        async def without_thread(work):
            def check_progress(label, done, total):
                assert label
                assert 0 <= done <= total

            return work(check_progress)

        admin.run_in_thread, admin.now = without_thread, lambda: self.cluster.now
        admin.done.addCallback(statuses.append)
        admin.startService()
        while not statuses:
            self.cluster.run(POLL_INTERVAL_SECONDS)
            clock.advance(POLL_INTERVAL_SECONDS)
        self.out, self.err = out.getvalue().decode(), err.getvalue().decode()
        self.records = [json.loads(line) for line in self.out.splitlines() if json_output]
        return statuses[0]

    def imports(self, path, *words):
        self.assertEqual(self.run_import(path, "--yes", *words), 0, self.err)

    def assert_refused(self, cause, path, *words):
        """Check that the command names the cause, and writes nothing."""
        before = self.done("channels")["channels"], self.done("users")["users"]
        self.assertEqual(self.run_import(path, "--yes", *words), 1, self.out)
        self.assertIn(cause, self.err)
        self.assertEqual((self.done("channels")["channels"], self.done("users")["users"]), before)

    def shown(self, kind):
        return [record for record in self.records if record["type"] == kind]

    def omitted(self):
        return {kind: number for kind, number in self.shown("omitted")[0].items() if kind != "type"}

    def posts(self, channel="turma", **login):
        """Return a channel's posts. Unless somebody is logged in, ana joins a private channel to read it."""
        if not login and "messages" not in self.ask("history", channel=channel):
            login = {"user": "ana", "token": self.token("ana")}
            self.administer("set", channel=channel, setting="papel", which="ana", value="membro")
        return self.done("history", channel=channel, since=0, limit=500, **login)["messages"]

    def lines(self, channel="turma", **login):
        return [f"{post['user']}: {post['message']}" for post in self.posts(channel, **login)]
