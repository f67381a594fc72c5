"""Fill a small board with every kind of data, and read back everything that its users can see.

Only the documented protocol and commands are used, so this works with any version.
"""

import base64
import hashlib
import os
import shlex
import subprocess
import sys

import msgpack
import zmq

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until
from tests.recorded.guest_data import observe_guest_data
from tests.recorded.handover_data import observe_handover_data
from tests.recorded.later_data import observe_later_data
from tests.recorded.question_data import observe_question_data
from tests.recorded.safety_data import observe_safety_data
from tests.recorded.school_data import observe_school_data
from tests.recorded.team_data import observe_team_data

TIMEOUT_SECONDS = 60.0
LIFETIME_DAYS = 3650
"""The lifetime of tokens and posts, long enough that nothing expires while the recording is in use."""

ACCOUNTS = {
    "ana": "segredo da ana",
    "bia": "segredo da bia",
    "caio": "segredo do caio",
    "eva": "segredo da eva",
}
ADMINISTRATOR = "caio"
OPEN_NAME = "dora"
GENERAL, PRIVATE, UNOWNED, SHORT, LASTING, EMPTY = "geral", "turma", "livre", "curto", "longo", "vazio"
THREADED = "duvidas"
RETAINED_POSTS = 4
"""The retention limit of the channel ``curto``."""

LATEST, LATEST_POSTS = "por último", 40
"""The text and number of the posts written just before the board is killed."""

READER = "bia"
"""The user who also runs chat sessions in a terminal."""

UNSENT = {"escrito sem servidores": "escrito sem servidores", "/msg ana também para ti": "também para ti"}
"""Lines typed while the board is down, mapped to the messages that they produce."""

PIECE_BYTES = 98_304
ATTACHMENTS = {"1" * 32: b"", "2" * 32: b"ol\xc3\xa1", "3" * 32: bytes(range(251)) * 900}
"""The contents of attachments, by their ids."""

INVITATION_KEY = "i" * 24

RUN = "import sys; from twisted.scripts.twistd import run; sys.argv[0] = 'twistd'; run()"
RUN_SHORT = (
    "import importlib.util as u, sys; sys.argv[0] = 'bulletin'; "
    "name = 'bulletin.cli.main' if u.find_spec('bulletin.cli') else 'bulletin.roles.short.command'; "
    "__import__(name, fromlist=['main']).main()"
)
"""Runs ``bulletin``, whose module has another name in released versions."""
CHAT = shlex.join([sys.executable, "-c", RUN_SHORT, "chat"])


def checkout_environment(checkout):
    """Return the environment variables that make a process run another working tree, if one is given."""
    # Without PYTHONSAFEPATH, the working directory's package would take precedence.
    return {"PYTHONPATH": str(checkout), "PYTHONSAFEPATH": "1"} if checkout else {}


def command(*words, program=RUN, checkout=None, environment=None, **arguments):
    """Run a command, assert that it succeeds and return its output."""
    variables = {name: value for name, value in os.environ.items() if not name.startswith("BULLETIN_")}
    variables |= {"LC_ALL": "C.UTF-8"} | checkout_environment(checkout) | (environment or {})
    result = subprocess.run(
        [sys.executable, "-c", program, *map(str, words)],
        env=variables,
        capture_output=True,
        text=True,
        check=False,
        **arguments,
    )
    if result.returncode:
        raise AssertionError(f"{words} ended with {result.returncode}: {result.stdout}{result.stderr}")
    return result.stdout


