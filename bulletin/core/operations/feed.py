"""The operation that returns what has changed since a cursor, and its result."""

import re
from typing import Annotated, Any, Final

from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, KIB
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true, number_field
from bulletin.core.operations.table import Query, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, list_of, object_of, of_type, string, to_fields

LISTENERS_MAX: Final = 5000
"""The maximum number of listeners in one request."""

PRESENT_MAX: Final = 250
"""The maximum number of listeners that one request announces as online. Each costs a publication."""

ONLINE_MAX: Final = LISTENERS_MAX
"""The maximum number of users that a reply lists as online."""

ONLINE_SECONDS_MAX: Final = 60
"""An announcement counts for this long."""

FOLLOWED_MAX: Final = 200
"""The maximum number of channels whose new posts a request for unpublished changes can ask for."""

NAME_PREFIX: Final = "@"
"""Marks a listener who has a name instead of a token."""

_LINES: Final = validation.Text(768 * KIB, forbidden=re.compile(r"[\x00-\x09\x0b-\x1f]"))


class LinesField(Field):
    """A list that is sent as the lines of one text.

    As an array, a long list would exceed the limit on the number of values in a request.
    """

    def __init__(self, names: str, lines_max: int) -> None:
        super().__init__(names, self._split, (), pack="\n".join)
        self._lines_max: Final = lines_max

    def _split(self, raw: object, field: str) -> tuple[str, ...]:
        lines = tuple(_LINES(raw, field).split("\n"))
        if len(lines) > self._lines_max:
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return lines


def _users(raw: object, field: str) -> tuple[str | None, ...]:
    users = of_type(list, raw, field)
    if not set(map(type, users)) <= {str, type(None)}:
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return tuple(users)


def _positions(raw: object, field: str) -> tuple[int, ...]:
    positions = of_type(list, raw, field)
    if not set(map(type, positions)) <= {int}:
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    if positions and not 0 <= min(positions) <= max(positions) < LISTENERS_MAX:
        raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
    return tuple(positions)


@value
class Delivery:
    """Events, and who may see them.

    :param to: the positions of listeners in the request, or None for all who are admitted.
    """

    events: Annotated[
        tuple[dict[str, Any], ...], Field("events", list_of(lambda raw, name: of_type(dict, raw, name)))
    ]
    to: Annotated[tuple[int, ...] | None, Field("to", _positions, None)] = None


@value
class Changes(Reply):
    """The changes between the request's cursor and the reply's.

    :param cursor: empty if no listener is admitted.
    :param users: for each listener, its user, which may be empty; or None if it is refused.
    :param is_complete: false if the request had no cursor, or its changes are no longer known. There are no events then.
    :param online: the users for whom the request's ``online`` has asked.
    :param guests: the positions of the listeners who are guests. They must not be told who is online.
    :param cursor_clock: for a request with ``listeners`` or ``unpublished``, the board's Lamport clock at the cursor.
    """

    cursor: Annotated[str, Field("cursor", string, "", always=True)]
    users: Annotated[tuple[str | None, ...], Field("users", _users)]
    is_complete: Annotated[bool, Field("completo complete", FLAG)]
    deliveries: Annotated[
        tuple[Delivery, ...],
        Field("deliveries", list_of(object_of(Delivery)), pack=lambda items: list(map(to_fields, items))),
    ]
    online: Annotated[tuple[str, ...], Field("online", list_of(string), (), pack=list)] = ()
    guests: Annotated[tuple[int, ...], Field("guests", _positions, ())] = ()
    cursor_clock: Annotated[int | None, Field("cursor_clock", Integer(0, CLOCK_MAX), None)] = None

    @property
    def has_member(self) -> bool:
        """Whether a listener may know who is online."""
        return sum(map(bool, self.users)) > len(self.guests)


@operation("mudancas", "changes", budget=budgets.PAGE)
@value
class ListChanges(Query[Changes]):
    """A request for what has changed after a cursor; with ``only_read``, only read positions.

    :param listeners: tokens, or names after :data:`NAME_PREFIX`. Without them, the requesting user is the only listener.
    :param present: how many of the first listeners are announced as online.
    :param only_read: whether only ``read`` events are wanted, so that no post has to be read.
    :param reaction_counts: whether ``reactions`` events have the counts, which keep a summary of reactions exact.
    :param caches_people: whether the listeners look people up on demand, instead of holding the whole list.
    :param attention: whether the listeners are told which posts are for them, and which notify.
    :param unpublished: whether to return only the changes for which a wake-up was published instead. A
        channel with new posts then gets a ``stale`` event in place of those posts.
    :param followed: with ``unpublished``, the channels whose new posts are wanted all the same, one on each line.
    :param online: asks who was announced as online in this many seconds, without a publication.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    cursor: Annotated[str, Field("cursor", validation.name, "")] = ""
    listeners: Annotated[tuple[str, ...], LinesField("ouvintes listeners", LISTENERS_MAX)] = ()
    present: Annotated[int, number_field("presentes present", 0, PRESENT_MAX, 0)] = 0
    only_read: Annotated[bool, Field("so_lido only_read", is_true, default=False)] = False
    reaction_counts: Annotated[bool, Field("contagens_reacoes reaction_counts", is_true, default=False)] = (
        False
    )
    caches_people: Annotated[bool, Field("cache_pessoas caches_people", is_true, default=False)] = False
    attention: Annotated[bool, Field("atencao attention", is_true, default=False)] = False
    unpublished: Annotated[bool, Field("nao_publicadas unpublished", is_true, default=False)] = False
    followed: Annotated[tuple[str, ...], LinesField("followed", FOLLOWED_MAX)] = ()
    online: Annotated[int, number_field("online", 0, ONLINE_SECONDS_MAX, 0)] = 0

    def is_free_without_login(self) -> bool:
        return bool(self.listeners)  # a web role's poll for all its pages
