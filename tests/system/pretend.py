"""Makes a fresh Python process on Linux lack what macOS or Windows lacks. Call it before importing the board."""

import ctypes
import locale
import os
import select
import signal
import socket
import sys
import time
from importlib import import_module
from types import SimpleNamespace

SERVER_PACKAGES = ("PIL", "apsw", "cryptography", "joserfc", "math_core", "pygments", "segno")
"""The dependencies that are installed only on Linux."""

LINUX_NAMES = {
    os: "O_PATH O_DIRECT O_TMPFILE fdatasync pipe2 posix_fadvise sched_getaffinity eventfd pidfd_open",
    select: "epoll poll",  # the poll of macOS is unusable
    socket: "SOCK_CLOEXEC SOCK_NONBLOCK TCP_KEEPIDLE TCP_USER_TIMEOUT",
    time: "CLOCK_BOOTTIME CLOCK_TAI",
}

UNIX_MODULES = ("fcntl", "grp", "pty", "pwd", "resource", "termios", "tty")

UNIX_NAMES = {
    os: "O_CLOEXEC O_DIRECTORY chown fchmod fork geteuid getuid pathconf pread pwrite statvfs sysconf",
    signal: "ITIMER_REAL SIGALRM SIGHUP SIGKILL SIGPIPE SIGTSTP alarm getitimer setitimer",
    time: "CLOCK_MONOTONIC CLOCK_MONOTONIC_RAW clock_gettime tzset",
}

_LIBRARIES = ("twisted.internet.asyncioreactor", "twisted.scripts.twistd", "zmq.auth")
"""These support other systems themselves, so they are loaded while this one is still Linux."""

_PORTUGUESE = 0x416


def macos():
    _become("darwin", SERVER_PACKAGES, LINUX_NAMES)


def windows():
    """Pretend to be a Brazilian Windows whose standard streams are redirected."""
    kernel32 = SimpleNamespace(
        GetConsoleMode=lambda *_: 0, GetUserDefaultUILanguage=lambda: _PORTUGUESE, GetOEMCP=lambda: 850
    )
    ctypes.WinDLL = lambda _: kernel32
    signal.SIGBREAK = signal.SIGQUIT
    locale.getencoding = lambda: "cp1252"
    for stream in (sys.stdout, sys.stderr):
        stream.reconfigure(encoding="cp1252")
    _become("win32", (*SERVER_PACKAGES, *UNIX_MODULES), LINUX_NAMES, UNIX_NAMES)
    sys.modules["msvcrt"] = SimpleNamespace(get_osfhandle=int)


def _become(platform, modules, *names):
    for library in _LIBRARIES:
        import_module(library)
    sys.modules.update(dict.fromkeys(modules))
    for table in names:
        for module, words in table.items():
            for name in words.split():
                vars(module).pop(name, None)
    real, sys.platform = sys.platform, platform
    import_module("bulletin.system")
    sys.platform = real
