"""The commands ``login``, ``logout`` and ``devices``, and the password prompts."""

import termios
import unicodedata
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Final, Protocol

from bulletin.cli.output import CommandContext, moment, refusal_words
from bulletin.client.api import Board
from bulletin.client.connection import Refused
from bulletin.core.board.settings import TOKEN
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.wire.replies import LoggedIn
from bulletin.language import Complaint
from bulletin.runtime import text_input
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import variable
from bulletin.runtime.text_input import can_ask, standard_input

if TYPE_CHECKING:
    from bulletin.cli.foreground import Client

PASSWORD_CHARACTERS_MIN: Final = 8
"""The minimum length of a password that is chosen at a prompt. Scripts may set shorter ones."""

_REPROMPT_CODES: Final = (Code.WRONG_PASSWORD, Code.TOO_MANY_TRIES, Code.WRONG_INVITE, Code.INVALID_FIELD)
"""The refusals after which an interactive user is prompted again."""

_NO_PASSWORD: Final = N_("{user} has no password, so there is no login on any device.")

_SHORT_ID_DIGITS: Final = 6
"""How many digits of a login's id are shown. That is enough, because a user has few logins."""


class PasswordPrompter(Protocol):
    """The source of passwords for a login: a terminal, a chat session or a script.

    If `person` is true, a new password must be typed twice, and a wrong one can be retried. `secret` reads a
    line without echo, and returns an empty string if the user cancels. The other methods report errors and
    progress.
    """

    @property
    def person(self) -> bool: ...
    async def secret(self, sentence: str, **values: str) -> str: ...
    def wrong(self, sentence: str, **values: object) -> None: ...
    def refused(self, refused: Refused) -> None: ...
    def done(self, sentence: str, **values: object) -> None: ...


class Entering:
    """Logs a user in, and prompts for passwords as needed.

    :param board: the client, whose ``user`` is the name to log in.
    :param prompter: the source of passwords.
    """

    def __init__(self, board: Board, prompter: PasswordPrompter) -> None:
        self._board = board
        self._prompter = prompter

    async def log_in(self) -> LoggedIn:
        """Log in, and prompt for a password only if the board requires one.

        :raises Refused: a password is required, and the correct one was not entered.
        """
        try:
            return await self._board.login()
        except Refused as refused:
            if refused.refusal.code is not Code.NOT_AUTHORIZED or not self._prompter.person:
                raise
            if not await self._board.has_password():
                self._prompter.done(N_("This board asks everybody for a password. Choose one."))
            result = await self.with_password()
            if result is None:
                raise
            return result

    async def with_password(self, *, change: bool = False, invite: str | None = None) -> LoggedIn | None:
        """Log in with a password. If the name has none yet, set one.

        :param change: whether to change the password.
        :param invite: the invitation code of a new user.
        :returns: the result of the login, or None if the user cancelled.
        """
        prompter, board = self._prompter, self._board
        has_password = invite is None and await board.has_password()
        if (
            has_password and change and not prompter.person
        ):  # use a single request, so that a script can retry it
            return await self._change_password(await self._ask_current_password())
        chosen_password = ""
        while password := chosen_password or await (
            self._ask_current_password() if has_password else self._ask_new_password()
        ):
            try:
                result = await board.login(password, invite=invite)
            except Refused as refused:
                code = refused.refusal.code
                if code not in _REPROMPT_CODES or not prompter.person:
                    raise
                prompter.refused(refused)
                if code is Code.WRONG_INVITE:
                    chosen_password = "" if has_password else password
                    has_password = False  # a members-only board doesn't reveal that a name is new
                    invite = await prompter.secret(N_("Invitation code:"))
                    if not invite:
                        return None
            else:
                if has_password:
                    return await self._change_password(password) if change else result
                prompter.done(N_("The name {user} has a password now."), user=harmless(board.user))
                return result
        return None

    async def _change_password(self, password: str) -> LoggedIn | None:
        new = await self._ask_new_password()
        if not new:
            return None
        result = await self._board.login(password, new_password=new)
        self._prompter.done(N_("The password is changed. Your other devices are logged out."))
        return result

    async def _ask_current_password(self) -> str:
        return await self._prompter.secret(N_("Password of {user}:"), user=harmless(self._board.user))

    async def _ask_new_password(self) -> str:
        """Prompt for a new password. An interactive user must type it twice."""
        while new := await self._prompter.secret(N_("New password:")):
            if not self._prompter.person:
                break
            if len(_normalize(new)) < PASSWORD_CHARACTERS_MIN:
                message = N_("This password is too short. Choose one with at least {count} characters.")
                self._prompter.wrong(message, count=PASSWORD_CHARACTERS_MIN)
            elif _normalize(new) == _normalize(await self._prompter.secret(N_("Type it again:"))):
                break
            else:
                self._prompter.wrong(N_("You typed two different passwords."))
        return new


def _normalize(password: str) -> str:
    """Normalize a password to NFC, because the board treats both encodings of an accent as equal."""
    return unicodedata.normalize("NFC", password)


