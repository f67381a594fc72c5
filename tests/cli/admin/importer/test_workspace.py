"""Tests of who gets what when a whole Slack workspace is imported, once or again."""

import csv
import json
from unittest.mock import patch

from bulletin.cli import foreground_job
from bulletin.cli.admin.importer import plan, writer
from bulletin.core.board.settings import any_setting
from bulletin.core.levels import SERVED_LEVEL
from bulletin.i18n import UserError
from tests.cli.admin.importer.case import ImportCase, said, ts
from tests.support.memory_cluster import MemoryCluster

KEY = "bib_" + "k" * 32
DAY = "2023-11-14.json"


def company():
    """Return an export. Fabi and Gil never wrote in public, and the guest Hugo has left the private channel."""
    users = [
        {"id": "U1", "name": "dora", "profile": {"title": "Designer"}},
        {"id": "U2", "name": "edu"},
        {"id": "U3", "name": "fabi"},
        {"id": "U4", "name": "gil"},
        {"id": "U5", "name": "hugo", "is_restricted": True},
    ]
    general = {"id": "C1", "name": "todos", "is_general": True, "members": ["U1", "U2", "U3", "U4"]}
    return {
        "users.json": users,
        "channels.json": [general, {"id": "C2", "name": "turma", "creator": "U1", "members": ["U1", "U4"]}],
        "groups.json": [{"id": "G1", "name": "chefia", "creator": "U3", "members": ["U1", "U3"]}],
        f"turma/{DAY}": [said(0, "oi", pinned_to=["C2"]), said(1, "tchau", "U2")],
        f"chefia/{DAY}": [said(2, "segredo", "U3"), said(3, "fui", "U5")],
    }


ROSTERS = {
    "todos": {},
    "turma": {"dora": "dono", "gil": "membro"},
    "chefia": {"dora": "membro", "fabi": "dono"},
}


class WorkspaceCase(ImportCase):
    def setUp(self):
        super().setUp()
        self.token("ana")
        self.set_up_team()

    def set_up_team(self):
        for setting, value in ("politica", "convite"), ("finalidade", "equipe"), ("adesao", True):
            self.operate("set", setting=setting, value=value)

    def operate(self, operation, **fields):
        reply = self.administer(operation, **fields)
        self.assertNotIn("erro", reply)
        return reply

    def setting(self, channel, name):
        """Read the stored value, since the operator can't see into a private channel."""
        values = dict(self.cluster.leader.replica.board.settings.get_all(any_setting(name), channel))
        return values.get("", values)

    def rosters(self):
        return {channel: self.setting(channel, "papel") for channel in ROSTERS}

    def people(self):
        return {person["name"]: person for person in self.operate("people")["people"]}

    def pins(self, channel="turma"):
        return [post["message"] for post in self.operate("pins", channel=channel)["messages"]]

    def history(self, channel):
        return [post["message"] for post in self.operate("history", channel=channel)["messages"]]

    def titles(self):
        people = self.operate("find_people", names=["dora"])["people"]
        return [person.get("about") for person in people]

    def links(self, files, *words):
        path = self.folder / "links.csv"
        self.imports(self.zip(files), "--links", path, *words)
        rows = dict(csv.reader(path.read_text("utf-8-sig").splitlines()))
        path.unlink()
        return {name: url.partition("=")[2] for name, url in rows.items()}

    def names(self, text):
        return "--names", self.write("names.txt", text)

    def interrupt_at(self, is_last):
        def check(body):
            if is_last(json.loads(body)):
                self.before_request = lambda _body: None
                raise UserError("interrupted")

        self.before_request = check


