"""The list of all commands, grouped by task.

It imports none of them. So ``--help`` is quick, and a command loads only its own module.
"""

from collections.abc import Callable, Collection
from typing import Final, NamedTuple

from bulletin.i18n import N_, Language
from bulletin.runtime.help_text import format_columns


class Entry(NamedTuple):
    """A command as the help lists it.

    :param name: its name as a subcommand of ``bulletin``.
    :param module: the module of ``bulletin.cli`` that declares it with `bulletin.cli.parser.command`.
    :param twistd_name: its name under ``twistd``, if that differs.
    """

    name: str
    module: str
    summary: str
    twistd_name: str = ""


START: Final = Entry("start", "", N_("start a board on this machine"))
"""It has no module, because ``twistd bulletin-board`` runs in its place."""

CONNECT: Final = Entry("connect", "connect", N_("use this board from now on"))

GROUPS: Final = {
    N_("Getting started"): (
        START,
        Entry("setup", "admin.links", N_("print a link that sets up the board in a browser")),
        Entry("invite", "admin.links", N_("print an invitation link, or list and revoke links")),
        CONNECT,
        Entry("login", "login", N_("register a user, or log in")),
        Entry("chat", "chat.service", N_("start an interactive chat"), "interactive"),
    ),
    N_("Writing posts"): (
        Entry("post", "posting", N_("post a message in a channel"), "publish"),
        Entry("send", "posting", N_("send a private message")),
        Entry("group", "members", N_("open a conversation with several people")),
        Entry("edit", "posting", N_("edit a post")),
        Entry("delete", "posting", N_("delete a post")),
        Entry("react", "posting", N_("react to a post with an emoji")),
        Entry("poll", "posting", N_("post a poll in a channel")),
        Entry("vote", "polls", N_("vote in a poll")),
        Entry("close-poll", "polls", N_("close a poll, or reopen it")),
        Entry("scheduled", "later", N_("list, edit or send your scheduled posts")),
        Entry("unschedule", "later", N_("cancel a scheduled post or a reminder")),
    ),
    N_("Reading posts"): (
        Entry("read", "reading", N_("show the posts in a channel"), "history"),
        Entry("inbox", "reading", N_("show your private messages")),
        Entry("tail", "reading", N_("show new posts as they arrive")),
        Entry("thread", "threads", N_("show a thread, or list the threads")),
        Entry("unread", "unread", N_("count the unread posts, or mark posts as unread or read")),
        Entry("mentions", "finding", N_("show the posts that mention you or reply to you")),
        Entry("save", "later", N_("save a post for later")),
        Entry("saved", "later", N_("show your saved posts")),
        Entry("remind", "later", N_("be reminded of a post")),
        Entry("search", "finding", N_("find posts that contain all these words")),
        Entry("download", "reading", N_("download the attachments of a post")),
        Entry("export", "export.exporter", N_("save conversations as web pages")),
        Entry("left-posts", "finding", N_("show your posts in conversations that you have left")),
    ),
    N_("Channels and people"): (
        Entry("channels", "channels", N_("list the channels, oldest first")),
        Entry("create", "channels", N_("create a channel, unless it exists")),
        Entry("channel", "channels", N_("show or change a channel's settings")),
        Entry("space", "spaces.command", N_("manage a class or a team: channels with one roster")),
        Entry("trash", "spaces.trash", N_("list, restore or delete trashed spaces and channels")),
        Entry("people", "profile", N_("list the users with their display names and status")),
        Entry("users", "channels", N_("list the users, oldest first")),
    ),
    N_("Moderation"): (
        Entry("pin", "finding", N_("pin a post, or list the pinned posts")),
        Entry("resolve", "threads", N_("mark a thread as resolved")),
        Entry("seen", "unread", N_("show who has not seen an announcement")),
        Entry("report", "reports", N_("report a post to the moderators or administrators")),
        Entry("reports", "reports", N_("review reported posts")),
    ),
    N_("Your account"): (
        Entry("name", "profile", N_("show or change your display name; - removes it")),
        Entry("notify", "profile", N_("choose when a channel notifies you: all, mentions or none")),
        Entry("quiet", "quiet", N_("show or set quiet hours: 22:00-07:00, off, pause or resume")),
        Entry("block", "blocking", N_("block a person, or list those whom you have blocked")),
        Entry("unblock", "blocking", N_("unblock a person")),
        Entry("devices", "login", N_("show where you are logged in")),
        Entry("logout", "login", N_("log out, here or on a lost device")),
    ),
    N_("Bots and webhooks"): (
        Entry("bot", "bots", N_("add, list or revoke your bots")),
        Entry("api", "api", N_("send any operation, and print its reply as JSON")),
        Entry("webhook", "webhooks", N_("let another program post in a channel")),
        Entry("webhooks", "admin.webhooks", N_("list the webhooks of all channels, or revoke one")),
    ),
    N_("Administration"): (
        Entry("user", "admin.users", N_("list or manage users"), "users"),
        Entry("teachers", "admin.institution", N_("list the teachers and the owners of spaces")),
        Entry("purpose", "admin.institution", N_("show or set the purpose: school, university or team")),
        Entry("policy", "admin.policy", N_("show or set the access policy: open, accounts or invite")),
        Entry(
            "channel-policy",
            "admin.channel_policy",
            N_("show or set which public channels members may create"),
        ),
        Entry("contact", "admin.contact", N_("show or set who may write privately")),
        Entry("approve", "admin.contact", N_("approve spaces or private channels for the contact rule")),
        Entry("sso", "admin.sso", N_("show or set up single sign-on with OpenID Connect")),
        Entry("mail", "admin.mail", N_("test e-mail, or switch it on or off")),
        Entry("rename", "admin.settings", N_("change the board's name")),
        Entry("privacy-notice", "admin.institution", N_("show or set the URL of the privacy notice")),
        Entry("page", "admin.settings", N_("show or set the URL of the web UI")),
        Entry(
            "limits", "admin.settings", N_("show or set the limits of attachments, accounts and the board")
        ),
        Entry(
            "storage", "admin.storage", N_("show the largest spaces and accounts, and the database's size")
        ),
        Entry("expire", "admin.expire", N_("show or set how long private messages and channels' posts stay")),
        Entry("import", "admin.imports", N_("import the history of Slack or WhatsApp")),
        Entry("log", "admin.audit_log", N_("show the audit log")),
    ),
    N_("Health and recovery"): (
        Entry("doctor", "admin.doctor", N_("diagnose problems and suggest fixes")),
        Entry("clocks", "clocks", N_("show the accuracy of the servers' clocks")),
        Entry("confirm-date", "admin.confirm_date", N_("confirm the date after a long shutdown")),
        Entry("backup", "admin.backup", N_("back up the board to a new file, or incrementally")),
        Entry("restore", "admin.recovery", N_("create a new board from a backup")),
        Entry("rescue", "admin.recovery", N_("recover a board that has lost most of its servers")),
        Entry("upgrade", "admin.upgrade", N_("show the state of an upgrade, or finish it")),
    ),
    N_("Servers and machines"): (
        Entry("servers", "admin.servers", N_("list the servers of the board")),
        Entry("add", "admin.servers", N_("give a new server a vote, for fault tolerance")),
        Entry("remove", "admin.servers", N_("retire a server, so that you can shut it down")),
        Entry("replace", "admin.servers", N_("replace a lost or old server with a new one")),
        Entry("add-machine", "admin.machines", N_("let another machine join the board")),
        Entry("remove-machine", "admin.machines", N_("retire a machine, running or lost")),
        Entry("keys", "admin.keys", N_("create the encryption keys, or show the public key")),
    ),
}

ENTRIES: Final = {entry.name: entry for group in GROUPS.values() for entry in group}

ADMIN_ENTRIES: Final = tuple(entry for entry in ENTRIES.values() if entry.module.startswith("admin."))
"""The commands of ``twistd bulletin-admin``."""

CLIENT_ENTRIES: Final = tuple(
    entry for entry in ENTRIES.values() if entry not in (START, CONNECT, *ADMIN_ENTRIES)
)
"""The commands of ``twistd bulletin-client``."""


def format_groups(
    entries: Collection[Entry], name_of: Callable[[Entry], str], language: Language
) -> list[str]:
    """Return the lines that list these commands under their groups' headings."""
    say, width = language.translate, max(len(name_of(entry)) for entry in entries)
    lines = []
    for heading, group in GROUPS.items():
        rows = [(name_of(entry).ljust(width), say(entry.summary)) for entry in group if entry in entries]
        if rows:
            lines += ["", f"{say(heading)}:", *format_columns(rows)]
    return lines
