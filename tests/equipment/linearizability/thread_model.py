"""The model's own rules for threads and polls, written from the protocol documentation.

It has no bound on a user's threads, and lists every voter.
"""

from collections.abc import Iterable

import attrs

from bulletin.core.board.gates import Gate
from bulletin.core.board.model import Poll
from bulletin.core.errors import Code

type Place = tuple[str, int]
"""A channel, and the ``seq`` of one of its posts."""


@attrs.frozen
class Marks:
    """What a post shows apart from its text: whether its thread is resolved and by which answer, and its poll."""

    resolved: bool
    poll: Poll | None
    accepted: int = 0
    accepted_by: str = ""


@attrs.define
class _ModelPoll:
    text: str
    multiple: bool
    votes: dict[str, tuple[int, ...]] = attrs.Factory(dict)
    is_closed: bool = False
    is_locked: bool = False

    def shown(self) -> Poll:
        question, *lines = self.text.split("\n")
        options = {number: line.removeprefix(f"{number}. ") for number, line in enumerate(lines, 1)}
        counts = tuple(sum(number in vote for vote in self.votes.values()) for number in options)
        votes = tuple(sorted(self.votes.items()))
        state = self.is_closed, self.is_locked
        return Poll(question, tuple(options.values()), self.multiple, counts, len(votes), votes, *state)


@attrs.define(eq=False)
class Threads:
    """The followers, read positions and resolutions of threads, and the polls."""

    following: dict[str, dict[str, int]] = attrs.Factory(dict)
    """Each user's ``seguindo``."""
    positions: dict[str, dict[str, int]] = attrs.Factory(dict)
    """Each user's ``lido_fios``."""
    _resolved: dict[Place, int] = attrs.Factory(dict)
    """The accepted answer of each resolved thread, or 0."""
    _accepted_by: dict[Place, str] = attrs.Factory(dict)
    """The role behind each thread's latest acceptance."""
    _polls: dict[Place, _ModelPoll] = attrs.Factory(dict)

    def follow(self, user: str, thread: Place, last: int) -> None:
        """Follow a thread after the channel's ``last`` post, unless the user does already."""
        followed = self.following.setdefault(user, {})
        followed[_key(thread)] = followed.get(_key(thread)) or last

    def knows(self, user: str, thread: Place) -> bool:
        """Return whether a user follows a thread, or has stopped."""
        return _key(thread) in self.following.get(user, {})

    def follow_unless_stopped(self, users: Iterable[str], thread: Place, last: int) -> None:
        for user in users:
            self.following.setdefault(user, {}).setdefault(_key(thread), last)

    def stop_following(self, user: str, thread: Place) -> None:
        self.following.setdefault(user, {})[_key(thread)] = 0

    def save_position(self, user: str, thread: Place, seq: int, *, only_higher: bool) -> None:
        saved = self.positions.setdefault(user, {})
        saved[_key(thread)] = max(seq, saved.get(_key(thread), 0)) if only_higher else seq

    def forget_user(self, user: str) -> None:
        self.following.pop(user, None)
        self.positions.pop(user, None)

    def resolve(self, thread: Place, *, reopens: bool) -> None:
        if reopens:
            self._resolved.pop(thread, None)
        else:
            self._resolved.setdefault(thread, 0)

    def accept(self, thread: Place, answer: int, by: str, *, removes: bool) -> None:
        if not removes:
            if by == "staff" or self._resolved.get(thread) != answer:
                self._accepted_by[thread] = by
            self._resolved[thread] = answer
        elif self._resolved.get(thread) == answer:
            del self._resolved[thread]

    def withdraw(self, answer: Place) -> None:
        """Reopen the thread that has this accepted answer."""
        self._resolved = {thread: seq for thread, seq in self._resolved.items() if (thread[0], seq) != answer}

    def add_poll(self, post: Place, text: str, *, multiple: bool) -> None:
        self._polls[post] = _ModelPoll(text, multiple)

    def vote(self, user: str, post: Place, choices: list[int]) -> Code | None:
        """Replace a user's vote. Return the error code of the refusal, or None."""
        poll = self._polls.get(post)
        if poll is None:
            return Code.NO_SUCH_POST
        if poll.is_closed:
            return Code.FORBIDDEN
        options = range(1, poll.text.count("\n") + 1)
        if not set(choices) <= set(options) or (len(choices) > 1 and not poll.multiple):
            return Code.INVALID_FIELD
        poll.votes.pop(user, None)
        if choices:
            poll.votes[user] = tuple(choices)
        return None

    def close_poll(self, post: Place, *, reopens: bool, by_staff: bool, revision: int) -> Code | None:
        if post not in self._polls:
            return Code.NO_SUCH_POST
        poll = self._polls[post]
        if reopens and poll.is_locked and not by_staff:
            return Code.FORBIDDEN
        poll.is_closed = not reopens
        poll.is_locked = not reopens and (poll.is_locked or (by_staff and revision >= Gate.POLLS_LOCKED))
        return None

    def marks_of(self, post: Place) -> Marks:
        poll = self._polls.get(post)
        answer = self._resolved.get(post, 0)
        by = self._accepted_by[post] if answer else ""
        return Marks(post in self._resolved, None if poll is None else poll.shown(), answer, by)

    def drop_posts(self, channel: str, seqs: range) -> None:
        for (name, root), answer in list(self._resolved.items()):
            if name == channel and (root in seqs or (answer and answer in seqs)):
                del self._resolved[name, root]
        for seq in seqs:
            self._polls.pop((channel, seq), None)


def _key(thread: Place) -> str:
    return f"{thread[0]} {thread[1]}"
