"""The ``users`` command, which manages passwords, bot tokens, administrators, mutes and removals."""

from base64 import b32encode
from collections.abc import Container, Iterable, Sequence
from secrets import token_bytes
from typing import Any, Final

from bulletin.cli.admin import departures
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import (
    fetch_people_pages,
    fetch_settings,
    send_request,
)
from bulletin.cli.admin.links import issue_link
from bulletin.cli.admin.open_invitations import KEEP_INVITATIONS
from bulletin.cli.admin.personal_data import export_user
from bulletin.cli.guests import format_end, guest_fields, parse_last_day, say_when_access_ends
from bulletin.cli.lists.options import COLUMNS, HEADINGS, LINES, WORDS, Words
from bulletin.cli.members import KEEP_WEBHOOKS
from bulletin.cli.moderation import DELETE_RECENT, parse_duration, report_deleted
from bulletin.cli.output import format_time, name_list
from bulletin.cli.parser import YES, Action, Argument, command
from bulletin.cli.progress import Progress
from bulletin.core.board import settings
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import Value
from bulletin.core.errors import N_
from bulletin.core.limits import TOKEN_DAYS_MAX
from bulletin.core.operations.basics import Login, PasswordLogin
from bulletin.core.operations.people import DeleteRecent, ShowAbout
from bulletin.core.operations.people_replies import About, Person, PostsDeleted
from bulletin.core.operations.replies import LoggedIn, Webhook, WebhookList
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import ListWebhooks, RevokeWebhook
from bulletin.i18n import UserError
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import DIRECTORY, FILE_NAME, FLAG, Option, choice
from bulletin.runtime.text_input import check_argument
from bulletin.transport.endpoints import quote_input

DEVICE_NAME: Final = "bulletin-admin"
"""The device name under which this program's logins appear in a user's list of devices."""

UserRow = dict[str, Any]
"""One user's row in the output of the ``users`` command. Its keys are those of the JSON output."""

_SETTING_BY_ACTION: Final[dict[str, str]] = {
    "free": settings.PASSWORD,
    "admin": settings.ADMINISTRATOR,
    "teacher": settings.MAY_INVITE,
    "mute": settings.MUTED,
    "restore": settings.BANNED,
    "name": settings.DISPLAY_NAME,
}


def new_secret() -> str:
    """Generate a password that is easy to type: 16 lower-case letters and digits, without 0 and 1."""
    return b32encode(token_bytes(10)).decode().lower()


def _parse_new_end(argument: str | None) -> float | None:
    """Return a guest's new end. 0 removes the end, and None keeps it."""
    if argument is None:
        return None
    return 0.0 if argument == "-" else parse_last_day(argument)


def _parse_value(action: str | None, argument: str | None) -> Value:
    """Parse the argument of an action such as ``mute`` or ``admin`` into the setting's new value."""
    if action == "mute":
        if argument is None:
            raise UsageError(N_("mute needs a duration such as 2h, or no to unmute"))
        return None if argument == "no" else parse_duration(argument)
    if action == "name":
        if argument is None:
            raise UsageError(N_("name needs the new display name, or - to remove it"))
        return None if argument.strip() in {"", "-"} else argument.strip()
    if action == "export":
        if not argument:
            raise UsageError(N_("export needs the directory to write to"))
        return argument
    if action == "guest":
        return _parse_new_end(argument)
    if action in {"admin", "teacher"} and argument in {None, "no"}:
        return True if argument is None else None
    if argument is not None:
        raise UsageError(
            N_("{action} takes no value, but got {given}"), action=action, given=quote_input(argument)
        )
    return True if action == "remove" else None


