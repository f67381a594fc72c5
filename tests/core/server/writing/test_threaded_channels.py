"""Tests of threaded channels, and of following, resolving and reading threads."""

from bulletin.core.board.commands import NO_FINDINGS
from bulletin.core.board.handlers import threads
from bulletin.core.server.writing import post_inspection
from bulletin.storage.indexes import thread_index
from tests.core.server.case import AWKWARD_CHANNEL
from tests.core.server.push.push_case import PushCase
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.equipment.simulation.store import SimulatedStore
from tests.support.board_size import on_three_servers
from tests.support.old_boards import converted


class ThreadCase(SetUpBoardTestCase):
    channel = "geral"

    def setUp(self):
        super().setUp()
        self.dora = {"user": "dora", "token": self.token("dora")}

    def threads(self, **fields):
        return self.done("threads", **self.bia, channel="geral", **fields)

    def unread(self, who):
        return [(one["unread"], one["mentions"]) for one in self.done("unread", **who)["channels"]]

    def read(self, who, root, seq, **fields):
        self.done("mark_thread", **who, channel=self.channel, thread=root, seq=seq, **fields)

    def settings(self, who, **fields):
        return self.done("settings", **who, **fields)["settings"]

    def restart(self):
        for server in self.cluster.alive:
            server.kill()
        self.cluster.form()


class KindTests(ThreadCase):
    def kinds(self):
        shown = self.settings(self.bia)
        return shown["anuncios"], shown["fios"]

    def test_channel_has_one_kind(self):
        self.change(self.ana, "anuncios", True, channel="geral")
        self.change(self.ana, "fios", None, channel="geral")
        self.assertEqual(self.kinds(), (["geral"], []))
        self.change(self.ana, "fios", True, channel="geral")
        self.assertEqual(self.kinds(), ([], ["geral"]))
        self.change(self.ana, "anuncios", True, channel="geral")
        self.done("channel", **self.bia, channel="duvidas", threads=True)
        self.assertEqual(self.kinds(), (["geral"], ["duvidas"]))
        self.refused(
            "campo_invalido", "channel", **self.ana, channel="ambos", threads=True, announcements=True
        )

    def test_owner_lets_everybody_mention_everyone(self):
        self.say(self.bia, "@all antes")
        self.change(self.ana, "mencao_todos", True, channel="geral")
        self.say(self.bia, "@all depois")
        self.assertEqual(self.listed("mentions", self.dora), ["@all depois"])


