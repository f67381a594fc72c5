"""The commands that add, edit and delete posts."""

from collections.abc import Sequence
from typing import Any, Final

import attrs

from bulletin.core.board.access.anonymity import check_named_reply, forget_expired_askers, keep_asker_until
from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.blocking import check_reachable
from bulletin.core.board.access.guests import stored_mentions
from bulletin.core.board.access.permissions import is_moderator, may_edit, may_mention_all
from bulletin.core.board.access.shares import check_room, take_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import POST, Access, CommandRule, Live, Target, anybody
from bulletin.core.board.commands import AuthMethod, Command, Findings, Payload
from bulletin.core.board.content.attachments import file_stream_name, piece_count
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.evidence import keep_reports
from bulletin.core.board.handlers.leftovers import defer_if_many
from bulletin.core.board.handlers.threads import follow_on_reply, reopen
from bulletin.core.board.handlers.uploads import drop_attachment
from bulletin.core.board.model import Post, StreamHead, StreamKind, post_key
from bulletin.core.board.post_completion import complete_post, has_teacher_badge
from bulletin.core.board.rows import EditRow
from bulletin.core.board.setting_ends import remove_with_posts
from bulletin.core.board.setting_values import StoredPoll
from bulletin.core.board.settings import (
    CREATED,
    DELETED,
    EDITED,
    FILE,
    LAST_DELETED,
    OPEN,
    POLL,
    READ_GENERATION,
    READ_POSITION,
    REPORT,
    THREADED,
    USER_SHARE,
    AnySetting,
)
from bulletin.core.board.staff_posts import record_role
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.names import has_everyone_word
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

_NO_MENTIONS: Final = False, None

LAST_DELETED_MAX: Final = 400
"""The length of `LAST_DELETED`, which is two batches of a bulk deletion. Changing it needs a gate.

Remembering all would cost memory for every deleted post. Retrying a command after any deletion would starve a
channel's other commands during a clean-up.
"""


@value
class PostExtras(Payload):
    """The optional data of a post: the post it replies to, a secret for editing it, and attachments.

    :param reply: identifies the post that this one replies to: by its sequence number in a channel, or by its
        Lamport clock in a private conversation. It is 0 if this post is not a reply.
    :param secret: the hash of the secret that lets the sender edit the post for a while; empty if there is
        none.
    :param files: the id, name, media type, width and height of each attachment. From level 24, a description
        may follow.
    :param poll_options: if the post is a poll, the number of its options (see
        :mod:`bulletin.core.board.content.polls`).
    """

    reply: int = 0
    secret: bytes = b""
    files: tuple[list[Any], ...] | list[list[Any]] = ()
    poll_options: int = 0
    poll_multiple: bool = False


def _destination(kind: StreamKind, missing: Code, field: str) -> Target:
    """Return the target of a new post: a stream that exists, from a sender who can be registered."""

    def check(board: BoardState, actor: Actor, command: Command, _extras: object) -> None:
        if board.head(kind, command.target) is None:
            raise Refusal(missing, field)
        sender = board.streams.by_name.get(actor.user)
        if (sender is None or sender.kind is not StreamKind.INBOX) and actor.auth is not AuthMethod.WEBHOOK:
            board.check_user_name(actor.user)

    return Target(check, field, before_user=True)


def _is_administrator_in_person(settings: BoardSettings, actor: Actor) -> bool:
    """Return whether an administrator sent a command with a login, and not through a webhook or a control socket."""
    return (
        actor.auth is AuthMethod.TOKEN
        and settings.users.is_administrator(actor.user)
        and actor.revision >= Gate.ADMINISTRATOR_BADGE
        and not actor.findings.is_hook
    )


def check_new_post(board: BoardState, actor: Actor, command: Command, extras: PostExtras | None) -> None:
    """Apply the rules for every new post: named, anonymous, private, imported, or from a webhook."""
    stream = board.streams.by_name[command.target]
    if stream.kind is StreamKind.INBOX:
        _check_recipient(board, actor, stream.name)
    if extras is not None and actor.auth is not AuthMethod.WEBHOOK:
        _check_extras(board, actor, stream, extras)


