"""A sequential model of the board's documented behaviour, on which a log is replayed.

The model has no shares of limits, and its deduplication window is unbounded. It therefore cannot check a log in which an id recurs after
more than :data:`~bulletin.core.limits.DEDUP_WINDOW_OPERATIONS` operations.
"""

import math
from base64 import b64decode
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, Final

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.content.attachments import blob_hash, piece_count, references_to
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.accounts import ChannelKind, NewToken
from bulletin.core.board.handlers.anonymous_posts import AnonymousPost, AskerLookup
from bulletin.core.board.handlers.bulk_deletion import RecentPosts
from bulletin.core.board.handlers.group_conversations import GroupMembers
from bulletin.core.board.handlers.marks import Pin, PollClosing, Reaction, Vote
from bulletin.core.board.handlers.posts import PostEdit, PostExtras
from bulletin.core.board.handlers.reports import ReportedPost, Verdict
from bulletin.core.board.handlers.threads import ThreadFlag, ThreadPosition
from bulletin.core.board.handlers.uploads import UploadPiece
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.errors import CODE_BY_WIRE_NAME, Code
from bulletin.core.limits import FILE_LIMIT_DEFAULT, SHARED_QUOTA_BYTES, USER_QUOTA_BYTES
from bulletin.core.operations.basics import History, ListChannels, ListUsers, Search
from bulletin.core.operations.channel_replies import ReplyCounts
from bulletin.core.operations.channels import ChannelQuery, CountReplies, ShowThread
from bulletin.core.operations.files import Download
from bulletin.core.operations.people import ListPeople, ShowAbout
from bulletin.core.operations.people_replies import About, People
from bulletin.core.operations.replies import (
    ChannelNames,
    FileRead,
    PublishedPage,
    Result,
    SettingsShown,
    UserNames,
    WebhookList,
)
from bulletin.core.operations.reports import ListReports, ReportList
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Query
from bulletin.core.operations.threads import (
    ListThreads,
    ThreadList,
)
from bulletin.core.operations.webhooks import ListWebhooks
from bulletin.core.wire.publications import Published
from tests.equipment.linearizability import joining_model
from tests.equipment.linearizability.account_model import (
    OWN_SETTINGS,
    USER_SETTINGS,
    Accounts,
    Requester,
    auth_method_of,
)
from tests.equipment.linearizability.anonymity_model import PSEUDONYM, Anonymity
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.equipment.linearizability.contact_model import Contact
from tests.equipment.linearizability.guest_model import Guests, drop_guests_before, privacy_refusal
from tests.equipment.linearizability.identity_model import Identities
from tests.equipment.linearizability.report_model import ModelReport, Reports
from tests.equipment.linearizability.request_content import content_of_command
from tests.equipment.linearizability.retry_model import RetryModel, findings_of
from tests.equipment.linearizability.space_model import Spaces
from tests.equipment.linearizability.thread_model import Threads
from tests.equipment.linearizability.trash_model import Trash
from tests.equipment.linearizability.waiting_model import KINDS as WAITING_KINDS, WaitingPosts


@attrs.frozen
class WriteOutcome:
    """The outcome of a write according to the model.

    :param refused: the error code, or None on success.
    :param existing: for a login or a channel creation, whether the name already existed.
    :param seq: the sequence number of a new or changed post, the piece count of a file, the number of deleted posts, or 0.
    :param clock: the board's logical clock after the write, or 0 for a refusal that is not remembered.
    :param secret: for an edit or deletion, the hash of the post's secret, or empty.
    :param channel: the group conversation, space or space's channel that the reply names, or empty.
    :param asker: the author of an anonymous post that the reply reveals, or empty.
    """

    refused: Code | None = None
    existing: bool = False
    seq: int = 0
    clock: int = 0
    secret: bytes = b""
    channel: str = ""
    asker: str = ""


@attrs.frozen
class ModelPost:
    """A post in the model.

    :param message: the text, or None if the post was deleted.
    """

    seq: int
    id: str
    user: str
    message: str | None
    clock: int
    received: float
    edited: float | None = None
    reply: int = 0
    by_administrator: bool = False
    thread: int = 0


@attrs.define
class ModelFile:
    """An uploaded file in the model.

    :param owner: the uploader, or an empty string for all unauthenticated users.
    :param stream: the stream of the post that it is attached to, or empty until there is one.
    :param is_held: whether its post is deleted, and only a report keeps it.
    :param touched: when its latest piece arrived.
    """

    owner: str
    size: int
    pieces: list[str] = attrs.Factory(list)
    stream: str = ""
    seq: int = 0
    gone: bool = False
    touched: float = 0.0
    is_held: bool = False

    @property
    def is_complete(self) -> bool:
        return len(self.pieces) >= piece_count(self.size)


