"""Tests the rules of Windows for file names, command lines and consoles."""

import errno
import io
import os
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import downloads
from bulletin.system import windows
from bulletin.system.windows import PATH_CHARACTERS_MAX, Windows


class DownloadTests(SynchronousTestCase):
    def setUp(self):
        self.patch(downloads, "SYSTEM", Windows())
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def save(self, name):
        async def pieces():
            yield b"contents"

        return self.successResultOf(Deferred.fromCoroutine(downloads.save(pieces(), self.folder, name)))

    def test_names_are_made_valid(self):
        for name, expected in (
            ("lição 1.pdf", "lição 1.pdf"),
            ("C:a.txt:stream", "C_a.txt_stream"),
            ('<"a|b?*>\\', "__a_b____"),
            ("fim. .", "fim"),
            ("fim", "fim (2)"),
            ("...", "_"),
            ("NUL", "_NUL"),
            ("con .tar.gz", "_con .tar.gz"),
            ("COM¹.txt", "_COM¹.txt"),
            ("conout$", "_conout$"),
            ("console.log", "console.log"),
        ):
            self.assertEqual(self.save(name).name, expected)

    def test_long_name_is_cut_to_fit_the_path_and_keeps_its_extension(self):
        path = self.save("a" * 250 + ".pdf")
        self.assertEqual((len(str(path)), path.suffix), (PATH_CHARACTERS_MAX, ".pdf"))

    def test_cut_leaves_no_final_dot_or_space(self):
        self.assertEqual(self.save("a" + " " * 250 + "b").name, "a")


class QuotingTests(SynchronousTestCase):
    def test_arguments_stay_text(self):
        for word, expected in (
            ("--broker=10.0.0.1:5555", "--broker=10.0.0.1:5555"),
            (r"C:\Users\João\a.txt", r"C:\Users\João\a.txt"),
            ("", '""'),
            ("it's a & b", '"it\'s a & b"'),
            ("@ana,bia", '"@ana,bia"'),
            ("R$5 it's", "'R$5 it''s'"),
            ("“a” ‘b’", "'“a” ‘‘b’’'"),
        ):
            self.assertEqual(Windows().quote(word), expected)

    def test_quoted_program_is_called(self):
        self.assertEqual(Windows().command_line([r"C:\a\bulletin", "a b"]), r'C:\a\bulletin "a b"')
        self.assertEqual(Windows().command_line([r"C:\a b\bulletin", "read"]), r'& "C:\a b\bulletin" read')


class ConsoleTests(SynchronousTestCase):
    """Descriptors 0 and 1 are a console, 2 is redirected, and all others are closed."""

    def setUp(self):
        self.modes = {10: 0b111, 11: 0b010}
        self.msvcrt = mock.Mock(get_osfhandle=self.handle_of)
        self.enterContext(mock.patch.dict(sys.modules, msvcrt=self.msvcrt))
        kernel32 = SimpleNamespace(
            GetConsoleMode=self.get_mode,
            SetConsoleMode=lambda handle, mode: self.modes.update({handle.value: mode}),
            GetUserDefaultUILanguage=lambda: 0x416,
        )
        self.patch(windows, "_kernel32", lambda: kernel32)
        self.system = Windows()

    def handle_of(self, descriptor):
        if descriptor > 2:
            raise OSError(errno.EBADF, "closed")
        return 10 + descriptor

    def get_mode(self, handle, reference):
        reference._obj.value = self.modes.get(handle.value, 0)
        return handle.value in self.modes

    def test_only_a_console_is_interactive(self):
        self.assertEqual([self.system.moves_cursor(each) for each in range(4)], [True, True, False, False])

    def test_echo_is_restored_after_an_interrupted_password(self):
        with self.assertRaises(KeyboardInterrupt), self.system.hidden_input():
            self.assertEqual(self.modes[10], 0b011)
            raise KeyboardInterrupt
        self.assertEqual(self.modes, {10: 0b111, 11: 0b010})

    def test_output_gets_utf_8_and_escape_sequences(self):
        stream = io.TextIOWrapper(io.BytesIO(), "cp1252", "replace")
        with mock.patch.multiple(sys, __stdout__=None, __stderr__=stream):
            self.system.prepare_output()
        self.assertEqual((stream.encoding, stream.errors), ("utf-8", "replace"))
        self.assertEqual(self.modes, {10: 0b111, 11: 0b111})

    def test_lock_fails_only_if_it_is_taken(self):
        self.msvcrt.locking.side_effect = [None, PermissionError]
        self.assertEqual([self.system.try_lock(7), self.system.try_lock(7)], [True, False])
        self.msvcrt.locking.assert_called_with(7, self.msvcrt.LK_NBLCK, 1)

    def test_language_and_folders_are_the_users(self):
        self.assertEqual(self.system.user_locale(), "pt_BR")
        for values, base in (
            ({"APPDATA": "/a/Roaming", "LOCALAPPDATA": "/a/Local"}, "/a"),
            ({}, "/ana/AppData"),
        ):
            with mock.patch.dict(os.environ, {"HOME": "/ana", **values}, clear=True):
                homes = self.system.config_home(), self.system.state_home()
            self.assertEqual(homes, (Path(base, "Roaming"), Path(base, "Local")))

    def test_closed_pipe_has_two_error_numbers(self):
        errors = (OSError(number, "") for number in (errno.EPIPE, errno.EINVAL, errno.ENOSPC))
        self.assertEqual([*map(self.system.is_broken_pipe, errors)], [True, True, False])
