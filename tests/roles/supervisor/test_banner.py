import os
import pty
import re
import shlex
import socket
import struct
import subprocess
import sys
import termios
from fcntl import ioctl
from pathlib import Path
from unittest import mock

import attrs
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin import invocation
from bulletin.cli.program import Options, split_at_command
from bulletin.roles.supervisor import banner
from tests.roles.supervisor.sample_options import KEYS, board_options
from tests.support.optional import ZBARIMG, require

LINK = "http://192.168.100.105:5559/"
SCALE = 8
"""The side of one QR module, in pixels, in the rendered image of a terminal."""


class NextStepsTests(SynchronousTestCase):
    def steps(self, addresses=(), **changed):
        return banner.next_steps(board_options(**changed), LINK, addresses)

    def test_suggested_commands_are_valid_and_shell_quoted(self):
        self.patch(invocation, "installed_program", lambda name: f"/my board/{name}")
        for port, address in ((5555, "127.0.0.1"), (7000, "127.0.0.1:7000")):
            lines = [line for line in self.steps(base_port=port, keys=KEYS).splitlines() if line[:2] == "  "]
            words = [shlex.split(line) for line in lines]
            self.assertEqual(
                words[0][:5], ["/my board/bulletin", "connect", address, "--board-key", "public"]
            )
            for line in words:
                self.assertIn(split_at_command(line[1:])[1], [entry.name for entry in Options.entries])

    def test_internal_keys_are_not_for_clients(self):
        self.assertNotIn("--board-key", self.steps(keys=attrs.evolve(KEYS, is_internal=True)))

    def test_closed_board_suggests_the_command_that_opens_it(self):
        text = banner.next_steps(board_options(), LINK, (), is_closed=True)
        self.assertEqual(shlex.split(text.splitlines()[-1])[-4:], ["--data", "/data", "policy", "open"])
        self.assertNotIn(" connect ", text)

    def test_qr_code_link_and_commands_fit_in_24_lines(self):
        self.patch(invocation, "installed_program", lambda name: f"/home/ana/board/.venv/bin/{name}")
        text = self.steps(("192.168.100.105", "10.8.0.2"))
        rows = [line[start : start + 80] for line in text.splitlines() for start in range(0, len(line), 80)]
        self.assertLessEqual(15 + len(rows), 22)  # `LAST_LINE` and the cursor take the last two
        for part in (LINK, " connect 192.168.100.105 --user ana", "10.8.0.2"):
            self.assertIn(part, text)


class WriteTests(SynchronousTestCase):
    def setUp(self):
        self.reading, writing = os.pipe()
        stdout = os.fdopen(writing, "w", encoding="latin-1")
        self.addCleanup(stdout.close)
        self.patch(sys, "__stdout__", stdout)
        self.clock = Clock()
        self.terminal = banner.Terminal(self.clock.callLater)

    def test_blocked_terminal_gets_every_line_later_and_does_not_block_the_writer(self):
        """A terminal stops reading after Ctrl-S, for example."""
        self.addCleanup(os.close, self.reading)
        for _ in range(30):
            self.terminal.write("…" * 500)
        output = os.read(self.reading, 1 << 20)
        self.terminal.write("the setup link")
        self.clock.advance(banner.RETRY_SECONDS)
        output += os.read(self.reading, 1 << 20)
        self.assertEqual(output.splitlines(), [b"\\u2026" * 500] * 30 + [b"the setup link"])
        self.assertTrue(os.get_blocking(sys.__stdout__.fileno()))

    def test_write_ignores_a_closed_or_missing_terminal(self):
        os.close(self.reading)
        self.terminal.write("x")
        self.patch(sys, "__stdout__", None)
        self.terminal.write("x")


