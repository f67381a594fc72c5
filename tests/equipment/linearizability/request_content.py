"""States which command each request becomes, so that the calls of clients can be found in the log."""

from time import gmtime, strftime
from typing import Any

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import Command, secret_hash, token_id
from bulletin.core.board.content.attachments import blob_hash, references_to, split_pieces
from bulletin.core.board.handlers.accounts import ChannelKind, LinkChange
from bulletin.core.board.handlers.anonymous_posts import AnonymousPost, AskerLookup
from bulletin.core.board.handlers.bulk_deletion import RecentPosts
from bulletin.core.board.handlers.group_conversations import GroupMembers
from bulletin.core.board.handlers.joining import JoinLinkChange, UsedLink
from bulletin.core.board.handlers.marks import Pin, PollClosing, Reaction, Vote
from bulletin.core.board.handlers.posts import PostEdit, PostExtras
from bulletin.core.board.handlers.reports import ReportedPost, Verdict
from bulletin.core.board.handlers.scheduling import NewWaitingPost, WaitingNumber, WaitingPostChange
from bulletin.core.board.handlers.spaces import NewSpace, NewSpaceChannel, RosterChange
from bulletin.core.board.handlers.sso import ProviderChange, TerminalToken
from bulletin.core.board.handlers.threads import ThreadFlag, ThreadPosition
from bulletin.core.board.handlers.trash import TrashScope
from bulletin.core.board.handlers.uploads import UploadPiece
from bulletin.core.board.handlers.webhooks import WebhookChange
from bulletin.core.operations.anonymous import AskAnonymously, RevealAsker
from bulletin.core.operations.basics import CreateChannel, EditPost, Login, Publish, React, Send
from bulletin.core.operations.channels import PinPost
from bulletin.core.operations.files import CancelUpload, Upload
from bulletin.core.operations.later import ReschedulePost, SchedulePost, SendScheduled, UnschedulePost
from bulletin.core.operations.people import CreateLink, DeleteRecent, OpenGroup, RevokeLink
from bulletin.core.operations.polls import CastVote, ClosePoll, CreatePoll
from bulletin.core.operations.reports import CloseReport, ReportPost
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.spaces import AddSpaceChannel, CreateSpace, JoinSpace, SetRoles
from bulletin.core.operations.sso import IssueTerminalToken, ReleaseIdentity, SetProvider
from bulletin.core.operations.table import Write
from bulletin.core.operations.threads import (
    AcceptAnswer,
    FollowThread,
    KeepWaiting,
    MarkThread,
    ResolveThread,
)
from bulletin.core.operations.trash import DeleteTrashed, MoveToTrash, RestoreFromTrash
from bulletin.core.operations.webhooks import CreateWebhook, PublishByWebhook, RevokeWebhook
from tests.equipment.linearizability.account_model import OWN_SETTINGS, USER_SETTINGS
from tests.equipment.linearizability.command_kinds import CommandKind

type RequestContent = tuple[int, str, str, str, Any]
"""The client-supplied part of a command: kind, user, target, text and payload."""


def content_of_command(command: Command) -> RequestContent:
    """Return the fields of a command that are compared to tell a retry from another request with the same id."""
    payload: Any = None
    if command.kind == CommandKind.SET:
        payload = SettingChange.unpack(command.payload)
    elif command.kind == CommandKind.EDIT:
        edit = PostEdit.unpack(command.payload)
        payload = edit.inbox, edit.seq
    elif command.kind != CommandKind.LOGIN and command.payload:
        payload = command.payload
    return command.kind, command.user, command.target, command.message, payload


