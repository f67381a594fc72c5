"""A runaway script: what it costs, how it is slowed down, and what is left after the cleanup."""

from functools import partial

import msgpack

from bulletin.core.board.handlers import bulk_deletion
from bulletin.core.board.reading import seq_ranges
from bulletin.core.limits import MIB
from bulletin.core.server.admission import rate_limit
from bulletin.storage.sql import author_scans
from tests.core.server.auth.bot_case import BotCase, key
from tests.core.server.case import AWKWARD_CHANNEL, CatchUpCase
from tests.support.board_size import on_three_servers

LONG = "enchente " * 100


@on_three_servers
class ClaimTests(BotCase):
    def delay(self, server, method, seconds):
        original = getattr(server.store, method)
        self.patch(server.store, method, lambda *arguments: self.cluster.after(seconds, original, *arguments))

    def test_slow_search_is_dispatched_once_in_either_key_order(self):
        for server in self.cluster.servers:
            self.delay(server, "search", 1.8)
        counters, fields = self.cluster.dispatcher.counters, {"service": "search", "data": {"text": "a"}}
        for body in (fields, dict(reversed(fields.items()))):
            before = counters.handed_out
            call = self.cluster.send_body(msgpack.packb(body))
            self.cluster.run(3)
            self.assertEqual((call.data["status"], counters.handed_out - before), ("sucesso", 1))

    def test_slow_class_lists_do_not_hold_up_searches(self):
        for server in self.cluster.servers:
            self.delay(server, "search", 1000)
        for _ in range(9):
            self.cluster.send("read_class_list", **self.bia, text="ana")
        self.cluster.run(0.7)
        for server in self.cluster.servers:
            self.patch(server.store, "search", partial(type(server.store).search, server.store))
        call = self.cluster.send("search", **self.caio, text="a")
        self.cluster.run(0.3)
        self.assertEqual(call.data["status"], "sucesso")

    def test_read_leaves_a_server_whose_disk_hangs(self):
        self.delay(self.cluster.servers[0], "page", 1000)
        calls = [self.cluster.send("history", channel="geral") for _ in self.cluster.servers]
        self.cluster.run(1.3)
        self.assertEqual([call.data["status"] for call in calls], ["sucesso"] * 3)


@on_three_servers
class RefusedTextTests(BotCase):
    log_of = CatchUpCase.log_of

    def copies(self):
        self.cluster.run(0.5)
        return [self.log_of(server).count(LONG.encode()) for server in self.cluster.servers]

    def test_refused_and_repeated_texts_stay_out_of_the_logs_and_retries_get_the_same_answer(self):
        post = {"channel": "geral", "message": LONG}
        seq = self.done("publish", **self.bia, **post, id="antes")["seq"]
        self.change(self.ana, "silenciado", 60, which="bia")
        self.assertEqual(self.done("publish", **self.bia, **post, id="antes")["seq"], seq)
        self.refused("silenciado", "publish", **self.bia, **post, id="depois")
        self.refused("silenciado", "message", **self.robo, dst="ana", message=LONG)
        self.refused("nao_autorizado", "publish", user="ana", **post)
        self.refused("nao_autorizado", "hook", user="ci", token="bib_falsa", **post)
        self.refused("sem_permissao", "edit", **self.caio, **post, seq=seq)
        self.refused("canal_inexistente", "publish", **self.caio, channel="nenhum", message=LONG)
        self.refused("mensagem_inexistente", "publish", **self.caio, **post, reply=99)
        self.change(self.ana, "silenciado", None, which="bia")
        self.refused("silenciado", "publish", **self.bia, **post, id="depois")
        self.assertEqual(self.copies(), [1, 1, 1])

    def test_post_that_is_permitted_just_in_time_gets_its_whole_text(self):
        for server in self.cluster.servers:
            if not server.is_leader:
                self.cluster.cut.add(frozenset((server.name, "broker")))
        self.cluster.run(1.5)
        self.cluster.send("channel", channel="novo")
        self.say(self.bia, LONG, "novo")
        self.assertEqual((self.texts(channel="novo"), self.cluster.dispatcher.counters.later), ([LONG], 1))


