"""Removes or erases those who have left: one person, or all whom a file names."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

import attrs

from bulletin.cli.admin.accounts import fetch_accounts, fetch_administrators, fetch_user_page
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import send_batch
from bulletin.cli.admin.departure_preview import Preview
from bulletin.cli.admin.leftovers import say_leftovers
from bulletin.cli.admin.old_copies import say_old_copies
from bulletin.cli.admin.open_invitations import Replacement, list_invitations
from bulletin.cli.admin.personal_data import erase_accounts
from bulletin.cli.admin.removal_effects import name_bots_and_channels, preview_removal
from bulletin.cli.last_teacher import warn_before_revocation
from bulletin.cli.lists.files import read_list_file
from bulletin.cli.lists.leavers import read_leavers
from bulletin.cli.lists.options import Words
from bulletin.cli.lists.preview import describe_columns, notify_of_encodings
from bulletin.cli.members import report_revoked
from bulletin.cli.output import describe_refusal, name_list
from bulletin.cli.progress import Progress
from bulletin.cli.spreadsheets import as_cell, table_line
from bulletin.core.board.settings import ADMINISTRATOR, BANNED, GUEST
from bulletin.core.class_lists.headings import Column
from bulletin.core.errors import N_, Refusal
from bulletin.core.operations.accounts import Account
from bulletin.core.operations.erasure import EraseUser, ListUserPosts
from bulletin.core.operations.replies import Webhook
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import OPERATOR, ReadLevel
from bulletin.i18n import UserError
from bulletin.storage.offline.offline_reader import find_server_directories

_REMOVALS_PER_BATCH: Final = 50
"""A batch is applied in one turn of the server, and each removal also ends logins, roles and bots."""

_REMOVAL: Final = N_("This ends the logins, roles and bots of these people ({number}). Their posts stay.")
_ERASURE: Final = N_(
    "This permanently deletes these accounts ({number}) with all their posts, sent messages, attachments, "
    "reactions, votes, bots and settings."
)
_SECOND_QUESTION_FOLLOWS: Final = N_(
    "A second question asks about the accounts that may still be in use ({number}): {users}"
)


async def list_latest_spaces(admin: Admin) -> None:
    """Print each person's user name, latest space and display name, as lines that `remove_or_erase_listed` reads."""
    accounts = [
        each
        for each in (await fetch_accounts(admin.board)).accounts
        if not (each.is_erased or each.person.owner)
    ]
    headings = N_("user"), N_("latest space"), N_("display name")
    admin.show.line(table_line(map(admin.show.language.of_keywords.translate, headings), "\t"))
    for each in sorted(accounts, key=lambda each: (each.latest_space, each.name)):
        cells = each.name, each.latest_space, each.person.display_name
        line = table_line(cells, "\t")
        admin.show.result([line], user=cells[0], latest_space=cells[1] or None, display_name=cells[2] or None)


async def warn_of_lost_roles(admin: Admin, leaving: Collection[str]) -> None:
    """Warn if these people include the last administrator, or a space's last owner or teacher."""
    administrators = await fetch_administrators(admin.board)
    if administrators and all(name in leaving for name in administrators):
        warning = N_("{name} is the last administrator. Appoint another with: {command}")
        admin.show.notice(warning, name=administrators[-1], command=admin.command("users", "NAME", "admin"))
    lost, kept = set[str](), set[str]()
    teachers = []
    for each in (await fetch_accounts(admin.board)).accounts:
        (lost if (each.person.owner or each.name) in leaving else kept).update(each.owned_spaces)
        if (each.person.may_invite or each.person.is_administrator) and each.name in leaving:
            teachers.append(each.name)
    if spaces := sorted(lost - kept):
        warning = N_("These spaces lose their last owner: {spaces}. Appoint others with 'space owner'.")
        admin.show.notice(warning, spaces=name_list(spaces, len(spaces)))
    await warn_before_revocation(admin.show, admin.board, teachers)


async def warn_of_revoked_role(admin: Admin, name: str, *, administrator: bool, teacher: bool) -> None:
    """Warn if a class depends on the roles that a person loses. Either role counts as a teacher's."""
    page = await fetch_user_page(admin.board, name)
    if not any(
        (each.is_administrator and not administrator) or (each.may_invite and not teacher)
        for each in page.people
    ):
        await warn_before_revocation(admin.show, admin.board, [name])


