"""The ``sso`` command, which configures single sign-on, and the doctor's check of the provider."""

import re
from collections.abc import Sequence
from functools import partial
from typing import Any, Final

import attrs
from twisted.internet.threads import deferToThread

from bulletin.cli.admin.accounts import fetch_administrators, fetch_user_page
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.health_check import HealthReport
from bulletin.cli.admin.sso_secret_probe import probe_login
from bulletin.cli.admin.waiting import Wait
from bulletin.cli.parser import YES, Argument, command, run_subcommand, subcommand
from bulletin.core.board.identity_provider import AS_GUESTS, AS_MEMBERS, LOGIN_DAYS_MAX, split_join_rule
from bulletin.core.board.settings import INVITE_ONLY, POLICY
from bulletin.core.errors import N_, Reason
from bulletin.core.operations.sso import (
    CheckProvider,
    ListUnlinked,
    ProviderShown,
    ReleaseIdentity,
    SetProvider,
    ShowProvider,
)
from bulletin.core.operations.table import OPERATOR, ReadLevel
from bulletin.core.server.push.services import split_url
from bulletin.i18n import UserError
from bulletin.monitoring.checks.verdicts import Finding
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import Option, OptionType, choice, integer

CHECK_TIMEOUT_SECONDS: Final = 60.0

_EDITABLE_CLAIMS: Final = frozenset({"name", "nickname", "given_name", "middle_name", "family_name"})

_DISTINGUISHED_NAME: Final = re.compile(r"\w+=")
"""Matches the start of an LDAP name such as ``cn=staff,ou=groups``, whose commas separate no values."""

_UNUSABLE: Final = N_("The single sign-on provider cannot be used. {cause}")
_NEEDS_HTTPS: Final = N_("Single sign-on needs the board's https address. Set it with: {command}")
_WRONG_SECRET: Final = N_(
    "The provider rejects the client id or secret of the web role at {address}. Start every web role with "
    "the current secret in BULLETIN_SSO_SECRET."
)
_UNREACHABLE: Final = N_(
    "Logins fail, because the web role at {address} cannot use the provider. Its log has the cause."
)
_NO_FALLBACK: Final = N_(
    "No administrator has a password, so none can log in while the provider is down. Set one with: {command}"
)
_WEB_PROBLEMS: Final = {
    Reason.SSO_CLIENT_REJECTED: ("sso_secret", _WRONG_SECRET),
    Reason.SSO_UNAVAILABLE: ("sso_provider", _UNREACHABLE),
}
_SET_PAGE: Final = ("page", "https://board.example.org")


def _parse_join_rule(text: str) -> str:
    if text.strip() == "-":
        return ""
    claims, values = zip(*map(_parse_claim_and_value, text.split("\0")), strict=True)
    if len(set(claims)) > 1:
        raise UsageError(N_("only one claim is supported. Give several values of the same claim"))
    return f"{claims[0]}=" + "\n".join(dict.fromkeys(values))


def _parse_claim_and_value(text: str) -> tuple[str, str]:
    claim, _, value = map(str.strip, text.partition("="))
    if not (claim and value):
        raise UsageError(N_("give a claim and its value, such as hd=example.edu"))
    if "," in value and not _DISTINGUISHED_NAME.match(value):
        raise UsageError(N_("commas don't separate values. Repeat the option for each value"))
    return claim, value


def _parse_name_claim(text: str) -> str:
    if (claim := text.strip()) in _EDITABLE_CLAIMS:
        raise UsageError(N_("users can often edit this claim. Choose one that only the school can change"))
    return "" if claim == "-" else claim


def _parse_scope(text: str) -> str:
    return " ".join(dict.fromkeys(["openid", *text.replace(",", " ").split()]))


async def _check(admin: Admin) -> None:
    if (provider := await _show(admin)).issuer:
        await _require_working(admin, provider.issuer)
        await _require_web_role(admin, provider)