class CleanupTests(BotCase):
    def clean_up(self, **fields):
        count = 0
        while (batch := self.done("delete_recent", **self.ana, which="bia", **fields)).get("more"):
            count += batch["deleted"]
        return count

    def test_reactions_of_the_last_day_go_and_older_ones_stay(self):
        for name, value in (("RECENT_SECONDS", 4), ("REACTION_TIME_SECONDS", 1), ("BATCH_SETTINGS", 1)):
            self.patch(bulk_deletion, name, value)
        post = {"channel": "geral", "seq": self.say(self.ana, "oi")}
        self.done("react", **self.bia, **post, emoji="👍")
        self.cluster.run(5)
        for who in (self.robo, self.bia, self.caio):
            self.done("react", **who, **post, emoji="🎉")
        self.assertEqual(self.clean_up(), 0)
        self.assertEqual(self.page()[0]["reacoes"], {"👍": ["bia"], "🎉": ["caio"]})

    def test_lists_and_counts_skip_the_flood_and_old_clients_keep_their_tombstones(self):
        for text in ("um", "dois", "três"):
            self.say(self.caio, text, reply=text != "um" and 1)
            for _ in range(80):
                self.say(self.robo, "spam", reply=1)
        self.clean_up()
        skip = {"channel": "geral", "skip_bulk_deleted": True}
        for page, seqs in (
            ({}, [1, 82, 163, 243]),
            ({"limit": 1}, [163, 243]),
            ({"since": 5, "limit": 1}, [82]),
            ({"before": 100}, [1, 82, 99]),
        ):
            self.assertEqual([post["seq"] for post in self.page(**skip, **page)], seqs)
        self.assertEqual(self.listed("thread", self.ana, **skip, seq=1), ["um", "dois", "três"])
        self.assertEqual([post["seq"] for post in self.page(limit=500)], list(range(1, 244)))
        self.assertEqual(self.done("unread", **self.ana)["channels"][0]["unread"], 3)
        deletions = [entry for entry in self.audited() if entry[1] == "apagar_recentes"]
        self.assertEqual(deletions, [("ana", "apagar_recentes", "bia", 240)])

    def test_everything_adds_private_messages_and_channels_in_which_nobody_else_wrote(self):
        for channel in ("vazio", "lixo", "usado"):
            self.done("channel", **self.robo, channel=channel)
        self.done("channel", **self.ana, channel="alheio")
        group = self.done("group", **self.robo, members=["ana", "bia"])["channel"]
        for channel in ("lixo", "usado", "alheio", group):
            self.say(self.robo, "spam", channel)
        self.say(self.caio, "oi", "usado")
        self.done("delete_recent", **self.ana, which="caio")
        self.done("delete", **self.ana, channel="lixo", seq=1)
        for _ in range(3):
            self.done("message", **self.robo, dst="ana", message="spam")
        self.done("message", **self.ana, dst="robo", message="pare")
        conversation = self.ana | {"with": "robo", "skip_bulk_deleted": True}
        self.clean_up()
        self.assertEqual(self.texts(**conversation), ["spam"] * 3 + ["pare"])
        self.assertEqual(self.clean_up(everything=True), 4)
        self.assertEqual(
            (self.texts(**conversation), self.texts(**conversation, since=0)), (["pare"], ["pare"])
        )
        self.assertEqual(
            self.done("channels", **self.ana)["channels"], ["geral", AWKWARD_CHANNEL, "usado", "alheio"]
        )
        self.assertEqual(
            self.audited()[-2:],
            [("ana", "apagar_recentes", "bia", 2), ("ana", "apagar_tudo_recente", "bia", 4)],
        )

    def test_floods_that_alternate_become_one_run_and_too_many_runs_still_end(self):
        self.patch(seq_ranges, "RANGES_MAX", 2)
        self.patch(author_scans, "RANGES_MAX", 2)
        for who in (self.bia, self.robo) * 5:
            self.say(who, "spam")
        self.clean_up()
        self.assertEqual(self.done("unread", **self.ana)["channels"], [])
        for who in (self.caio, self.robo) * 5:
            self.say(who, "oi")
        self.clean_up(everything=True)
        self.assertEqual(self.texts(channel="geral").count("oi"), 5)

    def set_disks(self, free, reusable=0):
        for server in self.cluster.servers:
            server.store.reusable_bytes = reusable * MIB
            server.input(server.core.update_disk_space, free * MIB, 0)
        self.cluster.run(3)

    @on_three_servers
    def test_full_disk_gives_no_verdict_on_a_name_without_the_log(self):
        self.done("create_webhook", **self.ana, channel="geral", name="alertas", key="bib_" + "k" * 32)
        self.refused("nome_em_uso", "login", user="alertas")
        self.set_disks(60)
        self.refused("disco_cheio", "login", user="alertas")

    def test_owner_deletes_a_channel_through_the_trash_on_a_full_disk(self):
        self.done("channel", **self.bia, channel="fotos", private=True)
        self.set_disks(60)
        self.done("trash", **self.bia, channel="fotos")
        self.refused("disco_cheio", "delete_trashed", **self.caio, channel="fotos")
        self.done("delete_trashed", **self.bia, channel="fotos")

    @on_three_servers
    def test_staff_clean_up_a_full_disk_and_posting_resumes(self):
        self.change(self.ana, "papel", "moderador", channel="geral", which="bia")
        self.token("dora")
        seq, post = self.say(self.caio, "spam"), {"channel": "geral", "message": "oi"}
        self.set_disks(60)
        self.refused("disco_cheio", "publish", **self.ana, **post)
        self.refused("nao_autorizado", "login", user="ana")
        self.refused("disco_cheio", "login", user="dora", password="segredo")
        self.change({"token": self.token("bia")}, "silenciado", 60, channel="geral", which="caio")
        self.done("delete", **self.bia, channel="geral", seq=seq)
        self.set_disks(20, reusable=500)
        self.refused("disco_cheio", "delete", **self.bia, channel="geral", seq=seq)
        self.done("delete_recent", token=self.token("ana"), which="caio")
        self.set_disks(10)
        self.refused("disco_cheio", "delete_recent", **self.ana, which="caio")
        self.set_disks(60, reusable=100)
        self.done("publish", **self.ana, **post)


