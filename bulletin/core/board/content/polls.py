"""How polls are stored and counted.

A poll is a post whose text has the question and a numbered line for each option, so every client can show it, and search
and deletion need to know nothing of polls. The setting ``enquete`` says that the post is one, and each vote is a value of ``voto``.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import chain
from typing import Final

from bulletin.core.board.model import Poll, Votes
from bulletin.core.board.setting_values import StoredPoll
from bulletin.core.limits import KIB

OPTIONS_MIN: Final = 2
OPTIONS_MAX: Final = 12
QUESTION_BYTES_MAX: Final = 1 * KIB
OPTION_BYTES_MAX: Final = 256

VOTERS_WITHOUT_PASSWORD_MAX: Final = 5000
"""Names without a password can't join a poll that has this many voters."""

FEW_VOTERS_MAX: Final = 30

LISTED_BYTES_MAX: Final = 96 * KIB
"""The voters of a poll are listed up to this size, so that two posts always fit into a page. The counts stay exact."""

_VOTER_OVERHEAD_BYTES: Final = 8
_CHOICE_BYTES: Final = 4
"""These also bound the number of values in a page."""


def poll_text(question: str, options: Sequence[str]) -> str:
    return "\n".join([question, *(f"{number}. {option}" for number, option in enumerate(options, 1))])


def count_votes(stored: StoredPoll, votes: Mapping[str, list[int]]) -> tuple[int, ...]:
    counts = Counter(chain.from_iterable(votes.values()))
    return tuple(counts[number] for number in range(1, stored.options + 1))


def read_poll(
    text: str,
    stored: StoredPoll,
    votes: Mapping[str, list[int]],
    voter: str = "",
    *,
    closed: bool = False,
    locked: bool = False,
) -> Poll:
    """Return the poll of a post with the result of :func:`poll_text`. Voters are sorted by name.

    :param voter: the only one to list if there are more than :data:`FEW_VOTERS_MAX`.
    """
    question, *lines = text.split("\n")
    listed, room = [], LISTED_BYTES_MAX
    for user in sorted(votes.keys() & {voter} if voter and len(votes) > FEW_VOTERS_MAX else votes):
        room -= _vote_bytes(user, votes[user])
        if room < 0:
            break
        listed.append((user, tuple(votes[user])))
    options = tuple(line.partition(" ")[2] for line in lines)
    counts = count_votes(stored, votes)
    return Poll(question, options, stored.multiple, counts, len(votes), tuple(listed), closed, locked)


def votes_bytes(votes: Votes) -> int:
    """Return how many bytes a poll's votes count towards the size limit of a page."""
    return sum(_vote_bytes(user, choices) for user, choices in votes)


def _vote_bytes(user: str, choices: Sequence[int]) -> int:
    return len(user.encode()) + _VOTER_OVERHEAD_BYTES + _CHOICE_BYTES * len(choices)
