"""The queries that find people without listing the whole board, and their results."""

from operator import attrgetter
from typing import Annotated, Final, Self

import attrs

from bulletin.core.board.setting_values import StoredProfile
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX, KIB
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import Person, objects_field
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true, number_field
from bulletin.core.operations.table import Query, Tariff, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, Real, list_of, string

FOUND_DEFAULT: Final = 20
FOUND_MAX: Final = 500
TYPED_LENGTH_MAX: Final = 200
HEADINGS_MAX: Final = 100
CLASS_LIST_BYTES_MAX: Final = 768 * KIB

_NAMES: Final = list_of(validation.name)
_COUNT: Final = Integer(0, CLOCK_MAX)
_person_values: Final = attrgetter(*attrs.fields_dict(Person))


def _text(raw: object, field: str) -> str:
    """Accept any text, since it is only looked up. Invalid UTF-8 is replaced, so a reply can quote it."""
    return string(raw, field).encode(errors="replace").decode()


def _typed(raw: object, field: str) -> str:
    return _text(raw, field)[:TYPED_LENGTH_MAX]


@value
class Profile(Person):
    """A user. Fields that are false or empty are omitted.

    :param about: this and the following fields are what the user has chosen to show with ``set_profile``.
    """

    name: Annotated[str, Field("name", validation.name)]
    display_name: Annotated[str, Field("display_name", validation.name, "")]
    has_password: Annotated[bool, Field("has_password", FLAG, default=False)]
    is_administrator: Annotated[bool, Field("administrator", FLAG, default=False)]
    is_removed: Annotated[bool, Field("removed", FLAG, default=False)]
    muted_until: Annotated[float, Field("muted_until", Real(-1e18, 1e18), 0.0)]
    owner: Annotated[str, Field("owner", validation.name, "")] = ""
    may_invite: Annotated[bool, Field("may_invite", FLAG, default=False)] = False
    is_guest: Annotated[bool, Field("guest", FLAG, default=False)] = False
    guest_until: Annotated[float, Field("guest_until", Real(-1e18, 1e18), 0.0)] = 0.0
    about: Annotated[str, Field("about", string, "")] = ""
    time_zone: Annotated[str, Field("time_zone", string, "")] = ""
    away_until: Annotated[float, Field("away_until", Real(-1e18, 1e18), 0.0)] = 0.0
    away_note: Annotated[str, Field("away_note", string, "")] = ""
    photo: Annotated[str, Field("photo", string, "")] = ""

    @classmethod
    def of(cls, person: Person, profile: StoredProfile) -> Self:
        return cls(*_person_values(person), **profile._asdict())


@value
class PeopleFound(Reply):
    """The people whom a query selects, the best match first.

    :param more: whether the limit left somebody out. With ``near``, false means that this is everybody.
    :param outsiders: those of them who can't read the channel.
    :param total: with ``manage``, the number of people on the board, including the ``removed`` ones.
    """

    people: Annotated[tuple[Profile, ...], objects_field("people", Profile)]
    more: Annotated[bool, Field("more", FLAG)] = False
    outsiders: Annotated[tuple[str, ...], Field("outsiders", _NAMES, ())] = ()
    total: Annotated[int | None, Field("total", _COUNT, None)] = None
    removed: Annotated[int | None, Field("removed", _COUNT, None)] = None
    without_password: Annotated[int | None, Field("without_password", _COUNT, None)] = None