class ListTests(ThreadCase):
    def test_list_summarizes_direct_and_indirect_replies(self):
        first, second = self.say(self.bia, "primeira"), self.say(self.dora, "segunda")
        answer = self.say(self.caio, "resposta", reply=first)
        last = self.say(self.ana, "réplica", reply=answer)
        self.say(self.bia, "eu também", reply=second)
        self.done("delete", **self.ana, channel="geral", seq=self.say(self.ana, "engano", reply=second))
        page = self.threads()
        self.assertEqual([post["message"] for post in page["messages"]], ["segunda", "primeira"])
        self.assertEqual(
            [
                (one["seq"], one["replies"], one["last"], one["participants"], one["answered"])
                for one in page["threads"]
            ],
            [(second, 1, last + 1, ["bia"], False), (first, 2, last, ["caio", "ana"], True)],
        )
        self.assertEqual([post.get("thread") for post in self.page()[:4]], [None, None, first, first])

    def test_moderator_answers_only_with_a_login(self):
        root = self.say(self.bia, "?")
        self.say(self.caio, "sem senha", reply=root)
        caio = {"user": "caio", "token": self.token("caio")}
        self.change(self.ana, "papel", "moderador", channel="geral", which="caio")
        self.assertFalse(self.threads()["threads"][0]["answered"])
        self.say(caio, "com senha", reply=root)
        self.assertTrue(self.threads()["threads"][0]["answered"])

    @on_three_servers
    def test_pages_of_open_threads_skip_resolved_and_deleted_ones(self):
        roots = [self.say(self.bia, f"pergunta {number}") for number in range(6)]
        reply = self.say(self.dora, "resposta", reply=roots[4])
        self.say(self.dora, "fica", reply=roots[3])
        self.refused("sem_permissao", "resolve", **self.dora, channel="geral", seq=reply)
        self.assertEqual(self.done("resolve", **self.bia, channel="geral", seq=reply)["seq"], roots[4])
        for seq in roots[:2]:
            self.done("resolve", **self.ana, channel="geral", seq=seq)
        self.done("resolve", **self.bia, channel="geral", seq=roots[0], remove=True)
        for seq in roots[2:4]:
            self.done("delete", **self.bia, channel="geral", seq=seq)
        self.restart()
        page = self.threads(open=True, limit=1)
        rest = self.threads(open=True, before=page["messages"][-1]["seq"])
        self.assertEqual(
            [(one["more"], [post["seq"] for post in one["messages"]]) for one in (page, rest)],
            [(True, [6]), (False, [1])],
        )
        listed = [(post["seq"], post.get("resolved")) for post in self.threads()["messages"]]
        self.assertEqual(listed, [(6, None), (5, True), (4, None), (2, True), (1, None)])

    @on_three_servers
    def test_reopened_thread_returns_to_the_open_ones(self):
        roots = [self.say(self.bia, "pergunta") for _ in range(2)]
        for remove in (False, True, False):
            self.done("resolve", **self.bia, channel="geral", seq=roots[1], remove=remove)
            for _ in range(3):  # each server has a cache
                listed = [post["seq"] for post in self.threads(open=True)["messages"]]
                self.assertCountEqual(listed, roots if remove else roots[:1])

    def test_deleted_threads_are_skipped_without_reading_them(self):
        self.say(self.dora, "pergunta")
        for _ in range(20):
            self.say(self.bia, "spam")
        self.done("delete_recent", **self.ana, which="bia")
        summarized, summarize = [], thread_index.summarize
        self.patch(thread_index, "summarize", lambda *args: summarized.append(args) or summarize(*args))
        self.assertEqual(([one["seq"] for one in self.threads()["threads"]], len(summarized)), ([1], 1))

    @on_three_servers
    def test_query_is_not_repeated_because_of_what_others_change_meanwhile(self):
        roots = [self.say(self.bia, "pergunta") for _ in range(2)]
        held, search = [], SimulatedStore.search
        self.patch(SimulatedStore, "search", lambda store, query, done: held.append((store, query, done)))
        for query, change in (
            (("threads", {"channel": "geral", "open": True}), ("resolve", {"seq": roots[0]})),
            (("unread", {}), ("publish", {"message": "oi", "reply": roots[1]})),
            (("search", {"text": "pergunta"}), ("set", {"setting": "privado", "value": True})),
        ):
            call = self.cluster.send(query[0], **self.bia, **query[1])
            self.cluster.until(lambda: held)
            self.done(change[0], **self.ana, channel="geral", **change[1])
            self.cluster.run(0.4)
            search(*held.pop())
            self.cluster.run(0.05)
            self.assertEqual((call.answered_at is not None, held), (True, []))
        self.assertEqual(call.data["messages"], [])


class UnstoredThreadTests(ThreadCase):
    """Tests of replies that don't store their thread, as imported and old ones."""

    def chain(self, parent, *replies):
        async def no_findings(*_):
            return NO_FINDINGS

        patch = self.patch(post_inspection, "_find_thread", no_findings)
        for who, message in replies:
            parent = self.say(who, message, reply=parent)
        patch.restore()
        return parent

    def test_new_reply_finds_its_thread(self):
        root = self.say(self.bia, "antiga")
        self.say(self.ana, "nova", reply=self.chain(root, (self.caio, "primeira"), (self.dora, "segunda")))
        self.assertEqual([post.get("thread") for post in self.page()], [None, None, None, root])
        self.assertEqual(self.listed("mentions", self.bia), ["nova", "primeira"])

    def test_long_chain_costs_no_round_trip_for_each_post(self):
        last = self.chain(self.say(self.bia, "antiga"), *[(self.dora, "resposta")] * 20)
        log, barriers = type(self.cluster.leader.replica.log), []
        self.patch(log, "barrier", lambda *args, ask=log.barrier: barriers.append(args) or ask(*args))
        self.say(self.ana, "nova", reply=last)
        self.assertEqual((self.page()[-1]["thread"], len(barriers) <= 2), (1, True))

    def test_mentions_agree_with_the_unread_count(self):
        root = self.say(self.bia, "pergunta")
        self.chain(self.say(self.dora, "um", reply=root), (self.ana, "dois"))
        self.assertEqual(
            (self.listed("mentions", self.bia), self.unread(self.bia)), (["dois", "um"], [(3, [2, 3])])
        )

    def test_reply_is_not_mistaken_for_a_first_post_that_is_out_of_reach(self):
        self.patch(post_inspection, "ANCESTORS_MAX", 2)
        last = self.chain(self.say(self.bia, "antiga"), *[(self.dora, "resposta")] * 4)
        for service in ("resolve", "follow"):
            self.refused("mensagem_inexistente", service, **self.dora, channel="geral", seq=last)


