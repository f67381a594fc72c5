"""Tests of the requests that `Board` sends, and of what it makes of unusual answers."""

from datetime import datetime
from pathlib import Path
from unittest.mock import ANY, AsyncMock, MagicMock
from zoneinfo import ZoneInfo

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import Board, Code, LinkKind, NoAnswer, Refusal, Refused, api, deletions, directory
from bulletin.core.board.model import File, StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.client.reader import Delivered, Failed, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Reason
from bulletin.core.operations import basics, channels, people, replies, spaces, teachers, threads
from bulletin.core.operations.anonymous import AskAnonymously
from bulletin.core.operations.directory import FindPeople, ReadClassList
from bulletin.core.operations.files import Download
from bulletin.core.operations.logins import EndLogins
from bulletin.core.operations.polls import CreatePoll
from bulletin.core.operations.reports import CloseReport, ReportPost
from bulletin.core.operations.settings import SetSetting, ShowSettings
from bulletin.core.operations.table import ReadLevel

LOCAL, LINEARIZABLE = ReadLevel.LOCAL, ReadLevel.LINEARIZABLE

POSTED = replies.Posted("id", 1, replies.Receipt(1, 1, b""))


def refused(code, field=None, reason=None):
    return Refused(Refusal(code, field, reason), "")


class RequestCase(SynchronousTestCase):
    """Ana's board gives the answers in ``answers``, and after them an empty one."""

    def setUp(self):
        self.sent, self.answers = [], []
        self.link = MagicMock(ask=self.ask, sleep=AsyncMock(), wait=lambda deferred: deferred)
        self.link.reader.skips_bulk_deleted = True
        self.board = Board(self.link, "ana", default_secret="secret")

    async def ask(self, request, **_options):
        self.sent.append(request)
        empty = (
            POSTED
            if request.operation.result is replies.Posted
            else MagicMock(more=False, settings={}, posts=())
        )
        answer = self.answers.pop(0) if self.answers else empty
        if isinstance(answer, Exception):
            raise answer
        return answer

    def outcome(self, call, *answers):
        """Return the result of a call, or the code of its refusal."""
        self.sent, self.answers = [], [*answers]
        done = Deferred.fromCoroutine(call)
        return self.successResultOf(
            done.addErrback(lambda error: error.trap(Refused) and error.value.refusal.code)
        )


