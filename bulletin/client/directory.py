"""The coroutines of `Board` that find people without listing the whole board."""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Final

from bulletin.client.arguments import wrong_type
from bulletin.client.community import CommunityOperations
from bulletin.client.connection import Refused
from bulletin.client.suggestions import closest_match
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import USERS_MAX
from bulletin.core.operations.directory import (
    CLASS_LIST_BYTES_MAX,
    FOUND_DEFAULT,
    FOUND_MAX,
    ClassListEntry,
    ClassListRead,
    FindPeople,
    ListPartners,
    PeopleFound,
    ReadClassList,
)
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.table import ReadLevel

_LEVEL: Final = ReadLevel.LINEARIZABLE


async def closest_user(name: str, find: Callable[[FindPeople], Awaitable[PeopleFound]]) -> str | None:
    """Return the user name that is most similar to a mistyped one, among those nearby or beginning alike."""
    query = partial(FindPeople, ReadLevel.LOCAL, limit=FOUND_MAX)
    near = await find(query(near=True))
    alike = (await find(query(matching=name[: max(1, len(name) // 2)]))).people if near.more else ()
    return closest_match(name, (person.name for person in (*near.people, *alike)))


class DirectoryOperations(CommunityOperations):
    """A base class of `bulletin.client.Board`."""

    async def _find(self, query: FindPeople) -> PeopleFound:
        return await self.ask(query)

    async def _closest_user(self, name: str) -> str | None:
        return await closest_user(name, self._find)

    async def find_people(self, text: str, *, channel: str = "", limit: int = FOUND_DEFAULT) -> list[Person]:
        """Return the people in whose names each word of a text begins a word, the best match first.

        Case and accents are ignored, and removed users are left out. 小明 also finds 王小明.

        :param channel: puts the members of this channel first.
        :param limit: at most 500.
        """
        query = FindPeople(_LEVEL, self.user, matching=text, channel=channel, limit=limit)
        return list((await self._find(query)).people)

    async def people_named(self, *names: str) -> dict[str, Person]:
        """Return the people with exactly these user names, by name. Names that nobody has are left out."""
        people: list[Person] = []
        for start in range(0, len(names), FOUND_MAX):
            query = FindPeople(_LEVEL, self.user, names[start : start + FOUND_MAX])
            people += (await self._find(query)).people
        wanted = set(names)
        return {person.name: person for person in people if person.name in wanted}

    async def people_called(self, name: str) -> list[Person]:
        """Return the people with this whole user name or display name, ignoring case and accents."""
        if not name:
            return []
        return list((await self._find(FindPeople(_LEVEL, self.user, called=name))).people)

    async def read_class_list(
        self, text: str, *, adding: bool = False, name_columns: Sequence[str] = ()
    ) -> list[ClassListEntry]:
        """Return whom each entry of a class list may mean. It holds names, or a person in each row.

        Pass ``adding=True`` if these people will get access. That omits guardians, ended enrolments, and
        the rows that an unknown word may set apart.

        :param name_columns: the headings of the columns that hold the name, if they are not known ones.
        :raises Refused: the list has more than 5,000 people, or 768 KiB.
        """
        return list((await self.preview_class_list(text, adding=adding, name_columns=name_columns)).entries)

    async def preview_class_list(
        self,
        text: str,
        *,
        adding: bool = False,
        name_columns: Sequence[str] = (),
        group_columns: Sequence[str] = (),
    ) -> ClassListRead:
        """Like `read_class_list`, but also return the columns used, the rows left out, and their groups.

        :param group_columns: the headings whose groups to return, even if there is only one.
        """
        if not isinstance(text, str):
            raise wrong_type("the list as a str, with a person in each line", text)
        for parameter, headings in ("name_columns", name_columns), ("group_columns", group_columns):
            if isinstance(headings, str):
                raise wrong_type(f"{parameter} as a list of headings", headings)
        if len(text.encode(errors="replace")) > CLASS_LIST_BYTES_MAX:
            raise Refused(Refusal(Code.INVALID_FIELD, "texto", Reason.LIST_TOO_LONG))
        if not text.strip():
            return ClassListRead((), ())
        return await self.ask(
            ReadClassList(_LEVEL, self.user, text, adding, tuple(name_columns), tuple(group_columns))
        )

    async def partners(self) -> list[str]:
        """Return the users with whom this user has exchanged private messages, sorted."""
        partners: list[str] = []
        while len(partners) < USERS_MAX:  # bounded, in case a broker always reports more
            query = ListPartners(_LEVEL, self.user, partners[-1] if partners else "")
            page = await self.ask(query)
            partners += page.partners
            if not (page.more and page.partners):
                break
        return partners