class FollowTests(ThreadCase):
    @on_three_servers
    def test_everybody_who_wrote_hears_of_later_replies_until_they_stop(self):
        root = self.say(self.bia, "pergunta")
        first = self.say(self.caio, "um", reply=root)
        second = self.say(self.dora, "dois", reply=first)
        self.say(self.ana, "três", reply=second)
        heard = [self.listed("mentions", who) for who in (self.bia, self.caio, self.dora, self.ana)]
        self.assertEqual(heard, [["três", "dois", "um"], ["três", "dois"], ["três"], []])
        self.assertEqual(
            self.done("follow", **self.bia, channel="geral", seq=second, remove=True)["seq"], root
        )
        self.say(self.ana, "quatro", reply=root)
        mention = self.say(self.ana, "@bia cinco", reply=root)
        self.restart()
        self.assertEqual(self.listed("mentions", self.bia), ["@bia cinco"])
        self.assertEqual(self.unread(self.bia), [(6, [mention])])
        self.assertEqual(self.unread(self.dora), [(6, [4, 5, 6])])
        self.say(self.bia, "voltei", reply=root)
        self.say(self.dora, "seis", reply=second)
        self.assertEqual(self.listed("mentions", self.bia)[0], "seis")

    def test_reader_follows_without_writing_and_only_while_they_may_read(self):
        self.private_channel("sala", "bia", "dora")
        root = self.say(self.dora, "pergunta", "sala")
        self.done("follow", **self.bia, channel="sala", seq=root)
        self.change(self.dora, "papel", None, channel="sala", which="dora")
        self.say(self.ana, "resposta", "sala", reply=root)
        self.assertEqual(
            (self.listed("mentions", self.bia), self.settings(self.dora)["seguindo"]), (["resposta"], {})
        )
        self.change(self.ana, "papel", None, channel="sala", which="bia")
        self.assertEqual((self.listed("mentions", self.bia), self.unread(self.bia)), ([], []))

    @on_three_servers
    def test_index_of_followers_matches_their_settings(self):
        root = self.say(self.bia, "pergunta")
        key, users = f"geral {root}", {"ana", "bia", "dora"}

        def followers():
            settings = self.cluster.leader.replica.board.settings
            stored = {user: threads.thread_value(settings, "seguindo", user, key) for user in users}
            indexed = threads.thread_followers(settings, key, users)
            self.assertEqual(indexed, {user: seq for user, seq in stored.items() if seq is not None})
            return indexed

        self.say(self.dora, "resposta", reply=root)
        before = followers()
        self.done("follow", **self.bia, channel="geral", seq=root, remove=True)
        self.assertEqual((before, followers()), ({"bia": root, "dora": root}, {"bia": 0, "dora": root}))
        self.cluster.run(2)
        self.restart()
        self.assertEqual(followers(), {"bia": 0, "dora": root})
        while self.administer("erase_user", which="dora").get("more"):
            pass
        self.assertEqual(followers(), {"bia": 0})

    def test_events_announce_the_thread_before_its_reply(self):
        root = self.say(self.bia, "pergunta")
        cursor = self.done("changes", **self.bia)["cursor"]
        self.say(self.dora, "resposta", reply=root)
        self.done("resolve", **self.bia, channel="geral", seq=root)
        deliveries = self.done("changes", **self.bia, cursor=cursor)["deliveries"]
        thread, post, edit = (event for delivery in deliveries for event in delivery["events"])
        self.assertEqual(
            thread, {"event": "thread", "channel": "geral", "seq": root, "following": root, "read": None}
        )
        self.assertEqual((post["post"]["thread"], edit["post"]["resolved"]), (root, True))

    def test_events_of_a_deleted_reply_and_of_a_reopened_thread_have_the_summary(self):
        self.change(self.ana, "fios", True, channel="geral")
        roots = [self.say(self.bia, "pergunta") for _ in range(2)]
        replies = [self.say(who, "resposta", reply=root) for root in roots for who in (self.ana, self.dora)]
        self.done("resolve", **self.bia, channel="geral", seq=roots[1])
        cursor = self.done("changes", **self.bia)["cursor"]
        self.done("resolve", **self.bia, channel="geral", seq=roots[1], remove=True)
        self.done("delete", **self.ana, channel="geral", seq=replies[0])
        deliveries = self.done("changes", **self.bia, cursor=cursor)["deliveries"]
        summaries = [event["summary"] for delivery in deliveries for event in delivery["events"]]
        self.assertEqual(summaries, self.threads()["threads"])
        self.assertEqual([summary["participants"] for summary in summaries], [["ana", "dora"], ["dora"]])

    @on_three_servers
    def test_event_lacks_only_its_summary_while_the_search_threads_are_blocked(self):
        self.change(self.ana, "fios", True, channel="geral")
        reply = self.say(self.ana, "resposta", reply=self.say(self.bia, "pergunta"))
        cursor = self.done("changes", **self.bia)["cursor"]
        self.done("delete", **self.ana, channel="geral", seq=reply)
        self.patch(SimulatedStore, "search", lambda *_: None)
        for _ in range(6):
            self.cluster.send("search", text="x")
        self.cluster.run(6)
        deliveries = self.done("changes", **self.bia, cursor=cursor)["deliveries"]
        self.assertEqual(["summary" in event for one in deliveries for event in one["events"]], [False])


