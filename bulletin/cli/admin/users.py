"""``users``, ``policy`` and ``log``: passwords, administrators, who may use the board, and who changed what."""

from base64 import b32encode
from collections.abc import Iterable, Mapping
from secrets import token_bytes
from typing import Any, Final

from bulletin.cli.admin.control_client import ask, settings_of
from bulletin.cli.admin.program import Admin, command
from bulletin.cli.moderation import FOR_EVER, seconds
from bulletin.cli.output import moment
from bulletin.cli.parser import YES, Argument
from bulletin.core.board import settings
from bulletin.core.board.commands import Value
from bulletin.core.limits import TOKEN_DAYS_MAX
from bulletin.core.wire.replies import LoggedIn, UserNames, Webhook, WebhookList
from bulletin.core.wire.requests import Enter, ListUsers, ListWebhooks, Login, ReadLevel, RevokeWebhook, Set
from bulletin.language import N_, Complaint, Language
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import Mistake, choice
from bulletin.transport.endpoints import shown

_DEVICE: Final = "bulletin-admin"
"""The device of our logins, in the user's list of devices."""

User = dict[str, Any]
"""A row of the list of users, as programs get it."""

_SETTINGS: Final = {"free": settings.PASSWORD, "admin": settings.ADMINISTRATOR, "mute": settings.MUTED}
"""What actions change."""

_POLICIES: Final = {settings.OPEN: "open", settings.ACCOUNTS: "accounts", settings.INVITED: "invite"}
"""The policies' names in this program, by their names on the wire."""

_MEANINGS: Final = {
    settings.OPEN: N_("open: everybody can read and write."),
    settings.ACCOUNTS: N_("accounts: everybody can read. To write, people choose a password first."),
    settings.INVITED: N_(
        "invite: only people with a password can read and write. To choose one, they need the invitation code."
    ),
}


def new_secret() -> str:
    """A password or a code that is easy to type: 16 small letters and digits, without 0 and 1."""
    return b32encode(token_bytes(10)).decode().lower()


def _value_of(action: str | None, word: str | None) -> Value:
    """What an action sets."""
    if action == "mute":
        return None if word == "no" else seconds(word or "")
    if action == "admin" and word in {None, "no"}:
        return True if word is None else None
    if word is not None:
        raise Mistake(N_("{action} takes no value, but got {given}"), action=action, given=shown(word))
    return None


@command(
    "users",
    N_("list users, or change one"),
    N_(
        "Without a name, it lists the users that have a password or are muted. The actions are: password (give the user a new one), token "
        "(print a new token for a bot, which is BULLETIN_TOKEN there), free (take the password away, so that anybody can take the name), "
        "admin (make the user an administrator), admin no (not any more), mute 2h (let the user write nothing for that time; also 30min or "
        "7d), mute no (let the user write again)."
    ),
    Argument(N_("NAME"), "name", optional=True),
    Argument(N_("ACTION"), "action", choice("password", "token", "free", "admin", "mute"), optional=True),
    Argument(N_("TIME"), "word", optional=True),
    options=(YES,),
    short="user",
)
async def users(admin: Admin, name: str | None, action: str | None, word: str | None, *, yes: bool) -> None:
    value = _value_of(action, word)
    if not name:
        await _list(admin)
        return
    if action == "token":
        await _new_token(admin, name, yes=yes)
        return
    webhooks = await _webhooks_named(admin, name) if action in {"free", "mute"} else []
    if webhooks:
        await _change_webhook_name(admin, name, webhooks, value, frees=action == "free", yes=yes)
        return
    user = await _user(admin, name)
    match action:
        case "password":
            password = new_secret()  # all devices have to log in again
            await ask(admin, Enter(name, None, password, device=_DEVICE, days=1))
            admin.show.say(N_("The new password of {name} is {password}"), name=name, password=password)
            admin.show.record(user=name, new_password=password)
            return
        case "free":
            question = N_(
                "Everybody can then take the name {name}, and read the private messages to it. Free it? [y/N]"
            )
            if not yes:
                await admin.confirm(question, name=name)
        case "admin":
            if value and not user["password"]:
                sentence = N_("{name} has no password, so anybody can use the name. First run: {command}")
                raise Complaint(sentence, name=name, command=admin.command("users", name, "password"))
    if action is not None:
        await ask(admin, Set("", _SETTINGS[action], "", name, value))
        user = await _user(admin, name)
    _show(admin, [user])


async def _webhooks_named(admin: Admin, name: str) -> list[Webhook]:
    listed = await ask(admin, ListWebhooks(ReadLevel.LINEARIZABLE, "", ""))
    assert isinstance(listed, WebhookList)
    return [webhook for webhook in listed.webhooks if webhook.name == name]


