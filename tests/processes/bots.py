"""Run bots against a board while each role is killed in turn, then check their journals.

    python -m tests.processes.bots --bots 10 --rate 20 --minutes 5 --seed 1

These invariants are checked against a linearizable read of the history:

- A bot's acknowledged posts are exactly its posts in the history, with the same ids and sequence numbers.
- A bot reads every post of its channels and inbox once and in order, from where it started.
- A bot knows the outcome of every write, and exits with status 0 on SIGTERM.

Prints a JSON line of statistics and each violation. Exits with status 1 if there is a violation.
"""

import itertools
import json
import re
import secrets
import signal
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path
from random import Random

import zmq

from tests.equipment.simulation import cli_support
from tests.equipment.simulation.cli_support import Parser, positive_number, run_main
from tests.equipment.torture import waiting
from tests.equipment.torture.cluster import STOP_TIMEOUT_SECONDS, ProcessCluster, RoleProcess, free_base_port
from tests.equipment.torture.raw_client import RawClient

SETTLE_TIMEOUT_SECONDS = 120.0
"""How long the bots may take to finish their writes and reads once the faults have stopped."""


class BotProcess(RoleProcess):
    """A bot process with access to its metrics and journal."""

    def __init__(self, number, board, http_port, *, rate, seconds, seed):
        self.journal = board.folder / f"bot{number}.journal"
        super().__init__(
            f"bot{number}",
            [
                *("bulletin-bot", "--name", f"bot{number}", "--rate", str(rate), "--seconds", str(seconds)),
                *("--broker", board.broker_endpoint, "--proxy", board.proxy_endpoint),
                *("--seed", str(seed), "--journal", str(self.journal)),
            ],
            http_port,
            board.folder,
        )

    def metric(self, name):
        """Return the value of a metric, or None if the bot does not respond."""
        match = re.search(rf"^bulletin_bot_{name} (\S+)$", self.get("/metrics", 5.0)[1], re.MULTILINE)
        return None if match is None else float(match[1])

    def read_journal(self):
        """Return the journal's entries in order, grouped by event type and then by stream."""
        lines = defaultdict(lambda: defaultdict(list))
        with self.journal.open(encoding="utf-8") as journal:
            for line in journal:
                if line.endswith("\n"):  # the last line may be incomplete
                    entry = json.loads(line)
                    kind = "channel" if "channel" in entry else "inbox"
                    lines[entry["what"]][kind, entry[kind]].append(entry)
        return lines


def kill_in_turn(board, seconds, rng):
    """Kill and restart each role repeatedly. Return the kills per role and the number of leaders killed."""
    kills = {role.name: 0 for role in board.roles}
    leaders = 0
    end = time.monotonic() + seconds
    while True:
        for role in rng.sample(board.roles, len(board.roles)):
            if time.monotonic() >= end and min(kills.values()):
                return kills, leaders
            leaders += role is board.leader()
            role.kill()
            kills[role.name] += 1
            time.sleep(rng.uniform(0.0, 1.0))
            role.start()
            role.wait_ready()
            time.sleep(rng.uniform(0.2, 1.0))


def wait_or_report(condition, what):
    """Wait for a condition. Return a list with the error message on timeout, or else an empty list."""
    try:
        waiting.until(condition, what, SETTLE_TIMEOUT_SECONDS, every=0.2)
    except waiting.WaitTimeoutError as error:
        return [str(error)]
    return []


def history(caller, kind, name):
    """Return all posts of a stream."""
    field = {"channel": "canal", "inbox": "user"}[kind]
    posts, more = [], True
    while more:
        since = posts[-1]["seq"] if posts else 0
        reply = caller.call("listar historico", {field: name, "desde": since, "limite": 500}, 30.0)
        assert reply is not None, f"no history of {name}"
        assert reply["status"] == "sucesso", reply
        posts += reply["messages"]
        more = reply["mais"]
    return posts


