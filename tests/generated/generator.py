"""Makes random requests by varying the script's examples.

A field that names something on the board gets it from `TARGETS`. Any other keeps the example's value, or gets
an awkward one. Fields that the example omits are added from the operation's declaration.
"""

from collections import defaultdict

from bulletin.core.board.model import StreamKind
from bulletin.core.board.setting_rules import Key
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOT,
    FILE,
    IMPORTING,
    JOIN_LINK,
    LINK,
    OWNER,
    RULES,
    SCHEDULED,
    SPACE,
    TOKEN,
    WEBHOOK,
)
from bulletin.core.operations.table import OPERATIONS_BY_NAME, WRITE_NAMES
from tests.generated.board import OPERATOR, Request
from tests.generated.script import key
from tests.generated.values import NAMES, TIMESTAMPS, awkward_values


class Focus:
    """A channel, a post and a user of the current board. Simultaneous requests share one, and so collide."""

    def __init__(self, board, rng):
        self.board, self.rng, self.settings = board, rng, board.state.settings
        state = board.state
        channels = [head.name for head in state.heads()]
        busy = [name for name in channels if state.last_seq(name) > self.settings.posts.purged_seq(name)]
        self.channel = self.mostly(busy + [board.name("forum")] * 2, channels)
        self.seq = self.seq_in(self.channel)
        post = board.post(self.channel, self.seq) if self.channel in channels else None
        self._users = [head.name for head in state.heads(StreamKind.INBOX)]
        self.author = post.user if post else self.any_user()
        self.user = rng.choice([self.author, self.any_user()])
        self.space = self.settings.spaces.space_of(self.channel) or self.pick(self.settings.by_subject(SPACE))

    def pick(self, candidates):
        """Return one of the candidates, or an awkward name if there is none."""
        return self.rng.choice(sorted(candidates) or NAMES)

    def mostly(self, usual, rare):
        return self.pick(usual if usual and self.rng.random() < 0.8 else rare)

    def any_user(self):
        users = self.settings.users
        active = [name for name in self._users if users.has_password(name) and not users.is_banned(name)]
        return self.mostly(active, self._users)

    def user_to_erase(self):
        """Mostly spare the senders of the examples, since an erasure is final."""
        senders = map(self.board.name, ("root", "ana", "bia", "caio"))
        return self.mostly(set(self._users).difference(senders), self._users)

    def some_users(self):
        return [self.user, *(self.any_user() for _ in range(self.rng.randrange(3)))]

    def owner(self):
        roles = self.settings.roles.roles_in(self.channel)
        return self.pick([user for user, role in roles.items() if role == OWNER] or [self.administrator()])

    def administrator(self):
        return self.pick(self.settings.get_all(ADMINISTRATOR) or [OPERATOR])

    def seq_in(self, stream):
        head = self.board.state.streams.by_name.get(stream)
        last = head.seq if head else 0
        return self.mostly(range(self.settings.posts.purged_seq(stream) + 1, last + 1), range(1, last + 2))

    def key_of(self, setting, subject=""):
        return self.pick(self.settings.get_all(setting, subject))

    def new_id(self):
        return self.rng.randbytes(16).hex()

    def earlier(self, operation, field):
        """Return the value that a field had in one of the latest successful requests of an operation."""
        values = [each.fields[field] for each in self.board.succeeded if each.operation == operation]
        return self.pick(values[-3:])

    def attachments(self, sender):
        files = self.settings.files.unattached
        own = sorted(id_ for id_ in files if self.settings.get(FILE, id_).owner in (sender, ""))
        return [{"id": id_, "name": self.pick(["a.c", "ç" * 512, *NAMES])} for id_ in own[:2]]


def _setting_key(focus, request):
    setting = request.fields["setting"]
    if setting == TOKEN:
        return focus.key_of(TOKEN, request.sender)
    choices = {Key.CHANNEL: [focus.channel], Key.OTHER: [focus.channel, focus.user]}
    return focus.pick(choices.get(RULES[setting].key, [focus.user]))


def _seq(focus, request):
    stream = request.fields.get("channel") or request.fields.get("dst") or request.sender
    return focus.seq if stream == focus.channel else focus.seq_in(stream)


