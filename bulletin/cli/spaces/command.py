"""The subcommands of ``space``: their arguments, options and help."""

from functools import partial
from typing import Any, Final

from bulletin.cli.arguments import CHANNEL
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.lists.options import COLUMNS, NAME_COLUMNS, ONLY, WORDS
from bulletin.cli.members import KEEP_WEBHOOKS
from bulletin.cli.parser import DRY_RUN, YES, Argument, command, run_subcommand, subcommand
from bulletin.cli.spaces import actions, clearing, trash
from bulletin.cli.spaces.selection import resolve_space
from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_
from bulletin.core.operations.people import LINK_DAYS_MAX
from bulletin.runtime.option_types import FILE_NAME, FLAG, Option, integer

_SPACE: Final = Argument(N_("SPACE"), "space")
_SPACES: Final = Argument(N_("SPACE"), "spaces", many=True)
_USERS: Final = Argument(N_("USER"), "words", many=True)
_TITLE: Final = Argument(N_("TITLE"), "title")
_NUMBER: Final = Argument(N_("NUMBER"), "number")
_OF_LISTS: Final = DRY_RUN, ONLY, NAME_COLUMNS

_ROSTER_CHANGES: Final = (
    ("member", MEMBER, N_("add users as members"), (*_OF_LISTS, KEEP_WEBHOOKS)),
    (
        "moderator",
        MODERATOR,
        N_("appoint moderators, who can also add and remove members"),
        (*_OF_LISTS, KEEP_WEBHOOKS),
    ),
    ("owner", OWNER, N_("appoint owners"), _OF_LISTS),
    ("remove", None, N_("remove users; give your own name to leave"), (*_OF_LISTS, KEEP_WEBHOOKS)),
)