class ChannelTests(WorkspaceCase):
    def test_colleague_logs_in_by_a_link_and_reads_only_their_channels(self):
        links = self.links(company(), "--public")
        self.assertEqual(self.rosters(), ROSTERS)
        self.assertEqual(list(links), ["dora", "edu", "fabi", "gil", "hugo"])
        self.assertEqual([each["excluded"] for each in self.shown("channel")], [[], [], ["hugo"]])
        for user, can_read in ("fabi", True), ("gil", False), ("hugo", False):
            self.done("reset_password", user=user, key=links[user], password="minha")
            login = {"user": user, "token": self.token(user, "minha")}
            self.assertEqual("messages" in self.ask("history", channel="chefia", **login), can_read, user)
            self.assertEqual("chefia" in self.done("channels", **login)["channels"], can_read, user)
        fabi = self.token("fabi", "minha")
        self.assertEqual(self.lines("chefia", user="fabi", token=fabi), ["fabi: segredo", "hugo: fui"])

    def test_option_private_admits_the_members_and_not_the_authors(self):
        self.assertEqual(self.run_import(self.zip(company()), "--private", "--yes", json_output=False), 0)
        self.assertEqual(self.setting("turma", "papel"), ROSTERS["turma"])
        self.assertTrue(self.setting("turma", "privado"))
        self.assertRegex(self.out, r"#turma.*: edu")

    def test_narrowest_entry_counts_whichever_file_has_it(self):
        files = company()
        listed = {"members": ["U1", "U2"]}
        files["channels.json"] += [
            listed | {"id": "C3", "name": "marcado", "is_private": True},
            listed | {"id": "C4", "name": "duplo"},
            listed | {"id": "D1", "name": "direto", "is_im": True},
        ]
        files["groups.json"] += [
            {"id": "G2", "name": "Duplo", "members": ["U2", "U3"]},
            listed | {"id": "G3", "name": "trio", "is_mpim": True, "is_private": True},
            listed | {"id": "G4", "name": "mpdm-dora--edu-1"},
            listed | {"id": "G5", "name": "conversa"},
        ]
        self.imports(self.zip(files | {"mpims.json": [{"id": "G5", "name": "conversa"}]}))
        readers = {each["channel"]: each["members"] for each in self.shown("channel")[2:]}
        self.assertEqual(readers, {"marcado": ["dora", "edu"], "Duplo": ["edu"], "chefia": ["dora", "fabi"]})
        self.assertTrue(all(self.setting(channel, "privado") for channel in readers))
        self.assertEqual(self.omitted()["private_conversations"], 4)

    def test_private_channel_changes_nothing_in_public(self):
        files = company()
        files["groups.json"] += [{"id": "G2", "name": "edu", "topic": {"value": "<@U6>"}}]
        files["users.json"] += [{"id": "U6", "name": "Dora"}]
        files[f"chefia/{DAY}"] += [said(4, "oi", "U9", user_profile={"name": "advogada"})]
        files[f"turma/{DAY}"] = [said(0, "<#G1> <@U9> <@U2> <@U1>")]
        self.imports(self.zip(files))
        self.assertRegex(self.history("turma")[0], r"^\S*G1 \S*U9 @edu @dora$")
        self.assertRegex(self.err, "no members.*: edu-2")

    def test_owner_is_a_creator_who_is_still_an_ordinary_member(self):
        files = company()
        files["users.json"] += [
            {"id": "U6", "name": "app", "is_bot": True},
            {"id": "U7", "name": "ex", "deleted": True},
        ]
        files[f"turma/{DAY}"] += [said(5, "oi", "U6"), said(6, "oi", "U7")]
        files["groups.json"] = [
            {"name": f"de-{id_}", "creator": id_, "members": ["U1", "U5", "U6", "U7"]}
            for id_ in ("U1", "U2", "U5", "U6", "U7")
        ]
        self.imports(self.zip(files))
        self.assertEqual(self.omitted()["owners"], 4)
        for number, channel in enumerate(files["groups.json"]):
            expected = {"dora": "membro" if number else "dono", "hugo": "membro"}
            self.assertEqual(self.setting(channel["name"], "papel"), expected)

    def test_members_beyond_one_request_are_added_too(self):
        self.patch(writer, "ROLES_PER_REQUEST_MAX", 1)
        self.imports(self.zip(company()))
        self.assertEqual(self.rosters(), ROSTERS)

    def test_pins_come_from_the_messages_and_from_the_list(self):
        self.patch(plan, "PINS_MAX", 2)
        files = company()
        files[f"turma/{DAY}"] += [said(5, "regras", pinned_to=["C2"]), said(6, "solta")]
        pins = [{"id": ts(1)}, {"id": ts(5)}, {"id": ts(99)}, {"id": "F1"}]
        files["channels.json"][1] |= {"pins": pins, "is_archived": True}
        self.imports(self.zip(files))
        self.assertEqual((self.pins(), self.omitted()["pins"]), (["regras", "tchau"], 3))

    def test_description_becomes_the_topic_if_there_is_none(self):
        files = company()
        files["channels.json"][1] |= {"topic": {"value": "Hoje"}, "purpose": {"value": "Sempre"}}
        files["groups.json"][0] |= {"topic": {"value": ""}, "purpose": {"value": "Decidir"}}
        self.imports(self.zip(files))
        self.assertEqual([self.setting(name, "topico") for name in ("turma", "chefia")], ["Hoje", "Decidir"])
        self.assertEqual(self.omitted(), {"descriptions": 1})

    def test_preview_says_when_everybody_will_see_the_private_names(self):
        for policy, warns in ("convite", False), ("contas", True):
            self.operate("set", setting="politica", value=policy)
            self.run_import(self.zip(company()), "--dry-run", json_output=False)
            self.assertEqual("names of the private channels" in self.out, warns)


