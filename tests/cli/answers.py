"""Answers a command's questions in place of a person."""

from bulletin.cli import command_job, foreground_job


def answer_with(test, *answers):
    """Give commands a terminal with these lines, or none without any. Return the lines that are still unread."""
    pending = list(answers)

    async def read_line(_job):
        return pending.pop(0)

    for module in foreground_job, command_job:
        test.patch(module, "can_prompt", lambda: bool(answers))
    test.patch(foreground_job.Job, "read_line", read_line)
    return pending
