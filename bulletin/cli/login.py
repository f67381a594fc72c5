"""The commands ``login``, ``logout`` and ``devices``, and the password prompts."""

import os
import re
import unicodedata
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Final, Protocol, cast

import attrs

from bulletin.cli.arguments import USER
from bulletin.cli.output import CommandContext, describe_refusal, format_time
from bulletin.cli.parser import Argument, command
from bulletin.cli.plaintext import PlaintextGuard
from bulletin.cli.start_advice import AWAITS_SETUP
from bulletin.cli.take_back import review_grants
from bulletin.client.api import Board
from bulletin.client.connection import Refused
from bulletin.client.options import TEXT
from bulletin.core.board.settings import INVITE_ONLY, TOKEN
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.operations.replies import LoggedIn
from bulletin.i18n import UserError
from bulletin.runtime.environment import read_variable
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option, OptionType
from bulletin.runtime.text_input import can_prompt, decode, has_invalid_bytes, read_standard_input
from bulletin.system import SYSTEM

if TYPE_CHECKING:
    from bulletin.cli.command_runner import CommandRunner

PASSWORD_CHARACTERS_MIN: Final = 8
"""The minimum length of a password that is chosen at a prompt. Scripts may set shorter ones."""

_REPROMPT_CODES: Final = (Code.WRONG_PASSWORD, Code.TOO_MANY_TRIES, Code.WRONG_INVITE, Code.INVALID_FIELD)
"""The refusals after which an interactive user is prompted again."""

_NOT_LET_IN: Final = Reason.NOT_LET_IN.value[1]
_NOT_LET_IN_WITH_INVITATION: Final = N_(
    "The name, the password or the invitation is wrong. If you are a member, type your full name, and wait a "
    "minute after five wrong tries. Otherwise ask for a new invitation link."
)

_NO_PASSWORD: Final = N_("{user} has no password, so there are no logged-in devices.")

_SHORT_ID_DIGITS: Final = 6
"""How many digits of a login's id are shown. That is enough, because a user has few logins."""


class PasswordPrompter(Protocol):
    """The source of passwords for a login: a terminal, a chat session or a script.

    If `is_interactive` is true, a new password must be typed twice, and a wrong one can be retried. `ask_secret` reads a
    line without echo, and returns an empty string if the user cancels, or skips an optional one. The other methods report errors and
    progress.
    """

    guard: PlaintextGuard

    @property
    def is_interactive(self) -> bool: ...
    async def ask_secret(self, template: str, *, is_optional: bool = False, **values: str) -> str: ...
    def report_error(self, template: str, **values: object) -> None: ...
    def report_refusal(self, refused: Refused) -> None: ...
    def report_progress(self, template: str, **values: object) -> None: ...


