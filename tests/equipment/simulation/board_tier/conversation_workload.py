"""The part of the board tier's workload that holds conversations: threads, polls and group conversations."""

from collections.abc import Sequence
from random import Random
from typing import Final, NamedTuple

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import (
    ALL_MAY_MENTION_ALL,
    ANNOUNCEMENTS,
    ANONYMOUS_QUESTIONS,
    ROLE,
    THREADED,
)
from bulletin.core.operations.anonymous import AskAnonymously, RevealAsker
from bulletin.core.operations.basics import CreateChannel, History, Publish
from bulletin.core.operations.people import DeleteRecent, OpenGroup
from bulletin.core.operations.polls import CastVote, CreatePoll
from bulletin.core.operations.settings import SetSetting, ShowSettings
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.operations.threads import (
    AcceptAnswer,
    FollowThread,
    KeepWaiting,
    ListThreads,
    MarkThread,
    ResolveThread,
)


class KnownPost(NamedTuple):
    """A post of a channel that a client has seen acknowledged."""

    channel: str
    seq: int
    user: str
    is_poll: bool


class Scene(NamedTuple):
    """What the next request can refer to.

    :param accounts: the users with a password.
    :param others: the users without one.
    :param channels: the first of them is never purged.
    :param groups: the latest group conversations.
    :param posts: the latest posts, of which there is at least one.
    """

    accounts: Sequence[str]
    others: Sequence[str]
    channels: Sequence[str]
    groups: Sequence[str]
    posts: Sequence[KnownPost]


_VOTES: Final = ((1,), (2,), (3,), (1, 3), (), (), (4,))


def conversation_request(rng: Random, level: ReadLevel, scene: Scene, text: str) -> Write | Query:
    """Return a random request of a client. Some come from users who may not make them."""
    roll = rng.random()
    if roll < 0.25:
        return _read(rng, level, scene)
    if roll < 0.45:
        return _membership(rng, scene)
    post = rng.choice(scene.posts)
    poll = rng.choice([one for one in scene.posts if one.is_poll] or scene.posts)
    user = rng.choice((post.user, rng.choice(scene.accounts), rng.choice((*scene.accounts, *scene.others))))
    channel, removes = rng.choice((*scene.channels, *scene.groups)), rng.random() < 0.3
    reply = Publish(user, post.channel, text, reply=post.seq + (rng.random() < 0.1))
    public_id = rng.randbytes(16).hex()
    vote = CastVote(rng.choice((user, poll.user)), poll.channel, poll.seq, rng.choice(_VOTES))
    return rng.choice(
        (
            Publish(user, channel, text),
            CreatePoll(user, channel, "Quando?", ("hoje", "amanhã", "nunca"), rng.random() < 0.5),
            *[reply, vote] * 3,
            ResolveThread(user, post.channel, post.seq, removes),
            AcceptAnswer(user, post.channel, post.seq, removes),
            KeepWaiting(user, post.channel, post.seq, removes),
            *[
                AskAnonymously(
                    rng.choice(scene.accounts), rng.choice(scene.channels), text, public_id=public_id
                )
            ]
            * 2,
            AskAnonymously(user, post.channel, text, post.seq, public_id=public_id),
            RevealAsker(rng.choice(scene.accounts), post.channel, post.seq),
            FollowThread(user, post.channel, post.seq, removes),
            MarkThread(user, post.channel, rng.choice((0, post.seq)), rng.randrange(20), rng.random() < 0.5),
        )
    )


def _membership(rng: Random, scene: Scene) -> Write:
    """Return a request that opens or leaves a group conversation, changes a channel's kind, or deletes somebody's posts."""
    user, channel = rng.choice(scene.accounts), rng.choice(scene.channels)
    if scene.groups and rng.random() < 0.4:
        return SetSetting(user, ROLE, rng.choice(scene.groups), user, None)
    members = rng.sample((*scene.accounts, *scene.others[: rng.random() < 0.1]), 3)
    kind = rng.choice((THREADED, THREADED, ANNOUNCEMENTS, ALL_MAY_MENTION_ALL, ANONYMOUS_QUESTIONS))
    return rng.choice(
        (
            *[OpenGroup(user, tuple(members))] * 3,
            CreateChannel(user, channel, threads=True),
            SetSetting(user, kind, rng.choice((channel, *scene.groups[-1:])), value=rng.choice((True, None))),
            DeleteRecent(user, rng.choice((*scene.accounts, *scene.others))),
        )
    )


def _read(rng: Random, level: ReadLevel, scene: Scene) -> Query:
    user, channel = rng.choice(scene.accounts), rng.choice(scene.posts).channel
    history = History(level, PageQuery(StreamKind.CHANNEL, channel, None, None, None, 20))
    if rng.random() < 0.1:  # The simulated store builds its whole index for this.
        listed = rng.choice((scene.channels[0], *scene.groups))
        return ListThreads(ReadLevel.LINEARIZABLE, user="", channel=listed, limit=rng.choice((2, 50)))
    return rng.choice((history, history, ShowSettings(level, user), ShowSettings(level, user, channel)))
