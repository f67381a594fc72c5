"""A small board with everything in it, and all that its users see of it.  Only the documented protocol and commands are used here."""

import os
import shlex
import subprocess
import sys

import msgpack
import zmq

from bulletin.torture.calls import Caller
from bulletin.torture.cluster import Board
from bulletin.torture.waiting import until

PATIENCE = 60.0
DAYS = 3650
"""Nothing here expires before the recording is of no use."""

ACCOUNTS = {
    "ana": "segredo da ana",
    "bia": "segredo da bia",
    "caio": "segredo do caio",
    "eva": "segredo da eva",
}
ADMINISTRATOR = "caio"
OPEN_NAME = "dora"
GENERAL, PRIVATE, UNOWNED, SHORT, LASTING, EMPTY = "geral", "turma", "livre", "curto", "longo", "vazio"
KEPT = 4
"""Posts that ``curto`` keeps."""

LATEST, LATEST_POSTS = "por último", 40
"""What was written just before the board was killed."""

READER = "bia"
"""Also uses sessions in a terminal."""

UNSENT = {"escrito sem servidores": "escrito sem servidores", "/msg ana também para ti": "também para ti"}
"""Typed while no server ran, and the messages that come of it."""

RUN = "import sys; from twisted.scripts.twistd import run; sys.argv[0] = 'twistd'; run()"
RUN_SHORT = "import sys; from bulletin.cli.main import main; sys.argv[0] = 'bulletin'; main()"
CHAT = shlex.join([sys.executable, "-c", RUN_SHORT, "chat"])


def of_checkout(checkout):
    """The variables that make a process run another version; none for today's."""
    return {"PYTHONPATH": str(checkout)} if checkout else {}