class LoginPrompt:
    """Logs a user in, and prompts for passwords as needed.

    :param board: the client, whose ``user`` is the name to log in.
    :param prompter: the source of passwords.
    :param on_change: receives the new password after a change.
    """

    def __init__(
        self, board: Board, prompter: PasswordPrompter, on_change: Callable[[str], object] = lambda _: None
    ) -> None:
        self._on_change = on_change
        self._board = board
        self._prompter = prompter

    async def log_in(self, invite: str | None = None) -> LoggedIn:
        """Log in, and prompt for a password only if the board requires one.

        :raises Refused: a password is required, and the correct one was not entered.
        """
        try:
            return await self._board.login()
        except Refused as refused:
            if refused.refusal.code is not Code.NOT_AUTHORIZED or not self._prompter.is_interactive:
                raise
            if refused.refusal.says_access_ended:
                raise
            if refused.refusal.reason is Reason.SSO_REQUIRED:
                self._prompter.report_refusal(refused)  # An administrator can still use a password.
            elif (await self._board.about()).awaits_setup:
                self._prompter.report_progress(AWAITS_SETUP)  # Earlier accounts can still log in.
            elif not await self._board.has_password():
                self._prompter.report_progress(N_("This board requires a password. Choose one."))
            result = await self.log_in_with_password(invite=invite)
            if result is None:
                raise
            return result

    async def log_in_with_password(
        self, *, change: bool = False, invite: str | None = None
    ) -> LoggedIn | None:
        """Log in with a password. If the name has none yet, set one.

        :param change: whether to change the password.
        :param invite: the invitation code of a new user.
        :returns: the result of the login, or None if the user cancelled.
        :raises UserError: the password would cross a network unencrypted, and the user has not agreed.
        """
        guard = self._prompter.guard
        await guard.require_consent()
        with guard.sending_password():
            return await self._ask_and_log_in(change=change, invite=invite)

    async def _ask_and_log_in(self, *, change: bool, invite: str | None) -> LoggedIn | None:
        prompter, board = self._prompter, self._board
        has_password = invite is None and await board.has_password()
        if (
            has_password and change and not prompter.is_interactive
        ):  # use a single request, so that a script can retry it
            return await self._change_password(await self._ask_current_password())
        chosen_password = ""
        while password := chosen_password or await (
            self._ask_current_password() if has_password else self._ask_new_password()
        ):
            try:
                result = await board.login(password, invite=invite and _invitation_key(invite))
            except Refused as refused:
                code = refused.refusal.code
                if code not in _REPROMPT_CODES or not prompter.is_interactive:
                    raise
                chosen_password = ""
                if change or not await self._is_turned_away(code):
                    prompter.report_refusal(refused)
                    continue
                prompter.report_error(_NOT_LET_IN_WITH_INVITATION if invite else _NOT_LET_IN)
                if (await board.about()).awaits_setup:
                    prompter.report_progress(AWAITS_SETUP)
                invite = await self._ask_invitation()
                chosen_password = password if invite and not has_password else ""
                has_password = invite is None
            else:
                if has_password:
                    return await self._change_password(password) if change else result
                notice = N_("A password is now set for {user}.")
                if invite and result.existing:  # The reply doesn't say whether it was set or only checked.
                    notice = N_("Keep this password. You need it to log in as {user}.")
                prompter.report_progress(notice, user=escape_controls(board.user))
                return result
        return None

    async def _is_turned_away(self, code: Code) -> bool:
        """Return whether an invite-only board refused the login. Members and strangers must then see the same."""
        if code is not Code.WRONG_PASSWORD:
            return code is Code.WRONG_INVITE
        return (await self._board.about()).policy == INVITE_ONLY

    async def _ask_invitation(self) -> str | None:
        question = N_("Invitation, if you have one (Enter to try the password again):")
        return await self._prompter.ask_secret(question, is_optional=True) or None

    async def _change_password(self, password: str) -> LoggedIn | None:
        new = await self._ask_new_password()
        if not new:
            return None
        result = await self._board.login(password, new_password=new)
        self._on_change(new)
        self._prompter.report_progress(
            N_("Your password was changed, and your other devices were logged out.")
        )
        return result

    async def _ask_current_password(self) -> str:
        return await self._prompter.ask_secret(
            N_("Password for {user}:"), user=escape_controls(self._board.user)
        )

    async def _ask_new_password(self) -> str:
        """Prompt for a new password. An interactive user must type it twice."""
        while new := await self._prompter.ask_secret(N_("New password:")):
            if not self._prompter.is_interactive:
                break
            if len(_normalize(new)) < PASSWORD_CHARACTERS_MIN:
                message = N_("This password is too short. Choose one with at least {count} characters.")
                self._prompter.report_error(message, count=PASSWORD_CHARACTERS_MIN)
            elif _normalize(new) == _normalize(await self._prompter.ask_secret(N_("Type it again:"))):
                break
            else:
                self._prompter.report_error(N_("The passwords do not match."))
        return new


def _invitation_key(invitation: str) -> str:
    """Return the key in an invitation link. An invitation code is returned unchanged."""
    match = re.fullmatch(r"\s*https?://\S*#(?:invite|join)=([\w-]+)\s*", invitation)
    return match[1] if match else invitation


def _normalize(password: str) -> str:
    """Normalize a password to NFC, because the board treats both encodings of an accent as equal."""
    return unicodedata.normalize("NFC", password)


