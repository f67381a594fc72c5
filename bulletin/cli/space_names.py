"""Names a space's channels as ``SPACE/TITLE``, and resolves such paths to the channels' own names."""

import re
from collections.abc import Iterator, Mapping
from typing import Any, Final, NamedTuple
from unicodedata import normalize

import attrs

from bulletin.client import api
from bulletin.client.api import Board
from bulletin.client.directory import if_supported
from bulletin.client.suggestions import closest_match
from bulletin.core.board.settings import ADMINISTRATOR, SPACE, SPACE_TITLE, TITLE
from bulletin.core.errors import N_
from bulletin.core.wire.operations import ReadLevel
from bulletin.core.wire.replies import ChannelNames
from bulletin.core.wire.requests import ListChannels
from bulletin.core.wire.space_replies import Space
from bulletin.i18n import UserError

SUGGESTIONS_MAX: Final = 5


def folded(name: str) -> str:
    """Return a name without case, accents and extra blanks. Punctuation stays: 1.12 is not 11.2."""
    return re.sub("[\u0300-\u036f]| (?=/)|(?<=/) ", "", normalize("NFD", " ".join(name.casefold().split())))


class SpaceChannel(NamedTuple):
    """A channel's space, the title or else the name of that space, and its own title."""

    space: str
    space_label: str
    title: str

    @property
    def path(self) -> str:
        return f"{self.space_label}/{self.title}"


def title_with_space(channel: str, settings: Mapping[str, Any]) -> str:
    """Return a channel's path, given its settings. Outside a space, return its title, which may be empty."""
    space, title = settings.get(SPACE), settings.get(TITLE) or ""
    return SpaceChannel(space, settings.get(SPACE_TITLE) or space, title or channel).path if space else title


@attrs.define
class SpaceNames:
    """The channels of the user's spaces by name, and the names of all channels that the user may read."""

    channels: dict[str, SpaceChannel] = attrs.Factory(dict)
    readable: list[str] = attrs.Factory(list)

    def add(self, space: Space) -> None:
        for channel, title in zip(space.channels, space.titles, strict=False):
            self.channels[channel] = SpaceChannel(space.name, space.title or space.name, title)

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
        found = list(self._with_path(wanted))
        others = [name for name in self.readable if found and name not in found and folded(name) == wanted]
        if len(found + others) > 1:
            message = N_(
                "{channel} can mean several channels: {names}. Use one of these names, with --exact."
            )
            raise UserError(message, channel=typed, names=", ".join(found + others))
        return next(iter(found), None)

    def suggest(self, typed: str) -> str | None:
        """Return the path that resembles a mistyped one, or the latest paths that end in a typed title."""
        if "/" in typed:
            return closest_match(typed, map(self.label, self.channels))
        return ", ".join(map(self.label, self.titled(typed)[-SUGGESTIONS_MAX:])) or None

    def _with_path(self, wanted: str) -> Iterator[str]:
        for name, each in self.channels.items():
            if wanted in (folded(each.path), folded(f"{each.space}/{each.title}")):
                yield name


async def fetch_space_names(board: Board, *paths: str, local: bool = False) -> SpaceNames:
    """Load the user's own spaces. An administrator also gets any other that one of ``paths`` begins with."""
    names, level = SpaceNames(), ReadLevel.LOCAL if local else ReadLevel.LINEARIZABLE
    while len(names.readable) < api.LISTED_CHANNELS_MAX:  # A broker might always report more.
        after = names.readable[-1] if names.readable else None
        page = await board.ask(ListChannels(level, after, mine=True), ChannelNames)
        names.readable += page.names
        for channel, space in page.spaces.items():
            label = page.space_titles.get(space, space)
            names.channels[channel] = SpaceChannel(space, label, page.titles.get(channel, channel))
        if not (page.more and page.names):
            break
    unresolved = [folded(path.removeprefix("#")) for path in paths if "/" in path and not names.resolve(path)]
    if unresolved and not local and (await board.settings(mine=True))[ADMINISTRATOR]:
        for each in await if_supported(board.spaces(everything=True)) or ():
            prefixes = f"{folded(each.name)}/", f"{folded(each.title or each.name)}/"
            if any(path.startswith(prefixes) for path in unresolved):
                names.add(each)
    return names
