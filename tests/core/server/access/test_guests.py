"""Guests: who becomes one, whom they see, and their end. `test_permissions` tries every operation."""

import re

from bulletin.core.board.handlers import role_settings
from bulletin.core.board.settings import TRUSTED_DATE
from bulletin.core.errors import Reason
from bulletin.core.server import dates
from bulletin.core.server.push import expired_logins
from tests.core.server.access.guest_case import GUEST_KEY, JOIN_KEY, MEMBER_KEY, GuestCase
from tests.core.server.push.push_case import KEYS, PAGE, SERVICE
from tests.support.id_tokens import PROVIDER

BOT_KEY, HOOK_KEY = "bib_" + "b" * 32, "bib_" + "h" * 32


class LinkTests(GuestCase):
    def terms(self, key):
        return self.done("check_link", key=key).get("guests")

    def test_link_of_a_space_creates_guests_on_a_teams_board_and_says_so(self):
        promised = self.terms(JOIN_KEY)["channels"]
        self.sign_up("eva", JOIN_KEY)
        self.assertEqual(self.channels_of("eva"), set(promised))
        self.assertIn("course", promised)
        self.expect("sem_permissao", "eva", "history", channel="salaries")
        self.assertEqual(self.do("ana", "links", space="course")["links"][0]["guests"], self.terms(JOIN_KEY))

    def test_schools_open_boards_and_existing_accounts_get_members(self):
        self.do("bia", "join_space", key=JOIN_KEY)
        self.token("bia", invite=JOIN_KEY)
        for user, (purpose, policy) in {"eva": ("escola", "convite"), "ivo": ("equipe", "contas")}.items():
            self.operate("set", setting="finalidade", value=purpose)
            self.operate("set", setting="politica", value=policy)
            self.assertIsNone(self.terms(JOIN_KEY))
            self.sign_up(user, JOIN_KEY)
        self.operate("set", setting="politica", value="convite")
        self.assertEqual([user for user in ("bia", "eva", "ivo") if self.is_guest(user)], [])

    def test_invitation_gives_its_channels_and_expires_with_its_guests(self):
        until = self.in_days(2)
        fields = {"kind": "invite", "key": GUEST_KEY, "guest": True, "channels": ["project"]}
        created = self.do("root", "create_link", guest_until=until, **fields)
        self.assertEqual(created["guests"], {"channels": ["project"], "until": until})
        self.assertEqual(self.done("check_link", key=GUEST_KEY)["expires"], until)
        self.sign_up("eva", GUEST_KEY)
        self.assertEqual(self.channels_of("eva"), {"project"})
        self.assertEqual(self.do("eva", "settings")["settings"]["visitante_ate"], until)
        self.assertEqual(self.do("bia", "settings", channel="project")["settings"]["visitantes"], ["eva"])

    def test_audit_log_names_who_has_invited_a_guest(self):
        self.invite_guest("eva", "project")
        entries = self.do("root", "settings", log=True)["settings"]["registro"]
        marks = [(each["user"], each["qual"]) for each in entries if each["ajuste"] == "visitante"]
        self.assertEqual(marks, [("root", "eva")])

    def test_invitation_does_not_overfill_a_channel(self):
        self.patch(role_settings, "CHANNEL_MEMBERS_MAX", 1)
        self.do("root", "create_link", kind="invite", key=GUEST_KEY, guest=True, channels=["project"])
        self.refused("cheio", "login", user="eva", password="segredo", invite=GUEST_KEY)
        self.assertNotIn("eva", self.do("root", "users")["users"])

    def test_invitation_names_a_renamed_channel_by_its_title(self):
        self.do(
            "root", "create_link", kind="invite", key=GUEST_KEY, guest=True, channels=["avisos", "project"]
        )
        self.do("bia", "set", channel="project", setting="titulo", value="Apollo")
        self.assertEqual(
            self.terms(GUEST_KEY), {"channels": ["avisos", "project"], "titles": ["avisos", "Apollo"]}
        )

    def test_invitation_opens_no_channel_that_became_private_or_was_replaced(self):
        channels = ["project", "salaries"]
        self.do("root", "create_link", kind="invite", key=GUEST_KEY, guest=True, channels=channels)
        self.do("ana", "set", setting="privado", channel="salaries", value=True)
        self.do("bia", "set", setting="removido", channel="project", value=True)
        self.do("ana", "channel", channel="project")
        self.assertEqual(self.terms(GUEST_KEY), {"channels": []})
        self.sign_up("eva", GUEST_KEY)
        self.assertEqual(self.channels_of("eva"), set())

    def test_invitation_that_would_not_do_what_it_says_is_refused(self):
        link = {"kind": "invite", "key": GUEST_KEY}
        for refusal, fields in (
            ("visitante_canal_privado", {"guest": True, "channels": ["course"]}),
            ("canal_inexistente", {"guest": True, "channels": ["nowhere"]}),
            ("fim_no_passado", {"guest": True, "guest_until": self.in_days(-1)}),
            ("ausente", {"channels": ["project"]}),
            ("valor", {"guest": True, "teacher": True}),
        ):
            self.expect(refusal, "root", "create_link", **link | fields)
        self.operate("set", setting="politica", value="contas")
        self.expect("visitante_sem_convite", "root", "create_link", guest=True, **link)
        self.expect("visitante_sem_convite", "root", "set", setting="visitante", which="bia", value=True)