def _check_recipient(board: BoardState, actor: Actor, recipient: str) -> None:
    settings = board.settings
    if settings.users.is_banned(recipient):
        raise Refusal(Code.USER_REMOVED if board.has_user(recipient) else Code.NO_SUCH_USER, "receptor")
    needs_password = actor.revision >= Gate.INBOXES_NEED_PASSWORDS and settings.policy != OPEN
    if needs_password and not settings.users.has_password(recipient):
        raise Refusal(Code.NO_PASSWORD, "receptor")  # The name's next user would get the message.
    check_reachable(settings, actor.user, recipient, "receptor")


def _check_extras(board: BoardState, actor: Actor, stream: StreamHead, extras: PostExtras) -> None:
    """Refuse a post that replies to a missing post, or attaches an unusable file.

    A file is unusable if it is missing, incomplete, already attached, or owned by another user.
    """
    if stream.kind is StreamKind.CHANNEL and extras.reply > stream.seq:
        raise Refusal(Code.NO_SUCH_POST, "responde")
    for id_, *_ in extras.files:
        stored = board.settings.get(FILE, id_)
        if (
            stored is None
            or stored.stream
            or stored.owner != actor.owner
            or board.streams.by_name[file_stream_name(id_)].seq < piece_count(stored.size)
        ):
            raise Refusal(Code.NO_SUCH_FILE, "arquivos")


def _check_named_post(board: BoardState, actor: Actor, command: Command, extras: PostExtras | None) -> None:
    check_new_post(board, actor, command, extras)
    if extras is not None and actor.auth is not AuthMethod.WEBHOOK:
        if extras.reply:
            check_named_reply(board.settings, actor, command.target, extras.reply)
        if extras.poll_options:
            check_room(board.settings, actor, "opcoes")


def _post(board: BoardState, actor: Actor, command: Command, extras: PostExtras | None) -> Post:
    """Add a post to a channel or an inbox, and register its sender."""
    settings, streams = board.settings, board.streams.by_name
    stream = streams[command.target]
    if actor.user not in streams and actor.auth is not AuthMethod.WEBHOOK:
        take_share(settings, actor, USER_SHARE, "user")
        board.create_stream(StreamKind.INBOX, actor.user, actor.position)
    to_all, mentions = (
        _mentions(settings, actor, stream, command.message) if "@" in command.message else _NO_MENTIONS
    )
    _forget_other_creator(settings, actor.user, stream.name)
    has_badge = _is_administrator_in_person(settings, actor)
    is_bot = actor.auth is AuthMethod.TOKEN and settings.bots.owner_of(actor.user)
    is_staff = stream.kind is StreamKind.CHANNEL and record_role(board, actor, stream)
    is_incomplete = is_bot or (is_staff and stream.name in settings.by_subject(THREADED))
    if extras is None or actor.auth is AuthMethod.WEBHOOK:
        post = board.append(actor, command, stream, 0, b"", to_all, has_badge, mentions)
    else:
        post = _append_with_extras(board, actor, command, extras, to_all, has_badge, mentions)
        is_incomplete = is_incomplete or bool(extras.files or extras.poll_options or post.parent_author)
    return complete_post(board, post) if is_incomplete or has_teacher_badge(settings, post) else post


def _forget_other_creator(settings: BoardSettings, user: str, channel: str) -> None:
    """Remove the record of a channel's creation once another account posts there."""
    created = settings.get(CREATED, channel)
    if (
        created
        and created.creator != user
        and settings.bots.account_of(created.creator) != settings.bots.account_of(user)
    ):
        settings.set(CREATED, channel, "", None)


def _append_with_extras(
    board: BoardState, actor: Actor, command: Command, extras: PostExtras,
    to_all: bool, has_badge: bool, mentions: tuple[str, ...] | None,
) -> Post:  # fmt: skip
    """Append a post that may be a reply, or have attachments or a poll."""
    settings, stream, thread = board.settings, board.streams.by_name[command.target], actor.findings.thread
    if thread:
        follow_on_reply(board, actor, stream)
    post = board.append(
        actor, command, stream, extras.reply, extras.secret, to_all, has_badge, mentions, thread
    )
    if thread:
        keep_asker_until(settings, post)
    attach_files(settings, stream.name, post.seq, extras)
    if extras.poll_options:
        poll = StoredPoll(extras.poll_options, extras.poll_multiple)
        settings.set(POLL, post_key(stream.name, post.seq), "", poll)
    return with_parent_author(post, actor.findings)


