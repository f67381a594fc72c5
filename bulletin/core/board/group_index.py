"""An index of the group conversations, so that no write has to visit all of them."""

from collections import defaultdict
from typing import Final


class GroupIndex:
    """Counts the group conversations. Settings may arrive in any order, as they do at startup."""

    def __init__(self) -> None:
        self.undeleted: Final[set[str]] = set()
        self.orphaned: Final[set[str]] = set()
        """The groups whose creator was removed from the board.

        They count towards no limit: administrators can't delete them, and need a way to undo a flood.
        """
        self._by_creator: Final[defaultdict[str, set[str]]] = defaultdict(set)

    def created_by(self, user: str) -> list[str]:
        return sorted(self._by_creator.get(user, ()))

    def put_group(self, name: str, *, exists: bool) -> None:
        (self.undeleted.add if exists else self.undeleted.discard)(name)

    def put_creator(self, group: str, old: str | None, new: str | None, *, is_removed: bool) -> None:
        if old is not None:
            self._by_creator[old].discard(group)
        if new is not None:
            self._by_creator[new].add(group)
        (self.orphaned.add if is_removed else self.orphaned.discard)(group)

    def put_removal(self, user: str, *, is_removed: bool) -> None:
        (self.orphaned.update if is_removed else self.orphaned.difference_update)(self.created_by(user))
