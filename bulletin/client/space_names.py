"""Resolves a space's typed name or title, and the paths ``SPACE/TITLE`` that name its channels."""

import re
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple
from unicodedata import normalize

import attrs

from bulletin.client.spaces import SpaceOperations
from bulletin.client.suggestions import closest_match
from bulletin.client.trash import TrashOperations
from bulletin.core.board.settings import ADMINISTRATOR, SPACE, SPACE_TITLE, TITLE
from bulletin.core.board.text import validation
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Refusal
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.space_replies import Space, SpaceList
from bulletin.core.operations.spaces import SPACES_PER_PAGE, ListSpaces
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.trash import TrashedItem
from bulletin.i18n import UserError

SUGGESTIONS_MAX: Final = 5

LISTED_CHANNELS_MAX: Final = 1_000_000
"""Ends a listing that never would. With archived channels, a board can have far more than its limit."""


def folded(name: str) -> str:
    """Return a name without case, accents, extra blanks and invisible characters. 1.12 is still not 11.2."""
    visible = validation.visible_form(name)
    return re.sub("[\u0300-\u036f]| (?=/)|(?<=/) ", "", normalize("NFD", visible.casefold()))


def is_valid_name(text: str) -> bool:
    """Return whether the board accepts a text as a name. A path, for example, can be too long."""
    try:
        validation.name(text, "canal")
    except Refusal:
        return False
    return True


async def visible_spaces(board: SpaceOperations) -> list[Space]:
    """Return the user's spaces, or all spaces for an administrator."""
    return await board.spaces(everything=(await board.settings(mine=True))[ADMINISTRATOR])


async def unavailable_names(board: SpaceOperations, names: Iterable[str]) -> set[str]:
    """Return those names whose space is deleted, in the trash, or closed to the user.

    Such a name never means a similar space. Otherwise, repeating a deletion would delete that one too.
    """
    return {
        name for page in await _look_up(board, names, ReadLevel.LINEARIZABLE) for name in page.unavailable
    }


async def _look_up(board: SpaceOperations, names: Iterable[str], level: ReadLevel) -> list[SpaceList]:
    wanted = tuple(filter(is_valid_name, sorted(set(names))))
    return [
        await board.ask(ListSpaces(level, board.user, wanted[start : start + SPACES_PER_PAGE]))
        for start in range(0, len(wanted), SPACES_PER_PAGE)
    ]


async def find_space(board: SpaceOperations, typed: str, *, exact: bool = False) -> Space | None:
    """Return the space with this name. Failing that, return the only one with a similar name or title.

    :param exact: whether to skip the second step, which ignores case, accents and extra blanks.
    """
    found = await board.spaces([typed])
    if not (found or exact or await unavailable_names(board, [typed])):
        spaces = await visible_spaces(board)
        found = [each for each in spaces if folded(typed) in (folded(each.name), folded(each.title))]
    return found[0] if len(found) == 1 else None


class SpaceChannel(NamedTuple):
    """A channel's space, the title or else the name of that space, and its own title."""

    space: str
    space_label: str
    title: str

    @property
    def path(self) -> str:
        return f"{self.space_label}/{self.title}"

    @property
    def folded_paths(self) -> tuple[str, str]:
        return folded(self.path), folded(f"{self.space}/{self.title}")

    def typed_space(self, path: str) -> str:
        """Return the part of a typed path to this channel that names the space. Both may have slashes."""
        return normalize_name(path.removeprefix("#").rsplit("/", self.title.count("/") + 1)[0])


def title_with_space(channel: str, settings: Mapping[str, Any]) -> str:
    """Return a channel's path, given its settings. Outside a space, return its title, which may be empty."""
    space, title = settings.get(SPACE), settings.get(TITLE) or ""
    return SpaceChannel(space, settings.get(SPACE_TITLE) or space, title or channel).path if space else title