class SampleUsers:
    """The users of a board.

    :param notes: state saved with a recording: the users' tokens, and each write request with its reply.
    """

    def __init__(self, board: ProcessCluster, notes=None):
        self.context = zmq.Context()
        self.caller = RawClient(self.context, board.broker_endpoint, 2.0)
        self.notes = notes or {"tokens": {}, "requests": []}

    def close(self):
        self.caller.close()
        self.context.destroy(0)

    def call(self, who, operation, /, **fields):
        """Send a request as a user and return the reply without its volatile fields."""
        token = self.notes["tokens"].get(who)
        fields = {**({"user": who} if who else {}), **({"token": token} if token else {}), **fields}
        reply = self.caller.call(operation, fields, TIMEOUT_SECONDS)
        if reply is None:
            raise AssertionError(f"no answer to {operation} {fields}")
        return _stable_fields(reply)

    def write(self, user, operation, **fields):
        """Send a write request, assert that it succeeds and record it in the notes."""
        fields["id"] = f"{len(self.notes['requests']) + 1}-{operation}"
        reply = self.write_unnoted(user, operation, **fields)
        self.notes["requests"].append([user, operation, fields, reply])
        return reply

    def write_unnoted(self, user, operation, **fields):
        """Send a write request that will not be repeated, and assert that it succeeds."""
        reply = self.call(user, operation, **fields)
        if reply["status"] == "erro":
            raise AssertionError(f"{operation} {fields}: {reply}")
        return reply

    def set(self, user, setting, value, channel=None, which=None):
        self.write(user, "set", setting=setting, value=value, channel=channel, which=which)

    def add_account(self, user, **fields):
        """Create an account with a password, and keep its token."""
        reply = self.write_unnoted(user, "login", password=f"senha de {user}", days=LIFETIME_DAYS, **fields)
        self.notes["tokens"][user] = reply["token"]

    def fill(self):
        """Create every kind of data that a board can store."""
        for user, password in ACCOUNTS.items():
            reply = self.write(user, "login", password=password, device="notebook", days=LIFETIME_DAYS)
            self.notes["tokens"][user] = reply["token"]
        self.write(OPEN_NAME, "login")
        for channel in (GENERAL, PRIVATE, SHORT, LASTING, EMPTY):
            self.write("ana", "channel", channel=channel)
        self.write(OPEN_NAME, "channel", channel=UNOWNED)

        self.set("ana", "topico", "Dúvidas sobre o curso 📚", GENERAL)
        self.set("ana", "papel", "moderador", GENERAL, "bia")
        self.set("ana", "privado", True, PRIVATE)
        self.set("ana", "papel", "membro", PRIVATE, "bia")
        self.set("ana", "papel", "dono", LASTING, "caio")
        self.set("ana", "guardar_dias", LIFETIME_DAYS, LASTING)
        self.set("ana", "guardar_posts", RETAINED_POSTS, SHORT)

        texts = ["Bom dia!", "Olá, Ana. 日本語", "duas\nlinhas\te um tabulador", "fica como está", "x" * 300]
        for number in range(60):
            user = (*ACCOUNTS, OPEN_NAME)[number % 5]
            self.write(user, "publish", channel=GENERAL, message=f"{texts[number % 5]} ({number})")
        for channel in (PRIVATE, SHORT, LASTING, UNOWNED):
            for number in range(7):
                user = "ana" if number % 2 else "bia"
                self.write(user, "publish", channel=channel, message=f"{channel} {number}")
        for sender, receiver in (("ana", "bia"), ("bia", "ana"), (OPEN_NAME, "ana"), ("ana", OPEN_NAME)):
            for number in range(3):
                self.write(sender, "message", dst=receiver, message=f"só para {receiver} {number}")

        self.write("ana", "edit", channel=GENERAL, seq=1, message="Boa tarde!")
        self.write("ana", "edit", channel=GENERAL, seq=1, message="Boa noite!")
        self.write("bia", "delete", channel=GENERAL, seq=2)
        self.write("bia", "delete", channel=GENERAL, seq=4)  # a moderator deletes another user's post
        self.write("ana", "edit", dst="bia", seq=1, message="só para bia, corrigido")
        self.write("bia", "delete", dst="ana", seq=2)
        self.set("bia", "lido", 10, which=GENERAL)
        self.set("bia", "lido", 2, which="ana")
        self.set("ana", "lido", 7, which=PRIVATE)
        self.set("ana", "silenciado", 1e9, GENERAL, "eva")
        until(
            lambda: len(self.call("ana", "history", channel=SHORT)["messages"]) == RETAINED_POSTS,
            "the oldest posts are gone",
            TIMEOUT_SECONDS,
        )

    def supports(self, operation):
        return self.call("ana", operation).get("erro") != self.call("ana", "no such operation")["erro"]

    def add_attachments(self):
        """Post files, if the version has them."""
        if not self.supports("upload"):
            return
        self.notes["attachments"] = list(ATTACHMENTS)
        for file, content in ATTACHMENTS.items():
            for part, start in enumerate(range(0, len(content) or 1, PIECE_BYTES), 1):
                data = base64.b64encode(content[start : start + PIECE_BYTES]).decode()
                reply = self.call("ana", "upload", file=file, size=len(content), part=part, data=data)
                assert reply["partes"] == part, reply
            files = [{"id": file, "name": "a", "description": "Um anexo"}]  # ignored before format 24
            self.write("ana", "publish", channel=PRIVATE, message="anexo", files=files)

    def add_group_data(self):
        """Add pins, replies, mentions, display names and links, if the version has them."""
        if not self.supports("about"):
            return
        self.notes["group"] = True
        self.set(ADMINISTRATOR, "nome", "Turma de sábado")
        self.set("bia", "apelido", "Beatriz")
        self.set("bia", "avisos", "nada", which=SHORT)
        self.set("ana", "anuncios", True, LASTING)
        self.write("ana", "pin", channel=GENERAL, seq=3)
        self.write("ana", "publish", channel=GENERAL, message="@Beatriz @all", reply=3)
        self.write("fabio", "login")
        self.set(ADMINISTRATOR, "banido", True, which="fabio")
        self.write(ADMINISTRATOR, "create_link", kind="invite", key=INVITATION_KEY, days=365)
        if self.supports("changes"):
            self.set(ADMINISTRATOR, "criar_canais", "sem_anuncios")
            self.set(ADMINISTRATOR, "cota_canais", 50)
            self.write("ana", "channel", channel="de-ana", private=True)
            self.write(ADMINISTRATOR, "publish", channel=GENERAL, message="@bia, com selo")
        if self.supports("poll"):
            self.add_threads_and_polls()
        if self.supports("bots"):
            self.notes["tokens"]["ajudante"] = token = "bib_" + "a" * 32
            self.write("bia", "add_bot", name="ajudante", key=token)
            self.write("ajudante", "publish", channel=GENERAL, message="de um bot")
            self.set(ADMINISTRATOR, "robos_reservados", True)
            self.notes["generations"] = True
            self.write("eva", "set", setting="lido", which=GENERAL, value=5, generation=1)

    def add_user_to_erase(self):
        """Add a user with a post, and return the name. The requests can't be repeated, so none is noted."""
        self.notes["tokens"]["ivo"] = self.call("ivo", "login", password="senha do ivo")["token"]
        assert self.call("ivo", "publish", channel=GENERAL, message="vai sumir")["seq"]
        return "ivo"

    def add_threads_and_polls(self):
        self.notes["threads"] = True
        here = {"channel": THREADED}
        self.write("ana", "channel", threads=True, **here)
        self.set("ana", "mencao_todos", True, THREADED)
        self.write("bia", "poll", question="Quando?", options=["sexta", "sábado"], multiple=True, **here)
        self.write(OPEN_NAME, "vote", seq=1, options=[1, 2], **here)
        for parent, user in enumerate(("eva", "ana", OPEN_NAME), 1):
            self.write(user, "publish", message="resposta", reply=parent, **here)
        self.write("bia", "resolve", seq=1, **here)
        self.write("eva", "follow", seq=1, remove=True, **here)
        self.write("bia", "mark_thread", thread=1, seq=2, **here)
        self.write(
            "bia",
            "publish",
            channel=self.write("ana", "group", members=["bia", "eva"])["channel"],
            message="a três",
        )
        self.write("hugo", "publish", message="spam", **here)
        self.write(ADMINISTRATOR, "delete_recent", which="hugo")

    def observe_group_data(self):
        threads = (
            {"threads": self.call("bia", "threads", channel=THREADED)} if "threads" in self.notes else {}
        )
        return threads | {
            "about": self.call("", "about"),
            "people": self.call(ADMINISTRATOR, "people"),
            "pins": self.call("bia", "pins", channel=GENERAL),
        }

    def attachment_hash(self, file):
        """Download a file, and return its SHA-256."""
        pieces, more = [], True
        while more:
            page = self.call("bia", "ler arquivo", file=file, desde=len(pieces))
            pieces += page["partes"]
            more = page["mais"]
        return hashlib.sha256(b"".join(map(base64.b64decode, pieces))).hexdigest()

    def burst(self, posts=LATEST_POSTS):
        """Send many posts concurrently and return as soon as the last is acknowledged."""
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
            self.notes["requests"].append(
                [OPEN_NAME, "publish", waiting.pop(reply["id"]), _stable_fields(reply)]
            )

    def observe(self):
        """Return everything that users can see, as JSON data. Write permissions are probed after all reads."""
        viewers = ["", OPEN_NAME, *ACCOUNTS]
        channels = self.call("ana", "channels")["channels"]
        users = self.call(ADMINISTRATOR, "users")
        seen = {"channels": channels, "users": users, "acts": self.call(ADMINISTRATOR, "settings", log=True)}
        seen["histories"] = {channel: self.history("ana", channel=channel) for channel in channels}
        seen["conversations"] = {
            f"{user} {other}": self.history(user, **{"with": other})
            for user, other in (("ana", "bia"), ("ana", OPEN_NAME))
        }
        seen["views"] = {
            viewer: {
                "settings": self.call(viewer, "settings"),
                "channels": {name: self.call(viewer, "settings", channel=name) for name in channels},
                "histories": {
                    name: _seqs_or_error(self.call(viewer, "history", channel=name)) for name in channels
                },
                "inboxes": {
                    name: _seqs_or_error(self.call(viewer, "history", user=name)) for name in users["users"]
                },
                "found": _seqs_or_error(self.call(viewer, "search", text="turma 3")),
            }
            for viewer in viewers
        }
        for view in seen["views"].values():
            view["settings"].get("ajustes", {}).pop("em_sossego", None)  # depends on the time of day
        if "attachments" in self.notes:
            seen["attachments"] = {file: self.attachment_hash(file) for file in self.notes["attachments"]}
        if "group" in self.notes:
            seen["group"] = self.observe_group_data()
        if "generations" in self.notes:
            seen["unread"] = self.call("eva", "unread", final=True)["conversations"]
        if "school" in self.notes:
            seen["school"] = observe_school_data(self, ADMINISTRATOR)
        if "questions" in self.notes:
            seen["questions"] = observe_question_data(self)
        if "handover" in self.notes:
            seen["handover"] = observe_handover_data(self)
        if "safety" in self.notes:
            seen["safety"] = observe_safety_data(self, ADMINISTRATOR)
        if "later" in self.notes:
            seen["later"] = observe_later_data(self)
        if "guests" in self.notes:
            seen["guests"] = observe_guest_data(self, ADMINISTRATOR)
        if "team" in self.notes:
            seen["team"] = observe_team_data(self, ADMINISTRATOR)
        # A repeated request must get its original reply, with the same receipt and sequence number.
        seen["answered anew"] = [
            [fields["id"], reply, again]
            for user, operation, fields, reply in self.notes["requests"]
            if operation != "login" and (again := self.call(user, operation, **fields)) != reply
        ]
        seen["passwords"] = {
            user: [_outcome(self.call(user, "login", password=password))]
            for user, password in ACCOUNTS.items()
        }
        # A login is expensive, so only one account tries a wrong password.
        seen["passwords"][READER].append(_outcome(self.call(READER, "login", password="errada")))
        seen["writes"] = {
            viewer: {
                name: _outcome(self.call(viewer, "publish", channel=name, message="Oi")) for name in channels
            }
            for viewer in viewers
            if viewer
        }
        seen["changes"] = {
            viewer: {
                name: _outcome(self.call(viewer, "set", channel=name, setting="topico", value=f"de {viewer}"))
                for name in channels
            }
            for viewer in viewers
            if viewer
        }
        return seen

    def history(self, who, since=0, **fields):
        """Return all posts after the cursor `since`, fetching every page."""
        posts, more = [], True
        while more:
            page = self.call(who, "history", desde=since, limite=25, **fields)
            posts += page["messages"]
            more = page["mais"]
            since = posts[-1]["clock" if "with" in fields else "seq"] if posts else 0
        return posts