def content_of_request(request: Write) -> RequestContent:  # noqa: C901 - one case for each operation
    """Return the fields of a client's request that identify it, in the form of :func:`content_of_command`."""
    match request:
        case Login(user):
            return CommandKind.LOGIN, user, "", "", None
        case CreateChannel(user, channel, _, private, announcements, threads):
            kind = (
                ChannelKind(private, announcements, threads).pack()
                if private or announcements or threads
                else None
            )
            return CommandKind.CREATE_CHANNEL, user, channel, "", kind
        case Publish(user, channel, message):
            return CommandKind.PUBLISH, user, channel, message, _extras(request)
        case Send(user, receiver, message):
            return CommandKind.SEND, user, receiver, message, _extras(request)
        case Upload(user, file, size, number):
            references = references_to(map(blob_hash, split_pieces(request.content())))
            return CommandKind.UPLOAD, user, file, references, UploadPiece(number, size).pack()
        case CancelUpload(user, file):
            return CommandKind.CANCEL_UPLOAD, user, file, "", None
        case PublishByWebhook(user, channel, message):
            return CommandKind.PUBLISH, user, channel, message, None
        case CreateWebhook(user, channel, name, key):
            return CommandKind.WEBHOOK, user, channel, "", WebhookChange(token_id(key), name).pack()
        case RevokeWebhook(user, channel, webhook):
            return CommandKind.WEBHOOK, user, channel, "", WebhookChange(webhook).pack()
        case React(user, inbox, stream, seq, emoji, removes):
            return CommandKind.REACT, user, stream, "", Reaction(inbox, seq, emoji, removes).pack()
        case EditPost(user, inbox, stream, seq, message):
            return CommandKind.EDIT, user, stream, message, (inbox, seq)
    return _content_of_setting_request(request)


def _content_of_setting_request(request: Write) -> RequestContent:
    match request:
        case CreateLink(user, _, key, _, days, space, replaces) if space:
            return (
                CommandKind.JOIN_LINK,
                user,
                space,
                "",
                JoinLinkChange(token_id(key), days or 7, replaces).pack(),
            )
        case RevokeLink(user, link_id, space) if space:
            return CommandKind.JOIN_LINK, user, space, "", JoinLinkChange(link_id).pack()
        case CreateLink(user, kind, key, which, days):
            link = LinkChange(token_id(key), kind.value, which, days or (7 if kind == "invite" else 1))
            channels = tuple(sorted(set(request.channels)))
            link = attrs.evolve(
                link, for_guests=request.for_guests, channels=channels, until=request.guest_until
            )
            return CommandKind.LINK, user, "", "", link.pack()
        case RevokeLink(user, link_id):
            return CommandKind.LINK, user, "", "", LinkChange(link_id).pack()
        case PinPost(user, channel, seq, removes):
            return CommandKind.PIN, user, channel, "", Pin(seq, removes).pack()
        case SetSetting(user, what, channel, which, value, keeps_webhooks):
            names_user = what in ("apelido", *USER_SETTINGS)
            subject = (which or user) if names_user else user if what in OWN_SETTINGS else channel
            return (
                CommandKind.SET,
                user,
                "",
                "",
                SettingChange(
                    what,
                    subject,
                    "" if names_user else which,
                    value,
                    keeps_webhooks,
                    only_higher=request.only_higher,
                    whole_space=request.whole_space,
                    kept_guests=request.kept_guests,
                ),
            )
    return _content_of_question_request(request)


def _content_of_question_request(request: Write) -> RequestContent:
    match request:
        case AskAnonymously(user, channel, message, reply, (), public_id):
            return (
                CommandKind.ASK_ANONYMOUSLY,
                user,
                channel,
                message,
                AnonymousPost(public_id, reply, ()).pack(),
            )
        case RevealAsker(user, channel, seq):
            return CommandKind.REVEAL_ASKER, user, channel, "", AskerLookup(seq).pack()
        case KeepWaiting(user, channel, seq, removes):
            return CommandKind.KEEP_WAITING, user, channel, "", ThreadFlag(seq, removes).pack()
        case AcceptAnswer(user, channel, seq, removes):
            return CommandKind.ACCEPT, user, channel, "", ThreadFlag(seq, removes).pack()
    return _content_of_conversation_request(request)


def _content_of_conversation_request(request: Write) -> RequestContent:
    match request:
        case CreatePoll(user, channel, question, options, multiple, _, reply, secret):
            text = question + "".join(f"\n{number}. {option}" for number, option in enumerate(options, 1))
            extras = PostExtras(reply, _hash_of(secret), (), len(options), multiple)
            return CommandKind.PUBLISH, user, channel, text, extras.pack()
        case CastVote(user, channel, seq, choices):
            return CommandKind.VOTE, user, channel, "", Vote(seq, sorted(set(choices))).pack()
        case FollowThread(user, channel, seq, removes):
            return CommandKind.FOLLOW, user, channel, "", ThreadFlag(seq, removes).pack()
        case ResolveThread(user, channel, seq, removes):
            return CommandKind.RESOLVE, user, channel, "", ThreadFlag(seq, removes).pack()
        case MarkThread(user, channel, root, seq, only_higher):
            return CommandKind.MARK_THREAD, user, channel, "", ThreadPosition(root, seq, only_higher).pack()
        case OpenGroup(user, members):
            return CommandKind.OPEN_GROUP, user, "", "", GroupMembers(sorted(set(members))).pack()
        case ReportPost(user, channel, seq, reason, to_administrators):
            reported = ReportedPost(not channel, seq, to_administrators)
            return CommandKind.REPORT, user, channel or user, reason, reported.pack()
        case CloseReport(user, report, deletes):
            return CommandKind.CLOSE_REPORT, user, "", "", Verdict(report, deletes).pack()
        case DeleteRecent(user, author):
            return CommandKind.DELETE_RECENT, user, "", "", RecentPosts(author).pack()
    return _content_of_later_request(request)


