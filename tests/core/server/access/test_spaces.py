"""Spaces: their channels, their shared roster, their join links and their archiving."""

from itertools import starmap

from bulletin.core.board.capacity import item_usage
from bulletin.core.board.commands import token_id
from bulletin.core.limits import NAME_BYTES_MAX, SPACE_CHANNELS_MAX, SPACE_LINKS_MAX
from bulletin.core.wire.publications import ChangeNotice, read
from tests.core.server.access.space_case import BOT_KEY, CHANNELS, CHAT, QUESTIONS, SPACE, SpaceTestCase
from tests.core.server.case import PHOTO
from tests.core.server.set_up_case import OTHER_KEY, THIRD_KEY as KEY


class ChannelTests(SpaceTestCase):
    def test_default_channels_are_private_and_share_the_roster(self):
        self.assertEqual(self.created["channels"], CHANNELS)
        shown = list(map(self.shown, CHANNELS))
        self.assertEqual(
            [(each["titulo"], each["anuncios"], each["fios"]) for each in shown],
            [("Avisos", True, False), ("Dúvidas", False, True), ("Conversa", False, False)],
        )
        roster = {"bia": "dono", "caio": "moderador", "dora": "membro"}
        for each in shown:
            self.assertEqual((each["privado"], each["espaco"], each["papel"]), (True, SPACE, roster))
        self.assertEqual(self.done("channels", **self.dora)["spaces"], dict.fromkeys(CHANNELS, SPACE))
        self.assertNotIn("spaces", self.done("channels", **self.eva))

    def test_titles_are_unique_only_within_a_space(self):
        self.done("create_space", **self.bia, space="fis")
        self.change(self.ana, "titulo", "Dúvidas", channel="geral")
        self.restart()
        self.change(self.bia, "removido", True, channel="fis-duvidas")
        self.refused("nome_em_uso", "channel", **self.eva, channel="Dúvidas")
        self.done("channel", **self.eva, channel="Conversa")
        for title in ("Dúvidas", "duvidas"):
            twins = [{"title": "Dúvidas"}, {"title": title}]
            self.refused_for("titulo_em_uso", "create_space", self.bia, space="bio", channels=twins)
            self.refused_for("titulo_em_uso", "add_space_channel", self.bia, space=SPACE, title=title)
            self.refused_for("titulo_em_uso", "set", self.bia, setting="titulo", channel=CHAT, value=title)
            self.refused("sem_permissao", "add_space_channel", **self.eva, space=SPACE, title=title)
        self.refused_for("titulo_em_uso", "set", self.bia, setting="espaco", channel=QUESTIONS)
        self.change(self.bia, "titulo", "duvidas", channel="fis-conversa")
        self.refused_for("titulo_em_uso", "check_move", self.bia, channel="fis-conversa", space=SPACE)

    def test_a_space_cannot_imitate_another(self):
        self.change(self.bia, "titulo_espaco", "Cálculo", channel=CHAT)
        self.assertEqual(self.shown(QUESTIONS)["titulo_espaco"], "Cálculo")
        for name in (SPACE, "Calc", "Cálculo", "calculo", "dora"):
            answer = self.ask("create_space", **self.eva, space=name)
            self.assertIn(answer.get("erro"), ("nome_em_uso", "nome_parecido"), name)
        self.assertEqual(self.readable(self.eva), [])

    def test_generated_names_are_free_valid_and_hide_the_title_and_a_retry_gets_the_same(self):
        self.done("channel", **self.eva, channel="calc-canal")
        for _ in range(2):
            added = self.done("add_space_channel", **self.bia, space=SPACE, title="Lab", id="1")
            self.assertEqual(added["channel"], "calc-canal-2")
        titles = [{"title": title} for title in ("a", "🎉", "🎈", "質問" * 10)]
        first, retry = (
            self.done("create_space", **self.bia, space="é" * 32, channels=titles, id="2")["channels"]
            for _ in range(2)
        )
        self.assertEqual((len(set(first)), retry), (4, first))
        self.assertLessEqual(max(len(name.encode()) for name in first), NAME_BYTES_MAX)

    def test_a_space_beyond_a_limit_leaves_nothing_behind(self):
        for limit, value, reason in (
            ("limite_canais", 6, "canais_demais"),
            ("cota_canais", 5, "cota_canais"),
        ):
            self.change(self.ana, limit, value)
            self.refused_for(reason, "create_space", self.bia, space="fis")
            self.change(self.ana, limit, None)
        self.assertEqual(self.readable(self.bia), CHANNELS)
        channels = [{"title": f"grupo {number}"} for number in range(SPACE_CHANNELS_MAX)]
        self.done("create_space", **self.bia, space="fis", channels=channels)
        self.refused_for("canais_do_espaco", "add_space_channel", self.bia, space="fis", title="mais")

    def test_changes_that_would_split_the_roster_are_refused_with_the_name_of_the_space(self):
        for reason, who, fields in (
            ("papel_do_espaco", self.caio, {"setting": "papel", "which": "eva", "value": "membro"}),
            ("papel_do_espaco", self.dora, {"setting": "papel", "which": "dora"}),
            ("espaco_privado", self.ana, {"setting": "privado"}),
            ("espaco_privado", self.bia, {"setting": "privado", "channel": SPACE}),
            ("espaco_em_uso", self.bia, {"setting": "removido", "value": True, "channel": SPACE}),
            ("espaco_em_uso", self.bia, {"setting": "espaco", "channel": SPACE}),
            ("espaco_inteiro", self.bia, {"setting": "arquivado", "value": True, "channel": SPACE}),
        ):
            answer = self.refused_for(reason, "set", who, **{"channel": CHAT} | fields)
            self.assertEqual(answer["espaco"], SPACE)
            self.assertIn(SPACE, answer["message"])
        self.assertNotIn("espaco", self.ask("set", **self.eva, setting="papel", which="eva", channel=CHAT))

    def test_a_new_space_inherits_nothing_from_a_deleted_namesake(self):
        self.link(self.bia)
        for channel in reversed(CHANNELS):
            self.change(self.bia, "removido", True, channel=channel)
        self.assertEqual(self.done("create_space", **self.eva, space=SPACE)["channels"], CHANNELS)
        self.refused("link_invalido", "join_space", **self.dora, key=KEY)
        self.assertEqual(self.readable(self.dora), [])

    def test_flood_cleanup_keeps_a_roster_that_is_in_use(self):
        self.say(self.dora, "oi", CHAT)
        while self.done("delete_recent", **self.ana, which="bia", everything=True).get("more"):
            pass
        self.assertEqual(self.readable(self.dora), [SPACE, CHAT])

    def test_moving_in_replaces_the_roster_and_moving_out_keeps_it(self):
        self.done("channel", **self.bia, channel="lab", private=True)
        self.change(self.bia, "papel", "dono", channel="lab", which="eva")
        self.refused("sem_permissao", "check_move", **self.eva, channel="lab", space=SPACE)
        self.refused("sem_permissao", "set", **self.eva, setting="espaco", channel="lab", value=SPACE)
        self.refused_for("nao_e_espaco", "set", self.bia, setting="espaco", channel="lab", value=CHAT)
        self.refused_for("so_privados", "set", self.ana, setting="espaco", channel="geral", value=SPACE)
        preview = self.done("check_move", **self.bia, channel="lab", space=SPACE)
        self.assertEqual((preview["gain"], preview["lose"]), (["caio", "dora"], ["eva"]))
        watchers = self.watch(self.dora), self.watch(self.eva)
        self.change(self.bia, "espaco", SPACE, channel="lab")
        self.assertEqual((self.readable(self.dora), self.readable(self.eva)), ([*CHANNELS, "lab"], []))
        for events in watchers:
            self.assertIn({"event": "account"}, events())
        self.change(self.bia, "silenciado", 60, channel=SPACE, which="dora")
        self.change(self.bia, "espaco", None, channel="lab")
        self.roles(self.bia, remove=["dora"])
        self.assertEqual((self.readable(self.dora), self.readable(self.eva)), (["lab"], []))
        self.refused("silenciado", "publish", **self.dora, channel="lab", message="oi")

    def test_moving_in_keeps_the_longer_mute(self):
        self.done("channel", **self.bia, channel="lab", private=True)
        self.change(self.bia, "silenciado", 600, channel=SPACE, which="caio")
        longer = self.shown(SPACE)["silenciado"]["caio"]
        for user in ("caio", "dora", "eva"):
            self.change(self.bia, "silenciado", 60, channel="lab", which=user)
        self.assertEqual(self.done("check_move", **self.bia, channel="lab", space=SPACE)["muted"], ["dora"])
        self.change(self.bia, "espaco", SPACE, channel="lab")
        self.refused("silenciado", "publish", **self.dora, channel="lab", message="oi")
        self.assertEqual(self.shown("lab")["silenciado"]["caio"], longer)

    def test_moving_between_spaces_tells_the_former_members(self):
        self.done("channel", **self.bia, channel="lab", private=True)
        self.change(self.bia, "espaco", "lab", channel="lab")
        events = self.watch(self.dora)
        self.change(self.bia, "espaco", "lab", channel=CHAT)
        self.assertEqual((events(), self.shown(CHAT)["papel"]), ([{"event": "account"}], {"bia": "dono"}))

    def test_end_of_term_is_one_action_that_can_be_undone(self):
        self.link(self.bia)
        self.say(self.dora, "integral", QUESTIONS)
        for channel in (CHAT, SPACE):
            self.change(self.bia, "arquivado", True, channel=channel, whole_space=channel == SPACE)
        self.restart()
        self.assertEqual(self.done("channels", **self.dora)["archived"], CHANNELS)
        self.refused_for("arquivado", "publish", self.dora, channel=QUESTIONS, message="oi")
        self.refused_for("espaco_arquivado", "set", self.bia, setting="arquivado", channel=QUESTIONS)
        self.refused("link_invalido", "join_space", **self.eva, key=KEY)
        self.assertEqual(self.listed("search", self.dora, text="integral"), ["integral"])
        self.change(self.ana, "limite_canais", 2)
        self.refused_for(
            "canais_demais", "set", self.bia, setting="arquivado", channel=SPACE, whole_space=True
        )
        self.change(self.ana, "limite_canais", 3)
        self.change(self.bia, "arquivado", None, channel=SPACE, whole_space=True)
        self.done("join_space", **self.eva, key=KEY)
        self.assertEqual(self.done("channels", **self.eva)["archived"], [CHAT])