_LIST_OPTIONS: Final = (
    *("names-from", "columns", "ignore-columns", "skip-lines", "map"),
    *("unless-in-use", "dry-run", "yes"),
)
_ACTIONS: Final = (
    Action("reset", N_("print a link with which the user chooses a new password")),
    Action("password", N_("set a random password")),
    Action("token", N_("print a new token, for a bot's BULLETIN_TOKEN"), options=["yes"]),
    Action("free", N_("remove the password, so that anybody can take the name"), options=["yes"]),
    Action("admin", N_("grant administrator rights; no revokes them"), ["[no]"], ["keep-webhooks"]),
    Action("teacher", N_("make the user a teacher, whose links create accounts; no undoes that"), ["[no]"]),
    Action(
        "guest",
        N_(
            "let the user read only the channels where they have a role, until the end of that day; "
            "- removes the end date"
        ),
        ["[YYYY-MM-DD]"],
        ["keep-invitations", "yes"],
    ),
    Action("member", N_("make a guest a member, who can read all public channels")),
    Action(
        "mute",
        N_("mute the user for a time such as 30min, 2h or 7d; no unmutes"),
        [N_("TIME")],
        ["delete-recent", "everything"],
    ),
    Action(
        "remove",
        N_("end the user's logins and roles, revoke their webhooks, and reserve the name"),
        options=["keep-webhooks", "keep-invitations", "delete-recent", "everything", *_LIST_OPTIONS],
    ),
    Action("restore", N_("let a removed user back in, without their logins, roles and webhooks")),
    Action("name", N_("change the display name; - removes it"), [N_("TEXT")]),
    Action("export", N_("save everything that the user posted"), [N_("DIRECTORY")]),
    Action(
        "erase",
        N_("permanently delete the account and all its data"),
        options=["discard-evidence", "keep-invitations", *_LIST_OPTIONS],
    ),
)


@command(
    "user",
    N_("Without NAME, lists the users who have a password, or are muted or removed."),
    Argument(N_("NAME"), "name", optional=True),
    Argument(N_("COMMAND"), "action", choice(*(each.name for each in _ACTIONS)), optional=True),
    Argument(N_("VALUE"), "argument", FILE_NAME, optional=True),
    actions=_ACTIONS,
    options=(
        YES,
        KEEP_WEBHOOKS,
        KEEP_INVITATIONS,
        Option("discard-evidence", FLAG, N_("with NAME erase: discard the reports that would prevent it")),
        Option("names-from", FILE_NAME, N_("remove or erase the people in this file, instead of NAME")),
        Option("columns", COLUMNS, N_("with --names-from: the headings, as in user=Login,status=Phase")),
        Option("ignore-columns", HEADINGS, N_("with --names-from: the columns that don't say who is meant")),
        Option("skip-lines", LINES, N_("with --names-from: the numbers of the lines to skip, as in 3,17")),
        Option("map", WORDS, N_("with --names-from: what other statuses mean, as in G=left-school")),
        Option("unless-in-use", FLAG, N_("with --names-from: leave out staff, bots and anybody enrolled")),
        Option("dry-run", FLAG, N_("with --names-from: only show the people")),
        Option("latest-space", FLAG, N_("list everybody with their latest space, to help write that file")),
        DELETE_RECENT,
        Option("everything", FLAG, N_("with --delete-recent: also their private messages and new channels")),
    ),
)
async def users(
    admin: Admin,
    name: str | None,
    action: str | None,
    *,
    names_from: str | None,
    ignore_columns: set[str] | None,
    skip_lines: set[int] | None,
    latest_space: bool,
    unless_in_use: bool,
    dry_run: bool,
    **options: Any,
) -> None:
    columns, words = options.pop("columns") or {}, options.pop("map") or Words()
    if options["discard_evidence"] and action != "erase":
        raise UsageError(N_("--discard-evidence works only when you erase one user"))
    if options["keep_webhooks"] and action == "guest":
        raise UsageError(N_("a guest can't have webhooks. To revoke them, leave out --keep-webhooks"))
    if latest_space:
        if name or names_from:
            raise UsageError(N_("--latest-space only lists people. Use it alone"))
        await departures.list_latest_spaces(admin)
    elif names_from is not None:
        if name not in {"remove", "erase"} or action or options["delete_recent"]:
            raise UsageError(N_("type --names-from FILE, followed only by remove or erase"))
        admin.require_unambiguous_board()
        await departures.remove_or_erase_listed(
            admin,
            names_from,
            columns,
            words,
            ignored=ignore_columns or (),
            skipped_lines=skip_lines or (),
            erases=name == "erase",
            unless_in_use=unless_in_use,
            yes=options["yes"],
            dry_run=dry_run,
            keep_webhooks=options["keep_webhooks"],
            keep_invitations=options["keep_invitations"],
        )
    elif dry_run and action:
        raise UsageError(N_("--dry-run works only with --names-from"))
    elif unless_in_use and action:
        raise UsageError(N_("--unless-in-use works only with --names-from"))
    else:
        await _manage_user(admin, name, action, **options)


