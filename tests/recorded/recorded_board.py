"""Start a real board from a recorded archive."""

import hashlib
import json
import time

from bulletin.core.limits import TOKEN_DAYS_DEFAULT
from tests.equipment.torture import forked
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.waiting import until
from tests.processes.terminal import PROMPT, Terminals
from tests.recorded.archives import unpack
from tests.recorded.sample_data import (
    CHAT,
    GENERAL,
    LATEST,
    READER,
    TIMEOUT_SECONDS,
    SampleUsers,
    checkout_environment,
    command,
    log_reader_in,
    session_environment,
)
from tests.recorded.stored_settings import read_settings

NOTES = "notes.json"


class RecordedBoard:
    """A board that runs on the data of a recording.

    :param archive: the recording.
    :param folder: where the archive is extracted; created if necessary.
    :param checkout: the working tree that runs the board; by default the current one.
    """

    def __init__(self, archive, folder, checkout=None):
        self.checkout = checkout
        unpack(archive, folder)
        notes = json.loads((folder / NOTES).read_text())
        names = {path.name for path in folder.glob("server*")} or {"server1"}
        log = EtcdCluster(folder, members=1) if (folder / "etcd1").exists() else None
        self.board = ProcessCluster(folder, servers=int(max(names).removeprefix("server")), log=log)
        for server in [server for server in self.board.servers if server.name not in names]:
            self.board.servers.remove(server)
            self.board.roles.remove(server)
        for role in self.board.roles:
            role.environment |= checkout_environment(checkout)
        if (folder / "backup").exists():
            data = self.board.data(self.board.servers[0])
            words = ("restore", "--name", data.name, folder / "backup")
            if checkout:
                command("bulletin-admin", "--data", data, *words, checkout=checkout)
            else:
                restored = forked.run("bulletin-admin", "--data", data, *words)
                assert restored.returncode == 0, restored
        self.people = SampleUsers(self.board, notes)

    def close(self):
        self.people.close()
        self.board.destroy()

    def observe(self):
        """Start the board and return everything that its users can see."""
        self.board.start()
        seen = {}
        if names := self.people.notes.get("settings"):
            seen["settings"] = read_settings(self.board.data(self.board.servers[0]), names)
        seen |= self.people.observe()
        if (self.board.folder / "state").exists():
            seen["session"] = self.resume_session()
        return seen

    def resume_session(self):
        """Resume a killed chat session. Return the posts it shows and the queued messages it sends."""
        state = self.board.folder / "state"
        # The file names contain a hash of the user and the broker's address, and the address has changed.
        identity = json.dumps([READER, [self.board.broker_endpoint]])
        key = hashlib.sha256(identity.encode()).hexdigest()[:16]
        for path in [path for path in state.rglob("*-*") if path.is_file()]:
            kind, _, *session = path.stem.split("-")
            path.rename(path.with_name("-".join([kind, key, *session]) + path.suffix))
        age_days = (time.time() - self.people.history("ana", channel=GENERAL)[0]["recebido"]) / 86400
        if age_days > TOKEN_DAYS_DEFAULT - 1:  # the recorded login has expired, or is about to
            log_reader_in(self.board, self.checkout)
        streams = {"channel": GENERAL}, {"user": "ana"}
        before = [
            self.people.call("ana", "history", limite=1, **stream)["messages"][0]["seq"] for stream in streams
        ]

        def sent():
            """Return the posts added since the session was resumed."""
            return [
                [[post["user"], post["message"]] for post in self.people.history("ana", since=seq, **stream)]
                for seq, stream in zip(before, streams, strict=True)
            ]

        terminals = Terminals(session_environment(self.board, self.checkout))
        try:
            pane = terminals.open(READER)
            pane.enter(CHAT)
            pane.wait_for_prompt(f"{READER}@{GENERAL}>")
            until(lambda: all(sent()), "both messages are sent", TIMEOUT_SECONDS)
            pane.enter("/quit")
            pane.wait_for_prompt(PROMPT)
            shown = [line.partition(LATEST)[2] for line in pane.all_lines() if LATEST in line]
        finally:
            terminals.end()
        return {"shown": shown, "sent": sent()}