@attrs.define(eq=False)
class BoardModel:
    """A board that applies operations one at a time.

    :param users_max: the maximum number of users.
    :param channels_max: the maximum number of channels.
    """

    users_max: int
    channels_max: int
    users: list[str] = attrs.field(init=False, factory=list)
    channels: list[str] = attrs.field(init=False, factory=list)
    clock: int = attrs.field(init=False, default=0)
    accounts: Accounts = attrs.field(init=False, factory=Accounts)
    threads: Threads = attrs.field(init=False, factory=Threads)
    _reports: Reports = attrs.field(
        init=False, default=attrs.Factory(lambda self: Reports(self.accounts), takes_self=True)
    )
    _anonymity: Anonymity = attrs.field(
        init=False, default=attrs.Factory(lambda self: Anonymity(self.accounts), takes_self=True)
    )
    _position: int = attrs.field(init=False, default=0)
    _former_texts: set[tuple[str, int, str | None]] = attrs.field(init=False, factory=set)
    """The text of posts before an edit or a deletion, which can overtake a report."""
    _posts: dict[str, list[ModelPost]] = attrs.field(init=False, factory=dict)
    _reactions: set[tuple[str, int, str, str]] = attrs.field(init=False, factory=set)
    """The stream, ``seq``, emoji and user of each reaction. A run lasts under a day, so all are recent."""
    _secrets: dict[tuple[str, int], bytes] = attrs.field(init=False, factory=dict)
    _webhook_posts: set[tuple[str, int]] = attrs.field(init=False, factory=set)
    """The channel and sequence number of each post made by a webhook."""
    _files: dict[str, ModelFile] = attrs.field(init=False, factory=dict)
    _kinds: dict[str, StreamKind] = attrs.field(init=False, factory=dict)
    ephemeral: set[str] = attrs.field(factory=set)
    """Channels that ever had limited retention or will be deleted. Their posts may vanish during a read."""
    _identities: Identities = attrs.field(
        init=False, default=attrs.Factory(lambda self: Identities(self.accounts), takes_self=True)
    )
    _retries: RetryModel[WriteOutcome] = attrs.field(init=False, factory=RetryModel)
    _waiting: WaitingPosts = attrs.field(
        init=False,
        default=attrs.Factory(
            lambda self: WaitingPosts(self._post_refusal, self._add_post, self.accounts.has_ended),
            takes_self=True,
        ),
    )

    def apply(self, command: Command, position: int = 0) -> WriteOutcome:
        """Apply the next operation of the log, and return the outcome that its client should see."""
        self._position, self._reports.time = position, command.time
        requester, content = self.accounts.requester_of(command), content_of_command(command)
        first = self._retries.find(command, requester.auth, content)
        if first is not None:
            return first.outcome if first.content == content else WriteOutcome(Code.ID_REUSED)
        if requester.auth is AuthMethod.INVALID_TOKEN or findings_of(command).refusal:
            return self._run(requester, command)  # a refusal that is not remembered
        self.clock = max(self.clock + 1, command.clock)
        with self._contact.recording_approvals(command):
            outcome = attrs.evolve(self._run(requester, command), clock=self.clock)
        self._identities.drop_orphans()
        if outcome.refused is not Code.TIMED_OUT:  # that asks for a retry with the same id
            self._retries.remember(
                command, requester.auth, content, outcome, was_accepted=not outcome.refused
            )
        return outcome

    def _refusal_before_target(
        self, requester: Requester, command: Command, refused: Code | None
    ) -> Code | None:
        """Return the refusal that precedes the check of whether a command's target exists, or None.

        :param refused: the refusal of the requester, if any.
        """
        is_outside = requester.auth in (AuthMethod.UNAUTHENTICATED, AuthMethod.INVALID_TOKEN)
        is_stranger = is_outside and self.accounts.get("politica") == "convite"
        has_credentials = command.kind in (CommandKind.LOGIN, CommandKind.SSO_LOGIN) and command.payload
        if refused and not has_credentials and (is_stranger or command.kind not in _NAMING):
            return refused
        if command.kind in (CommandKind.EDIT, CommandKind.REACT):
            payload = (PostEdit if command.kind == CommandKind.EDIT else Reaction).unpack(command.payload)
            reader = requester.user if requester.is_authenticated else ""
            is_author = findings_of(command).author == requester.user
            is_shared = command.revision < Gate.INBOXES_NEED_PASSWORDS and not self.accounts.is_protected(
                command.target
            )
            if payload.inbox and not (
                is_author or is_shared or self.accounts.can_read_inbox(reader, command.target)
            ):
                return Code.FORBIDDEN
        found = CODE_BY_WIRE_NAME.get(findings_of(command).refusal)
        if found and command.kind == CommandKind.SET:
            return self._setting_access_refusal(requester, SettingChange.unpack(command.payload)) or found
        if found and command.kind == CommandKind.WEBHOOK:
            if self._kind_of(command.target) is not StreamKind.CHANNEL:
                return Code.NO_SUCH_CHANNEL
            return found if self.accounts.can_manage_webhooks(requester, command.target) else Code.FORBIDDEN
        return found or (Code.NO_SUCH_POST if self._needs_deleted_post(command) else None)

    def _needs_deleted_post(self, command: Command) -> bool:
        if command.revision < Gate.DELETIONS_RECHECKED:
            return False
        match command.kind:
            case CommandKind.EDIT if command.message:
                needed = [PostEdit.unpack(command.payload).seq]
            case CommandKind.REACT:
                needed = [Reaction.unpack(command.payload).seq]
            case CommandKind.REPORT:
                needed = [ReportedPost.unpack(command.payload).seq]
            case CommandKind.CLOSE_POLL:
                needed = [PollClosing.unpack(command.payload).seq]
            case CommandKind.PIN if not (pin := Pin.unpack(command.payload)).removes:
                needed = [pin.seq]
            case CommandKind.ACCEPT if not (answer := ThreadFlag.unpack(command.payload)).removes:
                needed = [answer.seq, findings_of(command).thread]
            case CommandKind.ACCEPT | CommandKind.RESOLVE | CommandKind.KEEP_WAITING:
                needed = [findings_of(command).thread]
            case _:
                return False
        return any(
            post.seq in needed and post.message is None for post in self._posts.get(command.target, ())
        )

    def _run(self, requester: Requester, command: Command) -> WriteOutcome:
        reviews_post = self._looks_up_reviewed_post(requester, command)
        refused = self.accounts.write_refusal(requester, command, reviews_post=reviews_post)
        if refused in (Code.MUTED, Code.FORBIDDEN) and self._deletes_own_post(requester, command):
            refused = None
        first_refusal = self._refusal_before_target(requester, command, refused)
        if first_refusal is not None:
            return WriteOutcome(first_refusal)
        guests = Guests(self.accounts, self.users, self._has_message, self._spaces.has_roster)
        if not refused and guests.forbids(requester, command):
            return WriteOutcome(self._target_refusal(requester, command) or Code.FORBIDDEN)
        if not refused and self._contact.forbids(requester, command):
            return self._refuse_contact(requester, command)
        changes: dict[int, Callable[[Requester, Command], WriteOutcome]] = {
            CommandKind.SET: self._set,
            CommandKind.EDIT: self._edit_or_delete,
            CommandKind.REACT: self._react,
            CommandKind.UPLOAD: self._upload,
            CommandKind.CANCEL_UPLOAD: self._cancel_upload,
            CommandKind.WEBHOOK: self._webhook,
            CommandKind.LINK: self._link,
            CommandKind.PIN: self._pin,
            CommandKind.SSO_LOGIN: self._log_in_with_identity,
            CommandKind.TERMINAL_TOKEN: self._change_identities,
            CommandKind.SET_PROVIDER: self._change_identities,
            CommandKind.RELEASE_IDENTITY: self._change_identities,
            CommandKind.CREATE_SPACE: self._change_space,
            CommandKind.ADD_SPACE_CHANNEL: self._change_space,
            CommandKind.SET_ROLES: self._change_space,
            CommandKind.JOIN_LINK: self._change_space,
            CommandKind.JOIN_SPACE: self._change_space,
            CommandKind.FOLLOW: self._follow,
            CommandKind.RESOLVE: self._resolve,
            CommandKind.ACCEPT: self._resolve,
            CommandKind.KEEP_WAITING: self._resolve,
            CommandKind.ASK_ANONYMOUSLY: self._ask_anonymously,
            CommandKind.REVEAL_ASKER: self._reveal_asker,
            CommandKind.MARK_THREAD: self._mark_thread,
            CommandKind.VOTE: self._vote,
            CommandKind.CLOSE_POLL: self._close_poll,
            **dict.fromkeys(WAITING_KINDS, self._change_waiting),
            CommandKind.REPORT: self._report,
            CommandKind.CLOSE_REPORT: self._close_report,
            CommandKind.OPEN_GROUP: self._open_group,
            CommandKind.DELETE_RECENT: self._delete_recent,
            CommandKind.TRASH: self._change_trash,
            CommandKind.RESTORE: self._change_trash,
            CommandKind.DELETE_TRASHED: self._change_trash,
            CommandKind.DELETE_BATCH: self._finish_deletion,
        }
        if command.kind in changes:
            return changes[command.kind](requester, command)
        return self._run_naming(requester, command, refused)

    @property
    def _contact(self) -> Contact:
        return Contact(self.accounts, self.users, self._has_post, self._spaces.has_roster)

    def _refuse_contact(self, requester: Requester, command: Command) -> WriteOutcome:
        """Return the outcome of a command that the contact rule forbids. Its target is checked first."""
        refused = self._target_refusal(requester, command)
        if not refused and command.kind == CommandKind.CREATE_CHANNEL and self._kind_of(command.target):
            return WriteOutcome(existing=True)
        return WriteOutcome(refused or Code.FORBIDDEN)

    def _target_refusal(self, requester: Requester, command: Command) -> Code | None:
        if command.kind == CommandKind.SET:
            return self._setting_access_refusal(requester, SettingChange.unpack(command.payload))
        is_creation = command.kind == CommandKind.CREATE_CHANNEL
        return self._name_refusal(command.target, StreamKind.CHANNEL) if is_creation else None

    def _has_message(self, inbox: str, seq: int) -> bool:
        return inbox in self.users and 0 < seq <= len(self._posts[inbox])

    def _deletes_own_post(self, requester: Requester, command: Command) -> bool:
        """Return whether the server took a deletion for the author's. `_edit_or_delete` checks who wrote."""
        found = findings_of(command)
        is_deletion = command.kind == CommandKind.EDIT and not command.message
        is_author = found.author == requester.user and (
            requester.auth is AuthMethod.TOKEN or found.has_secret
        )
        return is_deletion and is_author and command.revision >= Gate.AUTHORS_ALWAYS_DELETE

    def _change_waiting(self, requester: Requester, command: Command) -> WriteOutcome:
        result = self._waiting.apply(requester, command, self.clock)
        return WriteOutcome(result) if isinstance(result, Code) else WriteOutcome(seq=result)

    def _post_refusal(self, command: Command) -> Code | None:
        """Return the error code that a registered user's post would get. A reminder passes even a mute."""
        requester = self.accounts.requester_of(command)
        if command.kind == CommandKind.SEND and command.target == command.user:
            return Code.USER_REMOVED if self.accounts.get("banido", "", command.user) else None
        refused = self.accounts.write_refusal(requester, command)
        if not refused and self._contact.forbids(requester, command):
            return Code.FORBIDDEN
        return self._run_naming(requester, command, refused, only_checks=True).refused

    def _add_post(self, command: Command) -> int:
        seq = self._post(command, PostExtras.unpack(command.payload)).seq
        if command.target == command.user:  # A reminder has no badge.
            posts = self._posts[command.target]
            posts[-1] = attrs.evolve(posts[-1], by_administrator=False)
        return seq

    def _run_naming(
        self, requester: Requester, command: Command, refused: Code | None, *, only_checks: bool = False
    ) -> WriteOutcome:
        """Apply one of the commands that may register a name."""
        if command.kind in _POSTS:
            expected, missing = _POSTS[command.kind]
            if self._kind_of(command.target) is not expected:
                return WriteOutcome(missing)
        if requester.auth is AuthMethod.WEBHOOK:  # a webhook's name is not registered as a user
            return WriteOutcome(refused) if refused else self._post_by_webhook(command)
        creates = command.kind == CommandKind.CREATE_CHANNEL
        name, kind = (command.target, StreamKind.CHANNEL) if creates else (command.user, StreamKind.INBOX)
        name_refusal = self._name_refusal(name, kind)
        if name_refusal is not None:
            return WriteOutcome(name_refusal)
        if command.kind == CommandKind.LOGIN and command.payload:
            return self._log_in(command)
        if command.kind == CommandKind.SEND and self.accounts.get("banido", "", command.target):
            refused = refused or Code.USER_REMOVED
        needs_password = command.revision >= Gate.INBOXES_NEED_PASSWORDS and self.accounts.needs_passwords
        if (
            command.kind == CommandKind.SEND
            and needs_password
            and not self.accounts.get("senha", command.target)
        ):
            refused = refused or Code.NO_PASSWORD
        extras = (
            PostExtras.unpack(command.payload) if command.kind in _POSTS and command.payload else PostExtras()
        )
        refused = refused or self.accounts.block_refusal(requester, command.target)
        refused = refused or self._extras_refusal(requester, command, extras)
        if refused is not None or only_checks:
            return WriteOutcome(refused)
        if creates:
            return self._create_channel(requester, command)
        existing = self._register(name, kind)
        return self._post(command, extras) if command.kind in _POSTS else WriteOutcome(existing=existing)

    def _create_channel(self, requester: Requester, command: Command) -> WriteOutcome:
        accounts, channel = self.accounts, command.target
        kind = ChannelKind.unpack(command.payload) if command.payload else ChannelKind()
        if self._kind_of(channel) is StreamKind.CHANNEL:
            return WriteOutcome(existing=True)
        if command.payload and not requester.is_authenticated:
            return WriteOutcome(Code.NOT_AUTHORIZED)
        if not accounts.can_create_channel(requester, private=kind.private, announcements=kind.announcements):
            return WriteOutcome(Code.FORBIDDEN)
        self._register(channel, StreamKind.CHANNEL)
        if auth_method_of(command) is AuthMethod.TOKEN:
            accounts.values["papel", channel, command.user] = "dono"
        accounts.set(SettingChange("privado", channel, "", kind.private or None), command.time)
        accounts.set(SettingChange("anuncios", channel, "", kind.announcements or None), command.time)
        accounts.set(SettingChange("fios", channel, "", kind.threads or None), command.time)
        return WriteOutcome()

    def _log_in(self, command: Command) -> WriteOutcome:
        """Apply a password login. With an unused setup link, its user also becomes the founder."""
        accounts, user, login = self.accounts, command.user, NewToken.unpack(command.payload)
        link = accounts.links.of_login(user, login, command.time)
        setup = login.setup if link is not None and not link.used_by else ()
        refused = None
        if setup:
            is_taken = setup[2] == user or accounts.get("grupo", setup[2])
            refused = Code.NAME_IN_USE if is_taken else self._name_refusal(setup[2], StreamKind.CHANNEL)
        if user in self.users and not accounts.may_claim_name(user, login.invite):
            refused = Code.NAME_IN_USE
        identities, uses_link = self._identities, link is not None and not link.used_by
        if identities.forbids_policy(setup[1]) if setup else identities.forbids_password(user, login):
            refused = Code.FORBIDDEN
        if setup and self._contact.forbids_value(SettingChange("politica", "", "", setup[1])):
            refused = refused or Code.FORBIDDEN
        if setup and setup[1] == "aberto" and dict(login.setup_settings).get("contato", "todos") != "todos":
            refused = refused or Code.FORBIDDEN
        refused = refused or accounts.apply_login(user, login, command.time)
        if refused is not None:
            return WriteOutcome(refused)
        if uses_link and login.verifier:
            identities.unlink(user)
        existing = self._register(user, StreamKind.INBOX)
        if setup:
            name, policy, channel = setup[:3]
            if len(setup) > 3:
                accounts.values["criar_canais", "", ""] = setup[3]
            self._register(channel, StreamKind.CHANNEL)
            accounts.demote_for_first_setup(channel, command.revision)
            accounts.values |= {
                ("nome", "", ""): name,
                ("politica", "", ""): policy,
                ("administrador", "", user): True,
                ("papel", channel, user): "dono",
            }
            accounts.set(SettingChange("visitante", user, "", None), command.time)
            accounts.store_setup_choices(login, channel)
        return WriteOutcome(existing=existing)

    @property
    def _spaces(self) -> Spaces:
        register = partial(self._register, kind=StreamKind.CHANNEL)
        return Spaces(
            self.accounts, self.users, self._is_free, self._has_room, self._is_title_taken, register,
            lambda name: self._kind_of(name) is StreamKind.CHANNEL,
        )  # fmt: skip

    def _is_free(self, name: str) -> bool:
        return not (self._kind_of(name) or self._has_title(name, besides=name))

    def _change_space(self, requester: Requester, command: Command) -> WriteOutcome:
        result = self._spaces.apply(requester, command)
        if isinstance(result, Code):
            return WriteOutcome(result)
        return WriteOutcome(existing=result.existing, seq=result.changed, channel=result.channel)

    def _change_trash(self, requester: Requester, command: Command) -> WriteOutcome:
        if self._kind_of(command.target) is not StreamKind.CHANNEL:
            return WriteOutcome(Code.NO_SUCH_CHANNEL)
        return WriteOutcome(Trash(self.accounts, self._spaces).apply(requester, command))

    def _finish_deletion(self, _requester: Requester, command: Command) -> WriteOutcome:
        channel = command.target
        if self.accounts.get("apagando", channel) and len(self._spaces.channels_in(channel)) <= 1:
            self._forget_positions(channel, command.revision)
            self._delete_channel(channel)
        return WriteOutcome()

    def _log_in_with_identity(self, _requester: Requester, command: Command) -> WriteOutcome:
        refused = self._name_refusal(command.user, StreamKind.INBOX)
        refused = refused or self._identities.log_in(command, exists=command.user in self.users)
        return WriteOutcome(refused, existing=not refused and self._register(command.user, StreamKind.INBOX))

    def _change_identities(self, requester: Requester, command: Command) -> WriteOutcome:
        return WriteOutcome(self._identities.apply(requester, command))

    def _link(self, requester: Requester, command: Command) -> WriteOutcome:
        if self._identities.forbids_link(requester, command):
            return WriteOutcome(Code.FORBIDDEN)
        return WriteOutcome(self.accounts.change_link(requester, command, self.users, self.channels))

    def _pin(self, requester: Requester, command: Command) -> WriteOutcome:
        pin, channel = Pin.unpack(command.payload), command.target
        if not self._has_post(channel, pin.seq):
            return WriteOutcome(Code.NO_SUCH_POST)
        refused = self.accounts.pin(requester, channel, pin, self.clock)
        return WriteOutcome(refused, seq=0 if refused else pin.seq)

    def _root_of(self, channel: str, seq: int) -> ModelPost:
        """Return the first post of a post's thread."""
        post = self._posts[channel][seq - 1]
        while post.reply:
            post = self._posts[channel][post.reply - 1]
        return post

    def _follow(self, requester: Requester, command: Command) -> WriteOutcome:
        mark, channel = ThreadFlag.unpack(command.payload), command.target
        if not self._has_post(channel, mark.seq):
            return WriteOutcome(Code.NO_SUCH_POST)
        if requester.user not in self.users:
            return WriteOutcome(Code.NO_SUCH_USER)
        root = self._root_of(channel, mark.seq).seq
        if mark.removes:
            self.threads.stop_following(requester.user, (channel, root))
        else:
            self.threads.follow(requester.user, (channel, root), len(self._posts[channel]))
        return WriteOutcome(seq=root)

    def _resolve(self, requester: Requester, command: Command) -> WriteOutcome:
        mark, channel = ThreadFlag.unpack(command.payload), command.target
        if not self._has_post(channel, mark.seq):
            return WriteOutcome(Code.NO_SUCH_POST)
        root = self._root_of(channel, mark.seq)
        is_author = root.user == requester.user and (channel, root.seq) not in self._webhook_posts
        is_author |= self._anonymity.wrote(requester, (channel, root.seq))
        if not (is_author or self.accounts.moderates(requester, channel)):
            return WriteOutcome(Code.FORBIDDEN)
        if not self._has_post(channel, root.seq):
            return WriteOutcome(Code.NO_SUCH_POST)
        if command.kind == CommandKind.RESOLVE:
            self.threads.resolve((channel, root.seq), reopens=mark.removes)
        elif command.kind == CommandKind.KEEP_WAITING:
            if not mark.removes:
                self.threads.resolve((channel, root.seq), reopens=True)
        elif mark.seq == root.seq:
            return WriteOutcome(Code.INVALID_FIELD)
        else:
            role = "staff" if self.accounts.moderates(requester, channel) else "asker"
            by = role if command.revision >= Gate.QUESTION_STATES else ""
            self.threads.accept((channel, root.seq), mark.seq, by, removes=mark.removes)
        return WriteOutcome(seq=root.seq)

    def _ask_anonymously(self, requester: Requester, command: Command) -> WriteOutcome:
        new, channel = AnonymousPost.unpack(command.payload), command.target
        if self._kind_of(channel) is not StreamKind.CHANNEL:
            return WriteOutcome(Code.NO_SUCH_CHANNEL)
        if requester.auth is not AuthMethod.TOKEN:
            return WriteOutcome(Code.FORBIDDEN)
        posts, extras = self._posts[channel], PostExtras(new.reply)
        if new.reply > len(posts):
            return WriteOutcome(Code.NO_SUCH_POST)
        refused = self._anonymity.refusal(
            requester, channel, findings_of(command).thread if new.reply else None
        )
        if refused := refused or self._extras_refusal(requester, command, extras):
            return WriteOutcome(refused)
        seq = self._post(command, extras).seq
        posts[-1] = attrs.evolve(posts[-1], id=new.public_id, user=PSEUDONYM, by_administrator=False)
        self._anonymity.authors[channel, seq] = requester.user
        if not new.reply:
            self.threads.follow(requester.user, (channel, seq), seq)
        self.threads.save_position(requester.user, (channel, seq), seq, only_higher=False)
        return WriteOutcome(seq=seq)

    def _looks_up_reviewed_post(self, requester: Requester, command: Command) -> bool:
        """Return whether the command asks who wrote a post whose open report the requester reviews."""
        if command.kind != CommandKind.REVEAL_ASKER:
            return False
        post = (command.target, AskerLookup.unpack(command.payload).seq)
        return any(report.post == post for report in self._reports.seen_by(_owner(requester)))

    def _reveal_asker(self, requester: Requester, command: Command) -> WriteOutcome:
        if not self.accounts.moderates(requester, command.target):
            return WriteOutcome(Code.FORBIDDEN)
        if self._kind_of(command.target) is not StreamKind.CHANNEL:
            return WriteOutcome(Code.NO_SUCH_CHANNEL)
        asker = self._anonymity.asker_of((command.target, AskerLookup.unpack(command.payload).seq))
        return WriteOutcome(asker=asker) if asker else WriteOutcome(Code.NO_SUCH_POST)

    def _mark_thread(self, requester: Requester, command: Command) -> WriteOutcome:
        position, channel = ThreadPosition.unpack(command.payload), command.target
        if self._kind_of(channel) is not StreamKind.CHANNEL:
            return WriteOutcome(Code.NO_SUCH_CHANNEL)
        if requester.auth is not AuthMethod.TOKEN:
            return WriteOutcome(Code.FORBIDDEN)
        last = len(self._posts[channel])
        if position.root > last:
            return WriteOutcome(Code.NO_SUCH_POST)
        self.threads.save_position(
            requester.user,
            (channel, position.root),
            min(position.seq, last),
            only_higher=position.only_higher,
        )
        return WriteOutcome()

    def _vote(self, requester: Requester, command: Command) -> WriteOutcome:
        vote, channel = Vote.unpack(command.payload), command.target
        if self._kind_of(channel) is not StreamKind.CHANNEL:
            return WriteOutcome(Code.NO_SUCH_CHANNEL)
        refused = self.threads.vote(requester.user, (channel, vote.seq), vote.choices)
        return WriteOutcome(refused, seq=0 if refused else vote.seq)

    def _close_poll(self, requester: Requester, command: Command) -> WriteOutcome:
        closing, channel = PollClosing.unpack(command.payload), command.target
        if not self._has_post(channel, closing.seq):
            return WriteOutcome(Code.NO_SUCH_POST)
        is_author = self._posts[channel][closing.seq - 1].user == requester.user
        by_staff = self.accounts.moderates(requester, channel)
        if not (is_author or by_staff):
            return WriteOutcome(Code.FORBIDDEN)
        refused = self.threads.close_poll(
            (channel, closing.seq), reopens=closing.reopens, by_staff=by_staff, revision=command.revision
        )
        return WriteOutcome(refused, seq=0 if refused else closing.seq)

    def _open_group(self, requester: Requester, command: Command) -> WriteOutcome:
        accounts, members = self.accounts, {requester.user, *GroupMembers.unpack(command.payload).others}
        if refused := accounts.group_refusal(requester, members, self.users):
            return WriteOutcome(refused)
        groups = self._groups()
        if same := [name for name in groups if set(accounts.of("papel", name)) == members]:
            latest = max(
                reversed(same), key=lambda name: self._posts[name][-1].received if self._posts[name] else 0
            )
            return WriteOutcome(existing=True, channel=latest)
        if refused := accounts.block_refusal(requester, *members):
            return WriteOutcome(refused)
        name = f"grupo-{command.salt[:6].hex()}"
        default = 50_000 if command.revision >= Gate.MORE_GROUPS else self.channels_max // 2
        most = accounts.get("limite_grupos", "") or default
        if sum(not self._is_orphaned(group) for group in groups) >= most:
            return WriteOutcome(Code.FULL)
        self._register(name, StreamKind.CHANNEL)
        accounts.values |= {("grupo", name, ""): True, ("privado", name, ""): True}
        if command.revision >= Gate.GROUP_CREATOR_STORED:
            accounts.values["criador_grupo", name, ""] = requester.user
        accounts.values |= {("papel", name, member): "membro" for member in members}
        return WriteOutcome(channel=name)

    def _is_orphaned(self, name: str) -> bool:
        return bool(self.accounts.get("banido", "", self.accounts.get("criador_grupo", name) or ""))

    def _has_room(self, channels: int) -> bool:
        get = self.accounts.get
        existing = filter(self._kind_of, self.channels)
        active = sum(not (get("grupo", name) or get("arquivado", name)) for name in existing)
        return active + channels <= (get("limite_canais", "") or self.channels_max)

    def _groups(self) -> list[str]:
        return [name for name in self.channels if self.accounts.get("grupo", name) and self._kind_of(name)]

    def _delete_recent(self, requester: Requester, command: Command) -> WriteOutcome:
        """Delete those of the posts that the server has found that an administrator may delete this way."""
        if not self.accounts.moderates(requester, ""):
            return WriteOutcome(Code.FORBIDDEN)
        author = RecentPosts.unpack(command.payload).author
        deletable = [
            (channel, seq)
            for channel, seq in findings_of(command).posts
            if self._kinds[channel] is StreamKind.CHANNEL
            and not self.accounts.get("grupo", channel)
            and author in (self._posts[channel][seq - 1].user, self._anonymity.authors.get((channel, seq)))
        ]
        for channel, seq in deletable:
            self._delete_post(channel, seq)
        if command.revision < Gate.FLOOD_CLEANUP:
            return WriteOutcome(seq=len(deletable))
        reactions = set() if deletable else {each for each in self._reactions if each[-1] == author}
        self._reactions -= reactions
        return WriteOutcome(existing=bool(deletable or reactions), seq=len(deletable))

    def _delete_post(self, stream: str, seq: int) -> None:
        post = self._posts[stream][seq - 1]
        self._former_texts.add((stream, seq, post.message))
        self._drop_dependents(stream, range(seq, seq + 1))
        self._posts[stream][seq - 1] = attrs.evolve(post, message=None, edited=None)

    def _report(self, requester: Requester, command: Command) -> WriteOutcome:
        """Store a report. The outcome's ``seq`` is 1 if it goes to the moderators."""
        target, stream, found = ReportedPost.unpack(command.payload), command.target, findings_of(command)
        if not (target.inbox or self._has_post(stream, target.seq)):
            return WriteOutcome(Code.NO_SUCH_POST)
        if requester.user not in self.users:
            return WriteOutcome(Code.NO_SUCH_USER)
        post = self._posts[stream][target.seq - 1]
        text = found.copy[0] if (stream, post.seq, found.copy[0]) in self._former_texts else post.message
        report = ModelReport(
            self._position,
            (stream, post.seq),
            post.user,
            text or "",
            requester.user,
            requester.is_authenticated,
            command.message,
            channel="" if target.to_administrators or self._contact.diverts_reports(stream) else stream,
        )
        asker = self._anonymity.asker_of(report.post) or ""
        refused = self._reports.add(report, asker, has_copy=not found.content)
        return WriteOutcome(refused, seq=int(bool(report.channel and not refused)))

    def _close_report(self, requester: Requester, command: Command) -> WriteOutcome:
        verdict = Verdict.unpack(command.payload)
        visible = self._reports.seen_by(_owner(requester))
        report = next((each for each in visible if each.id == verdict.report), None)
        if report is None:
            return WriteOutcome(Code.FORBIDDEN)
        if self.accounts.is_barred_by_mute(requester.user, report.channel, command.time):
            return WriteOutcome(Code.MUTED)
        self._reports.close(requester.user, report)
        if verdict.deletes:
            self._delete_post(*report.post)
        for file in self._files.values():
            file.gone |= file.is_held and not self._reports.holds((file.stream, file.seq))
        return WriteOutcome()

    def _has_post(self, channel: str, seq: int) -> bool:
        is_channel = self._kind_of(channel) is StreamKind.CHANNEL
        return is_channel and self._removed_through(channel) < seq <= len(self._posts[channel])

    def _extras_refusal(self, requester: Requester, command: Command, extras: PostExtras) -> Code | None:
        """Return an error code if a new post replies to a missing post or has an invalid attachment.

        An attachment must be fully uploaded, belong to the sender, and not be attached to another post.
        """
        if command.kind == CommandKind.PUBLISH and extras.reply > len(self._posts[command.target]):
            return Code.NO_SUCH_POST
        for file in (self._files.get(referenced[0]) for referenced in extras.files):
            if file is None or file.stream or file.gone or file.owner != _owner(requester):
                return Code.NO_SUCH_FILE
            if not file.is_complete:
                return Code.NO_SUCH_FILE
        thread = command.target, findings_of(command).thread or extras.reply
        if command.kind == CommandKind.PUBLISH and self._anonymity.wrote(requester, thread):
            return Code.FORBIDDEN
        return (
            Code.TIMED_OUT if findings_of(command).content else None
        )  # without its text, it must be retried

    def _post(self, command: Command, extras: PostExtras) -> WriteOutcome:
        posts = self._posts[command.target]
        received = max(command.time, posts[-1].received) if posts else max(command.time, 0.0)
        sent = command.id, command.user, command.message
        has_badge, thread = self.accounts.has_badge(command), 0
        # The server may have looked for the parent before it existed, or after it was purged.
        if command.kind != CommandKind.SEND and extras.reply and findings_of(command).thread:
            thread = self._root_of(command.target, extras.reply).seq
            self._follow_on_reply(command, posts[extras.reply - 1], thread)
            self._anonymity.note_reply((command.target, thread), len(posts) + 1)
        post = ModelPost(len(posts) + 1, *sent, self.clock, received, None, extras.reply, has_badge, thread)
        posts.append(post)
        if extras.poll_options:
            self.threads.add_poll((command.target, post.seq), command.message, multiple=extras.poll_multiple)
        self._secrets[command.target, post.seq] = extras.secret
        for referenced in extras.files:
            file = self._files[referenced[0]]
            file.stream, file.seq = command.target, post.seq
        return WriteOutcome(seq=post.seq)

    def _follow_on_reply(self, command: Command, parent: ModelPost, root: int) -> None:
        """Make a reply's author follow its thread, and those whom it answers, also through replies that lack ``fio``."""
        channel, answered = command.target, [parent]
        posts = self._posts[channel]
        while answered[-1].reply and not answered[-1].thread:
            answered.append(posts[answered[-1].reply - 1])
        people = [post.user for post in answered if (channel, post.seq) not in self._webhook_posts]
        readers = [user for user in people if self.accounts.can_read_as(user, channel)]
        if self.accounts.can_read_as(command.user, channel) or self.threads.knows(
            command.user, (channel, root)
        ):
            self.threads.follow(command.user, (channel, root), len(posts))
        self.threads.follow_unless_stopped(readers, (channel, root), len(posts))

    def _post_by_webhook(self, command: Command) -> WriteOutcome:
        if findings_of(command).content:
            return WriteOutcome(Code.TIMED_OUT)
        outcome = self._post(command, PostExtras())
        self._webhook_posts.add((command.target, len(self._posts[command.target])))
        return outcome

    def _upload(self, requester: Requester, command: Command) -> WriteOutcome:
        """Store pieces of a file upload. A repeated piece is accepted; one that skips ahead is refused."""
        if findings_of(command).lacks_blobs:
            return WriteOutcome(Code.TIMED_OUT)
        piece, owner = UploadPiece.unpack(command.payload), _owner(requester)
        file = self._files.get(command.target, ModelFile(owner, piece.size))
        known = len(file.pieces)
        if (
            file.gone
            or file.is_held
            or (file.owner, file.size) != (owner, piece.size)
            or piece.number > known + 1
        ):
            return WriteOutcome(Code.NO_SUCH_FILE)
        if not known and (refused := self._make_room(owner, piece, command)):
            return WriteOutcome(refused)
        new = command.message.split()[known + 1 - piece.number :]
        if new:
            file.pieces += new
            file.touched = max(file.touched, command.time)
        self._files[command.target] = file
        return WriteOutcome(seq=len(file.pieces))

    def _make_room(self, owner: str, piece: UploadPiece, command: Command) -> Code | None:
        """Return why a new file doesn't fit, or None. Idle uploads are evicted only if it then fits."""
        setting, default = (
            ("espaco_conta", USER_QUOTA_BYTES) if owner else ("espaco_aberto", SHARED_QUOTA_BYTES)
        )
        own = [file for _, file in sorted(self._files.items()) if file.owner == owner and not file.gone]
        free: int = (self.accounts.get(setting) or default) - sum(file.size for file in own)
        idle = [
            file
            for file in own
            if command.revision >= Gate.IDLE_UPLOADS_EVICTED
            and file.size
            and not file.stream
            and file.touched + (600 if file.is_complete else 30) <= command.time
        ]
        if free + sum(file.size for file in idle) < piece.size:
            return Code.NO_SPACE
        if len(self._files) >= (self.accounts.get("limite_arquivos") or FILE_LIMIT_DEFAULT):
            return Code.FULL
        for file in sorted(idle, key=lambda file: (file.is_complete, file.touched)):
            if free < piece.size:
                file.gone = True
                free += file.size
        return None

    def _cancel_upload(self, requester: Requester, command: Command) -> WriteOutcome:
        file = self._files.get(command.target)
        if file is not None and not (file.gone or file.is_held):
            if file.stream or file.owner != _owner(requester):
                return WriteOutcome(Code.NO_SUCH_FILE)
            file.gone = True
        return WriteOutcome()

    def _webhook(self, requester: Requester, command: Command) -> WriteOutcome:
        if command.target and self._kind_of(command.target) is not StreamKind.CHANNEL:
            return WriteOutcome(Code.NO_SUCH_CHANNEL)
        return WriteOutcome(self.accounts.change_webhook(requester, command))

    def _drop_dependents(self, stream: str, seqs: range) -> None:
        """Remove the attachments, reactions, pins, polls and resolutions of removed posts."""
        self.threads.drop_posts(stream, seqs)
        self._reactions -= {each for each in self._reactions if each[0] == stream and each[1] in seqs}
        for pinned in self.accounts.of("fixado", stream):
            if int(pinned) in seqs:
                del self.accounts.values["fixado", stream, pinned]
        for file in self._files.values():
            if file.stream == stream and file.seq in seqs:
                file.is_held = self._reports.holds((stream, file.seq))
                file.gone |= not file.is_held

    def _kind_of(self, name: str) -> StreamKind | None:
        """Return whether a name is currently a channel or an inbox, or None if it is neither.

        A deleted channel is neither, although its name stays reserved.
        """
        return None if self.accounts.get("removido", name) else self._kinds.get(name)

    def _name_refusal(self, name: str, kind: StreamKind) -> Code | None:
        """Return the error code for registering this name as a user or channel (``kind``), or None if allowed."""
        if kind is StreamKind.CHANNEL and self._has_title(name, besides=name):
            return Code.NAME_IN_USE
        if self._kinds.get(name, kind) is not kind or self.accounts.is_hidden(name):
            return Code.NAME_IN_USE
        if self._kind_of(name) is kind:
            return None
        if self.accounts.get("grupo", name):
            return Code.NAME_IN_USE
        if kind is StreamKind.INBOX and self.accounts.display_name_owner(name):
            return Code.NAME_IN_USE
        is_full = len(self.users) >= self.users_max if kind is StreamKind.INBOX else not self._has_room(1)
        return Code.FULL if is_full else None

    def _register(self, name: str, kind: StreamKind) -> bool:
        """Register a name, and return whether it already existed."""
        if name in self._kinds:
            return not self.accounts.values.pop(("removido", name, ""), False)
        (self.users if kind is StreamKind.INBOX else self.channels).append(name)
        self._kinds[name] = kind
        self._posts[name] = []
        return False

    def _edit_or_delete(self, requester: Requester, command: Command) -> WriteOutcome:
        """Apply an edit or deletion. A deleted post stays deleted.

        Permissions are checked against the author of the stored post.
        """
        edit = PostEdit.unpack(command.payload)
        kind = StreamKind.INBOX if edit.inbox else StreamKind.CHANNEL
        posts = self._posts[command.target] if self._kind_of(command.target) is kind else []
        if not self._removed_through(command.target) < edit.seq <= len(posts):
            return WriteOutcome(Code.NO_SUCH_POST)
        post = posts[edit.seq - 1]
        channel = "" if edit.inbox else command.target
        shares_webhook_name = (
            command.target,
            post.seq,
        ) in self._webhook_posts and post.user == requester.user
        author = "" if shares_webhook_name else post.user
        author = requester.user if self._anonymity.wrote(requester, (channel, post.seq)) else author
        if not self.accounts.can_edit_or_delete(
            requester, author, channel, command.message, owned=findings_of(command).has_secret
        ):
            return WriteOutcome(Code.FORBIDDEN)
        if command.message and post.by_administrator and not self.accounts.has_badge(command):
            return WriteOutcome(Code.FORBIDDEN)
        if command.message and (refused := self.accounts.block_refusal(requester, command.target)):
            return WriteOutcome(refused)
        if command.message and self.threads.marks_of((channel, post.seq)).poll:
            return WriteOutcome(Code.FORBIDDEN)
        if findings_of(command).content:
            return WriteOutcome(Code.TIMED_OUT)
        if not command.message:
            self._drop_dependents(command.target, range(post.seq, post.seq + 1))
        elif not self.accounts.moderates(requester, channel):
            self.threads.withdraw((channel, post.seq))
        if post.message is not None:
            self._former_texts.add((command.target, post.seq, post.message))
            message, edited = (command.message, command.time) if command.message else (None, None)
            posts[edit.seq - 1] = attrs.evolve(post, message=message, edited=edited)
        return WriteOutcome(seq=edit.seq, secret=self._secrets[command.target, post.seq])

    def _react(self, requester: Requester, command: Command) -> WriteOutcome:
        reaction = Reaction.unpack(command.payload)
        kind = StreamKind.INBOX if reaction.inbox else StreamKind.CHANNEL
        posts = self._posts[command.target] if self._kind_of(command.target) is kind else []
        if not self._removed_through(command.target) < reaction.seq <= len(posts):
            return WriteOutcome(Code.NO_SUCH_POST)
        if reaction.inbox and requester.user != command.target:
            return WriteOutcome(Code.FORBIDDEN)
        refused = self.accounts.block_refusal(requester, posts[reaction.seq - 1].user)
        if refused and reaction.inbox and not reaction.removes:
            return WriteOutcome(refused)
        change = self._reactions.discard if reaction.removes else self._reactions.add
        change((command.target, reaction.seq, reaction.emoji.replace("\ufe0f", ""), requester.user))
        return WriteOutcome(seq=reaction.seq)

    def _gives_receipts(self, position: SettingChange) -> bool:
        get, channel = self.accounts.get, position.which
        return all(
            (get("privado", channel), get("anuncios", channel), get("papel", channel, position.subject))
        )

    def _set(self, requester: Requester, command: Command) -> WriteOutcome:
        change = SettingChange.unpack(command.payload)
        refused = self._setting_refusal(requester, change, command)
        if refused is not None:
            return WriteOutcome(refused)
        if change.setting == "removido" and change.value and command.revision >= Gate.DELETION_IN_BATCHES:
            return WriteOutcome(Trash(self.accounts, self._spaces).begin_deletion(requester, change.subject))
        limits = [self.accounts.get(limit, change.subject) for limit in ("guardar_dias", "guardar_posts")]
        if change.limits not in (None, limits):
            return WriteOutcome()
        is_position = change.setting == "lido" and command.revision >= Gate.READ_RECEIPTS
        if is_position and isinstance(change.value, int) and self._gives_receipts(change):
            change = attrs.evolve(change, value=min(change.value, len(self._posts[change.which])))
        self.accounts.revoke_webhooks_before(requester, change, command.revision)
        drop_guests_before(self.accounts, requester, change, command.revision)
        self._spaces.revoke_suspended_links_before(change, command.revision)
        new_roles = {change.which: change.value} if change.setting == "papel" else {}
        self._spaces.pass_on_links(requester, change.subject, new_roles, command.revision)
        change = self.accounts.with_longer_mute(change, command)
        self._spaces.set(requester, change, command.time)
        if change.setting == "guardar_posts":
            self.ephemeral.add(change.subject)
        elif change.setting == "removido" and change.value:
            self._forget_positions(change.subject, command.revision)
            self._delete_channel(change.subject)
        elif change.setting == "apagado_ate":
            self._drop_dependents(change.subject, range(self._removed_through(change.subject) + 1))
        elif change.setting == "senha":
            self.threads.forget_user(change.subject)
            self._waiting.forget_user(change.subject)
        self._delete_abandoned_groups()
        return WriteOutcome()

    def _delete_abandoned_groups(self) -> None:
        for group in self._groups():
            if not self.accounts.of("papel", group) or (self._is_orphaned(group) and not self._posts[group]):
                self._delete_channel(group)

    def _forget_positions(self, channel: str, revision: int) -> None:
        members = [user for user in self.users if self.accounts.stored_role(channel, user)]
        for user in members if revision >= Gate.POSITIONS_END_WITH_CHANNEL else ():
            self.accounts.values.pop(("lido", user, channel), None)
            for marks in self.threads.following, self.threads.positions:
                own = marks.get(user, {})
                marks[user] = {key: own[key] for key in own if key.rpartition(" ")[0] != channel}

    def _delete_channel(self, channel: str) -> None:
        last = len(self._posts[channel])
        self.accounts.remove_channel(channel)
        self._reports.forget_channel(channel)
        self._waiting.forget_channel(channel)
        self.accounts.values |= {("removido", channel, ""): True, ("apagado_ate", channel, ""): last}
        self._drop_dependents(channel, range(last + 1))

    def _setting_access_refusal(self, requester: Requester, change: SettingChange) -> Code | None:
        """Return the error code for a setting whose subject is missing, or that the requester may not change."""
        of_user = change.setting in (*OWN_SETTINGS, *USER_SETTINGS)
        if change.subject and not of_user and self._kind_of(change.subject) is not StreamKind.CHANNEL:
            return Code.NO_SUCH_CHANNEL
        if not of_user and self.accounts.is_hidden(change.subject):
            return Code.FORBIDDEN
        referenced = (
            [change.which]
            if change.setting
            in ("papel", "silenciado", "administrador", "banido", "bloqueado", "conversa_silenciada")
            else []
        )
        is_muted = change.which in self.accounts.of("silenciado", change.subject)
        if change.setting == "silenciado" and (is_muted or self.accounts.is_webhook_name(change.which)):
            referenced = []
        for user in [change.subject] * of_user + referenced:
            if self._kinds.get(user) is not StreamKind.INBOX:
                return Code.NO_SUCH_USER
        if (
            change.setting == "avisos"
            and change.value
            and self._kind_of(change.which) is not StreamKind.CHANNEL
        ):
            return Code.NO_SUCH_CHANNEL
        if not (
            self.accounts.can_set(requester, change) and self.accounts.can_change_kind(requester, change)
        ):
            return Code.FORBIDDEN
        return None

    def _setting_refusal(self, requester: Requester, change: SettingChange, command: Command) -> Code | None:
        """Return the error code with which a change of a setting must be refused, or None if it is allowed."""
        if refused := self._setting_access_refusal(requester, change):
            return refused
        is_text = command.revision >= Gate.TOPICS_RESTRICTED and change.setting in ("topico", "titulo")
        refused = self.accounts.text_refusal(requester, change.subject, command.time) if is_text else None
        return (
            refused
            or self.accounts.mute_refusal(requester, change, command.time)
            or self._spaces.setting_refusal(requester, change, command.time)
            or self.accounts.setting_block_refusal(requester, change)
            or self.accounts.person_refusal(requester, change, command.time)
            or self._value_refusal(change)
            or self.accounts.guest_refusal(change)
            or privacy_refusal(self.accounts, requester, change, command.revision)
        )

    def _value_refusal(self, change: SettingChange) -> Code | None:
        value: Any = change.value
        if self._contact.forbids_value(change):
            return Code.FORBIDDEN
        if change.setting == "politica" and self._identities.forbids_policy(value):
            return Code.FORBIDDEN
        if change.setting == "apagado_ate":
            last = len(self._posts[change.subject])
            return None if self._removed_through(change.subject) < value <= last else Code.NO_SUCH_POST
        if change.setting == "titulo" and value:
            space = self.accounts.get("espaco", change.subject)
            is_taken = partial(self._spaces.has_title, space) if space else self._is_title_taken
            return Code.NAME_IN_USE if is_taken(value, change.subject) else None
        if change.setting == "arquivado" and not value and self.accounts.get("arquivado", change.subject):
            others = self._spaces.channels_in(change.subject)
            inheriting = sum(("arquivado", name, "") not in self.accounts.values for name in others)
            return None if self._has_room(1 + inheriting) else Code.FULL
        right = change.value and change.setting in ("administrador", "papel", "convida")
        return (
            Code.NO_PASSWORD
            if right and not self.accounts.get("senha", change.which or change.subject)
            else None
        )

    def _is_title_taken(self, title: str, channel: str) -> bool:
        return title != channel and (title in self._kinds or self._has_title(title, channel))

    def _has_title(self, title: str | None, besides: str) -> bool:
        """Return whether any channel outside the spaces, other than ``besides``, has this title."""
        get = self.accounts.get
        titles = (
            get("titulo", name) for name in self.channels if name != besides and not get("espaco", name)
        )
        return title is not None and title in titles

    def _removed_through(self, stream: str) -> int:
        """Return the sequence number of the last post removed by retention, or 0."""
        return self.accounts.get("apagado_ate", stream) or 0

    # Reads

    def read_refusal(self, query: Query, reader: str = "") -> Code | None:
        """Return the error code with which a read must be refused in the current state, or None if it is allowed.

        :param reader: the authenticated user, or an empty string.
        """
        forbidden = Code.FORBIDDEN if reader else Code.NOT_AUTHORIZED
        channel = query.channel if isinstance(query, ShowSettings | Search | ChannelQuery) else None
        invited = bool(reader) or self.accounts.get("politica") != "convite" or isinstance(query, ShowAbout)
        if not invited or (isinstance(query, ListReports) and not reader):
            return Code.NOT_AUTHORIZED
        if isinstance(query, ListWebhooks):
            return self._webhook_list_refusal(query.channel, reader, forbidden)
        if isinstance(query, Download):
            return self._download_refusal(query.file, reader, forbidden)
        if isinstance(query, History):
            page = query.query
            if page.kind is StreamKind.INBOX:
                users = [page.stream] if page.partner is None else [page.stream, page.partner]
                if not all(self._kinds.get(user) is StreamKind.INBOX for user in users):
                    return Code.NO_SUCH_USER
                return None if self._readable_sides(page, reader) else forbidden
            channel = page.stream
        if channel:
            if self._kind_of(channel) is not StreamKind.CHANNEL:
                return Code.NO_SUCH_CHANNEL
            return None if self.accounts.can_read_channel(reader, channel) else forbidden
        return None

    def _webhook_list_refusal(self, channel: str, reader: str, forbidden: Code) -> Code | None:
        """Return the error code with which listing webhooks must be refused, or None if it is allowed."""
        if (
            channel
            and self._kind_of(channel) is not StreamKind.CHANNEL
            and not self.accounts.is_guest(reader)
        ):
            return Code.NO_SUCH_CHANNEL
        requester = Requester(reader, AuthMethod.TOKEN if reader else AuthMethod.UNAUTHENTICATED)
        return None if self.accounts.can_manage_webhooks(requester, channel) else forbidden

    def _download_refusal(self, id_: str, reader: str, forbidden: Code) -> Code | None:
        """Return the error code that forbids a download, or None.

        Readers of the post may download its files, and so may the sender of a private message.
        """
        file = self._files.get(id_)
        if file is None or not file.stream or file.gone:
            return Code.NO_SUCH_FILE
        if any(report.post == (file.stream, file.seq) for report in self._reports.seen_by(reader)):
            return None
        if file.is_held:
            return Code.NO_SUCH_FILE
        inbox = self._kinds[file.stream] is StreamKind.INBOX
        reads = self.accounts.can_read_inbox if inbox else self.accounts.can_read_channel
        sent = inbox and reader != "" and reader == file.owner
        return None if sent or reads(reader, file.stream) else forbidden

    def _readable_sides(self, page: PageQuery, reader: str) -> list[tuple[str, str | None]]:
        """Return the parts of a private-message query that the reader may see.

        Each part is an ``(inbox, sender)`` pair, where a sender of None stands for any sender.
        """
        if page.partner is None:
            return [(page.stream, None)] if self.accounts.can_read_inbox(reader, page.stream) else []
        both = dict.fromkeys([(page.stream, page.partner), (page.partner, page.stream)])
        return [
            (inbox, sender)
            for inbox, sender in both
            if self.accounts.can_read_inbox(reader, inbox) or (reader != "" and reader == sender)
        ]

    def compare_read(self, query: Query, result: Result, reader: str = "") -> str | None:
        """Describe how the reply to a read differs from the model, or return None if it matches.

        A listing or page may be truncated for size, provided that it is not empty and sets ``more``.
        """
        match query, result:
            case ListUsers(_, after), UserNames(names, more):
                is_seen = partial(self.accounts.sees, reader)
                return self._compare_listing(self.users, is_seen, after, names, more=more)
            case ListChannels(_, after), ChannelNames(names, more, _, titles, archived, spaces):
                if not all(
                    self.accounts.can_read_channel(reader, name) for name in (*titles, *archived, *spaces)
                ):
                    return "the reply reveals the title or state of a channel that the reader may not read"
                is_listed = self._channels_of(reader).__contains__
                return self._compare_listing(self.channels, is_listed, after, names, more=more)
            case ListWebhooks(_, _, channel), WebhookList(webhooks):
                listed = {webhook.id: webhook.name for webhook in webhooks}
                expected = self.accounts.of("gancho", channel)
                return None if listed == expected else f"got {listed}, expected {expected}"
            case Download(_, _, id_, since), FileRead(_, _, size, pieces, more):
                file = self._files[id_]
                left = file.pieces[since or 0 :]
                if size != file.size:
                    return f"got a file of {size} bytes, expected {file.size}"
                return _compare_prefix(left, list(map(_reference_to, pieces)), more=more, limit=len(left))
            case History(_, page), (HistoryPage(posts, more) | PublishedPage(posts, more)):
                return self._compare_page(page, posts, reader, more=more)
            case Search(), (HistoryPage(posts, more) | PublishedPage(posts, more)):
                return _compare_prefix(
                    self._search(query, reader),
                    list(map(_to_model_post, posts)),
                    more=more,
                    limit=query.limit,
                )
            case ShowSettings(), SettingsShown(settings):
                expected = self._settings(query, reader)
                wrong = {what for what, value in expected.items() if settings.get(what) != value}
                return f"got {settings}, expected {expected}" if wrong else None
        return self._compare_group_read(query, result, reader)

    def _channels_of(self, reader: str) -> list[str]:
        """Return all channels except other people's group conversations.

        On an invite-only board, only administrators get the channels that they can't read.
        """
        get = self.accounts.get
        lists_all = get("politica") != "convite" or reader in self.accounts.administrators
        return [
            name
            for name in self.channels
            if get("papel", name, reader)
            or (not get("grupo", name) and (lists_all or self.accounts.can_read_channel(reader, name)))
        ]

    def _compare_group_read(self, query: Query, result: Result, reader: str) -> str | None:
        get, administrators = self.accounts.get, self.accounts.administrators
        actual: object = result
        expected: object = None
        match query, result:
            case ListReports(), ReportList():
                return self._reports.compare(reader, result)
            case ShowAbout(), _:
                expected = About(
                    get("nome") or "",
                    get("politica") or "aberto",
                    bool(administrators),
                    self._identities.label,
                    self._identities.is_required,
                    awaits_setup=get("politica") == "convite" and not (administrators or get("convite")),
                )
            case ListPeople(), People(people):
                actual = [
                    (each.name, each.display_name, each.has_password, each.is_administrator, each.is_removed)
                    for each in people
                ]  # a mute depends on the server's clock
                expected = [
                    (
                        name,
                        get("apelido", name) or "",
                        bool(get("senha", name)),
                        name in administrators,
                        bool(get("banido", "", name)),
                    )
                    for name in self.users
                    if not self.accounts.is_webhook_name(name) and self.accounts.sees(reader, name)
                ]
            case CountReplies(channel=channel), _:
                threads = self._threads(channel)
                sizes = {
                    seq: sum(post.message is not None for post in posts[1:]) for seq, posts in threads.items()
                }
                expected = ReplyCounts({seq: size for seq, size in sizes.items() if size})
            case ListThreads(only_open=False, before=None), ThreadList():
                return self._compare_threads(query, result)
            case ShowThread(channel=channel, seq=seq), PublishedPage(posts, more):
                threads = self._threads(channel)
                thread = next(
                    thread for thread in threads.values() if any(post.seq == seq for post in thread)
                )
                return _compare_prefix(thread, list(map(_to_model_post, posts)), more=more, limit=query.limit)
            case _:
                return f"a {type(result).__name__} is not a valid reply to a {type(query).__name__}"
        return None if actual == expected else f"got {actual}, expected {expected}"

    def _compare_threads(self, query: ListThreads, listed: ThreadList) -> str | None:
        firsts, summaries = [], []
        for first, *later in reversed(self._threads(query.channel).values()):
            replies = [post for post in later if post.message is not None]
            if replies or first.message is not None:
                authors = tuple(dict.fromkeys(post.user for post in replies))
                firsts.append(first)
                summaries.append((first.seq, len(replies), replies[-1].seq if replies else 0, authors[:5]))
        actual = [(one.seq, one.replies, one.last, one.participants) for one in listed.threads]
        if actual != summaries[: len(listed.posts)]:
            return f"got {actual}, expected {summaries}"
        return _compare_prefix(
            firsts, list(map(_to_model_post, listed.posts)), more=listed.more, limit=query.limit
        )

    def _threads(self, channel: str) -> dict[int, list[ModelPost]]:
        """Group the posts of a channel without a retention limit by the first post of their thread."""
        roots: dict[int, int] = {}
        threads: dict[int, list[ModelPost]] = {}
        for post in self._posts.get(channel, []):
            roots[post.seq] = roots.get(post.reply, post.seq)
            threads.setdefault(roots[post.seq], []).append(post)
        return threads

    def _compare_listing(
        self,
        names: list[str],
        is_listed: Callable[[str], bool],
        after: str | None,
        listed: tuple[str, ...],
        *,
        more: bool,
    ) -> str | None:
        if after is not None and after not in names:
            expected: list[str] = []
        else:
            expected = names if after is None else names[names.index(after) + 1 :]
            expected = [
                name
                for name in filter(is_listed, expected)
                if self._kind_of(name) and not self.accounts.is_hidden(name)
            ]
        return _compare_prefix(expected, list(listed), more=more, limit=len(expected))

    def _settings(self, query: ShowSettings, reader: str) -> dict[str, Any]:
        get, of, channel = self.accounts.get, self.accounts.of, query.channel
        if channel:
            return {
                "topico": get("topico", channel) or "",
                "privado": get("privado", channel) is True,
                "papel": of("papel", channel),
                "espaco": get("espaco", channel) or "",
                "arquivado": get("arquivado", channel) is True,
                "silenciado": self._anonymity.visible_mutes(channel, reader, query.user),
                **{
                    kind: get(kind, channel) is True
                    for kind in ("anuncios", "fios", "mencao_todos", "grupo", "anonimas")
                },
                "fixados": [
                    int(seq) for seq, _ in sorted(of("fixado", channel).items(), key=lambda pin: -pin[1])
                ],
            }
        user = query.user or reader
        is_guest = self.accounts.is_guest(user)
        known = [name for name in self._channels_of(reader) if not self.accounts.is_hidden(name)]
        readable = [name for name in known if self.accounts.can_read_channel(reader, name)]
        expected = {
            **{kind: sorted(name for name in readable if get(kind, name)) for kind in ("anuncios", "fios")},
            "grupos": {name: sorted(of("papel", name)) for name in known if get("grupo", name)},
            "politica": get("politica") or "aberto",
            "contato": get("contato") or "todos",
            "criar_canais": get("criar_canais") or "todos",
            "silenciado": {
                name: end for name, end in of("silenciado").items() if name == user or not is_guest
            },
            "visitante": is_guest,
            "senha": get("senha", user) is not None,
            "denuncias": len(self._reports.seen_by(user)) if reader == user != "" else None,
        }
        if reader == user:
            expected["lido"], expected["avisos"] = of("lido", user), of("avisos", user)
            expected |= {each: of(each, user) for each in ("bloqueado", "conversa_silenciada")}
            expected |= {"sossego": get("sossego", user) or "", "pausa": get("pausa", user)}
            expected["seguindo"] = self.threads.following.get(user, {})
            expected["lido_fios"] = self.threads.positions.get(user, {})
            expected |= joining_model.own_settings(self.accounts, user, list(filter(self._kind_of, known)))
        elif expected["senha"]:
            expected |= dict.fromkeys(("lido", "ficha", "avisos", "seguindo", "lido_fios"))
            expected |= dict.fromkeys(("bloqueado", "conversa_silenciada", "sossego", "pausa"))
        return expected

    def _search(self, query: Search, reader: str) -> list[ModelPost]:
        """Return the posts that match a one-word search, newest first. The word matches as a prefix of any word."""
        actual: list[ModelPost] = []
        for stream, posts in self._posts.items():
            private = self._kinds[stream] is StreamKind.INBOX
            if query.channel not in (None, stream) or not (
                private or self.accounts.can_read_channel(reader, stream)
            ):
                continue
            actual += [
                post
                for post in posts[self._removed_through(stream) :]
                if (not private or (reader != "" and reader in (stream, post.user)))
                and (query.before is None or post.clock < query.before)
                and any(word.startswith(query.text) for word in (post.message or "").split())
            ]
        return sorted(actual, key=lambda post: -post.clock)

    def _compare_page(
        self, query: PageQuery, shown: Iterable[Post | Published], reader: str, *, more: bool
    ) -> str | None:
        if query.partner is None:
            expected = self._posts.get(query.stream, [])
            first = max(self._removed_through(query.stream), query.since or 0)
            end = len(expected) if query.before is None else max(0, query.before - 1)
            expected = expected[first:end]
        else:
            expected = self._conversation(query, reader)
            if query.since is not None:
                since = query.since
                expected = [post for post in expected if post.clock > since]
            if query.before is not None:
                before = query.before
                expected = [post for post in expected if post.clock < before]
        actual = [_to_model_post(post) for post in shown]
        if query.stream in self.ephemeral and (query.since is not None or not more):
            oldest = min((post.seq for post in actual), default=math.inf)
            expected = [
                post for post in expected if post.seq >= oldest
            ]  # older posts may be removed during the read
        if query.since is None:
            expected, actual = expected[::-1], actual[::-1]
        return _compare_prefix(expected, actual, more=more, limit=query.limit)

    def _conversation(self, query: PageQuery, reader: str) -> list[ModelPost]:
        """Return the messages between two users that the reader may see, in clock order."""
        posts = [
            post
            for inbox, sender in self._readable_sides(query, reader)
            for post in self._posts.get(inbox, [])
            if post.user == sender
        ]
        return sorted(posts, key=lambda post: post.clock)


