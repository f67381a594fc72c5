"""A board of one server in memory, which checks every command, reply and publication."""

import json
from collections import Counter
from contextlib import contextmanager
from typing import Any, NamedTuple

import msgpack

from bulletin.core.board import commands
from bulletin.core.board.rows import OperationRow, SessionsRow, SettingRow
from bulletin.core.board.settings import RULES, TOKEN
from bulletin.core.board.text import validation
from bulletin.core.errors import Reason, Refusal
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.operations import replies
from bulletin.core.operations.sso import derive
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.store.records import post_key
from bulletin.core.wire import publications
from bulletin.storage.sql.log_replay import load_state_machine
from bulletin.storage.sql.tables import read_posts, verify_tables
from tests.core.server.push.push_case import ScriptedGateway
from tests.generated.cast import with_awkward_names
from tests.generated.comparison import assert_same_state
from tests.generated.invariants import find_violations
from tests.generated.restoring import use_real_schema
from tests.support.id_tokens import TokenIssuer
from tests.support.mail_gateway import ScriptedMail
from tests.support.memory_cluster import ClientCall, MemoryCluster
from tests.support.old_boards import form_old_board

OPERATOR = "(operator)"
"""The sender of requests through the control socket."""

PASSWORD = "segredo"
REQUESTS_SHOWN = 40


class Request(NamedTuple):
    """A request. The board adds the sender's name and token to its fields."""

    sender: str
    operation: str
    fields: dict[str, Any]

    def __str__(self):
        fields = " ".join(f"{name}={_shortened(value)}" for name, value in self.fields.items())
        return f"{self.sender}: {self.operation} {fields}"


def _shortened(value):
    text = repr(value)
    return text if len(text) <= 120 else f"{text[:60]}…({len(text)} characters)"


class Refused(AssertionError):
    """A request that had to succeed was refused."""

    def __init__(self, request, reply):
        super().__init__(f"{request} was refused: {reply}")
        self.awaits_upgrade = reply.get("motivo") == Reason.UPGRADE_PENDING.word
        self.has_evidence = reply.get("motivo") == Reason.HAS_EVIDENCE.word


