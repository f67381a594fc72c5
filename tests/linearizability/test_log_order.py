"""Tests that the log replay accepts the real state machine and detects planted anomalies."""

from random import Random

from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import encode
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import (
    HistoryPage,
    PageQuery,
    build_page,
    conversation_sides,
    merge_conversation,
    seq_range,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import LIST_BYTES_MAX
from bulletin.core.log.interface import position_of
from bulletin.core.operations.basics import (
    CreateChannel,
    History,
    ListChannels,
    ListUsers,
    Login,
    Publish,
    Send,
)
from bulletin.core.operations.replies import ChannelNames, LoggedIn, Posted, UserNames
from bulletin.core.operations.request_codec import result_of
from bulletin.core.operations.table import ReadLevel
from tests.core.board import command_builders
from tests.equipment.linearizability.board_model import BoardModel
from tests.equipment.linearizability.log_order import ReadCall, WriteCall, check_log_order
from tests.equipment.linearizability.search import is_linearizable

USERS_MAX, CHANNELS_MAX = 3, 2
NAMES = ["ana", "bia", "caio", "davi"]
CHANNELS = ["x", "y", "z", "ana"]
LINEARIZABLE = ReadLevel.LINEARIZABLE


def command_of(id_, request, stamp):
    """Return the command that a server builds from a request."""
    match request:
        case Login(user):
            command = command_builders.login(id_, user)
        case CreateChannel(user, channel):
            command = command_builders.create(id_, channel, user)
        case Publish(user, channel, message):
            command = command_builders.publish(id_, user, channel, message)
        case Send(user, receiver, message):
            command = command_builders.send(id_, user, receiver, message)
    return evolve(command, clock=stamp, time=float(stamp))


class RecordedBoard:
    """The real state machine, with its posts, its log and the calls that it answered."""

    def __init__(self):
        self.board = StateMachine.empty(USERS_MAX, CHANNELS_MAX)
        self.posts = {}
        self.log = []
        self.writes = []
        self.reads = []

    @property
    def position(self):
        return self.log[-1][0] if self.log else 0

    def write(self, id_, request, invoked, returned, stamp=0):
        position = position_of(len(self.log) + 1, 1)
        command = command_of(id_, request, stamp)
        outcome = self.board.apply(position, 1, encode(command))
        self.board.finish_entry(len(self.log) + 1)
        if outcome.post is not None:
            self.posts.setdefault(outcome.post.stream, []).append(outcome.post)
        self.log.append((position, command))
        answer = result_of(request, outcome.answer, self.board)
        self.writes.append(WriteCall(command.operation, request, invoked, returned, answer))

    def read(self, query, invoked, returned):
        self.reads.append(ReadCall(query, invoked, returned, self.answer(query), self.position))

    def answer(self, query):
        if isinstance(query, ListUsers):
            return UserNames(*self.board.users(query.after, LIST_BYTES_MAX))
        if isinstance(query, ListChannels):
            return ChannelNames(*self.board.channels(query.after, LIST_BYTES_MAX))
        page = query.query
        if page.kind is StreamKind.CHANNEL:
            if not self.board.has_channel(page.stream):
                return Refusal(Code.NO_SUCH_CHANNEL, "canal")
        elif not self.board.has_user(page.stream) or (page.partner and not self.board.has_user(page.partner)):
            return Refusal(Code.NO_SUCH_USER, "user")
        return self.page(page)

    def page(self, query):
        step = 1 if query.forward else -1
        if query.partner is None:
            posts = self.posts.get(query.stream, [])
            found = seq_range(query, len(posts))
            return build_page(posts[found.first - 1 : found.last][::step], query, more=found.more)
        sides = [
            [
                post
                for post in self.posts.get(side.inbox, [])
                if post.user == side.sender
                and post.clock >= side.first
                and (side.last is None or post.clock <= side.last)
            ][::step]
            for side in conversation_sides(query)
        ]
        return merge_conversation(sides, query)

    def check(self):
        return check_log_order(
            self.log, self.writes, self.reads, users_max=USERS_MAX, channels_max=CHANNELS_MAX
        )

    def kinds(self):
        return [anomaly.kind.value for anomaly in self.check()]


def random_write(rng):
    user, channel, text = rng.choice(NAMES), rng.choice(CHANNELS), rng.choice("tu")
    return rng.choice(
        [
            Login(user),
            CreateChannel(rng.choice(["", user]), channel),
            Publish(user, channel, text),
            Publish(user, channel, text),
            Send(user, rng.choice(NAMES), text),
        ]
    )


def random_query(rng):
    kind = rng.choice([StreamKind.CHANNEL, StreamKind.INBOX])
    if rng.random() < 0.3:
        listing = ListUsers if kind is StreamKind.INBOX else ListChannels
        return listing(LINEARIZABLE, rng.choice([None, *NAMES, *CHANNELS]))
    inbox = kind is StreamKind.INBOX
    page = PageQuery(
        kind=kind,
        stream=rng.choice(NAMES if inbox else CHANNELS),
        partner=rng.choice([None, *NAMES]) if inbox else None,
        since=rng.choice([None, None, 0, 1, 2, 5]),
        before=rng.choice([None, None, 1, 3, 9]),
        limit=rng.choice([1, 2, 500]),
    )
    return History(LINEARIZABLE, page)


def random_history(rng, calls, *, span):
    """Return a correct random history in which each call extends up to ``span`` around its position."""
    history = RecordedBoard()
    for number in range(calls):
        invoked = number + rng.uniform(-span, 0)
        returned = number + rng.uniform(0, span)
        if rng.random() < 0.6:
            history.write(f"{number}", random_write(rng), invoked, returned, stamp=rng.randrange(50))
        else:
            history.read(random_query(rng), invoked, returned)
    return history


class AgreementTests(SynchronousTestCase):
    def test_real_state_machine_agrees_with_the_model(self):
        """The model is written from the documented guarantees alone."""
        rng = Random(3)
        refused = 0
        for _ in range(25):
            history = random_history(rng, 100, span=3)
            self.assertEqual(history.check(), [])
            refused += sum(isinstance(call.answer, Refusal) for call in (*history.writes, *history.reads))
        self.assertGreater(refused, 300)

    def test_history_accepted_by_the_replay_is_linearizable(self):
        rng = Random(5)
        verdicts = {True: 0, False: 0}
        for _ in range(1200):
            history = random_history(rng, rng.randint(1, 7), span=2)
            self.corrupt(history, rng)
            found = history.check()
            is_explained = self.is_explained(history)
            if not found:
                self.assertTrue(is_explained, (history.log, history.writes, history.reads))
            verdicts[is_explained] += 1
        self.assertGreater(min(verdicts.values()), 100)

    def test_log_replay_and_brute_force_checkers_agree_on_histories_with_only_one_possible_order(self):
        """Posts to one channel and full reads of it leave only one possible order."""
        rng = Random(6)
        verdicts = {True: 0, False: 0}
        for _ in range(1500):
            history = RecordedBoard()
            history.write("c", CreateChannel(user="", channel="x"), -9, -8)
            for number in range(rng.randint(1, 7)):
                invoked = number + rng.uniform(-2, 1)
                returned = invoked + rng.uniform(0, 3)
                if rng.random() < 0.6:
                    history.write(f"{number}", Publish("ana", "x", "t"), invoked, returned)
                else:
                    page = PageQuery(StreamKind.CHANNEL, "x", None, 0, None, 500)
                    history.read(History(LINEARIZABLE, page), invoked, returned)
            verdict = not history.check()
            self.assertEqual(
                verdict, self.is_explained(history), (history.log, history.writes, history.reads)
            )
            verdicts[verdict] += 1
        self.assertGreater(min(verdicts.values()), 150)

    def corrupt(self, history, rng):
        """Shift a call in time, give it another call's reply, or drop its reply."""
        calls = history.writes if history.writes and rng.random() < 0.6 else history.reads
        if not calls:
            return
        at = rng.randrange(len(calls))
        call = calls[at]
        choice = rng.random()
        if choice < 0.4:
            shift = rng.uniform(-6, 6)
            calls[at] = evolve(call, invoked=call.invoked + shift, returned=call.returned + shift)
        elif choice < 0.8:
            calls[at] = evolve(call, answer=rng.choice(calls).answer)
        elif calls is history.writes:
            calls[at] = evolve(call, answer=None, returned=float("inf"))

    def is_explained(self, history):
        """Return whether the exhaustive search finds a linearization, ignoring the log positions."""
        commands = {
            call.operation.id: command for (_, command), call in zip(history.log, history.writes, strict=True)
        }

        def step(state, call):
            model = BoardModel(USERS_MAX, CHANNELS_MAX)
            for id_ in state:
                model.apply(commands[id_])
            if isinstance(call, ReadCall):
                missing = model.read_refusal(call.query)
                if isinstance(call.answer, Refusal):
                    return state if call.answer.code is missing else None
                wrong = missing is not None or model.compare_read(call.query, call.answer)
                return None if wrong else state
            outcome = model.apply(commands[call.operation.id])
            return (*state, call.operation.id) if self.fits(outcome, call.answer) else None

        return is_linearizable([*history.writes, *history.reads], (), step)

    def fits(self, outcome, answer):
        """Return whether a write's reply matches the model's outcome, ignoring the receipt's log index."""
        match answer:
            case None:
                return True
            case Refusal(code):
                return code is outcome.refused
            case Posted(_, seq, _):
                return outcome.refused is None and seq == outcome.seq
        return outcome.refused is None and not outcome.seq and answer.existing is outcome.existing


class AnomaliesTests(SynchronousTestCase):
    def setUp(self):
        self.history = history = RecordedBoard()
        history.write("1", CreateChannel(user="", channel="x"), 0, 1)
        history.write("2", Publish("ana", "x", "t"), 2, 3)
        history.write("3", Publish("ana", "y", "t"), 4, 5)
        self.page = History(LINEARIZABLE, PageQuery(StreamKind.CHANNEL, "x", None, None, None, 500))
        history.read(self.page, 6, 7)
        self.assertEqual(history.check(), [])

    def change(self, calls, at, **fields):
        calls[at] = evolve(calls[at], **fields)

    def test_write_refused_by_the_state_machine_but_absent_from_the_log_is_a_lost_write(self):
        del self.history.log[2]
        self.assertEqual(self.history.kinds(), ["lost write"])

    def test_unacknowledged_write_may_be_missing_from_the_log(self):
        del self.history.log[2]
        for answer in (None, Refusal(Code.TIMED_OUT), Refusal(Code.NO_LEADER)):
            self.change(self.history.writes, 2, answer=answer)
            self.assertEqual(self.history.kinds(), [])

    def test_timed_out_write_counts_if_it_is_in_the_log(self):
        self.change(self.history.writes, 1, answer=Refusal(Code.TIMED_OUT))
        self.assertEqual(self.history.kinds(), [])
        self.change(self.history.writes, 1, invoked=8, returned=9)
        self.assertEqual(self.history.kinds(), ["future read"])

    def test_abandoned_write_may_take_effect_after_its_client_gave_up(self):
        self.change(self.history.writes, 2, answer=None)
        self.history.writes[1] = evolve(self.history.writes[1], invoked=5.5, returned=5.6)
        self.assertEqual(self.history.kinds(), [])

    def test_log_entry_that_no_client_sent_is_an_invented_write(self):
        del self.history.writes[1]
        self.assertEqual(self.history.kinds(), ["invented write"])

    def test_write_refused_for_lack_of_a_leader_but_found_in_the_log_is_a_refused_write_anomaly(self):
        self.change(self.history.writes, 1, answer=Refusal(Code.NO_LEADER))
        self.assertEqual(self.history.kinds(), ["refused write"])

    def test_retried_id_takes_effect_once_and_a_reused_id_is_refused(self):
        self.history.write("2", Publish("ana", "x", "t"), 8, 9)
        self.assertEqual(self.history.writes[1].answer, self.history.writes.pop().answer)
        self.history.write("2", Publish("ana", "x", "other"), 8, 9)
        self.assertIs(self.history.writes[-1].answer.code, Code.ID_REUSED)
        self.assertEqual(self.history.kinds(), [])

    def test_write_reply_that_differs_from_the_model_is_a_wrong_answer(self):
        answer = self.history.writes[1].answer
        for wrong in (
            evolve(answer, seq=2),
            evolve(answer, id="other"),
            evolve(answer, receipt=evolve(answer.receipt, index=1)),
            LoggedIn(existing=False),
        ):
            self.change(self.history.writes, 1, answer=wrong)
            self.assertEqual(self.history.kinds(), ["wrong answer"], wrong)
        self.change(self.history.writes, 1, answer=answer)
        self.change(self.history.writes, 2, answer=Refusal(Code.NO_SUCH_USER))
        self.assertEqual(self.history.kinds(), ["wrong answer"])
        self.change(self.history.writes, 2, answer=answer)
        self.assertEqual(self.history.kinds(), ["wrong answer"])

    def test_read_reply_that_differs_from_the_model_is_a_wrong_answer(self):
        page = self.history.reads[0].answer
        (post,) = page.posts
        for wrong in (
            evolve(page, posts=()),
            evolve(page, more=True),
            evolve(page, posts=(evolve(post, message="u"),)),
            evolve(page, posts=(evolve(post, clock=post.clock + 1),)),
            evolve(page, posts=(post, evolve(post, seq=2))),
            Refusal(Code.NO_SUCH_CHANNEL),
            UserNames(()),
        ):
            self.change(self.history.reads, 0, answer=wrong)
            self.assertEqual(self.history.kinds(), ["wrong answer"], wrong)
        self.change(self.history.reads, 0, answer=Refusal(Code.TIMED_OUT))
        self.assertEqual(self.history.kinds(), [])

    def test_history_page_with_the_more_flag_may_omit_older_posts_but_not_newer_ones(self):
        self.history.write("4", Publish("ana", "x", "t"), 8, 9)
        self.history.read(self.page, 10, 11)
        page = self.history.reads[1].answer
        self.change(self.history.reads, 1, answer=evolve(page, posts=page.posts[1:], more=True))
        self.assertEqual(self.history.kinds(), [])
        self.change(self.history.reads, 1, answer=evolve(page, posts=page.posts[:1], more=True))
        self.assertEqual(self.history.kinds(), ["wrong answer"])

    def test_read_that_misses_a_completed_write_is_stale(self):
        self.change(
            self.history.reads, 0, position=self.history.log[0][0], answer=HistoryPage((), more=False)
        )
        self.assertEqual(self.history.kinds(), ["stale read"])

    def test_local_read_may_be_stale(self):
        local = evolve(self.page, level=ReadLevel.LOCAL)
        self.change(
            self.history.reads,
            0,
            position=self.history.log[0][0],
            answer=HistoryPage((), more=False),
            query=local,
        )
        self.assertEqual(self.history.kinds(), [])

    def test_read_that_shows_less_than_an_earlier_one_is_nonmonotonic(self):
        self.change(self.history.writes, 1, answer=None, returned=float("inf"))
        self.history.reads.append(
            evolve(
                self.history.reads[0],
                invoked=8,
                returned=9,
                position=self.history.log[0][0],
                answer=HistoryPage((), more=False),
            )
        )
        self.assertIn("nonmonotonic", self.history.kinds())

    def test_later_read_may_have_a_lower_log_position_if_only_an_empty_entry_lies_in_between(self):
        """One server has applied a new leader's empty entry and the next has not, yet both show the same state."""
        last = self.history.reads[-1]
        for offset, moment in ((1 << 16, 20), (0, 30)):
            again = evolve(last, invoked=moment, returned=moment + 1, position=last.position + offset)
            self.history.reads.append(again)
        self.assertEqual(self.history.kinds(), [])

    def test_log_with_positions_out_of_order_is_reported_as_a_nonmonotonic_anomaly(self):
        self.history.log[1], self.history.log[2] = self.history.log[2], self.history.log[1]
        self.assertIn("nonmonotonic", self.history.kinds())


class EmptyPageTests(SynchronousTestCase):
    """A stream is looked up in memory, while a local page is read from tables that may lag."""

    def read(self, answer, invoked, returned, *, level=ReadLevel.LOCAL, begins=True):
        """Return the anomalies for a page read at a position before its channel was created."""
        history = RecordedBoard()
        history.write("a", CreateChannel(user="", channel="y"), 0, 1)
        query = History(level, PageQuery(StreamKind.CHANNEL, "x", None, 0, None, 500))
        history.reads.append(ReadCall(query, invoked, returned, answer, history.position))
        if begins:
            history.write("b", CreateChannel(user="", channel="x"), 5, 6)
            history.write("c", Publish("ana", "x", "t"), 7, 8)
        return history.kinds()

    def test_local_read_may_return_an_empty_page_from_before_the_channel_was_created(self):
        self.assertEqual(self.read(HistoryPage((), more=False), 5.5, 9), [])
        self.assertEqual(self.read(HistoryPage((), more=False), 9, 10), [])

    def test_linearizable_read_must_not_return_a_page_from_before_the_channel_was_created(self):
        self.assertEqual(
            self.read(HistoryPage((), more=False), 5.5, 9, level=ReadLevel.LINEARIZABLE),
            ["wrong answer"],
        )

    def test_reading_a_channel_before_any_client_asked_to_create_it_is_a_future_read_anomaly(self):
        self.assertEqual(self.read(HistoryPage((), more=False), 2, 3), ["future read"])

    def test_empty_page_is_a_wrong_answer_if_it_claims_more_posts_or_its_channel_is_never_created(self):
        self.assertEqual(self.read(HistoryPage((), more=True), 5.5, 9), ["wrong answer"])
        self.assertEqual(self.read(HistoryPage((), more=False), 5.5, 9, begins=False), ["wrong answer"])