def without_new_fields(now, before):
    """Return `now` without the fields that `before` lacks, since added fields are backward compatible."""
    if isinstance(now, dict) and isinstance(before, dict):
        return {
            name: without_new_fields(value, before[name]) for name, value in now.items() if name in before
        }
    if isinstance(now, list) and isinstance(before, list):
        return [without_new_fields(*pair) for pair in zip(now, before, strict=False)] + now[len(before) :]
    return now


def session_environment(board, checkout):
    """Return the environment for a chat session of `READER`, with its state in the board's folder."""
    state = str(board.folder / "state")
    return {
        "XDG_STATE_HOME": state,
        "XDG_CONFIG_HOME": state,
        "BULLETIN_BROKER": board.broker_endpoint,
        "BULLETIN_PROXY": board.proxy_endpoint,
        "BULLETIN_USER": READER,
    } | checkout_environment(checkout)


def log_reader_in(board, checkout):
    """Save a login of `READER` for the chat session."""
    command(
        *("login", READER, "--password"),
        program=RUN_SHORT,
        input=f"{ACCOUNTS[READER]}\n",
        checkout=checkout,
        environment=session_environment(board, checkout),
    )


def _stable_fields(reply):
    """Return a reply without volatile fields, human-readable messages and field aliases."""
    left_out = ("id", "clock", "timestamp", "msg", "settings", "lista", "more", "existente")
    return {name: value for name, value in reply.items() if name not in left_out}


def _seqs_or_error(reply):
    """Return the error code of a reply, or else the sequence numbers of its posts."""
    return reply.get("erro") or [post["seq"] for post in reply["messages"]]


def _outcome(reply):
    return reply.get("erro") or reply.get("seq") or reply["status"]
