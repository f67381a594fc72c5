"""Examples of commands and their payloads."""

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.handlers.accounts import ChannelKind, LinkChange, NewToken
from bulletin.core.board.handlers.bulk_deletion import RecentPosts
from bulletin.core.board.handlers.group_conversations import GroupMembers
from bulletin.core.board.handlers.marks import Pin, Reaction, Vote
from bulletin.core.board.handlers.posts import PostEdit, PostExtras
from bulletin.core.board.handlers.threads import ThreadFlag, ThreadPosition
from bulletin.core.board.handlers.uploads import UploadPiece
from tests.core.board.command_builders import login, publish
from tests.equipment.linearizability.command_kinds import CommandKind

POST = publish("1a:5", "ana", "geral", "olá")
LOGIN = login("p", "ana")
PAYLOADS = (
    (LOGIN, CommandKind.LOGIN, NewToken(b"", b"verifier", "token", "celular", 9.5, "")),
    (POST, CommandKind.PUBLISH, PostExtras(3, b"s" * 16, [[32 * "a", "a.png", "image/png", 2, 1]])),
    (POST, CommandKind.EDIT, PostEdit(False, 3, "ana")),
    (POST, CommandKind.EDIT, PostEdit(False, 3, "ana", has_secret=True)),
    (LOGIN, CommandKind.SET, SettingChange("topico", "geral", "", "Oi")),
    (POST, CommandKind.UPLOAD, UploadPiece(1, 3)),
    (POST, CommandKind.REACT, Reaction(False, 3, "👍")),
    (
        LOGIN,
        CommandKind.LOGIN,
        NewToken(b"", b"v", "t", "", 9.5, "", "link", b"r", ["Turma", "contas", "geral"]),
    ),
    (LOGIN, CommandKind.LINK, LinkChange("link", "reset", "bia", 1)),
    (POST, CommandKind.PIN, Pin(3, removes=True)),
    (POST, CommandKind.CREATE_CHANNEL, ChannelKind(threads=True)),
    (POST, CommandKind.PUBLISH, PostExtras(0, b"", [], 2, poll_multiple=True)),
    (POST, CommandKind.VOTE, Vote(3, [1, 2])),
    (POST, CommandKind.FOLLOW, ThreadFlag(3)),
    (POST, CommandKind.RESOLVE, ThreadFlag(3, removes=True)),
    (POST, CommandKind.MARK_THREAD, ThreadPosition(3, 4, only_higher=True)),
    (LOGIN, CommandKind.OPEN_GROUP, GroupMembers(["bia", "caio"])),
    (LOGIN, CommandKind.DELETE_RECENT, RecentPosts("bia")),
)
"""Examples of payloads, each as (base command, kind to give it, payload)."""