@operation("buscar pessoas", "find_people", budget=budgets.NAMES)
@value
class FindPeople(Query[PeopleFound]):
    """A request for the people whom ``names``, ``mentioned_in``, ``near``, ``called`` or ``matching`` selects.

    :param names: exact user names. Those that the reply omits don't exist.
    :param mentioned_in: a text with mentions.
    :param near: selects the administrators, and those who share a conversation with the user.
    :param called: a whole name or display name, ignoring case and accents.
    :param matching: each of its words must begin a word of the name or display name.
    :param channel: puts this channel's members first.
    :param manage: includes removed users and the board's totals, and puts administrators first.
    :param reachable: limits ``matching`` to those to whom the contact rule lets the user write privately.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    names: Annotated[tuple[str, ...] | None, Field("nomes names", list_of(_typed), None)] = None
    mentioned_in: Annotated[str, Field("mencionados_em mentioned_in", validation.message, "")] = ""
    near: Annotated[bool, Field("proximos near", is_true, default=False)] = False
    called: Annotated[str, Field("chamados called", _typed, "")] = ""
    matching: Annotated[str, Field("busca matching", _typed, "")] = ""
    channel: Annotated[str, Field("canal channel", validation.name, "")] = ""
    manage: Annotated[bool, Field("gerenciar manage", is_true, default=False)] = False
    limit: Annotated[int, number_field("limite limit", 1, FOUND_MAX, FOUND_DEFAULT)] = FOUND_DEFAULT
    reachable: Annotated[bool, Field("alcancaveis reachable", is_true, default=False)] = False


@value
class ClassListEntry:
    """One person of a class list.

    :param users: whom the entry may mean. It chooses somebody only if there is exactly one.
    :param partial: whether it means nobody for certain, but its words occur in somebody's name.
    :param status: the status, group or end date because of which it gives no access, or empty.
    :param groups: the positions of its groups in the reply's ``groups``.
    :param role: ``owner`` or ``moderator``, if the row calls the person a teacher or an assistant.
    """

    entry: Annotated[str, Field("entry", string, "", always=True)]
    users: Annotated[tuple[str, ...], Field("users", _NAMES)]
    partial: Annotated[bool, Field("partial", FLAG, default=False)] = False
    status: Annotated[str, Field("status", string, "")] = ""
    groups: Annotated[tuple[int, ...], Field("groups", list_of(_COUNT), ())] = ()
    role: Annotated[str, Field("role", string, "")] = ""


@value
class ClassListGroup:
    """The rows of a table that have one value under a heading.

    :param value: ``...`` stands for all the cells that hardly repeat, such as dates.
    :param rows: their number, without those that a status or an end date leaves out.
    :param chosen: whether known words say that they belong to the class.
    :param unknown: whether only the user can say that.
    """

    heading: Annotated[str, Field("heading", string)]
    value: Annotated[str, Field("value", string, "", always=True)]
    rows: Annotated[int, Field("rows", _COUNT)]
    chosen: Annotated[bool, Field("chosen", FLAG)]
    unknown: Annotated[bool, Field("unknown", FLAG, default=False)] = False


@value
class ClassListColumn:
    """A column that may hold the name, or a part of it.

    :param example: its first cell.
    :param likely: whether its cells look like names.
    """

    heading: Annotated[str, Field("heading", string)]
    example: Annotated[str, Field("example", string)]
    likely: Annotated[bool, Field("likely", FLAG, default=False)] = False


@value
class ClassListRead(Reply):
    """The entries of a class list, and the people whom they name.

    :param used: the headings of a table's columns that were read.
    :param guessed: the headings of those that were read as a status only because of their cells.
    :param ignored: the other headings.
    :param left_out: the rows that give no access. They are not among the ``entries``.
    :param groups: the groups among which a user may choose. With ``adding``, a row is ``left_out`` unless all
        its groups are chosen.
    :param name_columns: empty, unless the user must say which of these columns hold the name.
    """

    entries: Annotated[tuple[ClassListEntry, ...], objects_field("entries", ClassListEntry)]
    people: Annotated[tuple[Profile, ...], objects_field("people", Profile)]
    used: Annotated[tuple[str, ...], Field("used", list_of(string), ())] = ()
    guessed: Annotated[tuple[str, ...], Field("guessed", list_of(string), ())] = ()
    ignored: Annotated[tuple[str, ...], Field("ignored", list_of(string), ())] = ()
    left_out: Annotated[
        tuple[ClassListEntry, ...], objects_field("left_out", ClassListEntry, default=())
    ] = ()
    groups: Annotated[tuple[ClassListGroup, ...], objects_field("groups", ClassListGroup, default=())] = ()
    name_columns: Annotated[
        tuple[ClassListColumn, ...], objects_field("name_columns", ClassListColumn, default=())
    ] = ()


@operation("ler lista", "read_class_list", budget=budgets.NAMES, safe=False)
@value
class ReadClassList(Query[ClassListRead]):
    """A request for the people in a class list: names, or a table with a person in each row.

    :param adding: whether these people will get access. Only then do groups and end dates leave rows out.
    :param name_columns: the headings of the columns that hold the name, if a reply has asked for them.
    :param group_columns: the headings whose groups the reply must have, even if there is only one.
    """

    tariff = Tariff.RESENT

    user: Annotated[str, OPTIONAL_USER]
    text: Annotated[str, Field("texto text", _text)]
    adding: Annotated[bool, Field("adding", is_true, default=False)] = False
    name_columns: Annotated[tuple[str, ...], Field("name_columns", list_of(_typed, HEADINGS_MAX), ())] = ()
    group_columns: Annotated[tuple[str, ...], Field("group_columns", list_of(_typed, HEADINGS_MAX), ())] = ()


@value
class Partners(Reply):
    """One page of user names, in code point order."""

    partners: Annotated[tuple[str, ...], Field("partners", _NAMES)]
    more: Annotated[bool, Field("more", FLAG)] = False


@operation("listar conversas", "partners", budget=budgets.PAGE)
@value
class ListPartners(Query[Partners]):
    """A request for the users with whom the user has exchanged private messages, after the name ``after``."""

    user: Annotated[str, OPTIONAL_USER]
    after: Annotated[str, Field("desde since", validation.name, "")] = ""