_SUBCOMMANDS: Final = (
    subcommand(
        "list",
        actions.list_spaces,
        N_("list your spaces"),
        options=(Option("all", FLAG, N_("every space of the board (administrators)")),),
    ),
    subcommand("show", actions.show_space, N_("show a space's channels and its roster"), _SPACE),
    subcommand(
        "create",
        actions.create,
        N_("create a space with announcements, questions and chat"),
        Argument(N_("NAME"), "name"),
    ),
    *(
        subcommand(
            name,
            partial(actions.set_roles, role),
            summary,
            _SPACE,
            _USERS,
            options=options,
        )
        for name, role, summary, options in _ROSTER_CHANGES
    ),
    subcommand(
        "link",
        actions.create_link,
        N_("print a new link that joins a space"),
        _SPACE,
        options=(
            Option("days", integer(1, LINK_DAYS_MAX), N_("for how many days the link works; by default 7")),
            Option("replace", FLAG, N_("revoke the space's other links")),
        ),
    ),
    subcommand("links", actions.list_links, N_("list a space's links"), _SPACE),
    subcommand("revoke", actions.revoke, N_("revoke a link"), _SPACE, Argument("ID", "link")),
    subcommand("join", actions.join, N_("join a space"), Argument(N_("LINK"), "link")),
    subcommand(
        "add-channel",
        actions.add_channel,
        N_("add a channel"),
        _SPACE,
        _TITLE,
        options=(
            Option(
                "announcements",
                FLAG,
                N_("only owners, moderators and webhooks can post"),
                excludes=("threads",),
            ),
            Option("threads", FLAG, N_("each post begins a thread")),
        ),
    ),
    subcommand(
        "move-in",
        actions.move_in,
        N_("give a private channel the space's roster"),
        _SPACE,
        CHANNEL,
        options=(DRY_RUN, KEEP_WEBHOOKS, YES),
    ),
    subcommand("move-out", actions.move_out, N_("take a channel out; it keeps the roster"), CHANNEL),
    subcommand("rename", actions.rename, N_("change the space's title"), _SPACE, _TITLE),
    subcommand(
        "archive",
        partial(clearing.archive, archived=True),
        N_("end the term: all channels become read-only, and the links stop"),
        _SPACES,
        description=N_(
            "Makes all channels of these spaces read-only, and suspends their links. "
            "A pattern such as '*2026-1' matches the names of active spaces."
        ),
        options=(DRY_RUN, YES),
    ),
    subcommand(
        "unarchive",
        partial(clearing.archive, archived=False),
        N_("make archived spaces active again"),
        _SPACES,
        description=N_(
            "Makes these spaces active again. "
            "A pattern such as '*2026-1' matches the names of archived spaces."
        ),
        options=(DRY_RUN, YES),
    ),
    subcommand(
        "keep-days",
        partial(clearing.set_retention, "keep-days"),
        N_("permanently delete posts after this many days; 0 keeps all posts"),
        _SPACES,
        _NUMBER,
        description=N_(
            "Permanently deletes the posts of these spaces after NUMBER days. 0 keeps all posts. "
            "A pattern such as '*2026-1' matches the names of archived spaces."
        ),
        options=(DRY_RUN, YES),
    ),
    subcommand(
        "keep-posts",
        partial(clearing.set_retention, "keep-posts"),
        N_("keep only this many posts in each channel; 0 keeps all posts"),
        _SPACES,
        _NUMBER,
        description=N_(
            "Keeps the newest NUMBER posts of each channel, and permanently deletes the rest. "
            "0 keeps all posts. A pattern such as '*2026-1' matches the names of archived spaces."
        ),
        options=(DRY_RUN, YES),
    ),
    subcommand(
        "trash",
        clearing.trash,
        N_("move spaces to the trash, where they stay for 30 days"),
        _SPACES,
        description=N_(
            "Moves these spaces to the trash, from which they can be restored for 30 days. "
            "A pattern such as '*2026-1' matches the names of archived spaces. "
            "With --yes, a name must be exact."
        ),
        options=(DRY_RUN, YES),
    ),
    subcommand(
        "restore",
        partial(trash.restore, only_spaces=True),
        N_("restore spaces from the trash"),
        Argument(N_("SPACE"), "words", many=True),
        description=N_(
            "Restores spaces from the trash. "
            "SPACE may be a pattern such as '*2026-1'. With --yes, a name must be exact."
        ),
        options=(DRY_RUN, YES),
    ),
    subcommand(
        "delete",
        clearing.delete,
        N_("permanently delete all channels, posts and attachments"),
        _SPACES,
        description=N_(
            "Permanently deletes these spaces, with all their channels, posts and attachments. "
            "A pattern such as '*2026-1' matches the names of archived spaces."
        ),
        options=(DRY_RUN, YES),
    ),
    subcommand(
        "allow-invites",
        partial(actions.allow_invites, allowed=True),
        N_("let these users' links create accounts (administrators)"),
        _USERS,
        options=_OF_LISTS,
    ),
    subcommand(
        "deny-invites",
        partial(actions.allow_invites, allowed=False),
        N_("stop these users' links from creating accounts (administrators)"),
        _USERS,
        options=(DRY_RUN,),
    ),
    subcommand(
        "sync",
        actions.sync,
        N_("update rosters from a table of space, user and role, or an export's folder (administrators)"),
        Argument(N_("FILE"), "file", FILE_NAME),
        options=(
            Option("columns", COLUMNS, N_("the headings, as in space=Class,user=Login")),
            Option("map", WORDS, N_("what other roles and statuses mean, as in P=owner,W=left")),
            ONLY,
            Option("adopt", FLAG, N_("take over the spaces whose creator is no administrator")),
            Option("reset", FLAG, N_("remove the spaces' mutes, retention limits and non-owners' webhooks")),
            Option(
                "remove-missing",
                FLAG,
                N_("remove the ordinary members whom the file omits, except bots"),
                excludes=("remove-left",),
            ),
            Option("remove-left", FLAG, N_("remove only the ordinary members who the file says have left")),
            Option("teachers", FLAG, N_("make the file's owners teachers, who may also invite new people")),
            KEEP_WEBHOOKS,
            DRY_RUN,
            YES,
        ),
    ),
)


@command(
    "space",
    N_("A space is a set of private channels with one roster. Other commands name them as SPACE/TITLE."),
    children=_SUBCOMMANDS,
    needs_user=True,
)
async def space(client: CommandRunner, **parameters: Any) -> int | None:
    if not client.options["exact"]:
        for key in parameters.keys() & {"name", "title"}:
            parameters[key] = normalize_name(parameters[key])
        if "space" in parameters:
            parameters["space"] = (await resolve_space(client, parameters["space"])).name
    return await run_subcommand(client, **parameters)
