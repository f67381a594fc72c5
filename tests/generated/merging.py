"""Restores a backup over the board that has gone on since, and checks that it allows only what both do.

The checks ask the product's own permission functions and compare the posts. They don't use the declared merges,
so they also find a setting that has declared the wrong one.
"""

from contextlib import closing
from itertools import count, product
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import apsw

from bulletin.core.board.access import permissions
from bulletin.core.board.access.blocking import check_reachable
from bulletin.core.board.access.join_links import find_join_link
from bulletin.core.board.access.links import find_link
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.posts import PUBLISH
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import ERASED, FILE, INVITE, JOIN_LINK, LINK, PASSWORD, TOKEN, WEBHOOK
from bulletin.core.errors import Refusal
from bulletin.core.store.records import post_key
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.offline.backup_file import reading_backup
from bulletin.storage.offline.later_data import find_later_data
from bulletin.storage.offline.repairs import Repairs
from bulletin.storage.recovery.backup import back_up
from bulletin.storage.recovery.restore import restore
from bulletin.storage.sql.log_replay import load_state_machine
from bulletin.storage.sql.tables import read_posts
from tests.generated.invariants import find_violations, stored_values
from tests.generated.restoring import save_disk
from tests.storage.harness import ignore_progress

_KINDS = StreamKind.INBOX, StreamKind.CHANNEL
_CHANNEL_RIGHTS = (
    permissions.is_moderator,
    permissions.may_manage_webhooks,
    permissions.may_pin,
    permissions.may_mention_all,
)


class StoredBoard:
    """A board's state and all its posts, read from its tables."""

    def __init__(self, tables):
        self.state = load_state_machine(tables)
        self.settings = self.state.settings
        self.erased = set()
        heads = [head for head in self.state.streams.by_name.values() if head.kind is not StreamKind.FILE]
        keys = (post_key(head.number, seq) for head in heads for seq in range(1, head.seq + 1))
        self._posts = {(post.stream, post.seq): post for _, post in read_posts(tables, keys)}

    def post(self, stream, seq):
        return self._posts.get((stream, seq))

    def texts(self):
        """Return the text of each post that is not deleted, by its stream and ``seq``."""
        return {place: post.message for place, post in self._posts.items() if not post.deleted}

    def rights(self, users, channels, time):
        """Return everything that these names may do, with a login or without one."""
        settings, rights = self.settings, set()
        for user, auth in product(users, (AuthMethod.TOKEN, AuthMethod.UNAUTHENTICATED)):
            has_ended = settings.users.is_banned(user) or settings.guests.has_ended(user, time)
            if has_ended or settings.users.has_password(user) != (auth is AuthMethod.TOKEN):
                continue
            if permissions.has_admin_rights(settings, user, auth):
                rights.add((user, auth, "administers"))
            rights.update((user, auth, "writes to", other) for other in users if self._reaches(user, other))
            for channel in filter(self._is_visible, channels):
                rights.update(self._rights_in(channel, user, auth, time))
        return rights

    def _is_visible(self, channel):
        return self.state.has_channel(channel) and channel not in self.settings.trash.hidden

    def _reaches(self, user, other):
        try:
            check_reachable(self.settings, user, other, "")
        except Refusal:
            return False
        return not self.settings.users.is_banned(other)

    def _rights_in(self, channel, user, auth, time):
        settings = self.settings
        if permissions.may_read(settings, user, auth, StreamKind.CHANNEL, channel):
            yield user, auth, "reads", channel
        if permissions.check_permission(settings, PUBLISH, user, auth, channel, time) is None:
            yield user, auth, "posts in", channel
            for may in _CHANNEL_RIGHTS:
                if may(settings, user, auth, channel):
                    yield user, auth, may.__name__, channel

    def tokens(self, time):
        stored = stored_values(self.settings, TOKEN)
        return {(user, id_) for user, id_, _ in stored if self.settings.logins.token_owner(id_, time)}

    def keys(self, time):
        """Return the invitation code, and the webhooks and links that work."""
        settings = self.settings
        return {
            *stored_values(settings, INVITE),
            *stored_values(settings, WEBHOOK),
            *(id_ for id_ in settings.get_all(LINK) if find_link(settings, id_, time)),
            *(id_ for _, id_, _ in stored_values(settings, JOIN_LINK) if find_join_link(settings, id_, time)),
        }