PUBLISH: Final[CommandRule[PostExtras | None]] = CommandRule(
    kind=3, payload=PostExtras, is_payload_optional=True, handler=_post, precheck=_check_named_post,
    applies_to=_destination(StreamKind.CHANNEL, Code.NO_SUCH_CHANNEL, "canal"),
    needs=Access.POST, who=anybody, when_muted=False,
    has_mentions=True,
)  # fmt: skip

SEND: Final[CommandRule[PostExtras | None]] = CommandRule(
    kind=4, payload=PostExtras, is_payload_optional=True, handler=_post, precheck=_check_named_post,
    applies_to=_destination(StreamKind.INBOX, Code.NO_SUCH_USER, "receptor"),
    needs=Access.NONE, who=anybody, when_muted=False,
    for_guests=True,
)  # fmt: skip


def _mentions(
    settings: BoardSettings, actor: Actor, stream: StreamHead, text: str
) -> tuple[bool, tuple[str, ...] | None]:
    """Return the ``may_mention_all`` and ``mentions`` of a post that gets this text."""
    if "@" not in text or stream.kind is not StreamKind.CHANNEL or actor.revision < Gate.MENTION_ALL_STORED:
        return _NO_MENTIONS
    is_allowed = may_mention_all(settings, actor.user, actor.auth, stream.name)
    if actor.revision < Gate.MENTIONS_STORED:
        return is_allowed and has_everyone_word(text), None
    found = actor.findings
    return is_allowed and found.mentions_all, stored_mentions(settings, stream.name, found.mentions)


def with_parent_author(post: Post, findings: Findings) -> Post:
    """Fill in `Post.parent_author` for a new post."""
    if findings.thread_authors and post.message.startswith("@"):
        return attrs.evolve(post, parent_author=findings.thread_authors[0])
    return post


def attach_files(settings: BoardSettings, stream: str, seq: int, extras: PostExtras) -> None:
    for place, (id_, name, type_, width, height, *description) in enumerate(extras.files):
        stored = settings.get(FILE, id_)
        assert stored is not None
        attached = stored._replace(
            stream=stream, seq=seq, name=name, type=type_, width=width, height=height, position=place
        )
        if description:
            attached = attached._replace(description=description[0])
        settings.set(FILE, id_, "", attached)


@value
class PostEdit(Payload):
    """The payload of a command that edits or deletes a post.

    :param inbox: whether the post is a private message.
    :param author: like ``has_secret``, one of the :class:`~bulletin.core.board.commands.Findings` before revision 3.
    """

    inbox: bool
    seq: int
    author: str
    has_secret: bool = False


def _may_edit(settings: BoardSettings, actor: Actor, command: Command, edit: PostEdit) -> bool:
    channel, deletes = "" if edit.inbox else command.target, not command.message
    if actor.findings.by_administrator and not (deletes or _is_administrator_in_person(settings, actor)):
        return False  # The new text would get the badge.
    found = actor.findings if actor.revision >= Gate.EDIT_FINDINGS else edit
    return may_edit(
        settings, actor.user, actor.auth, channel, found.author, deletes=deletes, has_secret=found.has_secret
    )


def _check_edit(board: BoardState, actor: Actor, command: Command, edit: PostEdit) -> None:
    if command.message and edit.inbox:
        check_reachable(board.settings, actor.user, command.target, "receptor")
    if command.message and post_key(command.target, edit.seq) in board.settings.by_subject(POLL):
        # The votes would seem to be for the new text.
        raise Refusal(Code.FORBIDDEN, "enquete", Reason.POLL_NOT_EDITABLE)


def _edit(board: BoardState, actor: Actor, command: Command, edit: PostEdit) -> None:
    """Edit a post, or delete it if the new text is empty."""
    stream, seq, message = board.streams.by_name[command.target], edit.seq, command.message
    to_all, mentions = (
        _mentions(board.settings, actor, stream, message)
        if actor.revision >= Gate.MENTIONS_STORED
        else (None, None)
    )
    if board.settings.anonymous.author_of(stream.name, seq):
        to_all = False  # The permission would tell the asker's role.
    board.rows.append(EditRow(stream.number, seq, message, actor.user, actor.time, mentions, to_all))
    if not is_moderator(board.settings, actor.user, actor.auth, stream.name):
        _withdraw_acceptance(board, actor.revision, stream.name, seq)  # Nobody has accepted the new text.
    if not message:
        clean_up_deleted_post(board, actor, stream.name, seq)
        record_deletions(board.settings, actor, stream.name, [seq])
    author = actor.findings.author or edit.author
    if actor.user != author or actor.auth is AuthMethod.ADMINISTRATOR:
        channel = "" if edit.inbox or board.settings.groups.is_group(stream.name) else stream.name
        audit(board.settings, actor, EDITED if message else DELETED, channel, author, seq)
        if not message:
            keep_reports(board, actor, stream.name, seq)