class RosterTests(SpaceTestCase):
    def test_removal_holds_for_files_search_bots_and_open_pages(self):
        self.done("add_bot", **self.dora, name="robo", key=BOT_KEY)
        self.roles(self.bia, members=["robo"])
        self.upload(PHOTO, b"x", **self.bia)
        self.post(PHOTO, **self.bia, channel=CHAT)
        self.done("download", **self.dora, file=PHOTO)
        removed, remaining = self.watch(self.dora), self.watch(self.bia)
        self.change(self.caio, "papel", None, channel=SPACE, which="dora")
        self.assertCountEqual([event["channel"] for event in remaining()], CHANNELS)
        self.say(self.bia, "depois", CHAT)
        self.assertEqual(removed(), [{"event": "account"}])
        for who in (self.dora, {"user": "robo", "token": BOT_KEY}):
            self.refused("sem_permissao", "download", **who, file=PHOTO)
            self.assertEqual(self.listed("search", who, text="olhem"), [])

    def test_a_new_bot_gets_no_earlier_updates_from_any_channel(self):
        bot = {"user": "robo", "token": BOT_KEY}
        self.done("add_bot", **self.bia, name="robo", key=BOT_KEY)
        cursor = self.done("updates", **bot)["cursor"]
        self.say(self.dora, "@robo antes", CHAT)
        self.roles(self.bia, members=["robo"])
        self.say(self.dora, "@robo depois", CHAT)
        updates = str(self.done("updates", **bot, cursor=cursor))
        self.assertEqual(("@robo antes" in updates, "@robo depois" in updates), (False, True))

    def test_woken_member_hears_of_every_channel(self):
        cursor = self.done("changes", **self.bia)["cursor"]
        self.cluster.leader.published.clear()
        self.roles(self.bia, members=["eva"])
        self.change(self.bia, "papel", None, channel=SPACE, which="eva")
        notices = [
            each for each in starmap(read, self.cluster.leader.published) if isinstance(each, ChangeNotice)
        ]
        self.assertEqual([notice.is_wake_up for notice in notices], [True] * 2)
        deliveries = self.done("changes", **self.bia, cursor=cursor, unpublished=True)["deliveries"]
        self.assertEqual({event["channel"] for one in deliveries for event in one["events"]}, set(CHANNELS))

    def test_a_mute_in_one_channel_holds_in_all(self):
        self.change(self.caio, "silenciado", 60, channel=CHAT, which="dora")
        self.refused("silenciado", "publish", **self.dora, channel=QUESTIONS, message="oi")
        self.assertIn("dora", self.shown(QUESTIONS)["silenciado"])
        self.change(self.caio, "silenciado", None, channel=QUESTIONS, which="dora")
        self.say(self.dora, "oi", CHAT)

    def test_a_mute_with_only_higher_never_shortens_another(self):
        def mute(seconds, **fields):
            self.change(self.caio, "silenciado", seconds, channel=CHAT, which="dora", **fields)
            return self.shown(CHAT)["silenciado"]["dora"]

        day = mute(86_400, only_higher=True)
        self.assertEqual(mute(60, only_higher=True), day)
        self.assertGreater(mute(200_000, only_higher=True), day)
        self.assertLess(mute(60), day)

    def test_moderators_cannot_mute_each_other(self):
        self.roles(self.bia, moderators=["eva"])
        self.refused(
            "sem_permissao", "set", **self.caio, setting="silenciado", channel=CHAT, which="eva", value=60
        )

    def test_a_space_without_an_owner_is_still_moderated(self):
        self.roles(self.ana, members=["bia"])
        self.say(self.dora, "@todos oi", CHAT)
        self.say(self.caio, "@todos prova", CHAT)
        self.assertEqual(self.listed("mentions", self.bia), ["@todos prova"])
        self.change(self.caio, "topico", "Limites", channel=CHAT)

    def test_arrivals_need_room_and_end_with_the_membership(self):
        self.link(self.bia)
        self.done("channel", **self.bia, channel="lab", private=True)
        for channel in (*CHANNELS, "lab"):
            self.say(self.bia, "oi", channel)
        settings = self.cluster.leader.replica.board.settings
        self.change(self.ana, "limite_itens", item_usage(settings).used + 3)
        self.assertTrue(item_usage(settings).has_room())
        for service, who, fields in (
            ("set_roles", self.bia, {"space": SPACE, "members": ["eva"]}),
            ("set", self.bia, {"setting": "papel", "channel": SPACE, "which": "eva", "value": "membro"}),
            ("set", self.bia, {"setting": "espaco", "channel": "lab", "value": SPACE}),
            ("join_space", self.eva, {"key": KEY}),
        ):
            self.refused_for("ajustes_demais", service, who, **fields)
        for remove in (
            lambda: self.roles(self.bia, remove=["eva"]),
            lambda: self.change(self.ana, "banido", True, which="eva"),
        ):
            self.roles(self.ana, members=["eva"])
            self.assertCountEqual(settings.by_subject("chegada"), CHANNELS)
            remove()
            self.assertCountEqual(settings.by_subject("chegada"), [])

    def test_moderators_change_only_ordinary_members(self):
        self.roles(self.bia, moderators=["ana"])
        for field, role, user in (
            ("remove", None, "bia"),
            ("members", "membro", "ana"),
            ("moderators", "moderador", "dora"),
            ("owners", "dono", "caio"),
        ):
            self.refused("sem_permissao", "set_roles", **self.caio, space=SPACE, **{field: [user]})
            self.refused(
                "sem_permissao", "set", **self.caio, setting="papel", channel=SPACE, which=user, value=role
            )
        self.assertEqual([self.roles(self.caio, members=["eva"], remove=["dora"]) for _ in range(2)], [2, 0])

    def test_everybody_may_leave_even_when_muted_but_takes_nobody_along(self):
        self.roles(self.bia, members=["eva"])
        self.link(self.bia)
        self.refused("sem_permissao", "set_roles", **self.dora, space=SPACE, remove=["dora", "eva"])
        self.change(self.bia, "silenciado", 3600, channel=SPACE, which="dora")
        self.assertEqual(self.roles(self.dora, remove=["dora"]), 1)
        self.assertEqual(self.roles(self.caio, remove=["caio", "eva"]), 2)
        self.assertEqual(self.shown(SPACE)["papel"], {"bia": "dono"})
        self.done("join_space", **self.dora, key=KEY)
        self.refused("silenciado", "publish", **self.dora, channel=CHAT, message="oi")

    def test_a_batch_is_atomic_and_respects_blocks(self):
        self.change(self.eva, "bloqueado", True, which="bia")
        for user, code in (("ninguem", "usuario_inexistente"), ("eva", "sem_permissao")):
            self.refused(code, "set_roles", **self.bia, space=SPACE, members=["ana"], moderators=[user])
            self.refused(code, "create_space", **self.bia, space="fis", members=["ana"], moderators=[user])
        self.assertEqual(self.readable(self.ana), [])

    def test_outside_spaces_a_batch_only_adds_members_and_only_for_an_owner(self):
        self.change(self.eva, "bloqueado", True, which="bia")
        for channel, is_private in ("clube", True), ("praca", False):
            self.done("channel", **self.bia, channel=channel, private=is_private)
            self.change(self.ana, "papel", "dono", channel=channel, which="bia")
            self.change(self.bia, "papel", "moderador", channel=channel, which="caio")
            for who in self.caio, self.dora:
                self.refused("sem_permissao", "set_roles", **who, space=channel, members=["dora"])
            for more in {"owners": ["ana"]}, {"remove": ["caio"]}, {"adopt": True}, {"reset": True}:
                self.refused_for(
                    "nao_e_espaco", "set_roles", self.ana, space=channel, members=["dora"], **more
                )
            added = self.done("set_roles", **self.bia, space=channel, members=["bia", "caio", "dora", "eva"])
            self.assertEqual((added["changed"], added["left_out"]), (1, ["eva"]))
            self.assertEqual(
                self.shown(channel)["papel"], {"bia": "dono", "caio": "moderador", "dora": "membro"}
            )

    def test_a_batch_adds_nobody_to_a_group_to_a_spaces_other_channel_or_to_the_trash(self):
        group = self.done("group", **self.bia, members=["caio", "dora"])["channel"]
        for channel in group, CHAT, "caio", "nenhum":
            self.refused_for("nao_e_espaco", "set_roles", self.bia, space=channel, members=["eva"])
        self.done("channel", **self.bia, channel="clube", private=True)
        self.done("trash", **self.bia, channel="clube")
        self.refused("sem_permissao", "set_roles", **self.bia, space="clube", members=["eva"])

    def test_a_batch_lets_a_bot_without_its_owner_only_into_a_public_channel(self):
        self.done("add_bot", **self.eva, name="robo", key=BOT_KEY)
        for channel, is_private in ("clube", True), ("praca", False):
            self.done("channel", **self.ana, channel=channel, private=is_private)
        self.refused("sem_permissao", "set_roles", **self.ana, space="clube", members=["robo"])
        self.done("set_roles", **self.ana, space="praca", members=["robo"])

    def test_a_block_prevents_only_a_higher_role_in_a_batch(self):
        for blocker in self.caio, self.dora:
            self.change(blocker, "bloqueado", True, which="bia")
        self.refused("sem_permissao", "set_roles", **self.bia, space=SPACE, moderators=["dora"])
        self.assertEqual(self.roles(self.bia, members=["caio", "dora"]), 1)

    def test_a_batch_does_not_hide_that_an_administrator_joined(self):
        self.roles(self.ana, members=["eva", "ana"])
        self.assertCountEqual(
            self.audited()[-2:], [("ana", "papeis", "", 2), ("ana", "papel", "ana", "membro")]
        )

    def test_administrators_manage_spaces_without_joining(self):
        self.refused("sem_permissao", "create_space", **self.bia, space="fis", without_me=True)
        self.done("create_space", **self.ana, space="fis", without_me=True)
        self.roles(self.ana, adopt=True)
        listed = self.done("spaces", **self.ana, all=True)["spaces"]
        self.assertEqual(
            [(each["creator"], each["member_count"]) for each in listed], [("ana", 3), ("ana", 0)]
        )
        self.assertEqual(self.readable(self.ana), [])
        self.assertEqual(self.done("settings", **self.ana)["settings"]["sem_dono"], ["fis"])

    def test_members_are_sorted_by_display_name(self):
        self.change(self.eva, "apelido", "Ágata")
        self.roles(self.bia, members=["eva", "ana"])
        self.assertEqual(
            self.done("space_members", **self.dora, space=SPACE)["members"], ["eva", "ana", "dora"]
        )


