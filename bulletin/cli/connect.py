"""The command ``connect``, which saves a board and a user name for later commands."""

from bulletin import invocation
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.login import LoginPrompt, TerminalPrompter
from bulletin.cli.parser import Argument, command
from bulletin.cli.program import Options
from bulletin.cli.spaces.actions import join
from bulletin.client.config import SAVED_OPTIONS
from bulletin.client.connection import Refused
from bulletin.core.errors import N_, Code


@command(
    "connect",
    N_(
        "Connects to a board and saves its address for later commands. With --user, also logs you in. "
        "Options and environment variables override the saved values. Without ADDRESS, shows the saved "
        "values."
    ),
    Argument(N_("ADDRESS"), "address", optional=True),
)
async def connect(client: CommandRunner, address: str | None) -> None:
    """Check that a board answers, and save it with the user's name. Without an address, show what is saved."""
    joins = "#join=" in (address or "")  # `Options` has turned the rest of a link into --broker
    invite = address if joins or "#invite=" in (address or "") else None
    options = client.options
    assert isinstance(options, Options), "only this program has the command"
    if options.has_options_to_save:
        try:
            await client.board.channels(local=True, most=1)
        except Refused as refused:
            if refused.refusal.code is not Code.NOT_AUTHORIZED:  # a members-only board has answered too
                raise
        options.save_board()
        if options["user"] is not None:
            result = await LoginPrompt(client.board, TerminalPrompter(client)).log_in(invite=invite)
            options.save_login(client.board.user, result.token or options.token_argument)
            if joins and address:
                await join(client, address)
    say, saved, current_broker = (
        client.show.language.translate,
        options.config.load(),
        ",".join(options["broker"]),
    )
    if "broker" not in saved:
        message = N_("No board is saved, so commands use {broker}. To change that, run: {command} ADDRESS")
        connect_ = invocation.command(invocation.CLIENT, "connect")
        lines = [say(message, broker=current_broker, command=connect_)]
    else:
        message = (
            N_("Your board is {broker}, and your name there is {user}.")
            if "user" in saved
            else N_("Your board is {broker}.")
        )
        lines = [say(message, **saved), say(N_("Saved in {file}"), file=options.config.path)]
    saved_options = {name: saved[name] for name in SAVED_OPTIONS if name in saved}
    client.show.result(
        lines, **{"broker": None, "user": None, **saved_options}, file=str(options.config.path)
    )
