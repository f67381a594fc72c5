"""Measure clock synchronization between real server processes while a client posts.

The three servers' clocks are offset by +5, 0 and -3 s and drift by +200, 0 and -200 ppm. All processes run on
one machine, so the corrections in their metrics can be compared exactly and each clock's true error is known.

    python -m tests.processes.clocks --minutes 10 --csv run.csv

Exits with status 1 if a guarantee is violated.
"""

import csv
import sys
import tempfile
import threading
import time
from contextlib import ExitStack
from pathlib import Path
from typing import IO

import attrs
import zmq

from tests.equipment.simulation.cli_support import Parser, positive_number, run_main
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.equipment.torture.raw_client import RawClient

CHANNEL = "tempo"
TIMEOUT_SECONDS = 30.0
OFFSETS_AND_DRIFTS = ((5, 200), (0, 0), (-3, -200))
SAMPLE_SECONDS = 0.5
POST_SECONDS = 0.1
WARM_UP_SECONDS = 10.0
"""Time allowed for the first synchronization rounds."""
MAX_SKEW_SECONDS = 0.010
MIN_FRACTION_WITHIN_BOUND = 0.999

METRICS = {
    "correction": "bulletin_clock_correction_seconds",
    "bound": "bulletin_clock_bound_seconds",
    "left": "bulletin_clock_left_seconds",
    "steps": "bulletin_clock_steps_total",
}


def sample(role: RoleProcess) -> dict[str, float] | None:
    """Return a role's clock metrics, or None if it does not respond."""
    status, page = role.get("/metrics", timeout=2.0)
    if status != 200:
        return None
    values = dict(line.rsplit(" ", 1) for line in page.splitlines() if line and line[0] != "#")
    return {field: float(values[name]) for field, name in METRICS.items() if name in values}


@attrs.define
class ClockResults:
    """The results of a run.

    :param max_skew: the largest difference between two clocks after the warm-up, in seconds.
    :param samples: the number of comparisons between a server's clock and the board's time.
    :param samples_within_bound: the number of samples whose error was within the server's bound.
    :param posts: the number of posts checked.
    :param posts_within_bound: the number of posts whose ``recebido`` was within ``incerteza`` of the board's
        time.
    :param jumps: the number of clock steps after each server's first sample.
    """

    max_skew: float = 0.0
    samples: int = 0
    samples_within_bound: int = 0
    posts: int = 0
    posts_within_bound: int = 0
    jumps: int = 0

    def violations(self) -> list[str]:
        """Return a message for each violated guarantee."""
        checks = (
            (self.samples > 0 and self.posts > 0, "nothing was measured"),
            (self.max_skew <= MAX_SKEW_SECONDS, "the clocks differed by more than 10 ms"),
            (
                self.samples_within_bound >= MIN_FRACTION_WITHIN_BOUND * self.samples,
                "clocks were outside of their bounds",
            ),
            (
                self.posts_within_bound >= MIN_FRACTION_WITHIN_BOUND * self.posts,
                "posts were outside of their bounds",
            ),
            (self.jumps == 0, "a clock jumped"),
        )
        return [message for passed, message in checks if not passed]


class Poster(threading.Thread):
    """A thread that posts continuously and records the wall-clock time before and after each post."""

    def __init__(self, endpoint: str) -> None:
        super().__init__(daemon=True)
        self.endpoint = endpoint
        self.intervals: dict[str, tuple[float, float]] = {}
        self.stopping = threading.Event()

    def run(self) -> None:
        with zmq.Context() as context:
            caller = RawClient(context, self.endpoint, resend_after=2.0)
            caller.call("cadastrar canal", {"canal": CHANNEL}, TIMEOUT_SECONDS)
            number = 0
            while not self.stopping.wait(POST_SECONDS):
                number += 1
                id_ = f"clock-{number}"
                before = time.time()
                post = {"user": "relogio", "canal": CHANNEL, "message": "?", "id": id_}
                reply = caller.call("publicar mensagem", post, TIMEOUT_SECONDS)
                if reply is not None and reply["status"] == "sucesso":
                    self.intervals[id_] = before, time.time()
            caller.close()

    def stop(self) -> None:
        self.stopping.set()
        self.join()