class PositionTests(ThreadCase):
    channel = AWKWARD_CHANNEL

    def say(self, who, message, **fields):
        return super().say(who, message, self.channel, **fields)

    def setUp(self):
        super().setUp()
        self.change(self.ana, "fios", True, channel=self.channel)

    def test_position_in_the_list_stays_when_the_channel_becomes_a_discussion(self):
        reply = self.say(self.ana, "resposta", reply=self.say(self.dora, "pergunta"))
        self.read(self.bia, 0, reply)
        self.assertEqual(self.unread(self.bia), [])
        self.change(self.ana, "fios", None, channel=self.channel)
        self.assertEqual(self.unread(self.bia), [])

    def test_reading_the_list_leaves_the_mentions_unread(self):
        root = self.say(self.dora, "@bia pergunta")
        replies = [
            self.say(self.dora, "@bia detalhe", reply=root),
            self.say(self.ana, "@bia outro", reply=root),
        ]
        self.read(self.bia, 0, replies[1])
        self.assertEqual(self.unread(self.bia), [(3, [root, *replies])])
        self.read(self.bia, root, replies[0])
        self.read(self.bia, root, root, only_higher=True)
        self.assertEqual(self.unread(self.bia), [(1, replies[1:])])
        self.read(self.bia, root, 1000)
        self.assertEqual(
            (self.unread(self.bia), self.settings(self.bia)["lido_fios"]),
            ([], {f"{self.channel} 0": 3, f"{self.channel} 1": 3}),
        )

    def test_positions_and_followed_threads_are_bounded_and_nothing_becomes_unread(self):
        self.patch(threads, "THREADS_PER_USER_MAX", 3)
        for _ in range(5):
            root = self.say(self.bia, "pergunta")
            self.read(self.bia, root, self.say(self.dora, "resposta", reply=root))
        shown = self.settings(self.bia)
        self.assertEqual(
            [sorted(shown[name]) for name in ("seguindo", "lido_fios")],
            [[f"{self.channel} 5", f"{self.channel} 7", f"{self.channel} 9"]] * 2,
        )
        self.assertEqual((shown["lido"], self.unread(self.bia)), ({self.channel: 4}, [(6, [])]))

    def read_new_mentions(self, count):
        for _ in range(count):
            root = self.say(self.dora, "@bia pergunta")
            self.read(self.bia, root, root)

    def test_unopened_mention_postpones_evictions_until_it_is_read(self):
        self.patch(threads, "THREADS_PER_USER_MAX", 3)
        unopened = self.say(self.dora, "@bia obrigada")
        self.read_new_mentions(5)
        self.assertEqual(self.unread(self.bia)[0][1], [unopened])
        self.read(self.bia, unopened, unopened)
        for _ in range(4):
            self.assertEqual(self.unread(self.bia)[0][1], [])
            self.read_new_mentions(1)
        self.assertEqual(len(self.settings(self.bia)["lido_fios"]), 3)

    def test_eviction_passes_no_unread_announcement(self):
        self.patch(threads, "THREADS_PER_USER_MAX", 2)
        self.done("channel", **self.ana, channel="avisos", announcements=True)
        for text in ("lido", "pulado", "lido"):
            seq = self.done("publish", **self.ana, channel="avisos", message=text)["seq"]
            if text == "lido":
                self.done("mark_thread", **self.bia, channel="avisos", thread=seq, seq=seq)
        self.read_new_mentions(5)
        self.assertEqual(self.settings(self.bia)["lido"]["avisos"], 1)

    def test_eviction_that_cannot_wait_stops_before_an_unread_mention(self):
        self.patch(threads, "THREADS_PER_USER_MAX", 2)
        self.read_new_mentions(1)
        unopened = self.say(self.dora, "@bia obrigada")
        self.read_new_mentions(5)
        shown = self.settings(self.bia)
        self.assertEqual((shown["lido"], len(shown["lido_fios"])), ({self.channel: unopened - 1}, 4))
        self.assertEqual(self.unread(self.bia)[0][1], [unopened, unopened + 1])


