"""Moved."""

from bulletin.core.server.interfaces import Reach  # noqa: F401 - MOVED
from bulletin.core.server.notices import Notices  # noqa: F401 - MOVED
