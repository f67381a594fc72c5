"""The ``mail`` command, which tests the mail server, and switches e-mail on or off."""

from collections.abc import Callable
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import UnavailableError
from bulletin.cli.admin.waiting import Wait
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED, Argument, command, run_subcommand, subcommand
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import N_
from bulletin.core.input_checks.email_addresses import normalize_address
from bulletin.core.notifications.mail_schedule import normalize_times
from bulletin.core.notifications.quiet_hours import find_zone
from bulletin.core.operations.mail import (
    TEST_PENDING,
    ConfigureMail,
    MailState,
    MailStatus,
    SendSummaries,
    SendTestMail,
    ShowMailStatus,
    normalize_sso_addresses,
)
from bulletin.core.operations.table import OPERATOR
from bulletin.core.server.mail.gateway import DATA_TIMEOUT_SECONDS, REPLY_TIMEOUT_SECONDS, Status
from bulletin.core.wire.fields import to_fields
from bulletin.i18n import UserError
from bulletin.monitoring.checks.mail import EXPLANATIONS, check_mail
from bulletin.monitoring.checks.verdicts import Finding
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import Option, OptionType
from bulletin.system.time_zone import local_zone
from bulletin.transport.endpoints import quote_input

TEST_TIMEOUT_SECONDS: Final = 2 * (DATA_TIMEOUT_SECONDS + REPLY_TIMEOUT_SECONDS)
"""Lets the server time out first and name the cause, even if the test mail waits behind another mail."""


def _normalized(
    normalize: Callable[[str], str | None], problem: str, *, may_clear: bool = False
) -> OptionType:
    def parse(text: str) -> str:
        if (value := "" if may_clear and text == "-" else normalize(text)) is None:
            raise UsageError(problem, given=quote_input(text))
        return value

    return OptionType(parse)


_ADDRESS: Final = _normalized(normalize_address, N_("{given} is not an address such as ana@example.org"))
_ZONE: Final = _normalized(find_zone, N_("{given} is not a time zone such as America/Sao_Paulo"))
_TIMES: Final = _normalized(
    normalize_times, N_("{given} is not a list of up to 24 times, such as 07:00,18:00"), may_clear=True
)
_DOMAINS: Final = _normalized(
    normalize_sso_addresses, N_("{given} is neither 'verified' nor a list of domains"), may_clear=True
)


async def _check(admin: Admin) -> int:
    return EXIT_REFUSED if await _show_status(admin) else EXIT_OK


async def _switch_on(admin: Admin, times: str | None, zone: str | None, sso_addresses: str | None) -> None:
    old = await admin.board.ask(ShowMailStatus())
    request = ConfigureMail(
        is_on=True,
        times=old.times if times is None else times,
        zone=zone or old.zone or local_zone() or "UTC",
        sso_addresses=old.sso_addresses if sso_addresses is None else sso_addresses,
    )
    await admin.board.ask(request)
    await _show_status(admin)


async def _switch_off(admin: Admin) -> None:
    await admin.board.ask(ConfigureMail(is_on=False))
    await _show_status(admin)


async def _send_summaries(admin: Admin) -> None:
    await admin.board.ask(SendSummaries())
    await _show_status(admin)


async def diagnose_mail(admin: Admin) -> list[Finding]:
    try:
        return list(check_mail(await admin.board.ask(ShowMailStatus())))
    except UserError:
        return []  # The other lines of ``doctor`` explain an outage or an unfinished upgrade.


async def _test(admin: Admin, address: str) -> int:
    show, server = admin.show, (await admin.board.ask(ShowMailStatus())).server
    await admin.board.ask(SendTestMail(OPERATOR, address, show.language.code))
    wait = Wait(admin, TEST_TIMEOUT_SECONDS, N_("the mail server"))
    status = await admin.board.ask(ShowMailStatus())
    while status.test == TEST_PENDING and await wait.pause():
        status = await admin.board.ask(ShowMailStatus())
    if status.server != server or status.test in ("", TEST_PENDING):
        raise UnavailableError(N_("The test did not finish, or the leader has changed. Try again."))
    show.record(result=status.test, detail=status.test_detail, server=server)
    if status.test != Status.ACCEPTED:
        show.notice(EXPLANATIONS[status.test], smtp=status.smtp, detail=escape_controls(status.test_detail))
        return EXIT_REFUSED
    template = N_(
        "The mail server {smtp} accepted the mail. Check that it reaches {address}, and not as spam."
    )
    show.say(template, smtp=status.smtp, address=address)
    if status.state is MailState.OFF:
        _say_off(admin, status)
    return EXIT_OK


def _say_off(admin: Admin, status: MailStatus) -> None:
    if status.smtp:
        admin.show.say(N_("E-mail is off. Switch it on with: {command}"), command=admin.command("mail", "on"))
    else:
        admin.show.say(N_("E-mail is off. To use it, first start the board with --smtp and --mail-from."))


async def _show_status(admin: Admin) -> list[Finding]:
    """Print the state and its problems, and return those."""
    show, status = admin.show, await admin.board.ask(ShowMailStatus())
    show.record(**to_fields(status))
    if status.state is MailState.OFF:
        _say_off(admin, status)
    elif status.state is MailState.ON:
        page = (await admin.board.settings(mine=True))[PAGE_URL]
        show.say(
            N_("E-mail is on, through {smtp}. Links begin with {address}"), smtp=status.smtp, address=page
        )
        template = N_("Addresses: {number}. Unknown to the mail server: {suspended}.")
        show.say(template, number=status.addresses, suspended=status.suspended)
        if status.sso_addresses:
            show.say(N_("Single sign-on stores these addresses: {domains}"), domains=status.sso_addresses)
        _say_summaries(admin, status)
    findings = list(check_mail(status))
    for each in findings:
        admin.print_item(
            each.template, server=each.about, command=admin.command(*each.command), **each.values
        )
    return findings


def _say_summaries(admin: Admin, status: MailStatus) -> None:
    show = admin.show
    if status.times:
        template = N_("Summaries are sent at {times} ({zone}).")
        show.say(template, times=status.times.replace(",", ", "), zone=status.zone)
    else:
        show.say(N_("No summaries are scheduled."))
    if status.waiting:
        show.say(N_("A round is being sent. People left: {number}."), number=status.waiting)
    elif status.is_sending:
        show.say(N_("A round is about to be sent."))
    if status.deferred:
        show.say(N_("Refused summaries, which will be retried: {number}."), number=status.deferred)


_SUBCOMMANDS: Final = (
    subcommand("status", _check, N_("show the state of e-mail")),
    subcommand("test", _test, N_("send a test mail"), Argument(N_("ADDRESS"), "address", _ADDRESS)),
    subcommand(
        "on",
        _switch_on,
        N_("switch e-mail on, or change the given options"),
        options=(
            Option("times", _TIMES, N_("the times of the summaries; at first 07:00,12:00,18:00; - for none")),
            Option("zone", _ZONE, N_("the time zone of those times; at first this machine's")),
            Option(
                "sso-addresses",
                _DOMAINS,
                N_("the addresses that single sign-on stores: 'verified', or a list of domains; - for none"),
            ),
        ),
    ),
    subcommand("off", _switch_off, N_("switch e-mail off")),
    subcommand("send", _send_summaries, N_("send the summaries now")),
)


command(
    "mail",
    N_("Configures e-mail. Without COMMAND, shows its status. The servers need --smtp."),
    children=_SUBCOMMANDS,
)(run_subcommand)