class JoinRuleTests(GuestCase):
    def arrive(self, user, **fields):
        self.tokens[user] = self.join(user, user, {"hd": "uni"}, **fields)
        return self.is_guest(user)

    def test_team_must_choose_whom_a_new_rule_admits(self):
        def refusal(**fields):
            return self.administer("sso_set", **PROVIDER | fields).get("motivo")

        self.assertEqual(refusal(join_rule="hd=uni"), "regra_sem_escolha")
        self.assertIsNone(refusal(join_rule="hd=uni", join_as="guests"))
        self.assertIsNone(refusal(join_rule="hd=uni", label="Uni"))
        self.assertEqual(self.do("ana", "sso")["join_as"], "guests")
        self.assertEqual(refusal(join_rule="hd=all"), "regra_sem_escolha")

    def test_earlier_rule_admits_members_whatever_the_link_and_the_link_says_so(self):
        self.operate("set", setting="finalidade", value=None)
        self.configure(join_rule="hd=uni")
        self.operate("set", setting="finalidade", value="equipe")
        self.assertFalse(self.arrive("eva", invite=JOIN_KEY))
        self.assertTrue(self.done("check_link", key=JOIN_KEY)["guests"]["sso_members"])
        self.tokens["ivo"] = self.join("ivo", "ivo", {"hd": "other"}, invite=JOIN_KEY)
        self.assertTrue(self.is_guest("ivo"))

    def test_rule_for_guests_yields_to_a_members_invitation(self):
        self.configure(join_rule="hd=uni", join_as="guests")
        self.do("root", "create_link", kind="invite", key=MEMBER_KEY)
        self.assertTrue(self.arrive("eva"))
        self.assertTrue(self.arrive("ivo", invite=JOIN_KEY))
        self.assertTrue(self.arrive("rui", invite="made up"))
        self.assertFalse(self.arrive("lia", invite=MEMBER_KEY))

    def test_guest_who_comes_by_single_sign_on_gets_the_invitations_channels_until_its_end(self):
        self.configure()
        terms = {"guest": True, "channels": ["avisos"], "guest_until": self.in_days(2)}
        self.do("root", "create_link", kind="invite", key=GUEST_KEY, **terms)
        self.assertTrue(self.arrive("eva", invite=GUEST_KEY))
        self.tokens["eva"] = self.sso("eva")["token"]  # A later login needs no link, and opens nothing more.
        self.assertEqual(self.channels_of("eva"), {"avisos"})
        self.expect("sem_permissao", "eva", "history", channel="salaries")
        self.skip_days(3)
        self.expect("visita_encerrada", "eva", "history", channel="avisos")
        self.assertEqual(self.sso("eva").get("motivo"), "visita_encerrada")
        self.do("root", "set", setting="visitante_ate", which="eva", value=self.in_days(30))
        self.tokens["eva"] = self.sso("eva")["token"]
        self.assertEqual(self.channels_of("eva"), {"avisos"})


