"""The configuration of the board's OpenID Connect provider, and an account's identity there."""

from typing import Final, NamedTuple

DEFAULT_SCOPE: Final = "openid profile email"
"""Google sends the claim ``hd`` only with ``email``."""

GOOGLE_ISSUER: Final = "https://accounts.google.com"

AS_MEMBERS: Final = "members"
AS_GUESTS: Final = "guests"

LOGIN_DAYS_DEFAULT: Final = 7
LOGIN_DAYS_MAX: Final = 30


def split_join_rule(rule: str) -> tuple[str, list[str]]:
    """Return a join rule's claim, and the values of which a person needs one."""
    claim, _, values = rule.partition("=")
    return claim, [value for value in values.split("\n") if value]


class Provider(NamedTuple):
    """The stored provider.

    :param label: its name on the login button.
    :param join_rule: ``CLAIM=VALUE``, which replaces an invitation; or empty. Further values follow on
        lines of their own.
    :param name_claim: the claim that fixes a new account's user name, or empty.
    :param namespace: replaces the issuer in identities, so that links can outlast its address; or empty.
    :param required_since: when single sign-on became required, in seconds since the epoch; or 0.
    :param admits_guests: True if the accounts that only the join rule admits are guests, or else None.
    """

    issuer: str
    client_id: str
    label: str
    scope: str
    join_rule: str
    name_claim: str
    login_days: int
    namespace: str = ""
    required_since: float = 0.0
    admits_guests: bool | None = None

    @property
    def identity_namespace(self) -> str:
        return self.namespace or self.issuer

    @property
    def configured_claims(self) -> tuple[str, ...]:
        """The claims that the join rule and fixed names need in the ID token."""
        names = {split_join_rule(self.join_rule)[0], self.name_claim} - {""}
        return tuple(sorted(names | {"email_verified"} if "email" in names else names))

    @property
    def join_as(self) -> str:
        """Whom the join rule admits: `AS_MEMBERS` or `AS_GUESTS`. It is empty without a rule."""
        return (AS_GUESTS if self.admits_guests else AS_MEMBERS) if self.join_rule else ""

    @property
    def login_seconds(self) -> int:
        return self.login_days * 86_400

    @property
    def creates_all_accounts(self) -> bool:
        return bool(self.name_claim or self.required_since)


class LinkedIdentity(NamedTuple):
    """An account's stored identity.

    :param name_claim: the provider's name claim at the latest login, or empty.
    :param claimed_name: that claim's value, or empty. It need not be the user name.
    :param revoked_at: when the user last ended all other logins. Earlier ID tokens are refused.
    """

    hash: str
    namespace: str
    linked_at: float
    name_claim: str = ""
    claimed_name: str = ""
    revoked_at: float = 0.0


def merge_identities(backup: LinkedIdentity | None, later: LinkedIdentity | None) -> LinkedIdentity | None:
    """For a restore, keep an account's link only if both boards link it to the same identity.

    The later value is kept, because it also records the revocations since the backup.
    """
    return later if backup and later and backup.hash == later.hash else None