def render_terminal(lines, background):
    """Render terminal lines as a PGM image that a QR scanner can read.

    :param background: the terminal's background, from 0 (black) to 255 (white).
    """
    light, dark = b"\xff" * SCALE, b"\0" * SCALE
    halves = {"█": (light, light), "▀": (light, dark), "▄": (dark, light), " ": (dark, dark)}
    margin = bytes([background]) * 10 * SCALE
    rows = []
    for line in lines:
        blocks = [halves[character] for character in re.sub(r"\x1b\[[\d;]*m", "", line)]
        for half in (0, 1):
            rows += [margin + b"".join(block[half] for block in blocks) + margin] * SCALE
    empty = [bytes([background]) * len(rows[0])] * 10 * SCALE
    rows = [*empty, *rows, *empty]
    return b"P5 %d %d 255\n" % (len(rows[0]), len(rows)) + b"".join(rows)


class QrCodeTests(SynchronousTestCase):
    def code(self, *, columns=80, encoding="utf-8", kind="xterm"):
        """Return the lines of the QR code as printed on a pseudo-terminal."""
        inner, outer = pty.openpty()
        self.addCleanup(os.close, inner)
        ioctl(outer, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
        terminal = os.fdopen(outer, "w", encoding=encoding)
        self.addCleanup(terminal.close)
        self.patch(os, "environ", os.environ | {"TERM": kind})
        self.patch(sys, "__stdout__", terminal)
        return banner.qr_code(LINK).splitlines()

    def test_qr_code_is_15_lines_high_and_sets_foreground_and_background_colours(self):
        lines = self.code()
        self.assertEqual(len(lines), 15)
        for line in lines:  # the terminal's own colours must not show through
            self.assertRegex(line, r"^\x1b\[38;5;\d+;48;5;\d+m[█▀▄ ]{29}\x1b\[0m$")

    def test_qr_code_is_scannable_on_dark_and_light_terminals(self):
        require(ZBARIMG)
        path = Path(self.mktemp())
        for background in (0, 255):
            path.write_bytes(render_terminal(self.code(), background))
            read = subprocess.run(["zbarimg", "--quiet", "--raw", path], capture_output=True, check=True)
            self.assertEqual(read.stdout.decode().strip(), LINK)

    def test_qr_code_is_omitted_if_the_terminal_cannot_show_it(self):
        for terminal in ({"columns": 28}, {"encoding": "latin-1"}, {"kind": "dumb"}):
            self.assertEqual(self.code(**terminal), [])
        self.patch(sys, "__stdout__", None)
        self.assertEqual(banner.qr_code(LINK), "")


# The format of /proc/net/route.
ROUTES = """\
Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT
tun0\t00000000\t00000000\t0001\t0\t0\t0\t00000080\t0\t0\t0
wlan0\t00000000\t0101A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0
eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0
eth0\t0001A8C0\t00000000\t0001\t0\t0\t100\t00FFFFFF\t0\t0\t0
"""


class AddressesTests(SynchronousTestCase):
    def list_addresses(self, routes, **interfaces):
        def address_of(_socket, _request, name):
            address = interfaces[name.rstrip(b"\0").decode()]
            if address is None:
                raise OSError
            return bytes(20) + socket.inet_aton(address)

        self.patch(banner.Path, "read_text", lambda _: routes)
        self.patch(socket, "if_nameindex", lambda: list(enumerate(interfaces, 1)))
        self.patch(banner.fcntl, "ioctl", address_of)
        return banner.external_addresses()

    def test_address_of_the_default_route_comes_first(self):
        interfaces = {
            "lo": "127.0.0.1",
            "tun0": "10.0.0.7",
            "down0": None,
            "eth0": "192.168.1.5",
            "wlan0": "10.1.0.1",
        }
        self.assertEqual(self.list_addresses(ROUTES, **interfaces), ["192.168.1.5", "10.1.0.1", "10.0.0.7"])

    def test_addresses_are_found_without_a_default_route(self):
        self.assertEqual(self.list_addresses("Iface\n", lo="127.0.0.1", eth0="10.0.0.7"), ["10.0.0.7"])

    def test_address_of_a_real_interface_is_read_from_the_kernel(self):
        """Only loopback exists on every machine, so its address is recorded before it is filtered out."""
        with mock.patch.object(socket, "inet_ntoa", wraps=socket.inet_ntoa) as decode:
            addresses = banner.external_addresses()
        decode.assert_any_call(socket.inet_aton("127.0.0.1"))
        self.assertNotIn("127.0.0.1", addresses)
