"""The requests with which a group runs its board: setup, people, links, pins, threads and notifications.

Importing this module adds them to the table of operations in :mod:`bulletin.core.wire.requests`.
"""

import re
from typing import Annotated, Any, Final

from bulletin.core.board import accounts, bulk_deletion, group_conversations, marks, validation
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import token_id
from bulletin.core.board.links import DEFAULT_DAYS, LinkKind
from bulletin.core.board.outcome import Answer
from bulletin.core.board.settings import BOARD_NAME, CHANNEL_POLICY, POLICY, RULES
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, KIB, PAGE_POSTS_DEFAULT
from bulletin.core.value_class import value
from bulletin.core.wire import budgets
from bulletin.core.wire.fields import Field, Fields, OneOf, from_fields, list_of, of_type, string
from bulletin.core.wire.group_replies import (
    About,
    GroupOpened,
    LinkChecked,
    LinkCreated,
    LinkList,
    MentionReport,
    People,
    PostsDeleted,
    ReplyCounts,
    UnreadChannels,
)
from bulletin.core.wire.replies import Amended, LoggedIn, Noted, PublishedPage, Reply
from bulletin.core.wire.request_fields import (
    BEFORE,
    CAREFUL,
    LIMIT,
    OPTIONAL_USER,
    SEQ,
    SINCE,
    USER,
    WHICH,
    is_true,
    multiline,
    number_field,
)
from bulletin.core.wire.requests import (
    QUOTES,
    SKIPS_BULK_DELETED,
    SUMMARY_FOR,
    VOTER,
    Query,
    Write,
    operation,
)

FIRST_CHANNEL: Final = "geral"
"""The channel that the founder gets if the setup names none."""

LINK_DAYS_MAX: Final = 365

_LINK_KEY: Final = re.compile("[A-Za-z0-9_-]{22,128}")
_URL: Final = validation.Text(2 * KIB)
_PUSH_KEY: Final = validation.Text(128)


def _new_key(raw: object, field: str) -> str:
    """Validate a new link's key, which must be URL-safe and too long to guess."""
    key = string(raw, field)
    if _LINK_KEY.fullmatch(key) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return key


_KEY: Final = Field("chave key", validation.secret)
_PASSWORD: Final = Field("senha password", validation.secret)
_DEVICE: Final = Field("aparelho device", validation.name, "")
_CHANNEL: Final = Field("canal channel", validation.name)
_READER: Final = Field("user", validation.name)


# The board and its people.


@operation("sobre", "about", result=About, budget=budgets.LOOKUP)
@value
class ShowAbout(Query):
    """A request for the board's name and policy (over HTTP also in English, as ``access``). It needs no login, even on an invite-only board."""


@operation("listar pessoas", "people", result=People, budget=budgets.NAMES)
@value
class ListPeople(Query):
    """A request for the users with their details: only ``which``, or one page after the name ``after``."""

    user: Annotated[str, OPTIONAL_USER] = ""
    which: Annotated[str, WHICH] = ""
    after: Annotated[str | None, Field("desde since", validation.name, None)] = None


@operation("abrir grupo", "group", result=GroupOpened, budget=budgets.WRITE)
@value
class OpenGroup(Write):
    """A request for the group conversation of the user and these others. It is created unless it exists."""

    user: Annotated[str, OPTIONAL_USER]
    members: Annotated[tuple[str, ...], Field("membros members", list_of(validation.name))]

    def draft(self) -> Draft:
        return group_conversations.OPEN_GROUP.draft(
            "", group_conversations.GroupMembers(sorted(set(self.members)))
        )

    def result(self, answer: Answer) -> Reply:
        return GroupOpened(
            "", answer.existing
        )  # The answer has the stream's number, whose name the server adds.


@operation("apagar recentes", "delete_recent", result=PostsDeleted, budget=budgets.BATCH)
@value
class DeleteRecent(Write):
    """A request to delete the next batch of somebody's channel posts and reactions of the last day. ``everything`` adds their private messages and new channels."""

    user: Annotated[str, OPTIONAL_USER]
    author: Annotated[str, Field("qual which", validation.name)]
    everything: Annotated[bool, Field("tudo everything", is_true, default=False)] = False

    def first_level(self) -> int:
        return 19 if self.everything else self.operation.first_level

    def draft(self) -> Draft:
        return bulk_deletion.DELETE_RECENT.draft("", bulk_deletion.RecentPosts(self.author, self.everything))

    def result(self, answer: Answer) -> Reply:
        return PostsDeleted(answer.seq, answer.existing)


# Links.


def _read_new_link(fields: Fields) -> "CreateLink":
    request = from_fields(CreateLink, fields)
    if request.kind is LinkKind.RESET and not request.which:
        WHICH.refuse_missing(fields)
    return request


