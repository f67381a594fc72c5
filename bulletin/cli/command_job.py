"""Asks a command's questions. ``--yes`` confirms its action, and gives the default answer to the others."""

from bulletin.cli.foreground_job import Job
from bulletin.cli.parser import YES, CommandParser
from bulletin.core.input_checks.yes_no import yes_or_no
from bulletin.runtime.text_input import can_prompt


class CommandJob(Job):
    """A job that runs one command.

    A command passes ``--yes`` only to the confirmation of its main action. Anything that it doubts needs
    `ask_yes_or_no`, where only a person at the terminal can say yes.
    """

    options: CommandParser

    @property
    def can_ask(self) -> bool:
        """Whether somebody answers further questions."""
        return can_prompt() and not self.options.get(YES.name)

    @property
    def is_watched(self) -> bool:
        """Whether a person reads the results at a terminal, so that they go to no script or log."""
        return can_prompt() and self.show.console.out.isatty() and not self.show.json

    async def is_declined(self, question: str) -> bool:
        """Ask a question whose default is yes, and return whether somebody has answered no."""
        if not self.can_ask:
            return False
        self.show.notice(question)
        return yes_or_no((await self.read_line()).decode(errors="replace")) is False

    async def ask_yes_or_no(self, question: str, **values: object) -> bool:
        return self.can_ask and await super().ask_yes_or_no(question, **values)