async def _change_webhook_name(
    admin: Admin, name: str, webhooks: list[Webhook], value: Value, *, frees: bool, yes: bool
) -> None:
    """Free or mute a name under which webhooks post.  It need not be that of a user."""
    if not frees:
        await ask(admin, Set("", settings.MUTED, "", name, value))
    else:
        if not yes:
            question = N_(
                "The webhooks that post as {name} will stop working. Everybody can then take the name, and read the private messages to it. "
                "Free it? [y/N]"
            )
            await admin.confirm(question, name=name)
        for webhook in webhooks:
            if webhook.channel:
                await ask(admin, RevokeWebhook("", webhook.channel, webhook.id))
    is_legacy = any(not webhook.channel for webhook in webhooks)
    if is_legacy and frees:  # its tokens end with its password
        await ask(admin, Set("", settings.PASSWORD, "", name, None))
    if is_legacy:
        _show(admin, [await _user(admin, name)])
    else:
        _show(admin, [_row(admin, name, False, False, (await settings_of(admin))[settings.MUTED])])


async def _new_token(admin: Admin, name: str, *, yes: bool) -> None:
    """Create a token for a bot.  The bot gets a random password, which is not shown."""
    await ask(admin, Login(name, careful=True))  # the name may be new
    if (await _user(admin, name))["password"] and not yes:
        question = N_("The password and the tokens that {name} has will not work any more. Go on? [y/N]")
        await admin.confirm(question, name=name)
    entered = await ask(admin, Enter(name, None, new_secret(), device=_DEVICE, days=TOKEN_DAYS_MAX))
    assert isinstance(entered, LoggedIn)
    admin.show.result([entered.token], user=name, token=entered.token)


def _row(admin: Admin, name: str, password: bool, administrator: bool, muted: Mapping[str, float]) -> User:
    until = muted.get(name)
    if until is not None and until <= admin.now().wall:
        until = None
    return {"user": name, "password": password, "administrator": administrator, "muted_until": until}


async def _user(admin: Admin, name: str) -> User:
    found = await settings_of(admin, name)
    return _row(admin, name, found[settings.PASSWORD], found[settings.ADMINISTRATOR], found[settings.MUTED])


async def _list(admin: Admin) -> None:
    muted = (await settings_of(admin))[settings.MUTED]
    users: list[User] = []
    page = UserNames((), more=True)
    while page.more:
        answer = await ask(admin, ListUsers(ReadLevel.LINEARIZABLE, page.names[-1] if page.names else None))
        assert isinstance(answer, UserNames)
        page, accounts, administrators = answer, set(answer.accounts), set(answer.administrators)
        rows = (_row(admin, name, name in accounts, name in administrators, muted) for name in page.names)
        users += [user for user in rows if user["password"] or user["muted_until"]]
    if users:
        _show(admin, users)
    else:
        admin.show.say(N_("No user has a password or is muted."))


def _show(admin: Admin, users: Iterable[User]) -> None:
    say, rows = admin.show.language.say, []
    for user in users:
        admin.show.record(**user)
        until = "-" if user["muted_until"] is None else moment(user["muted_until"])
        yes_or_no = (say(N_("yes") if user[which] else N_("no")) for which in ("password", "administrator"))
        rows.append((user["user"], *yes_or_no, until))
    admin.table((N_("user"), N_("password"), N_("administrator"), N_("muted until")), rows)


@command(
    "policy",
    N_("show or change who may use the board: open, accounts or invite"),
    N_(
        "Shows who may use the board, or changes it. open: everybody can read and write. accounts: people need a password to write. invite: "
        "they need one to read, too, and to choose one they need the invitation code. CODE is the new code; without it, one is made up."
    ),
    Argument(N_("POLICY"), "wanted", choice(*_POLICIES.values()), optional=True),
    Argument(N_("CODE"), "code", optional=True),
)
async def policy(admin: Admin, wanted: str | None, code: str | None) -> None:
    if code and wanted != _POLICIES[settings.INVITED]:
        raise Mistake(N_("only invite takes a code, not {policy}"), policy=wanted)
    if wanted == _POLICIES[settings.INVITED]:
        code = code or new_secret()
        await ask(admin, Set("", settings.INVITE, "", "", code))
    if wanted is not None:
        chosen = next(each for each, word in _POLICIES.items() if word == wanted)
        await ask(admin, Set("", settings.POLICY, "", "", chosen))
    now = (await settings_of(admin))[settings.POLICY]
    admin.show.say(_MEANINGS[now])
    if code is not None:
        admin.show.say(N_("The invitation code is {code}"), code=code)
    admin.show.record(policy=_POLICIES[now], **({} if code is None else {"code": code}))


_EVERYWHERE: Final = "silenciado-no-mural"
_BANNED: Final = "silenciado-para-sempre"
"""Two kinds of `settings.MUTED` that have sentences of their own."""

_LEGACY_WEBHOOK: Final = "gancho-sem-canal"