async def _configure(
    action: str,
    admin: Admin,
    issuer: str | None = None,
    client_id: str | None = None,
    *,
    yes: bool,
    **options: Any,
) -> None:
    names = {"admit": "join_rule", "admit_as": "join_as", "login_days": "days"}
    changes = {names.get(name, name): given for name, given in options.items() if given is not None}
    client = [each.strip() for each in (issuer, client_id) if each is not None]
    if len(client) == 1 or not all(client):
        raise UsageError(N_("give both ISSUER and CLIENT-ID, or neither"))
    admin.require_unambiguous_board()
    await _change(admin, action, client, changes, yes=yes)
    await _show(admin)


async def _switch_off(admin: Admin, *, yes: bool) -> None:
    admin.require_unambiguous_board()
    if (await _fetch_provider(admin)).issuer:
        await admin.warn_and_confirm(N_("Accounts without a password will need a reset link."), yes=yes)
    await admin.board.ask(SetProvider(OPERATOR))
    await _show(admin)


async def _show_unlinked(admin: Admin) -> None:
    await _list_unlinked(admin)  # Its result is no exit status.


async def _release(admin: Admin, name: str) -> None:
    if not (name := name.strip()):
        raise UsageError(N_("release needs a user's name"))
    await admin.board.ask(ReleaseIdentity(OPERATOR, name))
    message = admin.show.translate(N_("The identity can now get another account."))
    admin.show.result([message], released=name)
    if (await _fetch_provider(admin)).name_claim:
        template = N_(
            "If its fixed name is still taken, create another, and hand over its reset link: {command}"
        )
        admin.show.notice(template, command=admin.command("users", "NAME", "token"))


_PROVIDER_OPTIONS: Final = (
    Option("label", OptionType(str.strip), N_("the provider's name on the login button")),
    Option(
        "admit",
        OptionType(_parse_join_rule, repeatable=True),
        N_(
            "CLAIM=VALUE with which people join without an invitation; repeat it for more values; - removes it"
        ),
    ),
    Option(
        "admit-as",
        choice(AS_MEMBERS, AS_GUESTS),
        N_("whether those people are members, who read all public channels, or guests"),
    ),
    Option(
        "name-claim",
        OptionType(_parse_name_claim),
        N_("the claim that fixes a new account's user name; - removes it"),
    ),
    Option("login-days", integer(1, LOGIN_DAYS_MAX), N_("how many days a login lasts; at first 7")),
    Option("scope", OptionType(_parse_scope), N_("the scopes to request; at first openid profile email")),
    Option(
        "namespace",
        OptionType(str.strip),
        N_("the name under which identities are stored; at first the issuer"),
    ),
    YES,
)
_SUBCOMMANDS: Final = (
    subcommand("status", _check, N_("print the redirect address, and check the provider")),
    subcommand(
        "setup",
        partial(_configure, "setup"),
        N_("set the provider; without arguments, change only the given options"),
        Argument(N_("ISSUER"), "issuer", optional=True),
        Argument(N_("CLIENT-ID"), "client_id", optional=True),
        options=_PROVIDER_OPTIONS,
    ),
    subcommand("unlinked", _show_unlinked, N_("list the accounts without an identity")),
    subcommand(
        "require",
        partial(_configure, "require"),
        N_("require single sign-on of everybody but administrators and bots"),
        options=_PROVIDER_OPTIONS,
    ),
    subcommand(
        "optional", partial(_configure, "optional"), N_("allow passwords too"), options=_PROVIDER_OPTIONS
    ),
    subcommand("off", _switch_off, N_("switch single sign-on off"), options=(YES,)),
    subcommand(
        "release",
        _release,
        N_("let an unlinked or removed user's identity get another account"),
        Argument(N_("NAME"), "name"),
    ),
)


command("sso", N_("Configures single sign-on. Without COMMAND, shows its status."), children=_SUBCOMMANDS)(
    run_subcommand
)


async def _fetch_provider(admin: Admin) -> ProviderShown:
    return await admin.board.ask(ShowProvider(ReadLevel.LINEARIZABLE))


