"""Usage errors, and helpers for their messages."""

from twisted.python import usage

from bulletin import invocation
from bulletin.i18n import UserError


class UsageError(UserError):
    """An option or argument is invalid. The message is one sentence without a final full stop."""


def as_sentence(text: str) -> str:
    """Capitalize a message and add a full stop, unless it ends with a question mark or a command to copy."""
    is_terminated = text.endswith("?") or invocation.ends_with_command(text)
    return text[:1].upper() + text[1:] + ("" if is_terminated else ".")


class CommandLineError(usage.UsageError):
    """Carries the complete, translated message of a `UsageError` when the parser must not exit the process."""


def write_execute_error_message(option: str, unit: str) -> str:
    """Return the error message for a `MemoryError` from pyOpenSSL.

    pyOpenSSL generates code at run time, which systemd's ``MemoryDenyWriteExecute`` forbids.
    """
    advice = (
        f"With systemd, run 'sudo systemctl edit {unit}', and add MemoryDenyWriteExecute=no below [Service]"
    )
    return f"{option} needs writable and executable memory, which this system forbids. {advice}"
