"""The ``users`` command, which manages passwords, bot tokens, administrators, mutes and removals."""

from base64 import b32encode
from collections.abc import Container, Iterable, Sequence
from functools import partial
from pathlib import Path
from secrets import token_bytes
from typing import Any, Final

import attrs

from bulletin.cli.admin import departures
from bulletin.cli.admin.accounts import fetch_accounts, fetch_user_page, fetch_user_settings
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.links import print_link
from bulletin.cli.admin.open_invitations import KEEP_INVITATIONS
from bulletin.cli.admin.personal_data import export_user
from bulletin.cli.guests import format_end, guest_fields, parse_last_day, say_when_access_ends
from bulletin.cli.lists.options import COLUMNS, HEADINGS, LINES, WORDS, Words
from bulletin.cli.members import KEEP_WEBHOOKS, report_revoked
from bulletin.cli.moderation import DELETE_RECENT, parse_duration, report_deleted
from bulletin.cli.output import format_time, name_list
from bulletin.cli.parser import YES, Argument, Command, command, run_subcommand, subcommand
from bulletin.cli.progress import Progress
from bulletin.client.community import fetch_people_pages
from bulletin.core.board import settings
from bulletin.core.board.commands import Value
from bulletin.core.errors import N_
from bulletin.core.limits import TOKEN_DAYS_MAX
from bulletin.core.operations.basics import Login, PasswordLogin
from bulletin.core.operations.people import DeleteRecent
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.replies import Webhook
from bulletin.core.operations.table import OPERATOR, ReadLevel
from bulletin.core.operations.webhooks import ListWebhooks
from bulletin.i18n import UserError
from bulletin.runtime.option_types import DIRECTORY, FILE_NAME, FLAG, Option, OptionType, choice

DEVICE_NAME: Final = "bulletin-admin"
"""The device name under which this program's logins appear in a user's list of devices."""

UserRow = dict[str, Any]
"""One user's row in the output of the ``users`` command. Its keys are those of the JSON output."""


def new_secret() -> str:
    """Generate a password that is easy to type: 16 lower-case letters and digits, without 0 and 1."""
    return b32encode(token_bytes(10)).decode().lower()


def _parse_new_end(text: str) -> float:
    """Return the time at which a guest's access will end. For ``-``, return 0, which means no end."""
    return 0.0 if text == "-" else parse_last_day(text)


async def _show(admin: Admin, name: str) -> None:
    user = await _fetch_user(admin, name)
    _print_users(admin, [user])
    if "channels" in user:
        _say_guest_channels(admin, user["channels"])


async def _set(setting: str, admin: Admin, name: str, value: Value = None) -> None:
    await _fetch_user(admin, name)
    await admin.board.set(setting, value, which=name)
    await _show(admin, name)


async def _mute(
    admin: Admin, name: str, seconds: int | None, *, delete_recent: bool, everything: bool
) -> None:
    if delete_recent:
        admin.require_unambiguous_board()
    if webhooks := await _webhooks_named(admin, name):
        await admin.board.set(settings.MUTED, seconds, which=name)
        await _show_webhook_name(admin, name, webhooks)
    else:
        await _set(settings.MUTED, admin, name, seconds)
    if delete_recent:
        await _delete_recent(admin, name, everything=everything)


async def _remove(admin: Admin, name: str, *, delete_recent: bool, everything: bool, **keeps: bool) -> None:
    admin.require_unambiguous_board()
    is_removed = (await _fetch_user(admin, name))["removed"]
    # A webhook with an imported bot's name goes on posting after the bot's removal, so it must be revoked.
    # Such a bot has a locked password. The name of any other webhook has none, and its removal is enough.
    namesakes = [each for each in await _webhooks_named(admin, name) if each.channel]
    if namesakes:
        accounts = (await fetch_accounts(admin.board)).accounts
        people = [each.person for each in accounts if each.name == name]
        is_removed = any(each.is_removed for each in people)
        namesakes = namesakes if any(each.has_password for each in people) else []
    del keeps["yes"]  # The code that asks for confirmation reads ``--yes`` from the options.
    await departures.remove_user(admin, name, is_removed=is_removed, **keeps)
    if not keeps["keep_webhooks"]:
        for webhook in namesakes:
            await admin.board.revoke_webhook(webhook.channel, webhook.id)
        report_revoked(admin.show, namesakes)
    _print_users(admin, [await _fetch_user(admin, name)])
    if delete_recent:
        await _delete_recent(admin, name, everything=everything)


