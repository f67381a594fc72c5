"""The subcommands of ``space``: their arguments, options and help."""

from typing import Any, Final, NamedTuple

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.lists.options import COLUMNS, WORDS
from bulletin.cli.moderation import USERS
from bulletin.cli.parser import YES, Argument, command
from bulletin.cli.spaces.actions import ACTIONS, resolve_argument
from bulletin.core.errors import N_
from bulletin.core.wire.people_requests import LINK_DAYS_MAX
from bulletin.i18n import Language, UserError
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import FLAG, Option, integer


class Subcommand(NamedTuple):
    """The declaration of a subcommand. `bulletin.cli.spaces.actions.ACTIONS` has its coroutine."""

    arguments: tuple[str, ...]
    summary: str
    options: tuple[str, ...] = ()


SPACE: Final = N_("SPACE")

SUBCOMMANDS: Final = {
    "list": Subcommand((), N_("list your spaces"), ("all",)),
    "show": Subcommand((SPACE,), N_("show its channels and its roster")),
    "create": Subcommand((N_("NAME"),), N_("create a space with announcements, questions and chat")),
    "member": Subcommand((SPACE, *USERS), N_("add users as members")),
    "moderator": Subcommand((SPACE, *USERS), N_("appoint moderators, who can also add and remove members")),
    "owner": Subcommand((SPACE, *USERS), N_("appoint owners")),
    "remove": Subcommand((SPACE, *USERS), N_("remove users; give your own name to leave")),
    "link": Subcommand((SPACE,), N_("print a new link that joins it"), ("days", "replace")),
    "links": Subcommand((SPACE,), N_("list its links")),
    "revoke": Subcommand((SPACE, "ID"), N_("revoke a link")),
    "join": Subcommand(("LINK",), N_("join a space")),
    "add-channel": Subcommand((SPACE, N_("TITLE")), N_("add a channel"), ("announcements", "threads")),
    "move-in": Subcommand((SPACE, N_("CHANNEL")), N_("give a private channel the space's roster"), ("yes",)),
    "move-out": Subcommand((N_("CHANNEL"),), N_("take a channel out; it keeps the roster")),
    "rename": Subcommand((SPACE, N_("TITLE")), N_("change the space's title")),
    "archive": Subcommand(
        (N_("SPACE…"),), N_("end the term: all channels become read-only, and the links stop"), ("yes",)
    ),
    "unarchive": Subcommand((N_("SPACE…"),), N_("undo that"), ("yes",)),
    "keep-days": Subcommand(
        (N_("SPACE…"), N_("NUMBER")),
        N_("permanently delete posts after this many days; 0 keeps all posts"),
        ("yes",),
    ),
    "keep-posts": Subcommand(
        (N_("SPACE…"), N_("NUMBER")),
        N_("keep only this many posts in each channel; 0 keeps all posts"),
        ("yes",),
    ),
    "delete": Subcommand((N_("SPACE…"),), N_("delete all channels, posts and attachments"), ("yes",)),
    "allow-invites": Subcommand(USERS, N_("let these users' links create accounts (administrators)")),
    "deny-invites": Subcommand(USERS, N_("undo that")),
    "sync": Subcommand(
        (N_("FILE"),),
        N_("update rosters from a table of space, user and role, or an export's folder (administrators)"),
        ("yes", "dry-run", "adopt", "reset", "remove-missing", "remove-left", "columns", "map"),
    ),
}

OPTIONS: Final = (
    Option("all", FLAG, N_("list: every space of the board (administrators)")),
    Option("days", integer(1, LINK_DAYS_MAX), N_("link: for how many days it works; by default 7")),
    Option("replace", FLAG, N_("link: revoke the space's other links")),
    Option("announcements", FLAG, N_("add-channel: only owners, moderators and webhooks can post")),
    Option("threads", FLAG, N_("add-channel: each post begins a thread")),
    Option("dry-run", FLAG, N_("sync: only show what would change")),
    Option("columns", COLUMNS, N_("sync: the headings, as in space=Class,user=Login")),
    Option("map", WORDS, N_("sync: what other roles and statuses mean, as in P=owner,W=left")),
    Option("adopt", FLAG, N_("sync: take over the spaces whose creator is no administrator")),
    Option("reset", FLAG, N_("sync: remove the spaces' mutes, retention limits and non-owners' webhooks")),
    Option("remove-missing", FLAG, N_("sync: remove the ordinary members whom the file omits, except bots")),
    Option("remove-left", FLAG, N_("sync: remove only the ordinary members who the file says have left")),
    YES,
)


def subcommand_help(language: Language) -> list[tuple[str, str]]:
    say = language.translate
    return [
        (name, ": ".join(filter(None, (" ".join(map(say, each.arguments)), say(each.summary)))))
        for name, each in SUBCOMMANDS.items()
    ]


@command(
    "space",
    N_(
        "A space is a set of private channels with one roster. Other commands name them as SPACE/TITLE. "
        "SPACE… may be a pattern such as '*2026-1'. Except with archive, it matches only archived spaces."
    ),
    Argument(N_("COMMAND"), "words", optional=True, many=True),
    options=OPTIONS,
    subcommands=subcommand_help,
    needs_user=True,
)
async def space(client: CommandRunner, words: tuple[str, ...], **values: Any) -> int | None:
    program, name, given = client.options, (words[0].lower() if words else "list"), words[1:]
    if name not in SUBCOMMANDS:
        raise program.unknown_command_error(name, SUBCOMMANDS)
    placeholders, _, accepted = SUBCOMMANDS[name]
    kinds = [each.removesuffix("…") for each in placeholders]
    for index, placeholder in enumerate(placeholders):
        if placeholder.endswith("…"):
            kinds[index:index] = [kinds[index]] * (len(given) - len(kinds))
    if len(given) != len(kinds):
        usage = " ".join((program.runnable_command, name, *map(program.language.translate, placeholders)))
        raise UsageError(N_("type it like this, with quotes around a name with blanks: {usage}"), usage=usage)
    options = {key: value for key, value in values.items() if key.replace("_", "-") in accepted}
    if unused := [key for key, value in values.items() if value and key not in (*options, "yes")]:
        raise UsageError(
            N_("{command} does not take --{option}"), command=name, option=unused[0].replace("_", "-")
        )
    arguments = []
    for kind, typed in zip(kinds, given, strict=True):
        try:
            arguments.append(await resolve_argument(client, kind, typed))
        except UserError as error:
            if name != "delete":
                raise
            client.show.notice(error.template, **error.values)  # An interrupted run may have deleted it.
    return await ACTIONS[name](client, *arguments, **options)