class TeamTests(ThreadCase):
    def permissions(self, channel):
        shown = self.settings(self.bia, channel=channel)
        return shown["pode_fixar"], shown["pode_todos"]

    def test_members_pin_and_call_everybody_in_public_discussions_once_the_board_allows_it(self):
        self.private_channel("chefia", "bia")
        self.done("channel", **self.ana, channel="avisos", announcements=True)
        self.change(self.ana, "finalidade", "equipe")
        self.assertEqual(self.permissions("geral"), (False, False))
        self.change(self.ana, "fixar_e_chamar", True)
        self.done("pin", **self.bia, channel="geral", seq=self.say(self.bia, "@here almoço"))
        self.assertEqual(self.listed("mentions", self.dora), ["@here almoço"])
        for channel in ("chefia", "avisos"):
            self.assertEqual(self.permissions(channel), (False, False))
            seq = self.say(self.ana, "oi", channel)
            self.refused("sem_permissao", "pin", **self.bia, channel=channel, seq=seq)

    def test_mentions_by_name_are_told_apart_only_on_request(self):
        root = self.say(self.bia, "pergunta")
        to_all = self.say(self.ana, "@all oi", reply=root)
        self.say(self.ana, "sem nome", reply=root)
        inserted = self.say(self.ana, "@bia resposta a @bianca", reply=root)
        named = [
            self.say(self.ana, "@bia\N{NO-BREAK SPACE}escrita", reply=root),
            self.say(self.ana, "@bia veja, @Bia", reply=root),
            self.say(self.dora, "@bia veja", reply=inserted),
            self.say(self.ana, "@all e @bia"),
        ]
        (plain,) = self.done("unread", **self.bia, final=True)["conversations"]
        (asked,) = self.done("unread", **self.bia, final=True, named=True)["conversations"]
        self.assertEqual((len(plain["mentions"]), "named" in plain), (7, False))
        self.assertEqual(asked, plain | {"named": named, "to_all": [to_all, named[-1]]})

    def test_a_teams_unread_replies_are_told_apart_only_on_request(self):
        root = self.say(self.ana, "pergunta")
        first, second = (self.say(self.ana, text, reply=root) for text in ("um", "dois"))
        self.say(self.dora, "outra pergunta")
        last = self.say(self.dora, "três", reply=root)
        (before,) = self.done("unread", **self.bia, final=True, replies=True)["conversations"]
        self.change(self.ana, "finalidade", "equipe")
        (plain,) = self.done("unread", **self.bia, final=True)["conversations"]
        (asked,) = self.done("unread", **self.bia, final=True, replies=True)["conversations"]
        self.assertEqual((plain, plain["count"]), (before, 5))
        self.assertEqual(asked, plain | {"replies": [first, second, last, last]})


