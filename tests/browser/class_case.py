"""A base class for browser tests of a class's questions."""

from tests.browser.base import BrowserCase
from tests.browser.page_contents import card
from tests.browser.stand_ins import UNDECIDED_PERMISSION
from tests.equipment.torture.forked import run

PHONE, PASSWORD = (390, 664), "segredo1"
NAMES = {"marta": "Marta Lima", "tiago": "Tiago", "bia": "Beatriz", "jp": "João Pedro Araújo"}
QUESTIONS = (
    "Pode usar calculadora na P1?",
    "Como resolver o exercício 4?\n\nCheguei em $x^2 = 4$, e parei.",
    "Qual é a diferença entre limite lateral e limite no infinito, e quando uso cada um?",
    "Vai ter aula na sexta?",
    "Onde fica a monitoria?",
    "Quando sai a nota?",
    "A regra da cadeia cai na prova?",
)


class ClassCase(BrowserCase):
    """A class with a teacher, an assistant, two pupils and seven questions."""

    def setUp(self):
        super().setUp()
        self.channel = None
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"] for user in NAMES
        }
        for user, name in NAMES.items():
            self.act(user, "set", setting="apelido", value=name)
        self.act("marta", "channel", channel="geral")
        self.act("marta", "create_space", space="Calculo", members=["bia", "jp"], moderators=["tiago"])
        (self.channel,) = self.act("marta", "settings")["settings"]["fios"]
        self.act("marta", "set", setting="anonimas", value=True)
        for text in QUESTIONS:
            self.act("jp", "publish", message=text)

    def act(self, user, operation, **fields):
        return self.page.write(
            operation, **{"user": user, "token": self.tokens[user], "channel": self.channel} | fields
        )

    def appoint(self, user):
        appointed = run("bulletin-admin", "--data", self.board.folder, "users", user, "admin")
        self.assertEqual(appointed.returncode, 0, appointed.stderr)

    def enter(self, user, size, **options):
        person = self.person(user, size=size, **options)
        person.inject(UNDECIDED_PERMISSION)  # The headless shell denies notifications, which hides the offer.
        person.log_in_with_password(PASSWORD, f"/#{self.channel}")
        person.find(card(7))
        return person