def read_all_streams(caller, bots):
    """Return the posts of every channel and of every bot's inbox."""
    reply = caller.call("listar canais", {}, 30.0)
    assert reply is not None, "no list of channels"
    streams = [("channel", name) for name in reply["channels"]] + [("inbox", bot.name) for bot in bots]
    return {stream: history(caller, *stream) for stream in streams}


def check_history(stored):
    """Yield a violation for each stream whose sequence numbers have gaps or whose clocks do not increase."""
    for stream, posts in stored.items():
        if [post["seq"] for post in posts] != list(range(1, len(posts) + 1)):
            yield f"{stream}: its numbers have gaps or come twice"
        if any(a["clock"] >= b["clock"] for a, b in itertools.pairwise(posts)):
            yield f"{stream}: its clocks do not rise"


def check_writes(bot, journal, stored):
    """Yield the differences between the writes that a bot recorded and its posts in the history."""
    for kind, field, metric in (("channel", "user", "posts_total"), ("inbox", "src", "private_sent_total")):
        expected = {
            (name, post["seq"], post["id"])
            for (stream_kind, name), posts in stored.items()
            if stream_kind == kind
            for post in posts
            if post[field] == bot.name
        }
        lines = [
            (name, line["seq"], line["id"])
            for (stream_kind, name), entries in journal["wrote"].items()
            if stream_kind == kind
            for line in entries
        ]
        if len(lines) != len(set(lines)):
            yield f"{bot.name}: it counted a {kind} post twice"
        for what, which in (("lost", set(lines) - expected), ("not counted", expected - set(lines))):
            if which:
                yield f"{bot.name}: {len(which)} of its {kind} posts are {what}, such as {min(which)}"
        if bot.counted[metric] != len(expected):
            yield f"{bot.name}: {metric} is {bot.counted[metric]}, the history has {len(expected)}"


def check_message_counters(bot, stored):
    """Yield a violation unless the counters in a bot's messages run from 1 without gaps or duplicates."""
    numbers = sorted(
        int(re.search(r"\(#(\d+)\)$", post["message"])[1])
        for (kind, _), posts in stored.items()
        if kind == "channel"
        for post in posts
        if post["user"] == bot.name
    )
    if numbers != list(range(1, len(numbers) + 1)):
        yield f"{bot.name}: its texts are not numbered 1 to {len(numbers)}"


def check_reads(bot, journal, stored):
    """Yield a violation unless a bot read each post once and in order, from where it started."""
    if not journal["began"]:
        yield f"{bot.name}: it read nothing"
    for stream, (began, *again) in journal["began"].items():
        if again:
            yield f"{bot.name}: it began {stream} twice"
        seen = [(line["seq"], line["id"]) for line in journal["read"][stream]]
        expected = [(post["seq"], post["id"]) for post in stored[stream] if post["seq"] > began["seq"]]
        if seen != expected:
            missed, foreign = set(expected) - set(seen), set(seen) - set(expected)
            yield (
                f"{bot.name}: of {len(expected)} posts of {stream} it read {len(seen)}; {len(missed)} missed, "
                f"{len(foreign)} that are not there, {len(seen) - len(set(seen))} more than once"
            )


