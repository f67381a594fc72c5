"""The ``clocks`` command, which shows the servers' physical clocks as the reference measures them."""

import shutil
import sys
from collections.abc import Iterable
from datetime import tzinfo
from typing import Final

import attrs
import wcwidth
from twisted.internet.defer import Deferred, TimeoutError as DeferredTimeoutError

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import Printer, format_time
from bulletin.cli.parser import EXIT_NO_ANSWER, EXIT_OK, command
from bulletin.client.cluster_status import ReferenceConnection
from bulletin.core.clocks import RoundResult, SyncState
from bulletin.core.durations import format_duration
from bulletin.core.errors import N_
from bulletin.core.wire.fields import to_fields
from bulletin.core.wire.reference import ClockRow, ClocksReply, ClocksRequest
from bulletin.i18n import Language
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.key_options import KEYS
from bulletin.runtime.option_types import FLAG, Option, endpoint
from bulletin.transport.curve import CurveKeys
from bulletin.transport.endpoints import REFERENCE_PORT_OFFSET, endpoint_at_offset, is_loopback

REFRESH_SECONDS: Final = 1.0

_STATES: Final = {
    SyncState.NEVER: N_("not set yet"),
    SyncState.IN_STEP: N_("synchronized"),
    SyncState.FREE: N_("not synchronized"),
}
_STANDINGS: Final = {
    RoundResult.COUNTED: N_("used"),
    RoundResult.OUTLIER: N_("outlier"),
    RoundResult.SLOW: N_("too slow"),
    RoundResult.SILENT: N_("no answer"),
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
TEXT_COLUMNS: Final = 3
"""The number of leading columns that hold text. They are left-aligned and never dropped."""
COLUMN_GAP: Final = "  "


def default_reference(client: CommandRunner) -> str:
    broker = client.options["broker"][0]
    if client.link.settings.uses_web:
        url = f"{broker}/cluster"
        raise UsageError(
            N_("this command needs the reference's own port. Add --reference, or open {url}"), url=url
        )
    return endpoint_at_offset(broker, REFERENCE_PORT_OFFSET, "--reference")


def local_keys(reference: str) -> CurveKeys | None:
    """Return the keys of the board that runs on this machine at this endpoint, if they can be found."""
    if sys.platform != "linux" or not is_loopback(reference):
        return None
    from bulletin.roles.supervisor.local_keys import find_local_keys  # noqa: PLC0415 - needs Linux

    return find_local_keys(reference)


@command(
    "clocks",
    N_(
        "Shows each server's clock offset from the board's time. In a terminal, the table refreshes "
        "every second. Press Ctrl-C to stop."
    ),
    options=(
        Option(
            "reference",
            endpoint(listen=False),
            N_("the address of the reference service; by default that of --broker, with 5 added to the port"),
            port=5560,
        ),
        attrs.evolve(
            KEYS,
            doc=N_(
                "the board's key file; by default that of your own services, or of the board that runs in "
                "this directory"
            ),
        ),
        Option("once", FLAG, N_("print the table once, even in a terminal"), excludes=("watch",)),
        Option("watch", FLAG, N_("refresh every second, even without a terminal")),
    ),
)
async def clocks(
    client: CommandRunner, reference: str | None, keys: CurveKeys | None, *, once: bool, watch: bool
) -> int:
    """Show the accuracy of the servers' clocks, once or every second."""
    client.run_until_interrupted()
    show, timeout = client.show, client.options["timeout"]
    endpoint = reference or default_reference(client)
    repeat = watch or (show.console.out.isatty() and not once and not show.json)
    answer: Deferred[ClocksReply] = Deferred()

    def on_reply(body: object) -> None:
        if isinstance(body, ClocksReply) and not answer.called:
            answer.callback(body)

    keys = keys or local_keys(endpoint)
    connection = ReferenceConnection(client, endpoint, client.link.clock, on_reply, 1, keys)
    latest, replied_at = None, client.now().monotonic
    lines_drawn = 0
    while latest is not None or client.now().monotonic - replied_at < timeout:
        connection.send(ClocksRequest())
        try:
            latest = await answer.addTimeout(min(REFRESH_SECONDS, timeout), client.reactor)
            replied_at, stale_seconds = client.now().monotonic, 0.0
        except DeferredTimeoutError:
            stale_seconds = client.now().monotonic - replied_at
        if latest is not None and (not stale_seconds or stale_seconds >= 2 * REFRESH_SECONDS):
            lines_drawn = _draw(show, latest, stale_seconds, lines_drawn)
            if not repeat:
                return EXIT_OK
        if not stale_seconds:
            await client.link.sleep(REFRESH_SECONDS)
        answer = Deferred()
    message = N_("The reference service did not answer within {seconds:g} s ({endpoint}).")
    show.notice(message, seconds=timeout, endpoint=endpoint)
    if connection.has_wrong_key:
        show.notice(
            N_(
                "The reference service needs the board's keys. Run this command as the board's Unix user, next "
                "to its data directory, or add --keys with its file 'keys' or 'internal-keys'."
            )
        )
    else:
        show.notice(N_("Check that bulletin-reference is running, or pass its address: --reference ADDRESS"))
    return EXIT_NO_ANSWER


def _draw(show: Printer, reply: ClocksReply, stale_seconds: float, lines_drawn: int) -> int:
    """Print the table, or one object per clock in JSON mode, and return the number of lines drawn.

    On a terminal, the cursor moves up and the previous table is erased. No terminal mode is changed, so an
    interruption leaves nothing to restore.

    :param stale_seconds: the age of the reply, or 0 if it is fresh.
    :param lines_drawn: the height of the previous table.
    """
    if show.json:
        for row in reply.clocks if not stale_seconds else ():
            show.record(time=reply.time, rodadas=reply.rounds, **to_fields(row))
        return 0
    terminal = show.console.out.isatty()
    width = shutil.get_terminal_size().columns - 1 if terminal else None
    lines = list(format_table(reply, show.language, show.zone, width))
    if stale_seconds:
        message = N_("The reference service has not answered for {duration}. Last known values:")
        lines[0] = show.language.translate(message, duration=format_duration(stale_seconds))
    if width is not None:
        lines = [wcwidth.clip(line, 0, width) for line in lines]
    before = f"\x1b[{lines_drawn}F\x1b[J" if terminal else "\n"
    show.line((before if lines_drawn else "") + "\n".join(lines))
    return len(lines)


def format_table(
    reply: ClocksReply, language: Language, zone: tzinfo | None = None, width: int | None = None
) -> Iterable[str]:
    """Yield the lines of the table: the board's time, the headings, and a row for each clock.

    :param width: the terminal's width. Numeric columns that don't fit are dropped, because a truncated number
        would mislead.
    """
    yield language.count(
        "The board's time is {time}, after {number} synchronization round.",
        "The board's time is {time}, after {number} synchronization rounds.",
        reply.rounds,
        time=format_time(reply.time, zone),
    )
    rows = [tuple(map(language.translate, _HEADINGS)), *(_cells(row, language) for row in reply.clocks)]
    columns = []
    for number, cells in enumerate(zip(*rows, strict=True)):
        column_width = max(map(wcwidth.wcswidth, cells))
        columns.append(
            [
                (wcwidth.ljust if number < TEXT_COLUMNS else wcwidth.rjust)(cell, column_width)
                for cell in cells
            ]
        )
    while (
        width is not None
        and len(columns) > TEXT_COLUMNS
        and wcwidth.wcswidth(COLUMN_GAP.join(column[0] for column in columns)) > width
    ):
        columns.pop()
    for line in zip(*columns, strict=True):
        yield COLUMN_GAP.join(line).rstrip()


def _cells(row: ClockRow, language: Language) -> tuple[str, ...]:
    return (
        escape_controls(row.name),
        language.translate(_STATES[row.state]),
        "" if row.standing is None else language.translate(_STANDINGS[row.standing]),
        _format_number(row.offset, "+.3f", 1000),
        _format_number(row.error, ".3f", 1000),
        _format_number(row.bound, ".3f", 1000),
        _format_number(row.left, "+.3f", 1000),
        _format_number(row.trip, ".3f", 1000),
        _format_number(row.age, ".1f"),
    )


def _format_number(value: float | None, spec: str, factor: int = 1) -> str:
    return "-" if value is None else format(factor * value, spec)