TARGETS = {
    "channel": lambda focus, _: focus.channel,
    "space": lambda focus, _: focus.space,
    "seq reply thread": _seq,
    "user which dst with author voter summary_for": lambda focus, _: focus.user,
    "owners moderators members set_roles.remove": lambda focus, _: focus.some_users(),
    "set.which": _setting_key,
    "channel.channel import_channel.channel create_space.space import_user.user": (
        lambda focus, _: focus.mostly(NAMES, [focus.channel, focus.user])
    ),
    "file": lambda focus, _: focus.pick(focus.settings.by_subject(FILE)),
    "upload.file public_id": lambda focus, _: focus.new_id(),
    "files": lambda focus, request: focus.attachments(request.sender),
    "key": lambda focus, _: focus.earlier("create_link", "key"),
    "create_link.key create_webhook.key add_bot.key terminal_token.key": lambda focus, _: key(focus.new_id()),
    "link": lambda focus, request: (
        focus.key_of(JOIN_LINK, focus.space) if "space" in request.fields else focus.key_of(LINK)
    ),
    "cursor": lambda focus, request: focus.board.cursors.get(request.operation),
    "reschedule.number unschedule.number send_scheduled.number": lambda focus, request: focus.pick(
        [*map(int, focus.settings.get_all(SCHEDULED, request.sender))]
    ),
    "at": lambda focus, _: focus.board.cluster.now.wall + focus.pick((1, 60, 86_400)),
    "webhook": lambda focus, _: focus.key_of(WEBHOOK, focus.channel),
    "revoke_bot.name": lambda focus, _: focus.pick(focus.settings.by_subject(BOT)),
    "report": lambda focus, _: focus.pick(focus.settings.reports.by_id),
    "erase_user.which": lambda focus, _: focus.user_to_erase(),
    "erase_user.posts": lambda focus, _: [[focus.channel, focus.seq]],
    "import_post.channel": lambda focus, _: focus.pick(focus.settings.by_subject(IMPORTING)),
    "import_post.number": lambda focus, request: (
        (focus.settings.get(IMPORTING, request.fields["channel"]) or 0) + 1
    ),
}
"""Draws the fields that name something, given the `Focus` and the request so far.

A key lists fields, each as ``FIELD`` for all operations, or as ``OPERATION.FIELD`` for one.
"""

_TARGET_BY_FIELD = {name: draw for names, draw in TARGETS.items() for name in names.split()}

WEIGHTS = {
    "publish": 30,
    "edit": 10,
    "accept": 8,
    "upload": 12,
    "login": 10,
    "report": 10,
    "ask_anonymously": 10,
    "erase_user": 1,
    "changes": 6,
    "history": 4,
}
"""How often an operation is chosen. Other writes have 4, and other queries and most settings have 1."""


class Generator:
    def __init__(self, examples, rng):
        self._rng = rng
        self._examples = defaultdict(list)
        for example in examples:
            self._examples[example.operation, example.fields.get("setting")].append(example)
        # Each seed favours a few kinds of request, and so reaches states that an even mix would not.
        self._weights = [self._weight(*kind) * (10 if rng.random() < 0.1 else 1) for kind in self._examples]

    @staticmethod
    def _weight(operation, setting):
        if setting:
            return 4 if RULES[setting].key is Key.USER and RULES[setting].of_channel else 1
        return WEIGHTS.get(operation, 4 if operation.encode() in WRITE_NAMES else 1)

    def example(self):
        [examples] = self._rng.choices(list(self._examples.values()), self._weights)
        return self._rng.choice(examples)

    def vary(self, example, focus):
        rng = self._rng
        request = Request(self._sender(focus, example), example.operation, dict(example.fields))
        keeps_targets = rng.random() < 0.2
        declared = [field for _, field in OPERATIONS_BY_NAME[example.operation].fields]
        by_name = {name: field for field in declared for name in field.names}
        omitted = [field for field in declared if {"user", *example.fields}.isdisjoint(field.names)]
        added = [field.names[:2][-1] for field in omitted if rng.random() < 0.12]  # The English name.
        for name in *example.fields, *added:
            draw = _TARGET_BY_FIELD.get(f"{example.operation}.{name}") or _TARGET_BY_FIELD.get(name)
            if draw and (name in added or not keeps_targets):
                request.fields[name] = draw(focus, request)
            elif not draw and name in by_name and name != "setting" and (name in added or rng.random() < 0.4):
                request.fields[name] = self._value(request, name, by_name[name])
        if rng.random() < 0.2:
            request.fields["timestamp"] = rng.choice(TIMESTAMPS)
        if "id_token" in request.fields:
            request.fields.update(focus.board.id_token(focus.user))
        return request

    def _sender(self, focus, example):
        if self._rng.random() < (0.9 if example.sender in (OPERATOR, "root") else 0.3):
            return focus.administrator() if example.sender == "root" else example.sender
        usual = [focus.owner(), focus.author, focus.any_user()]
        is_login = example.operation.endswith("login")
        return (
            focus.pick([*NAMES, *usual * 5])
            if is_login
            else focus.mostly(usual, [*focus.board.tokens, focus.board.name("davi"), OPERATOR])
        )

    def _value(self, request, name, field):
        if (request.operation, name) != ("set", "value"):
            return self._rng.choice(awkward_values(field.check) or [request.fields.get(name)])
        values = awkward_values(RULES[request.fields["setting"]].values.check)
        return self._rng.choice(values) if values and self._rng.random() < 0.5 else None