async def remove_user(
    admin: Admin, name: str, *, is_removed: bool, keep_webhooks: bool, keep_invitations: bool
) -> None:
    """Remove one person, and replace the invitations with which they could come back.

    The output also names the bots and webhooks that stop working.

    :param is_removed: whether they were removed earlier. No invitation is replaced then, because they have
        had no access to the ones that were created since.
    """
    await warn_of_lost_roles(admin, [name])
    preview = await preview_removal(admin, [name])
    name_bots_and_channels(admin, preview)
    invitations = (
        Replacement(admin) if is_removed else await Replacement.offer(admin, preview, keep=keep_invitations)
    )
    await admin.board.set(BANNED, True, which=name, keep_webhooks=keep_webhooks)
    report_revoked(admin.show, () if keep_webhooks else preview.webhooks)
    await invitations.carry_out()


async def dismiss_administrator(admin: Admin, name: str, *, keep_webhooks: bool) -> None:
    """Revoke an administrator's rights. Name the webhooks that this revokes."""
    preview = await preview_removal(admin, [name], dismisses=True)
    await admin.board.set(ADMINISTRATOR, None, which=name, keep_webhooks=keep_webhooks)
    report_revoked(admin.show, () if keep_webhooks else preview.webhooks)


async def make_guest(admin: Admin, name: str, *, keep_invitations: bool) -> None:
    """Demote a member. Name the webhooks that this revokes, and replace the invitations that create members."""
    preview = await preview_removal(admin, [name])
    for_members = tuple(each for each in preview.invitations if each.guests is None)
    invitations = await Replacement.offer(
        admin, attrs.evolve(preview, invitations=for_members), keep=keep_invitations
    )
    await admin.board.set(GUEST, True, which=name)
    report_revoked(admin.show, preview.webhooks)
    await invitations.carry_out()


def _affected(accounts: Iterable[Account], *, erases: bool) -> list[str]:
    """Return the names of those whom the erasure or removal changes, because it hasn't happened to them yet."""
    return [each.name for each in accounts if not (each.is_erased if erases else each.person.is_removed)]


async def erase_user(
    admin: Admin, name: str, *, yes: bool, discards_evidence: bool, keep_invitations: bool
) -> None:
    await admin.board.ask(ListUserPosts(ReadLevel.LINEARIZABLE, name))  # refuses an unknown name first
    await warn_of_lost_roles(admin, [name])
    named = (each for each in (await fetch_accounts(admin.board)).accounts if each.name == name)
    preview = await preview_removal(admin, _affected(named, erases=True))
    report_revoked(admin.show, preview.webhooks, dry_run=True)
    name_bots_and_channels(admin, preview)
    warning = N_(
        "This permanently deletes the account {name} with all its posts, sent messages, attachments, "
        "reactions, votes, bots and settings."
    )
    await admin.warn_and_confirm(warning, yes=yes, name=name)
    invitations = await Replacement.offer(admin, preview, keep=keep_invitations)
    count, skipped = await erase_accounts(admin, [name], invitations.carry_out)
    if skipped:  # Without the option, the board refuses again, and its message says why.
        await admin.board.ask(EraseUser(OPERATOR, name, discards_evidence=discards_evidence))
        count, _ = await erase_accounts(admin, [name], invitations.carry_out)
    message = N_("Erased {name}. Deleted posts: {number}. Earlier backups still contain them.")
    admin.show.say(message, name=name, number=count)
    admin.show.record(user=name, erased=True, deleted=count)
    await _say_remaining_copies(admin)


async def _say_remaining_copies(admin: Admin) -> None:
    say_old_copies(admin, with_current=True)
    for server in find_server_directories(admin.options["data"])[:1]:
        await say_leftovers(admin, server)