async def _change(
    admin: Admin, action: str, client: list[str], changes: dict[str, Any], *, yes: bool
) -> None:
    old = await _fetch_provider(admin)
    new = attrs.evolve(
        old, **changes, is_required=old.is_required if action == "setup" else action == "require"
    )
    if client:
        issuer = client[0].removesuffix("/.well-known/openid-configuration")
        parts = split_url(issuer)
        new = attrs.evolve(
            new, issuer=issuer, client_id=client[1], label=new.label or (parts[0].host if parts else "")
        )
    if new.issuer != old.issuer and "namespace" not in changes:
        new = attrs.evolve(new, namespace="")  # Another provider's subjects may equal the linked ones.
    if not new.issuer:
        template = N_("No provider is set. First run: {command}")
        raise UserError(template, command=admin.command("sso", "setup", "ISSUER", "CLIENT-ID"))
    if client or action == "require":  # The others must also work while the provider is down.
        if not _is_secure(new.redirect_uri):
            raise UserError(_NEEDS_HTTPS, command=admin.command(*_SET_PAGE))
        await _require_working(admin, new.issuer)
    if warning := _link_warning(old, new):
        await admin.warn_and_confirm(warning, yes=yes)
    if action == "require":
        await _confirm_requiring(admin, new, yes=yes)
    fields = attrs.asdict(new, filter=attrs.filters.exclude("redirect_uri", "claims", "join_as"))
    await admin.board.ask(SetProvider(OPERATOR, **fields, join_as=changes.get("join_as", "")))
    if client:
        admin.show.notice(
            N_("Start every web role with the client secret in BULLETIN_SSO_SECRET, and try a login.")
        )


async def _confirm_requiring(admin: Admin, provider: ProviderShown, *, yes: bool) -> None:
    await _require_web_role(admin, provider)
    for finding in await _check_fallback_password(admin):
        admin.show.notice(finding.template, command=admin.command(*finding.command))
    if await _list_unlinked(admin):
        warning = N_(
            "The passwords of these accounts will serve only for linking, and their tokens will expire "
            "within days, also those of scripts."
        )
        await admin.warn_and_confirm(warning, yes=yes)


def _link_warning(old: ProviderShown, new: ProviderShown) -> str:
    """Return the warning about a change that affects the linked identities, or an empty string."""
    before, after = old.namespace or old.issuer, new.namespace or new.issuer
    if old.issuer and before != after:
        return N_(
            "This suspends all linked identities, and lets removed people return. If only the issuer's "
            "address has changed, keep the namespace with --namespace."
        )
    if (old.issuer or new.namespace) and (old.issuer, old.client_id) != (new.issuer, new.client_id):
        return N_(
            "This keeps the linked identities. Unless everybody keeps their subject, people lose their "
            "account or get somebody else's: then choose a new --namespace."
        )
    return ""


async def _show(admin: Admin) -> ProviderShown:
    provider, say = await _fetch_provider(admin), admin.show.say
    admin.show.record(**{name.removeprefix("is_"): value for name, value in attrs.asdict(provider).items()})
    if _is_secure(provider.redirect_uri):
        say(N_("Redirect address to register at the provider: {address}"), address=provider.redirect_uri)
    else:
        say(_NEEDS_HTTPS, command=admin.command(*_SET_PAGE))
    if not provider.issuer:
        say(N_("Single sign-on is off."))
        return provider
    values = attrs.asdict(provider)
    say(N_("Provider: {label}, at {issuer}, with the client id {client_id}"), **values)
    if provider.namespace:
        say(N_("Namespace of the identities: {namespace}"), **values)
    if provider.is_required:
        say(N_("It is required, except of administrators and bots. Days per login: {days}"), **values)
    else:
        say(N_("It is optional: passwords also work. Days per login: {days}"), **values)
    is_invite_only = (await admin.board.settings(mine=True))[POLICY] == INVITE_ONLY
    if provider.join_rule:
        _show_join_rule(admin, provider, has_guests=is_invite_only)
    elif is_invite_only:
        say(N_("New accounts need an invitation."))
    if not (is_invite_only or (provider.join_rule and (provider.is_required or provider.name_claim))):
        say(
            N_("Anybody can join. To restrict that, run: {command}"),
            command=admin.command("policy", "invite"),
        )
    if provider.name_claim:
        say(N_("The claim {name_claim} fixes new user names. Make sure that users cannot edit it."), **values)
    return provider


