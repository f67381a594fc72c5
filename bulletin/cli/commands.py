"""The table of the client's commands, and the parser for their global options."""

import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Final

import attrs

from bulletin import invocation
from bulletin.cli import (
    blocking,
    bots,
    channels,
    finding,
    login,
    members,
    moderation,
    parser as table,
    polls,
    posting,
    profile,
    quiet,
    reading,
    reports,
    threads,
    unread,
    webhooks,
)
from bulletin.cli.arguments import (
    BEFORE,
    CHANNEL,
    COUNT_MAX,
    DISPLAY_NAME,
    EMOJI,
    FILE,
    ID,
    LEVEL,
    LOCAL,
    NUMBER,
    OLDER,
    POST_TEXT,
    RECEIPT,
    REPLY,
    SINCE,
    USER,
    WHEN,
    limit_option,
)
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import CommandContext
from bulletin.cli.parser import JSON, YES, Argument, Command, CommandParser
from bulletin.cli.spaces import command as spaces
from bulletin.client.options import CONNECTION_OPTIONS, EXACT, LANG, TEXT, complete_connection_options
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_
from bulletin.core.limits import PAGE_POSTS_DEFAULT, PAGE_POSTS_MAX
from bulletin.runtime.errors import UsageError
from bulletin.runtime.key_options import KEYS
from bulletin.runtime.option_types import DIRECTORY, FLAG, Option, OptionType, endpoint, integer
from bulletin.runtime.text_input import is_terminal, stdin_closed_error

_PASSWORD_FLAG: Final = OptionType(bool, flag=True)
"""The type of the ``--password`` flag, which any non-empty value turns on.

The value is not parsed as a boolean, because the flag's environment variable contains the password itself.
"""


COMMANDS: Final[list[Command]] = []
"""The client's commands, in the order in which the help lists them."""

command = partial(table.command, COMMANDS)


@command(
    "interactive",
    N_("start an interactive chat"),
    N_("What you type is posted, and /help lists the commands. Scripts can pipe lines to standard input."),
    short="chat",
    needs_proxy=True,
)
async def interactive(client: CommandRunner) -> int:
    raise AssertionError(client)  # makeService substitutes the session, whose module imports this table


INTERACTIVE: Final = COMMANDS[-1]


_REVOKE_ALL: Final = Option(
    "revoke-all", FLAG, N_("also revoke your bots, webhooks and links, without asking")
)

command(
    "login",
    N_("register a user, or log in"),
    N_(
        "Registers a user, or logs in. --password prompts for the password. Scripts can pass it on "
        "standard input or in BULLETIN_PASSWORD."
    ),
    USER,
    options=(
        Option("password", _PASSWORD_FLAG, N_("prompt for your password, or set one if you have none")),
        Option("new-password", FLAG, N_("change your password; other devices are logged out")),
        _REVOKE_ALL,
        Option("unlink", FLAG, N_("with --new-password: also unlink your single sign-on identity")),
        Option("invite", TEXT, N_("the invitation link or code, if the board requires one")),
    ),
    too_many_arguments=N_(
        "too many arguments for {wanted}. Type the password at the prompt, not on the command line"
    ),
)(login.login)


command(
    "users",
    N_("list the users, oldest first"),
    "",
    options=(LOCAL,),
    too_many_arguments=N_("this command only lists the users. To manage them, use: {admin}"),
)(channels.users)


command(
    "people",
    N_("list the users with their display names and status"),
    N_("With NAME, lists up to 500 people in whose names a word begins like that."),
    Argument(N_("NAME"), "text", optional=True),
)(profile.people)


command("channels", N_("list the channels, oldest first"), "", options=(LOCAL,), lists_channels=True)(
    channels.channels
)


command(
    "create",
    N_("create a channel, unless it exists"),
    "",
    CHANNEL,
    options=(
        Option("private", FLAG, N_("only members can read and write")),
        Option(
            "announcements", FLAG, N_("only owners, moderators and webhooks can post; everybody can react")
        ),
        Option("threads", FLAG, N_("show only the first post of each thread, for questions or incidents")),
    ),
)(channels.create)


command(
    "publish",
    N_("post a message in a channel"),
    "",
    CHANNEL,
    POST_TEXT,
    options=(FILE, REPLY, ID, RECEIPT),
    short="post",
    needs_user=True,
)(posting.publish)


