"""Logging in and out, with a password where the name has one or is to have one."""

import termios
import unicodedata
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Final, Protocol

from bulletin.cli.output import Host, moment, refusal_words
from bulletin.client.api import Board
from bulletin.client.connection import Refused
from bulletin.core.board.settings import TOKEN
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.replies import LoggedIn
from bulletin.language import N_, Complaint
from bulletin.runtime import text_input
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import variable
from bulletin.runtime.text_input import can_ask, standard_input

if TYPE_CHECKING:
    from bulletin.cli.foreground import Client

PASSWORD_CHARACTERS_MIN: Final = 8
"""Of a password that a person chooses.  Scripts may set shorter ones."""

_AGAIN: Final = (Code.WRONG_PASSWORD, Code.TOO_MANY_TRIES, Code.WRONG_INVITE, Code.INVALID_FIELD)
"""Refusals after which a person is asked once more."""

_NO_PASSWORD: Final = N_("{user} has no password, so there is no login on any device.")

_SHOWN: Final = 6
"""Digits of a login's id that are shown; a user has few."""


class Asks(Protocol):
    """Asks for passwords.

    ``person`` is whether a person answers: then a new password is asked for twice, and a wrong one once more.  A secret isn't shown while
    it is typed, and is empty if the person would rather not.  The others say why it is asked for again, and what has changed.
    """

    @property
    def person(self) -> bool: ...
    async def secret(self, sentence: str, **values: str) -> str: ...
    def wrong(self, sentence: str, **values: object) -> None: ...
    def refused(self, refused: Refused) -> None: ...
    def done(self, sentence: str, **values: object) -> None: ...


class Entering:
    """Logs a user in.

    :param board: has the user's name.
    :param ask: for passwords.
    """

    def __init__(self, board: Board, ask: Asks) -> None:
        self._board = board
        self._ask = ask

    async def log_in(self) -> LoggedIn:
        """Log in, with a password only if the board asks for one.

        :raises Refused: the board asks for one, and the right one was not typed.
        """
        try:
            return await self._board.login()
        except Refused as refused:
            if refused.refusal.code is not Code.NOT_AUTHORIZED or not self._ask.person:
                raise
            if not await self._board.has_password():
                self._ask.done(N_("This board asks everybody for a password. Choose one."))
            result = await self.with_password()
            if result is None:
                raise
            return result

    async def with_password(self, *, change: bool = False, invite: str | None = None) -> LoggedIn | None:
        """Log in with the password.  A name that has none gets one.

        :param change: whether the name is to have another password from now on.
        :param invite: the invitation code with which a new user comes.
        :returns: None if nothing was typed.
        """
        ask, board = self._ask, self._board
        known = invite is None and await board.has_password()
        if known and change and not ask.person:  # in one request, which a script may repeat
            return await self._change(await self._present())
        kept = ""
        while password := kept or await (self._present() if known else self._choose()):
            try:
                result = await board.login(password, invite=invite)
            except Refused as refused:
                code = refused.refusal.code
                if code not in _AGAIN or not ask.person:
                    raise
                ask.refused(refused)
                if code is Code.WRONG_INVITE:
                    kept = "" if known else password
                    known = False  # a board for members doesn't say that a name is new
                    invite = await ask.secret(N_("Invitation code:"))
                    if not invite:
                        return None
            else:
                if known:
                    return await self._change(password) if change else result
                ask.done(N_("The name {user} has a password now."), user=harmless(board.user))
                return result
        return None

    async def _change(self, password: str) -> LoggedIn | None:
        new = await self._choose()
        if not new:
            return None
        result = await self._board.login(password, new_password=new)
        self._ask.done(N_("The password is changed. Your other devices are logged out."))
        return result

    async def _present(self) -> str:
        return await self._ask.secret(N_("Password of {user}:"), user=harmless(self._board.user))

    async def _choose(self) -> str:
        """A new password; a person types it twice."""
        while new := await self._ask.secret(N_("New password:")):
            if not self._ask.person:
                break
            if len(_composed(new)) < PASSWORD_CHARACTERS_MIN:
                sentence = N_("This password is too short. Choose one with at least {count} characters.")
                self._ask.wrong(sentence, count=PASSWORD_CHARACTERS_MIN)
            elif _composed(new) == _composed(await self._ask.secret(N_("Type it again:"))):
                break
            else:
                self._ask.wrong(N_("You typed two different passwords."))
        return new


def _composed(password: str) -> str:
    """The board doesn't distinguish two encodings of an accent."""
    return unicodedata.normalize("NFC", password)