class ArgumentTests(RequestCase):
    def assert_requests(self, *cases):
        for call, request in cases:
            self.outcome(call)
            self.assertEqual(self.sent[-1], request)

    def test_reads(self):
        board, c = self.board, (LINEARIZABLE, "ana", "c")
        history = PageQuery(StreamKind.CHANNEL, "c", None, 2, None, 3, skips_bulk_deleted=True)
        inbox = PageQuery(StreamKind.INBOX, "ana", "bia", None, 9, 50, skips_bulk_deleted=True)
        self.assert_requests(
            (board.users(), basics.ListUsers(LINEARIZABLE)),
            (board.users(after="b", local=True), basics.ListUsers(LOCAL, "b")),
            (board.channels(), basics.ListChannels(LINEARIZABLE)),
            (board.channels(after="b", local=True, mine=True), basics.ListChannels(LOCAL, "b", True)),
            (board.history("c", since=2, limit=3, local=True), basics.History(LOCAL, history)),
            (board.inbox("bia", before=9), basics.History(LINEARIZABLE, inbox)),
            (board.search("oi"), basics.Search(LINEARIZABLE, "ana", "oi", None, None, 50, utc_offset=ANY)),
            (
                board.search("oi", channel="c", before=9, limit=3, local=True, close_matches=True),
                basics.SearchCloseMatches(LOCAL, "ana", "oi", "c", 9, 3, utc_offset=ANY),
            ),
            (board.settings(), ShowSettings(LINEARIZABLE, "ana")),
            (board.settings("c", mine=True), ShowSettings(*c, mine=True)),
            (board.groups(local=True), ShowSettings(LOCAL, "ana", mine=True)),
            (board.files("c", before=9, limit=3), channels.ListFiles(*c, 9, 3)),
            (board.reply_counts("c", since=2, before=9), channels.CountReplies(*c, 2, 9)),
            (
                board.thread("c", 1, since=2, limit=3),
                channels.ShowThread(*c, 1, 2, 3, skips_bulk_deleted=True),
            ),
            (board.threads("c"), threads.ListThreads(*c)),
            (board.threads("c", only_open=True, before=9, limit=3), threads.ListThreads(*c, True, 9, 3)),
            (board.unanswered("c"), threads.ListUnanswered(*c)),
            (board.mentions(before=9, limit=3), channels.ListMentions(LINEARIZABLE, "ana", 9, 3)),
            (board.left_posts(before=9, limit=3), channels.ListLeftPosts(LINEARIZABLE, "ana", 9, 3)),
            (board.about(), people.ShowAbout(LINEARIZABLE)),
            (board.people(), people.ListPeople(LINEARIZABLE, "ana")),
            (board.person("c"), people.ListPeople(*c)),
            (board.people_called("c"), FindPeople(LINEARIZABLE, "ana", called="c")),
            (board.people_named("b", "c"), FindPeople(LINEARIZABLE, "ana", ("b", "c"))),
            (board.pins("c"), channels.ListPins(*c)),
            (board.unread(), channels.CountUnread(LINEARIZABLE, "ana")),
            (board.check_mentions("c", "@b"), channels.CheckMentions(*c, "@b")),
            (board.check_link("k"), people.CheckLink(LINEARIZABLE, "k")),
            (board.space_members("c"), spaces.ListSpaceMembers(*c)),
            (board.links(), people.ListLinks(LINEARIZABLE, "ana")),
            (board.links("c"), people.ListLinks(*c)),
            (board.spaces(everything=True), spaces.ListSpaces(LINEARIZABLE, "ana", everything=True)),
            (board.check_move("c", "s"), spaces.CheckMove(*c, "s")),
            (
                board.find_people("bi", channel="c", limit=3),
                FindPeople(LINEARIZABLE, "ana", matching="bi", channel="c", limit=3),
            ),
            (board.read_class_list("c"), ReadClassList(*c, adding=False)),
            (board.read_class_list("c", adding=True), ReadClassList(*c, adding=True)),
        )

    def test_writes(self):
        board, c = self.board, ("ana", "c")
        self.assert_requests(
            (board.login(), basics.Login("ana", careful=True)),
            (
                board.login("old", new_password="new", invite="key", device="d"),
                basics.PasswordLogin("ana", "old", "new", "key", "d", careful=True),
            ),
            (board.present(), basics.Present("ana")),
            (board.create("c"), basics.CreateChannel(*c, careful=True)),
            (board.create("c", private=True), basics.CreateChannel(*c, careful=True, private=True)),
            (
                board.create("c", announcements=True, threads=True),
                basics.CreateChannel(*c, True, False, True, True),
            ),
            (board.publish("c", "oi", reply=2), basics.Publish(*c, "oi", True, 2, secret="secret")),
            (board.send("c", "oi"), basics.Send(*c, "oi", careful=True, secret="secret")),
            (board.ask_anonymously("c", "oi", reply=2), AskAnonymously(*c, "oi", 2)),
            (board.poll("c", "?", "a", b"b"), CreatePoll(*c, "?", ("a", "b"), False, True, 0, "secret")),
            (board.poll("c", "?", multiple=True, reply=2, id="own"), CreatePoll(*c, "?", (), True, True, 2)),
            (board.react("ana", 2, "x", remove=True), basics.React("ana", True, "ana", 2, "x", removes=True)),
            (board.report("c", 2), ReportPost(*c, 2)),
            (board.report("c", 2, reason="why", to_administrators=True), ReportPost(*c, 2, "why", True)),
            (board.close_report(2), CloseReport("ana", 2)),
            (board.close_report(2, delete=True), CloseReport("ana", 2, deletes=True)),
            (board.end_logins(), EndLogins("ana")),
            (
                board.end_logins(revoke=True, keep=[POSTED], unlink_password="p"),
                EndLogins("ana", True, ("id",), "p"),
            ),
            (
                board.set_up("k", "p", board_name="B", policy="convite"),
                people.SetUp("ana", "k", "p", device="", board_name="B", policy="convite"),
            ),
            (board.reset_password("k", "p", device="d"), people.ResetPassword("ana", "k", "p", "d")),
            (board.revoke_link("id", "s"), people.RevokeLink("ana", "id", "s")),
            (board.accept_invitation("k"), teachers.AcceptInvitation("ana", "k")),
            (board.join_space(" https://b/#join=k\n"), spaces.JoinSpace("ana", "k")),
            (board.add_space_channel("c", "T", "discussion"), spaces.AddSpaceChannel(*c, "T", "chat")),
            (board.archive_space("c", False), SetSetting("ana", ANY, "c", value=None, whole_space=True)),
        )

    def test_links(self):
        for call, kind, fields in (
            (self.board.create_invitation(3), LinkKind.INVITE, {}),
            (self.board.create_teacher_invitation(3), LinkKind.INVITE, {"for_teacher": True}),
            (self.board.create_reset_link("bia", 3), LinkKind.RESET, {"which": "bia"}),
            (self.board.create_join_link("s", 3), LinkKind.JOIN, {"space": "s"}),
            (
                self.board.create_join_link("s", 3, replace=True),
                LinkKind.JOIN,
                {"space": "s", "replaces": True},
            ),
        ):
            key = self.outcome(call).key
            self.assertEqual(self.sent[-1], people.CreateLink("ana", kind, key, days=3, **fields))

    def test_marks_on_a_post_are_set_unless_their_removal_is_asked_for(self):
        for method, operation in (
            (self.board.pin, channels.PinPost),
            (self.board.resolve, threads.ResolveThread),
            (self.board.accept, threads.AcceptAnswer),
            (self.board.keep_waiting, threads.KeepWaiting),
            (self.board.follow_thread, threads.FollowThread),
            (self.board.mark_thread_unread, threads.MarkThreadUnread),
        ):
            self.assert_requests(
                (method("c", 2), operation("ana", "c", 2)),
                (method("c", 2, remove=True), operation("ana", "c", 2, removes=True)),
            )

    def test_search_has_the_offset_of_this_machine_and_with_a_filter_its_zone(self):
        self.patch(api, "time", MagicMock(localtime=lambda: MagicMock(tm_gmtoff=-3 * 3600)))
        self.patch(api, "local_zone", lambda: "America/Bahia")
        for words, zone in (("oi", ""), ("on:today", "America/Bahia")):
            self.outcome(self.board.search(words))
            self.assertEqual((self.sent[0].utc_offset, self.sent[0].time_zone), (-180, zone))

    def test_login_names_this_machine_as_its_device(self):
        self.patch(api, "socket", MagicMock(gethostname=lambda: "sala-7"))
        self.outcome(self.board.login("a password"))
        self.assertEqual(self.sent[0].device, "sala-7")

    def test_download_creates_its_folder_and_reports_progress_and_changed_names(self):
        folder, progress, renamed = Path(self.mktemp(), "a", "b"), MagicMock(), MagicMock()
        post = MagicMock(seq=2, files=[File("f", ".a", "", 3)])
        call = self.board.download("c", 2, folder, renamed=renamed, progress=progress)
        (path,) = self.outcome(call, MagicMock(posts=[post]), MagicMock(pieces=[b"abc"], more=False))
        self.assertEqual((path, path.read_bytes()), (folder / "_.a", b"abc"))
        self.assertEqual(self.sent[1], Download(ANY, "ana", "f", 0, binary=True, limit=ANY))
        progress.assert_called_once_with(".a", 3, 3)
        renamed.assert_called_once_with(".a", path)

    def test_path_of_a_local_read_is_resolved_without_a_quorum(self):
        self.outcome(self.board.history("Turma/Avisos", local=True))
        self.assertEqual({request.level for request in self.sent}, {LOCAL})
        self.assertGreater(len(self.sent), 1)

    def test_mistakes_name_the_value_and_send_nothing(self):
        for call, error, value in (
            (self.board.set_channel_kind("c", "forum"), ValueError, "'forum'"),
            (self.board.send("bia", b"\xff\x00\x81"), ValueError, "bytes"),
            (self.board.send("bia", "oi", descriptions=7), TypeError, "int"),
            (self.board.publish("c", "oi", at=2e9), TypeError, "publish_later"),
            (self.board.publish_later("c", "oi", at=2e9, anonymous=True), TypeError, "ask_anonymously"),
            (self.board.send("bia", "oi", descriptions=["a", "b"]), ValueError, "2 descriptions"),
        ):
            self.assertIn(value, self.failureResultOf(call, error).getErrorMessage())
        self.assertEqual(self.sent, [])
        for call, name in (
            (self.board.publish("c", "oi", replay=2), "'replay'"),
            (self.board.poll("c", "?", reply=-1), "'reply'"),
        ):
            self.outcome(call)
            (warning,) = self.flushWarnings()
            self.assertIn(name, warning["message"])

    def test_time_that_summer_time_skips_is_refused(self):
        skipped = datetime(2027, 3, 28, 1, 30, tzinfo=ZoneInfo("Europe/Lisbon"))
        refusal = self.failureResultOf(self.board.publish_later("c", "oi", at=skipped), Refused).value.refusal
        self.assertEqual((refusal.reason, self.sent), (Reason.TIME_IS_SKIPPED, []))

    def test_class_list_is_sent_only_if_it_has_text_and_fits(self):
        self.patch(directory, "CLASS_LIST_BYTES_MAX", 4)
        for text, outcome, requests in ((" \n", [], 0), ("éé", [], 1), ("éé!", Code.INVALID_FIELD, 0)):
            self.assertEqual(
                (self.outcome(self.board.read_class_list(text)), len(self.sent)), (outcome, requests)
            )