class PeopleTests(WorkspaceCase):
    def test_preview_counts_what_stays_out(self):
        self.operate("set", setting="adesao", value=None)
        self.operate("set", setting="perfis", value="desligados")
        files = company() | {"canvases.json": [{}, {}]}
        files["users.json"][1] |= {"is_admin": True, "tz": "Asia/Tokyo"}
        files["users.json"][1]["profile"] = {"email": "edu@example.org", "phone": "555"}
        files["users.json"] += [{"id": "U6", "deleted": True}, {"id": "U7", "is_bot": True}]
        files["groups.json"][0]["members"] += ["U6", "U99"]
        self.imports(self.zip(files))
        single = (
            "administrators email_addresses time_zones profile_details titles memberships unlisted_members"
        )
        self.assertEqual(self.omitted(), dict.fromkeys(single.split(), 1) | {"canvases": 2, "people": 2})
        self.assertFalse(self.people()["edu"]["administrator"])
        self.operate("set", setting="perfis", value="ligados")
        self.assertEqual(self.titles(), [None])

    def test_title_becomes_one_line_in_a_new_account_only(self):
        files = company()
        files["users.json"][0]["profile"]["title"] = "Chefe\n\u202ede " + "é" * 200
        files["users.json"][1]["profile"] = {"title": "Dev"}
        self.imports(self.zip(files), *self.names("edu = ana"))
        self.assertEqual((self.titles(), self.omitted()), (["Chefe de " + "é" * 75], {"titles": 1}))

    def test_people_of_other_companies_are_guests_and_get_a_link_only_while_they_are_members(self):
        files = company()
        for user in files["users.json"]:
            user["team_id"] = "T1"
        files["users.json"] += [{"id": "U6", "name": "cliente", "team_id": "T2"}]
        files[f"turma/{DAY}"] += [said(n, "oi", f"U{n}", user_profile={"name": f"fora{n}"}) for n in (7, 8)]
        files["channels.json"][1]["members"] += ["U6", "U7"]
        outsiders = {"cliente", "fora7", "fora8"}
        self.assertEqual(outsiders - self.links(files).keys(), {"fora8"})
        self.assertEqual(outsiders - self.setting("turma", "papel").keys(), {"fora8"})
        self.assertTrue(all(self.people()[name]["guest"] for name in outsiders))

    def test_people_of_another_company_are_guests_even_if_they_outnumber_the_staff(self):
        files = company()
        for user in files["users.json"]:
            user["team_id"] = "T2"
        files["users.json"][0] |= {"team_id": "T1", "is_primary_owner": True}
        self.imports(self.zip(files))
        self.assertEqual([self.people()[name].get("guest") for name in ("dora", "edu")], [None, True])

    def test_of_an_organization_only_this_workspaces_members_get_accounts(self):
        files = company()
        files["org_users.json"] = [*files.pop("users.json"), {"id": "U6", "name": "longe"}]
        self.assertEqual(list(self.links(files)), ["dora", "edu", "fabi", "gil"])
        self.assertNotIn("longe", self.people())

    def test_community_beyond_the_limit_loses_only_its_onlookers(self):
        self.patch(plan, "AUTHORS_MAX", 5)
        files = company()
        files["users.json"] += [{"id": "U6", "name": "ivo"}]
        files["groups.json"][0]["members"] += ["U6"]
        self.assertEqual(list(self.links(files)), ["dora", "edu", "fabi", "hugo", "ivo"])
        self.assertEqual(self.omitted(), {"people": 1})

    def test_silent_colleague_gets_an_existing_account_only_through_the_file_of_names(self):
        files = company()
        files["users.json"] += [{"id": "U6", "name": "ana"}]
        files["groups.json"][0]["members"] += ["U6"]
        self.assertEqual(self.run_import(self.zip(files), "--yes"), 1)
        self.assertIn("ana = ana", self.err)
        self.imports(self.zip(files), *self.names("ana = ana"))
        self.assertEqual(self.setting("chefia", "papel")["ana"], "membro")

    def test_webhook_takes_the_name_of_a_bot_but_not_of_a_former_colleague(self):
        files = company()
        files["users.json"] += [
            {"id": "U6", "name": "jira_cloud", "real_name": "Jira Cloud", "is_bot": True},
            {"id": "U7", "name": "ex", "deleted": True},
        ]
        alert = said(7, "disco cheio", None, username="Alertmanager")
        files[f"turma/{DAY}"] += [said(5, "oi", "U6"), said(6, "oi", "U7"), alert]
        self.imports(self.zip(files))
        here = {"channel": "turma", "careful": True}
        for number, name in enumerate(("Alertmanager", "Jira Cloud", "jira_cloud")):
            self.operate("create_webhook", name=name, key=f"{KEY}{number}", **here)
            self.done("hook", user=name, channel="turma", message="de novo", token=f"{KEY}{number}")
        self.assertEqual(self.administer("create_webhook", name="ex", key=KEY, **here)["erro"], "nome_em_uso")
        self.imports(self.zip(files))
        self.assertEqual({each["account"] for each in self.shown("author")} - {"inactive"}, {"imported"})
        self.assertEqual(self.history("turma")[-4:], ["disco cheio", *["de novo"] * 3])

    def test_removing_a_bot_stops_the_webhook_that_has_taken_its_name(self):
        files = company()
        files[f"turma/{DAY}"] += [said(7, "oi", None, username="CI")]
        self.imports(self.zip(files))
        self.operate("create_webhook", channel="turma", name="CI", key=KEY)
        for words, works in (["--keep-webhooks"], True), ([], False):
            self.assertEqual(self.run_command("users", "CI", "remove", *words), 0, self.err)
            reply = self.ask("hook", user="CI", channel="turma", message="de novo", token=KEY)
            self.assertEqual("erro" not in reply, works)

    def test_removing_a_bot_that_was_let_back_in_stops_the_webhook_too(self):
        files = company()
        files[f"turma/{DAY}"] += [said(7, "oi", None, username="CI")]
        self.imports(self.zip(files))
        self.operate("set", setting="banido", which="CI", value=None)
        self.operate("create_webhook", channel="turma", name="CI", key=KEY)
        self.assertEqual(self.run_command("users", "CI", "remove"), 0, self.err)
        self.assertIn("erro", self.ask("hook", user="CI", channel="turma", message="de novo", token=KEY))

    def test_removal_of_a_passwordless_name_that_a_webhook_has_taken_can_be_undone(self):
        self.imports(self.zip(company()))
        self.operate("login", user="CI")
        self.operate("create_webhook", channel="turma", name="CI", key=KEY)
        for action in "remove", "remove", "restore":
            self.assertEqual(self.run_command("users", "CI", action), 0, self.err)
        self.done("hook", user="CI", channel="turma", message="de novo", token=KEY)

    def test_bots_account_that_a_person_has_claimed_is_like_any_other(self):
        files = company()
        files[f"turma/{DAY}"] += [said(7, "oi", None, username="Rui")]
        self.imports(self.zip(files))
        self.operate("set", setting="banido", which="Rui", value=None)
        self.operate("create_link", kind="reset", which="Rui", key=KEY)
        self.done("reset_password", user="Rui", key=KEY, password="minha")
        self.assertEqual(
            self.administer("create_webhook", channel="turma", name="Rui", key=KEY)["erro"], "nome_em_uso"
        )