command(
    "send",
    N_("send a private message"),
    "",
    USER,
    POST_TEXT,
    options=(FILE, REPLY, ID, RECEIPT),
    needs_user=True,
)(posting.send)


command(
    "group",
    N_("open a conversation with several people"),
    N_(
        "Prints the channel of your conversation with these people, for post and read. The same people get the "
        "same channel again. Everybody needs a password. Without USER, lists your group conversations."
    ),
    Argument(N_("USER"), "words", optional=True, many=True),
    options=(Option("leave", FLAG, N_("leave the conversation for good; USER may also be its channel")),),
    needs_user=True,
)(members.group)


CHOICES: Final = Argument(N_("OPTION"), "choices", many=True)


command(
    "poll",
    N_("post a poll in a channel"),
    N_("Posts a question with 2 to 12 options. Everybody sees who voted for what."),
    CHANNEL,
    Argument(N_("QUESTION"), "question"),
    CHOICES,
    options=(Option("multiple", FLAG, N_("let each voter choose several options")), REPLY, ID, RECEIPT),
    needs_user=True,
)(posting.poll)


command(
    "vote",
    N_("vote in a poll"),
    N_(
        "Votes in poll NUMBER, and shows its counts. OPTION is an option's number or text. A new vote replaces your earlier one."
    ),
    CHANNEL,
    NUMBER,
    attrs.evolve(CHOICES, optional=True),
    options=(Option("remove", FLAG, N_("take your vote back")),),
    needs_user=True,
)(polls.vote)


command(
    "history",
    N_("show the posts in a channel"),
    N_("Shows the posts in a channel. Without --since or --before, shows the latest ones."),
    CHANNEL,
    options=(SINCE, BEFORE, limit_option(PAGE_POSTS_DEFAULT), LOCAL),
    short="read",
)(reading.history)


command(
    "inbox",
    N_("show your private messages"),
    N_("Shows the private messages you received. Without --since or --before, shows the latest ones."),
    options=(
        Option(
            "with",
            TEXT,
            N_(
                "show your conversation with this user; --since and --before then take Lamport clock "
                "values instead of post numbers"
            ),
        ),
        SINCE,
        BEFORE,
        limit_option(PAGE_POSTS_DEFAULT),
        LOCAL,
    ),
    needs_user=True,
)(reading.inbox)


command(
    "tail",
    N_("show new posts as they arrive"),
    N_("Shows the latest posts in one or more channels, then follows new ones. Press Ctrl-C to stop."),
    Argument(N_("CHANNEL"), "channels", many=True),
    options=(
        SINCE,
        Option("limit", integer(0, PAGE_POSTS_MAX), N_("how many earlier posts to show first"), "10"),
        Option("count", integer(1, COUNT_MAX), N_("stop after this many posts")),
    ),
    needs_proxy=True,
    lists_channels=True,
)(reading.tail)

command(
    "search",
    N_("find posts that contain all these words"),
    N_(
        "Finds posts that contain all these words, newest last. These filters narrow the search: from:USER, "
        "from:me, in:CHANNEL, in:@USER, has:link, has:file, before:2026-03-31 and after:yesterday. "
        "If you are logged in with a password, your private messages are searched too."
    ),
    Argument(N_("WORD"), "words", many=True),
    options=(Option("channel", TEXT, N_("search only this channel")), OLDER, limit_option(20), LOCAL),
    portuguese="buscar",
    lists_channels=True,
)(finding.search)


command(
    "mentions",
    N_("show the posts that mention you or reply to you"),
    N_("Shows the posts that mention you, reply to you or are in a thread that you follow, newest first."),
    options=(OLDER, limit_option(20)),
    needs_user=True,
    portuguese="mencoes",
    lists_channels=True,
)(finding.mentions)


command(
    "left-posts",
    N_("show your posts in conversations that you have left"),
    N_(
        "Shows your posts in private channels and group conversations that you can no longer read, newest "
        "first. You can still delete them, with: delete CHANNEL NUMBER"
    ),
    options=(OLDER, limit_option(20)),
    needs_user=True,
)(finding.left_posts)