class AnswerTests(RequestCase):
    def test_fallbacks_hide_no_other_refusal(self):
        board, full, noted = self.board, refused(Code.FULL), replies.Noted()
        no_channel, no_user = refused(Code.NO_SUCH_CHANNEL), refused(Code.NO_SUCH_USER)
        for call, answers, outcome in (
            (board.has_password(), [full], Code.FULL),
            (board.find_people("bi"), [full], Code.FULL),
            (board.group("bia", "caio"), [full], Code.FULL),
            (board.group("bia"), [refused(Code.FULL, "membros", Reason.GROUP_SIZE)], Code.FULL),
            (board.group("bia", "caio"), [refused(Code.FULL, "membros")], Code.NO_SUCH_USER),
            (board.set_roles("s", {"bia": "member"}), [], Code.NO_SUCH_USER),
            (board.space_channels("s"), [MagicMock(spaces=())], Code.NO_SUCH_CHANNEL),
            (board.set_channel_kind("c", "chat"), [noted, full], Code.FULL),
            (board.delete("c", 1), [no_channel, full], Code.FULL),
            (board.delete("c", 1), [no_channel, no_user], Code.NO_SUCH_CHANNEL),
            (board.find_post("c", 1), [no_channel, full], Code.FULL),
            (board.find_post("c", 1), [no_channel, no_user], Code.NO_SUCH_CHANNEL),
            (board.edit("c", 1, "oi"), [refused(Code.FORBIDDEN), noted], None),
            (board.edit("c", 1, "oi"), [refused(Code.OVERLOADED)], Code.OVERLOADED),
        ):
            self.assertEqual((self.outcome(call, *answers), self.answers), (outcome, []), self.sent)

    def test_deletion_that_outlasts_its_request_is_awaited(self):
        timed_out, gone = refused(Code.TIMED_OUT), refused(Code.NO_SUCH_CHANNEL)
        deleting = refused(Code.NO_SUCH_CHANNEL, reason=Reason.BEING_DELETED)
        for answers, outcome in (
            ([timed_out, deleting, gone], None),
            ([NoAnswer(write=True), gone], None),
            ([timed_out, replies.Noted()], Code.TIMED_OUT),
            ([timed_out, NoAnswer(write=False)], Code.TIMED_OUT),
            ([timed_out, refused(Code.FORBIDDEN)], Code.TIMED_OUT),
        ):
            for call in (self.board.delete_trashed("c"), self.board.set("removido", True, channel="c")):
                self.assertEqual(self.outcome(call, *answers), outcome)
                probe = basics.History(LINEARIZABLE, PageQuery(StreamKind.CHANNEL, "c", None, None, None, 1))
                self.assertEqual(self.sent[1:], [probe] * (len(answers) - 1))
        self.link.sleep.assert_called_with(deletions.POLL_SECONDS)
        self.assertEqual(self.outcome(self.board.trash_channel("c"), timed_out, gone), Code.TIMED_OUT)


