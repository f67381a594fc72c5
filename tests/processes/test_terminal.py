"""Two users chat in real terminals while roles are killed. No line is lost, duplicated or garbled."""

import shlex
import sys
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Code, Refusal
from tests.equipment.torture.cluster import TWISTD, ProcessCluster
from tests.equipment.torture.waiting import until
from tests.processes.terminal import HEIGHT, PROMPT, WIDTH, Terminals
from tests.support.optional import TMUX, require


class TerminalTests(SynchronousTestCase):
    timeout = 240

    def setUp(self):
        require(TMUX)
        folder = tempfile.TemporaryDirectory(prefix="bulletin-terminal-")
        self.addCleanup(folder.cleanup)
        self.board = ProcessCluster(Path(folder.name) / "board")
        self.addCleanup(self.board.destroy)
        self.state = Path(folder.name) / "state"
        self.terminals = Terminals(
            {
                "BULLETIN_BROKER": self.board.broker_endpoint,
                "BULLETIN_PROXY": self.board.proxy_endpoint,
                "XDG_STATE_HOME": str(self.state),
                "PYTHONPATH": ":".join(path for path in sys.path if path),
            }
        )
        self.addCleanup(self.terminals.end)
        self.board.start()

    def client(self, user, *arguments):
        """Open a terminal and start a chat session in it."""
        pane = self.terminals.open(user)
        self.start_chat(pane, "--user", user, *arguments)
        return pane

    def start_chat(self, pane, *arguments):
        pane.enter(shlex.join([*TWISTD, "bulletin-client", *arguments, "interactive"]))

    def test_chat_session_works_from_login_to_exit_despite_outages(self):
        ana = self.client("ana", "--lang", "en")
        bia = self.client("bia", "--lang", "pt")
        ana.wait_for_text("/create")  # both have found no channel to join
        bia.wait_for_text("/criar")
        self.check_joining_a_channel(ana, bia)
        self.check_leader_failure(ana, bia)
        self.check_broker_failure(ana, bia)
        self.check_board_restart(ana, bia)
        self.check_unusual_text(ana, bia)
        self.check_password_and_editing(ana, bia)
        self.check_suspend_and_resume(ana, bia)
        self.check_help_fits(bia)
        self.check_exit(ana, bia)

    def check_joining_a_channel(self, ana, bia):
        """Check that Tab completes commands and names, and that each user sees the other's posts."""
        ana.type("/cre")
        ana.press("Tab")
        ana.wait_for_prompt("ana> /create")
        ana.enter("geral")
        ana.wait_for_prompt("ana@geral>")
        bia.type("/ent")
        bia.press("Tab")
        bia.wait_for_prompt("bia> /entrar")
        bia.type("ge")
        bia.press("Tab")
        bia.wait_for_prompt("bia> /entrar geral")
        bia.press("Enter")
        bia.wait_for_prompt("bia@geral>")
        ana.enter("Olá, Bia! 日本")
        bia.wait_for_text("ana: Olá, Bia! 日本")
        bia.enter("Oi, Ana.")
        ana.wait_for_text("bia: Oi, Ana.")
        ana.until(lambda lines: any(line.startswith("geral #2 ") for line in lines), "channel and number")

    def check_leader_failure(self, ana, bia):
        """Check that posting continues and that a half-typed line stays intact."""
        bia.type("metade de uma ")
        until(self.board.leader, "somebody leads").kill()
        for number in range(5):
            ana.enter(f"depois da queda {number}")
        bia.wait_for_text("ana: depois da queda 4")
        bia.wait_for_prompt("bia@geral> metade de uma")
        bia.enter("linha inteira")
        ana.wait_for_text("bia: metade de uma linha inteira")
        bia.wait_for_prompt("bia@geral>")

    def check_broker_failure(self, ana, bia):
        """Check that a message is queued, then posted exactly once when the broker is back."""
        self.board.broker.kill()
        ana.enter("escrito sem corretor")
        ana.wait_for_text(" geral: escrito sem corretor")  # shown above the prompt, marked as pending
        ana.type("e mais isto")
        self.board.broker.start()
        bia.wait_for_text("ana: escrito sem corretor")
        ana.wait_for_prompt("ana@geral> e mais isto")
        ana.press("C-c")
        ana.wait_for_prompt("ana@geral>")
        ana.enter("fim da conversa")
        bia.wait_for_text("ana: fim da conversa")
        ana.wait_for_text("ana: fim da conversa")
        for text in (
            "ana: Olá, Bia! 日本",
            "bia: Oi, Ana.",
            *(f"ana: depois da queda {number}" for number in range(5)),
            "bia: metade de uma linha inteira",
            "ana: escrito sem corretor",
            "ana: fim da conversa",
        ):
            self.assertEqual((ana.count(text), bia.count(text)), (1, 1), text)

    def check_board_restart(self, ana, bia):
        """Check that outage and recovery are each reported once, and that creating a channel is queued."""
        for pane in (ana, bia):
            pane.resize(500, HEIGHT)  # so that each message is one line
            pane.press("C-l")
            pane.until(lambda lines: len(lines) == 1, "an empty screen")
        for role in self.board.roles:
            role.kill()
        for pane in (ana, bia):
            pane.until(lambda lines: len(lines) == 2, "the first message")
        ana.enter("/create novo")
        ana.enter("no canal novo")
        ana.wait_for_text(" /create novo")  # shown above the prompt, marked as pending
        ana.wait_for_prompt("ana@novo>")
        self.board.start()
        ana.wait_for_text("ana: no canal novo")
        ana.enter("/leave")
        ana.enter("de volta")
        bia.wait_for_text("ana: de volta")
        bia.wait_for_prompt("bia@geral>")
        self.assertEqual(len(bia.screen()), 4, bia.screen())  # two messages, the post, and the prompt
        for pane in (ana, bia):
            pane.resize(WIDTH, HEIGHT)

    def check_unusual_text(self, ana, bia):
        """Check that Unicode text is shown unchanged, and that a command may have leading spaces."""
        for text in ("\N{WOMAN}\u200d\N{PERSONAL COMPUTER} oi", "می\u200cخواهم", "jose\u0301"):
            ana.enter(text)
            bia.wait_for_text(f"ana: {text}")
        ana.enter("  /msg bia em segredo")
        bia.until(lambda lines: any(line.startswith("@ana ") for line in lines), "a private message")

    def check_password_and_editing(self, ana, bia):
        """Check that the password is masked, and that other users see edits and deletions."""
        ana.enter("/password")
        for question in ("New password:", "Type it again:"):
            ana.wait_for_prompt(question)
            ana.type("abacates")
            ana.wait_for_prompt(f"{question} ********")
            ana.press("Enter")
        ana.wait_for_prompt("ana@geral>")
        ana.enter("Bom dai")
        bia.wait_for_text("ana: Bom dai")
        ana.enter("/edit Bom dia")
        bia.wait_for_text("ana: Bom dia (editada)")
        ana.enter("/delete")
        bia.wait_for_text("ana: (apagada)")
        self.assertNotIn("abacates", "\n".join(ana.all_lines()))

    def check_suspend_and_resume(self, ana, bia):
        """Check that Ctrl-Z and ``fg`` preserve the half-typed line and show posts that arrived meanwhile."""
        bia.type("pausa")
        bia.wait_for_prompt("bia@geral> pausa")
        bia.press("C-z")
        bia.wait_for_prompt(PROMPT)
        ana.enter("durante a pausa")
        ana.wait_for_text("ana: durante a pausa")
        bia.enter("fg")
        bia.wait_for_text("ana: durante a pausa")
        bia.wait_for_prompt("bia@geral> pausa")
        bia.press("C-c")
        bia.wait_for_prompt("bia@geral>")

    def check_help_fits(self, bia):
        """Check that the help and the prompt fit on an 80 by 24 screen."""
        bia.press("C-l")
        bia.enter("/ajuda")
        bia.until(lambda lines: lines[-1] == "bia@geral>" and len(lines) > 15, "the help")
        lines = bia.screen()
        self.assertLessEqual(len(lines), HEIGHT)
        self.assertIn("/ajuda", lines)
        self.assertTrue(any(line.startswith("/criar CANAL ") for line in lines))

    def check_exit(self, ana, bia):
        """Check that exiting restores the terminal, and that the next session resumes where this one ended."""
        ana.enter("tchau")
        ana.enter("/quit")
        bia.wait_for_text("ana: tchau")
        bia.press("C-d")
        for pane in (ana, bia):
            pane.wait_for_prompt(PROMPT)
            pane.enter("stty -a | tr ' ;' '\\n\\n' | grep -xc -e icanon -e echo -e isig -e icrnl")
            pane.until(lambda lines: lines[-2:] == ["4", PROMPT], "line mode, echo, signals and line ends")
        self.start_chat(ana, "--user", "ana", "--lang", "en")
        ana.wait_for_prompt("ana@geral>")
        self.assertEqual(ana.count("ana: fim da conversa"), 1)
        ana.wait_for_text("ana: tchau")
        self.assertEqual(ana.count("ana: tchau"), 1)
        ana.press("C-c")
        ana.press("C-c")
        ana.wait_for_prompt(PROMPT)
        ana.enter("echo $?")
        ana.until(lambda lines: lines[-2:] == ["0", PROMPT], "a good end")
        self.check_login_from_another_device(bia)
        self.start_chat(bia, "--user", "geral", "--lang", "pt")
        bia.wait_for_text(Refusal(Code.NAME_IN_USE).sentence())
        bia.wait_for_prompt(PROMPT)
        bia.enter("echo $?")
        bia.until(lambda lines: lines[-2:] == ["1", PROMPT], "the status of a refusal")
        self.start_chat(bia, "--lang", "pt")
        bia.wait_for_prompt("Seu nome:")
        bia.enter("geral")
        bia.until(lambda lines: "Seu nome: geral" in lines and lines[-1] == "Seu nome:", "the question again")
        bia.enter("caio")
        bia.wait_for_prompt("caio>")
        bia.press("C-d")
        bia.wait_for_prompt(PROMPT)
        self.assertEqual(list(self.state.rglob("outbox-*")), [])

    def check_login_from_another_device(self, pane):
        """Check that a new device prompts for the password, and that cancelling ends the session."""
        pane.enter(f"export XDG_STATE_HOME={shlex.quote(str(self.state / 'other'))}")
        self.start_chat(pane, "--user", "ana", "--lang", "pt")
        pane.wait_for_prompt("Senha de ana:")
        pane.enter("abacaxi")
        pane.wait_for_text(Refusal(Code.WRONG_PASSWORD).sentence().partition(".")[0])
        pane.press("C-c")
        pane.wait_for_text(Refusal(Code.NOT_AUTHORIZED).sentence())
        pane.wait_for_prompt(PROMPT)
        self.start_chat(pane, "--user", "ana", "--lang", "pt")
        pane.wait_for_prompt("Senha de ana:")
        pane.enter("abacates")
        pane.wait_for_prompt("ana>")
        pane.press("C-d")
        pane.wait_for_prompt(PROMPT)
