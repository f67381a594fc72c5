"""The result of applying a command: the answer, the rows to write, and the post to publish."""

from bulletin.core.board.model import Post
from bulletin.core.board.rows import Row
from bulletin.core.value_class import value


@value
class Answer:
    """The answer to an operation. A retry with the same id gets the same answer.

    :param code: the refusal's code (``canal_inexistente``, …), or empty on success.
    :param id: the operation's id, as it appears in replies and publications.
    :param flag: with ``number``, the packed result. Read it with a class of `bulletin.core.board.results`.
    :param chain: the stream's chain hash after the post (32 bytes), or empty.
    :param clock: the Lamport clock assigned to the command.
    :param reason: the wire name of the refusal's `Reason`, or empty. The digest doesn't cover it.
    """

    code: str
    field: str
    id: str
    flag: bool
    number: int
    index: int
    term: int
    chain: bytes
    clock: int
    reason: str = ""


@value
class Outcome:
    """The result of applying one command.

    :param position: the command's position in the log.
    :param answer: the answer for the client.
    :param duplicate: whether the command was a retry. If so, ``answer`` is the original answer and nothing
        changed.
    :param rows: the rows to write, in order.
    :param post: the new post to publish, or None.
    """

    position: int
    answer: Answer
    duplicate: bool
    rows: tuple[Row, ...]
    post: Post | None