@operation("criar link", "create_link", result=LinkCreated, budget=budgets.WRITE, read=_read_new_link)
@value
class CreateLink(Write):
    """A request to create a setup, invitation or reset link.

    :param key: the link's secret. The client chooses it, so that a retry creates no second link.
    :param which: the user whose password a reset link resets.
    :param days: for how long the link is valid; None for the default of its kind.
    """

    user: Annotated[str, OPTIONAL_USER]
    kind: Annotated[LinkKind, Field("tipo kind", OneOf(LinkKind), pack=str)]
    key: Annotated[str, Field("chave key", _new_key)]
    which: Annotated[str, WHICH] = ""
    days: Annotated[int | None, number_field("dias days", 1, LINK_DAYS_MAX)] = None

    def result(self, _answer: Answer) -> Reply:
        return LinkCreated(token_id(self.key))

    def draft(self) -> Draft:
        user, days = self.which if self.kind is LinkKind.RESET else "", self.days or DEFAULT_DAYS[self.kind]
        return accounts.CHANGE_LINK.draft(
            "", accounts.LinkChange(token_id(self.key), self.kind.value, user, days)
        )


@operation("listar links", "links", result=LinkList, budget=budgets.NAMES)
@value
class ListLinks(Query):
    """A request for the links that are still valid."""

    user: Annotated[str, OPTIONAL_USER] = ""


@operation("revogar link", "revoke_link", result=Noted, budget=budgets.WRITE)
@value
class RevokeLink(Write):
    """A request to revoke a link by its id."""

    user: Annotated[str, OPTIONAL_USER]
    link: Annotated[str, Field("link", validation.name)]

    def draft(self) -> Draft:
        return accounts.CHANGE_LINK.draft("", accounts.LinkChange(self.link))


@operation("ver link", "check_link", result=LinkChecked, budget=budgets.LOOKUP, safe=False)
@value
class CheckLink(Query):
    """A request for what a link does, without using it. It needs no login."""

    key: Annotated[str, _KEY]


@value
class LinkLogin(Write):
    """Base class of the password logins that use up a link."""

    user: Annotated[str, USER]
    key: Annotated[str, _KEY]
    password: Annotated[str, _PASSWORD]
    device: Annotated[str, _DEVICE]


@operation("redefinir senha", "reset_password", result=LoggedIn, budget=budgets.WRITE, has_steps=True)
@value
class ResetPassword(LinkLogin):
    """A request to replace a forgotten password with ``password``, which ends all other logins."""


@operation("configurar", "setup", result=LoggedIn, budget=budgets.WRITE, has_steps=True)
@value
class SetUp(LinkLogin):
    """A request to become the board's founder. If the name has a password, ``password`` must be that one.

    :param channel: the channel that the founder will own. It is created unless it exists.
    :param channel_policy: the public channels that members may create, or empty to leave that as it is.
    """

    board_name: Annotated[str, Field("nome board_name", RULES[BOARD_NAME].values.check)]
    policy: Annotated[str, Field("politica policy", RULES[POLICY].values.check)]
    channel: Annotated[str, Field("canal channel", validation.writable_name, FIRST_CHANNEL)] = FIRST_CHANNEL
    careful: Annotated[bool, CAREFUL] = False
    channel_policy: Annotated[
        str, Field("criar_canais channel_policy", RULES[CHANNEL_POLICY].values.check, "")
    ] = ""


# Pins, files and threads.


@value
class PostMark(Write):
    """Base class of the requests that mark a post of the channel ``stream``, or remove the mark."""

    user: Annotated[str, _READER]
    stream: Annotated[str, _CHANNEL]
    seq: Annotated[int, SEQ]
    removes: Annotated[bool, Field("remover remove", is_true, default=False)] = False


@operation("fixar", "pin", result=Amended, budget=budgets.WRITE)
@value
class PinPost(PostMark):
    """A request to pin a post, or to unpin it."""

    def draft(self) -> Draft:
        return marks.PIN.draft(self.stream, marks.Pin(self.seq, self.removes))


@value
class ChannelQuery(Query):
    """Base class of the queries about one channel, which everybody who may read it may ask."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, _CHANNEL]


@operation("listar fixados", "pins", result=PublishedPage, budget=budgets.PAGE)
@value
class ListPins(ChannelQuery):
    """A request for a channel's pinned posts, the latest pin first."""

    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""


@operation("listar arquivos", "files", result=PublishedPage, budget=budgets.PAGE)
@value
class ListFiles(ChannelQuery):
    """A request for a channel's posts with attachments, newest first. ``before`` is a Lamport clock."""

    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""


@operation("contar respostas", "reply_counts", result=ReplyCounts, budget=budgets.THREAD_SUMMARIES)
@value
class CountReplies(ChannelQuery):
    """A request for the sizes of the threads that begin with a post between ``since`` and ``before``.

    :param up_to: the last ``seq`` to count, for a client that counts later replies from their events.
    """

    since: Annotated[int | None, SINCE] = None
    before: Annotated[int | None, BEFORE] = None
    up_to: Annotated[int | None, number_field("ate_seq up_to", 0, CLOCK_MAX)] = None