async def remove_or_erase_listed(
    admin: Admin,
    file: str,
    named: Mapping[Column, str],
    words: Words,
    *,
    ignored: Collection[str],
    skipped_lines: Collection[int],
    erases: bool,
    keep_webhooks: bool,
    keep_invitations: bool,
    unless_in_use: bool,
    yes: bool,
    dry_run: bool,
) -> None:
    """Remove or erase the people in a file, after showing who they are.

    A second question asks about the accounts that may still be in use. With ``unless_in_use``, or if nobody
    can be asked, they are skipped instead.
    """
    show, (text, encoding) = admin.show, read_list_file(file)
    notify_of_encodings(show, {file: encoding})
    accounts = (await fetch_accounts(admin.board)).accounts
    spellings = {name for each in accounts for name in _spellings(each)}
    labels = {as_cell(cell) for each in accounts for cell in (each.latest_space, each.person.display_name)}
    leavers = read_leavers(
        text,
        spellings,
        named,
        words,
        erases=erases,
        ignored=ignored,
        skipped_lines=skipped_lines,
        labels=labels,
    )
    if leavers.columns.used:
        show.line(describe_columns(show, leavers.columns))
    matches = _match(admin, leavers.names, accounts)
    chosen = {each.name: each for each in matches.values()}
    user_by_line = {
        line: matches[name].name for line, name in leavers.name_by_line.items() if name in matches
    }
    if erases:  # An unfinished erasure has lost its name claim, so the file may no longer find it.
        chosen |= {
            each.name: each
            for each in accounts
            if each.is_erased and each.person.has_password and not each.person.owner
        }
    if not chosen:
        raise UserError(
            N_(
                "Nothing was changed, because none of these people has an account. "
                "If another column has the user names, add --columns user=HEADING"
            )
            if leavers.columns.used
            else N_("Nothing was changed. The file needs one user name in each line, or a column 'user'.")
        )
    preview = await Preview.fetch(admin, chosen, text, user_by_line)
    preview.print()
    spared, doubtful = ([], preview.in_use) if admin.can_ask and not unless_in_use else (preview.in_use, [])
    planned = _without(chosen, spared)
    show.record(type="plan", users=list(planned), columns=leavers.columns._asdict(), **preview.fields())
    # Staff are always doubtful. If a second question follows, the warning about their roles belongs there.
    if not doubtful or dry_run:
        await warn_of_lost_roles(admin, planned)
    await _say_effects(admin, planned, erases=erases, keep_webhooks=keep_webhooks, dry_run=dry_run)
    _say_spared(admin, spared)
    if doubtful:
        show.notice(_SECOND_QUESTION_FOLLOWS, number=len(doubtful), users=name_list(doubtful))
    if len(planned) > len(doubtful):
        show.notice(_ERASURE if erases else _REMOVAL, number=len(planned) - len(doubtful))
    # Ask even if every account is doubtful, or a habitual first "y" would answer the second question.
    if not await admin.approve_plan(yes=yes or not planned, dry_run=dry_run):
        return
    if doubtful and not await _includes_in_use(admin, preview, planned, erases=erases):
        _say_spared(admin, doubtful)
        planned = _without(planned, doubtful)
    effects = await preview_removal(admin, _affected(planned.values(), erases=erases))
    invitations = await Replacement.offer(admin, effects, keep=keep_invitations)
    if erases:
        await _erase_listed(admin, planned, invitations)
    else:
        await _remove_listed(admin, planned, invitations, effects.webhooks, keep_webhooks=keep_webhooks)


async def _say_effects(
    admin: Admin, planned: Mapping[str, Account], *, erases: bool, keep_webhooks: bool, dry_run: bool
) -> None:
    effects = await preview_removal(admin, _affected(planned.values(), erases=erases))
    report_revoked(admin.show, effects.webhooks if erases or not keep_webhooks else (), dry_run=True)
    name_bots_and_channels(admin, effects)
    if dry_run:  # A real run lists the invitations later, when it asks whether to replace them.
        list_invitations(admin, effects)


async def _includes_in_use(admin: Admin, preview: Preview, planned: Collection[str], *, erases: bool) -> bool:
    """Show again the accounts that may be in use, and ask whether to include them."""
    preview.print_people(preview.in_use)
    await warn_of_lost_roles(admin, planned)
    admin.show.notice(_ERASURE if erases else _REMOVAL, number=len(preview.in_use))
    question = (
        N_("These accounts may still be in use ({number}): {users}. Erase them too? [y/N]")
        if erases
        else N_("These accounts may still be in use ({number}): {users}. Remove them too? [y/N]")
    )
    return await admin.ask_yes_or_no(question, number=len(preview.in_use), users=name_list(preview.in_use))