command(
    "unread",
    N_("count the unread posts, or mark posts as unread or read"),
    N_(
        "Shows how many posts you have not read in each channel. With NUMBER, marks that post and the later ones "
        "as unread; for a private message that you received, use your own name as CHANNEL. Marking needs a password."
    ),
    attrs.evolve(CHANNEL, optional=True),
    attrs.evolve(NUMBER, optional=True),
    options=(
        Option("clear", FLAG, N_("mark CHANNEL as read; without one, all channels and private messages")),
    ),
    needs_user=True,
    lists_channels=True,
)(unread.unread)


command(
    "seen",
    N_("show who has not seen an announcement"),
    N_("Shows the moderators of a private announcement channel which members have not read up to a post."),
    CHANNEL,
    NUMBER,
    needs_user=True,
)(unread.seen)


@command(
    "thread",
    N_("show a thread, or list the threads"),
    N_(
        "Shows a thread: a post with all its replies. NUMBER may be any post of it. Without NUMBER, lists the "
        "first post of each thread, newest last."
    ),
    CHANNEL,
    attrs.evolve(NUMBER, optional=True),
    options=(
        Option("unresolved", FLAG, N_("list only the threads that are not resolved")),
        attrs.evolve(BEFORE, doc=N_("list the last threads that begin before this number")),
        attrs.evolve(limit_option(PAGE_POSTS_DEFAULT), doc=N_("the maximum number of threads in the list")),
        Option("follow", FLAG, N_("be notified of later replies in the thread")),
        Option("unfollow", FLAG, N_("stop being notified of replies in the thread")),
    ),
)
async def thread(client: CommandRunner, channel: str, seq: int | None, **options: Any) -> None:
    if options["follow"] or options["unfollow"]:
        assert isinstance(client.options, Options)
        client.options.require_user()
    await threads.thread(client, channel, seq, **options)


command(
    "resolve",
    N_("mark a thread as resolved"),
    N_("Marks a thread as resolved. Its author and moderators can. NUMBER may be any post of it."),
    CHANNEL,
    NUMBER,
    options=(Option("remove", FLAG, N_("reopen the thread")),),
    needs_user=True,
)(threads.resolve)


@command(
    "pin",
    N_("pin a post, or list the pinned posts"),
    N_(
        "Pins a post to the top of its channel. In a channel with an owner, only moderators can. Without "
        "NUMBER, lists the pinned posts."
    ),
    CHANNEL,
    attrs.evolve(NUMBER, optional=True),
    options=(Option("remove", FLAG, N_("unpin the post")),),
)
async def pin(client: CommandRunner, channel: str, seq: int | None, *, remove: bool) -> None:
    if seq is not None:
        assert isinstance(client.options, Options)
        client.options.require_user()
    await finding.pin(client, channel, seq, remove=remove)


command(
    "notify",
    N_("choose when a channel notifies you: all, mentions or none"),
    N_(
        "Shows or sets your notification level for a channel, on all your devices. all: every post. mentions: "
        "mentions and replies to you. none: the channel is muted. The default is mentions, or all in an "
        "announcement channel and a group conversation. By default, the owners and moderators of a threaded "
        "channel are also notified of new threads. With @USER for CHANNEL, none mutes that private "
        "conversation, and all unmutes it."
    ),
    CHANNEL,
    LEVEL,
    needs_user=True,
)(profile.notify)

command(
    "block",
    N_("block a person, or list those whom you have blocked"),
    N_(
        "A blocked person and their bots can't write to you privately or add you to a group. Their posts "
        "don't notify you, except announcements. Nobody else can read your list. It needs a password."
    ),
    attrs.evolve(USER, optional=True),
    needs_user=True,
)(blocking.block)

command("unblock", N_("unblock a person"), "", USER, needs_user=True)(partial(blocking.block, remove=True))

command(
    "quiet",
    N_("show or set quiet hours: 22:00-07:00, off, pause or resume"),
    N_(
        "Stops notifications and sounds on all your devices. WHEN is a daily interval such as 22:00-07:00, "
        "followed by a time zone unless it is this machine's; off; pause, for an hour or a time such as 30m; "
        "or resume."
    ),
    WHEN,
    needs_user=True,
)(quiet.quiet)

command(
    "name",
    N_("show or change your display name; - removes it"),
    N_(
        "Shows or changes the name under which others see you. You keep your user name, password and posts. "
        "- removes the display name."
    ),
    DISPLAY_NAME,
    needs_user=True,
)(profile.name)