class SightTests(GuestCase):
    def setUp(self):
        super().setUp()
        self.sign_up("student", JOIN_KEY)
        self.invite_guest("visitor", "project")

    def test_every_list_of_people_has_only_those_who_share_a_channel(self):
        everybody = ["root", "ana", "bia", "imported", "student", "visitor"]
        for guest, seen in ("student", {"root", "ana"}), ("visitor", {"root", "ana", "bia", "imported"}):
            lists = [
                self.do(guest, "people"),
                self.do(guest, "find_people", names=everybody),
                self.do(guest, "find_people", matching="", manage=True),
                self.do(guest, "find_people", mentioned_in=" ".join(f"@{name}" for name in everybody)),
            ]
            for reply in lists:
                self.assertEqual({each["name"] for each in reply["people"]}, {guest, *seen})
                self.assertNotIn("total", reply)
            self.assertEqual(set(self.do(guest, "users")["users"]), {guest, *seen})
            near = self.do(guest, "find_people", near=True)["people"]
            self.assertLessEqual({each["name"] for each in near}, {guest, *seen})

    def test_mention_of_a_hidden_person_is_reported_like_an_unknown_name(self):
        self.do("bia", "set", setting="apelido", value="Beatriz")
        for name in "bia", "Bia", "Beatriz", "nobody":
            report = self.do("student", "check_mentions", channel="course", text=f"@{name}, @ana `@bia`")
            self.assertEqual(
                (report["reached"], report["unreachable"], report["unknown"]), (["ana"], [], [name])
            )

    def test_post_does_not_turn_a_hidden_persons_display_name_into_their_user_name(self):
        self.do("bia", "set", setting="apelido", value="Beatriz")
        post = {"channel": "course", "message": "@Beatriz, @ana"}
        self.do("student", "publish", **post)
        seq = self.do("student", "publish", channel="course", message="draft")["seq"]
        self.do("student", "edit", seq=seq, **post)
        number = self.do("student", "schedule", at=self.in_days(1), **post)["number"]
        self.do("student", "send_scheduled", number=number)
        self.do("ana", "publish", **post)
        for setting in "fios", "anonimas":
            self.do("ana", "set", setting=setting, channel="course", value=True)
        for asker in "student", "visitor":  # Only the visitor sees Bia, which must not give them away.
            self.do("ana", "set_roles", space="course", members=[asker])
            self.do(asker, "ask_anonymously", **post)
        history = self.do("student", "history", channel="course")["messages"]
        self.assertEqual([each["mencoes"] for each in history], [["ana"]] * 6)

    def test_public_channel_keeps_mentions_of_members_and_its_own_guests(self):
        self.do("bia", "publish", channel="project", message="@ana @student @visitor")
        [post] = self.do("visitor", "history", channel="project")["messages"]
        self.assertEqual(post["mencoes"], ["ana", "visitor"])

    def test_guests_link_turns_a_display_name_into_a_user_name_only_with_its_password(self):
        def suggestion(name, password, key):
            reply = self.ask("login", user=name, password=password, invite=key, conferir=True)
            return reply["erro"], reply.get("parecido")

        self.do("student", "set", setting="apelido", value="Eva Lima")
        self.do("root", "create_link", kind="invite", key=MEMBER_KEY)
        self.do("root", "create_link", kind="invite", key=GUEST_KEY, guest=True, channels=["project"])
        for key in JOIN_KEY, GUEST_KEY:
            self.assertEqual(suggestion("eva lima", "wrong", key), ("senha_errada", None))
        for login in (
            ("eva lima", "segredo", JOIN_KEY),
            ("eva lima", "wrong", MEMBER_KEY),
            ("Student", "wrong", JOIN_KEY),
        ):
            self.assertEqual(suggestion(*login), ("nome_parecido", "student"))

    def test_display_name_without_a_password_is_sent_to_an_administrator(self):
        self.do("root", "set", setting="apelido", which="imported", value="Ivo Prado")
        reply = self.ask("login", user="Ivo Prado", password="a new one", invite=JOIN_KEY, conferir=True)
        self.assertEqual((reply["motivo"], reply.get("parecido")), ("nome_pede_link", None))

    def test_near_misses_suggest_nothing_hidden(self):
        for operation, fields in (
            ("message", {"to": "Bia", "message": "oi", "conferir": True}),
            ("history", {"channel": "Salaries"}),
            ("people", {"which": "bia"}),
        ):
            reply = self.send("student", operation, **fields)
            self.assertEqual(("erro" in reply, reply.get("parecido")), (True, None))
        self.assertEqual(self.send("student", "people", which="Ana")["parecido"], "ana")
        self.assertEqual(self.do("student", "channels", which="Salaries")["channels"], [])
        problems = [self.do("student", "search", text=f"from:{name}")["filtros"] for name in ("bi", "zz")]
        self.assertEqual(*([each["problema"] for each in found] for found in problems))

    def test_private_messages_need_both_to_see_each_other(self):
        self.do("student", "message", to="ana", message="oi")
        seq = self.do("ana", "message", to="student", message="oi")["seq"]
        for sender, to in ("student", "bia"), ("bia", "student"), ("student", "visitor"):
            self.expect("fora_do_alcance", sender, "message", to=to, message="oi")
            self.assertFalse(self.do(sender, "check_contact", **{"with": to})["allowed"])
        self.expect("fora_do_alcance", "student", "group", members=["ana", "bia"])
        self.do("student", "group", members=["ana", "root"])
        self.do("root", "set", setting="papel", channel="project", which="visitor", value=None)
        self.expect("fora_do_alcance", "visitor", "message", to="ana", message="oi")
        self.do("ana", "edit", to="student", seq=seq, message="olá")

    def test_public_channel_lets_its_guest_write_to_every_member_but_not_to_other_guests(self):
        self.do("visitor", "message", to="ana", message="oi")
        self.expect("fora_do_alcance", "visitor", "group", members=["ana", "student"])

    def test_channel_in_the_trash_shows_nobody(self):
        self.do("bia", "trash", channel="project")
        self.assertEqual(set(self.do("visitor", "users")["users"]), {"root", "visitor"})
        self.expect("fora_do_alcance", "visitor", "message", to="bia", message="oi")

    def test_guest_without_a_channel_still_writes_notes(self):
        self.do("bia", "set", setting="papel", channel="project", which="visitor", value=None)
        self.do("visitor", "message", to="visitor", message="note")

    def test_message_to_somebody_out_of_sight_can_be_deleted_but_not_edited(self):
        pairs = ("visitor", "ana"), ("ana", "visitor")
        for sender, to in pairs:
            self.do(sender, "message", to=to, message="oi")
        self.do("bia", "set", setting="papel", channel="project", which="visitor", value=None)
        for sender, to in pairs:
            self.expect("fora_do_alcance", sender, "edit", to=to, seq=1, message="something new")
            self.do(sender, "delete", to=to, seq=1)

    def test_guest_handles_own_private_messages_as_a_member_does(self):
        self.do("student", "message", to="ana", message="oi")
        self.do("ana", "message", to="student", message="oi")
        others = self.do("bia", "message", to="ana", message="oi")["seq"]
        actions = {"save": {}, "remind": {"at": self.in_days(1)}}
        for operation, fields in actions.items():
            for inbox in "ana", "student":
                self.do("student", operation, to=inbox, seq=1, **fields)
            self.expect("sem_permissao", "student", operation, to="ana", seq=others, **fields)
        self.do("student", "edit", to="ana", seq=1, message="olá")
        self.do("student", "react", to="student", seq=1, emoji="👍")
        self.do("student", "report", seq=1)
        saved = self.do("student", "saved")["saved"]
        self.assertEqual([each["post"]["message"] for each in saved], ["oi", "olá"])

    def test_channel_named_as_an_inbox_stays_closed(self):
        seq = self.do("ana", "publish", channel="salaries", message="oi")["seq"]
        for operation, fields in {"react": {"emoji": "👍"}, "save": {}, "delete": {}}.items():
            for number in seq, seq + 1:
                self.expect("sem_permissao", "student", operation, to="salaries", seq=number, **fields)

    def test_only_administrators_are_told_a_guests_channels_and_never_the_groups(self):
        self.do("student", "group", members=["ana", "root"])
        own = {name for name in self.channels_of("student") if name.startswith("course")}
        self.assertEqual(set(self.do("root", "people", which="student")["guest_channels"]), own)
        for asker, user in ("ana", "student"), ("root", "ana"):
            self.assertNotIn("guest_channels", self.do(asker, "people", which=user))

    def test_guest_on_the_staff_adds_only_people_in_sight(self):
        self.do("ana", "set_roles", space="course", moderators=["student"])
        self.expect("fora_do_alcance", "student", "set_roles", space="course", members=["bia"])
        self.expect(
            "fora_do_alcance",
            "student",
            "set",
            setting="papel",
            channel="course",
            which="bia",
            value="membro",
        )
        self.do("student", "set_roles", space="course", members=["root"])

    def test_guest_neither_pins_nor_calls_everybody_where_members_do(self):
        self.operate("set", setting="fixar_e_chamar", value=True)
        seq = self.do("visitor", "publish", channel="project", message="@here")["seq"]
        self.expect("sem_permissao", "visitor", "pin", channel="project", seq=seq)
        self.assertFalse(self.do("ana", "history", channel="project")["messages"][0].get("todos"))
        self.do("ana", "pin", channel="project", seq=seq)


