"""A day of a team of twenty: what each of them sees, whichever client he has."""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.torture.cluster import TWISTD, Board
from tests.interop.plain import NATIVE, SERVICE, WAYS, Asker, Reader
from tests.processes.test_upgrade import RELEASED, check_out

PATIENCE = 60.0
DELETED = "(mensagem apagada)"
COURSE = Path(__file__).parents[2] / "examples" / "board.py"
PROTECTED = ("ana", "bia", "caio", "davi", "eva", "fabio", "gabi", "hugo", "iris")
OPEN = ("joao", "kika", "lara", "mario", "nina", "otto", "paula", "quim", "spam")
STAFF = ("ana", "bia", "caio")


class Person:
    """Somebody with a plain socket; each talks to the board in another way."""

    def __init__(self, context, board, name, way):
        self.name = name
        self.asker = Asker(context, board.broker_endpoint, way)
        self.token = None

    def ask(self, operation, **fields):
        """What the board answers.

        :param operation: its name in both envelopes.
        """
        name = dict(zip((NATIVE, SERVICE), operation, strict=True))[self.asker.way.envelope]
        token = {} if self.token is None else {"ficha": self.token}
        return self.asker.ask(name, {"user": self.name, "id": os.urandom(8).hex(), **token, **fields}).inner

    def log_in(self, password=None):
        answer = self.ask(("login", "login"), **({} if password is None else {"senha": password}))
        return answer.get("ficha")

    def post(self, channel, text):
        return self.ask(("publicar mensagem", "publish"), canal=channel, message=text)

    def delete(self, channel, seq):
        return self.ask(("apagar", "delete"), canal=channel, seq=seq)

    def set(self, setting, **fields):
        return self.ask(("ajustar", "set"), ajuste=setting, **fields)

    def texts(self, channel):
        """What he reads, or why he may not."""
        answer = self.ask(("listar historico", "history"), canal=channel, limite=500)
        return answer.get("erro") or [post["message"] for post in answer["messages"]]

    def found(self, text):
        answer = self.ask(("buscar", "search"), texto=text)
        return [post["message"] for post in answer["messages"]]


class DayTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-day-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        check_out(RELEASED, self.folder / "released")
        self.board = Board(self.folder / "board")
        self.addCleanup(self.board.destroy)
        self.board.start()
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        self.live = Reader(context, self.board.proxy_endpoint, b"")
        self.people = {
            name: Person(context, self.board, name, WAYS[number % len(WAYS)])
            for number, name in enumerate(PROTECTED + OPEN)
        }

    def done(self, answer):
        self.assertNotEqual(answer["status"], "erro", answer)
        return answer

    def refused(self, code, answer):
        self.assertEqual(answer.get("erro"), code, answer)

    def program(self, name, *command, **environment):
        """A client that runs all day; the file that it prints to."""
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
        deadline = time.monotonic() + PATIENCE
        while text not in (printed := path.read_text()):
            self.assertLess(time.monotonic(), deadline, printed)
            time.sleep(0.05)
        return printed

    def test_the_day(self):
        people = self.people
        ana, bia, caio, joao, spam = (people[name] for name in ("ana", "bia", "caio", "joao", "spam"))

        # Everybody comes. Half of them protect their names.
        for person in people.values():
            person.token = person.log_in("segredo" if person.name in PROTECTED else None)
            self.assertEqual(person.token is not None, person.name in PROTECTED)
        phone = caio.log_in("segredo")
        for channel in ("geral", "projeto", "chefia"):
            self.done(ana.ask(("cadastrar canal", "channel"), canal=channel))
        self.done(ana.set("papel", canal="geral", qual="bia", valor="moderador"))
        self.done(ana.set("privado", canal="chefia", valor=True))
        for name in STAFF[1:]:
            self.done(ana.set("papel", canal="chefia", qual=name, valor="membro"))
        addresses = self.board.broker_endpoint, self.board.proxy_endpoint
        options = ("--broker", addresses[0], "--proxy", addresses[1], "--json")
        client = *TWISTD, "bulletin-client", "--user", "raul", *options
        path = {"PYTHONPATH": str(self.folder / "released")}
        released = self.program("released.out", *client, "tail", "geral", **path)
        course = self.program("course.out", sys.executable, str(COURSE), "rita", "geral", "Oi!", *addresses)
        for output in (released, course):
            self.wait_for(output, "Oi!")
        subprocess.run((*client, "publish", "geral", "Cheguei."), env=os.environ | path, check=True)

        # They talk; one of them is a nuisance.
        for person in people.values():
            self.done(person.post("geral", f"Bom dia, {person.name}!"))
        for _ in range(3):
            self.done(spam.post("geral", "Compre agora!"))
        greetings = ["Oi!", "Cheguei.", *(f"Bom dia, {name}!" for name in people)]
        for person in people.values():
            self.assertEqual(person.texts("geral"), [*greetings, *3 * ["Compre agora!"]])
        for output in (released, course):
            self.wait_for(output, "Compre agora!")
        self.refused("sem_permissao", joao.set("silenciado", canal="geral", qual="spam", valor=3600))
        self.done(bia.set("silenciado", canal="geral", qual="spam", valor=3600))
        self.refused("silenciado", spam.post("geral", "Compre agora!"))
        self.done(spam.post("projeto", "E aqui?"))

        # A server dies, and nobody notices. What everybody has read is deleted.
        self.board.leader().kill()
        for seq in range(len(greetings) + 1, len(greetings) + 4):
            self.refused("sem_permissao", people["nina"].delete("geral", seq))
            self.done(bia.delete("geral", seq))
        for person in people.values():
            self.assertEqual(person.texts("geral"), [*greetings, *3 * [DELETED]])

        # The staff among themselves
        self.done(caio.post("chefia", "O bônus sai na sexta."))
        for person in people.values():
            staff = person.name in STAFF
            refusal = "sem_permissao" if person.name in PROTECTED else "nao_autorizado"
            self.assertEqual(person.texts("chefia"), ["O bônus sai na sexta."] if staff else refusal)
            self.assertEqual(person.found("bonus"), ["O bônus sai na sexta."] if staff else [])
            self.assertEqual(person.found("dia caio"), ["Bom dia, caio!"])

        # Caio loses his phone.
        tokens = caio.ask(("ajustes", "settings"))["ajustes"]["ficha"]
        self.assertEqual(len(tokens), 2)
        lost = max(tokens, key=lambda id_: tokens[id_]["desde"])
        self.done(caio.set("ficha", qual=lost))
        mine, caio.token = caio.token, phone
        self.assertEqual(caio.texts("chefia"), "nao_autorizado")
        deadline = time.monotonic() + PATIENCE
        while caio.post("projeto", "Sou eu.").get("erro") != "nao_autorizado":
            self.assertLess(time.monotonic(), deadline)  # a server may hear of it a moment later
        caio.token = mine
        self.done(caio.post("geral", "Tchau!"))

        # Both old clients have seen each public post once, in order, and nothing else.
        seen = [*greetings, *3 * ["Compre agora!"], "Tchau!"]
        printed = self.wait_for(released, "Tchau!")
        posts = [json.loads(line) for line in printed.splitlines() if line.startswith('{"type": "channel"')]
        self.assertEqual([post["message"] for post in posts], seen, printed)
        printed = self.wait_for(course, "Tchau!")
        self.assertEqual([line.split(": ")[1].split(" (")[0] for line in printed.splitlines()], seen)
        while self.live.socket.poll(0):
            self.assertNotIn("bônus".encode(), b"".join(self.live.socket.recv_multipart()))
