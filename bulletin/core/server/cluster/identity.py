"""Checks at startup that a data directory belongs to the server that opens it."""

from bulletin.core.log.membership import Membership
from bulletin.core.store.interface import OpenedStore


def check_identity(opened: OpenedStore, name: str) -> str | None:
    """Return why a server must not start with this data directory, or None if it may.

    A directory belongs to one server. That server's name never changes, but its endpoint may.

    :param opened: the data found in the directory.
    """
    if opened.document is None or opened.board is None:
        return None
    membership = Membership.from_stored(opened.document, opened.board.applied_state().membership)
    own = membership.find(opened.member)
    if own is not None and own.name != name:
        return f"The data directory belongs to server {own.name!r}. Use that as --name, or choose another --data."
    return None