def _check_deletion_options(
    action: str | None, value: Value, *, delete_recent: bool, everything: bool
) -> None:
    if delete_recent and not (action in {"mute", "remove"} and value):
        raise UsageError(N_("--delete-recent works only when you mute, ban or remove one user"))
    if everything and not delete_recent:
        raise UsageError(N_("--everything works only with --delete-recent"))


async def _manage_user(
    admin: Admin,
    name: str | None,
    action: str | None,
    argument: str | None,
    *,
    delete_recent: bool,
    everything: bool,
    discard_evidence: bool,
    keep_invitations: bool,
    **options: bool,
) -> None:
    if argument and action != "export":  # Only a directory may have any bytes.
        argument = check_argument(argument)
    value = _parse_value(action, argument)
    _check_deletion_options(action, value, delete_recent=delete_recent, everything=everything)
    if action in {"erase", "remove"} or delete_recent:
        admin.require_unambiguous_board()
    if not name:
        await _list_users(admin)
    elif action == "erase":
        await departures.erase_user(
            admin,
            name,
            yes=options["yes"],
            discards_evidence=discard_evidence,
            keep_invitations=keep_invitations,
        )
    elif action == "export":
        await fetch_settings(admin, name)  # An unknown name is refused before the directory is created.
        await export_user(admin, name, DIRECTORY.parse(str(value)))
    elif action in {"guest", "member"}:
        await _set_guest(admin, name, value, is_guest=action == "guest", keep_invitations=keep_invitations)
    elif action == "remove":
        await _remove(admin, name, keep_webhooks=options["keep_webhooks"], keep_invitations=keep_invitations)
    else:
        await _apply_action(admin, name, action, value, **options)
    if name and delete_recent:
        await _delete_recent(admin, name, everything=everything)


async def _remove(admin: Admin, name: str, **keeps: bool) -> None:
    is_removed = (await _fetch_user(admin, name))["removed"]
    await departures.remove_user(admin, name, is_removed=is_removed, **keeps)
    _print_users(admin, [await _fetch_user(admin, name)])


async def _delete_recent(admin: Admin, name: str, *, everything: bool) -> None:
    total = 0
    with Progress(admin.show.console) as progress:
        while True:
            reply = await send_request(admin, DeleteRecent("", name, everything))
            assert isinstance(reply, PostsDeleted)
            if not (reply.count or reply.more):
                break
            total += reply.count
            progress.update(admin.show.language.count("{number} post", "{number} posts", total))
    report_deleted(admin.show, name, total)


async def _apply_action(
    admin: Admin, name: str, action: str | None, value: Value, *, yes: bool, keep_webhooks: bool
) -> None:
    if action == "token":
        await _new_token(admin, name, yes=yes)
        return
    webhooks = await _webhooks_named(admin, name) if action in {"free", "mute"} else []
    if webhooks:
        await _change_webhook_name(admin, name, webhooks, value, free=action == "free", yes=yes)
        return
    user = await _fetch_user(admin, name)
    await _warn_of_consequences(admin, name, action, value)
    match action:
        case "reset":
            await _issue_reset_link(admin, name, user.get("guest_until"))
            return
        case "password":
            await _set_random_password(admin, name)
            return
        case "free":
            warning = N_("Anybody will be able to take the name {name} and read its private messages.")
            await admin.warn_and_confirm(warning, yes=yes, name=name)
        case "admin" | "teacher" if value and not user["password"]:
            template = N_("{name} has no password, so anybody can use the name. First run: {command}")
            raise UserError(template, name=name, command=admin.command("users", name, "password"))
    if action is not None:
        await _store_action(admin, name, action, value, keep_webhooks=keep_webhooks)
        user = await _fetch_user(admin, name)
    if action == "teacher":
        admin.show.say(
            N_("{name} is a teacher now.") if value else N_("{name} is not a teacher now."), name=name
        )
        admin.show.record(user=name, teacher=bool(value))
        return
    _print_users(admin, [user])
    if "channels" in user:
        _say_guest_channels(admin, user["channels"])


