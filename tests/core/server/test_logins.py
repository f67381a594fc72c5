"""Many people who log in at the same moment, while each password takes long to check."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.passwords import derive_at_once
from tests.support.memory_cluster import Cluster

ANSWERED_SECONDS = 5.0
"""Documented: every request is answered within these."""

RESEND_SECONDS = 1.2
"""Our clients send a request again after so long a silence."""


class Hasher:
    """Checks one password at a time, for all servers of a machine.

    :ivar keys: how many it was asked for.
    """

    def __init__(self, cluster, seconds):
        self.cluster = cluster
        self.seconds = seconds
        self.free_at = cluster.time
        self.keys = 0

    def __call__(self, password, salt, done):
        self.keys += 1
        self.free_at = max(self.free_at, self.cluster.time) + self.seconds
        self.cluster.after(self.free_at - self.cluster.time, derive_at_once, password, salt, done)


class Person:
    """Tries again as docs/reference/protocol.md says, until there is a final answer."""

    def __init__(self, cluster, number, **login):
        self.cluster = cluster
        self.login = {"id": f"entrada {number}", **login}
        self.sendings = []
        self.final = None
        self.send()

    def send(self):
        if self.final is None:
            sending = self.cluster.send("login", **self.login)
            self.sendings.append(sending)
            self.look(sending)

    def look(self, sending):
        """Wait for the answer; after a silence, send it again."""
        if sending.answered_at is None:
            if self.cluster.time - sending.at >= RESEND_SECONDS and sending is self.sendings[-1]:
                self.send()
            self.cluster.after(0.05, self.look, sending)
        elif "tente_em" not in sending.data:
            self.final = self.final or sending.data
        elif sending is self.sendings[-1]:
            self.cluster.after(sending.data["tente_em"], self.send)


class LoginsTests(SynchronousTestCase):
    def setUp(self):
        self.cluster = Cluster(7)
        self.cluster.form()

    def log_in(self, people, seconds):
        """Wait until all are in; the codes of the answers before that."""
        self.cluster.until(lambda: all(person.final for person in people), seconds)
        self.assertEqual({person.final["status"] for person in people}, {"sucesso"})
        sendings = [sending for person in people for sending in person.sendings]
        self.cluster.until(lambda: all(sending.answered_at for sending in sendings))
        self.assertLessEqual(max(sending.answered_at - sending.at for sending in sendings), ANSWERED_SECONDS)
        return {sending.data["erro"] for sending in sendings if "erro" in sending.data}

    def test_a_class(self):
        """Everybody gets in as soon as the passwords are checked, each of them once; who has to wait is told to try again."""
        for _ in ("choose a password", "log in with it"):
            hasher = self.cluster.derive = Hasher(self.cluster, seconds=0.25)
            people = [Person(self.cluster, n, user=f"aluno{n}", password=f"senha {n}") for n in range(40)]
            self.assertEqual(self.log_in(people, seconds=40 * 0.25 + 2), {"sobrecarregado"})
            self.assertEqual(hasher.keys, 40)
            self.cluster.run(60)

    def test_the_server_that_checks_dies(self):
        """Another one goes on."""
        self.cluster.derive = Hasher(self.cluster, seconds=0.25)
        people = [Person(self.cluster, n, user=f"aluno{n}", password=f"senha {n}") for n in range(10)]
        self.cluster.run(1)
        self.cluster.servers[0].kill()
        self.log_in(people, seconds=10)

    def test_a_slow_log(self):
        """A password that was checked isn't checked by another server."""
        hasher = self.cluster.derive = Hasher(self.cluster, seconds=2.3)
        person = Person(self.cluster, 1, user="ana", password="segredo")
        self.cluster.run(2.2)
        followers = [server for server in self.cluster.servers if not server.leads]
        for server in followers:
            server.hang_disk()
        self.cluster.run(1.2)
        for server in followers:
            server.free_disk()
        self.log_in([person], seconds=3)
        self.assertEqual(hasher.keys, 1)

    def test_somebody_guesses(self):
        """The others hardly wait for that."""
        self.cluster.ask("login", user="ana", password="segredo")
        self.cluster.derive = Hasher(self.cluster, seconds=0.25)
        guesses = [self.cluster.send("login", user="ana", password=f"palpite {n}") for n in range(60)]
        self.log_in([Person(self.cluster, 1, user="bia", password="segredo")], seconds=2)
        self.cluster.until(lambda: all(guess.answered_at for guess in guesses))
        codes = [guess.data["erro"] for guess in guesses]
        self.assertEqual(codes.count("senha_errada"), 5)
        self.assertEqual(
            self.cluster.ask("login", user="ana", password="segredo")["erro"], "muitas_tentativas"
        )

    def test_a_password_that_could_not_be_checked(self):
        """For want of memory, for instance.  The same login gets in when there is some again."""
        self.cluster.ask("login", user="ana", password="segredo")
        self.cluster.run(60)
        self.cluster.derive = lambda _password, _salt, done: self.cluster.after(0.1, done, None)
        login = {"user": "ana", "password": "segredo", "id": "entrada"}
        self.assertEqual(self.cluster.ask("login", **login)["erro"], "sobrecarregado")
        self.cluster.derive = derive_at_once
        self.assertEqual(self.cluster.ask("login", **login)["status"], "sucesso")

    def test_a_wrong_password_that_is_sent_again(self):
        """It is one mistake."""
        self.cluster.ask("login", user="ana", password="segredo")
        for _ in range(6):
            answer = self.cluster.ask("login", user="ana", password="errada", id="entrada")
            self.assertEqual(answer["erro"], "senha_errada")
        self.assertEqual(self.cluster.ask("login", user="ana", password="segredo")["status"], "sucesso")