class DemotionTests(GuestCase):
    def test_roles_stay_and_the_rest_ends_at_once(self):
        self.do("bia", "create_webhook", channel="project", name="ci", key=HOOK_KEY)
        self.do("bia", "add_bot", name="robo", key=BOT_KEY)
        self.tokens["robo"] = BOT_KEY
        for channel in "project", "salaries":
            self.do("root", "set", setting="papel", channel=channel, which="robo", value="membro")
        self.mark("bia")
        self.assertEqual([self.channels_of(user) for user in ("bia", "robo")], [{"project"}] * 2)
        self.refused("nao_autorizado", "hook", user="ci", token=HOOK_KEY, channel="project", message="oi")
        self.expect(
            "dono_do_robo", "ana", "set", setting="papel", channel="salaries", which="robo", value="membro"
        )
        self.mark("bia", is_guest=False)
        self.assertIn("salaries", self.channels_of("bia") & self.channels_of("robo"))

    def test_pushes_and_summaries_omit_the_lost_channels_even_for_earlier_posts(self):
        def post_everywhere(moment):
            for channel in "salaries", "project":
                self.do("root", "publish", channel=channel, message=f"@bia {channel} {moment}")

        def pushed():
            self.cluster.run(60)
            sent = b" ".join(payload for _, payload in self.cluster.push_gateway.sent.pop("phone", []))
            return set(re.findall("(?:salaries|project) [a-z]+", sent.decode()))

        self.do(
            "bia", "subscribe_push", subscription={"endpoint": f"{SERVICE}/phone", "keys": KEYS}, page=PAGE
        )
        self.add_address(self.tokens["bia"], "bia@school.invalid")
        for channel in "salaries", "project":  # Summaries have only announcements.
            self.do("root", "set", channel=channel, setting="anuncios", value=True)
        post_everywhere("before")
        self.assertEqual(pushed(), {"salaries before", "project before"})
        post_everywhere("waiting")  # Their pushes are still delayed at the demotion.
        self.mark("bia")
        self.assertEqual(pushed(), {"project waiting"})
        post_everywhere("after")
        self.assertEqual(pushed(), {"project after"})
        mailed = self.quoted(each for each in self.round() if each.content.user == "bia")
        self.assertEqual(mailed, [f"@bia project {each}" for each in ("before", "waiting", "after")])

    def test_guests_have_no_powers_and_nobody_with_powers_becomes_one(self):
        self.mark("bia")
        for setting, user in ("administrador", "bia"), ("convida", "bia"), ("visitante", "root"):
            self.expect("visitante_com_poderes", "root", "set", setting=setting, which=user, value=True)
        self.expect("nao_e_visitante", "root", "set", setting="visitante_ate", which="ana", value=1)

    def test_bot_is_neither_marked_nor_promoted_apart_from_its_owner(self):
        self.do("bia", "add_bot", name="robo", key=BOT_KEY)
        for is_guest in True, False:
            reply = self.send("root", "set", setting="visitante", which="robo", value=is_guest)
            self.assertEqual(reply.get("motivo"), Reason.NOT_FOR_BOTS.word)
            self.mark("bia")

    def test_limits_pause_while_the_board_is_open_and_return_also_for_bots(self):
        self.do("bia", "add_bot", name="robo", key=BOT_KEY)
        self.tokens["robo"] = BOT_KEY
        self.mark("bia")
        for policy, reads in ("contas", True), ("convite", False):
            self.operate("set", setting="politica", value=policy)
            for user in "bia", "robo":
                self.assertEqual("erro" not in self.send(user, "history", channel="salaries"), reads, user)

    def test_new_bot_of_a_guest_is_not_limited_while_the_board_is_open(self):
        self.mark("bia")
        self.operate("set", setting="politica", value="contas")
        self.do("bia", "add_bot", name="robo", key=BOT_KEY)
        self.done("history", user="robo", token=BOT_KEY, channel="salaries")

    def test_guest_who_sets_the_board_up_anew_is_a_guest_no_longer(self):
        self.mark("bia")
        self.operate("create_link", kind="setup", key=MEMBER_KEY)
        self.done("setup", user="bia", key=MEMBER_KEY, password="segredo", board_name="Lab", policy="convite")
        self.assertFalse(self.is_guest("bia"))

    def test_undoing_a_removal_promotes_nobody(self):
        self.mark("bia")
        for is_removed in True, False:
            self.do("root", "set", setting="banido", which="bia", value=is_removed)
        self.assertTrue(self.is_guest("bia"))