async def _issue_reset_link(admin: Admin, name: str, guest_until: float | None) -> None:
    await issue_link(admin, LinkKind.RESET, user=name)
    message = N_("Give this link only to {name}. It sets a new password once, and expires in a day.")
    admin.show.notice(message, name=name)
    admin.show.notice(N_("Once it is used, their bots stop until they get new tokens."))
    if guest_until and guest_until <= admin.now().wall:
        admin.show.notice(N_("Their access has ended. For the link to work, set a later date."))


async def _store_action(admin: Admin, name: str, action: str, value: Value, *, keep_webhooks: bool) -> None:
    if action == "admin" and not value:
        await departures.dismiss_administrator(admin, name, keep_webhooks=keep_webhooks)
    else:
        await send_request(admin, SetSetting("", _SETTING_BY_ACTION[action], "", name, value))


def _say_guest_channels(admin: Admin, channels: Sequence[str]) -> None:
    if channels:
        admin.show.say(N_("Their channels: {channels}"), channels=name_list(channels, len(channels)))
    else:
        admin.show.say(N_("They are in no channel."))


async def _set_guest(
    admin: Admin, name: str, new_end: Value, *, is_guest: bool, keep_invitations: bool
) -> None:
    until = None
    if not is_guest:
        await send_request(admin, SetSetting("", settings.GUEST, "", name, None))
        admin.show.say(N_("{name} is a member now, and can read all public channels."), name=name)
    else:
        if not (await fetch_settings(admin, name))[settings.GUEST]:
            await departures.make_guest(admin, name, keep_invitations=keep_invitations)
        if new_end is not None:
            await send_request(admin, SetSetting("", settings.GUEST_UNTIL, "", name, new_end or None))
        user = await _fetch_user(admin, name)
        until = user.get("guest_until")
        admin.show.say(N_("{name} is a guest now, and reads only the channels with a role."), name=name)
        _say_guest_channels(admin, user.get("channels", ()))
        say_when_access_ends(admin.show, until or 0.0, admin.now().wall)
    admin.show.record(user=name, guest=is_guest, guest_until=until)


async def _warn_of_consequences(admin: Admin, name: str, action: str | None, value: Value) -> None:
    if action in {"free", "admin", "teacher"} and not value:  # Both roles end with the password.
        await departures.warn_of_revoked_role(
            admin, name, administrator=action != "teacher", teacher=action != "admin"
        )


async def _set_random_password(admin: Admin, name: str) -> None:
    # Ask first, so that a failure leaves the password unchanged.
    about = await send_request(admin, ShowAbout(ReadLevel.LINEARIZABLE))
    assert isinstance(about, About)
    password = new_secret()  # a new password logs out all devices
    await send_request(admin, PasswordLogin(name, None, password, device=DEVICE_NAME, days=1))
    admin.show.say(N_("The new password of {name} is {password}"), name=name, password=password)
    admin.show.record(user=name, new_password=password)
    if about.has_mail:
        message = N_("This stops any e-mail to {name}, who can switch it on again in the web UI.")
        admin.show.notice(message, name=name)
    if about.sso:
        message = N_(
            "This removes any link of {name} to single sign-on. To link the account, they log in "
            "through the provider, and enter this password."
        )
        admin.show.notice(message, name=name)


async def _webhooks_named(admin: Admin, name: str) -> list[Webhook]:
    reply = await send_request(admin, ListWebhooks(ReadLevel.LINEARIZABLE, "", "", name))
    assert isinstance(reply, WebhookList)
    return list(reply.webhooks)