class RepetitionTests(WorkspaceCase):
    def test_later_changes_stay(self):
        self.imports(self.zip(company()))
        self.operate("set", setting="papel", channel="chefia", which="dora", value=None)
        self.operate("set", setting="papel", channel="turma", which="dora", value="membro")
        self.operate("set", setting="banido", which="gil", value=True)
        self.operate("set", setting="administrador", which="ana", value=True)
        self.done("pin", channel="turma", seq=1, remove=True, user="ana", token=self.token("ana"))
        self.operate("set_profile", which="dora", remove=["about"])
        before = self.rosters(), self.people()
        self.assertNotIn("gil", self.links(company()))
        self.assertEqual((self.rosters(), self.people()), before)
        self.assertEqual((self.pins(), self.titles()), ([], [None]))

    def test_preview_shows_who_is_a_guest_today(self):
        self.imports(self.zip(company()))
        self.operate("set", setting="visitante", which="gil", value=True)
        self.operate("set", setting="visitante", which="hugo", value=None)
        self.imports(self.zip(company()), "--dry-run")
        self.assertEqual([each["user"] for each in self.shown("author") if each.get("guest")], ["gil"])

    def test_import_that_is_interrupted_after_every_write_ends_the_same(self):
        files = company()
        files["groups.json"] += [{"name": "vazio", "members": ["U2"]}]
        files[f"turma/{DAY}"] += [said(7, "fim", None, username="CI", pinned_to=["C2"])]
        self.patch(writer, "BATCH_REQUESTS_MAX", 1)
        seen, runs, status = set(), 0, 1

        def is_new_write(request):
            fields = request["dados"]
            step = [*fields, *map(fields.get, ("user", "canal", "numero", "ajuste", "qual"))]
            is_new = str(step) not in seen
            seen.add(str(step))
            return is_new

        while status:
            self.interrupt_at(is_new_write)
            status, runs = self.run_import(self.zip(files), "--yes"), runs + 1
            self.assertTrue(not status or "interrupted" in self.err, self.err)
        self.assertGreater(runs, 15)
        self.assertEqual((self.rosters(), self.setting("vazio", "papel")), (ROSTERS, {"edu": "membro"}))
        self.assertEqual((self.pins(), self.titles()), (["fim", "oi"], ["Designer"]))
        self.assertTrue(self.people()["CI"]["removed"])

    def test_member_who_is_removed_before_the_first_post_stays_out(self):
        self.interrupt_at(lambda request: "segredo" in request["dados"].values())
        self.assertEqual(self.run_import(self.zip(company()), "--yes"), 1)
        self.operate("set", setting="papel", channel="chefia", which="dora", value=None)
        self.imports(self.zip(company()))
        self.assertEqual(self.setting("chefia", "papel"), {"fabi": "dono"})

    def test_skipped_private_channel_can_follow_later(self):
        self.imports(self.zip(company()), *self.names("#chefia = -"))
        self.assertNotIn("chefia", self.operate("channels")["channels"])
        self.imports(self.zip(company()))
        self.assertEqual(self.rosters(), ROSTERS)

    def test_deleted_channel_stays_deleted_when_links_are_renewed(self):
        self.imports(self.zip(company()))
        for channel in "turma", "chefia":
            self.operate("set", setting="removido", channel=channel, value=True)
        self.assertEqual(list(self.links(company())), ["dora", "edu", "fabi", "gil", "hugo"])
        self.assertEqual(ROSTERS.keys() & self.operate("channels")["channels"], {"todos"})
        self.assertRegex(self.err, "chefia, turma.*--bring-back")
        self.imports(self.zip(company()), "--bring-back", "#chefia")
        self.assertEqual(self.rosters(), ROSTERS | {"turma": {}})
        self.assertNotIn("turma", self.operate("channels")["channels"])

    def test_deleted_channel_stays_deleted_when_the_others_are_skipped(self):
        self.imports(self.zip(company()))
        self.operate("set", setting="removido", channel="chefia", value=True)
        accounts = [f"{user['name']} = {user['name']}" for user in company()["users.json"]]
        self.imports(self.zip(company()), *self.names("\n".join(["#todos = -", "#turma = -", *accounts])))
        self.assertNotIn("chefia", self.operate("channels")["channels"])

    def test_first_import_takes_the_name_of_a_deleted_channel(self):
        self.operate("channel", channel="turma")
        self.operate("set", setting="removido", channel="turma", value=True)
        self.imports(self.zip(company()))
        self.assertEqual(self.history("turma"), ["oi", "tchau"])

    def test_removed_display_name_stays_removed(self):
        files = company()
        files["users.json"][3]["real_name"] = "Gil Paz"
        self.imports(self.zip(files))
        self.operate("set", setting="apelido", which="gil", value=None)
        self.imports(self.zip(files))
        self.assertEqual(self.people()["gil"]["display_name"], "")

    def test_preview_names_the_channel_that_a_forgotten_file_of_names_had_skipped(self):
        self.imports(self.zip(company()), *self.names("#chefia = -"))
        self.assertEqual(self.run_import(self.zip(company()), "--dry-run", json_output=False), 0)
        self.assertRegex(self.err, "adds.*: chefia\n")
        self.assertRegex(self.out, "turma .* unchanged")

    def test_refusal_points_to_a_forgotten_option_private(self):
        self.imports(self.zip(company()), "--private")
        self.assertEqual(self.run_import(self.zip(company()), "--yes"), 1)
        self.assertIn("--private", self.err)

    def test_account_of_another_person_gets_no_private_channel(self):
        self.imports(self.zip(company()), *self.names("#chefia = -\ngil = fabi\nfabi = -"))
        self.assertEqual(self.run_import(self.zip(company()), "--yes"), 1)
        self.assertIn("fabi = ", self.err)

    def test_workspaces_without_public_posts_are_told_apart(self):
        files = company()
        del files[f"turma/{DAY}"]
        self.imports(self.zip(files))
        other = files | {"channels.json": [], "groups.json": [{"name": "outra", "members": ["U3"]}]}
        self.assertEqual(self.run_import(self.zip(other | {f"outra/{DAY}": [said(9, "oi")]}), "--yes"), 1)
        self.assertIn("fabi = ", self.err)