command(
    "edit",
    N_("edit a post"),
    N_(
        "Edits the text of a post. For a private message, replace CHANNEL with the name of the user you "
        "sent it to."
    ),
    CHANNEL,
    NUMBER,
    POST_TEXT,
    needs_user=True,
)(posting.edit)


command(
    "delete",
    N_("delete a post"),
    N_(
        "Deletes one of your posts, or anybody's if you are a moderator. For a private message, replace "
        "CHANNEL with the name of the user you sent it to."
    ),
    CHANNEL,
    NUMBER,
    needs_user=True,
)(posting.delete)


command(
    "react",
    N_("react to a post with an emoji"),
    N_("Reacts to a post. For a private message that you received, use your own name as CHANNEL."),
    CHANNEL,
    NUMBER,
    EMOJI,
    options=(Option("remove", FLAG, N_("remove the reaction")),),
    needs_user=True,
)(posting.react)


command(
    "report",
    N_("report a post to the moderators or administrators"),
    N_(
        "Sends a copy of a post, with your name and reason, to the channel's moderators. From a private or "
        "group conversation, a channel without moderators, or about a moderator, it goes to the "
        "administrators. The author is not told, but may guess. For a private message that you received, "
        "use your own name as CHANNEL."
    ),
    CHANNEL,
    NUMBER,
    Argument(N_("REASON"), "words", optional=True, many=True),
    options=(Option("to-admins", FLAG, N_("send it to the administrators instead of the moderators")),),
    needs_user=True,
)(reports.report)


command(
    "reports",
    N_("review reported posts"),
    N_(
        "Lists the open reports that you review. 'dismiss ID' closes one, and 'delete ID' also deletes its "
        "post. Before that, 'download ID' saves its attachments, and 'mute ID TIME' mutes its author."
    ),
    Argument(N_("ACTION"), "words", optional=True, many=True),
    needs_user=True,
    portuguese="denuncias",
)(reports.reports)


command(
    "download",
    N_("download the attachments of a post"),
    N_(
        "Downloads the attachments of a post. For a private message, replace CHANNEL with the name of the "
        "user who received it (your own, if it was sent to you). A file is renamed if its name is unsafe "
        "or already taken."
    ),
    CHANNEL,
    NUMBER,
    options=(Option("to", DIRECTORY, N_("where to save the files; by default the current directory")),),
)(reading.download)


@command(
    "export",
    N_("save conversations as web pages"),
    N_(
        "Saves everything that you may read, or only these channels, as HTML pages and JSON Lines, with the "
        "attachments. For a private conversation, replace CHANNEL with the other user's name. Exporting to "
        "the same directory again updates it."
    ),
    Argument(N_("CHANNEL"), "names", optional=True, many=True),
    options=(Option("to", DIRECTORY, N_("the directory to write to"), "bulletin-export"),),
)
async def export(host: CommandContext, names: tuple[str, ...], to: Path) -> None:
    from bulletin.cli.export import exporter  # noqa: PLC0415 - lazy, for a faster start

    await exporter.export(host, names, to)


command(
    "webhook",
    N_("let another program post in a channel"),
    N_(
        "Creates an incoming webhook and prints its URL. It accepts messages in Slack's format, as sent "
        "by Alertmanager, Grafana and Jenkins, and can only post to this channel."
    ),
    CHANNEL,
    options=(
        Option("name", TEXT, N_("the name that the webhook posts as"), "webhook"),
        Option("list", FLAG, N_("show the webhooks of the channel")),
        Option("revoke", TEXT, N_("revoke the webhook with this id (see --list)")),
        Option("invite", TEXT, N_("ignored: a webhook needs no invitation code")),
        YES,
    ),
)(webhooks.webhook)

command(
    "bot",
    N_("add, list or revoke your bots"),
    N_(
        "'add NAME' creates a bot account, and prints a program with its token. 'list' shows your bots, and "
        "'revoke NAME' ends a token. Administrators can 'reserve' adding bots to themselves, and 'allow' it "
        "again."
    ),
    Argument(N_("ACTION"), "action", optional=True),
    Argument(N_("NAME"), "name", optional=True),
    needs_user=True,
)(bots.bot)