_NAMING: Final = (CommandKind.LOGIN, CommandKind.CREATE_CHANNEL, CommandKind.PUBLISH, CommandKind.SEND)
"""The commands whose names are checked before their requester, except for a stranger."""

_POSTS: Final[dict[int, tuple[StreamKind, Code]]] = {
    CommandKind.PUBLISH: (StreamKind.CHANNEL, Code.NO_SUCH_CHANNEL),
    CommandKind.SEND: (StreamKind.INBOX, Code.NO_SUCH_USER),
}
"""For each kind of post, the kind of its stream and the error code if that stream does not exist."""


def _reference_to(piece: str | bytes) -> str:
    """Return the text by which the log names a downloaded piece."""
    return references_to([blob_hash(piece if isinstance(piece, bytes) else b64decode(piece))])


def _owner(requester: Requester) -> str:
    """Return the name that owns a requester's uploads: the user, or empty if unauthenticated."""
    return "" if requester.auth is AuthMethod.UNAUTHENTICATED else requester.user


def _to_model_post(post: Post | Published) -> ModelPost:
    message = None if post.deleted else post.message or ""
    return ModelPost(
        post.seq,
        post.id,
        post.user,
        message,
        post.clock,
        post.received,
        post.edited,
        post.reply,
        post.by_administrator,
        post.thread,
    )


_SHOWN_CHARACTERS: Final = 200


def _compare_prefix(
    expected: list[ModelPost] | list[str], actual: list[ModelPost] | list[str], *, more: bool, limit: int
) -> str | None:
    """Describe how a reply's items differ from the expected ones, or return None if they match.

    The reply may be a prefix of the expected items if it sets ``more``.
    """
    if actual != expected[: len(actual)]:
        wrong = next((pair for pair in zip(actual, expected, strict=False) if pair[0] != pair[1]), None)
        if wrong is None:
            return f"got {len(actual)} items, but only {len(expected)} exist"
        return f"got {wrong[0]!s:.{_SHOWN_CHARACTERS}}, expected {wrong[1]!s:.{_SHOWN_CHARACTERS}}"
    if len(actual) > limit:
        return f"got {len(actual)} items, but the limit is {limit}"
    if more is not (len(actual) < len(expected)):
        return f"got {len(actual)} of {len(expected)} items with more={more}"
    return "got no items with more=True" if more and not actual and limit else None
