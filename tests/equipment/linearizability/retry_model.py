"""The model's own rules for recognising a retry, written from the protocol documentation."""

import attrs

from bulletin.core.board.commands import AuthMethod, Command, Findings, OperationId


def findings_of(command: Command) -> Findings:
    return Findings.unpack(command.findings) if command.findings else Findings()


@attrs.frozen
class FirstAttempt[Outcome]:
    """A request whose id is remembered.

    :param token: the id of the token or webhook key that authenticated it, or empty.
    """

    content: object
    token: bytes
    outcome: Outcome
    was_accepted: bool


@attrs.define(eq=False)
class RetryModel[Outcome]:
    """Remembers every id, separately for each user, each webhook and each unauthenticated name."""

    _attempts: dict[tuple[OperationId, object], FirstAttempt[Outcome]] = attrs.Factory(dict)

    def find(self, command: Command, auth: AuthMethod, content: object) -> FirstAttempt[Outcome] | None:
        """Return the request that a command repeats or, if its content differs, conflicts with."""
        operation, token = command.operation, _token_of(command)
        own = self._attempts.get((operation, _owner_of_id(command, auth)))
        if auth is AuthMethod.INVALID_TOKEN:
            earlier = (self._attempts.get((operation, owner)) for owner in ("account", token))
            own = next((one for one in earlier if one and (one.content, one.token) == (content, token)), None)
        if own is not None and own.content == content:
            return own
        unauthenticated = self._attempts.get((operation, "anybody"))
        if unauthenticated and unauthenticated.was_accepted and unauthenticated.content == content:
            return unauthenticated
        return own

    def remember(
        self, command: Command, auth: AuthMethod, content: object, outcome: Outcome, *, was_accepted: bool
    ) -> None:
        attempt = FirstAttempt(content, _token_of(command), outcome, was_accepted)
        self._attempts[command.operation, _owner_of_id(command, auth)] = attempt


def _token_of(command: Command) -> bytes:
    return command.auth if isinstance(command.auth, bytes) else findings_of(command).rejected_token


def _owner_of_id(command: Command, auth: AuthMethod) -> object:
    if auth is AuthMethod.UNAUTHENTICATED:
        return "anybody"
    return command.auth if auth is AuthMethod.WEBHOOK else "account"