class Typed:
    """Asks at the terminal, or takes what a script has given.

    :param client: whose terminal.
    :param given: the script's passwords, in the order in which they are asked for.
    """

    def __init__(self, client: "Client", given: Iterable[str] = ()) -> None:
        self._client = client
        self._given = list(given)
        self.person = can_ask() and not self._given
        self.done = self.wrong = client.show.notice

    async def secret(self, sentence: str, **values: str) -> str:
        if self._given:
            return self._given.pop(0)
        if not can_ask():
            raise Complaint(N_("Standard input has no password. Write it there, on a line of its own."))
        typed = ""
        while not typed:
            data = await self._hidden_line(self._client.show.language.say(sentence, **values))
            if not data:  # Ctrl-D
                raise Complaint(N_("Nothing was typed."))
            typed = text_input.decode(data).removesuffix("\n")
        return typed

    async def _hidden_line(self, question: str) -> bytes:
        console = self._client.show.console
        shown, hidden = termios.tcgetattr(0), termios.tcgetattr(0)
        hidden[3] &= ~termios.ECHO
        termios.tcsetattr(0, termios.TCSADRAIN, hidden)
        console.complain(question, end=" ")
        try:
            return await self._client.read_line()
        finally:
            termios.tcsetattr(0, termios.TCSADRAIN, shown)
            console.complain("")

    def refused(self, refused: Refused) -> None:
        show = self._client.show
        show.console.complain(refusal_words(refused.refusal, refused.sentence, show.language))


async def login(
    client: "Client", user: str, *, password: bool, new_password: bool, invite: str | None
) -> None:
    """Log in; with a password, that gives a token."""
    # A script gives the passwords in the order in which a person is asked for them.
    secret = variable(client.options.environment, "BULLETIN_PASSWORD")
    secrets = [] if secret is None else [secret]
    if (password + new_password > len(secrets) or invite) and not can_ask():
        secrets += filter(None, standard_input().split("\n"))
    client.board.user = user
    entering = Entering(client.board, Typed(client, secrets))
    if password or new_password or invite:
        result = await entering.with_password(change=new_password, invite=invite)
        assert result is not None, "at a terminal, an end is a complaint"
    else:
        result = await entering.log_in()
    kept = client.options.entered(client.board.user, result.token)
    show, name = client.show, harmless(client.board.user)
    sentence = N_("Welcome back, {user}.") if result.existing else N_("Welcome, {user}. You are registered.")
    token = "" if kept else result.token
    if token and not show.json:  # it is the only result, for a shell's $(…)
        show.notice(sentence, user=name)
        show.notice(
            N_("This token proves your name. Other commands take it from the variable BULLETIN_TOKEN:")
        )
        show.line(token)
    else:
        show.say(sentence, user=name)
    show.record(user=client.board.user, existente=result.existing, **({"token": token} if token else {}))


async def _logins(host: Host) -> dict[str, dict[str, Any]]:
    """Where the user is logged in, by the logins' ids.

    :raises Refused: only the user may see that.
    """
    found: dict[str, dict[str, Any]] | None = (await host.board.settings()).get(TOKEN)
    if found is None:
        raise Refused(Refusal(Code.NOT_AUTHORIZED), "")
    return found


async def devices(host: Host) -> None:
    """List where the user is logged in with the password, the oldest login first."""
    known = await _logins(host)
    if not known:
        host.show.notice(_NO_PASSWORD, user=harmless(host.board.user))
    for id_, device in known.items():
        sentence = (
            N_("{id} {device}, since {since}, until {until} (this one)")
            if device["este"]
            else N_("{id} {device}, since {since}, until {until}")
        )
        since, until = (moment(device[when]).partition(" ")[0] for when in ("desde", "ate"))
        name = harmless(device["aparelho"])
        line = host.show.language.say(sentence, id=id_[:_SHOWN], device=name, since=since, until=until)
        host.show.result([line], id=id_, **device)


async def logout(host: Host, device: str | None) -> None:
    """End a login with the password.

    :param device: its name, or the beginning of the login's id; None: this one.
    """
    done = host.show.language.say(N_("Logged out."))
    try:
        known = await _logins(host)
    except Refused as refused:
        if device or host.board.link.caller.token is None or refused.refusal.code is not Code.NOT_AUTHORIZED:
            raise
        host.show.result([done])  # another device has logged this one out, or the time was over
        host.left()
        return
    if not known:
        raise Complaint(_NO_PASSWORD, user=harmless(host.board.user))
    found = [
        id_
        for id_, login in known.items()
        if (login["aparelho"] == device or id_.startswith(device.lower()) if device else login["este"])
    ]
    if len(found) != 1:
        sentence = (
            N_("{device} means several devices. Use the number that the list of your devices shows.")
            if found
            else N_(
                "You are not logged in on {device}. Write its name or number as the list of your devices shows it."
            )
        )
        raise Complaint(sentence, device=harmless(device or ""))
    await host.board.set(TOKEN, None, which=found[0])
    host.show.result([done], id=found[0])
    if known[found[0]]["este"]:
        host.left()
