"""``clocks``: a table of the servers' physical clocks, as the reference measures them."""

import shutil
from collections.abc import Iterable
from datetime import tzinfo
from typing import Any, Final

import wcwidth
from twisted.internet.defer import Deferred, TimeoutError as NothingCame

from bulletin.cli.foreground import Client
from bulletin.cli.output import Show, moment
from bulletin.cli.parser import DONE, NO_ANSWER
from bulletin.client.cluster_status import Reference
from bulletin.core.clocks import Standing, State
from bulletin.core.wire.fields import sent
from bulletin.core.wire.reference import ClockRow, ClocksReply, ClocksRequest
from bulletin.language import N_, Language
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import Mistake
from bulletin.transport.endpoints import REFERENCE_PORTS_ON, beside

REFRESH_SECONDS: Final = 1.0

_STATES: Final = {
    State.NEVER: N_("not set yet"),
    State.IN_STEP: N_("synchronized"),
    State.FREE: N_("no reference"),
}
_STANDINGS: Final = {
    Standing.COUNTED: N_("used"),
    Standing.OUTLIER: N_("outlier"),
    Standing.SLOW: N_("too slow"),
    Standing.SILENT: N_("no answer"),
}
_HEADINGS: Final = (
    N_("clock"),
    N_("state"),
    N_("latest round"),
    N_("offset, ms"),
    N_("± ms"),
    N_("max error, ms"),
    N_("to correct, ms"),
    N_("round trip, ms"),
    N_("age, s"),
)
WORDS: Final = 3
"""The first columns, which have words and are always shown."""
GAP: Final = "  "


async def clocks(client: Client, reference: str | None, *, once: bool, watch: bool, **_: Any) -> int:
    """Show how exact the servers' clocks are, once or every second."""
    if once and watch:
        raise Mistake(N_("use either --once or --watch, not both"))
    client.stay()
    show, timeout = client.show, client.options["timeout"]
    endpoint = reference or beside(client.options["broker"][0], REFERENCE_PORTS_ON, "--reference")
    again = watch or (show.console.out.isatty() and not once and not show.json)
    answer: Deferred[ClocksReply] = Deferred()

    def heard(body: object) -> None:
        if isinstance(body, ClocksReply) and not answer.called:
            answer.callback(body)

    connection = Reference(client, endpoint, client.link.clock, heard, 1)
    latest, heard_at = None, client.now().monotonic
    drawn = 0
    while latest is not None or client.now().monotonic - heard_at < timeout:
        connection.ask(ClocksRequest())
        try:
            latest = await answer.addTimeout(min(REFRESH_SECONDS, timeout), client.reactor)
            heard_at, silent = client.now().monotonic, 0.0
        except NothingCame:
            silent = client.now().monotonic - heard_at
        if latest is not None and (not silent or silent >= 2 * REFRESH_SECONDS):
            drawn = _draw(show, latest, silent, drawn)
            if not again:
                return DONE
        if not silent:
            await client.link.pause(REFRESH_SECONDS)
        answer = Deferred()
    sentence = N_("The reference did not answer within {seconds:g} s ({endpoint}).")
    show.notice(sentence, seconds=timeout, endpoint=endpoint)
    if connection.locked_out:
        show.notice(N_("It needs the board's key file: --keys FILE"))
    else:
        show.notice(
            N_("Check that it is running. Its address is on the screen of the board: --reference ADDRESS")
        )
    return NO_ANSWER


def _draw(show: Show, reply: ClocksReply, silent: float, drawn: int) -> int:
    """Show a table, or an object for each clock to a program.

    On a terminal, each table replaces the last one: the cursor goes up, and the lines below it are cleared.  So an interruption
    leaves nothing to restore.

    :param silent: how many seconds ago this was.
    :param drawn: lines of the last table.
    :returns: lines of this one.
    """
    if show.json:
        for row in reply.clocks if not silent else ():
            show.record(time=reply.time, rodadas=reply.rounds, **sent(row))
        return 0
    terminal = show.console.out.isatty()
    width = shutil.get_terminal_size().columns - 1 if terminal else None
    lines = list(table_of(reply, show.language, show.zone, width))
    if silent:
        sentence = N_("The reference has not answered for {seconds:.0f} s. These are its last values:")
        lines[0] = show.language.say(sentence, seconds=silent)
    if width is not None:
        lines = [wcwidth.clip(line, 0, width) for line in lines]
    before = f"\x1b[{drawn}F\x1b[J" if terminal else "\n"
    show.line((before if drawn else "") + "\n".join(lines))
    return len(lines)


def table_of(
    reply: ClocksReply, language: Language, zone: tzinfo | None = None, width: int | None = None
) -> Iterable[str]:
    """The lines: the board's time, headings, and one for each clock.

    :param width: cells of a line; columns of numbers that do not fit are left out whole, since half a number is another one.
    """
    yield language.count(
        "The board's time is {time}, after {number} round.",
        "The board's time is {time}, after {number} rounds.",
        reply.rounds,
        time=moment(reply.time, zone),
    )
    rows = [tuple(map(language.say, _HEADINGS)), *(_cells(row, language) for row in reply.clocks)]
    columns = []
    for number, cells in enumerate(zip(*rows, strict=True)):
        wide = max(map(wcwidth.wcswidth, cells))
        columns.append([(wcwidth.ljust if number < WORDS else wcwidth.rjust)(cell, wide) for cell in cells])
    while (
        width is not None
        and len(columns) > WORDS
        and wcwidth.wcswidth(GAP.join(column[0] for column in columns)) > width
    ):
        columns.pop()
    for line in zip(*columns, strict=True):
        yield GAP.join(line).rstrip()


def _cells(row: ClockRow, language: Language) -> tuple[str, ...]:
    return (
        harmless(row.name),
        language.say(_STATES[row.state]),
        "" if row.standing is None else language.say(_STANDINGS[row.standing]),
        _number(row.offset, "+.3f", 1000),
        _number(row.error, ".3f", 1000),
        _number(row.bound, ".3f", 1000),
        _number(row.left, "+.3f", 1000),
        _number(row.trip, ".3f", 1000),
        _number(row.age, ".1f"),
    )


def _number(value: float | None, form: str, factor: int = 1) -> str:
    return "-" if value is None else format(factor * value, form)
