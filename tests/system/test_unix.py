"""Tests terminals, pipes and locks on Linux."""

import errno
import os
import termios
from pathlib import Path
from unittest import mock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.system.unix import Linux


class LinuxTests(SynchronousTestCase):
    def test_echo_is_restored_after_an_interrupted_password(self):
        flags = {0: termios.ECHO | termios.ICANON}
        self.patch(termios, "tcgetattr", lambda descriptor: [0, 0, 0, flags[descriptor], 0, 0, []])
        self.patch(termios, "tcsetattr", lambda descriptor, _, values: flags.update({descriptor: values[3]}))
        with self.assertRaises(KeyboardInterrupt), Linux().hidden_input():
            self.assertEqual(flags, {0: termios.ICANON})
            raise KeyboardInterrupt
        self.assertEqual(flags, {0: termios.ECHO | termios.ICANON})

    def test_only_a_capable_terminal_moves_the_cursor(self):
        for name in None, "", "DUMB", "unknown", "xterm":
            with mock.patch.dict(os.environ, {} if name is None else {"TERM": name}, clear=True):
                self.assertIs(Linux().moves_cursor(1), name == "xterm")

    def test_pipe_is_hung_up_once_its_reader_has_gone(self):
        reader, writer = os.pipe()
        self.addCleanup(os.close, writer)
        self.assertFalse(Linux().is_hung_up(writer))
        os.close(reader)
        self.assertTrue(Linux().is_hung_up(writer))

    def test_lock_fails_with_either_error_number_of_posix(self):
        errors = (OSError(number, "") for number in (errno.EAGAIN, errno.EACCES))
        self.patch(os, "lockf", mock.Mock(side_effect=[None, *errors]))
        self.assertEqual([Linux().try_lock(7) for _ in range(3)], [True, False, False])

    def test_user_without_a_home_directory_has_its_files_under_the_root(self):
        self.enterContext(mock.patch.object(Path, "home", side_effect=RuntimeError))
        self.assertEqual(
            (Linux().config_home(), Linux().state_home()), (Path("/.config"), Path("/.local/state"))
        )