class TerminalPrompter:
    """Reads passwords from the terminal, or takes those that a script has supplied.

    :param client: the running command.
    :param passwords: the script's passwords, in the order of the prompts.
    """

    def __init__(self, client: CommandRunner, passwords: Iterable[str] = ()) -> None:
        self._client = client
        self._passwords = list(passwords)
        self.is_interactive = can_prompt() and not self._passwords
        self.report_progress = self.report_error = client.show.notice
        self.guard = PlaintextGuard(client, client.show, client.ask_yes_or_no)

    async def ask_secret(self, template: str, *, is_optional: bool = False, **values: str) -> str:
        if self._passwords:
            return self._passwords.pop(0)
        if not can_prompt():
            raise UserError(N_("No password was found on standard input. Pass it on a line of its own."))
        while True:
            data = await self._read_without_echo(self._client.show.language.translate(template, **values))
            if not data:  # Ctrl-D
                raise UserError(N_("Nothing was typed."))
            password = _decode_password(data).removesuffix("\n")
            if password or is_optional:
                return password

    async def _read_without_echo(self, question: str) -> bytes:
        console = self._client.show.console
        with SYSTEM.hidden_input():
            console.print_error(question, end=" ")
            try:
                return await self._client.read_line()
            finally:
                console.print_error("")

    def report_refusal(self, refused: Refused) -> None:
        show = self._client.show
        show.console.print_error(describe_refusal(refused.refusal, show.language, sentence=refused.sentence))


def _decode_password(data: bytes) -> str:
    try:
        return decode(data)
    except UnicodeDecodeError:
        raise UserError(
            N_("The password is not valid text. Check your terminal's character encoding.")
        ) from None


_PASSWORD_FLAG: Final = OptionType(bool, flag=True)
"""The type of the ``--password`` flag, which any non-empty value turns on.

The value is not parsed as a boolean, because the flag's environment variable contains the password itself.
"""


_REVOKE_ALL: Final = Option(
    "revoke-all", FLAG, N_("also revoke your bots, webhooks and links, without asking")
)


@command(
    "login",
    N_(
        "Registers a user, or logs in. --password prompts for the password. Scripts can pass it on "
        "standard input or in BULLETIN_PASSWORD."
    ),
    USER,
    options=(
        Option("password", _PASSWORD_FLAG, N_("prompt for your password, or set one if you have none")),
        Option("new-password", FLAG, N_("change your password; other devices are logged out")),
        attrs.evolve(_REVOKE_ALL, needs="new-password"),
        Option(
            "unlink",
            FLAG,
            N_("with --new-password: also unlink your single sign-on identity"),
            needs="new-password",
        ),
        Option("invite", TEXT, N_("the invitation link or code, if the board requires one")),
    ),
    too_many_arguments=N_(
        "too many arguments for {wanted}. Type the password at the prompt, not on the command line"
    ),
)
async def login(
    client: CommandRunner,
    user: str,
    *,
    password: bool,
    new_password: bool,
    invite: str | None,
    revoke_all: bool,
    unlink: bool,
) -> None:
    """Log in, and save or print the token if a password was used."""
    # A script supplies the passwords in the order of the interactive prompts.
    secret = read_variable(client.options.environment, "BULLETIN_PASSWORD")
    # Decode only a password that is not UTF-8. Decoding also changes line breaks, which a password may have.
    if secret and has_invalid_bytes(secret):
        secret = _decode_password(os.fsencode(secret))
    secrets = [] if secret is None else [secret]
    if (password + new_password > len(secrets) or invite) and not can_prompt():
        secrets += filter(None, read_standard_input(decode).split("\n"))
    client.board.user = user
    prompter = TerminalPrompter(client, secrets)
    changed_to: list[str] = []
    prompt = LoginPrompt(client.board, prompter, changed_to.append)
    if password or new_password or invite:
        result = await prompt.log_in_with_password(change=new_password, invite=invite)
        assert result is not None, "cancelling at a terminal raises an error"
    else:
        result = await prompt.log_in()
    is_saved = client.options.save_login(client.board.user, result.token)
    show, name = client.show, escape_controls(client.board.user)
    message = N_("Welcome back, {user}.") if result.existing else N_("Welcome, {user}. You are registered.")
    token = "" if is_saved else result.token
    if token and not show.json:  # print only the token on standard output, for use in $(…)
        show.notice(message, user=name)
        show.notice(N_("This is your access token. Other commands read it from the variable BULLETIN_TOKEN:"))
        show.line(token)
    else:
        show.say(message, user=name)
    show.record(user=client.board.user, existente=result.existing, **({"token": token} if token else {}))
    if changed_to and unlink:
        with prompter.guard.sending_password():
            await client.board.end_logins(unlink_password=changed_to[0])
        show.notice(N_("No identity is linked to your account now."))
    if changed_to:
        await review_grants(client, revoke_all=revoke_all, is_interactive=prompter.is_interactive)


