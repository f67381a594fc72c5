"""Chooses the channel that a chat opens when it has no earlier session to resume."""

from collections.abc import Container

from bulletin.core.operations.replies import ChannelNames


def obvious_channel(listed: ChannelNames, groups: Container[str]) -> str | None:
    """Return the user's only channel, or else the only one that has posts, or else None.

    Archived channels and group conversations don't count.
    """
    if listed.more:
        return None
    channels = [name for name in listed.names if name not in listed.archived and name not in groups]
    if len(channels) > 1:
        last_seqs = dict(zip(listed.names, listed.seqs, strict=False))
        channels = [name for name in channels if last_seqs.get(name) != 0]
    return channels[0] if len(channels) == 1 else None
