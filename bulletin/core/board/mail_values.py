"""The values of the e-mail settings. The rules of :mod:`bulletin.core.board.setting_values` apply."""

from typing import Final, NamedTuple

VERIFIED_BY_PROVIDER: Final = "verified"
"""In `MailConfig.sso_addresses`, stands for every address that the provider has verified."""


class MailConfig(NamedTuple):
    """The operator's choices.

    :param cluster: the id of the cluster in which e-mail was switched on. A restored board has another.
    :param times: the times of the summaries, such as ``07:00,18:00``; empty for none.
    :param zone: their IANA time zone.
    :param sso_addresses: the domains whose addresses single sign-on stores, separated by commas.
    :param enabled_clock: the Lamport clock at which e-mail was last switched on.
    """

    cluster: bytes = b""
    times: str = "07:00,12:00,18:00"
    zone: str = ""
    sso_addresses: str = ""
    enabled_clock: int = 0


class MailRound(NamedTuple):
    """The cursor of the latest round of summaries. It identifies users by their inboxes' stream numbers.

    :param after: the round covers the posts whose Lamport clocks are above this, up to ``last``.
    :param send_at: when sending begins.
    :param served: the last user who has had an attempt.
    :param deferred: below level 23, the users whose mails were refused. From then on, `MAIL_OWED` has them.
    :param is_finished: whether every user has had an attempt.
    """

    after: int
    last: int
    send_at: float
    served: int
    deferred: list[int]
    is_finished: bool


class StoredEmail(NamedTuple):
    """A user's address and choices.

    :param address: empty if the user has removed it, and single sign-on must not store it again.
    :param is_confirmed: whether the user has confirmed it with a code. Otherwise single sign-on supplied it.
    :param key: the secret of the link that unsubscribes.
    :param resets: whether the user allows password resets through this address.
    :param suspended_clock: the Lamport clock at which lasting refusals stopped its summaries, or 0.
    """

    address: str = ""
    is_confirmed: bool = False
    language: str = ""
    key: str = ""
    summaries: bool = False
    resets: bool = False
    suspended_clock: int = 0


class MailedLink(NamedTuple):
    """A reset link that was mailed. It stays stored after its expiry, to count towards the daily limit.

    :param expires_at: 0 if the link was revoked.
    :param used_by: as in `StoredLink`.
    """

    issued_at: float
    expires_at: float
    used_by: bytes = b""


def merge_emails(backup: StoredEmail | None, later: StoredEmail | None) -> StoredEmail | None:
    """For a restore, keep an address only if it is unchanged.

    A kind of mail stays on if both boards allow it.
    """
    if backup is None or later is None:
        return None
    if not (backup.address and later.address):
        return StoredEmail()  # The user has removed the address, so single sign-on must not store it again.
    if backup.address != later.address:
        return None
    return backup._replace(
        summaries=backup.summaries and later.summaries, resets=backup.resets and later.resets
    )
