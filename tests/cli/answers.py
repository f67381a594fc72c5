"""Answers a command's questions in place of a person."""

from bulletin.cli import command_job, foreground_job
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.command_runner import CommandRunner


def answer_with(test, *answers):
    """Give commands a terminal with these lines, or none without any. Return the lines that are still unread."""
    pending = list(answers)

    async def read_line(_job):
        return pending.pop(0)

    for module in foreground_job, command_job:
        test.patch(module, "can_prompt", lambda: bool(answers))
    # Not `Job`: undoing another test's patch leaves the method in the subclass, where it would hide this one.
    for runner in Admin, CommandRunner:
        test.patch(runner, "read_line", read_line)
    return pending
