"""Finds the names that stop an import, and suggests lines for the file of names that resolve them."""

from collections import Counter
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.importer.names import PLACEHOLDER, SKIP, fits_right_side, without_tilde
from bulletin.cli.admin.importer.plan import Author, Plan
from bulletin.cli.admin.importer.target import Target
from bulletin.core.board.text.lookalikes import search_form
from bulletin.core.errors import N_
from bulletin.runtime.escape import escape_controls

_IMPORTED_CHANNELS: Final = N_(
    "These channels hold an earlier import that differs from this one. Choose new names, with these lines in "
    "a file for --names. If it is the same history, exported or converted differently, write - on the right "
    "to keep a finished channel, or delete the channel to import it again:"
)
_UNFINISHED_CHANNELS: Final = N_(
    "An interrupted import can't continue without its erased authors. Also delete these unfinished channels, "
    "so that they start over: {channels}"
)
_TAKEN_CHANNELS: Final = N_(
    "These channel names are taken, and an import writes only into new channels. Choose a name with "
    "--channel, or with these lines in a file for --names:"
)
_TAKEN_AUTHORS: Final = N_(
    "These authors' names are taken, or look like names that are. Put these lines into a file for "
    "--names. Keep the account on the right if it is the same person, or else write a new name:"
)
_UNNAMED_AUTHORS: Final = N_(
    "Who exported this chat? WhatsApp doesn't name them. Put this line into a file for --names, with their "
    "account or name on the right:"
)
_ERASED_AUTHORS: Final = N_(
    "These authors' names were erased from the board, or look like names that were. To leave them out, put "
    "these lines into a file for --names. If one is another person, write a new name on the right:"
)


def show_conflicts(admin: Admin, plan: Plan, target: Target) -> bool:
    """Explain how to resolve the conflicts, and return whether there are any."""
    placeholder, progress = admin.show.language.of_keywords.translate(PLACEHOLDER), target.progress
    lines: dict[str, list[tuple[str, str]]] = {}
    for channel in target.taken_channels(plan):
        kind = _IMPORTED_CHANNELS if channel.name in progress.sources else _TAKEN_CHANNELS
        lines.setdefault(kind, []).append(("#" + channel.original, ""))
    accounts = _suggested_accounts(plan, target)
    unfinished = [each for each in plan.channels if not target.is_finished(each)]
    pending = {name for each in unfinished for name in each.authors}
    pending.update(author.name for author in target.new_authors(plan))
    erased = pending & target.erased_authors(plan)
    for name, author in plan.authors.items():
        if name in erased:
            kind, new = _ERASED_AUTHORS, SKIP
        elif author.people[0].is_unnamed and name not in plan.namer.mapped and name not in target.own:
            kind, new = _UNNAMED_AUTHORS, ""
        elif name in accounts:
            kind, new = _TAKEN_AUTHORS, accounts[name]
        else:
            continue
        lines.setdefault(kind, []).extend((plan.namer.people.spelling(each), new) for each in author.people)
    for kind, pairs in lines.items():
        admin.show.notice(kind)
        for old, new in pairs:
            admin.show.console.print_error(escape_controls(f"    {old} = {new or placeholder}"))
    if _IMPORTED_CHANNELS in lines:
        _suggest_audience(admin, plan, target)
    stuck = [
        each.name for each in unfinished if target.posts_done(each) is not None and each.authors & erased
    ]
    if stuck:
        admin.show.notice(_UNFINISHED_CHANNELS, channels=", ".join(stuck))
    return bool(lines)


def _suggest_audience(admin: Admin, plan: Plan, target: Target) -> None:
    """Suggest ``--public`` or ``--private``, in case an earlier run had that option and this one lacks it."""
    if plan.is_private:
        admin.show.notice(
            N_("If the earlier import was a public one from WhatsApp, repeat it with --public.")
        )
    elif any(
        not each.is_private for each in target.taken_channels(plan) if each.name in target.progress.private
    ):
        admin.show.notice(N_("If the earlier import had --private, add it again."))


def _form(author: Author) -> str:
    return search_form(without_tilde(author.original))


def _suggested_accounts(plan: Plan, target: Target) -> dict[str, str]:
    """Map each author whose name is taken to an account, or to ``""`` if that could be somebody else's."""
    taken = target.taken_authors(plan)
    claims = Counter(owner for _, owners in taken for owner in owners)
    namesakes = Counter(map(_form, plan.authors.values()))
    taken_namesakes = Counter(_form(author) for author, _ in taken)
    full_names = {search_form(author.display_name) for author in plan.authors.values() if author.display_name}

    def is_unrivalled(author: Author, account: str) -> bool:
        shown = search_form(target.people[account].display_name)
        if shown in full_names and shown not in (search_form(account), search_form(author.display_name)):
            return False  # The account bears another author's full name.
        if account in plan.authors and account != author.name:
            return False
        if account == plan.namer.people.spelling(author.people[0]):
            # An earlier import may have numbered the namesakes in another order.
            return taken_namesakes[_form(author)] == 1
        return claims[account] == namesakes[_form(author)] == 1

    suggested = {}
    for author, owners in taken:
        account = min(owners) if len(owners) == 1 else ""
        is_safe = account and fits_right_side(account) and is_unrivalled(author, account)
        suggested[author.name] = account if is_safe else ""
    return suggested
