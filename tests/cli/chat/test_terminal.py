"""Tests of key handling and drawing, with prompt_toolkit's pipe input in place of a real terminal."""

import asyncio
import signal
import tempfile
from pathlib import Path

from prompt_toolkit.data_structures import Size
from prompt_toolkit.input import create_pipe_input
from prompt_toolkit.output import DummyOutput
from twisted.internet.defer import Deferred, succeed
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat import terminal
from bulletin.cli.chat.line_parser import Completion
from bulletin.cli.chat.terminal import BestEffortHistory, Terminal
from bulletin.i18n import Language

TIMEOUT_SECONDS = 30.0

ENTER, TAB, CTRL_C, CTRL_D, UP = "\r", "\t", "\x03", "\x04", "\x1b[A"


def row(text):
    return (("", text),)


def run(coroutine):
    """Run a coroutine on a new event loop, then restore the signal wakeup descriptor of trial's reactor."""
    descriptor = signal.set_wakeup_fd(-1)
    try:
        return asyncio.run(coroutine)
    finally:
        signal.set_wakeup_fd(descriptor)


class RecordingOutput(DummyOutput):
    """An output that records everything written to it."""

    def __init__(self):
        self.written = ""

    def write(self, data):
        self.written += data

    def bell(self):
        self.written += "\a"

    def get_size(self):
        return Size(rows=24, columns=80)


class FakeSession:
    """A fake session that records the submitted lines."""

    def __init__(self):
        self.lines = []
        self.pending = []
        self.typed = ""
        self.has_quit = False
        self.prompt = "ana> "
        self.names = ["geral", "gente"]
        self.refresh = succeed(None)

    def submit(self, text):
        self.lines.append(text)

    def on_input_changed(self, text):
        self.typed = text

    def pending_rows(self):
        return [row(text) for text in self.pending]

    def refresh_completions(self, before):
        return self.refresh

    def completions(self, before):
        for name in self.names:
            if before and name.startswith(before):
                yield Completion(name, -len(before), name)