class TerminalPrompter:
    """Reads passwords from the terminal, or takes those that a script has supplied.

    :param client: the running command.
    :param passwords: the script's passwords, in the order of the prompts.
    """

    def __init__(self, client: "Client", passwords: Iterable[str] = ()) -> None:
        self._client = client
        self._passwords = list(passwords)
        self.person = can_ask() and not self._passwords
        self.done = self.wrong = client.show.notice

    async def secret(self, sentence: str, **values: str) -> str:
        if self._passwords:
            return self._passwords.pop(0)
        if not can_ask():
            raise Complaint(N_("Standard input has no password. Write it there, on a line of its own."))
        password = ""
        while not password:
            data = await self._read_without_echo(self._client.show.language.say(sentence, **values))
            if not data:  # Ctrl-D
                raise Complaint(N_("Nothing was typed."))
            password = text_input.decode(data).removesuffix("\n")
        return password

    async def _read_without_echo(self, question: str) -> bytes:
        console = self._client.show.console
        original, hidden = termios.tcgetattr(0), termios.tcgetattr(0)
        hidden[3] &= ~termios.ECHO
        termios.tcsetattr(0, termios.TCSADRAIN, hidden)
        console.complain(question, end=" ")
        try:
            return await self._client.read_line()
        finally:
            termios.tcsetattr(0, termios.TCSADRAIN, original)
            console.complain("")

    def refused(self, refused: Refused) -> None:
        show = self._client.show
        show.console.complain(refusal_words(refused.refusal, refused.sentence, show.language))


async def login(
    client: "Client", user: str, *, password: bool, new_password: bool, invite: str | None
) -> None:
    """Log in, and save or print the token if a password was used."""
    # A script supplies the passwords in the order of the interactive prompts.
    secret = variable(client.options.environment, "BULLETIN_PASSWORD")
    secrets = [] if secret is None else [secret]
    if (password + new_password > len(secrets) or invite) and not can_ask():
        secrets += filter(None, standard_input().split("\n"))
    client.board.user = user
    prompt = Entering(client.board, TerminalPrompter(client, secrets))
    if password or new_password or invite:
        result = await prompt.with_password(change=new_password, invite=invite)
        assert result is not None, "cancelling at a terminal raises an error"
    else:
        result = await prompt.log_in()
    is_saved = client.options.entered(client.board.user, result.token)
    show, name = client.show, harmless(client.board.user)
    message = N_("Welcome back, {user}.") if result.existing else N_("Welcome, {user}. You are registered.")
    token = "" if is_saved else result.token
    if token and not show.json:  # print only the token on standard output, for use in $(…)
        show.notice(message, user=name)
        show.notice(
            N_("This token proves your name. Other commands take it from the variable BULLETIN_TOKEN:")
        )
        show.line(token)
    else:
        show.say(message, user=name)
    show.record(user=client.board.user, existente=result.existing, **({"token": token} if token else {}))


async def _fetch_logins(host: CommandContext) -> dict[str, dict[str, Any]]:
    """Return the user's active logins by id.

    :raises Refused: the client is not authenticated as this user.
    """
    logins: dict[str, dict[str, Any]] | None = (await host.board.settings()).get(TOKEN)
    if logins is None:
        raise Refused(Refusal(Code.NOT_AUTHORIZED), "")
    return logins


async def devices(host: CommandContext) -> None:
    """List the devices on which the user is logged in with a password, oldest first."""
    logins = await _fetch_logins(host)
    if not logins:
        host.show.notice(_NO_PASSWORD, user=harmless(host.board.user))
    for id_, device in logins.items():
        message = (
            N_("{id} {device}, since {since}, until {until} (this one)")
            if device["este"]
            else N_("{id} {device}, since {since}, until {until}")
        )
        since, until = (moment(device[when]).partition(" ")[0] for when in ("desde", "ate"))
        name = harmless(device["aparelho"])
        line = host.show.language.say(
            message, id=id_[:_SHORT_ID_DIGITS], device=name, since=since, until=until
        )
        host.show.result([line], id=id_, **device)


async def logout(host: CommandContext, device: str | None) -> None:
    """Revoke a login that was made with a password.

    :param device: the device's name or a prefix of the login's id, or None for this device.
    """
    done = host.show.language.say(N_("Logged out."))
    try:
        logins = await _fetch_logins(host)
    except Refused as refused:
        if device or host.board.link.caller.token is None or refused.refusal.code is not Code.NOT_AUTHORIZED:
            raise
        host.show.result([done])  # the token has expired, or another device has revoked it
        host.left()
        return
    if not logins:
        raise Complaint(_NO_PASSWORD, user=harmless(host.board.user))
    matches = [
        id_
        for id_, login in logins.items()
        if (login["aparelho"] == device or id_.startswith(device.lower()) if device else login["este"])
    ]
    if len(matches) != 1:
        message = (
            N_("{device} means several devices. Use the number that the list of your devices shows.")
            if matches
            else N_(
                "You are not logged in on {device}. Write its name or number as the list of your devices shows it."
            )
        )
        raise Complaint(message, device=harmless(device or ""))
    await host.board.set(TOKEN, None, which=matches[0])
    host.show.result([done], id=matches[0])
    if logins[matches[0]]["este"]:
        host.left()
