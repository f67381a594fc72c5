"""The run of one seed: the script, random requests and events, and finally a backup and a restore."""

from contextlib import closing
from functools import cache
from random import Random

from bulletin.core.board.commands import token_id
from bulletin.core.board.setting_rules import Key, Scope
from bulletin.core.board.settings import BANNED, RULES
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from tests.generated.board import OPERATOR, PASSWORD, AwkwardBoard, Refused, Request
from tests.generated.generator import Focus, Generator
from tests.generated.merging import Backups
from tests.generated.races import random_removal
from tests.generated.restoring import check_restore
from tests.generated.script import DAY, SCENES, key

VARIATIONS_MAX = 5
"""A refused example is varied again, so that operations with many preconditions succeed too."""

ROUNDS = 50
STEPS_PER_ROUND = 10
"""The board is reloaded and checked after each round."""

BACKUP_ROUNDS = (0, 25, 45)
"""The backups from before these rounds are finally restored over the board."""


def play_script(board):
    """Play all scenes. Below the newest level, a scene ends at its first new feature."""
    for scene in SCENES:
        try:
            scene(board)
        except Refused as refused:
            if board.state.level == NEWEST_LEVEL or not refused.awaits_upgrade:
                raise
        board.check()


@cache
def scripted_board():
    """Return a board that was upgraded to the newest level, and has then played the script."""
    with AwkwardBoard(level=NEWEST_LEVEL - 1).explaining_failure() as board:
        board.restart(NEWEST_LEVEL)
        play_script(board)
    return board


def run_seed(seed):
    """Run a seed, and return its board. Every third seed begins at the previous level.

    :raises AssertionError: a check has failed.
    """
    rng = Random(seed)
    generator = Generator(scripted_board().succeeded, rng)
    level = NEWEST_LEVEL if seed % 3 else SERVED_LEVEL
    board = AwkwardBoard(seed, level, rng.choice([64, DEDUP_WINDOW_OPERATIONS]))
    # Real servers would take a smaller deduplication window for damage.
    is_restorable = board.disk.window == DEDUP_WINDOW_OPERATIONS
    with board.explaining_failure(), closing(Backups(board)) as backups:
        play_script(board)
        files = []
        for number in range(ROUNDS):
            if is_restorable and number in BACKUP_ROUNDS:
                files.append(backups.make())
            for _ in range(STEPS_PER_ROUND):
                _take_step(board, generator, rng)
            board.check()
            _cause_event(board, rng)
        if is_restorable:
            check_restore(board)
        for file in files:
            backups.check_merge(file)
    return board


def run_at_level(level, rounds):
    """Play the script and some rounds of random requests, without restarts or an upgrade."""
    rng = Random(level)
    generator = Generator(scripted_board().succeeded, rng)
    board = AwkwardBoard(level, level)
    play_script(board)
    for _ in range(rounds):
        for _ in range(STEPS_PER_ROUND):
            _take_step(board, generator, rng)
        _lift_restrictions(board)


def _take_step(board, generator, rng):
    """Send a retry, a single request, or simultaneous requests about the same things."""
    chance = rng.random()
    if chance < 0.05:
        board.send(rng.choice(board.succeeded[-100:]))
    elif chance < 0.75:
        example = generator.example()
        for _ in range(VARIATIONS_MAX):
            if "erro" not in _send(board, [generator.vary(example, Focus(board, rng))], rng)[0]:
                break
    else:
        focus = Focus(board, rng)
        requests = [generator.vary(generator.example(), focus) for _ in range(4)]
        if chance > 0.92:
            requests.insert(rng.randrange(3), random_removal(focus))
        _send(board, requests, rng)


def _send(board, requests, rng):
    for request in requests:
        _renew_login(board, request.sender)
    for number, request in enumerate(requests, board.request_count):
        request.fields["id"] = f"{rng.randrange(20):016x}:{number}"  # More sessions than a user may have.
    duplicates = requests[:1] if rng.random() < 0.05 else []
    return board.send(*requests, *duplicates, interval=rng.choice([0, 0, 0.002, 0.05]))


def _renew_login(board, user):
    """Log a person in again whose token has ended. If their password has changed, reset it."""
    settings, token = board.state.settings, board.tokens.get(user)
    if not token or not board.state.has_user(user) or settings.users.is_banned(user):
        return
    if settings.bots.owner_of(user) or settings.logins.token_owner(token_id(token), board.cluster.now.wall):
        return
    if "erro" in board.send(Request(user, "login", {"password": PASSWORD}))[0]:
        link = {"key": key(board.request_count)}
        board.send(Request(OPERATOR, "create_link", link | {"kind": "reset", "which": user}))
        board.send(Request(user, "reset_password", link | {"password": PASSWORD}))


def _cause_event(board, rng):
    chance = rng.random()
    if chance < 0.06:
        board.restart(rng.randint(board.state.level, NEWEST_LEVEL))
    elif chance < 0.14:
        board.jump_clock(rng.choice([-DAY, 0, 3600, 2 * DAY, 100 * DAY]))
    elif chance < 0.16 and board.state.level == NEWEST_LEVEL:
        board.erase(Focus(board, rng).user_to_erase())
    elif chance < 0.6:
        _lift_restrictions(board)


def _lift_restrictions(board):
    """Lift the limits, policies and removals from random requests, or soon most requests would be refused."""
    for setting, rule in RULES.items():
        is_policy = rule.scope is Scope.BOARD and rule.key is Key.NONE and rule.is_settable
        if is_policy and board.state.settings.get(setting) is not None:
            board.send(Request(OPERATOR, "set", {"setting": str(setting)}))
    for user in sorted(filter(board.state.has_user, board.state.settings.get_all(BANNED))):
        board.send(Request(OPERATOR, "set", {"setting": "banido", "which": user}))
    if not board.state.settings.users.is_administrator("root"):
        board.send(Request(OPERATOR, "set", {"setting": "administrador", "which": "root", "value": True}))