_SENTENCES: Final[dict[tuple[str, Any], str]] = {
    (settings.POLICY, True): N_("{by} changed who may use the board: {value}"),
    (settings.INVITE, True): N_("{by} changed the invitation code"),
    (settings.INVITE, False): N_("{by} removed the invitation code"),
    (settings.ADMINISTRATOR, True): N_("{by} made {whom} an administrator"),
    (settings.ADMINISTRATOR, False): N_("{by} took the rights of an administrator from {whom}"),
    (settings.PASSWORD, True): N_("{by} gave {whom} a new password"),
    (settings.PASSWORD, False): N_("{by} freed the name {whom}"),
    (settings.PAGE, True): N_("{by} changed the address of the page: {value}"),
    (settings.TITLE, True): N_("{by} changed the title of {channel}"),
    (settings.TITLE, False): N_("{by} removed the title of {channel}"),
    (settings.ARCHIVED, True): N_("{by} archived {channel}"),
    (settings.ARCHIVED, False): N_("{by} opened {channel} again"),
    (settings.REMOVED, True): N_("{by} deleted {channel}"),
    (settings.TOPIC, True): N_("{by} changed the topic of {channel}"),
    (settings.TOPIC, False): N_("{by} removed the topic of {channel}"),
    (settings.PRIVATE, True): N_("{by} made {channel} private"),
    (settings.PRIVATE, False): N_("{by} opened {channel} to everybody"),
    (settings.KEEP_DAYS, True): N_("{by} changed for how many days {channel} keeps messages: {value}"),
    (settings.KEEP_DAYS, False): N_("{by} let {channel} keep messages of any age"),
    (settings.KEEP_POSTS, True): N_("{by} changed how many messages {channel} keeps: {value}"),
    (settings.KEEP_POSTS, False): N_("{by} let {channel} keep any number of messages"),
    (settings.ROLE, settings.OWNER): N_("{by} made {whom} an owner of {channel}"),
    (settings.ROLE, settings.MODERATOR): N_("{by} made {whom} a moderator of {channel}"),
    (settings.ROLE, settings.MEMBER): N_("{by} made {whom} a member of {channel}"),
    (settings.ROLE, False): N_("{by} removed {whom} from {channel}"),
    (settings.MUTED, True): N_("{by} muted {whom} in {channel} until {time}"),
    (settings.MUTED, False): N_("{by} let {whom} write in {channel} again"),
    (_BANNED, True): N_("{by} banned {whom} in {channel}"),
    (_EVERYWHERE, True): N_("{by} muted {whom} until {time}"),
    (_EVERYWHERE, False): N_("{by} let {whom} write again"),
    (settings.WEBHOOK, True): N_("{by} created the webhook {whom} in {channel}"),
    (settings.WEBHOOK, False): N_("{by} revoked the webhook {whom} in {channel}"),
    (_LEGACY_WEBHOOK, False): N_("{by} revoked a legacy webhook of {whom}"),
    (settings.EDITED, True): N_("{by} edited message {value} in {channel}, which {whom} wrote"),
    (settings.DELETED, True): N_("{by} deleted message {value} in {channel}, which {whom} wrote"),
}
"""Sentences by the act and its value, or by the act and whether it has a value."""


@command(
    "log",
    N_("list what administrators and moderators did"),
    N_(
        "Lists the last 1,000 changes of settings, passwords and roles, and the messages that somebody else than the author edited or "
        "deleted. The latest is at the end. Changes by this program have the name bulletin-admin."
    ),
)
async def log(admin: Admin) -> None:
    acts = (await settings_of(admin, acts=True))[settings.ACTS]
    for act in acts:
        time, by, what, channel, which, value = (act[field] for field in settings.ACT_FIELDS)
        line = f"{moment(time)}  {in_words(act, admin.show.language)}"
        fields = {"time": time, "by": by or None, "act": what, "channel": channel or None}
        admin.show.result([line], **fields, which=which or None, value=value)
    if not acts:
        admin.show.say(N_("No administrator or moderator has changed anything yet."))


def in_words(act: Mapping[str, Any], language: Language) -> str:
    """An act as one sentence."""
    time, by, what, channel, whom, value = (act[field] for field in settings.ACT_FIELDS)
    kind = what
    if what == settings.MUTED and not channel:
        kind = _EVERYWHERE
    elif what == settings.MUTED and value and value > time + FOR_EVER / 2:
        kind = _BANNED
    elif what == settings.WEBHOOK and not channel:
        kind = _LEGACY_WEBHOOK
    sentence = _SENTENCES.get((kind, value)) or _SENTENCES.get((kind, bool(value)))
    words = language.say(
        sentence or N_("{by} changed the setting {what}"),
        by=by or _DEVICE,
        what=what,
        whom=whom,
        channel=channel,
        value=_POLICIES.get(value, value),
        time=moment(value) if what == settings.MUTED and value else "",
    )
    return harmless(words)
