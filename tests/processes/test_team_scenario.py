"""An end-to-end scenario in which a team of twenty uses a board through different clients."""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until
from tests.interop.plain_client import NATIVE, SERVICE, WIRE_FORMATS, PlainClient, Subscriber
from tests.processes.first_release import RELEASED, check_out

TIMEOUT_SECONDS = 60.0
DELETED = "(mensagem apagada)"
# Twisted prefers the plugins that are installed beside it, and those name modules of the current version.
USE_RELEASED_PLUGINS = """
import os, twisted.plugins, twisted.scripts.twistd
twisted.plugins.__path__[:] = [os.path.join(os.environ["PYTHONPATH"], "twisted/plugins")]
twisted.scripts.twistd.run()
"""
RELEASED_TWISTD = [sys.executable, "-P", "-c", USE_RELEASED_PLUGINS, "-n", "--pidfile="]

EXAMPLE_CLIENT = Path(__file__).parents[2] / "examples" / "board.py"
PROTECTED = ("ana", "bia", "caio", "davi", "eva", "fabio", "gabi", "hugo", "iris")
OPEN = ("joao", "kika", "lara", "mario", "nina", "otto", "paula", "quim", "spam")
STAFF = ("ana", "bia", "caio")


class Person:
    """A user with a plain socket in one of the wire formats."""

    def __init__(self, context, board, name, wire_format):
        self.name = name
        self.client = PlainClient(context, board.broker_endpoint, wire_format)
        self.token = None

    def call(self, operation, **fields):
        """Send a request and return the inner map of the reply.

        :param operation: the operation's name in the native envelope and in the service envelope.
        """
        name = dict(zip((NATIVE, SERVICE), operation, strict=True))[self.client.wire_format.envelope]
        token = {} if self.token is None else {"ficha": self.token}
        return self.client.call(name, {"user": self.name, "id": os.urandom(8).hex(), **token, **fields}).inner

    def log_in(self, password=None):
        reply = self.call(("login", "login"), **({} if password is None else {"senha": password}))
        return reply.get("ficha")

    def post(self, channel, text):
        return self.call(("publicar mensagem", "publish"), canal=channel, message=text)

    def delete(self, channel, seq):
        return self.call(("apagar", "delete"), canal=channel, seq=seq)

    def set(self, setting, **fields):
        return self.call(("ajustar", "set"), ajuste=setting, **fields)

    def texts(self, channel):
        """Return the messages of a channel, or the error code if access is denied."""
        reply = self.call(("listar historico", "history"), canal=channel, limite=500)
        return reply.get("erro") or [post["message"] for post in reply["messages"]]

    def search(self, text):
        reply = self.call(("buscar", "search"), texto=text)
        return [post["message"] for post in reply["messages"]]


class TeamScenarioTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-day-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        check_out(RELEASED, self.folder / "released")
        self.board = ProcessCluster(self.folder / "board")
        self.addCleanup(self.board.destroy)
        self.board.start()
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        self.live = Subscriber(context, self.board.proxy_endpoint, b"")
        self.people = {
            name: Person(context, self.board, name, WIRE_FORMATS[number % len(WIRE_FORMATS)])
            for number, name in enumerate(PROTECTED + OPEN)
        }

    def assert_ok(self, reply):
        self.assertNotEqual(reply["status"], "erro", reply)
        return reply

    def assert_refused(self, code, reply):
        self.assertEqual(reply.get("erro"), code, reply)

    def start_client(self, name, *command, **environment):
        """Start a long-running client and return the path of its output file."""
        path = self.folder / name
        with path.open("wb") as output:
            process = subprocess.Popen(
                command,
                stdout=output,
                stderr=subprocess.STDOUT,
                stdin=subprocess.DEVNULL,
                env=os.environ | environment,
            )
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return path

    def wait_for(self, path, text):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while text not in (printed := path.read_text()):
            self.assertLess(time.monotonic(), deadline, printed)
            time.sleep(0.05)
        return printed

    def test_permissions_and_moderation_hold_for_every_client_across_a_failover(self):
        people = self.people
        ana, bia, caio, joao, spam = (people[name] for name in ("ana", "bia", "caio", "joao", "spam"))

        # Everyone logs in, and half of them set a password.
        for person in people.values():
            person.token = person.log_in("segredo" if person.name in PROTECTED else None)
            self.assertEqual(person.token is not None, person.name in PROTECTED)
        phone = caio.log_in("segredo")
        for channel in ("geral", "projeto", "chefia"):
            self.assert_ok(ana.call(("cadastrar canal", "channel"), canal=channel))
        self.assert_ok(ana.set("papel", canal="geral", qual="bia", valor="moderador"))
        self.assert_ok(ana.set("privado", canal="chefia", valor=True))
        for name in STAFF[1:]:
            self.assert_ok(ana.set("papel", canal="chefia", qual=name, valor="membro"))
        addresses = self.board.broker_endpoint, self.board.proxy_endpoint
        options = ("--broker", addresses[0], "--proxy", addresses[1], "--json")
        client = *RELEASED_TWISTD, "bulletin-client", "--user", "raul", *options
        path = {"PYTHONPATH": str(self.folder / "released")}
        released = self.start_client("released.out", *client, "tail", "geral", **path)
        example = self.start_client(
            "course.out", sys.executable, str(EXAMPLE_CLIENT), "rita", "geral", "Oi!", *addresses
        )
        for output in (released, example):
            self.wait_for(output, "Oi!")
        subprocess.run((*client, "publish", "geral", "Cheguei."), env=os.environ | path, check=True)

        # Everyone posts, and a moderator mutes a spammer.
        for person in people.values():
            self.assert_ok(person.post("geral", f"Bom dia, {person.name}!"))
        for _ in range(3):
            self.assert_ok(spam.post("geral", "Compre agora!"))
        greetings = ["Oi!", "Cheguei.", *(f"Bom dia, {name}!" for name in people)]
        for person in people.values():
            self.assertEqual(person.texts("geral"), [*greetings, *3 * ["Compre agora!"]])
        for output in (released, example):
            self.wait_for(output, "Compre agora!")
        self.assert_refused("sem_permissao", joao.set("silenciado", canal="geral", qual="spam", valor=3600))
        self.assert_ok(bia.set("silenciado", canal="geral", qual="spam", valor=3600))
        self.assert_refused("silenciado", spam.post("geral", "Compre agora!"))
        self.assert_ok(spam.post("projeto", "E aqui?"))

        # The leader dies without visible effect, and the moderator deletes the spam.
        until(self.board.leader, "a leader").kill()
        for seq in range(len(greetings) + 1, len(greetings) + 4):
            self.assert_refused("sem_permissao", people["nina"].delete("geral", seq))
            self.assert_ok(bia.delete("geral", seq))
        for person in people.values():
            self.assertEqual(person.texts("geral"), [*greetings, *3 * [DELETED]])

        # Only members can read or search the private channel.
        self.assert_ok(caio.post("chefia", "O bônus sai na sexta."))
        for person in people.values():
            staff = person.name in STAFF
            refusal = "sem_permissao" if person.name in PROTECTED else "nao_autorizado"
            self.assertEqual(person.texts("chefia"), ["O bônus sai na sexta."] if staff else refusal)
            self.assertEqual(person.search("bonus"), ["O bônus sai na sexta."] if staff else [])
            self.assertEqual(person.search("dia caio"), ["Bom dia, caio!"])

        # Caio loses his phone and revokes its token.
        tokens = caio.call(("ajustes", "settings"))["ajustes"]["ficha"]
        self.assertEqual(len(tokens), 2)
        lost = max(tokens, key=lambda id_: tokens[id_]["desde"])
        self.assert_ok(caio.set("ficha", qual=lost))
        own_token, caio.token = caio.token, phone
        self.assertEqual(caio.texts("chefia"), "nao_autorizado")
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while caio.post("projeto", "Sou eu.").get("erro") != "nao_autorizado":
            self.assertLess(time.monotonic(), deadline)  # a server may apply the revocation slightly later
        caio.token = own_token
        self.assert_ok(caio.post("geral", "Tchau!"))

        # Both old clients have seen each public post once, in order, and nothing else.
        seen = [*greetings, *3 * ["Compre agora!"], "Tchau!"]
        printed = self.wait_for(released, "Tchau!")
        posts = [json.loads(line) for line in printed.splitlines() if line.startswith('{"type": "channel"')]
        self.assertEqual([post["message"] for post in posts], seen, printed)
        printed = self.wait_for(example, "Tchau!")
        self.assertEqual([line.split(": ")[1].split(" (")[0] for line in printed.splitlines()], seen)
        while self.live.socket.poll(0):
            self.assertNotIn("bônus".encode(), b"".join(self.live.socket.recv_multipart()))
