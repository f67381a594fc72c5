"""Shows the people whom a file would remove or erase, beside what the board knows about them."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final, Self

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.personal_data import fetch_last_post_times
from bulletin.cli.output import name_list
from bulletin.cli.signs_of_use import SignsOfUse, format_date, name_with_title, say_doubtful
from bulletin.client.attachments import format_size
from bulletin.core.class_lists.rows import numbered_lines
from bulletin.core.errors import N_
from bulletin.core.operations.accounts import Account
from bulletin.runtime.escape import escape_controls

_HEADINGS: Final = (
    *(N_("user"), N_("display name"), N_("latest space")),
    *(N_("attachments"), N_("last post"), N_("warning"), N_("line of the file")),
)


class Preview:
    """A table of the chosen people with their lines of the file. Those who may not have left come first.

    :param user_by_line: the user whom each line chose, by the line's number.
    """

    def __init__(
        self,
        admin: Admin,
        accounts: Mapping[str, Account],
        signs: Mapping[str, SignsOfUse],
        text: str,
        user_by_line: Mapping[int, str],
    ) -> None:
        self._admin = admin
        self._accounts = accounts
        self._signs = dict(sorted(signs.items(), key=lambda item: item[1].sort_key))
        self._lines: defaultdict[str | None, dict[int, str]] = defaultdict(dict)
        """Each user's lines by their numbers. The lines that chose nobody are under None."""
        for number, line in numbered_lines(text):
            self._lines[user_by_line.get(number)][number] = line
        self.in_use: Final = list(filter(self._is_in_use, self._signs))
        """The users who need a second confirmation."""

    @classmethod
    async def fetch(
        cls, admin: Admin, accounts: Mapping[str, Account], text: str, user_by_line: Mapping[int, str]
    ) -> Self:
        times = await fetch_last_post_times(admin, list(accounts))
        signs = {
            name: SignsOfUse.of(
                times.get(name),
                admin.now().wall,
                administrator=each.person.is_administrator,
                teacher=each.person.may_invite,
                staff=bool(each.owned_spaces) or each.is_moderator,
                bot=bool(each.person.owner),
                enrolled=each.is_enrolled,
            )
            for name, each in accounts.items()
        }
        return cls(admin, accounts, signs, text, user_by_line)

    def _is_in_use(self, name: str) -> bool:
        account = self._accounts[name]
        if account.person.owner in self._accounts:  # A bot is removed or erased together with its owner.
            return self._is_in_use(account.person.owner)
        return self._signs[name].is_in_use and not account.is_erased  # An erasure that has begun must finish.

    def print(self) -> None:
        show = self._admin.show
        self.print_people(self._signs)
        if self._lines[None]:
            show.say(N_("These lines chose nobody:"))
            for line in self._shown_lines(None):
                show.line(line)
        say_doubtful(show, [name for name, signs in self._signs.items() if signs.doubts])
        if earlier := [name for name, each in self._accounts.items() if each.is_erased]:
            show.say(N_("The erasure of these accounts was begun earlier: {users}"), users=name_list(earlier))

    def fields(self) -> dict[str, Any]:
        """Return the preview for JSON output."""

        def lines(name: str | None) -> list[dict[str, object]]:
            return [{"line": number, "text": text} for number, text in self._lines[name].items()]

        people = [
            {"user": name, **signs._asdict(), "lines": lines(name)} for name, signs in self._signs.items()
        ]
        return {"people": people, "other_lines": lines(None)}

    def print_people(self, names: Iterable[str]) -> None:
        self._admin.show.table(_HEADINGS, (row for name in names for row in self._rows(name)))

    def _rows(self, name: str) -> Iterator[tuple[str, ...]]:
        """Yield a row for each line that names a user, or one row if an unfinished erasure added the user."""
        show, account, signs = self._admin.show, self._accounts[name], self._signs[name]
        cells = (
            name,
            account.person.display_name or "-",
            name_with_title(show, account.latest_space, account.latest_title)
            if account.latest_space
            else "-",
            format_size(account.file_bytes),
            format_date(signs.last_post_at),
            f"! {signs.describe_doubts(show)}" if signs.doubts else "",
        )
        return ((*cells, line) for line in self._shown_lines(name) or ["-"])

    def _shown_lines(self, name: str | None) -> list[str]:
        """Return a user's lines with their numbers. A bar stands for a tab, so that empty cells show."""
        return [
            escape_controls(f"{number}: " + line.replace("\t", " | "))
            for number, line in self._lines[name].items()
        ]