class TerminalTests(SynchronousTestCase):
    def run_screen(self, scenario, history=None):
        """Run a terminal together with a scenario, a coroutine that types keys and finally ends the prompt."""

        async def main():
            self.output, self.session = RecordingOutput(), FakeSession()
            with create_pipe_input() as self.keys:
                self.screen = Terminal(self.keys, self.output, Language("en"))
                prompt = asyncio.ensure_future(self.screen.read_lines(self.session, history))
                await self.until(lambda: "ana>" in self.output.written)
                await scenario()
                await asyncio.wait_for(prompt, TIMEOUT_SECONDS)

        run(main())

    async def until(self, condition):
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while not condition():  # noqa: ASYNC110 - prompt_toolkit has no event for a redraw
                await asyncio.sleep(0.005)

    async def type_keys(self, keys, *lines):
        """Type keys, and check that the session receives exactly these lines."""
        before = len(self.session.lines)
        self.keys.send_text(keys)
        await self.until(lambda: len(self.session.lines) == before + len(lines))
        self.assertEqual(self.session.lines[before:], list(lines))

    def test_each_line_is_submitted_and_ctrl_d_quits(self):

        async def scenario():
            self.keys.send_text("oi")
            await self.until(lambda: self.session.typed == "oi")
            await self.type_keys(ENTER, "oi")
            await self.type_keys("um" + ENTER + ENTER + "ção 日本" + ENTER, "um", "", "ção 日本")
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_pasted_lines_and_alt_enter_form_one_input(self):

        async def scenario():
            await self.type_keys("\x1b[200~um\ndois\x1b[201~" + ENTER, "um\ndois")
            await self.type_keys("um\x1b\rdois" + ENTER, "um\ndois")
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_a_paste_is_repaired_unless_it_is_a_password_or_a_file(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        file = Path(folder.name, "fi\ufb01.pdf")
        file.touch()

        async def scenario():
            await self.type_keys("\x1b[200~equa¸c˜ao\r\x03x\x1b[201~" + ENTER, "equação\n\ufffdx")
            await self.type_keys(f"\x1b[200~'{file}' \x1b[201~" + ENTER, f"'{file}' ")
            answered = self.screen.ask_secret("Password: ")
            self.keys.send_text("\x1b[200~n˜ao\x1b[201~" + ENTER)
            await self.until(lambda: answered.called)
            self.assertEqual(answered.result, "n˜ao")
            self.screen.end_secret()
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_ctrl_c_clears_the_line_and_quits_when_repeated(self):
        """In a line that has text, Ctrl-D deletes a character instead of quitting."""

        async def scenario():
            await self.type_keys("abc" + CTRL_C + "d" + ENTER, "d")
            await self.type_keys("ab\x01" + CTRL_D + ENTER, "b")
            self.keys.send_text(CTRL_C)
            await self.until(lambda: "Press Ctrl-C again to quit." in self.output.written)
            await self.type_keys("e" + CTRL_C + "f" + ENTER, "f")
            self.keys.send_text("g" + CTRL_C + CTRL_C)

        self.run_screen(scenario)

    def test_tab_cycles_through_completions_and_enter_accepts_one_without_submitting(self):

        async def scenario():
            self.keys.send_text("gen" + TAB)
            await self.until(lambda: self.text() == "gente")
            await self.type_keys(ENTER, "gente")
            self.keys.send_text("ge" + TAB)
            await self.until(lambda: "geral" in self.output.written)  # the menu
            self.keys.send_text(TAB)
            await self.until(lambda: self.text() in ("gente", "geral"))
            chosen = self.text()
            self.keys.send_text(ENTER + "!")
            await self.until(lambda: self.text() == chosen + "!")
            await self.type_keys(ENTER, chosen + "!")
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_completion_waits_for_the_name_refresh(self):

        async def scenario():
            self.patch(terminal, "COMPLETION_TIMEOUT_SECONDS", TIMEOUT_SECONDS)
            self.session.refresh = Deferred()
            self.keys.send_text("av" + TAB)
            await self.until(lambda: self.screen._prompt.default_buffer.complete_state)
            await asyncio.sleep(0)
            self.session.names.append("avisos")
            self.session.refresh.callback(None)
            await self.until(lambda: self.text() == "avisos")
            self.keys.send_text(CTRL_C + CTRL_C)

        self.run_screen(scenario)

    def test_typing_cancels_a_pending_completion(self):
        """The late result must neither change the line nor delay the next Tab."""

        async def scenario():
            self.session.refresh = Deferred()
            self.keys.send_text("av" + TAB)
            await self.until(lambda: self.screen._prompt.default_buffer.complete_state)
            await asyncio.sleep(0)
            self.keys.send_text("i")
            await self.until(
                lambda: self.text() == "avi" and not self.screen._prompt.default_buffer.complete_state
            )
            self.session.names.append("avisos")
            self.session.refresh.callback(None)
            for _ in range(10):
                await asyncio.sleep(0)
            self.assertEqual(self.text(), "avi")
            self.session.refresh = succeed(None)
            self.keys.send_text(TAB)
            await self.until(lambda: self.text() == "avisos")
            self.keys.send_text(CTRL_C + CTRL_C)

        self.run_screen(scenario)

    def text(self):
        return self.screen._prompt.default_buffer.text

    def test_output_is_printed_in_order_and_preserves_the_input_line(self):

        async def scenario():
            self.keys.send_text("meio")
            await self.until(lambda: self.text() == "meio")
            for number in range(200):
                self.screen.show([row(f"post {number};")])
            await self.until(lambda: "post 199;" in self.output.written)
            positions = [self.output.written.index(f"post {number};") for number in range(200)]
            self.assertEqual(positions, sorted(positions))
            await self.until(lambda: self.output.written.rindex("meio") > positions[-1])
            await self.type_keys("-dia" + ENTER, "meio-dia")
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_pending_messages_are_shown_with_the_prompt(self):

        async def scenario():
            self.session.pending = ["(waiting) oi"]
            self.screen.redraw()
            await self.until(lambda: "(waiting)" in self.output.written)
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_password_is_not_echoed_saved_or_completed_and_the_input_line_is_restored(self):

        async def scenario():
            self.keys.send_text("meio")
            await self.until(lambda: self.text() == "meio")
            answered = self.screen.ask_secret("Password: ")
            self.keys.send_text("ge" + TAB + "heim" + ENTER)
            await self.until(lambda: answered.called)
            self.assertEqual(answered.result, "geheim")
            again = self.screen.ask_secret("Again: ")
            self.keys.send_text("x" + CTRL_C)
            await self.until(lambda: again.called)
            self.assertEqual(again.result, "")
            self.screen.end_secret()
            self.assertNotIn("heim", self.output.written)
            await self.type_keys("-dia" + ENTER, "meio-dia")
            self.keys.send_text(CTRL_D)

        with tempfile.TemporaryDirectory() as folder:
            history = Path(folder) / "history"
            history.touch()
            self.run_screen(scenario, history)
            self.assertIn("meio-dia", history.read_text())
            self.assertNotIn("heim", history.read_text())

    def test_prefill_inserts_text_only_into_an_empty_line(self):

        async def scenario():
            self.screen.prefill("/edit #2 oi")
            await self.type_keys("!" + ENTER, "/edit #2 oi!")
            self.keys.send_text("a")
            await self.until(lambda: self.text() == "a")
            self.screen.prefill("/edit #2 oi")
            await self.type_keys("b" + ENTER, "ab")
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_bell_rings_only_for_output_that_requests_it(self):

        async def scenario():
            self.screen.show([row("one")])
            self.screen.show([row("two")], bell=True)
            await self.until(lambda: "two" in self.output.written)
            self.screen.show([row("three")])
            await self.until(lambda: "three" in self.output.written)
            self.assertEqual(self.output.written.count("\a"), 1)
            self.keys.send_text(CTRL_D)

        self.run_screen(scenario)

    def test_prompt_ends_when_the_session_quits_or_the_terminal_is_stopped(self):

        async def quit_():
            self.session.has_quit = True
            self.screen.redraw()

        async def stop():
            self.keys.send_text("meio")
            self.screen.show([row("last words")])
            await self.screen.stop()
            self.assertIn("last words", self.output.written)

        self.run_screen(quit_)
        self.run_screen(stop)

    def test_prompt_ends_when_the_input_is_closed(self):
        async def scenario():
            self.keys.close()

        self.run_screen(scenario)

    def test_history_persists_across_sessions_and_write_errors_are_ignored(self):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder) / "history"
            path.touch()

            async def first():
                await self.type_keys("um" + ENTER + "dois" + ENTER, "um", "dois")
                self.keys.send_text(CTRL_D)

            async def second():
                await self.type_keys(UP + UP + ENTER, "um")
                path.unlink()
                path.mkdir()
                await self.type_keys("três" + ENTER, "três")
                self.keys.send_text(CTRL_D)

            self.run_screen(first, path)
            self.run_screen(second, path)
            self.assertEqual(path.is_dir(), True)
            BestEffortHistory(str(path)).store_string("x")

    def test_ask_repeats_until_the_answer_is_valid_or_the_user_quits(self):

        async def main(keys, answer):
            output = RecordingOutput()
            with create_pipe_input() as pipe:
                screen = Terminal(pipe, output, Language("en"))
                pipe.send_text(keys)
                result = screen.ask("Your name: ", lambda name: None if name == "ana" else "Not that.")
                self.assertEqual(await asyncio.wait_for(result, TIMEOUT_SECONDS), answer)
            return output.written

        self.assertIn("Not that.", run(main("servers" + ENTER + "ana " + ENTER, "ana")))
        run(main(CTRL_D, None))
        run(main(CTRL_C, None))
