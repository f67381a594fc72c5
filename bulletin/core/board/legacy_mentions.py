"""The mentions of *legacy posts*: those that were written or last edited before revision 3, and store none.

They are resolved whenever they are read, always against the same names. The first command of revision 3 freezes those
names in the settings. That happens at one position of the log, so all servers agree, whenever each was upgraded. Until
then, the current names count. A migration couldn't do this, because servers stop for an upgrade at different
positions.
"""

from collections.abc import Iterable
from typing import Final

import attrs

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.settings import BANNED, DISPLAY_NAME, FROZEN_NAME, FROZEN_REMOVAL, FROZEN_STREAMS
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.mentions import find_legacy_mentions
from bulletin.core.board.text.names import NameIndex
from bulletin.core.value_class import value

NAME_SETTINGS: Final = (DISPLAY_NAME, BANNED, FROZEN_NAME, FROZEN_REMOVAL)
"""The settings that :func:`legacy_names` needs, besides ``FROZEN_STREAMS``."""


def freeze_names(board: BoardState) -> None:
    """Record who the users are, what their display names are, and which of them were removed."""
    settings = board.settings
    settings.set(FROZEN_STREAMS, "", "", len(board.streams.by_name))
    for user in sorted(settings.by_subject(DISPLAY_NAME)):
        settings.set(FROZEN_NAME, user, "", settings.get(DISPLAY_NAME, user))
    for user in sorted(settings.get_all(BANNED)):
        settings.set(FROZEN_REMOVAL, "", user, True)


def is_legacy_user(settings: BoardSettings, inbox: StreamHead) -> bool:
    """Return whether a user registered before the names were frozen."""
    frozen_streams = settings.get(FROZEN_STREAMS)
    return frozen_streams is None or inbox.number <= frozen_streams


@value
class LegacyNames:
    """The names that legacy posts can mention.

    :param people: each user with the display name, which may be empty.
    """

    people: tuple[tuple[str, str], ...]
    removed: tuple[str, ...]

    def index(self) -> NameIndex:
        index = NameIndex.of(dict(self.people))
        index.removed.update(self.removed)
        return index


def legacy_names(users: Iterable[str], settings: BoardSettings) -> LegacyNames:
    """Return the frozen names, or the current ones if none are frozen yet.

    :param users: those for whom :func:`is_legacy_user` holds.
    """
    is_frozen = settings.get(FROZEN_STREAMS) is not None
    display_name, removal = (FROZEN_NAME, FROZEN_REMOVAL) if is_frozen else (DISPLAY_NAME, BANNED)
    people = tuple((user, settings.get(display_name, user) or "") for user in users)
    return LegacyNames(people, tuple(sorted(settings.get_all(removal))))


def is_unresolved(post: Post) -> bool:
    """Return whether a post is a legacy post that may mention somebody."""
    return post.mentions is None and "@" in post.message and post.kind is StreamKind.CHANNEL


def with_legacy_mentions(post: Post, names: NameIndex) -> Post:
    """Return an unresolved post as if it had been stored with its mentions."""
    found = find_legacy_mentions(post.message, names)
    return attrs.evolve(post, mentions=found.stored, may_mention_all=post.may_mention_all and found.everyone)