class LinkTests(SpaceTestCase):
    def test_somebody_who_left_returns_but_somebody_removed_does_not(self):
        self.link(self.caio)
        self.change(self.dora, "papel", None, channel=SPACE, which="dora")
        self.assertEqual(self.done("join_space", **self.dora, key=KEY)["channels"], CHANNELS)
        self.assertTrue(self.done("join_space", **self.bia, key=KEY)["existente"])
        self.assertEqual(self.done("links", **self.bia, space=SPACE)["links"][0]["uses"], 1)
        self.roles(self.caio, remove=["dora"])
        self.restart()
        self.refused_for("removido_do_espaco", "join_space", self.dora, key=KEY)
        self.done("add_bot", **self.dora, name="robo", key=BOT_KEY)
        self.refused("sem_permissao", "join_space", token=BOT_KEY, key=KEY)
        self.roles(self.caio, members=["dora"])
        self.assertEqual(self.done("space_members", **self.bia, space=SPACE)["removed"], [])

    def test_a_repeated_removal_does_not_let_somebody_return(self):
        self.link(self.caio)
        for _ in range(2):
            self.change(self.bia, "papel", None, channel=SPACE, which="dora")
        self.refused_for("removido_do_espaco", "join_space", self.dora, key=KEY)

    def test_a_link_ends_when_revoked_or_replaced_or_its_author_loses_the_permission(self):
        for author, end in (
            (self.bia, lambda: self.done("revoke_link", **self.caio, space=SPACE, link=token_id(KEY))),
            (self.bia, lambda: self.link(self.bia, OTHER_KEY, replace=True)),
            (self.caio, lambda: self.roles(self.bia, members=["caio"])),
            (self.bia, lambda: self.change(self.ana, "banido", True, which="bia")),
            (self.ana, lambda: self.administer("set", setting="administrador", which="ana")),
        ):
            self.link(author)
            self.assertEqual(self.done("check_link", key=KEY)["which"], SPACE)
            end()
            self.refused("link_invalido", "join_space", **self.eva, key=KEY)

    def heirs(self):
        return [link.get("heir") for link in self.done("links", **self.ana, space=SPACE)["links"]]

    def test_the_link_of_somebody_who_leaves_passes_to_an_owner(self):
        self.link(self.bia)
        self.assertEqual(self.heirs(), [None])
        self.roles(self.bia, owners=["dora"], remove=["bia"])
        self.roles(self.dora, owners=["caio"])
        self.assertEqual(self.heirs(), ["caio"])
        self.change(self.dora, "papel", None, channel=SPACE, which="dora")
        self.restart()
        self.done("join_space", **self.eva, key=KEY)
        self.change(self.caio, "papel", None, channel=SPACE, which="caio")
        self.refused("link_invalido", "join_space", **self.bia, key=KEY)

    def test_the_link_of_a_replaced_owner_passes_on_only_if_the_change_says_so(self):
        self.link(self.bia)
        self.roles(self.ana, owners=["dora"], remove=["bia"], keep_links=True)
        [link] = self.done("links", **self.dora, space=SPACE)["links"]
        self.assertEqual(link["creator"], "dora")
        self.done("join_space", **self.eva, key=KEY)
        self.assertIn("erro", self.ask("join_space", **self.bia, key=KEY))
        self.roles(self.ana, owners=["caio"], remove=["dora"])
        self.refused("link_invalido", "check_link", key=KEY)

    def test_a_link_stays_with_an_owner_who_becomes_a_moderator(self):
        self.link(self.bia)
        self.roles(self.bia, owners=["dora"], moderators=["bia"])
        [link] = self.done("links", **self.dora, space=SPACE)["links"]
        self.assertEqual(link["creator"], "bia")

    def test_a_handover_does_not_revive_the_link_of_an_ended_guest(self):
        self.link(self.caio)
        self.change(self.ana, "politica", "convite")
        self.change(self.ana, "visitante", True, which="caio")
        self.change(self.ana, "visitante_ate", self.cluster.now.wall + 1, which="caio")
        self.change(self.ana, "politica", "contas")
        self.cluster.run(2)
        self.refused("link_invalido", "check_link", key=KEY)
        self.roles(self.bia, remove=["caio"], keep_links=True)
        self.refused("link_invalido", "check_link", key=KEY)

    def test_a_link_passes_only_from_and_to_people_who_may_invite(self):
        self.change(self.ana, "politica", "convite")
        self.link(self.bia)
        self.roles(self.bia, owners=["caio"])
        for teachers, heir in (["bia"], None), (["caio"], None), (["bia", "caio"], "caio"):
            for user in "bia", "caio":
                self.change(self.ana, "convida", user in teachers or None, which=user)
            self.assertEqual(self.heirs(), [heir])
        self.roles(self.caio, remove=["bia"])
        self.assertEqual(self.heirs(), [])

    def test_a_link_that_passes_to_an_administrator_claims_no_names(self):
        self.done("login", user="antigo")
        self.change(self.ana, "politica", "convite")
        self.change(self.ana, "convida", True, which="bia")
        self.link(self.bia)
        self.roles(self.bia, owners=["ana"], remove=["bia"])
        self.assertEqual(self.readable({"token": self.token("gil", invite=KEY)}), CHANNELS)
        self.refused("nome_em_uso", "login", user="antigo", password="segredo", invite=KEY)

    def test_a_link_ends_with_the_token_of_the_bot_that_created_it(self):
        def reset_owner():
            self.done("create_link", **self.ana, kind="reset", which="bia", key="r" * 22)
            login = self.done("reset_password", user="bia", key="r" * 22, password="outro segredo")
            self.bia["token"] = login["token"]

        robo = {"user": "robo", "token": BOT_KEY}
        self.link(self.bia, OTHER_KEY)
        for end in (
            lambda: self.done("revoke_bot", **self.bia, name="robo"),
            lambda: self.change(robo, "ficha", None, which=token_id(BOT_KEY)),
            reset_owner,
            lambda: self.change(self.ana, "banido", True, which="robo"),
        ):
            self.done("add_bot", **self.bia, name="robo", key=BOT_KEY)
            self.roles(self.bia, moderators=["robo"])
            self.link(robo)
            end()
            self.refused("link_invalido", "join_space", **self.eva, key=KEY)
        self.done("join_space", **self.eva, key=OTHER_KEY)

    def test_another_space_cannot_revive_a_revoked_link(self):
        self.link(self.bia)
        self.link(self.bia, OTHER_KEY, replace=True)
        self.restart()
        self.done("create_space", **self.dora, space="fis")
        self.refused("link_invalido", "create_link", **self.dora, kind="join", key=KEY, space="fis")

    def test_a_link_expires(self):
        self.link(self.bia, days=1)
        self.link(self.bia, OTHER_KEY)
        self.cluster.ahead += 2 * 86_400
        self.cluster.run(10)
        self.refused("link_invalido", "join_space", **self.eva, key=KEY)
        self.done("join_space", **self.eva, key=OTHER_KEY)

    def test_links_are_counted_for_each_space(self):
        for number in range(SPACE_LINKS_MAX):
            self.link(self.bia, f"{number:022}")
        self.refused_for("links_do_espaco", "create_link", self.bia, kind="join", space=SPACE, key=KEY)
        self.done("create_space", **self.bia, space="fis")
        self.link(self.bia, space="fis")
        self.assertEqual(self.done("links", **self.ana)["links"], [])

    def test_a_link_creates_accounts_only_while_its_author_may_invite(self):
        self.done("login", user="antigo")
        self.change(self.ana, "politica", "convite")
        self.link(self.bia)
        self.refused_for("link_sem_contas", "login", {"user": "gil"}, password="segredo", invite=KEY)
        self.change(self.ana, "convida", True, which="bia")
        self.assertTrue(self.person("bia")["may_invite"])
        self.assertEqual(self.readable({"token": self.token("gil", invite=KEY)}), CHANNELS)
        self.refused("nome_em_uso", "login", user="antigo", password="segredo", invite=KEY)
        self.refused("link_invalido", "reset_password", user="dora", password="outra", key=KEY)
        for kind in ("invite", "reset"):
            self.refused("sem_permissao", "create_link", **self.bia, kind=kind, which="dora", key=OTHER_KEY)
        self.change(self.ana, "convida", None, which="bia")
        self.refused_for("link_sem_contas", "login", {"user": "hugo"}, password="segredo", invite=KEY)
        self.done("join_space", **self.eva, key=KEY)

    def test_a_link_cannot_capture_the_invitation_of_the_board(self):
        self.change(self.ana, "politica", "convite")
        self.done("create_link", **self.ana, kind="invite", key=KEY)
        self.link(self.bia)
        self.assertEqual(self.readable({"token": self.token("gil", invite=KEY)}), [])


