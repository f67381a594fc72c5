"""The input and output of the chat's terminal. Each system can import only its own part of prompt_toolkit."""

import contextlib
import os
import signal
import sys
from typing import TextIO

from prompt_toolkit.output import Output

if sys.platform == "win32":
    from prompt_toolkit.input.win32 import Win32Input
    from prompt_toolkit.key_binding import KeyPress
    from prompt_toolkit.keys import Keys
    from prompt_toolkit.output import create_output

    def open_output(stdout: TextIO) -> Output:
        return create_output(stdout)

    class RawInput(Win32Input):
        """Console input that stays in raw mode while output is printed."""

        _high_surrogate = ""

        def cooked_mode(self) -> contextlib.AbstractContextManager[None]:
            return contextlib.nullcontext()

        def read_keys(self) -> list[KeyPress]:
            """Return the keys that were pressed. The console reports an emoji as two UTF-16 surrogates."""
            keys = []
            for key in super().read_keys():
                data, self._high_surrogate = self._high_surrogate + key.data, ""
                if len(data) == 1 and "\ud800" <= data <= "\udbff":
                    self._high_surrogate = data
                else:
                    text = data.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "replace")
                    keys.append(KeyPress(key.key if isinstance(key.key, Keys) else text[-1], text))
            return keys

        async def suspend(self) -> None:
            """Do nothing: Windows has no job control."""

else:
    from prompt_toolkit.application import run_in_terminal
    from prompt_toolkit.input.vt100 import Vt100Input
    from prompt_toolkit.output import ColorDepth
    from prompt_toolkit.output.vt100 import Vt100_Output

    def open_output(stdout: TextIO) -> Output:
        output = Vt100_Output.from_pty(stdout, os.environ.get("TERM"), ColorDepth.from_env())
        output.enable_cpr = False  # cursor position reports would mix with the input
        return output

    class RawInput(Vt100Input):
        """Terminal input that stays in raw mode while output is printed."""

        def __init__(self, stdin: TextIO) -> None:
            super().__init__(stdin)
            self._suspended = False

        def cooked_mode(self) -> contextlib.AbstractContextManager[None]:
            return super().cooked_mode() if self._suspended else contextlib.nullcontext()

        async def suspend(self) -> None:
            """Suspend the process as Ctrl-Z does, and restore the terminal for the shell."""
            self._suspended = True
            try:
                await run_in_terminal(lambda: os.kill(0, signal.SIGTSTP))
            finally:
                self._suspended = False