async def _erase(admin: Admin, name: str, *, discard_evidence: bool, **flags: bool) -> None:
    admin.require_unambiguous_board()
    await departures.erase_user(admin, name, discards_evidence=discard_evidence, **flags)


async def _remove_or_erase_listed(admin: Admin, action: str, names_from: str, **options: Any) -> None:
    admin.require_unambiguous_board()
    columns, words = options.pop("columns") or {}, options.pop("map") or Words()
    ignored, skipped = options.pop("ignore_columns") or (), options.pop("skip_lines") or ()
    await departures.remove_or_erase_listed(
        admin,
        names_from,
        columns,
        words,
        ignored=ignored,
        skipped_lines=skipped,
        erases=action == "erase",
        **options,
    )


async def _export(admin: Admin, name: str, directory: Path) -> None:
    # An unknown name is refused before the directory is created.
    await fetch_user_settings(admin.board, name)
    await export_user(admin, name, directory)


async def _delete_recent(admin: Admin, name: str, *, everything: bool) -> None:
    total = 0
    with Progress(admin.show.console) as progress:
        while True:
            reply = await admin.board.ask(DeleteRecent(OPERATOR, name, everything))
            if not (reply.count or reply.more):
                break
            total += reply.count
            progress.update(admin.show.language.count("{number} post", "{number} posts", total))
    report_deleted(admin.show, name, total)


async def _require_password(admin: Admin, name: str) -> None:
    if not (await _fetch_user(admin, name))["password"]:
        template = N_("{name} has no password, so anybody can use the name. First run: {command}")
        raise UserError(template, name=name, command=admin.command("users", name, "password"))


async def _set_administrator(admin: Admin, name: str, no: str | None, *, keep_webhooks: bool) -> None:
    if no:
        await _fetch_user(admin, name)
        await departures.warn_of_revoked_role(admin, name, administrator=True, teacher=False)
        await departures.dismiss_administrator(admin, name, keep_webhooks=keep_webhooks)
    else:
        await _require_password(admin, name)
        await admin.board.set(settings.ADMINISTRATOR, True, which=name)
    await _show(admin, name)


async def _set_teacher(admin: Admin, name: str, no: str | None) -> None:
    if no:
        await _fetch_user(admin, name)
        await departures.warn_of_revoked_role(admin, name, administrator=False, teacher=True)
    else:
        await _require_password(admin, name)
    await admin.board.set(settings.MAY_INVITE, None if no else True, which=name)
    admin.show.say(N_("{name} is not a teacher now.") if no else N_("{name} is a teacher now."), name=name)
    admin.show.record(user=name, teacher=not no)


async def _issue_reset_link(admin: Admin, name: str) -> None:
    guest_until = (await _fetch_user(admin, name)).get("guest_until")
    print_link(admin, await admin.board.create_reset_link(name))
    message = N_("Give this link only to {name}. It sets a new password once, and expires in a day.")
    admin.show.notice(message, name=name)
    admin.show.notice(N_("Once it is used, their bots stop until they get new tokens."))
    if guest_until and guest_until <= admin.now().wall:
        admin.show.notice(N_("Their access has ended. For the link to work, set a later date."))


def _say_guest_channels(admin: Admin, channels: Sequence[str]) -> None:
    if channels:
        admin.show.say(N_("Their channels: {channels}"), channels=name_list(channels, len(channels)))
    else:
        admin.show.say(N_("They are in no channel."))


async def _make_member(admin: Admin, name: str) -> None:
    await admin.board.set(settings.GUEST, None, which=name)
    admin.show.say(N_("{name} is a member now, and can read all public channels."), name=name)
    admin.show.record(user=name, guest=False, guest_until=None)


async def _make_guest(admin: Admin, name: str, new_end: float | None, **flags: bool) -> None:
    if not (await fetch_user_settings(admin.board, name))[settings.GUEST]:
        await departures.make_guest(admin, name, keep_invitations=flags["keep_invitations"])
    if new_end is not None:
        await admin.board.set(settings.GUEST_UNTIL, new_end or None, which=name)
    user = await _fetch_user(admin, name)
    until = user.get("guest_until")
    admin.show.say(N_("{name} is a guest now, and reads only the channels with a role."), name=name)
    _say_guest_channels(admin, user.get("channels", ()))
    say_when_access_ends(admin.show, until or 0.0, admin.now().wall)
    admin.show.record(user=name, guest=True, guest_until=until)


