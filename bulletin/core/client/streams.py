"""The identifier of a stream that a client follows."""

import attrs

from bulletin.core.board.model import StreamKind


@attrs.frozen
class Stream:
    """A channel or an inbox.

    :param kind: whether it is a channel or an inbox.
    :param name: the name of the channel, or of the inbox's owner.
    """

    kind: StreamKind
    name: str