@operation("listar respostas", "thread", result=PublishedPage, budget=budgets.PAGE)
@value
class ShowThread(ChannelQuery):
    """A request for the thread that contains post ``seq``: oldest first, or with only ``before``, newest first.

    With ``before`` and without ``since``, the newest come first.
    """

    seq: Annotated[int, SEQ]
    since: Annotated[int | None, SINCE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT
    before: Annotated[int | None, BEFORE] = None
    voter: Annotated[str, VOTER] = ""
    with_quotes: Annotated[bool, QUOTES] = False
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    skips_bulk_deleted: Annotated[bool, SKIPS_BULK_DELETED] = False


# Mentions and notifications.


@operation("listar mencoes", "mentions", result=PublishedPage, budget=budgets.PAGE)
@value
class ListMentions(Query):
    """A request for the posts that mention a user, reply to them or are in their threads, newest first. ``before`` is a Lamport clock.

    :param with_roots: whether to add excerpts of the first posts of their threads, as ``quoted``.
    """

    user: Annotated[str, OPTIONAL_USER]
    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    with_roots: Annotated[bool, Field("raizes roots", is_true, default=False)] = False


@operation("listar deixadas", "left_posts", result=PublishedPage, budget=budgets.PAGE, first_level=19)
@value
class ListLeftPosts(Query):
    """A request for the user's own posts in private channels and groups that they can no longer read, newest first. ``before`` is a Lamport clock."""

    user: Annotated[str, OPTIONAL_USER]
    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT


POSITIONS_MAX: Final = 2000
POSITION_LINE: Final = re.compile(r"^(-|[0-9]{1,13}) ([0-9]{1,13}) ([0-9]{1,13}) (.+?)\r?$", re.MULTILINE)
"""Positions are lines of a text, since a request can have only about a thousand values."""


def _positions(raw: object, field: str) -> str:
    text = of_type(str, raw, field).strip()
    if text.count("\n") >= POSITIONS_MAX:
        raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_MANY_ITEMS)
    if not all(map(POSITION_LINE.fullmatch, text.split("\n"))):
        raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_DECODABLE)
    return text


@operation("nao lidas", "unread", result=UnreadChannels, budget=budgets.UNREAD)
@value
class CountUnread(Query):
    """A request for a user's unread posts and mentions in each channel, or with ``private`` from each sender.

    :param final: whether to return the final counts and read positions of all conversations instead.
    :param positions: with ``final``, read positions that the board lacks. Each is a line
        ``THREAD GENERATION SEQ NAME``, in which the thread ``-`` is the whole conversation.
    """

    user: Annotated[str, OPTIONAL_USER]
    private: Annotated[bool, Field("privadas private", is_true, default=False)] = False
    uncounted: Annotated[bool, Field("descontadas uncounted", is_true, default=False)] = False
    final: Annotated[bool, Field("final", is_true, default=False)] = False
    positions: Annotated[str, Field("posicoes positions", _positions, "")] = ""


@operation("conferir mencoes", "check_mentions", result=MentionReport, budget=budgets.LOOKUP, safe=False)
@value
class CheckMentions(ChannelQuery):
    """A request for whom a text would reach if the user posted it in a channel."""

    text: Annotated[str, Field("texto text", multiline(validation.message))]


@value
class Subscription:
    """The parts of a browser's ``PushSubscription`` that are needed to send to it."""

    endpoint: str
    p256dh: str
    auth: str


def _subscription(raw: object, field: str) -> Subscription:
    subscription = of_type(dict, raw, field)
    keys = of_type(dict, subscription.get("keys"), field)
    return Subscription(
        _URL(subscription.get("endpoint"), field),
        _PUSH_KEY(keys.get("p256dh"), field),
        _PUSH_KEY(keys.get("auth"), field),
    )


def _pack_subscription(subscription: Subscription) -> dict[str, Any]:
    return {
        "endpoint": subscription.endpoint,
        "keys": {"p256dh": subscription.p256dh, "auth": subscription.auth},
    }


@operation("assinar push", "subscribe_push", result=Noted, budget=budgets.WRITE, has_steps=True)
@value
class SubscribePush(Write):
    """A request to store the push subscription of the login that sends it, or to remove it if it is None.

    :param page: the URL at which the browser opens the board.
    :param language: the language of its notifications.
    """

    user: Annotated[str, OPTIONAL_USER]
    subscription: Annotated[
        Subscription | None, Field("subscription", _subscription, None, pack=_pack_subscription)
    ] = None
    page: Annotated[str, Field("pagina page", _URL, "")] = ""
    language: Annotated[str, Field("idioma language lang", validation.name, "")] = ""
