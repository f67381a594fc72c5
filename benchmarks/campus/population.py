"""The people and courses of a synthetic university. They follow from its size, so a later run knows them."""

import json
from base64 import urlsafe_b64encode
from hashlib import blake2b
from pathlib import Path
from random import Random

import attrs

from bulletin.core.operations.replies import TOKEN_PREFIX
from bulletin.core.operations.spaces import CreateSpace
from bulletin.core.server.auth.passwords import TOKEN_BYTES

ADMINISTRATOR = "secretaria"
STUDENT = "estudante"
"""Has five courses in each semester, whatever the size of the board."""

COURSE_SIZE = 40
COURSES_PER_PERSON = 4
PUBLIC_CHANNELS = ("geral", *(f"praca-{number}" for number in range(1, 20)))
MANIFEST = "campus.json"

_FIRST_NAMES = """Ana Beatriz Bruno Caio Camila Carlos Clara Daniel Davi Eduardo Elisa Fábio Fernanda Gabriel
    Helena Igor Isabel João Júlia Laura Lucas Luísa Łukasz Marcos Maria Mateus Natália Otávio Paula Pedro
    Rafael Renata Sofia Tiago Vera Vítor Yuri""".split()  # noqa: SIM905
_SURNAMES = """Almeida Alves Andrade Araújo Azevedo Barbosa Barros Batista Borges Campos Cardoso Carvalho
    Castro Correia Costa Cunha Dias Duarte Farias Fernandes Ferreira Fonseca Freitas Gomes Gonçalves Lima
    Lopes Machado Marques Martins Medeiros Melo Mendes Miranda Monteiro Moraes Moreira Moura Nunes Oliveira
    Pereira Pinto Ramos Reis Ribeiro Rocha Rodrigues Santos Silva Soares Souza Teixeira
    Vieira""".split()  # noqa: SIM905


def user_name(number: int) -> str:
    return f"ra{200_000 + number}"


def display_name(user: str) -> str:
    """Return a name that is unique among the first 100,000 people, with many shared words."""
    rest, first = divmod(int(user.removeprefix("ra")) * 7919, len(_FIRST_NAMES))
    last, middle = divmod(rest, len(_SURNAMES))
    return f"{_FIRST_NAMES[first]} {_SURNAMES[middle]} {_SURNAMES[last % len(_SURNAMES)]}"


def channels_of(course: str) -> list[str]:
    """Return the channels of a course's space: for announcements, questions and chat."""
    return [channel.name for channel in CreateSpace(user="", space=course).new_channels()]


@attrs.frozen
class Population:
    """:param password: everybody's password, from which their tokens are derived."""

    people: int
    semesters: int
    password: str

    @classmethod
    def load(cls, folder: Path) -> Population:
        return cls(**json.loads((folder / MANIFEST).read_text()))

    def save(self, folder: Path) -> None:
        (folder / MANIFEST).write_text(json.dumps(attrs.asdict(self)))

    def token(self, user: str) -> str:
        digest = blake2b(user.encode(), key=self.password.encode(), digest_size=TOKEN_BYTES).digest()
        return TOKEN_PREFIX + urlsafe_b64encode(digest).decode()

    def enrolled(self, semester: int) -> list[str]:
        """Return the people of a semester, counted from 1. In each, a tenth of them is new."""
        first = (semester - 1) * self.people // 10
        return [user_name(number) for number in range(first, first + self.people)]

    def courses(self, semester: int) -> dict[str, list[str]]:
        """Return the members of each course, the teacher first. `STUDENT` is in the first five."""
        random, people, rosters = Random(semester), self.enrolled(semester), []
        for _ in range(COURSES_PER_PERSON):
            random.shuffle(people)
            rosters += [people[first : first + COURSE_SIZE] for first in range(0, len(people), COURSE_SIZE)]
        for roster in rosters[:5]:
            roster.append(STUDENT)
        return {f"disciplina-{semester}-{number}": roster for number, roster in enumerate(rosters)}

    def current_chats(self) -> dict[str, list[str]]:
        """Return the members of the chat channel of each course in the last semester."""
        return {channels_of(course)[-1]: members for course, members in self.courses(self.semesters).items()}