class EndTests(GuestCase):
    def setUp(self):
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        self.patch(expired_logins, "SCAN_INTERVAL_SECONDS", 2.0)
        super().setUp()
        self.invite_guest("eva", "avisos", guest_until=self.in_days(2))

    def extend(self):
        self.do("root", "set", setting="visitante_ate", which="eva", value=self.in_days(30))

    def test_logins_stop_under_every_policy_until_a_later_date_restores_them(self):
        self.skip_days(3)
        for policy in "contas", "convite":
            self.operate("set", setting="politica", value=policy)
            self.expect("visita_encerrada", "eva", "history", channel="avisos")
            self.expect("visita_encerrada", "eva", "message", to="root", message="oi")
            self.assertEqual(self.ask("login", user="eva", password="segredo")["motivo"], "visita_encerrada")
        self.assertEqual(self.ask("login", user="eva", password="errado")["motivo"], "nome_ou_senha")
        self.assertEqual(self.done("changes", listeners=self.tokens["eva"])["users"], [None])
        self.extend()
        self.assertEqual(self.channels_of("eva"), {"avisos"})

    def test_mention_reaches_nobody_after_the_end(self):
        self.skip_days(3)
        report = self.do("root", "check_mentions", channel="avisos", text="@eva @ana")
        self.assertEqual((report["reached"], report["unreachable"]), (["ana"], ["eva"]))

    def test_join_links_pause_with_their_creators_access(self):
        self.do("ana", "set_roles", space="course", owners=["eva"])
        self.do("eva", "create_link", kind="join", space="course", key=GUEST_KEY)
        self.skip_days(3)
        self.expect("link_invalido", "bia", "join_space", key=GUEST_KEY)
        self.extend()
        self.do("bia", "join_space", key=GUEST_KEY)

    def test_private_channel_is_ownerless_while_all_its_owners_have_ended(self):
        def ownerless():
            return self.do("root", "settings")["settings"]["sem_dono"]

        self.do("ana", "set_roles", space="course", owners=["eva"])
        self.do("bia", "set", setting="papel", channel="project", which="eva", value="dono")
        self.do("bia", "set", setting="papel", channel="project", which="bia", value=None)
        self.skip_days(3)
        self.assertEqual(ownerless(), [])
        self.do("ana", "set_roles", space="course", members=["ana"])
        self.assertEqual(ownerless(), ["course"])
        self.extend()
        self.assertEqual(ownerless(), [])

    def test_new_member_has_no_end(self):
        self.mark("eva", is_guest=False)
        self.skip_days(3)
        self.assertIn("salaries", self.channels_of("eva"))

    def post_everywhere(self, text):
        self.do("ana", "publish", channel="salaries", message="@eva hidden")
        self.do("root", "publish", channel="avisos", message=text)
        self.cluster.run(15)

    def test_pushes_and_summaries_have_only_the_guests_channels_and_pause_with_the_end(self):
        self.do(
            "eva", "subscribe_push", subscription={"endpoint": f"{SERVICE}/phone", "keys": KEYS}, page=PAGE
        )
        self.add_address(self.tokens["eva"], "eva@school.invalid")
        mailed = []
        for text, step in ("before", lambda: self.skip_days(3)), ("after", self.extend), ("again", list):
            self.post_everywhere(text)
            mailed += self.quoted(each for each in self.round() if each.content.user == "eva")
            step()
        self.assertEqual(mailed, ["before", "again"])
        pushed = b" ".join(payload for _, payload in self.cluster.push_gateway.sent["phone"]).decode()
        self.assertEqual([text for text in ("hidden", "before", "after", "again") if text in pushed], mailed)

    def test_completion_omits_ended_guests_and_administrators_get_the_next_ends_first(self):
        def found(**fields):
            return [each["name"] for each in self.do("root", "find_people", **fields)["people"]]

        self.invite_guest("ada", "avisos", guest_until=self.in_days(30))
        self.assertEqual(set(found(matching="", manage=True, limit=2)), {"root", "eva"})
        self.assertEqual(found(matching="ev"), ["eva"])
        self.skip_days(3)
        self.assertEqual([found(matching="ev"), found(matching="ev", manage=True)], [[], ["eva"]])

    def test_no_reset_link_is_mailed_after_the_end(self):
        self.add_address(self.tokens["eva"], "eva@school.invalid", resets=True)
        for step, links in (lambda: self.skip_days(3), 0), (self.extend, 1):
            step()
            self.done("request_reset", which="eva")
            self.assertEqual(len(self.mail.take()), links)