def command(*words, program=RUN, checkout=None, environment=None, **arguments):
    """Run a command to its end; it must succeed."""
    variables = {name: value for name, value in os.environ.items() if not name.startswith("BULLETIN_")}
    variables |= {"LC_ALL": "C.UTF-8"} | of_checkout(checkout) | (environment or {})
    done = subprocess.run(
        [sys.executable, "-c", program, *map(str, words)],
        env=variables,
        capture_output=True,
        text=True,
        check=False,
        **arguments,
    )
    if done.returncode:
        raise AssertionError(f"{words} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


class People:
    """Those who use a board.

    :param notes: what they remember of it: their tokens, and each request that changed something, with its reply.
    """

    def __init__(self, board: Board, notes=None):
        self.context = zmq.Context()
        self.caller = Caller(self.context, board.broker_endpoint, 2.0)
        self.notes = notes or {"tokens": {}, "requests": []}

    def close(self):
        self.caller.close()
        self.context.destroy(0)

    def ask(self, who, operation, /, **fields):
        """A request in somebody's name; the reply, without the moment of this one."""
        token = self.notes["tokens"].get(who)
        fields = {**({"user": who} if who else {}), **({"token": token} if token else {}), **fields}
        reply = self.caller.call(operation, fields, PATIENCE)
        if reply is None:
            raise AssertionError(f"no answer to {operation} {fields}")
        return _lasting(reply)

    def do(self, user, operation, **fields):
        """A request that changes something, and succeeds."""
        fields["id"] = f"{len(self.notes['requests']) + 1}-{operation}"
        reply = self.ask(user, operation, **fields)
        if reply["status"] == "erro":
            raise AssertionError(f"{operation} {fields}: {reply}")
        self.notes["requests"].append([user, operation, fields, reply])
        return reply

    def set(self, user, setting, value, channel=None, which=None):
        self.do(user, "set", setting=setting, value=value, channel=channel, which=which)

    def fill(self):
        """Everything that can be stored."""
        for user, password in ACCOUNTS.items():
            reply = self.do(user, "login", password=password, device="notebook", days=DAYS)
            self.notes["tokens"][user] = reply["token"]
        self.do(OPEN_NAME, "login")
        for channel in (GENERAL, PRIVATE, SHORT, LASTING, EMPTY):
            self.do("ana", "channel", channel=channel)
        self.do(OPEN_NAME, "channel", channel=UNOWNED)

        self.set("ana", "topico", "Dúvidas sobre o curso 📚", GENERAL)
        self.set("ana", "papel", "moderador", GENERAL, "bia")
        self.set("ana", "privado", True, PRIVATE)
        self.set("ana", "papel", "membro", PRIVATE, "bia")
        self.set("ana", "papel", "dono", LASTING, "caio")
        self.set("ana", "guardar_dias", DAYS, LASTING)
        self.set("ana", "guardar_posts", KEPT, SHORT)

        texts = ["Bom dia!", "Olá, Ana. 日本語", "duas\nlinhas\te um tabulador", "fica como está", "x" * 300]
        for number in range(60):
            user = (*ACCOUNTS, OPEN_NAME)[number % 5]
            self.do(user, "publish", channel=GENERAL, message=f"{texts[number % 5]} ({number})")
        for channel in (PRIVATE, SHORT, LASTING, UNOWNED):
            for number in range(7):
                user = "ana" if number % 2 else "bia"
                self.do(user, "publish", channel=channel, message=f"{channel} {number}")
        for sender, receiver in (("ana", "bia"), ("bia", "ana"), (OPEN_NAME, "ana"), ("ana", OPEN_NAME)):
            for number in range(3):
                self.do(sender, "message", dst=receiver, message=f"só para {receiver} {number}")

        self.do("ana", "edit", channel=GENERAL, seq=1, message="Boa tarde!")
        self.do("ana", "edit", channel=GENERAL, seq=1, message="Boa noite!")
        self.do("bia", "delete", channel=GENERAL, seq=2)
        self.do("bia", "delete", channel=GENERAL, seq=4)  # of another user, as a moderator
        self.do("ana", "edit", dst="bia", seq=1, message="só para bia, corrigido")
        self.do("bia", "delete", dst="ana", seq=2)
        self.set("bia", "lido", 10, which=GENERAL)
        self.set("bia", "lido", 2, which="ana")
        self.set("ana", "lido", 7, which=PRIVATE)
        self.set("ana", "silenciado", 1e9, GENERAL, "eva")
        until(
            lambda: len(self.ask("ana", "history", channel=SHORT)["messages"]) == KEPT,
            "the oldest posts are gone",
            PATIENCE,
        )

    def burst(self, posts=LATEST_POSTS):
        """Many posts at the same time; returns as soon as the last one is acknowledged."""
        waiting = {}
        for number in range(posts):
            fields = {
                "user": OPEN_NAME,
                "channel": GENERAL,
                "message": f"{LATEST} {number}",
                "id": f"burst-{number}",
            }
            waiting[fields["id"]] = fields
            self.caller.socket.send_multipart([b"", msgpack.packb({"opcao": "publish", "dados": fields})])
        while waiting:
            reply = msgpack.unpackb(self.caller.socket.recv_multipart()[-1])["dados"]
            self.notes["requests"].append([OPEN_NAME, "publish", waiting.pop(reply["id"]), _lasting(reply)])

    def look(self):
        """All that users see, as JSON has it.  It changes the board, but only after everything was read."""
        viewers = ["", OPEN_NAME, *ACCOUNTS]
        channels = self.ask("ana", "channels")["channels"]
        users = self.ask(ADMINISTRATOR, "users")
        seen = {"channels": channels, "users": users, "acts": self.ask(ADMINISTRATOR, "settings", log=True)}
        seen["histories"] = {channel: self.history("ana", channel=channel) for channel in channels}
        seen["conversations"] = {
            f"{user} {other}": self.history(user, **{"with": other})
            for user, other in (("ana", "bia"), ("ana", OPEN_NAME))
        }
        seen["views"] = {
            viewer: {
                "settings": self.ask(viewer, "settings"),
                "channels": {name: self.ask(viewer, "settings", channel=name) for name in channels},
                "histories": {name: _numbers(self.ask(viewer, "history", channel=name)) for name in channels},
                "inboxes": {
                    name: _numbers(self.ask(viewer, "history", user=name)) for name in users["users"]
                },
                "found": _numbers(self.ask(viewer, "search", text="turma 3")),
            }
            for viewer in viewers
        }
        # A repeated request gets its first answer: receipts, numbers.
        seen["answered anew"] = [
            [fields["id"], reply, again]
            for user, operation, fields, reply in self.notes["requests"]
            if operation != "login" and (again := self.ask(user, operation, **fields)) != reply
        ]
        seen["passwords"] = {
            user: [_outcome(self.ask(user, "login", password=each)) for each in (password, "errada")]
            for user, password in ACCOUNTS.items()
        }
        seen["writes"] = {
            viewer: {
                name: _outcome(self.ask(viewer, "publish", channel=name, message="Oi")) for name in channels
            }
            for viewer in viewers
            if viewer
        }
        seen["changes"] = {
            viewer: {
                name: _outcome(self.ask(viewer, "set", channel=name, setting="topico", value=f"de {viewer}"))
                for name in channels
            }
            for viewer in viewers
            if viewer
        }
        return seen

    def history(self, who, since=0, **fields):
        """All posts after a number, page by page."""
        posts, more = [], True
        while more:
            page = self.ask(who, "history", desde=since, limite=25, **fields)
            posts += page["messages"]
            more = page["mais"]
            since = posts[-1]["clock" if "with" in fields else "seq"] if posts else 0
        return posts


def without_news(now, before):
    """What is there now, without the fields that were not there before: programs don't mind more of them."""
    if isinstance(now, dict) and isinstance(before, dict):
        return {name: without_news(value, before[name]) for name, value in now.items() if name in before}
    if isinstance(now, list) and isinstance(before, list):
        return [without_news(*pair) for pair in zip(now, before, strict=False)] + now[len(before) :]
    return now


def session_environment(board, checkout):
    """What a session of `READER` is told, with its files in the board's folder."""
    state = str(board.folder / "state")
    return {
        "XDG_STATE_HOME": state,
        "XDG_CONFIG_HOME": state,
        "BULLETIN_BROKER": board.broker_endpoint,
        "BULLETIN_PROXY": board.proxy_endpoint,
        "BULLETIN_USER": READER,
    } | of_checkout(checkout)


def _lasting(reply):
    """A reply without what differs each time, sentences, and second names of fields."""
    left_out = ("id", "clock", "timestamp", "msg", "settings", "lista", "more", "existente")
    return {name: value for name, value in reply.items() if name not in left_out}


def _numbers(reply):
    """Which posts somebody sees, or why none."""
    return reply.get("erro") or [post["seq"] for post in reply["messages"]]


def _outcome(reply):
    return reply.get("erro") or reply.get("seq") or reply["status"]
