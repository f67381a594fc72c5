"""The board tier's workload of a community: links, removals, display names, pins and threads."""

from collections.abc import Sequence
from random import Random
from typing import Final

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ANNOUNCEMENTS,
    BANNED,
    BLOCKED,
    CHANNEL_POLICY,
    DISPLAY_NAME,
    MUTED_CONVERSATION,
    NO_ANNOUNCEMENT_CHANNELS,
    NO_PUBLIC_CHANNELS,
    NOTIFY,
    NOTIFY_NONE,
    OPEN,
    PAUSE,
    QUIET_HOURS,
)
from bulletin.core.operations.basics import CreateChannel
from bulletin.core.operations.channels import CountReplies, PinPost, ShowThread
from bulletin.core.operations.people import (
    CreateLink,
    ListPeople,
    ResetPassword,
    RevokeLink,
    SetUp,
    ShowAbout,
)
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import Query, ReadLevel, Write

LINKS_PER_KIND: Final = 3
"""All clients draw keys from a small pool, so that they race to use and revoke the same links."""


def _key(rng: Random, kind: LinkKind) -> str:
    return f"{kind}{rng.randrange(LINKS_PER_KIND):_<22}"


def community_administration(
    rng: Random, accounts: Sequence[str], others: Sequence[str], user: str = ""
) -> Write:
    """Return a random request that needs an administrator.

    Only users with a password are removed. Removing another hides their side of a conversation, and a local read
    may combine that permission with older posts, whereas the model has a single state for both.

    :param accounts: the users with a password.
    :param others: the users without one.
    :param user: the requesting user; empty for a request through a server's control socket.
    """
    kind = rng.choice((LinkKind.SETUP, LinkKind.INVITE, LinkKind.RESET))
    return rng.choice(
        (
            CreateLink(user, kind, _key(rng, kind), rng.choice(accounts) if kind is LinkKind.RESET else ""),
            CreateLink(user, LinkKind.SETUP, _key(rng, LinkKind.SETUP)),
            SetSetting(
                user,
                CHANNEL_POLICY,
                value=rng.choice((NO_ANNOUNCEMENT_CHANNELS, NO_PUBLIC_CHANNELS, None, None)),
            ),
            RevokeLink(user, token_id(_key(rng, kind))),
            SetSetting(user, BANNED, which=rng.choice(accounts), value=rng.choice((True, None, None, None))),
            SetSetting(
                user, ADMINISTRATOR, which=rng.choice((*accounts, others[0])), value=rng.choice((True, None))
            ),
        )
    )


def community_request(
    rng: Random, level: ReadLevel, accounts: Sequence[str], others: Sequence[str], channel: str
) -> Write | Query:
    """Return a random request of a client. Passwords never change, so that all clients can still log in."""
    account, user, seq = rng.choice(accounts), rng.choice((*accounts, *others)), rng.randrange(1, 8)
    password = f"senha de {account}"
    return rng.choice(
        (
            community_administration(rng, accounts, others, account),
            SetUp(
                account,
                _key(rng, LinkKind.SETUP),
                password,
                device="",
                board_name="Turma",
                policy=OPEN,
                channel=channel,
                announcements=rng.random() < 0.2,
                revokes_webhooks=rng.random() < 0.5,
            ),
            ResetPassword(account, _key(rng, LinkKind.RESET), password, device=""),
            SetSetting(user, DISPLAY_NAME, value=rng.choice(("Profe", "profe", None))),
            SetSetting(user, NOTIFY, which=channel, value=rng.choice((NOTIFY_NONE, None))),
            SetSetting(account, BLOCKED, which=user, value=rng.choice((True, True, None))),
            rng.choice(
                (
                    SetSetting(user, MUTED_CONVERSATION, which=account, value=rng.choice((True, None))),
                    SetSetting(user, QUIET_HOURS, value=rng.choice(("22:00-07:00 UTC", None))),
                    SetSetting(user, PAUSE, value=rng.choice((3600, None))),
                )
            ),
            SetSetting(account, ANNOUNCEMENTS, channel, value=rng.choice((True, None, None))),
            CreateChannel(user, channel, False, rng.random() < 0.3, rng.random() < 0.5),
            PinPost(user, channel, seq, rng.random() < 0.3),
            ShowAbout(level),
            ListPeople(level),
            CountReplies(ReadLevel.LINEARIZABLE, user="", channel=channel),
            ShowThread(ReadLevel.LINEARIZABLE, user="", channel=channel, seq=1),
        )
    )