@on_three_servers
class RateLimitTests(BotCase):
    def setUp(self):
        super().setUp()
        self.patch(rate_limit, "BURST_SECONDS", 1)

    def flood(self, who, count=60, message="spam"):
        calls = [self.cluster.send("publish", **who, channel="geral", message=message) for _ in range(count)]
        self.cluster.run(0.1)
        return calls

    def refusals(self, calls):
        self.cluster.run(2)
        return [call.data for call in calls if "erro" in call.data]

    def test_only_a_board_with_the_limit_refuses_and_the_owner_keeps_a_turn(self):
        self.assertEqual(self.refusals(self.flood(self.robo)), [])
        self.change(self.ana, "limite_ritmo", True)
        calls = self.flood(self.robo)
        self.say(self.bia, "desculpem")
        refused = self.refusals(calls)
        self.assertApproximates(len(refused), 40, 5)
        self.assertEqual(
            {(each["motivo"], each["definitivo"], each["tente_em"]) for each in refused},
            {("ritmo", True, 1.0)},
        )
        first = self.done("busiest", **self.ana)["accounts"][0]
        self.assertEqual((first["name"], first["writes"]), ("robo", 120))
        self.assertTrue(self.refusals(self.flood(self.robo, 5, "x" * 60_000)))
        self.change(self.ana, "sem_limite", True, which="robo")
        self.assertEqual(self.refusals(self.flood(self.robo)), [])

    def test_class_list_is_charged_by_its_size_but_its_resends_are_not(self):
        self.change(self.ana, "limite_ritmo", True)
        text = "ana" + " " * (rate_limit.UNITS_PER_SECOND * rate_limit.BURST_SECONDS * 1900)  # nearly a burst
        for ids, reasons in (("a" * 10, set()), ("bcdefghijk", {"ritmo"})):
            calls = [self.cluster.send("read_class_list", **self.bia, text=text, id=each) for each in ids]
            self.assertEqual({each["motivo"] for each in self.refusals(calls)}, reasons)

    def test_large_replies_slow_one_reader_down_and_stop_many(self):
        for _ in range(5):
            self.say(self.ana, "x" * 30_000)
        self.patch(rate_limit, "READ_BYTES_PER_UNIT", 1024)
        self.change(self.ana, "limite_ritmo", True)
        for _ in range(9):
            self.done("history", **self.bia, channel="geral")
        for _ in range(2):
            refused = self.refusals(
                [self.cluster.send("history", **self.bia, channel="geral") for _ in range(90)]
            )
        self.assertEqual(len(refused), 90)

    def test_looping_bot_leaves_its_owner_the_whole_limit(self):
        self.change(self.ana, "limite_ritmo", True)
        self.flood(self.robo, 8, "x" * 60_000)
        self.assertEqual(self.refusals(self.flood(self.bia, 8)), [])

    def test_webhook_can_be_exempted_and_nobody_else_gets_that_by_its_name(self):
        def flood():
            post = {"user": "ci", "token": key("ci"), "channel": "geral", "message": "alerta"}
            return self.refusals([self.cluster.send("hook", **post) for _ in range(40)])

        self.change(self.ana, "papel", "dono", channel="geral", which="bia")
        hook = {"channel": "geral", "name": "ci"}
        created = self.done("create_webhook", **self.bia, **hook, key=key("ci"))
        self.change(self.ana, "limite_ritmo", True)
        self.assertTrue(flood())
        self.change(self.ana, "sem_limite", True, which="ci")
        self.assertEqual(flood(), [])
        self.refused("nome_em_uso", "create_webhook", **self.bia, **hook, key=key("outra"))
        self.done("revoke_webhook", **self.bia, channel="geral", webhook=created["webhook"])
        self.assertTrue(self.refusals(self.flood({"token": self.token("ci")})))

    def test_each_webhook_has_its_own_allowance_and_a_forge_has_a_larger_burst(self):
        def refused(token, count, **fields):
            post = {"user": "ci", "token": token, "channel": "geral", "message": "alerta", **fields}
            return self.refusals([self.cluster.send("hook", **post) for _ in range(count)])

        self.patch(rate_limit, "FORGE_BURST_POSTS", 60)
        for each in "one", "two":
            self.done("create_webhook", **self.ana, channel="geral", name="ci", key=key(each))
        self.change(self.ana, "limite_ritmo", True)
        self.assertTrue(refused(key("one"), 60))
        self.assertEqual(refused(key("two"), 8), [])
        self.assertEqual(refused(key("two"), 60, from_forge=True), [])
        self.assertTrue(refused(key("two"), 60, from_forge=True))
        self.assertTrue(refused(self.bia["token"], 60, user="bia", from_forge=True))

    def test_muted_bot_does_not_slow_its_owner_down(self):
        self.change(self.ana, "limite_ritmo", True)
        self.change(self.ana, "silenciado", 60, which="robo")
        self.flood(self.robo, 8, "x" * 60_000)
        self.assertEqual(self.refusals(self.flood(self.bia, 8)), [])

    def test_flood_without_a_login_blocks_nobody_and_is_not_blamed_on_the_name_that_it_claims(self):
        self.change(self.ana, "limite_ritmo", True)
        calls = self.flood({"user": "bia"}, 400)
        self.say(self.caio, "oi")
        self.say({"token": self.token("bia")}, "oi")
        self.assertIn("ritmo", {each.get("motivo") for each in self.refusals(calls)})
        self.assertEqual(self.done("busiest", **self.ana)["accounts"][0]["name"], "")