async def _set_random_password(admin: Admin, name: str) -> None:
    await _fetch_user(admin, name)
    # Ask first, so that a failure leaves the password unchanged.
    about = await admin.board.about()
    password = new_secret()  # a new password logs out all devices
    await admin.board.ask(PasswordLogin(name, None, password, device=DEVICE_NAME, days=1))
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
    reply = await admin.board.ask(ListWebhooks(ReadLevel.LINEARIZABLE, author=name))
    return list(reply.webhooks)


async def _free(admin: Admin, name: str, *, yes: bool) -> None:
    """Let anybody take a name. If webhooks post under it, it need not be a registered user."""
    if webhooks := await _webhooks_named(admin, name):
        warning = N_(
            "The webhooks that post as {name} will stop working. Anybody will be able to take the "
            "name and read its private messages."
        )
        await admin.warn_and_confirm(warning, yes=yes, name=name)
        for webhook in webhooks:
            if webhook.channel:
                await admin.board.revoke_webhook(webhook.channel, webhook.id)
        # A legacy webhook has no channel. It is a token of the name, so removing the password revokes it.
        if not all(webhook.channel for webhook in webhooks):
            await admin.board.set(settings.PASSWORD, None, which=name)
        await _show_webhook_name(admin, name, webhooks)
        return
    await _fetch_user(admin, name)
    # Without a password, the user is no longer an administrator or a teacher.
    await departures.warn_of_revoked_role(admin, name, administrator=True, teacher=True)
    warning = N_("Anybody will be able to take the name {name} and read its private messages.")
    await admin.warn_and_confirm(warning, yes=yes, name=name)
    await admin.board.set(settings.PASSWORD, None, which=name)
    await _show(admin, name)


async def _show_webhook_name(admin: Admin, name: str, webhooks: Iterable[Webhook]) -> None:
    is_legacy = any(not webhook.channel for webhook in webhooks)
    _print_users(admin, [await (_fetch_user(admin, name) if is_legacy else _webhook_row(admin, name))])


async def _new_token(admin: Admin, name: str, *, yes: bool) -> None:
    """Create a token for a bot, whose password is set to a random value that is never shown."""
    await admin.board.ask(Login(name, careful=True))  # registers the name if it is new
    if (await _fetch_user(admin, name))["password"]:
        warning = N_("The current password and tokens of {name} will stop working.")
        await admin.warn_and_confirm(warning, yes=yes, name=name)
    login = await admin.board.ask(
        PasswordLogin(name, None, new_secret(), device=DEVICE_NAME, days=TOKEN_DAYS_MAX)
    )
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
    await fetch_user_settings(admin.board, name)  # suggests a similar name if this one is unknown
    page = await fetch_user_page(admin.board, name)
    if not page.people:
        return await _webhook_row(admin, name)
    row = _user_row(admin, page.people[0], page.sso_only)
    return row | {"channels": page.guest_channels} if row.get("guest") else row


async def _webhook_row(admin: Admin, name: str) -> UserRow:
    """Return the row for a name that belongs to webhooks, not to a person."""
    muted_until = (await admin.board.settings(mine=True))[settings.MUTED].get(name, 0.0)
    return _user_row(admin, Person(name, "", False, False, False, muted_until))


async def _list_users(admin: Admin) -> None:
    pages = await fetch_people_pages(admin.board)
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