class UnreadTests(GuestCase):
    def setUp(self):
        super().setUp()
        self.sign_up("eva", JOIN_KEY)

    def unread(self):
        return {
            each["name"]: each.get("count", 0)
            for each in self.do("eva", "unread", final=True)["conversations"]
        }

    def test_news_of_a_public_channel_begin_with_the_guests_role(self):
        self.do("bia", "publish", channel="project", message="@all old")
        self.do("bia", "set", setting="papel", channel="project", which="eva", value="membro")
        self.do("bia", "publish", channel="project", message="new")
        self.assertEqual(self.unread()["project"], 1)

    def test_news_of_the_other_public_channels_begin_with_a_promotion(self):
        self.do("bia", "set", setting="papel", channel="project", which="eva", value="membro")
        for channel in "project", "salaries":
            self.do("bia", "publish", channel=channel, message="@all old")
        self.mark("eva", is_guest=False)
        self.do("bia", "publish", channel="salaries", message="new")
        self.mark("eva", is_guest=False)
        self.assertEqual([self.unread()[name] for name in ("project", "salaries")], [1, 1])

    def test_guest_marks_everything_as_read(self):
        seq = self.do("ana", "publish", channel="course", message="new")["seq"]
        self.do("eva", "mark_read", positions=f"- 0 {seq} course")
        self.assertFalse(any(self.unread().values()))