EDIT: Final = CommandRule(
    kind=5, payload=PostEdit, handler=_edit, precheck=_check_edit,
    applies_to=POST, needs=Access.WRITE, who=_may_edit, when_muted=False,
    has_mentions=True,
    live=lambda _, text: Live.POST if text else Live.NONE,  # a deleted post can be deleted again
)  # fmt: skip


def deletes_own_post(actor: Actor, command: Command) -> bool:
    """Return whether a proven author deletes a post, which no mute and no closed channel prevents."""
    return (
        actor.revision >= Gate.AUTHORS_ALWAYS_DELETE
        and command.kind == EDIT.kind
        and not command.message
        and actor.findings.author == actor.user
        and (actor.auth is AuthMethod.TOKEN or actor.findings.has_secret)
    )


def record_deletions(settings: BoardSettings, actor: Actor, stream: str, seqs: Sequence[int]) -> None:
    """Update `LAST_DELETED`. Every command that deletes posts, other than by a purge, must call this."""
    if actor.revision >= Gate.DELETIONS_RECHECKED:
        deleted = dict.fromkeys([*seqs, *(settings.get(LAST_DELETED, stream) or ())])
        settings.set(LAST_DELETED, stream, "", list(deleted)[:LAST_DELETED_MAX])


def purge_posts(board: BoardState, stream: StreamHead, last: int) -> None:
    """Purge a channel's or an inbox's posts up to the number ``last``."""
    purged_seq = board.settings.posts.purged_seq(stream.name)
    board.mark_purged(stream, last)
    remove_dependents(board, stream.name, purged_seq, last)
    forget_expired_askers(board.settings, stream.name, last)
    if stream.kind is StreamKind.INBOX:
        _forget_partners(board, stream.name, last)


def _forget_partners(board: BoardState, user: str, last: int) -> None:
    """Remove a user's read positions that point at purged private messages.

    Each position's key is the other person's name, so it would still reveal who has written to the user.
    """
    settings = board.settings
    for partner, seq in sorted(settings.get_all(READ_POSITION, user).items()):
        if seq <= last and board.has_inbox(partner):
            settings.set(READ_POSITION, user, partner, None)
            settings.discard(READ_GENERATION, user, partner)


def _withdraw_acceptance(board: BoardState, revision: int, channel: str, seq: int) -> None:
    """Reopen the question whose accepted answer is this post, if any."""
    if root := board.settings.posts.accepted_in.get((channel, seq)):
        reopen(board, revision, channel, root)


def clean_up_deleted_post(board: BoardState, actor: Actor, stream: str, seq: int) -> None:
    """Remove a deleted post's files and settings. Thousands of reactions or votes follow in batches."""
    spared = defer_if_many(board, actor, stream, seq)
    remove_dependents(board, stream, seq - 1, seq, spared, actor.revision)


def remove_dependents(
    board: BoardState,
    stream: str,
    after: int,
    last: int,
    spared: tuple[AnySetting, ...] = (),
    revision: int = 0,
) -> None:
    """Remove the files and settings, such as reactions and pins, of the posts with ``after < seq <= last``.

    :param revision: that of the deleting command. A purge needs none, since it leaves no question to reopen.
    """
    for id_ in board.settings.files.between(stream, after, last):
        drop_attachment(board, id_)
    remove_with_posts(board.settings, stream, range(after + 1, last + 1), spared)
    _withdraw_acceptance(board, revision, stream, last)
    # Only a purge removes several posts, and `purged_seq` records that.
    for report in board.settings.reports.of_post(stream, last):
        board.settings.set(REPORT, report.queue, report.key, report.stored._replace(is_deleted=True))
