"""Fills lists to their real limits, since a shrunken limit would hide that a reader has a lower one.

Each function gets a board on which only the script's first scene has run.
"""

from bulletin.core import limits
from bulletin.core.board.access.audit_log import AUDIT_LOG_ENTRIES_MAX
from bulletin.core.board.content import polls, reactions
from bulletin.core.board.handlers.accounts import TOKENS_MAX
from bulletin.core.board.handlers.group_conversations import GROUP_MEMBERS_MAX
from bulletin.core.board.handlers.marks import PINS_MAX
from bulletin.core.board.handlers.reports import OPEN_REPORTS_MAX
from bulletin.core.board.handlers.threads import THREADS_PER_USER_MAX
from bulletin.core.board.handlers.webhooks import WEBHOOKS_MAX
from bulletin.core.board.reading.seq_ranges import RANGES_MAX
from bulletin.core.board.settings import BULK_DELETED, FOLLOWING, TOKEN, VALUES_PER_SETTING_MAX
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX
from tests.generated.board import PASSWORD, Request
from tests.generated.script import ANSWER, POLL, key, upload

FILLERS = []
SIMULTANEOUS_REQUESTS = 20


def filler(function):
    FILLERS.append(function)
    return function


def _long_name(number, size=limits.NAME_BYTES_MAX):
    return f"É {number:x>{size - 3}}"


def _do_all(board, requests):
    for start in range(0, len(requests), SIMULTANEOUS_REQUESTS):
        for reply in board.send(*requests[start : start + SIMULTANEOUS_REQUESTS]):
            assert "erro" not in reply, reply


def _fill(board, limit, sender, operation, fields_of):
    """Send ``limit`` requests that must succeed, and one more that must be refused."""
    *fitting, excess = (Request(sender, operation, fields_of(number)) for number in range(1, limit + 2))
    _do_all(board, fitting)
    assert "erro" in board.send(excess)[0], f"{operation} has another limit than {limit}"


def _register(board, count):
    users = [_long_name(number) for number in range(count)]
    _do_all(board, [Request(user, "login", {"password": PASSWORD}) for user in users])
    return users


def _publish(board, authors):
    _do_all(board, [Request(author, "publish", {"channel": "forum", "message": "oi"}) for author in authors])


@filler
def largest_posts(board):
    users = _register(board, limits.MENTIONS_MAX)
    text = "".join(f"@{user} " for user in users).encode().ljust(limits.MESSAGE_BYTES_MAX, b'"').decode()
    names = [_long_name(number, limits.FILE_NAME_BYTES_MAX) for number in range(limits.FILES_PER_POST)]
    files = [file for name in names for file in upload(board, "bia", name)]
    seq = board.do("bia", "publish", channel="forum", message=text, files=files)["seq"]
    options = [_long_name(number, polls.OPTION_BYTES_MAX) for number in range(polls.OPTIONS_MAX)]
    question = "?" * polls.QUESTION_BYTES_MAX
    poll = board.do("bia", "poll", channel="forum", question=question, options=options, multiple=True)["seq"]
    vote = {"channel": "forum", "seq": poll, "options": [*range(1, len(options) + 1)]}
    _do_all(board, [Request(user, "vote", vote) for user in users])
    for number, user in enumerate(users):
        board.do(user, "react", channel="forum", seq=seq, emoji=chr(0x1F600 + number % reactions.EMOJIS_MAX))
    board.do("bia", "edit", channel="forum", seq=seq, message=text)
    board.do("caio", "report", channel="forum", seq=seq)
    board.do("bia", "check_mentions", channel="forum", text=text)
    board.check()
    assert len(board.post(board.name("forum"), seq).mentions) == limits.MENTIONS_MAX


@filler
def anonymous_question_that_grows(board):
    """The board renames the attachment, also in the text. It may refuse that, but not store too much."""
    board.set("ana", "anonimas", channel="forum")
    text = "\n.c".rjust(limits.MESSAGE_BYTES_MAX, "x")
    fields = {"channel": "forum", "message": text, "files": upload(board, "bia", ".c")}
    board.send(Request("bia", "ask_anonymously", fields))


@filler
def lists_of_people(board):
    users = _register(board, limits.CHANNEL_MEMBERS_MAX - 1)
    board.do("ana", "create_space", space="turma")
    for start in range(0, len(users), ROLES_PER_REQUEST_MAX):
        board.do("ana", "set_roles", space="turma", members=users[start : start + ROLES_PER_REQUEST_MAX])
    seq = board.do("ana", "publish", channel="turma", message="@todos")["seq"]
    board.do("ana", "seen_by", channel="turma", seq=seq)
    for query in "space_members", "settings":
        board.do("ana", query, space="turma", channel="turma")
    board.do("ana", "group", members=users[: GROUP_MEMBERS_MAX - 1])
    mute = {"setting": "silenciado", "channel": "forum", "value": 3600}
    _fill(board, VALUES_PER_SETTING_MAX, "ana", "set", lambda number: mute | {"which": users[number]})


@filler
def marks_on_posts(board):
    _publish(board, ["caio"] * THREADS_PER_USER_MAX)
    _fill(board, PINS_MAX, "ana", "pin", lambda seq: {"channel": "forum", "seq": seq})
    _fill(board, OPEN_REPORTS_MAX, "bia", "report", lambda number: {"channel": "forum", "seq": POLL + number})
    for operation in "follow", "mark_thread", "mark_thread_unread":
        seqs = range(POLL, POLL + THREADS_PER_USER_MAX + 1)
        marks = [{"channel": "forum", "thread": seq, "seq": seq} for seq in seqs]
        _do_all(board, [Request("ana", operation, mark) for mark in marks])
    assert len(board.state.settings.get_all(FOLLOWING, board.name("ana"))) == THREADS_PER_USER_MAX


@filler
def ranges_of_deleted_posts(board):
    _publish(board, ["bia", "caio"] * (RANGES_MAX + 1))
    while board.do("root", "delete_recent", which="caio").get("more"):
        board.check()
    assert len(board.state.settings.get(BULK_DELETED, board.name("forum"))) == RANGES_MAX


@filler
def grants(board):
    def grant(kind, **fields):
        return lambda number: {"name": _long_name(f"{kind}{number}"), "key": key(f"{kind}{number}"), **fields}

    board.do("ana", "create_space", space="turma", channels=[{"title": "Avisos"}])
    _fill(board, WEBHOOKS_MAX, "ana", "create_webhook", grant("hook", channel="geral"))
    _fill(board, limits.BOTS_PER_OWNER_MAX, "ana", "add_bot", grant("bot"))
    link = {"kind": "join", "space": "turma"}
    _fill(board, limits.SPACE_LINKS_MAX, "ana", "create_link", lambda number: link | {"key": key(number)})
    room = limits.SPACE_CHANNELS_MAX - 1
    _fill(board, room, "ana", "add_space_channel", lambda n: {"space": "turma", "title": _long_name(n)})
    board.register(*["ana"] * TOKENS_MAX)
    assert len(board.state.settings.get_all(TOKEN, board.name("ana"))) == TOKENS_MAX


@filler
def audit_log_and_reaction_times(board):
    changes = [
        {"setting": "nome", "value": _long_name(number)} for number in range(AUDIT_LOG_ENTRIES_MAX + 1)
    ]
    _do_all(board, [Request("root", "set", change) for change in changes])
    for hour in range(26):
        board.do(("ana", "bia")[hour % 2], "react", channel="forum", seq=ANSWER, emoji=chr(0x1F600 + hour))
        board.jump_clock(3600)