def _show_join_rule(admin: Admin, provider: ProviderShown, *, has_guests: bool) -> None:
    claim, admitted = split_join_rule(provider.join_rule)
    for each in admitted:
        template = N_("People with the claim {join_rule} can join without an invitation.")
        admin.show.say(template, join_rule=f"{claim}={each}")
    if provider.join_as == AS_GUESTS and has_guests:
        admin.show.say(N_("They are guests, who read only the channels that they are added to."))
    else:
        admin.show.say(N_("They are members, who can read all public channels."))


async def _list_unlinked(admin: Admin) -> int:
    """Print the accounts without an identity, and return their number."""
    count, cursor = 0, None
    while cursor != "":
        page = await admin.board.ask(ListUnlinked(ReadLevel.LINEARIZABLE, after=cursor))
        for user in page.users:
            admin.show.result([escape_controls(user)], unlinked=user)
        count, cursor = count + len(page.users), page.cursor
    admin.show.notice(N_("Unlinked accounts: {count}"), count=count)
    return count


def _is_secure(url: str) -> bool:
    parts = split_url(url)
    return parts is not None and (parts[0].scheme == "https" or parts[0].is_loopback)


async def _problem_of(admin: Admin, issuer: str) -> str:
    """Have the leader fetch a provider's keys, and return what went wrong, or an empty string."""
    wait = Wait(admin, CHECK_TIMEOUT_SECONDS, N_("the provider"))
    while True:
        checked = await admin.board.ask(CheckProvider(OPERATOR, issuer))
        if not checked.is_pending:
            return escape_controls(checked.problem)
        if not await wait.pause():
            return admin.show.translate(N_("The check timed out. Try again."))


async def _require_working(admin: Admin, issuer: str) -> None:
    if problem := await _problem_of(admin, issuer):
        raise UserError(_UNUSABLE, cause=problem)
    admin.show.say(N_("The provider's discovery document and keys are valid."))


async def _web_problem(admin: Admin, address: str) -> tuple[str, str] | None:
    """Try a login at a web role, and return the code and the message of its problem, if any."""
    reason = await deferToThread(probe_login, address)
    if reason in _WEB_PROBLEMS:
        return _WEB_PROBLEMS[reason]
    if reason is not Reason.SSO_EXPIRED:
        template = N_("Could not check the client secret at {address}. Try a login.")
        admin.show.notice(template, address=address)
    return None


async def _require_web_role(admin: Admin, provider: ProviderShown) -> None:
    if problem := await _web_problem(admin, provider.redirect_uri):
        _code, message = problem
        raise UserError(message, address=provider.redirect_uri)


async def _check_fallback_password(admin: Admin) -> list[Finding]:
    """Return a finding if the board has administrators, but none with a usable password."""
    names = await fetch_administrators(admin.board)
    for name in names:
        page = await fetch_user_page(admin.board, name)
        if not page.sso_only:
            return []
    return [
        Finding("sso_fallback", "board", _NO_FALLBACK, command=("users", name, "password"))
        for name in names[:1]
    ]


async def diagnose_provider(admin: Admin, reports: Sequence[HealthReport]) -> list[Finding]:
    try:
        provider = await _fetch_provider(admin)
        problem = provider.issuer and await _problem_of(admin, provider.issuer)
        findings = await _check_fallback_password(admin) if provider.issuer else []
    except UserError:
        return []  # The other lines of ``doctor`` explain an outage or an unfinished upgrade.
    if provider.issuer and not _is_secure(provider.redirect_uri):
        return [Finding("sso_address", "board", _NEEDS_HTTPS, command=_SET_PAGE)]
    if problem:
        return [Finding("sso_provider", "board", _UNUSABLE, {"cause": problem}), *findings]
    if not provider.issuer:
        return []
    # The board's address may lead to another machine, which would hide a problem here until a failover.
    # A web role's own certificate isn't valid for its local address, so only plain HTTP is tried.
    urls = [each.page_url for each in reports if each.page_url and each.problem is None]
    local = [url for url in urls if url.startswith("http:")]
    for address in dict.fromkeys([*local, provider.redirect_uri]):
        if web_problem := await _web_problem(admin, address):
            code, message = web_problem
            return [Finding(code, "web", message, {"address": address}), *findings]
    return findings