class StaffTests(GuestCase):
    def test_reports_pass_to_the_administrators_when_the_last_moderators_access_ends(self):
        self.invite_guest("eva", "project", guest_until=self.in_days(1))
        self.do("bia", "set", setting="papel", channel="project", which="eva", value="dono")
        self.do("bia", "set", setting="papel", channel="project", which="bia", value=None)
        seq = self.do("bia", "publish", channel="project", message="rude")["seq"]
        self.do("ana", "report", channel="project", seq=seq)
        self.assertEqual(self.do("root", "reports")["reports"], [])
        self.skip_days(1.1)
        self.assertEqual(
            self.do("ana", "check_report", channel="project", author="bia")["revisores"], ["root"]
        )
        [report] = self.do("root", "reports")["reports"]
        self.do("root", "close_report", report=report["id"])

    def test_barring_a_name_reveals_no_display_name(self):
        self.sign_up("eva", JOIN_KEY)
        self.do("ana", "set_roles", space="course", owners=["eva"])
        self.do("bia", "set", setting="apelido", value="Beatriz")
        self.do("eva", "set_roles", space="course", remove=["bia"])
        self.assertIn("Beatriz", str(self.do("ana", "space_members", space="course")))
        self.assertNotIn("Beatriz", str(self.do("eva", "space_members", space="course")))


class EndedRecipientTests(GuestCase):
    def test_sender_is_told_that_a_guest_can_no_longer_read(self):
        self.invite_guest("eva", "project", guest_until=self.in_days(1))
        seq = self.do("bia", "message", dst="eva", message="welcome")["seq"]
        self.skip_days(1.1)
        self.expect("visitante_ausente", "bia", "message", dst="eva", message="still there?")
        self.do("bia", "delete", dst="eva", seq=seq)
        self.do("root", "set", setting="visitante_ate", which="eva", value=None)
        self.do("bia", "message", dst="eva", message="welcome back")