async def _change_webhook_name(
    admin: Admin, name: str, webhooks: list[Webhook], value: Value, *, free: bool, yes: bool
) -> None:
    """Apply a ``users`` action to a name that webhooks post under, which need not be a registered user.

    With ``free``, revoke those webhooks, which lets anybody take the name. Otherwise set the name's mute
    setting to ``value``.
    """
    if not free:
        await send_request(admin, SetSetting("", settings.MUTED, "", name, value))
    else:
        warning = N_(
            "The webhooks that post as {name} will stop working. Anybody will be able to take the "
            "name and read its private messages."
        )
        await admin.warn_and_confirm(warning, yes=yes, name=name)
        for webhook in webhooks:
            if webhook.channel:
                await send_request(admin, RevokeWebhook("", webhook.channel, webhook.id))
    is_legacy = any(not webhook.channel for webhook in webhooks)
    if is_legacy and free:  # removing the password also revokes the name's tokens
        await send_request(admin, SetSetting("", settings.PASSWORD, "", name, None))
    _print_users(admin, [await (_fetch_user(admin, name) if is_legacy else _webhook_row(admin, name))])


async def _new_token(admin: Admin, name: str, *, yes: bool) -> None:
    """Create a token for a bot, whose password is set to a random value that is never shown."""
    await send_request(admin, Login(name, careful=True))  # registers the name if it is new
    if (await _fetch_user(admin, name))["password"]:
        warning = N_("The current password and tokens of {name} will stop working.")
        await admin.warn_and_confirm(warning, yes=yes, name=name)
    login = await send_request(
        admin, PasswordLogin(name, None, new_secret(), device=DEVICE_NAME, days=TOKEN_DAYS_MAX)
    )
    assert isinstance(login, LoggedIn)
    admin.show.result([login.token], user=name, token=login.token)


def _user_row(admin: Admin, person: Person, sso_only: Container[str] = ()) -> UserRow:
    return {
        "user": person.name,
        "password": person.has_password,
        "administrator": person.is_administrator,
        "muted_until": person.muted_until if person.muted_until > admin.now().wall else None,
        "removed": person.is_removed,
        "display_name": person.display_name or None,
        **({"sso_only": True} if person.name in sso_only else {}),
        **guest_fields(person),
    }


async def _fetch_user(admin: Admin, name: str) -> UserRow:
    await fetch_settings(admin, name)  # suggests a similar name if this one is unknown
    (page,) = await fetch_people_pages(admin, name)
    if not page.people:
        return await _webhook_row(admin, name)
    row = _user_row(admin, page.people[0], page.sso_only)
    return row | {"channels": page.guest_channels} if row.get("guest") else row


async def _webhook_row(admin: Admin, name: str) -> UserRow:
    """Return the row for a name that belongs to webhooks, not to a person."""
    muted_until = (await fetch_settings(admin))[settings.MUTED].get(name, 0.0)
    return _user_row(admin, Person(name, "", False, False, False, muted_until))


async def _list_users(admin: Admin) -> None:
    pages = await fetch_people_pages(admin)
    rows = (_user_row(admin, person, page.sso_only) for page in pages for person in page.people)
    users = [user for user in rows if user["password"] or user["muted_until"] or user["removed"]]
    if users:
        _print_users(admin, users)
    else:
        admin.show.say(N_("No user has a password or is muted."))


def _print_users(admin: Admin, users: Iterable[UserRow]) -> None:
    say, rows, guests = admin.show.language.translate, [], []
    for user in users:
        admin.show.record(**user)
        until = "-" if user["muted_until"] is None else format_time(user["muted_until"])
        password, administrator, removed = (
            say(N_("yes") if user[key] else N_("no")) for key in ("password", "administrator", "removed")
        )
        if user.get("sso_only"):
            password = say(N_("no"))
        rows.append((user["user"], password, administrator, until, removed, user["display_name"] or "-"))
        end = user.get("guest_until")
        guests.append(format_end(end) if end else say(N_("yes") if user.get("guest") else N_("no")))
    headings = (
        N_("user"),
        N_("password"),
        N_("administrator"),
        N_("muted until"),
        N_("removed"),
        N_("display name"),
    )
    if set(guests) <= {say(N_("no"))}:
        admin.show.table(headings, rows)
    else:
        admin.show.table(
            (*headings, N_("guest")), [(*row, guest) for row, guest in zip(rows, guests, strict=True)]
        )
