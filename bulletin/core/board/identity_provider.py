"""The configuration of the board's OpenID Connect provider."""

from typing import Final, NamedTuple

DEFAULT_SCOPE: Final = "openid profile email"
"""Google sends the claim ``hd`` only with ``email``. The board stores no address."""

LOGIN_DAYS_DEFAULT: Final = 7
LOGIN_DAYS_MAX: Final = 30


class Provider(NamedTuple):
    """The stored provider.

    :param label: its name on the login button.
    :param join_rule: ``CLAIM=VALUE``, which replaces an invitation; or empty.
    :param name_claim: the claim that fixes a new account's user name, or empty.
    :param required_since: when single sign-on became required, in seconds since the epoch; or 0.
    """

    issuer: str
    client_id: str
    label: str
    scope: str
    join_rule: str
    name_claim: str
    login_days: int
    required_since: float = 0.0

    @property
    def login_seconds(self) -> int:
        return self.login_days * 86_400

    @property
    def creates_all_accounts(self) -> bool:
        return bool(self.name_claim or self.required_since)