command(
    "channel",
    N_("show or change a channel's settings"),
    N_(
        "Shows a channel's topic, members and permissions. With one of these commands, applies that change first."
    ),
    CHANNEL,
    Argument(N_("COMMAND"), "words", optional=True, many=True),
    options=(YES, moderation.DELETE_RECENT),
    subcommands=moderation.subcommand_help,
)(channels.channel)


command(
    "space",
    N_("manage a class or a team: channels with one roster"),
    N_("A space is a set of private channels with one roster. Other commands name them as SPACE/TITLE."),
    Argument(N_("COMMAND"), "words", optional=True, many=True),
    options=spaces.OPTIONS,
    subcommands=spaces.subcommand_help,
    needs_user=True,
)(spaces.space)


command(
    "devices",
    N_("show where you are logged in"),
    N_("Lists the devices on which you are logged in with your password. Use logout to end a session."),
    needs_user=True,
    portuguese="aparelhos",
)(login.devices)


command(
    "logout",
    N_("log out, here or on a lost device"),
    N_("Logs you out here, or on DEVICE, which is a name or number listed by the devices command."),
    Argument(N_("DEVICE"), "device", optional=True),
    needs_user=True,
    options=(
        Option("everywhere", FLAG, N_("log out on all devices, and list your bots, webhooks and links")),
        _REVOKE_ALL,
    ),
    portuguese="desconectar",
)(login.logout)


@command(
    "clocks",
    N_("show the accuracy of the servers' clocks"),
    N_(
        "Shows each server's clock offset from the board's time. In a terminal, the table refreshes "
        "every second. Press Ctrl-C to stop."
    ),
    options=(
        Option(
            "reference",
            endpoint(listen=False),
            N_("the address of the reference service; by default that of --broker, with 5 added to the port"),
            port=5560,
        ),
        attrs.evolve(KEYS, doc=N_("the board's key file, if it uses encryption")),
        Option("once", FLAG, N_("print the table once, even in a terminal")),
        Option("watch", FLAG, N_("refresh every second, even without a terminal")),
    ),
)
async def clocks(client: CommandRunner, **options: Any) -> int:
    from bulletin.cli.clocks import clocks as show_clocks  # noqa: PLC0415 - lazy, for a faster start

    return await show_clocks(client, **options)


class Options(CommandParser):
    """The options of ``bulletin-client``."""

    commands: ClassVar[Sequence[Command]] = COMMANDS
    table: ClassVar = (*CONNECTION_OPTIONS, LANG, JSON, EXACT)
    epilog: ClassVar[str] = N_(
        "Exit status: 0 success, 1 refused by the board, 2 usage error, 3 timeout, 130 interrupted. See "
        "COMMAND --help for details."
    )
    missing_user_message: ClassVar[str] = N_("--user NAME is required for {command} (or set BULLETIN_USER)")
    """The error message for a command that requires ``--user``."""

    def check(self) -> None:
        super().check()
        command = self.command
        assert command is not None, "the command line has been parsed"
        complete_connection_options(self, needs_proxy=command.needs_proxy)
        if not self["exact"]:
            names = ("user", "channel", "with")
            self.parameters |= {
                key: normalize_name(self.parameters[key]) for key in names if self.parameters.get(key)
            }
        self["board-key"] = self.get("keys") or self["board-key"]  # the key file includes the public key
        needs_user = command.needs_user
        if command is INTERACTIVE:
            if self["json"]:
                name = self.name_of(command)
                raise UsageError(
                    N_(
                        "{command} does not take --json. For JSON output, use the 'tail' or 'history' command"
                    ),
                    command=name,
                )
            if sys.stdin is None:
                raise stdin_closed_error()
            needs_user = not (is_terminal(sys.stdin) and is_terminal(sys.stdout))
        self.acts_as_token_holder = bool(self["token"]) and self["user"] is None
        if needs_user and not self.acts_as_token_holder:
            self.require_user()

    def require_user(self) -> None:
        """Raise `UsageError` if no user name was given or saved."""
        assert self.command is not None, "the command line has been parsed"
        if self["user"] is None:
            login_ = invocation.command(invocation.CLIENT, "login")
            raise UsageError(self.missing_user_message, command=self.name_of(self.command), login=login_)
