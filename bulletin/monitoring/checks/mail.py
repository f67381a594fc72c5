"""Checks that a board on which e-mail is switched on can send it, and in time."""

from collections.abc import Iterator
from typing import Final

from bulletin.core.errors import N_
from bulletin.core.operations.mail import MailState, MailStatus
from bulletin.core.server.mail.gateway import Status
from bulletin.monitoring.checks.verdicts import Finding

EXPLANATIONS: Final[dict[str, str]] = {
    Status.UNREACHABLE: N_(
        "The mail server {smtp} does not answer ({detail}). Check that it runs, and check the host and the "
        "port in --smtp. Port 465 needs smtps://."
    ),
    Status.RELAY: N_(
        "The relay does not connect to the mail server {smtp} ({detail}). Restart bulletin-push with the "
        "same BULLETIN_SMTP as the servers."
    ),
    Status.TLS: N_(
        "The connection to the mail server {smtp} cannot be encrypted ({detail}). Use smtp:// for a port "
        "with STARTTLS, usually 587, and smtps:// for port 465."
    ),
    Status.CERTIFICATE: N_(
        "The certificate of the mail server {smtp} is not trusted ({detail}). Use the certificate's host "
        "name in --smtp. For a private certificate, append ?ca=FILE."
    ),
    Status.LOGIN: N_(
        "The login at the mail server {smtp} failed ({detail}). Check the user in --smtp, and "
        "BULLETIN_SMTP_PASSWORD. Google needs an app password, and Amazon SES its own SMTP credentials. "
        "Microsoft 365 is switching SMTP passwords off, so use an inbound connector there. Then restart the "
        "servers."
    ),
    Status.SENDER: N_(
        "The mail server {smtp} refuses the sender ({detail}). Set --mail-from to an address that its user "
        "may send from."
    ),
    Status.BUSY: N_(
        "The mail server {smtp} accepts no mail at the moment ({detail}). If this lasts, check its quota, "
        "and lower --mail-rate."
    ),
    Status.UNKNOWN_ADDRESS: N_(
        "The mail server {smtp} does not know the recipient ({detail}). If the address is right, check the "
        "mail server's list of mailboxes, and that it delivers to the recipient's domain."
    ),
    Status.REFUSED: N_(
        "The mail server {smtp} refused a mail ({detail}). Check the recipient's address and the mail "
        "server's quota. Also check that it lets this board send from --mail-from to the recipient's domain."
    ),
}
"""The explanation of each failure, for a test and for ``doctor``."""


def check_mail(status: MailStatus) -> Iterator[Finding]:
    if status.state is MailState.HELD:
        template = N_(
            "E-mail is on hold, because this board was restored or rescued. If this is the real board and "
            "not a rehearsal, run: {command}"
        )
        yield Finding("mail_held", "board", template, command=("mail", "on"))
    elif status.state is MailState.NO_SERVER:
        template = N_(
            "E-mail is on, but {server} has no mail server. Restart it with --smtp, or run: {command}"
        )
        yield Finding("mail_failing", status.server, template, command=("mail", "off"))
    elif status.state is MailState.NO_PAGE:
        template = N_("No mail is sent, because its links need the URL of the web UI. Set it with: {command}")
        yield Finding("mail_failing", "board", template, command=("page", "ADDRESS"))
    elif status.state is MailState.ON and status.failure:
        values = {"smtp": status.smtp, "detail": status.failure_detail}
        yield Finding("mail_failing", status.server, EXPLANATIONS[status.failure], values)
    elif status.is_overrun:
        template = N_(
            "A round of summaries is still being sent, although the next is due. Raise --mail-rate if the "
            "mail server allows it, or choose fewer times: {command}"
        )
        yield Finding("mail_overrun", "board", template, command=("mail", "on", "--times", "TIMES"))