def _without(accounts: Mapping[str, Account], names: Iterable[str]) -> dict[str, Account]:
    unwanted = set(names)
    return {name: each for name, each in accounts.items() if name not in unwanted}


def _say_spared(admin: Admin, names: Sequence[str]) -> None:
    if names:
        message = N_("Skipped, because these accounts may still be in use ({number}): {users}")
        admin.show.notice(message, number=len(names), users=name_list(names, len(names)))
        admin.show.notice(N_("To include somebody, give that name instead of --names-from."))
        admin.show.record(type="skipped", reason="in_use", users=names)


async def _remove_listed(
    admin: Admin,
    chosen: Mapping[str, Account],
    invitations: Replacement,
    webhooks: Sequence[Webhook],
    *,
    keep_webhooks: bool,
) -> None:
    show, remaining = admin.show, _affected(chosen.values(), erases=False)
    with Progress(show.console) as progress:
        for start in range(0, len(remaining), _REMOVALS_PER_BATCH):
            progress.bar(show.translate(N_("Removing")), start, len(remaining), f"{start} / {len(remaining)}")
            names, now = remaining[start : start + _REMOVALS_PER_BATCH], admin.now().wall
            batch = [
                (SetSetting(OPERATOR, BANNED, which=name, value=True, keeps_webhooks=keep_webhooks), now)
                for name in names
            ]
            for name, result in zip(names, await send_batch(admin, batch), strict=True):
                if isinstance(result, Refusal):
                    why = describe_refusal(result, show.language)
                    raise UserError(N_("{name} was not removed: {why}"), name=name, why=why)
                # Replace the invitations after the first batch. If the command is interrupted, a second run
                # can no longer find out which spaces the people of that batch were in.
                await invitations.carry_out()
    report_revoked(show, () if keep_webhooks else webhooks)
    show.say(N_("People removed: {number}"), number=len(chosen))
    show.record(type="removed", users=list(chosen))


async def _erase_listed(admin: Admin, chosen: Mapping[str, Account], invitations: Replacement) -> None:
    show = admin.show
    count, skipped = await erase_accounts(
        admin, list(chosen), invitations.carry_out, {name for name in chosen if chosen[name].is_erased}
    )
    if skipped:
        message = N_("Skipped, because an open or kept report involves them ({number}): {users}")
        show.notice(message, number=len(skipped), users=name_list(skipped, len(skipped)))
        show.record(type="skipped", reason="evidence", users=skipped)
        chosen = {name: each for name, each in chosen.items() if name not in skipped}
    message = N_("Erased accounts: {accounts}. Deleted posts: {number}. Earlier backups still contain them.")
    show.say(message, accounts=len(chosen), number=count)
    show.record(type="erased", users=list(chosen), deleted=count)
    await _say_remaining_copies(admin)


def _spellings(account: Account) -> set[str]:
    return {account.name, as_cell(account.name), f"@{account.name}", account.claim} - {""}


def _match(admin: Admin, rows: Sequence[str], accounts: Iterable[Account]) -> dict[str, Account]:
    """Map each row that is exactly a user name or a name claim to its account. ``@NAME`` is only a user name.

    :raises UserError: a row is ambiguous. Skipping it won't do: in a second run, it may have one meaning left.
    """
    meanings: defaultdict[str, list[Account]] = defaultdict(list)
    for each in accounts:
        for name in _spellings(each):
            meanings[name].append(each)
    for name, found in list(meanings.items()):  # A spreadsheet turns 00731 into 731.
        if name.startswith("0") and name.isdigit() and (short := meanings.get(name.lstrip("0") or "@")):
            short += [each for each in found if each not in short]
    if ambiguous := [row for row in rows if len(meanings[row]) > 1]:
        listed = (f"{row} ({', '.join('@' + each.name for each in meanings[row])})" for row in ambiguous)
        message = N_("Nothing was changed, because these rows are ambiguous. Write the right @name: {rows}")
        raise UserError(message, rows="; ".join(listed))
    if unknown := [row for row in rows if not meanings[row]]:
        message = N_(
            "Skipped, because no account has exactly this name and capitalization ({number}): {users}"
        )
        admin.show.notice(message, number=len(unknown), users=name_list(unknown, len(unknown)))
        admin.show.record(type="skipped", reason="unknown", users=unknown)
    return {row: each for row in rows for each in meanings[row]}
