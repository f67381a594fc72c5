"""The model's rules for scheduled posts. It has none for their files, or for the reminders of saved posts."""

from collections.abc import Callable
from typing import Final

import attrs

from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.handlers.posts import PostExtras
from bulletin.core.board.handlers.scheduling import (
    Delivery,
    NewWaitingPost,
    UnsentPosts,
    WaitingNumber,
    WaitingPostChange,
)
from bulletin.core.errors import Code
from tests.equipment.linearizability.account_model import Requester
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.equipment.linearizability.retry_model import findings_of

POSTS_MAX: Final = 100

KINDS: Final = (
    CommandKind.SCHEDULE,
    CommandKind.RESCHEDULE,
    CommandKind.UNSCHEDULE,
    CommandKind.SEND_SCHEDULED,
    CommandKind.DELIVER,
    CommandKind.REPORT_UNSENT,
)


@attrs.frozen
class _Waiting:
    """A scheduled post.

    :param changed: the clock of its last edit or delivery.
    :param is_orphaned: whether its channel was deleted.
    """

    user: str
    inbox: bool
    stream: str
    text: str
    due: float
    changed: int
    is_weekly: bool = False
    reply: int = 0
    is_stopped: bool = False
    is_untold: bool = False
    is_orphaned: bool = False

    def as_ordinary(self, command: Command) -> Command:
        return attrs.evolve(
            command,
            kind=CommandKind.SEND if self.inbox else CommandKind.PUBLISH,
            user=self.user,
            auth=AuthMethod.TOKEN,
            target=self.stream,
            message=self.text,
            payload=PostExtras(self.reply).pack(),
        )


@attrs.define(eq=False)
class WaitingPosts:
    """The scheduled posts by their numbers.

    :param refusal_of: returns the error code of an ordinary post, or None.
    :param post: adds one, and returns its ``seq``.
    """

    refusal_of: Callable[[Command], Code | None]
    post: Callable[[Command], int]
    has_ended: Callable[[str, float], bool]
    _posts: dict[int, _Waiting] = attrs.Factory(dict)

    def apply(self, requester: Requester, command: Command, clock: int) -> Code | int:
        """Return the error code, or else the ``seq`` of the post that was sent, or 0."""
        if command.kind == CommandKind.DELIVER:
            return self._deliver(command, clock)
        if command.kind == CommandKind.REPORT_UNSENT:
            return self._tell(command)
        if requester.auth is not AuthMethod.TOKEN:
            return Code.NOT_AUTHORIZED
        if command.kind == CommandKind.SCHEDULE:
            return self._schedule(command, clock)
        payload = WaitingPostChange if command.kind == CommandKind.RESCHEDULE else WaitingNumber
        number = payload.unpack(command.payload).number
        if number not in self._posts or self._posts[number].user != requester.user:
            return Code.NO_SUCH_POST
        if command.kind == CommandKind.UNSCHEDULE:
            del self._posts[number]
            return 0
        return (
            self._edit(command, clock)
            if payload is WaitingPostChange
            else self._send_now(command, number, clock)
        )

    def forget_channel(self, channel: str) -> None:
        for number, post in self._posts.items():
            if post.stream == channel and not post.is_orphaned:
                self._posts[number] = attrs.evolve(post, is_stopped=True, is_untold=True, is_orphaned=True)

    def forget_user(self, user: str) -> None:
        self._posts = {number: post for number, post in self._posts.items() if post.user != user}

    def _refusal(self, post: _Waiting, command: Command) -> Code | None:
        return Code.NO_SUCH_CHANNEL if post.is_orphaned else self.refusal_of(post.as_ordinary(command))

    def _is_bad_time(self, command: Command, due: float) -> bool:
        return due <= command.time or self.has_ended(command.user, due)

    def _schedule(self, command: Command, clock: int) -> Code | int:
        new, user = NewWaitingPost.unpack(command.payload), command.user
        post = _Waiting(
            user, new.inbox, command.target, command.message, new.due, clock, bool(new.weekly), new.reply
        )
        if self._is_bad_time(command, new.due):
            return Code.INVALID_FIELD
        if refused := self._refusal(post, command):
            return refused
        if sum(other.user == user for other in self._posts.values()) >= POSTS_MAX:
            return Code.FULL
        self._posts[clock] = post
        return 0

    def _edit(self, command: Command, clock: int) -> Code | int:
        """Cover what the simulated clients send: a time comes with its zone, and ``weekly`` is left out."""
        change = WaitingPostChange.unpack(command.payload)
        post = self._posts[change.number]
        if change.due is not None and self._is_bad_time(command, change.due):
            return Code.INVALID_FIELD
        if refused := self._refusal(post, command):
            return refused
        post = attrs.evolve(
            post, text=command.message or post.text, due=change.due or post.due, changed=clock
        )
        resumed = attrs.evolve(post, is_stopped=False, is_untold=False)
        self._posts[change.number] = resumed if post.due > command.time else post
        return 0

    def _send_now(self, command: Command, number: int, clock: int) -> Code | int:
        post = self._posts[number]
        if post.changed not in findings_of(command).posts:
            return Code.FORBIDDEN
        if refused := self._refusal(post, command):
            return refused
        if not post.is_weekly:
            del self._posts[number]
        elif post.is_stopped:
            due = findings_of(command).posts[1]
            self._posts[number] = attrs.evolve(
                post, due=due, changed=clock, is_stopped=False, is_untold=False
            )
        return self.post(post.as_ordinary(command))

    def _deliver(self, command: Command, clock: int) -> int:
        delivery = Delivery.unpack(command.payload)
        post = self._posts.get(delivery.number)
        if post is None or post.is_stopped or post.changed != delivery.version:
            return 0
        assert post.due <= command.time, f"S21: scheduled post {delivery.number} was sent early"
        assert not delivery.is_late, "a run lasts under an hour"
        if self._refusal(post, command):
            self._posts[delivery.number] = attrs.evolve(post, is_stopped=True, is_untold=True)
            return 0
        del self._posts[delivery.number]
        if post.is_weekly:
            self._posts[delivery.number] = attrs.evolve(post, due=post.due + 7 * 86_400, changed=clock)
        return self.post(post.as_ordinary(command))

    def _tell(self, command: Command) -> int:
        versions = {int(key): version for key, version in UnsentPosts.unpack(command.payload).posts}
        untold = {number: post.changed for number, post in self._posts.items() if post.is_untold}
        if not versions.items() <= untold.items():
            return 0
        for number in versions:
            self._posts[number] = attrs.evolve(self._posts[number], is_untold=False)
        note = _Waiting(command.target, True, command.target, command.message, command.time, 0)
        return self.post(note.as_ordinary(command))
