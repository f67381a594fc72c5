"""Temporary re-exports; delete this file with its last MOVED line."""

from bulletin.core.board.attachments import Stored, pieces_in, stream_of  # noqa: F401 - MOVED
from bulletin.core.board.settings_store import Settings  # noqa: F401 - MOVED
