"""Finds the name of this machine's time zone."""

import logging
from zoneinfo import ZoneInfo

from bulletin.core.notifications.quiet_hours import find_zone

# Without a handler, its remarks about stale files in /etc would appear in a command's output.
logging.getLogger("tzlocal").addHandler(logging.NullHandler())


def local_zone() -> str:
    """Return the name of this machine's time zone, or an empty string if it has no IANA name."""
    import tzlocal  # noqa: PLC0415 - few commands need it

    try:
        name = find_zone(tzlocal.get_localzone_name() or "") or ""
        if name:  # tzlocal ignores a TZ that is a rule instead of a name, but the clock obeys it
            tzlocal.assert_tz_offset(ZoneInfo(name))  # type: ignore[no-untyped-call]
    except LookupError, OSError, ValueError:  # The system's settings are unreadable, or they conflict.
        return ""
    return name