async def _fetch_logins(host: CommandContext) -> dict[str, dict[str, Any]]:
    """Return the user's active logins by id.

    :raises Refused: the client is not authenticated as this user.
    """
    logins: dict[str, dict[str, Any]] | None = (await host.board.settings(mine=True)).get(TOKEN)
    if logins is None:
        raise Refused(Refusal(Code.NOT_AUTHORIZED))
    return logins


@command(
    "devices",
    N_("Lists the devices on which you are logged in with your password. Use logout to end a session."),
    needs_user=True,
    portuguese="aparelhos",
)
async def devices(host: CommandContext) -> None:
    """List the devices on which the user is logged in with a password, oldest first."""
    logins = await _fetch_logins(host)
    if not logins:
        host.show.notice(_NO_PASSWORD, user=escape_controls(host.board.user))
    for id_, device in logins.items():
        message = (
            N_("{id} {device}, logged in {since}, expires {until} (this one)")
            if device["este"]
            else N_("{id} {device}, logged in {since}, expires {until}")
        )
        since, until = (format_time(device[when]).partition(" ")[0] for when in ("desde", "ate"))
        name = escape_controls(device["aparelho"])
        line = host.show.language.translate(
            message, id=id_[:_SHORT_ID_DIGITS], device=name, since=since, until=until
        )
        host.show.result([line], id=id_, **device)


@command(
    "logout",
    N_("Logs you out here, or on DEVICE, which is a name or number listed by the devices command."),
    Argument(N_("DEVICE"), "device", optional=True),
    needs_user=True,
    options=(
        Option(
            "everywhere",
            FLAG,
            N_("log out on all devices, and list your bots, webhooks and links"),
            excludes=("device",),
        ),
        attrs.evolve(_REVOKE_ALL, needs="everywhere"),
    ),
    portuguese="desconectar",
)
async def logout(
    host: CommandContext, device: str | None, *, everywhere: bool = False, revoke_all: bool = False
) -> None:
    """Log out one device, or all."""
    if everywhere and await _fetch_logins(host):
        client = cast("CommandRunner", host)  # Slash commands have no options.
        if not await review_grants(client, revoke_all=revoke_all, is_interactive=can_prompt()):
            await host.board.end_logins()
    await _log_out_device(host, device)


async def _log_out_device(host: CommandContext, device: str | None) -> None:
    """Revoke a login that was made with a password.

    :param device: the device's name or a prefix of the login's id, or None for this device.
    """
    done = host.show.language.translate(N_("Logged out."))
    had_token = host.board.link.caller.token is not None  # The client drops a token that the board rejects.
    try:
        logins = await _fetch_logins(host)
    except Refused as refused:
        if device or not had_token or refused.refusal.code is not Code.NOT_AUTHORIZED:
            raise
        host.show.result([done])  # the token has expired, or was revoked: --everywhere revokes a terminal's
        host.forget_login()
        return
    if not logins:
        raise UserError(_NO_PASSWORD, user=escape_controls(host.board.user))
    matches = [
        id_
        for id_, login in logins.items()
        if (login["aparelho"] == device or id_.startswith(device.lower()) if device else login["este"])
    ]
    if len(matches) != 1:
        message = (
            N_("{device} matches several devices. Use the number that the 'devices' command shows instead.")
            if matches
            else N_("You are not logged in on {device}. Use a name or number from your device list.")
        )
        raise UserError(message, device=escape_controls(device or ""))
    await host.board.set(TOKEN, None, which=matches[0])
    host.show.result([done], id=matches[0])
    if logins[matches[0]]["este"]:
        host.forget_login()
