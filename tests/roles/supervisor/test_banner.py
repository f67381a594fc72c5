import os
import pty
import re
import shlex
import shutil
import socket
import struct
import subprocess
import sys
import termios
from fcntl import ioctl
from pathlib import Path

from twisted.trial.unittest import SkipTest, SynchronousTestCase

from bulletin.cli.main import Options, parted
from bulletin.core import invocation
from bulletin.roles.supervisor import banner
from tests.roles.supervisor.test_layout import KEYS, given

LINK = "http://192.168.100.105:5559/"
SCALE = 8
"""Pixels of a module's side, in a picture of a terminal."""


class TextTests(SynchronousTestCase):
    def steps(self, addresses=(), **changed):
        return banner.next_steps(given(**changed), LINK, addresses)

    def test_the_commands_can_be_typed(self):
        self.patch(invocation, "here", lambda name: f"/my board/{name}")
        for port, place in ((5555, "127.0.0.1"), (7000, "127.0.0.1:7000")):
            lines = [line for line in self.steps(base_port=port, keys=KEYS).splitlines() if line[:2] == "  "]
            words = [shlex.split(line) for line in lines]
            self.assertEqual(words[0][:5], ["/my board/bulletin", "connect", place, "--board-key", "public"])
            for line in words:
                self.assertTrue(Options.has(parted(line[1:])[1]))

    def test_a_terminal_of_24_lines_shows_the_code_the_link_and_what_to_type(self):
        self.patch(invocation, "here", lambda name: f"/home/ana/board/.venv/bin/{name}")
        text = self.steps(("192.168.100.105", "10.8.0.2"))
        rows = [line[start : start + 80] for line in text.splitlines() for start in range(0, len(line), 80)]
        self.assertLessEqual(15 + len(rows), 23)  # the cursor is on the last one
        for part in (LINK, " connect 192.168.100.105 --user ana", "10.8.0.2"):
            self.assertIn(part, text)


class WriteTests(SynchronousTestCase):
    def setUp(self):
        self.reading, writing = os.pipe()
        stdout = os.fdopen(writing, "w", encoding="latin-1")
        self.addCleanup(stdout.close)
        self.patch(sys, "__stdout__", stdout)

    def test_a_terminal_that_takes_nothing_is_not_waited_for(self):
        """As after Ctrl-S."""
        self.addCleanup(os.close, self.reading)
        for _ in range(100):
            banner.write("…" * 500)
        self.assertEqual(os.read(self.reading, 6), b"\\u2026")

    def test_a_terminal_that_is_gone_gets_nothing(self):
        os.close(self.reading)
        banner.write("x")
        self.patch(sys, "__stdout__", None)
        banner.write("x")


def picture(lines, behind):
    """A terminal with these lines, as an image that scanners read (PGM).

    :param behind: the terminal's own background, 0 (black) to 255 (white).
    """
    light, dark = b"\xff" * SCALE, b"\0" * SCALE
    halves = {"█": (light, light), "▀": (light, dark), "▄": (dark, light), " ": (dark, dark)}
    margin = bytes([behind]) * 10 * SCALE
    rows = []
    for line in lines:
        blocks = [halves[character] for character in re.sub(r"\x1b\[[\d;]*m", "", line)]
        for half in (0, 1):
            rows += [margin + b"".join(block[half] for block in blocks) + margin] * SCALE
    empty = [bytes([behind]) * len(rows[0])] * 10 * SCALE
    rows = [*empty, *rows, *empty]
    return b"P5 %d %d 255\n" % (len(rows[0]), len(rows)) + b"".join(rows)


class QrCodeTests(SynchronousTestCase):
    def code(self, *, columns=80, encoding="utf-8", kind="xterm"):
        """The lines of the code at a terminal."""
        inner, outer = pty.openpty()
        self.addCleanup(os.close, inner)
        ioctl(outer, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
        terminal = os.fdopen(outer, "w", encoding=encoding)
        self.addCleanup(terminal.close)
        self.patch(os, "environ", os.environ | {"TERM": kind})
        self.patch(sys, "__stdout__", terminal)
        return banner.qr_code(LINK).splitlines()

    def test_it_leaves_room_for_a_link_and_commands(self):
        lines = self.code()
        self.assertEqual(len(lines), 15)
        for line in lines:  # with both colours: neither a dark nor a light terminal may show through
            self.assertRegex(line, r"^\x1b\[38;5;\d+;48;5;\d+m[█▀▄ ]{29}\x1b\[0m$")

    def test_scanners_read_it_on_dark_and_light_terminals(self):
        if shutil.which("zbarimg") is None:
            raise SkipTest("zbarimg is not installed (Debian: zbar-tools)")
        path = Path(self.mktemp())
        for behind in (0, 255):
            path.write_bytes(picture(self.code(), behind))
            read = subprocess.run(["zbarimg", "--quiet", "--raw", path], capture_output=True, check=True)
            self.assertEqual(read.stdout.decode().strip(), LINK)

    def test_there_is_none_where_it_cannot_be_seen(self):
        for terminal in ({"columns": 28}, {"encoding": "latin-1"}, {"kind": "dumb"}):
            self.assertEqual(self.code(**terminal), [])
        self.patch(sys, "__stdout__", None)
        self.assertEqual(banner.qr_code(LINK), "")


# As Linux has them: interface, destination, gateway, flags, references, uses, metric, mask, and more.
ROUTES = """\
Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT
tun0\t00000000\t00000000\t0001\t0\t0\t0\t00000080\t0\t0\t0
wlan0\t00000000\t0101A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0
eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0
eth0\t0001A8C0\t00000000\t0001\t0\t0\t100\t00FFFFFF\t0\t0\t0
"""


class AddressesTests(SynchronousTestCase):
    def found(self, routes, **interfaces):
        def address_of(_socket, _request, name):
            place = interfaces[name.rstrip(b"\0").decode()]
            if place is None:
                raise OSError
            return bytes(20) + socket.inet_aton(place)

        self.patch(banner.Path, "read_text", lambda _: routes)
        self.patch(socket, "if_nameindex", lambda: list(enumerate(interfaces, 1)))
        self.patch(banner.fcntl, "ioctl", address_of)
        return banner.addresses()

    def test_that_of_the_default_route_comes_first(self):
        interfaces = {
            "lo": "127.0.0.1",
            "tun0": "10.0.0.7",
            "down0": None,
            "eth0": "192.168.1.5",
            "wlan0": "10.1.0.1",
        }
        self.assertEqual(self.found(ROUTES, **interfaces), ["192.168.1.5", "10.1.0.1", "10.0.0.7"])

    def test_without_a_default_route(self):
        self.assertEqual(self.found("Iface\n", lo="127.0.0.1", eth0="10.0.0.7"), ["10.0.0.7"])

    def test_the_kernel_is_asked(self):
        for address in banner.addresses():
            socket.inet_aton(address)
