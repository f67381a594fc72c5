"""Requests that arrive while their post, their channel or their user is being removed.

The leader inspects a post before it proposes a command, and the board may change in between.
"""

from itertools import product

from bulletin.core.operations.table import WRITE_NAMES
from tests.generated.board import OPERATOR, Request
from tests.generated.script import POLL, QUESTION, create_forum


def post_removals(administrator, channel, seq, author):
    """Return a request for each way to remove a post."""
    return [
        Request(administrator, "delete", {"channel": channel, "seq": seq}),
        Request(administrator, "delete_recent", {"which": author}),
        Request(administrator, "set", {"setting": "removido", "value": True, "channel": channel}),
    ]


def random_removal(focus):
    """Return a request that removes the post, the channel or the user of a `Focus`."""
    removals = [
        *post_removals(focus.administrator(), focus.channel, focus.seq, focus.author),
        Request(OPERATOR, "set", {"setting": "papel", "channel": focus.channel, "which": focus.user}),
        Request(OPERATOR, "set", {"setting": "senha", "which": focus.user}),
        Request(OPERATOR, "set", {"setting": "banido", "value": True, "which": focus.user}),
        Request(OPERATOR, "erase_user", {"which": focus.user_to_erase()}),
    ]
    return focus.rng.choices(removals, [30, 2, 1, 4, 1, 2, 1])[0]


def race_with_removals(board, examples):
    """Send each example that changes a post of the forum with each removal of that post, in both orders."""
    forum = board.name("forum")
    for number, (sender, operation, fields) in enumerate(examples):
        seq = fields.get("seq") or fields.get("reply") or 0
        if operation.encode() not in WRITE_NAMES or fields.get("channel") != forum or not 0 < seq <= POLL:
            continue
        for removed, way, order in product(dict.fromkeys((seq, QUESTION)), range(3), (1, -1)):
            channel = f"race {number} {removed} {way} {order}"
            create_forum(board, channel)
            author = board.do("ana", "history", channel=channel)["messages"][removed - 1]["user"]
            removal = post_removals("root", channel, removed, author)[way]
            board.send(*[removal, Request(sender, operation, fields | {"channel": channel})][::order])
            board.check_invariants()
        board.check()
