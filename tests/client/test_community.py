"""Tests of the methods with which `Board` runs a group, against the real server logic."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import About, Board, Code, GuestTerms, LinkKind, MentionReport, Refused, Unread
from bulletin.core.board.commands import token_id
from bulletin.core.board.setting_values import StoredLink
from bulletin.core.errors import Reason
from bulletin.core.operations import spaces
from bulletin.core.server.reading import space_queries
from tests.client.direct_link import DirectLink
from tests.support.core_backed_board import BOARD_URL, CoreBoard

SETUP_KEY = "s" * 22


class GroupTests(SynchronousTestCase):
    def test_script_sets_up_a_board_and_runs_a_class(self):
        self.successResultOf(self.run_class(CoreBoard().with_page()))

    def test_script_invites_a_guest_and_makes_a_member(self):
        self.successResultOf(self.host_guest(CoreBoard().with_page()))

    async def host_guest(self, core):
        core.configure("link", StoredLink("setup", "", "", 1e12), token_id(SETUP_KEY))
        ana, bia = Board(DirectLink(core), "ana"), Board(DirectLink(core), "bia")
        await ana.set_up(SETUP_KEY, "segredo", board_name="Lab", policy="invite")
        await ana.create("projeto")
        invitation = await ana.create_guest_invitation(["projeto"], until=9e9)
        self.assertEqual(invitation.guests, GuestTerms(("projeto",), 9e9))
        await bia.login("esquecida", invite=invitation.key)
        self.assertEqual([*await bia.channels()], ["projeto"])
        await ana.make_member("bia")
        self.assertEqual([*await bia.channels()], ["geral", "projeto"])
        for until, end in (8e9, 8e9), (None, 8e9), (0, 0):
            await ana.make_guest("bia", until)
            person = await ana.person("bia")
            self.assertEqual((person.is_guest, person.guest_until), (True, end))

    async def run_class(self, core):
        core.configure("link", StoredLink("setup", "", "", 1e12), token_id(SETUP_KEY))
        ana, bia = Board(DirectLink(core), "ana"), Board(DirectLink(core), "bia")
        await ana.set_up(SETUP_KEY, "segredo", board_name="Turma 5", policy="convite")
        self.assertEqual(
            await bia.about(),
            About("Turma 5", "convite", has_administrator=True, page_url="http://10.0.0.1:5559"),
        )

        invitation = await ana.create_invitation()
        self.assertEqual(invitation.address, f"{BOARD_URL}/#invite={invitation.key}")
        await bia.login("esquecida", invite=invitation.key)
        await ana.revoke_link(invitation.id)
        reset = await ana.create_reset_link("bia")
        self.assertEqual([link.id for link in await ana.links()], [reset.id])
        self.assertIs((await bia.check_link(reset.key)).kind, LinkKind.RESET)
        await bia.reset_password(reset.key, "nova")
        await bia.set_display_name("Bia Lima")

        await ana.publish("geral", "Prova, @Bia Lima")
        await bia.publish("geral", "Quando?", reply=1)
        await ana.pin("geral", 1)
        self.assertEqual([post.seq for post in (await bia.pins("geral")).posts], [1])
        self.assertEqual(await bia.reply_counts("geral"), {1: 1})
        self.assertEqual([post.seq for post in (await bia.thread("geral", 2)).posts], [1, 2])
        self.assertEqual([post.seq for post in (await ana.mentions()).posts], [2])
        self.assertEqual(await bia.unread(), (Unread("geral", 2, (1,)),))
        self.assertEqual((await bia.files("geral")).posts, ())
        report = await bia.check_mentions("geral", "@ana @all @caio")
        self.assertEqual(report, MentionReport(("ana",), (), ("caio",), all_denied=True))
        await ana.set_handle("@monitoria", ["ana"])
        self.assertEqual((await bia.check_mentions("geral", "@monitoria")).reached, ("ana",))
        await ana.set_handle("monitoria", [])
        self.assertEqual((await bia.check_mentions("geral", "@monitoria")).empty_handles, ("monitoria",))
        self.failureResultOf(ana.set_handle("monitoria", "ana"), TypeError)

        await ana.set_announcements("geral")
        refused = self.failureResultOf(bia.publish("geral", "oi"), Refused).value
        self.assertIs(refused.refusal.code, Code.FORBIDDEN)
        await ana.set_announcements("geral", enabled=False)
        self.assertEqual((await bia.publish("geral", "oi")).seq, 3)

        await ana.remove_user("bia")
        self.assertEqual([person.is_removed for person in await ana.people()], [False, True])
        refused = self.failureResultOf(bia.publish("geral", "oi"), Refused).value
        self.assertIs(refused.refusal.code, Code.USER_REMOVED)
        refused = self.failureResultOf(bia.channels(), Refused).value
        self.assertIs(refused.refusal.reason, Reason.REMOVED_FROM_BOARD)
        self.assertEqual((await ana.audit_log())[-1]["ajuste"], "banido")
        await ana.restore_user("bia")
        self.assertEqual([person.is_removed for person in await ana.people()], [False, False])

    def test_people_are_listed_across_pages(self):
        core = CoreBoard()
        names = [f"{number:_<64}" for number in range(1100)]
        calls = [core.send("login", user=name) for name in names]
        core.until(lambda: len(core.leader.replica.board.users(None, 1 << 20)[0]) == len(calls))
        people = self.successResultOf(Board(DirectLink(core)).people())
        self.assertEqual(sorted(person.name for person in people), sorted(names))


class SpaceTests(SynchronousTestCase):
    def test_script_runs_spaces_in_batches_and_pages(self):
        self.patch(spaces, "ROLES_PER_REQUEST_MAX", 1)
        self.patch(space_queries, "SPACES_PER_PAGE", 1)
        self.successResultOf(self.run_term(CoreBoard().with_page()))

    def test_path_names_a_channel(self):
        self.successResultOf(self.use_paths(Board(DirectLink(CoreBoard()), "ana")))

    async def use_paths(self, ana):
        await ana.login("segredo")
        for space in "c" * 64, "calc":
            lab = (await ana.create_space(space, {"Mural": "chat", "Lab": "chat"})).channels[1]
            path = f"{space}/lab"
            for _ in range(2):
                self.assertEqual((await ana.publish(path, "oi", id=space[:4])).stream, lab)
            await ana.edit(path, 1, "olá")
            await ana.set_notifications(path, "none")
            await ana.trash_channel(path)
            await ana.restore(path)
            self.assertEqual([post.text for post in (await ana.history(path)).posts], ["olá"])
        self.failureResultOf(ana.publish("calc/nada", "oi"), Refused)

    def test_mistakes_are_corrected_or_named(self):
        self.successResultOf(self.make_mistakes(CoreBoard()))

    async def make_mistakes(self, core):
        ana, bia, caio = (Board(DirectLink(core), user) for user in ("ana", "bia", "caio"))
        for board, password in ((ana, "segredo"), (bia, "segredo"), (caio, None)):
            await board.login(password)
        await ana.create_space("calc", {"Mural": "discussion"}, roles={"Bia": "member"})
        await ana.set_roles("CALC", {"BIA": "moderator"})
        self.assertEqual((await ana.space_members("calc")).moderators, ("bia",))
        for user, code in (("zzz", Code.NO_SUCH_USER), ("caio", Code.NO_PASSWORD)):
            roles = {"bia": "member", user: "member"}
            for call in (ana.set_roles("calc", roles), ana.create_space("fis", roles=roles)):
                refused = self.failureResultOf(call, Refused).value
                self.assertEqual((refused.refusal.code, refused.name), (code, user))
        lab = await ana.add_space_channel("calc", "Lab", "announcements")
        self.assertEqual(await bia.space_channels("calc"), {"Mural": "calc", "Lab": lab})
        await ana.set_channel_kind(lab, "chat")
        await ana.create("plain")
        for channel in ("plain", lab):
            self.failureResultOf(ana.archive_space(channel), Refused)
            await ana.publish(channel, "a\udc80")
            self.assertEqual((await ana.history(channel)).posts[-1].text, "a\ufffd")
        refused = self.failureResultOf(ana.react(await ana.send("bia", "oi"), "👍"), Refused).value
        self.assertIs(refused.refusal.reason, Reason.ONLY_RECIPIENT_REACTS)
        for call in (ana.create_space("a", ["b"]), ana.create_space("a", roles=["b"]), ana.join_space(None)):
            self.failureResultOf(call, TypeError)

    async def run_term(self, core):
        ana, bia, caio = (Board(DirectLink(core), user) for user in ("ana", "bia", "caio"))
        for board in (ana, bia, caio):
            await board.login(password="segredo")
        await ana.create_space("calc", roles={"bia": "moderator", "caio": "member"}, language="en")
        await ana.create_space("fis", {"Mural": "announcements"})
        lab = await ana.add_space_channel("fis", "Lab")
        link = await ana.create_join_link("fis")
        self.assertEqual((await bia.join_space(link.address)).channels, ("fis", lab))
        self.assertEqual((await ana.check_move(lab, "calc")).gain, ("caio",))
        await ana.move_channel(lab, "calc")
        await ana.archive_space("fis")
        listed = [(space.role, len(space.channels), space.archived) for space in await bia.spaces()]
        self.assertEqual(listed, [("moderator", 4, False), ("member", 1, True)])
        with self.assertRaises(Refused) as caught:
            await ana.set("role", None, channel="calc-chat", which="caio")
        self.assertEqual(caught.exception.refusal.space, "calc")
        self.assertEqual((await ana.set_roles("calc", {"ana": None, "bia": "owner"})).changed, 2)
        self.assertEqual((await caio.space_members("calc")).owners, ("bia",))
        self.assertEqual([space.name for space in await ana.spaces(["calc", "fis"])], ["fis"])