class TeamChannelTests(ThreadCase):
    def setUp(self):
        super().setUp()
        self.change(self.ana, "finalidade", "equipe")
        self.own, other = self.say(self.bia, "minha"), self.say(self.ana, "outra")
        self.followed = self.say(self.ana, "para ela", reply=self.own)
        self.passed = self.say(self.dora, "alheia", reply=other)
        self.say(self.ana, "nova")

    def state(self):
        (state,) = self.done("unread", **self.bia, final=True)["conversations"]
        return state

    def test_the_list_position_covers_all_but_the_posts_for_the_user(self):
        self.assertEqual((self.state()["count"], self.unread(self.bia)), (4, [(5, [self.followed])]))
        self.read(self.bia, 0, self.passed)
        self.assertEqual((self.state()["count"], self.unread(self.bia)), (2, [(2, [self.followed])]))
        self.read(self.bia, self.own, self.followed)
        self.assertEqual((self.state()["count"], self.unread(self.bia)), (1, [(1, [])]))

    def test_a_mark_counts_once_and_remembers_its_reply(self):
        self.change(self.bia, "lido", 5, which="geral")
        self.done("mark_thread_unread", **self.bia, channel="geral", seq=self.passed)
        state = self.state()
        self.assertEqual((state["count"], state["marked"], state["marked_posts"]), (1, [2], [self.passed]))

    def test_other_boards_ignore_marks_but_not_the_list_position(self):
        self.change(self.ana, "finalidade", "escola")
        self.read(self.bia, 0, self.passed)
        self.done("mark_thread_unread", **self.bia, channel="geral", seq=self.own)
        self.assertEqual((self.state()["count"], self.state().get("marked")), (2, None))

    def test_a_mark_of_an_old_level_remembers_only_its_thread(self):
        self.change(self.bia, "lido", 5, which="geral")
        self.done("mark_thread_unread", **self.bia, channel="geral", seq=self.passed)
        self.cluster = converted(self.cluster, 24)
        self.assertEqual((self.state()["marked"], self.state().get("marked_posts")), ([2], None))


class PushTests(PushCase):
    def test_a_teams_list_position_stops_the_pushes_of_all_but_followed_replies(self):
        self.administer("set", setting="finalidade", value="equipe")
        self.done("set", **self.ana, setting="avisos", which="geral", value="tudo")
        own = self.post("minha", **self.ana)
        self.post("para ela", reply=own)
        last = self.post("alheia", reply=self.post("outra"))
        self.done("mark_thread", **self.ana, channel="geral", thread=0, seq=last)
        self.assertEqual(self.bodies(), ["para ela"])

    def test_list_stops_the_push_of_a_first_post_unless_that_mentions_the_user(self):
        self.done("channel", **self.ana, channel="duvidas", threads=True)
        self.done("set", **self.ana, setting="avisos", which="duvidas", value="tudo")
        self.post("@ana oi", channel="duvidas")
        for is_threaded in (True, False):
            self.done("set", **self.ana, channel="duvidas", setting="fios", value=is_threaded)
            seq = self.post("outra", channel="duvidas")
            self.done("mark_thread", **self.ana, channel="duvidas", thread=0, seq=seq)
            self.assertEqual(self.bodies(), ["@ana oi"])

    def test_reply_is_pushed_to_followers_who_have_not_read_it_in_its_thread(self):
        root = self.post("pergunta")
        self.post("palpite", reply=root, **self.ana)
        last = self.post("primeira", reply=root)
        self.done("mark_thread", **self.ana, channel="geral", thread=0, seq=last)
        self.assertEqual(self.bodies(), ["primeira"])
        self.done("mark_thread", **self.ana, channel="geral", thread=root, seq=self.post("lida", reply=root))
        self.assertEqual(self.bodies(), ["primeira"])
        self.done("follow", **self.ana, channel="geral", seq=root, remove=True)
        self.done("set", **self.ana, setting="avisos", which="geral", value="tudo")
        self.post("direta", reply=root + 1)
        self.assertEqual(self.bodies(), ["primeira"])
