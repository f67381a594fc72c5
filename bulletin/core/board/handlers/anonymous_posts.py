"""The commands that post an anonymous question or follow-up, and that reveal its asker to the staff.

Permissions, mutes, quotas and retries are checked for the real user. The post is then stored under a
pseudonym, so history, search, quotes, pushes and the hash chain have no name to hide. Only `ASKER` has it.
"""

from collections.abc import Sequence
from typing import Any, Final

import attrs

from bulletin.core.board.access.anonymity import check_pseudonym_is_free, hide_mutes, keep_asker_until
from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.guests import stored_mentions
from bulletin.core.board.access.permissions import is_moderator, may_read
from bulletin.core.board.access.reviewers import Reviewers
from bulletin.core.board.access.shares import check_room
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.command_rules import BOARD, CHANNEL, Access, CommandRule, authenticated
from bulletin.core.board.commands import AuthMethod, Command, Payload, secret_hash
from bulletin.core.board.handlers.posts import PostExtras, attach_files, check_new_post, with_parent_author
from bulletin.core.board.handlers.threads import follow_as_asker
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.post_completion import complete_post
from bulletin.core.board.setting_values import Asker
from bulletin.core.board.settings import ANONYMOUS_QUESTIONS, ASKER, ASKER_REVEALED, CREATED, THREADED
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.validation import ANONYMOUS_NAME
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value


@value
class AnonymousPost(Payload):
    """The payload of a command that posts under the pseudonym. For ``reply`` and ``files``, see `PostExtras`.

    :param public_id: the post's id, or empty for a random one. The request's own id would identify the device.
    """

    public_id: str
    reply: int
    files: Sequence[Any]

    @property
    def extras(self) -> PostExtras:
        return PostExtras(reply=self.reply, files=list(self.files))


def _check_anonymous_post(board: BoardState, actor: Actor, command: Command, new: AnonymousPost) -> None:
    settings, channel = board.settings, command.target
    check_new_post(board, actor, command, new.extras)
    if new.reply:
        # The asker stays anonymous in their thread, even if the channel's settings or their role have changed.
        if settings.anonymous.author_of(channel, actor.findings.thread) != actor.user:
            raise Refusal(Code.FORBIDDEN, "responde", Reason.NOT_THE_ASKER)
    elif not all(channel in settings.by_subject(each) for each in (ANONYMOUS_QUESTIONS, THREADED)):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.ANONYMITY_OFF)
    elif settings.bots.owner_of(actor.user) or is_moderator(settings, actor.user, actor.auth, channel):
        raise Refusal(Code.FORBIDDEN, "user", Reason.ANONYMITY_FOR_MEMBERS)
    check_room(settings, actor, "canal")


def _post_anonymously(board: BoardState, actor: Actor, command: Command, new: AnonymousPost) -> Post:
    settings, stream = board.settings, board.streams.by_name[command.target]
    seq = stream.seq + 1
    # The feed looks for changed settings only in the rows before a post.
    settings.set(ASKER, stream.name, str(seq), Asker(actor.user, kept_until=seq))
    settings.discard(CREATED, stream.name)
    follow_as_asker(board, actor, stream)
    pseudonym = attrs.evolve(actor, user=ANONYMOUS_NAME, auth=AuthMethod.ANONYMOUS)
    public_id = new.public_id or secret_hash(command.salt).hex()
    # The error of a device's clock would match the asker's named posts.
    untraceable = attrs.evolve(command, id=public_id, timestamp=command.time, sent=None)
    findings = actor.findings
    post = board.append(
        pseudonym,
        untraceable,
        stream,
        new.reply,
        mentions=stored_mentions(settings, stream.name, findings.mentions) or None,
        thread=findings.thread,
    )
    keep_asker_until(settings, post)
    attach_files(settings, stream.name, seq, new.extras)
    return complete_post(board, with_parent_author(post, findings))


POST_ANONYMOUSLY: Final = CommandRule(
    kind=64, payload=AnonymousPost, handler=_post_anonymously, precheck=_check_anonymous_post,
    applies_to=CHANNEL, needs=Access.POST, who=authenticated, when_muted=False,
    has_mentions=True,
)  # fmt: skip


@value
class AskerLookup(Payload):
    """The payload of a command that audits a look-up of an anonymous post's author."""

    seq: int


def _may_reveal(settings: BoardSettings, actor: Actor, command: Command, lookup: AskerLookup) -> bool:
    """An administrator outside a private channel may look up only the asker of a post that they review."""
    user, channel = actor.user, command.target
    is_barred = bool(settings.bots.owner_of(user)) or settings.roles.is_muted(user, channel, actor.time)
    if is_barred or not is_moderator(settings, user, actor.auth, channel):
        return False
    reviews = Reviewers(settings, actor.time).visible_to(
        user, settings.reports.open_and_kept(channel, lookup.seq)
    )
    return bool(reviews) or may_read(settings, user, actor.auth, StreamKind.CHANNEL, channel)


def _reveal(board: BoardState, actor: Actor, command: Command, lookup: AskerLookup) -> None:
    settings, post = board.settings, (command.target, lookup.seq)
    # A kept report outlasts the channel, and with it the record of the asker.
    kept = Reviewers(settings, actor.time).visible_to(actor.user, settings.reports.kept.of_post(*post))
    if not any(each.accused.asker for each in kept):
        CHANNEL.check(board, actor, command, lookup)
        if settings.anonymous.author_of(*post) is None:
            raise Refusal(Code.NO_SUCH_POST, "seq", Reason.NOT_ANONYMOUS)
    audit(board.settings, actor, ASKER_REVEALED, command.target, "", lookup.seq)


REVEAL_ASKER: Final = CommandRule(
    kind=65, payload=AskerLookup, handler=_reveal,
    applies_to=BOARD, needs=Access.NONE, who=_may_reveal, when_muted=False, for_guests=True,
)  # fmt: skip


def _check_pseudonym(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    if change.value:
        check_pseudonym_is_free(board, "ajuste")


def _hide_mutes(board: BoardState, _actor: Actor, change: SettingChange, _previous: object) -> None:
    if change.value:
        hide_mutes(board.settings, change.subject)


on_change(ANONYMOUS_QUESTIONS, ChangeRule(check=_check_pseudonym, effect=_hide_mutes))