class FollowTests(RequestCase):
    def follow(self, *channels, **options):
        """Return the posts that a loop gets, and a Deferred for its end."""
        posts = []

        async def loop():
            async for post in self.board.follow(*channels, **options):
                posts.append(post)  # noqa: PERF401 - one at a time

        return posts, Deferred.fromCoroutine(loop())

    def test_outage_and_restore_are_warnings_but_a_final_refusal_ends_the_loop(self):
        stream, self.link.is_closed = Stream(StreamKind.CHANNEL, "geral"), False
        posts, ended = self.follow("geral", since=7, last=3)
        self.link.follow.assert_called_once_with(stream, since=7, last=3)
        with self.assertLogs("bulletin.client") as logs:
            for event in (
                Failed(stream, Refusal(Code.NO_LEADER)),
                WasReset(stream, 7, 5),
                Delivered(stream, "post"),
            ):
                self.board.heard(event)
        self.assertEqual(posts, ["post"])
        self.assertRegex("\n".join(logs.output), "'geral'.*\n.*7.*'geral'.*5")
        self.board.heard(Failed(stream, Refusal(Code.FORBIDDEN)))
        self.assertEqual(self.failureResultOf(ended, Refused).value.name, "geral")
        self.link.unfollow.assert_called_once_with(stream)

    def test_loop_ends_once_later_loops_have_taken_all_its_channels(self):
        posts, ended = self.follow("a", "b")
        with self.assertLogs("bulletin.client"):
            taken, _ = self.follow("a")
            for name in "ab":
                self.board.heard(Delivered(Stream(StreamKind.CHANNEL, name), name))
            self.assertNoResult(ended)
            self.follow("b")
        self.assertEqual((posts, taken, self.successResultOf(ended)), (["b"], ["a"], None))
