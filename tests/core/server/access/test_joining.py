"""Joining and leaving public channels: who may, what is unread, and what the roles mean afterwards."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import ARRIVAL
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.server.reading import public_channel_queries, queries
from tests.core.server.access.guest_case import MEMBER_KEY
from tests.core.server.access.joining_case import HERE, JoiningCase
from tests.core.server.set_up_case import SETUP
from tests.generated.board import CheckedBoard, Request
from tests.generated.script import founding

FORBIDDEN = "sem_permissao"


class MembershipTests(JoiningCase):
    def audited(self):
        return self.do("root", "settings", registro=True)["settings"]["registro"]

    def test_own_join_and_leave_are_not_audited_but_adding_somebody_is(self):
        before = self.audited()
        self.enter("ana")
        self.assertEqual(self.own("ana")["aderidos"], ["project", "salaries"])
        self.leave("ana")
        self.assertEqual((self.own("ana")["aderidos"], self.audited()), (["salaries"], before))
        self.add("ana", "caio")
        self.leave("bia")
        entries = [(each["user"], each["qual"], each["valor"]) for each in self.audited()[len(before) :]]
        self.assertEqual(entries, [("ana", "caio", "membro"), ("bia", "bia", None)])

    def test_every_other_change_of_ones_own_role_and_every_removal_is_audited(self):
        self.do("bia", "channel", channel="closed", private=True)
        self.add("bia", "ana", channel="closed")
        self.enter("caio")
        before = len(self.audited())
        self.change("bia", "papel", None, which="caio")
        self.leave("ana", "closed")
        self.enter("root", "closed")
        entries = [(each["user"], each["qual"], each["valor"]) for each in self.audited()[before:]]
        self.assertEqual(entries, [("bia", "caio", None), ("ana", "ana", None), ("root", "root", "membro")])

    def test_only_joinable_channels_can_be_joined(self):
        for setting, closed, opened, fields in (
            ("privado", True, None, HERE),
            ("para_todos", True, None, HERE),
            ("adesao", None, True, {}),
            ("politica", "contas", "convite", {}),
        ):
            self.do("root", "set", setting=setting, value=closed, **fields)
            self.expect(FORBIDDEN, "ana", "set_roles", space="project", members=["ana"])
            self.do("root", "set", setting=setting, value=opened, **fields)
        self.expect(FORBIDDEN, "caio", "set_roles", space="course", members=["caio"])
        self.enter("ana")

    def test_members_neither_promote_nor_demote_nor_remove(self):
        self.add("ana", "ana", "bia", "caio")
        for fields in (
            {"owners": ["ana"]},
            {"remove": ["caio"]},
            {"members": ["ana"], "moderators": ["caio"]},
        ):
            self.assertEqual(self.send("ana", "set_roles", space="project", **fields)["status"], "erro")
        self.expect(FORBIDDEN, "ana", "set", **HERE, setting="papel", which="caio", value=None)
        self.assertEqual(self.roster(), {"ana": "membro", "bia": "dono", "caio": "membro"})

    def test_only_owners_add_guests_and_bots(self):
        self.invite_guest("gil", "salaries")
        self.add_bot("ana", "helper")
        for sender, added in (("ana", "gil"), ("ana", "helper"), ("helper", "helper")):
            self.expect(FORBIDDEN, sender, "set_roles", space="project", members=[added])
        self.expect(FORBIDDEN, "gil", "set_roles", space="salaries", members=["caio"])
        self.assertEqual(self.send("gil", "set_roles", space="project", members=["gil"])["status"], "erro")
        self.add("bia", "gil", "helper")

    def test_block_keeps_somebody_from_adding_the_blocker(self):
        self.change("caio", "bloqueado", which="ana")
        self.assertEqual(self.add("ana", "caio")["left_out"], ["caio"])

    def test_contact_rule_allows_only_the_own_join(self):
        self.operate("set", setting="contato", value="professores")
        self.enter("ana")
        self.assertEqual(self.send("ana", "set_roles", space="project", members=["caio"])["status"], "erro")
        self.leave("ana")

    def test_only_the_own_join_unmutes(self):
        for user in ("ana", "caio"):
            self.choose(user, "nada")
            self.add("ana", user)
        self.assertEqual([self.own(user)["avisos"] for user in ("ana", "caio")], [{}, {"project": "nada"}])

    def test_joining_and_a_promotion_keep_the_chosen_level(self):
        self.choose("ana", "tudo")
        self.enter("ana")
        self.change("bia", "papel", "moderador", which="ana")
        self.assertEqual(self.own("ana")["avisos"], {"project": "tudo"})

    def test_owner_cannot_clear_the_level_of_somebody_who_has_not_joined(self):
        self.choose("ana", "tudo")
        self.change("bia", "papel", None, which="ana")
        self.assertEqual(self.own("ana")["avisos"], {"project": "tudo"})

    def test_every_way_out_clears_the_level_the_star_and_the_arrival(self):
        self.say("hello")
        self.add("ana", "ana", "caio")
        for user, by in (("ana", "ana"), ("caio", "bia"), ("root", "root")):
            self.choose(user, "tudo")
            self.change(user, "canal_favorito", which="project")
            self.change(by, "papel", None, which=user)
            self.assertEqual([self.own(user)[each] for each in ("avisos", "canal_favorito")], [{}, {}])
        self.assertEqual(self.cluster.leader.replica.board.settings.get_all(ARRIVAL, "project"), {})

    def test_taking_part_does_not_join(self):
        seq = self.say("@ana hello")
        self.say("hello", "ana", reply=seq)
        self.do("caio", "follow", **HERE, seq=seq)
        self.change("caio", "canal_favorito", which="project")
        self.assertEqual(self.roster(), {"bia": "dono"})

    def test_bots_stay_when_their_member_leaves_until_the_channel_closes(self):
        self.invite_guest("gil", "project")
        self.add_bot("ana", "helper")
        self.add("bia", "ana", "helper")
        self.leave("ana")
        self.assertIn("helper", self.roster())
        self.change("bia", "privado")
        self.assertEqual(self.roster(), {"bia": "dono"})

    def test_bot_is_demoted_with_its_owner_and_stays_only_as_a_member(self):
        self.add_bot("ana", "helper")
        for user in "ana", "helper":
            self.change("bia", "papel", "dono", which=user)
        for role, bots_role in ("moderador", "moderador"), (None, "membro"):
            self.change("bia", "papel", role, which="ana")
            self.assertEqual(self.roster()["helper"], bots_role)

    def test_guests_bot_leaves_with_its_owner(self):
        self.add_bot("caio", "helper")
        self.mark("caio")
        self.add("bia", "caio", "helper")
        self.change("bia", "papel", None, which="caio")
        self.assertEqual(self.roster(), {"bia": "dono"})
        self.expect(FORBIDDEN, "helper", "history", **HERE)

    def test_large_roster_is_left_out_of_events(self):
        self.patch(queries, "BRIEF_JOINED_MAX", 2)
        self.add("ana", "ana", "caio")
        settings = self.do("root", "settings", **HERE, brief=True)["settings"]
        self.assertEqual((settings["papel"], settings["total_membros"]), ({"bia": "dono"}, 3))


class UnreadTests(JoiningCase):
    def mentions(self, user):
        return sorted(post["seq"] for post in self.do(user, "mentions")["messages"])

    def test_outside_only_names_replies_and_followed_threads_count(self):
        own, followed = self.say("a question", "ana"), self.say("news")
        self.do("ana", "follow", **HERE, seq=followed)
        self.say("@all lunch")
        for_ana = [self.say("@ana look"), self.say("an answer", reply=own), self.say("more", reply=followed)]
        self.choose("ana", "nada")
        self.assertEqual((self.unread("ana"), self.mentions("ana")), ((3, for_ana), for_ana))
        self.assertEqual((self.unread("caio"), self.mentions("caio")), ((0, []), []))

    def test_being_added_keeps_the_mention_that_called(self):
        self.say("@all lunch")
        call = self.say("@ana can you help?")
        self.say("chatter")
        self.add("bia", "ana")
        self.assertEqual(self.unread("ana"), (1, [call]))
        everyone = self.say("@all dinner")
        self.say("chatter")
        for setting, fields in (("adesao", {}), ("privado", HERE)):
            self.assertEqual(self.unread("ana"), (3, [call, everyone]))
            self.do("root", "set", setting=setting, value=setting == "privado", **fields)
        self.assertEqual(self.unread("ana"), (3, [call, everyone]))

    def test_promotion_keeps_the_unread_posts(self):
        self.enter("ana")
        self.say("chatter")
        self.change("bia", "papel", "moderador", which="ana")
        self.assertEqual(self.unread("ana"), (1, []))

    def test_mark_as_unread_outranks_the_join_before_it(self):
        for _ in range(3):
            self.say("chatter")
        self.enter("ana")
        self.change("ana", "lido", 1, which="project", generation=1)
        self.assertEqual(self.unread("ana"), (2, []))
        self.leave("ana")
        self.enter("ana")
        self.assertEqual(self.unread("ana"), (0, []))

    def test_announcements_begin_with_the_last_five_after_joining(self):
        self.change("bia", "anuncios")
        for _ in range(7):
            self.say("@all news")
        self.assertEqual((self.unread("ana"), self.do("ana", "home")["announcements"]), ((0, []), []))
        self.enter("ana")
        self.assertEqual(self.unread("ana"), (5, []))
        shown = {post["seq"] for post in self.do("ana", "home")["announcements"]}
        self.assertTrue(set() < shown <= {3, 4, 5, 6, 7}, shown)

    def test_chosen_level_counts_everything_also_across_a_join(self):
        self.choose("ana", "mencoes")
        self.say("chatter")
        everyone = self.say("@all lunch")
        self.assertEqual(self.unread("ana"), (2, [everyone]))
        self.enter("ana")
        self.assertEqual(self.unread("ana"), (2, [everyone]))

    def test_bots_are_never_outside(self):
        self.add_bot("ana", "helper")
        self.say("@all lunch")
        self.assertEqual(self.unread("helper"), (1, [1]))

    def test_new_people_are_in_the_channels_for_everybody(self):
        self.change("root", "para_todos")
        self.sign_up("eva", MEMBER_KEY)
        self.do("ana", "channel", channel="later")
        for user, channel in (("bia", "project"), ("ana", "later")):
            self.say("@all lunch", user, channel=channel)
        self.leave("eva")
        self.assertEqual([self.unread("eva", each) for each in ("project", "later")], [(1, [1]), (0, [])])
        self.assertEqual([self.own("eva")[each] for each in ("para_todos", "novos")], [["project"], []])

    def test_outside_channel_still_has_its_generation(self):
        self.say("chatter")
        self.change("ana", "lido", 0, which="project", generation=2)
        states = self.do("ana", "unread", final=True)["conversations"]
        self.assertEqual([each["generation"] for each in states if each["name"] == "project"], [2])

    def test_mail_has_announcements_only_for_members(self):
        self.post("for the members")
        self.assertEqual(self.quoted(self.round()), [])
        self.enter("ana", "avisos")
        self.post("for Ana too")
        self.assertEqual(self.quoted(self.round()), ["for Ana too"])


class SwitchTests(JoiningCase):
    switches_on = False

    def test_switch_keeps_every_mention_and_the_enrolled_peoples_unread_posts(self):
        self.say("chatter")
        call = self.say("@ana @caio look")
        self.add("root", "ana")
        self.switch(is_on=True)
        self.assertEqual((self.unread("ana"), self.unread("caio")), ((2, [call]), (1, [call])))
        self.switch(is_on=False)
        self.assertEqual((self.unread("caio"), self.roster()["ana"]), ((2, [call]), "membro"))

    def test_roles_from_an_interrupted_switch_open_nothing_unnoticed(self):
        self.change("root", "para_todos", channel="avisos")
        self.add("root", "caio")
        self.assertEqual(self.do("bia", "preview_change", **HERE, private=True)["staying_members"], ["caio"])
        self.mark("caio")
        self.assertEqual(self.channels_of("caio"), set())

    def test_board_that_never_switched_keeps_its_rules(self):
        self.add("bia", "ana", "caio")
        self.assertNotIn("aderidos", self.own("ana"))
        self.assertNotIn("staying_members", self.do("bia", "preview_change", **HERE, private=True))
        self.mark("caio")
        self.assertEqual(self.channels_of("caio"), {"project"})


class AccessTests(JoiningCase):
    def test_those_who_joined_are_named_and_keep_a_channel_that_becomes_private(self):
        self.invite_guest("gil", "project")
        self.enter("ana")
        for is_on in (True, False):
            self.switch(is_on=is_on)
            found = self.do("bia", "preview_change", **HERE, private=True)
            self.assertEqual((found["staying_members"], found["dropped_guests"]), (["ana"], ["gil"]))
        self.change("bia", "privado")
        readers = [user for user in ("ana", "caio", "gil") if "project" in self.channels_of(user)]
        self.assertEqual(readers, ["ana"])

    def test_new_guest_loses_the_joined_channels_even_in_the_trash_and_after_switching_off(self):
        for channel, fields in (("old", {}), ("closed", {"private": True}), ("tended", {})):
            self.do("bia", "channel", channel=channel, **fields)
            self.add("bia", "caio", channel=channel)
        self.change("bia", "papel", "moderador", which="caio", channel="tended")
        self.enter("caio")
        self.do("bia", "trash", channel="old")
        self.switch(is_on=False)
        promised = self.do("root", "people", which="caio")["guest_channels"]
        self.mark("caio")
        self.do("bia", "restore", channel="old")
        self.assertEqual([set(promised), self.channels_of("caio")], [{"closed", "tended"}] * 2)

    def test_new_guest_keeps_no_level_or_star_of_a_lost_channel(self):
        self.enter("caio")
        self.choose("caio", "tudo")
        self.change("caio", "canal_favorito", which="project")
        for is_guest in True, False:
            self.mark("caio", is_guest=is_guest)
        self.assertEqual([self.own("caio")[each] for each in ("avisos", "canal_favorito")], [{}, {}])

    def test_guest_keeps_the_channels_of_a_repeated_mark(self):
        self.invite_guest("gil", "project")
        self.mark("gil")
        self.assertEqual(self.channels_of("gil"), {"project"})


class BrowsingTests(JoiningCase):
    def test_pages_have_the_active_public_channels(self):
        self.patch(public_channel_queries, "CHANNELS_PER_PAGE", 2)
        self.do("caio", "channel", channel="closed", private=True)
        self.do("caio", "channel", channel="old")
        self.change("caio", "arquivado", channel="old")
        self.change("root", "para_todos", channel="avisos")
        self.change("bia", "topico", "The next release")
        self.change("ana", "titulo", "Pay", channel="salaries")
        self.enter("caio")
        first = self.do("caio", "public_channels")
        second = self.do("caio", "public_channels", since=first["channels"][-1]["name"])
        self.assertEqual((first["more"], second["more"]), (True, False))
        listed = {each.pop("name"): each for each in first["channels"] + second["channels"]}
        joinable = {"joinable": True, "for_everybody": False}
        self.assertEqual(
            listed,
            {
                "avisos": {"joinable": False, "joined": True, "for_everybody": True},
                "project": joinable | {"joined": True, "member_count": 2, "topic": "The next release"},
                "salaries": joinable | {"joined": False, "member_count": 1, "title": "Pay"},
            },
        )


class HeldUpgradeTests(SynchronousTestCase):
    def test_joining_is_refused_and_hidden(self):
        board = CheckedBoard(level=SERVED_LEVEL)
        founding(board)
        for operation, fields in (
            ("set", {"setting": "adesao", "value": True}),
            ("set", {"setting": "para_todos", "value": True, "channel": "geral"}),
            ("public_channels", {}),
            ("setup", SETUP | {"joining": True}),
        ):
            [answer] = board.send(Request("root", operation, fields))
            self.assertEqual(answer.get("motivo"), "atualizacao_pendente", answer)
        self.assertNotIn("adesao", board.do("root", "settings")["settings"])
        self.assertNotIn("para_todos", board.do("root", "settings", channel="geral")["settings"])
