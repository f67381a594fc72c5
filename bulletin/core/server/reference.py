"""Moved."""

from bulletin.core.server.bootstrap import NAME_TAKEN, Formation  # noqa: F401 - MOVED
from bulletin.core.server.clock_sync import Timekeeping  # noqa: F401 - MOVED
from bulletin.core.server.identity import identity_refusal  # noqa: F401 - MOVED