class CheckedBoard:
    """Sends requests, and raises an exception as soon as a check fails.

    :param window: how many operations the board remembers to detect retries.
    :param source: a board whose commands this one applies at ``level``, before it is converted.
    """

    def __init__(self, seed=0, level=NEWEST_LEVEL, window=DEDUP_WINDOW_OPERATIONS, source=None):
        self.cluster = cluster = MemoryCluster(seed, size=1)
        [self.server] = cluster.servers
        self.disk = self.server.disk
        use_real_schema(self.disk)
        self.disk.window = window
        self.disk.blobs.is_shared = True  # As with S3, so that the board stores its claim.
        self._issuer = TokenIssuer(lambda: cluster.now.wall)
        cluster.fetch_keys, cluster.push_gateway = self._issuer.fetch_keys, ScriptedGateway(cluster)
        cluster.mail_gateway = ScriptedMail(cluster)
        self.tokens = {}
        """The latest token or key of each user, bot and webhook."""
        self.succeeded: list[Request] = []
        self.cursors = {}
        """The cursor in each operation's latest reply."""
        self.erased = set()
        """The users whose erasure is complete."""
        self.request_count = 0
        self.command_kinds = Counter()
        """The commands that have succeeded."""
        self.reloaded_settings = set()
        self.history = []
        """A line for each request and event."""
        self.old_violations = set()
        """The invariants that the rules of a released level have broken."""
        self.server.settings = {"newest_level": level}
        if source is not None:
            form_old_board(cluster, level, source.cluster)
            self.tokens, self.request_count = source.tokens, source.request_count
        cluster.form()
        self._watch_commands()

    @property
    def state(self):
        return self.server.replica.board

    def name(self, short_name):
        """Return the name that one of the script's people or channels has on this board."""
        return short_name

    def post(self, stream, seq):
        """Return a post as the tables have it, or None."""
        found = read_posts(self.disk.database, [post_key(self.state.streams.by_name[stream].number, seq)])
        return found[0][1] if found else None

    def id_token(self, subject):
        """Return the fields with which the provider's user ``subject`` logs in once."""
        secret = self.cluster.rng.randbytes(24).hex()
        claims = self._issuer.claims(derive(secret, "nonce"), sub=subject)
        return {"id_token": self._issuer.sign(claims), "secret": secret}

    @contextmanager
    def explaining_failure(self):
        """Add the latest requests to any exception."""
        try:
            yield self
        except Exception as error:
            latest = "\n".join(self.history[-REQUESTS_SHOWN:])
            raise AssertionError(f"{error!r}\nThe latest requests:\n{latest}") from error

    # Requests

    def do(self, sender, operation, /, **fields):
        """Send a request that must succeed, and return its reply."""
        request = Request(sender, operation, fields)
        [reply] = self.send(request)
        if "erro" in reply:
            raise Refused(request, reply)
        return reply

    def set(self, sender, setting, value=True, **fields):
        return self.do(sender, "set", setting=setting, value=value, **fields)

    def register(self, *users):
        for user in users:
            self.do(user, "login", password=PASSWORD)

    def erase(self, user):
        """Erase a user. If that is refused because of a report, discard the evidence."""
        try:
            self._erase(which=user)
        except Refused as refused:
            if not refused.has_evidence:
                raise
            self._erase(which=user, discard_evidence=True)

    def _erase(self, **fields):
        while self.do(OPERATOR, "erase_user", **fields).get("more"):
            self.check()

    def send(self, *requests, interval=0.0):
        """Send requests ``interval`` seconds apart, without waiting in between. Return their replies."""
        calls, first_line = [], len(self.history)
        for request in requests:
            if calls:
                self.cluster.run(interval)
            self.history.append(f"  and {interval:g} s later {request}" if calls else str(request))
            calls.append(self._submit(request))
        self.request_count += len(calls)
        for line, (request, call) in enumerate(zip(requests, calls, strict=True), first_line):
            self._wait_until(lambda call=call: call.reply)
            self.history[line] += f" -> {call.data.get('erro', 'OK')} {call.data.get('motivo', '')}"
            self._receive(request, call)
        self._check_publications()
        return [call.data for call in calls]

    def _submit(self, request):
        sender, operation, fields = request
        if sender != OPERATOR:
            return self.cluster.send(operation, **{"user": sender, "token": self.tokens.get(sender)} | fields)
        call, body = ClientCall(self.cluster.time), json.dumps({"service": operation, "data": fields})
        self.server.core.admin_request(body.encode(), lambda reply: call.reply.update(json.loads(reply)))
        return call

    def _wait_until(self, condition):
        self.cluster.until(lambda: self.server.fatal or condition())
        assert not self.server.fatal, self.server.fatal

    def _receive(self, request, call):
        if isinstance(replies.read(msgpack.packb(call.reply)).result, Refusal):
            return
        for post in call.data.get("messages", ()):
            publications.read_flat(post)  # Unlike `replies.read`, released clients make no placeholder.
        self.succeeded.append(request._replace(operation=OPERATIONS_BY_NAME[request.operation].names[1]))
        self.cursors[request.operation] = call.data.get("cursor")
        if token := call.data.get("token"):
            self.tokens[call.data.get("user") or request.fields.get("user", request.sender)] = token
        elif request.operation in ("add_bot", "create_webhook"):
            self.tokens[request.fields["name"]] = request.fields["key"]
        elif request.operation == "erase_user" and not call.data.get("more"):
            self.erased.add(request.fields["which"])

    def _check_publications(self):
        for topic, body in self.server.published:
            publications.read(topic, body)
        self.server.published.clear()

    # Events

    def jump_clock(self, seconds):
        self.history.append(f"The clock jumps by {seconds} s.")
        self.cluster.ahead += seconds
        self.cluster.run(6)  # Long enough for the scan for expired posts.

    def restart(self, level):
        """Cut the power, and start a version whose newest level is ``level``."""
        self.check()
        self.history.append(f"The server restarts with level {level}.")
        self.server.kill()
        self.server.settings = {"newest_level": level}
        self.cluster.start()
        self._watch_commands()
        self._wait_until(lambda: not self.cluster.unready() and self.state.level == level)
        self.cluster.run(1)

    # Checks

    def _watch_commands(self):
        self._reloaded = None
        apply = self.state.apply

        def apply_and_check(position, term, encoded):
            outcome = apply(position, term, encoded)
            self._check_outcome(outcome)
            if self._reloaded is not None:
                answer = self._reloaded.apply(position, term, encoded).answer
                assert answer == outcome.answer, f"a reloaded board answers {answer}, not {outcome.answer}"
            if not outcome.answer.code:
                self.command_kinds[commands.decode(encoded).kind] += 1
            return outcome

        self.state.apply = apply_and_check

    def _check_outcome(self, outcome):
        rows = [row for row in outcome.rows if not isinstance(row, OperationRow | SessionsRow)]
        settings = [row for row in rows if isinstance(row, SettingRow)]
        for row in settings:
            assert row.value is None or RULES[row.setting].first_level <= self.state.level, (
                f"too early: {row}"
            )
        if outcome.post is not None:  # Replies would hide an excess, by shortening the text.
            validation.message(outcome.post.message, "message")
        # A refusal ends the expired login that has caused it.
        ends_login = any(row.setting == TOKEN and row.value is None for row in settings)
        if outcome.duplicate or (outcome.answer.code and not ends_login):
            assert not rows, f"a refusal or a retry wrote {rows}"

    def check(self):
        """Verify and reload the tables, compare the result with the running board, and check the invariants.

        The reloaded board then applies every command too, until the next check.
        """
        self.check_invariants()
        if self._reloaded is not None:
            self._reloaded.finish_entry(self.server.replica.applied)
            digest = self._reloaded.applied_state().digest
            assert digest == self.state.applied_state().digest, "a reloaded board has got another digest"
        verify_tables(self.disk.database, self.disk.window)
        self._reloaded = load_state_machine(self.disk.database, self.disk.window)
        assert_same_state(self.state, self._reloaded)
        self.reloaded_settings.update(filter(self._reloaded.settings.by_subject, RULES))

    def check_invariants(self):
        self._wait_until(lambda: self.server.replica.written == self.server.replica.applied)
        violations = set(find_violations(self))
        if self.state.level < NEWEST_LEVEL:  # Released rules can't be corrected.
            self.old_violations |= violations
        assert violations <= self.old_violations, sorted(violations - self.old_violations)


class AwkwardBoard(CheckedBoard):
    """Gives the script's people and channels their `AWKWARD_NAMES`, in every request."""

    def name(self, short_name):
        return with_awkward_names(short_name)

    def send(self, *requests, interval=0.0):
        return super().send(*map(self._renamed, requests), interval=interval)

    def _renamed(self, request):
        fields = {  # Two fields name a setting, and "avisos" is one too.
            field: value if field in ("setting", "cursor") else with_awkward_names(value)
            for field, value in request.fields.items()
        }
        return Request(self.name(request.sender), request.operation, fields)
