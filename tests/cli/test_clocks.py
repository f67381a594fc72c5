"""Tests the ``clocks`` command against a fake reference."""

import io
import json
from datetime import UTC

import attrs
from twisted.trial.unittest import SynchronousTestCase
from wcwidth import wcswidth

from bulletin.cli import clocks
from bulletin.cli.clocks import format_table
from bulletin.cli.output import Console
from bulletin.core.clocks import RoundResult, SyncState
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import reference as wire
from bulletin.core.wire.reference import ClockReply, ClockRow, ClocksReply, ClocksRequest
from bulletin.i18n import Language
from tests.support.command_test_case import CommandTestCase
from tests.support.fake_board import WALL_TIME, Output

ROWS = (
    ClockRow("reference", 0, 0.0, 0.0, 0.0, 0.0, state=SyncState.IN_STEP),
    ClockRow(
        "server1",
        1,
        0.0012345,
        0.0002,
        0.0015,
        -0.5,
        31.5,
        0.0004,
        1.26,
        SyncState.IN_STEP,
        RoundResult.COUNTED,
    ),
    ClockRow("server2", 2, standing=RoundResult.SILENT),
)
REPLY = ClocksReply(WALL_TIME + 0.25, 12, ROWS)
ENDPOINT = "tcp://127.0.0.1:9"


class FakeReference:
    def __init__(self):
        self.body = REPLY
        self.requests = []

    def answer(self, frame):
        request = wire.read_request(frame)
        self.requests.append(request.body)
        return wire.encode(attrs.evolve(request, body=self.body, clock=7, timestamp=WALL_TIME))


class Terminal(Output):
    def isatty(self):
        return True


class ClocksTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.reference = self.sockets.board = FakeReference()

    def run_clocks(self, *arguments, terminal=False, status=None):
        self.statuses.clear()
        self.out = Terminal() if terminal else Output()
        self.begin("clocks", "--reference", ENDPOINT, *arguments, console=Console(self.out, io.BytesIO()))
        if status is not None:
            self.assertEqual(self.statuses, [status])
        return self.out.getvalue().decode()

    def stderr_lines(self):
        return self.client.show.console.err.getvalue().decode().splitlines()

    def test_table_is_printed_once_without_a_terminal(self):
        lines = self.run_clocks(status=0).splitlines()
        self.assertEqual(len(lines), 5)
        self.assertEqual(
            lines[3].split(),
            [
                "server1",
                "synchronized",
                "used",
                "+1.234",
                "0.200",
                "1.500",
                "-500.000",
                "0.400",
                "1.3",
            ],
        )
        self.assertNotIn("\x1b", "".join(lines))
        self.assertEqual(self.reference.requests, [ClocksRequest()])

    def test_table_is_redrawn_on_a_terminal_until_interrupted(self):
        self.run_clocks(terminal=True)
        self.reference.body = attrs.evolve(REPLY, rounds=13)
        self.pass_time(1.0)
        first, second = self.out.getvalue().decode().split("\x1b[5F\x1b[J")
        self.assertIn("after 12 synchronization rounds", first)
        self.assertIn("after 13 synchronization rounds", second)
        self.assertEqual(first.count("\n"), 5)
        self.assertEqual(self.statuses, [])
        self.stop()
        self.assertEqual(self.statuses, [0])

    def test_once_and_watch_options_override_the_terminal_detection(self):
        self.assertNotIn("\x1b", self.run_clocks("--once", terminal=True, status=0))
        self.run_clocks("--watch")
        self.pass_time(2.0)
        tables = self.out.getvalue().decode().split("\n\n")
        self.assertEqual((len(tables), self.statuses), (3, []))

    def test_json_prints_one_object_per_clock(self):
        lines = [json.loads(line) for line in self.run_clocks("--json", terminal=True, status=0).splitlines()]
        self.assertEqual([line["name"] for line in lines], ["reference", "server1", "server2"])
        self.assertEqual(lines[1]["incerteza"], 0.0015)
        self.assertEqual((lines[1]["estado"], lines[1]["rodada"]), ("em_passo", "conta"))
        self.assertIsNone(lines[2]["offset"])

    def test_table_is_translated_to_portuguese(self):
        self.assertIn("estado", self.run_clocks("--lang", "pt", status=0))

    def test_unreachable_reference_service_exits_with_status_3_and_suggests_the_reference_flag(self):
        self.sockets.unreachable = {ENDPOINT}
        self.run_clocks("--timeout", "2")
        self.pass_time(1.9)
        self.assertEqual(self.statuses, [])
        self.pass_time(0.2)
        self.assertEqual(self.statuses, [3])
        reason, advice = self.stderr_lines()
        self.assertIn(ENDPOINT, reason)
        self.assertIn("--reference", advice)
        self.assertEqual(self.out.getvalue(), b"")

    def test_watch_reports_a_silent_reference_and_resumes_when_it_returns(self):
        self.run_clocks(terminal=True)
        self.sockets.silent = {ENDPOINT}
        self.pass_time(9.0)
        self.assertIn("has not answered for 8 s", self.out.getvalue().decode())
        self.sockets.silent = set()
        self.pass_time(1.0)
        self.assertTrue(self.out.getvalue().decode().split("\x1b[J")[-1].startswith("The board's time is"))

    def test_clocks_command_ignores_replies_of_the_wrong_type_and_times_out(self):
        for body in (ClockReply(1.0), Refusal(Code.UNKNOWN_OPERATION)):
            self.reference.body = body
            self.run_clocks("--timeout", "1")
            self.pass_time(1.1)
            self.assertEqual(self.statuses, [3])

    def test_lines_are_clipped_to_the_terminal_width(self):
        self.patch(clocks.shutil, "get_terminal_size", lambda: clocks.shutil.os.terminal_size((30, 24)))
        out = self.run_clocks(terminal=True)
        self.assertEqual(max(map(len, out.splitlines())), 29)


