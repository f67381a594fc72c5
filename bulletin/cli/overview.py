"""The text of ``bulletin --help``."""

from bulletin import invocation
from bulletin.cli.catalogue import CLIENT_ENTRIES, CONNECT, ENTRIES, format_groups
from bulletin.i18n import N_, Language
from bulletin.runtime.help_text import wrap_paragraph
from bulletin.runtime.linux_only import LINUX_ONLY
from bulletin.system import SYSTEM


def overview(language: Language) -> str:
    """Return the commands that this system can run, and the first steps."""
    say = language.translate
    if SYSTEM.runs_servers:
        entries, note = list(ENTRIES.values()), []
        first_command = invocation.command(invocation.BOARD)
    else:
        entries, note = [CONNECT, *CLIENT_ENTRIES], wrap_paragraph(say(LINUX_ONLY))
        first_command = invocation.command(invocation.CLIENT, "connect", say(N_("ADDRESS")))
    words = say(N_("[options] COMMAND [options] [argument…]"))
    chat = invocation.command(invocation.CLIENT, "chat")
    lines = (
        say(N_("Usage: {words}"), words=f"{invocation.BULLETIN} {words}"),
        *format_groups(entries, lambda entry: entry.name, language),
        "",
        *note,
        say(N_("COMMAND --help explains a command's arguments and options.")),
        # The first steps come last, because the top of the list scrolls off the screen.
        say(N_("To begin, run: {command}"), command=first_command),
        say(N_("Then chat, in another terminal: {command}"), command=chat),
    )
    return "\n".join(lines)
