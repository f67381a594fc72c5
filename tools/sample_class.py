"""The fictional class that the manual's screenshots show, in English and in Portuguese."""

import subprocess
import sys

from attrs import frozen

PASSWORD = "correct horse battery"
TEACHER = "marta"
PUPILS = {"ana": "Ana Prado", "bia": "Bia Nunes", "caio": "Caio Alves", "davi": "Davi Rocha"}


@frozen(kw_only=True)
class Sample:
    """The class's texts in one language."""

    language: str
    suffix: str
    board_name: str
    public_channel: str
    space: str
    announcement: str
    questions: dict[str, str]
    """By asker. The last one gets ``answer`` and ``thanks`` as its replies."""
    short_answer: str
    answer: str
    thanks: str
    anonymous_question: str
    draft_title: str
    draft_details: str
    other_classes: dict[str, tuple[str, str, str]]
    """By name: an announcement and two questions."""
    staff_room: str
    staff_announcement: str
    mention: str


ENGLISH = Sample(
    language="en",
    suffix="",
    board_name="Riverside School",
    public_channel="general",
    space="Physics 9B 2027",
    announcement="The test is on Friday, and covers chapters 2 and 3.",
    questions={
        "ana": "May we use a calculator in the test?",
        "davi": "Does the lab report need a graph?",
        "bia": "How long does the stone fall in exercise 4?\n\n"
        "It drops 20 m. I get 4 s, but the book has 2 s.",
    },
    short_answer="Yes, but not the one on your phone.",
    answer="You found $t^2$, so one step is left:\n"
    "$$t^2 = \\frac{2h}{g} = 4 \\quad\\Rightarrow\\quad t = 2$$",
    thanks="Now I get 2 s too. Thank you!",
    anonymous_question="What is the difference between mass and weight?",
    draft_title="Which calculator for the test?",
    draft_details="Mine can draw graphs.",
    other_classes={
        "Maths 9B 2027": (
            "Tomorrow's lesson is in room 12.",
            "Why does $x^2 = 9$ have two solutions?",
            "Is exercise 7 part of the homework?",
        ),
        "Robotics club": (
            "Bring your kits on Thursday.",
            "Why does our motor turn only one way?",
            "May a team have four members?",
        ),
    },
    staff_room="Staff room",
    staff_announcement="Grades are due on Monday at noon.",
    mention="@marta we have finished the poster for the science fair!",
)
PORTUGUESE = Sample(
    language="pt-BR",
    suffix=".pt-BR",
    board_name="Escola Beira-Rio",
    public_channel="geral",
    space="Física 9B 2027",
    announcement="A prova é na sexta, sobre os capítulos 2 e 3.",
    questions={
        "ana": "Pode usar calculadora na prova?",
        "davi": "O relatório precisa de gráfico?",
        "bia": "Quanto dura a queda no exercício 4?\n\nA pedra cai 20 m. Achei 4 s, mas o livro diz 2 s.",
    },
    short_answer="Pode, mas não a do celular.",
    answer="Você achou $t^2$. Falta um passo:\n$$t^2 = \\frac{2h}{g} = 4 \\quad\\Rightarrow\\quad t = 2$$",
    thanks="Agora deu 2 s. Obrigada!",
    anonymous_question="Qual é a diferença entre massa e peso?",
    draft_title="Qual calculadora vale na prova?",
    draft_details="A minha faz gráficos.",
    other_classes={
        "Matemática 9B 2027": (
            "A aula de amanhã é na sala 12.",
            "Por que $x^2 = 9$ tem duas soluções?",
            "O exercício 7 faz parte da tarefa?",
        ),
        "Clube de robótica": (
            "Tragam os kits na quinta.",
            "Por que o motor só gira para um lado?",
            "A equipe pode ter quatro pessoas?",
        ),
    },
    staff_room="Sala dos docentes",
    staff_announcement="As notas devem ser lançadas até segunda.",
    mention="@marta terminamos o cartaz da feira de ciências!",
)


class School:
    """Sets up a board on which the teacher is no administrator, and makes requests as any of its users."""

    def __init__(self, board, page, sample):
        self._page = page
        self._sample = sample
        command = [sys.executable, "-c", "from bulletin.cli.main import main; main()", "setup"]
        link = subprocess.check_output([*command, "--data", board.data(board.leader())], text=True)
        setup = page.write(
            "setup",
            user="admin",
            password=PASSWORD,
            key=link.strip().partition("#setup=")[2],
            board_name=sample.board_name,
            policy="contas",
            channel=sample.public_channel,
        )
        self._tokens = {"admin": setup["token"]}
        for user, display_name in {TEACHER: "Marta Lima", **PUPILS}.items():
            self._tokens[user] = page.write("login", user=user, password=PASSWORD)["token"]
            self.write(user, "set", setting="apelido", value=display_name)
        self.write("admin", "set", setting="finalidade", value="escola")
        self.write("admin", "set", setting="convida", which=TEACHER, value=True)

    def write(self, user, operation, **fields):
        return self._page.write(operation, user=user, token=self._tokens[user], **fields)

    def enrol_pupils(self):
        self.write(TEACHER, "set_roles", space=self._sample.space, members=list(PUPILS))

    def announce(self):
        """Post an announcement, which two of the pupils read."""
        space = self._sample.space
        seq = self.write(TEACHER, "publish", channel=space, message=self._sample.announcement)["seq"]
        for user in ("ana", "bia"):
            self.write(user, "set", setting="lido", which=space, value=seq)

    def ask_questions(self):
        """Post questions. Return their channel, and the numbers of Bia's question and its answer."""
        sample = self._sample
        (channel,) = self._threaded_channels()

        def publish(user, message, **fields):
            return self.write(user, "publish", channel=channel, message=message, **fields)["seq"]

        answered, _, question = (publish(user, text) for user, text in sample.questions.items())
        self.write("caio", "ask_anonymously", channel=channel, message=sample.anonymous_question)
        publish(TEACHER, sample.short_answer, reply=answered)
        return channel, question, publish(TEACHER, sample.answer, reply=question)

    def confirm_answer(self, channel, question, answer):
        self.write("bia", "publish", channel=channel, message=self._sample.thanks, reply=question)
        self.write(TEACHER, "accept", channel=channel, seq=answer)

    def fill_home(self):
        """Add other spaces with announcements and questions, a mention and a private message."""
        sample = self._sample
        for space, (announcement, *questions) in sample.other_classes.items():
            channel = self._create_space(TEACHER, space, list(PUPILS))
            self.write(TEACHER, "publish", channel=space, message=announcement)
            for user, question in zip(("ana", "caio"), questions, strict=True):
                self.write(user, "publish", channel=channel, message=question)
        self._create_space("admin", sample.staff_room, [TEACHER])
        self.write("admin", "publish", channel=sample.staff_room, message=sample.staff_announcement)
        self.write("ana", "publish", channel=sample.public_channel, message=sample.mention)
        self.write("davi", "message", dst=TEACHER, message=sample.draft_title)

    def _create_space(self, owner, space, members):
        """Return the new space's channel for questions."""
        before = self._threaded_channels()
        self.write(owner, "create_space", space=space, members=members, language=self._sample.language[:2])
        (channel,) = self._threaded_channels() - before
        return channel

    def _threaded_channels(self):
        return set(self.write(TEACHER, "settings")["settings"]["fios"])
