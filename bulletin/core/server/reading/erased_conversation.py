"""The read-only conversation ``(erased)``, which holds all that a user has written to erased people.

The messages stay in their receivers' inboxes, because the hash chain covers the name. Only replies mask it.
"""

from collections.abc import Container

import attrs

from bulletin.core.board.model import Post
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.server.request_steps import Request


def has_erased_conversation(board: StateMachine) -> bool:
    # An old board may have a user or a channel with that name.
    return bool(board.names.erased) and ERASED_NAME not in board.streams.by_name


def erased_receivers(board: StateMachine, request: Request, user: str) -> Container[str]:
    """Return the inboxes that make up a user's conversation. Only that user, with a token, gets any."""
    return board.names.erased if request.user == user and has_erased_conversation(board) else ()


def mask_receiver(board: StateMachine, post: Post) -> Post:
    """Return a private message to an erased user without that user's name, and any other post unchanged."""
    is_masked = post.stream in board.names.erased and has_erased_conversation(board)
    return attrs.evolve(post, stream=ERASED_NAME) if is_masked else post
