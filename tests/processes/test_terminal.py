"""Two people at real terminals talk, while servers and broker die: no line is lost, twice, or torn."""

import shlex
import sys
import tempfile
from pathlib import Path

from twisted.trial.unittest import SkipTest, SynchronousTestCase

from bulletin.core.errors import Code, Refusal
from bulletin.torture.cluster import TWISTD, Board
from bulletin.torture.waiting import until
from tests.processes import terminal
from tests.processes.terminal import HEIGHT, PROMPT, WIDTH, Terminals


class TerminalTests(SynchronousTestCase):
    timeout = 240

    def setUp(self):
        why = terminal.missing()
        if why is not None:
            raise SkipTest(why)
        folder = tempfile.TemporaryDirectory(prefix="bulletin-terminal-")
        self.addCleanup(folder.cleanup)
        self.board = Board(Path(folder.name) / "board")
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
        """A person's terminal, with the session begun."""
        pane = self.terminals.open(user)
        self.begin(pane, "--user", user, *arguments)
        return pane

    def begin(self, pane, *arguments):
        pane.enter(shlex.join([*TWISTD, "bulletin-client", *arguments, "interactive"]))

    def test_two_people(self):
        """A scripted conversation, from the first login to the last."""
        ana = self.client("ana", "--lang", "en")
        bia = self.client("bia", "--lang", "pt")
        ana.prompts("ana>")
        bia.prompts("bia>")
        self.enter_a_channel(ana, bia)
        self.a_server_dies(ana, bia)
        self.the_broker_dies(ana, bia)
        self.the_board_restarts(ana, bia)
        self.texts_of_all_kinds(ana, bia)
        self.a_password(ana, bia)
        self.stop_and_go_on(ana, bia)
        self.the_help_fits(bia)
        self.leave(ana, bia)

    def enter_a_channel(self, ana, bia):
        """With completion of commands and names; each sees what the other writes."""
        ana.type("/cre")
        ana.press("Tab")
        ana.prompts("ana> /create")
        ana.enter("geral")
        ana.prompts("ana@geral>")
        bia.type("/ent")
        bia.press("Tab")
        bia.prompts("bia> /entrar")
        bia.type("ge")
        bia.press("Tab")
        bia.prompts("bia> /entrar geral")
        bia.press("Enter")
        bia.prompts("bia@geral>")
        ana.enter("Olá, Bia! 日本")
        bia.sees("ana: Olá, Bia! 日本")
        bia.enter("Oi, Ana.")
        ana.sees("bia: Oi, Ana.")
        ana.until(lambda lines: any(line.startswith("geral #2 ") for line in lines), "channel and number")

    def a_server_dies(self, ana, bia):
        """Posts go on; the line that is being typed stays whole."""
        bia.type("metade de uma ")
        until(self.board.leader, "somebody leads").kill()
        for number in range(5):
            ana.enter(f"depois da queda {number}")
        bia.sees("ana: depois da queda 4")
        bia.prompts("bia@geral> metade de uma")
        bia.enter("linha inteira")
        ana.sees("bia: metade de uma linha inteira")
        bia.prompts("bia@geral>")

    def the_broker_dies(self, ana, bia):
        """What they write waits, and is posted once when the broker is back."""
        self.board.broker.kill()
        ana.enter("escrito sem corretor")
        ana.sees(" geral: escrito sem corretor")  # above the prompt, behind the mark of what waits
        ana.type("e mais isto")
        self.board.broker.start()
        bia.sees("ana: escrito sem corretor")
        ana.prompts("ana@geral> e mais isto")
        ana.press("C-c")
        ana.prompts("ana@geral>")
        ana.enter("fim da conversa")
        bia.sees("ana: fim da conversa")
        ana.sees("ana: fim da conversa")
        for text in (
            "ana: Olá, Bia! 日本",
            "bia: Oi, Ana.",
            *(f"ana: depois da queda {number}" for number in range(5)),
            "bia: metade de uma linha inteira",
            "ana: escrito sem corretor",
            "ana: fim da conversa",
        ):
            self.assertEqual((ana.count(text), bia.count(text)), (1, 1), text)

    def the_board_restarts(self, ana, bia):
        """It's said once that it is away and once that it is back; a new channel waits as posts do."""
        for pane in (ana, bia):
            pane.resize(200, HEIGHT)  # so that each message is one line
            pane.press("C-l")
            pane.until(lambda lines: len(lines) == 1, "an empty screen")
        for role in self.board.roles:
            role.kill()
        for pane in (ana, bia):
            pane.until(lambda lines: len(lines) == 2, "the first message")
        ana.enter("/create novo")
        ana.enter("no canal novo")
        ana.sees(" /create novo")  # above the prompt, behind the mark of what waits
        ana.prompts("ana@novo>")
        self.board.start()
        ana.sees("ana: no canal novo")
        ana.enter("/leave")
        ana.enter("de volta")
        bia.sees("ana: de volta")
        bia.prompts("bia@geral>")
        self.assertEqual(len(bia.screen()), 4, bia.screen())  # two messages, the post, and the prompt
        for pane in (ana, bia):
            pane.resize(WIDTH, HEIGHT)

    def texts_of_all_kinds(self, ana, bia):
        """They are seen as written, and a command behind a blank is one."""
        for text in ("\N{WOMAN}\u200d\N{PERSONAL COMPUTER} oi", "می\u200cخواهم", "jose\u0301"):
            ana.enter(text)
            bia.sees(f"ana: {text}")
        ana.enter("  /msg bia em segredo")
        bia.until(lambda lines: any(line.startswith("@ana ") for line in lines), "a private message")

    def a_password(self, ana, bia):
        """It is never seen.  With it, one changes what one has written, and the others see that."""
        ana.enter("/password")
        for question in ("New password:", "Type it again:"):
            ana.prompts(question)
            ana.type("abacates")
            ana.prompts(f"{question} ********")
            ana.press("Enter")
        ana.prompts("ana@geral>")
        ana.enter("Bom dai")
        bia.sees("ana: Bom dai")
        ana.enter("/edit Bom dia")
        bia.sees("ana: Bom dia (editada)")
        ana.enter("/delete")
        bia.sees("ana: (apagada)")
        self.assertNotIn("abacates", "\n".join(ana.everything()))

    def stop_and_go_on(self, ana, bia):
        """Ctrl-Z and the shell's fg: what came meanwhile is there, and the line that was being typed."""
        bia.type("pausa")
        bia.prompts("bia@geral> pausa")
        bia.press("C-z")
        bia.prompts(PROMPT)
        ana.enter("durante a pausa")
        ana.sees("ana: durante a pausa")
        bia.enter("fg")
        bia.sees("ana: durante a pausa")
        bia.prompts("bia@geral> pausa")
        bia.press("C-c")
        bia.prompts("bia@geral>")

    def the_help_fits(self, bia):
        """On one screen of 80 by 24, with the prompt below it."""
        bia.press("C-l")
        bia.enter("/ajuda")
        bia.until(lambda lines: lines[-1] == "bia@geral>" and len(lines) > 15, "the help")
        lines = bia.screen()
        self.assertLessEqual(len(lines), HEIGHT)
        self.assertIn("/ajuda", lines)
        self.assertTrue(any(line.startswith("/entrar CANAL ") for line in lines))

    def leave(self, ana, bia):
        """The terminal is as it was, however the session ended; the next one goes on where it stopped."""
        ana.enter("tchau")
        ana.enter("/quit")
        bia.sees("ana: tchau")
        bia.press("C-d")
        for pane in (ana, bia):
            pane.prompts(PROMPT)
            pane.enter("stty -a | tr ' ;' '\\n\\n' | grep -xc -e icanon -e echo -e isig -e icrnl")
            pane.until(lambda lines: lines[-2:] == ["4", PROMPT], "line mode, echo, signals and line ends")
        self.begin(ana, "--user", "ana", "--lang", "en")
        ana.prompts("ana@geral>")
        self.assertEqual(ana.count("ana: fim da conversa"), 1)
        ana.sees("ana: tchau")
        self.assertEqual(ana.count("ana: tchau"), 1)
        ana.press("C-c")
        ana.press("C-c")
        ana.prompts(PROMPT)
        ana.enter("echo $?")
        ana.until(lambda lines: lines[-2:] == ["0", PROMPT], "a good end")
        self.another_device(bia)
        self.begin(bia, "--user", "geral", "--lang", "pt")
        bia.sees(Refusal(Code.NAME_IN_USE).sentence())
        bia.prompts(PROMPT)
        bia.enter("echo $?")
        bia.until(lambda lines: lines[-2:] == ["1", PROMPT], "the status of a refusal")
        self.begin(bia, "--lang", "pt")
        bia.prompts("Seu nome:")
        bia.enter("geral")
        bia.until(lambda lines: "Seu nome: geral" in lines and lines[-1] == "Seu nome:", "the question again")
        bia.enter("caio")
        bia.prompts("caio>")
        bia.press("C-d")
        bia.prompts(PROMPT)
        self.assertEqual(list(self.state.rglob("outbox-*")), [])

    def another_device(self, pane):
        """The name's password is asked for; without it, the session ends."""
        pane.enter(f"export XDG_STATE_HOME={shlex.quote(str(self.state / 'other'))}")
        self.begin(pane, "--user", "ana", "--lang", "pt")
        pane.prompts("Senha de ana:")
        pane.enter("abacaxi")
        pane.sees(Refusal(Code.WRONG_PASSWORD).sentence().partition(".")[0])
        pane.press("C-c")
        pane.sees(Refusal(Code.NOT_AUTHORIZED).sentence())
        pane.prompts(PROMPT)
        self.begin(pane, "--user", "ana", "--lang", "pt")
        pane.prompts("Senha de ana:")
        pane.enter("abacates")
        pane.prompts("ana>")
        pane.press("C-d")
        pane.prompts(PROMPT)