class EarlierVersionTests(WorkspaceCase):
    def import_as_version_2(self, files, *words):
        """Import the public channels and their authors, whose marks name only the export."""
        with (
            patch.object(plan.Plan, "mark", lambda plan, _author: plan.export),
            patch.object(plan.Plan, "add_colleagues"),
        ):
            self.imports(self.zip(files | {"groups.json": []}), *words)

    def test_marks_are_those_of_version_2(self):
        """That version has computed these digests."""
        self.imports(self.zip(company()))
        progress = self.operate("imports", source="fc28296626a836d968eb8b4e7713edfb")
        self.assertEqual(
            (progress["origens"]["turma"], len(progress["marcas"])), ("964ab85715f288b8170bdc87ff91ca14", 5)
        )

    def test_import_gains_only_what_it_lacks(self):
        files = company()
        files["users.json"][1]["deleted"] = True
        self.import_as_version_2(files)
        self.operate("set", setting="banido", which="edu", value=None)
        before = self.setting("turma", "papel")
        self.imports(self.zip(files))
        self.assertEqual(self.rosters(), ROSTERS | {"turma": before})
        self.assertEqual(self.history("turma"), ["oi", "tchau"])
        self.assertEqual([self.people()[name]["removed"] for name in ("edu", "gil")], [False, False])

    def test_new_accounts_alone_need_a_confirmation(self):
        files = company() | {"groups.json": []}
        self.import_as_version_2(files)
        self.patch(foreground_job, "can_prompt", lambda: False)
        self.assertEqual(self.run_import(self.zip(files)), 1)
        self.assertNotIn("gil", self.people())

    def test_channel_that_was_formatted_differently_stays_but_proves_no_account(self):
        files = company()
        self.import_as_version_2(files | {f"turma/{DAY}": [said(0, "~oi~"), said(1, "tchau", "U2")]})
        self.assertEqual(self.run_import(self.zip(files), "--yes"), 1)
        self.assertEqual([line for line in self.err.splitlines() if " = " in line], ["    dora = dora"])
        self.assertEqual(self.run_import(self.zip(files), "--yes", "--private"), 1)
        self.assertIn("#turma = ", self.err)
        self.imports(self.zip(files), *self.names("dora = dora"))
        self.assertEqual(self.history("turma"), ["~~oi~~", "tchau"])
        self.assertEqual(self.setting("chefia", "papel"), ROSTERS["chefia"])

    def test_name_that_was_given_to_another_person_opens_no_private_channel(self):
        self.import_as_version_2(company(), *self.names("dora = edu\nedu = dora"))
        self.assertEqual(self.run_import(self.zip(company()), "--yes"), 1)
        self.assertNotIn("chefia", self.operate("channels")["channels"])


class HeldUpgradeTests(WorkspaceCase):
    def setUp(self):
        form = MemoryCluster.form

        def form_held(cluster):
            for server in cluster.servers:
                server.settings = {"newest_level": SERVED_LEVEL}
            form(cluster)

        self.patch(MemoryCluster, "form", form_held)
        super().setUp()

    def set_up_team(self):
        self.operate("set", setting="politica", value="convite")

    def test_private_channels_arrive_and_the_preview_says_what_needs_the_upgrade(self):
        files = company()
        files["groups.json"][0]["is_archived"] = True
        files[f"turma/{DAY}"] += [said(7, "oi", None, username="CI")]
        self.imports(self.zip(files))
        self.assertEqual(self.rosters(), ROSTERS | {"turma": {"dora": "dono"}})
        self.assertEqual(self.omitted(), {"pins": 1, "titles": 1, "memberships": 1})
        self.assertIn("upgrade --finish", self.err)
        self.assertEqual(
            self.administer("create_webhook", channel="turma", name="CI", key=KEY)["erro"], "nome_em_uso"
        )