def campaign(folder, *, count, rate, seconds, seed):
    """Run the whole test and return its statistics and violations."""
    rng = Random(seed)
    board = ProcessCluster(folder)
    ports = free_base_port()
    bots = [
        BotProcess(number, board, ports + number, rate=rate, seconds=seconds, seed=seed + number)
        for number in range(count)
    ]
    context = zmq.Context()
    try:
        board.start()
        for bot in bots:
            bot.start()
        for bot in bots:
            bot.wait_ready()
        kills, leaders = kill_in_turn(board, seconds, rng)
        violations = wait_or_report(
            lambda: all(bot.metric("writing") == 0 and bot.metric("in_flight") == 0 for bot in bots),
            "every bot has settled what it wrote",
        )
        stored = read_all_streams(RawClient(context, board.broker_endpoint, 2.0), bots)
        violations += wait_for_readers(bots, stored)
        for bot in bots:
            bot.counted = {
                name: bot.metric(name)
                for name in (
                    "posts_total",
                    "private_sent_total",
                    "read_total",
                    "retries_total",
                    "healed_total",
                )
            }
            bot.signal(signal.SIGTERM)
        statuses = {bot.name: bot.process.wait(STOP_TIMEOUT_SECONDS) for bot in bots}
        violations += [f"{name} ended with {status}" for name, status in statuses.items() if status]
        violations += check_history(stored)
        for bot in bots:
            journal = bot.read_journal()
            violations += [
                f"{bot.name}: {what} {dict(journal[what])}"
                for what in ("unsettled", "refused", "reset")
                if journal[what]
            ]
            violations += check_writes(bot, journal, stored)
            violations += check_message_counters(bot, stored)
            violations += check_reads(bot, journal, stored)
        return collect_statistics(bots, stored, kills, leaders, seconds) | {
            "seed": seed,
            "broken": len(violations),
        }, violations
    finally:
        for bot in bots:
            if bot.process is not None and bot.process.poll() is None:
                bot.kill()
        board.destroy()
        context.destroy(0)


def wait_for_readers(bots, stored):
    """Wait until each bot has read all posts of its channels. Return the violations on timeout."""
    behind = {
        bot: sum(
            len(stored[stream]) - lines[0]["seq"]
            for stream, lines in bot.read_journal()["began"].items()
            if stream[0] == "channel"
        )
        for bot in bots
    }

    def all_caught_up():
        for bot, expected in list(behind.items()):
            if (bot.metric("read_total") or 0) >= expected:
                del behind[bot]
        return not behind

    errors = wait_or_report(all_caught_up, "every reader is at the ends")
    return errors and [f"{message}, but {', '.join(bot.name for bot in behind)}" for message in errors]


def collect_statistics(bots, stored, kills, leaders, seconds):
    """Return the statistics of a run."""
    posts = sum(bot.counted["posts_total"] for bot in bots)
    longest = max(
        float(found)
        for bot in bots
        for found in re.findall(r" longest_s=(\S+)", bot.log.read_text(errors="replace"))
    )
    return {
        "bots": len(bots),
        "seconds": seconds,
        "acknowledged": int(posts),
        "a_second": round(posts / seconds, 1),
        "stored": sum(len(posts) for (kind, _), posts in stored.items() if kind == "channel"),
        "private": int(sum(bot.counted["private_sent_total"] for bot in bots)),
        "read": int(sum(bot.counted["read_total"] for bot in bots)),
        "healed": int(sum(bot.counted["healed_total"] for bot in bots)),
        "retries": int(sum(bot.counted["retries_total"] for bot in bots)),
        "longest_wait_s": longest,
        "kills": kills,
        "leaders_killed": leaders,
    }


def main() -> int:
    parser = Parser("python -m tests.processes.bots", __doc__)
    parser.add_argument("--bots", type=cli_support.integer(1), default=10)
    parser.add_argument("--rate", type=positive_number(), default=20.0, help="posts a second of each")
    parser.add_argument("--minutes", type=positive_number(), default=5.0)
    parser.add_argument("--seed", type=cli_support.integer(0), default=secrets.randbelow(10**6))
    parser.add_argument("--folder", type=cli_support.new_directory, help="keep logs, data and journals here")
    options = parser.parse_args()
    if options.folder is not None:
        try:
            options.folder.mkdir(parents=True)
        except OSError as error:
            parser.error(f"{options.folder} cannot be made ({error.strerror})")
    with tempfile.TemporaryDirectory(prefix="bulletin-bots-") as folder:
        statistics, violations = campaign(
            options.folder or Path(folder),
            count=options.bots,
            rate=options.rate,
            seconds=60 * options.minutes,
            seed=options.seed,
        )
    print(json.dumps(statistics))
    for message in violations:
        print(message)
    return int(bool(violations))


if __name__ == "__main__":
    sys.exit(run_main(main))