def _content_of_later_request(request: Write) -> RequestContent:
    """Cover what the simulated clients send: no files, and only the zone UTC."""
    match request:
        case ClosePoll(user, channel, seq, reopens):
            return CommandKind.CLOSE_POLL, user, channel, "", PollClosing(seq, reopens).pack()
        case SchedulePost(user, channel, receiver, message, at, is_weekly, reply=reply):
            new = NewWaitingPost(not channel, at, _weekly_time(at) if is_weekly else "", "", reply)
            return CommandKind.SCHEDULE, user, channel or receiver, message, new.pack()
        case ReschedulePost(user, number, message, at):
            change = WaitingPostChange(number, at, None, _weekly_time(at) if at else "")
            return CommandKind.RESCHEDULE, user, "", message, change.pack()
        case UnschedulePost(user, number):
            return CommandKind.UNSCHEDULE, user, "", "", WaitingNumber(number).pack()
        case SendScheduled(user, number):
            return CommandKind.SEND_SCHEDULED, user, "", "", WaitingNumber(number).pack()
    return _content_of_space_request(request)


def _weekly_time(at: float) -> str:
    return strftime("%u %H:%M:%S UTC", gmtime(round(at, 6)))


def _content_of_space_request(request: Write) -> RequestContent:
    """Cover what the simulated clients send: ordinary members, and no default titles."""
    match request:
        case CreateSpace(user, space, channels, members=members):
            names = [space, *(f"{space}-canal" for _ in channels[1:])]
            listed = [(name, each.title, each.kind) for name, each in zip(names, channels, strict=True)]
            new = NewSpace(listed, [(member, "membro") for member in members])
            return CommandKind.CREATE_SPACE, user, space, "", new.pack()
        case AddSpaceChannel(user, space, title, kind):
            channel = NewSpaceChannel(f"{space}-canal", title, kind)
            return CommandKind.ADD_SPACE_CHANNEL, user, space, "", channel.pack()
        case SetRoles(user, space, members=members, remove=removed):
            roles = dict.fromkeys(removed) | dict.fromkeys(members, "membro")
            return CommandKind.SET_ROLES, user, space, "", RosterChange(list(roles.items())).pack()
        case MoveToTrash(user, name, whole_space):
            return CommandKind.TRASH, user, name, "", TrashScope(whole_space).pack()
        case RestoreFromTrash(user, name):
            return CommandKind.RESTORE, user, name, "", None
        case DeleteTrashed(user, name):
            return CommandKind.DELETE_TRASHED, user, name, "", None
        case JoinSpace(user, key):
            return CommandKind.JOIN_SPACE, user, "", "", UsedLink(token_id(key)).pack()
    return _content_of_sso_request(request)


def _content_of_sso_request(request: Write) -> RequestContent:
    match request:
        case IssueTerminalToken(user, key):
            return CommandKind.TERMINAL_TOKEN, user, "", "", TerminalToken(token_id(key)).pack()
        case ReleaseIdentity(user, which):
            return CommandKind.RELEASE_IDENTITY, user, which, "", None
        case SetProvider(user, issuer, client, label, scope, rule, claim, days, is_required, namespace):
            fields = (issuer, client, label, scope, rule, claim, days, namespace) if issuer else ()
            return CommandKind.SET_PROVIDER, user, "", "", ProviderChange(fields, is_required).pack()
    raise AssertionError(f"the model has no {type(request).__name__}")


def _extras(request: Publish | Send) -> bytes | None:
    if not (request.reply or request.files or request.secret):
        return None
    files = tuple(file.entry() for file in request.files)
    return PostExtras(request.reply, _hash_of(request.secret), files).pack()


def _hash_of(secret: str) -> bytes:
    return secret_hash(secret.encode()) if secret else b""