_NO: Final = Argument("no", "no", choice("no"), optional=True)
_EVERYTHING: Final = Option(
    "everything", FLAG, N_("with --delete-recent: also their private messages and new channels")
)
_DELETE_EVERYTHING: Final = attrs.evolve(_EVERYTHING, needs="delete-recent")
_FILE_FORMAT: Final = (
    Option("columns", COLUMNS, N_("the headings, as in user=Login,status=Phase")),
    Option("ignore-columns", HEADINGS, N_("the columns that don't say who is meant")),
    Option("skip-lines", LINES, N_("the numbers of the lines to skip, as in 3,17")),
    Option("map", WORDS, N_("what other statuses mean, as in G=left-school")),
)
_SAFEGUARDS: Final = (
    Option("unless-in-use", FLAG, N_("leave out staff, bots and anybody enrolled")),
    Option("dry-run", FLAG, N_("only show the people")),
)
_IGNORED: Final = YES, KEEP_WEBHOOKS, *_FILE_FORMAT
_declare: Final = partial(subcommand, ignores=_IGNORED)
_SUBCOMMANDS: Final[tuple[Command, ...]] = (
    _declare("show", _show, N_("show the user"), ignores=(*_IGNORED, *_SAFEGUARDS)),
    _declare("reset", _issue_reset_link, N_("print a link with which the user chooses a new password")),
    _declare("password", _set_random_password, N_("set a random password")),
    _declare("token", _new_token, N_("print a new token, for a bot's BULLETIN_TOKEN"), options=(YES,)),
    _declare("free", _free, N_("remove the password, so that anybody can take the name"), options=(YES,)),
    _declare(
        "admin",
        _set_administrator,
        N_("grant administrator rights; no revokes them"),
        _NO,
        options=(KEEP_WEBHOOKS,),
    ),
    _declare(
        "teacher",
        _set_teacher,
        N_("make the user a teacher, whose links create accounts; no undoes that"),
        _NO,
    ),
    _declare(
        "guest",
        _make_guest,
        N_(
            "let the user read only the channels where they have a role, until the end of that day; "
            "- removes the end date"
        ),
        Argument("YYYY-MM-DD", "new_end", OptionType(_parse_new_end), optional=True),
        options=(KEEP_INVITATIONS, YES),
        # ``--keep-webhooks`` is not among these options, because a guest can't keep webhooks.
        ignores=_FILE_FORMAT,
    ),
    _declare("member", _make_member, N_("make a guest a member, who can read all public channels")),
    _declare(
        "mute",
        _mute,
        N_("mute the user for a time such as 30min, 2h or 7d; no unmutes"),
        Argument(
            N_("TIME"), "seconds", OptionType(lambda text: None if text == "no" else parse_duration(text))
        ),
        options=(attrs.evolve(DELETE_RECENT, needs="seconds"), _DELETE_EVERYTHING),
    ),
    _declare(
        "remove",
        _remove,
        N_("end the user's logins and roles, revoke their webhooks, and reserve the name"),
        options=(KEEP_WEBHOOKS, KEEP_INVITATIONS, DELETE_RECENT, _DELETE_EVERYTHING, YES),
    ),
    _declare(
        "restore",
        partial(_set, settings.BANNED),
        N_("let a removed user back in, without their logins, roles and webhooks"),
    ),
    _declare(
        "name",
        partial(_set, settings.DISPLAY_NAME),
        N_("change the display name; - removes it"),
        Argument(
            N_("TEXT"), "value", OptionType(lambda text: None if text.strip() in {"", "-"} else text.strip())
        ),
    ),
    _declare(
        "export",
        _export,
        N_("save everything that the user posted"),
        Argument(N_("DIRECTORY"), "directory", DIRECTORY),
    ),
    _declare(
        "erase",
        _erase,
        N_("permanently delete the account and all its data"),
        options=(
            Option("discard-evidence", FLAG, N_("discard the reports that would prevent it")),
            KEEP_INVITATIONS,
            YES,
        ),
    ),
    _declare(
        "--latest-space",
        lambda admin, **_: departures.list_latest_spaces(admin),
        N_("list everybody with their latest space, to help write a file for --names-from"),
        options=(Option("latest-space", FLAG, N_("list everybody with their latest space")),),
        ignores=(*_IGNORED, *_SAFEGUARDS, DELETE_RECENT, _EVERYTHING),
    ),
    _declare(
        "--names-from",
        _remove_or_erase_listed,
        N_("remove or erase the people in a file, instead of NAME"),
        Argument("remove|erase", "action", choice("remove", "erase")),
        options=(
            Option("names-from", FILE_NAME, N_("the file with the people")),
            *_FILE_FORMAT,
            *_SAFEGUARDS,
            KEEP_WEBHOOKS,
            KEEP_INVITATIONS,
            YES,
        ),
        ignores=(_EVERYTHING,),
    ),
)


@command(
    "user",
    N_("Without NAME, lists the users who have a password, or are muted or removed."),
    Argument(N_("NAME"), "name", optional=True),
    children=_SUBCOMMANDS,
)
async def users(admin: Admin, **parameters: Any) -> None:
    if "name" in parameters and not parameters["name"]:
        await _list_users(admin)
    else:
        await run_subcommand(admin, **parameters)