class TableTests(SynchronousTestCase):
    def test_columns_are_aligned_with_their_headings(self):
        lines = list(format_table(REPLY, Language(), UTC))
        self.assertEqual(
            lines[0],
            "The board's time is 2023-11-14 22:13:20, after 12 synchronization rounds.",
        )
        self.assertEqual(lines[1].index("state"), lines[2].index("synchronized"))
        self.assertEqual(lines[1].index("latest round"), lines[4].index("no answer"))

    def test_numeric_columns_that_do_not_fit_are_dropped_entirely(self):
        _, *full_lines = format_table(REPLY, Language(), UTC)
        for width in (80, 79, 60, 20):
            _, *lines = format_table(REPLY, Language(), UTC, width)
            self.assertIn("latest round", lines[0])
            for line, full_line in zip(lines, full_lines, strict=True):
                self.assertTrue(full_line.startswith(line))
                self.assertEqual(line.split(), full_line.split()[: len(line.split())])
            if width > 40:
                self.assertLessEqual(max(map(len, lines)), width)
        self.assertEqual(list(format_table(REPLY, Language(), UTC, 500))[1:], full_lines)

    def test_double_width_characters_count_as_two_cells(self):
        """A line that is too long would wrap, and the redraw would not erase it."""
        rows = [attrs.evolve(REPLY.clocks[0], name="サーバー一号機"), *REPLY.clocks]
        _, *lines = format_table(attrs.evolve(REPLY, clocks=rows), Language(), UTC, 60)
        self.assertLessEqual(max(map(wcswidth, lines)), 60)
        self.assertEqual(
            wcswidth(lines[1].partition("synchronized")[0]), wcswidth(lines[2].partition("synchronized")[0])
        )

    def test_out_of_range_time_is_shown_as_a_number(self):
        """Otherwise the command would wait forever although it has a reply."""
        (first, *_) = format_table(attrs.evolve(REPLY, time=-1e11), Language(), UTC)
        self.assertEqual(first, "The board's time is -1e+11, after 12 synchronization rounds.")