class LaterTests(GuestCase):
    def setUp(self):
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        super().setUp()
        self.cluster.until(lambda: self.settings.get(TRUSTED_DATE))

    def problems(self, user):
        return [each.get("problem") for each in self.do(user, "later")["scheduled"]]

    def test_demotion_hides_saved_posts_and_stops_scheduled_ones(self):
        seq = self.do("ana", "publish", channel="salaries", message="secret")["seq"]
        self.do("bia", "save", channel="salaries", seq=seq)
        for place in {"channel": "salaries"}, {"dst": "ana"}:
            self.do("bia", "schedule", message="late", at=self.in_days(0.1), **place)
        self.do("bia", "set", setting="privado", channel="project", value=True)
        self.mark("bia")
        self.assertNotIn("secret", str(self.do("bia", "saved")))
        self.skip_days(0.1)
        self.cluster.run(15)
        self.assertEqual(self.problems("bia"), ["forbidden", "guest_out_of_reach"])
        self.assertEqual(self.texts(channel="salaries", token=self.ana), ["secret"])

    def test_time_after_the_end_is_refused_unless_a_weekly_post_only_runs_into_it(self):
        self.invite_guest("eva", "project", guest_until=self.in_days(1))
        post = {"channel": "project", "message": "hi", "weekly": True, "time_zone": "UTC"}
        number = self.do("eva", "schedule", at=self.in_days(0.5), **post)["number"]
        seq = self.do("bia", "publish", channel="project", message="read this")["seq"]
        for operation, fields in (
            ("schedule", post),
            ("schedule", {"dst": "eva", "message": "note"}),
            ("reschedule", {"number": number, "time_zone": "UTC"}),
            ("remind", {"channel": "project", "seq": seq}),
        ):
            self.expect("hora_apos_visita", "eva", operation, at=self.in_days(1.1), **fields)

    def test_reminder_that_is_due_after_the_end_is_there_on_the_guests_return(self):
        self.invite_guest("eva", "project")
        self.do("eva", "schedule", dst="eva", message="note", at=self.in_days(1.1))
        self.do("root", "set", setting="visitante_ate", which="eva", value=self.in_days(1))
        self.skip_days(1.1)
        self.cluster.run(15)
        self.do("root", "set", setting="visitante_ate", which="eva", value=None)
        [note] = self.do("eva", "history", com="eva")["messages"]
        self.assertEqual((note["message"], self.problems("eva")), ("note", []))

    def test_message_stops_if_its_recipients_access_has_ended_by_then(self):
        self.invite_guest("eva", "project", guest_until=self.in_days(1))
        self.do("bia", "schedule", dst="eva", message="late", at=self.in_days(1.1))
        self.skip_days(1.1)
        self.cluster.run(15)
        self.assertEqual(self.problems("bia"), ["recipient_ended"])

    def test_handle_reaches_a_guest_whose_access_lasts_when_the_post_is_sent(self):
        self.invite_guest("eva", "project", guest_until=self.in_days(1))
        self.do("root", "set_handle", name="oncall", members=["ana", "eva"])
        post = {"channel": "project", "message": "@oncall", "at": self.in_days(1.1)}
        early, _ = (self.do("bia", "schedule", **post)["number"] for _ in range(2))
        self.do("bia", "send_scheduled", number=early)
        self.skip_days(1.1)
        self.cluster.run(15)
        posts = self.do("bia", "history", channel="project")["messages"]
        self.assertEqual([each["mencoes"] for each in posts], [["ana", "eva"], ["ana"]])

    def test_post_that_is_due_after_the_end_waits_for_a_later_date(self):
        self.invite_guest("eva", "project")
        number = self.do("eva", "schedule", channel="project", message="late", at=self.in_days(1.1))["number"]
        self.do("root", "set", setting="visitante_ate", which="eva", value=self.in_days(1))
        self.skip_days(1.1)
        self.cluster.run(15)
        for query in "later", "saved":
            self.expect("visita_encerrada", "eva", query)
        self.assertEqual(self.texts(channel="project", token=self.ana), [])
        self.do("root", "set", setting="visitante_ate", which="eva", value=None)
        self.assertEqual(self.problems("eva"), ["guest_ended"])
        self.do("eva", "send_scheduled", number=number)
        self.assertEqual(self.texts(channel="project", token=self.ana), ["late"])