class Backups:
    """Backs up a board in memory, and restores those backups over its current state."""

    def __init__(self, board):
        self._board, self._folder, self._numbers = board, TemporaryDirectory(), count()

    def close(self):
        self._folder.cleanup()

    def _new_path(self):
        return Path(self._folder.name, str(next(self._numbers)))

    def save_server(self):
        """Write the board as a stopped server's directory, and return that."""
        self._board.check_invariants()  # This also waits until the tables have everything.
        save_disk(self._board.disk, directory := self._new_path())
        return directory

    def make(self):
        server, file = self.save_server(), self._new_path()
        with patch("time.time_ns", return_value=int(self._board.cluster.now.wall * 1e9)):
            back_up(server, file, ignore_progress)
        return file

    def restore(self, file, *bring_back, over=None):
        """Return the restored board, which also has its ``directory`` and the report of what it has ``kept``.

        :param over: the directory of the board to replace, if not the one in memory.
        """
        later, unreadable = find_later_data(over or self.save_server(), file)
        assert later is not None, unreadable
        directory, repairs = self._new_path(), Repairs(later=later.board, bring_back=bring_back)
        contents = restore(file, directory, "server-1", ignore_progress, repairs=repairs)
        assert not contents.missing_files, f"the restored board lacks {contents.missing_files}"
        with closing(apsw.Connection(str(directory / DATABASE_FILE))) as tables:
            restored = StoredBoard(tables)
        restored.directory, restored.kept = directory, contents.kept
        restored.erased = self._board.erased - {*bring_back}
        violations = {*find_violations(restored)} - self._board.old_violations
        assert not violations, sorted(violations)
        return restored

    def check_merge(self, file):
        """Restore a backup, check the result against both boards, and return it."""
        restored, later = self.restore(file), StoredBoard(self._board.disk.database)
        with reading_backup(file) as opened:
            backup = StoredBoard(opened.connection)
        _check_access(restored, backup, later, self._board.cluster.now.wall)
        _check_passwords(restored, backup, later)
        _check_texts(restored, backup, later)
        return restored


def _check_access(restored, backup, later, time):
    users, channels = ([head.name for head in backup.state.heads(kind)] for kind in _KINDS)
    rights = restored.rights(users, channels, time)
    # Nobody can log in to a locked account, so its rights matter only after a reset.
    locked = {user for user in users if _verifier(restored, user) != _verifier(later, user)}
    rights = {each for each in rights if each[0] not in locked or each[1] is AuthMethod.UNAUTHENTICATED}
    # A webhook occupies its name only while it exists. If a restore loses it, the name can post again.
    freed = later.settings.webhooks.names - restored.settings.webhooks.names
    rights -= {each for each in rights if each[0] in freed and each[1] is AuthMethod.UNAUTHENTICATED}
    for name, board in ("backup", backup), ("later board", later):
        excess = (rights - board.rights(users, channels, time)) | (restored.keys(time) - board.keys(time))
        assert not excess, f"the {name} forbids {sorted(map(str, excess))[:5]}"
    # A renewal extends a login, so the backup's token may have expired by now.
    expected = later.tokens(time) & backup.tokens(0.0)
    assert restored.tokens(time) <= expected, f"ended logins work: {restored.tokens(time) - expected}"
    lost = (later.tokens(time) & backup.tokens(time)) - restored.tokens(time)
    assert not lost, f"logins are lost: {lost}"


def _verifier(board, user):
    return board.settings.get(PASSWORD, user)


def _check_passwords(restored, backup, later):
    for user in (head.name for head in backup.state.heads(StreamKind.INBOX)):
        old, new, result = (_verifier(board, user) for board in (backup, later, restored))
        if restored.settings.users.is_erased(user) or backup.settings.users.is_unclaimed(user):
            continue  # Nobody knows an unclaimed account's password.
        assert result == old if old == new else result not in (old, new, None), f"the password of {user}"


def _check_texts(restored, backup, later):
    texts, later_texts, hidden = restored.texts(), later.texts(), restored.settings.trash.hidden
    for place, text in texts.items():
        assert place[0] in hidden or later_texts.get(place) == text, f"the text of {place} has returned"
    finished = backup.settings.get_all(ERASED).keys() - backup.settings.users.unfinished_erasures()
    erased = later.settings.get_all(ERASED).keys() - finished
    for stream, seq in backup.texts():
        post, place = backup.post(stream, seq), (stream, seq)
        author = backup.settings.anonymous.author_of(stream, seq) or post.user
        if author in erased and not post.by_webhook:
            assert place not in texts, f"the erased post {place} has returned"
        elif restored.state.has_channel(stream) or not restored.settings.groups.is_group(stream):
            assert place in texts or place not in later_texts, f"the post {place} is lost"
    for id_, _, file in stored_values(restored.settings, FILE):
        has_returned = file.stream and file.post[0] not in hidden and later.settings.get(FILE, id_) is None
        assert not (has_returned and not file.is_held), f"the attachment {id_} has returned"
    reports = (
        {*board.settings.reports.by_id, *board.settings.reports.kept.by_id} for board in (restored, later)
    )
    assert set.issubset(*reports), "the copy of a post in a closed report has returned"