@attrs.define
class SpaceNames:
    """The channels of the user's spaces by name, and the names of all channels that the user may read."""

    channels: dict[str, SpaceChannel] = attrs.Factory(dict)
    readable: list[str] = attrs.Factory(list)
    titles: dict[str, str] = attrs.Factory(dict)
    """The titles of the readable channels that were renamed."""
    managed: set[str] = attrs.Factory(set)
    """The channels that are named like a typed path, and that an administrator may change but not read."""
    unavailable: set[str] = attrs.Factory(set)
    """The typed names of spaces that must not be corrected; see `unavailable_names`."""

    def add(self, space: Space) -> None:
        for channel, title in zip(space.channels, space.titles, strict=False):
            self.channels[channel] = SpaceChannel(space.name, space.title or space.name, title)

    def add_trashed(self, item: TrashedItem, paths: Container[str]) -> None:
        """Add a space's trashed channel if one of these folded paths means it."""
        label = self.channels[item.space].space_label if item.space in self.channels else item.space
        place = SpaceChannel(item.space, label, item.title or item.name)
        if item.space and any(each in paths for each in place.folded_paths):
            self.channels[item.name] = place

    def label(self, channel: str) -> str:
        """Return a channel's path if it is in a space, and otherwise its name."""
        return self.channels[channel].path if channel in self.channels else channel

    def titled(self, typed: str) -> list[str]:
        """Return the channels that have this title in any of the spaces."""
        wanted = folded(typed.removeprefix("#"))
        return [name for name, each in self.channels.items() if folded(each.title) == wanted]

    def resolve(self, typed: str, current: str | None = None) -> str | None:
        """Return the channel that a path means, or a title in the space of the ``current`` channel.

        :raises UserError: it is ambiguous. Guessing could send a private post to an imitation.
        """
        if here := self.channels.get(current or ""):
            for name in self.titled(typed):
                if self.channels[name].space == here.space:
                    return name
        wanted = folded(typed.removeprefix("#"))
        found = [
            name
            for name in self._with_path(wanted)
            if self.channels[name].typed_space(typed) not in self.unavailable
        ]
        named = (*self.readable, *self.managed) if found else ()
        others = [name for name in named if name not in found and folded(name) == wanted]
        if len(found + others) > 1:
            message = N_(
                "{channel} can mean several channels: {names}. Use one of these names, with --exact."
            )
            raise UserError(message, channel=typed, names=", ".join(found + others))
        return next((name for name in found if not self._names_another_space(typed, name)), None)

    def first_channel(self, typed: str) -> SpaceChannel | None:
        """Return the channel that a space's bare name or title means, if the space has other channels too."""
        for name, each in self.channels.items():
            is_similar = typed.casefold() in (each.space.casefold(), each.space_label.casefold())
            if name != each.space and is_similar and (typed == each.space or typed not in self.readable):
                return self.channels.get(each.space)
        return None

    def corrected_spaces(self, paths: Iterable[str]) -> Iterator[str]:
        """Yield the spaces' names, as typed, that these paths match only by ignoring case or accents."""
        for path in paths:
            for each in map(self.channels.__getitem__, self._with_path(folded(path.removeprefix("#")))):
                if (typed := each.typed_space(path)) not in (each.space, each.space_label):
                    yield typed

    def spellings(self, typed: str) -> set[str]:
        """Return the names under which another channel could pass for this path. Other names have none."""
        places = [self.channels[name] for name in self._with_path(folded(typed.removeprefix("#")))]
        paths = {path for each in places for path in (each.path, f"{each.space}/{each.title}")}
        return paths | {typed, normalize_name(typed.removeprefix("#"))} if paths else paths

    def suggest(self, typed: str) -> str | None:
        """Return the path that resembles a mistyped one, or the latest paths that end in a typed title."""
        if "/" in typed:
            return closest_match(typed, map(self.label, self.channels))
        return ", ".join(map(self.label, self.titled(typed)[-SUGGESTIONS_MAX:])) or None

    def _names_another_space(self, path: str, channel: str) -> bool:
        """Return whether a path has another space's exact name: ``Física/Lab`` is never ``Fisica/Lab``."""
        place = self.channels[channel]
        typed = place.typed_space(path)
        spaces = {each.space for each in self.channels.values() if typed in (each.space, each.space_label)}
        return bool(spaces) and place.space not in spaces

    def _with_path(self, wanted: str) -> Iterator[str]:
        for name, each in self.channels.items():
            if wanted in each.folded_paths:
                yield name


async def fetch_space_names(board: TrashOperations, *paths: str, local: bool = False) -> SpaceNames:
    """Load the user's own spaces. An administrator also gets any other that one of ``paths`` begins with.

    A path that means no channel of these spaces can mean one in the user's trash.
    """
    names, level = SpaceNames(), ReadLevel.LOCAL if local else ReadLevel.LINEARIZABLE
    while len(names.readable) < LISTED_CHANNELS_MAX:  # A broker might always report more.
        after = names.readable[-1] if names.readable else None
        page = await board.ask(ListChannels(level, after, mine=True))
        names.readable += page.names
        names.titles |= page.titles
        for channel, space in page.spaces.items():
            label = page.space_titles.get(space, space)
            names.channels[channel] = SpaceChannel(space, label, page.titles.get(channel, channel))
        if not (page.more and page.names):
            break
    await _add_other_spaces(board, names, paths, level)
    return names


async def resolve_path(board: TrashOperations, path: str, level: ReadLevel) -> str | None:
    """Return the channel that a path means, without listing the board's channels.

    :raises UserError: it is ambiguous.
    """
    names = SpaceNames()
    for space in await board.spaces(local=level is ReadLevel.LOCAL):
        names.add(space)
    await _add_other_spaces(board, names, [path], level)
    for name in filter(is_valid_name, sorted(names.spellings(path))):
        named = await board.ask(ListChannels(level, mine=True, which=name))
        names.readable += set(named.names).difference(names.readable, names.managed)
    return names.resolve(path)


async def _add_other_spaces(
    board: TrashOperations, names: SpaceNames, paths: Sequence[str], level: ReadLevel
) -> None:
    """Add what these paths may mean outside the user's own spaces."""
    if (typed := [path for path in paths if "/" in path]) and level is not ReadLevel.LOCAL:
        await _add_unlisted(board, names, typed)
    for listed in await _look_up(board, names.corrected_spaces(paths), level):
        names.unavailable.update(listed.unavailable)
        for each in listed.spaces:  # An administrator may have typed the exact name of somebody else's.
            names.add(each)


async def _add_unlisted(board: TrashOperations, names: SpaceNames, paths: list[str]) -> None:
    """Add the readings of these paths that the user can't read: trashed channels, and other people's."""
    unresolved = {folded(path.removeprefix("#")) for path in paths if not names.resolve(path)}
    for path in filter(is_valid_name, paths):
        named = await board.ask(ListChannels(ReadLevel.LINEARIZABLE, which=path))
        names.managed.update(set(named.names).difference(names.readable))
    if (unresolved or names.managed) and not (await board.settings(mine=True))[ADMINISTRATOR]:
        names.managed.clear()
    elif unresolved:
        for each in await board.spaces(everything=True):
            prefixes = f"{folded(each.name)}/", f"{folded(each.title or each.name)}/"
            if any(path.startswith(prefixes) for path in unresolved):
                names.add(each)
    if unresolved:
        for item in await board.trashed():
            names.add_trashed(item, unresolved)