class ClockExperiment:
    """A board with skewed clocks and the measurements taken on it.

    :param folder: the directory for logs and data.
    :param output: the file that receives the samples as CSV, or None.
    """

    def __init__(self, folder: Path, output: IO[str] | None = None) -> None:
        self.board = ProcessCluster(folder)
        for server, (offset, ppm) in zip(self.board.servers, OFFSETS_AND_DRIFTS, strict=True):
            server.command += [f"--clock-offset={offset}", f"--clock-drift={ppm}"]
        self.results = ClockResults()
        self.rows = None if output is None else csv.writer(output)
        if self.rows is not None:
            self.rows.writerow(("seconds", "clock", *METRICS))
        self._steps: dict[str, float] = {}
        self._board_time: list[tuple[float, float]] = []

    def measure(self, seconds: float) -> ClockResults:
        """Start the board and sample its clocks for the given number of seconds."""
        for role in self.board.roles:
            role.start()
        started_at = time.monotonic()
        try:
            self.board.wait_ready()
            ready = time.monotonic()
            poster = Poster(self.board.broker_endpoint)
            poster.start()
            while time.monotonic() - ready < seconds:
                self._sample(
                    time.monotonic() - started_at, settled=time.monotonic() - ready > WARM_UP_SECONDS
                )
                time.sleep(SAMPLE_SECONDS)
            poster.stop()
            self._check_posts(poster.intervals)
        finally:
            self.board.destroy()
        return self.results

    def _sample(self, seconds: float, *, settled: bool) -> None:
        reference = sample(self.board.reference)
        clocks = {server.name: sample(server) for server in self.board.servers}
        reference_after = sample(self.board.reference)
        if reference is None or reference_after is None:
            return
        self._board_time.append((time.time(), reference_after["correction"]))
        self._write(seconds, "reference", reference_after)
        corrections = [reference_after["correction"]]
        for name, clock in clocks.items():
            if clock is None:
                continue
            self._write(seconds, name, clock)
            corrections.append(clock["correction"])
            self.results.jumps += int(clock["steps"] - self._steps.get(name, clock["steps"]))
            self._steps[name] = clock["steps"]
            # The server was sampled between the two reference samples, so any value between them counts as
            # exact.
            low, high = sorted((reference["correction"], reference_after["correction"]))
            error = max(low - clock["correction"], clock["correction"] - high, 0.0)
            self.results.samples += 1
            self.results.samples_within_bound += error <= clock["bound"]
        if settled:
            self.results.max_skew = max(self.results.max_skew, max(corrections) - min(corrections))

    def _write(self, seconds: float, name: str, clock: dict[str, float]) -> None:
        if self.rows is not None:
            self.rows.writerow((f"{seconds:.3f}", name, *(clock.get(field, "") for field in METRICS)))

    def _check_posts(self, intervals: dict[str, tuple[float, float]]) -> None:
        with zmq.Context() as context:
            caller = RawClient(context, self.board.broker_endpoint, resend_after=2.0)
            cursor, more = 0, True
            while more:
                request = {"canal": CHANNEL, "desde": cursor, "limite": 500}
                page = caller.call("listar historico", request, TIMEOUT_SECONDS)
                assert page is not None, "the history was not told"
                for post in page["messages"]:
                    cursor = post["seq"]
                    if post["id"] in intervals:
                        self._check_post(post, *intervals[post["id"]])
                more = page["mais"]
            caller.close()

    def _check_post(self, post: dict, before: float, after: float) -> None:
        """Count the post, and whether its bound covers the board's time at some point in the interval."""
        corrections = [
            correction
            for at, correction in self._board_time
            if before - 2 * SAMPLE_SECONDS <= at <= after + 2 * SAMPLE_SECONDS
        ]
        if not corrections:
            return
        self.results.posts += 1
        uncertainty = post["incerteza"]
        self.results.posts_within_bound += uncertainty is not None and (
            post["recebido"] + uncertainty >= before + min(corrections)
            and post["recebido"] - uncertainty <= after + max(corrections)
        )


def main() -> int:
    parser = Parser("python -m tests.processes.clocks", __doc__)
    parser.add_argument("--minutes", type=positive_number(), default=10.0)
    parser.add_argument("--csv", type=Path, help="write every sample there")
    arguments = parser.parse_args()
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bulletin-clocks-")))
        output = None
        if arguments.csv is not None:
            try:
                output = stack.enter_context(arguments.csv.open("w", newline=""))
            except OSError as error:
                parser.error(f"{arguments.csv} cannot be written ({error.strerror})")
        results = ClockExperiment(folder, output).measure(60 * arguments.minutes)
    print(f"largest disagreement after the first rounds: {1000 * results.max_skew:.3f} ms")
    print(f"samples of clocks within their bound: {results.samples_within_bound} of {results.samples}")
    print(f"posts within their bound: {results.posts_within_bound} of {results.posts}")
    print(f"jumps after the start: {results.jumps}")
    for message in results.violations():
        print(f"broken: {message}")
    return bool(results.violations())


if __name__ == "__main__":
    sys.exit(run_main(main))