class SearchTests(SpaceTestCase):
    def test_in_selects_a_readable_space_by_a_part_of_its_title(self):
        self.change(self.bia, "titulo_espaco", "Physics 7A 2027", channel=SPACE)
        parallel = self.done("create_space", **self.bia, space="Physics 7B 2027")["channels"]
        for channel in (*CHANNELS, *parallel):
            self.say(self.bia, channel, channel)
        for who, text, found in (
            (self.bia, "in:7B", parallel),
            (self.bia, 'in:"Physics 7B"', parallel),
            (self.bia, "in:Physics 7a conversa", [CHAT]),
            (self.bia, "in:Physics", []),
            (self.dora, "in:phys", CHANNELS),
            (self.dora, "in:Physics 7A", CHANNELS),
            (self.dora, "in:Physics 2027", []),
            (self.dora, "in:avis", [SPACE]),
            (self.dora, "in:7B", []),
        ):
            self.assertCountEqual(self.listed("search", who, text=text), found, text)

    def test_in_selects_a_space_or_the_readable_channels_with_a_title(self):
        self.done("create_space", **self.bia, space="fis")
        self.change(self.bia, "titulo_espaco", "Cálculo", channel=SPACE)
        for channel in (*CHANNELS, "fis-duvidas"):
            self.say(self.bia, channel, channel)
        for who, text, found in (
            (self.bia, "in:calculo", CHANNELS),
            (self.bia, "in:#calc", [SPACE]),
            (self.bia, "in:#dúvidas", [QUESTIONS, "fis-duvidas"]),
            (self.dora, "in:duvidas", [QUESTIONS]),
            (self.eva, "in:calc", []),
        ):
            self.assertCountEqual(self.listed("search", who, text=text), found, text)
