"""Opens a recording as a real board."""

import hashlib
import json
import tarfile

from bulletin.torture.cluster import Board
from bulletin.torture.etcd import EtcdMembers
from bulletin.torture.waiting import until
from tests.processes.terminal import PROMPT, Terminals
from tests.recorded.stored import (
    CHAT,
    GENERAL,
    LATEST,
    PATIENCE,
    READER,
    People,
    command,
    of_checkout,
    session_environment,
)

NOTES = "notes.json"


class Opened:
    """A board that goes on from what was stored.

    :param archive: a recording.
    :param folder: where the board runs; it is made.
    :param checkout: the version that opens it; today's, if not given.
    """

    def __init__(self, archive, folder, checkout=None):
        self.checkout = checkout
        with tarfile.open(archive) as packed:
            packed.extractall(folder, filter="data")
        notes = json.loads((folder / NOTES).read_text())
        names = {path.name for path in folder.glob("server*")} or {"server1"}
        log = EtcdMembers(folder, members=1) if (folder / "etcd1").exists() else None
        self.board = Board(folder, servers=int(max(names).removeprefix("server")), log=log)
        for server in [server for server in self.board.servers if server.name not in names]:
            self.board.servers.remove(server)
            self.board.roles.remove(server)
        for role in self.board.roles:
            role.environment |= of_checkout(checkout)
        if (folder / "backup").exists():
            data = self.board.data(self.board.servers[0])
            words = ("restore", "--name", data.name, folder / "backup")
            command("bulletin-admin", "--data", data, *words, checkout=checkout)
        self.people = People(self.board, notes)

    def close(self):
        self.people.close()
        self.board.destroy()

    def look(self):
        """All that users see."""
        self.board.start()
        seen = self.people.look()
        if (self.board.folder / "state").exists():
            seen["session"] = self.go_on_with_session()
        return seen

    def go_on_with_session(self):
        """Start a session of somebody whose last ones were killed: which posts it shows, and what it sends."""
        state = self.board.folder / "state"
        # The files' names contain a hash of the user and the broker's address, which is another one now.
        which = json.dumps([READER, [self.board.broker_endpoint]])
        key = hashlib.sha256(which.encode()).hexdigest()[:16]
        for path in [path for path in state.rglob("*-*") if path.is_file()]:
            kind, _, *session = path.stem.split("-")
            path.rename(path.with_name("-".join([kind, key, *session]) + path.suffix))
        streams = {"channel": GENERAL}, {"user": "ana"}
        before = [
            self.people.ask("ana", "history", limite=1, **stream)["messages"][0]["seq"] for stream in streams
        ]

        def sent():
            """What came since."""
            return [
                [[post["user"], post["message"]] for post in self.people.history("ana", since=seq, **stream)]
                for seq, stream in zip(before, streams, strict=True)
            ]

        terminals = Terminals(session_environment(self.board, self.checkout))
        try:
            pane = terminals.open(READER)
            pane.enter(CHAT)
            pane.prompts(f"{READER}@{GENERAL}>")
            until(lambda: all(sent()), "both messages are sent", PATIENCE)
            pane.enter("/quit")
            pane.prompts(PROMPT)
            shown = [line.partition(LATEST)[2] for line in pane.everything() if LATEST in line]
        finally:
            terminals.end()
        return {"shown": shown, "sent": sent()}
