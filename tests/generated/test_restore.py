"""The rules by which a restore keeps the later board's restrictions, with an example for each."""

import shutil
from contextlib import closing
from pathlib import Path
from unittest.mock import patch

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access.permissions import has_owner, is_managed_by_everybody
from bulletin.core.board.access.profiles import has_profiles
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers.dates import GRACE_SECONDS, remaining_grace
from bulletin.core.board.handlers.periods import PeriodKind, period_of
from bulletin.core.board.model import post_key
from bulletin.core.board.setting_values import StoredProfile
from bulletin.core.board.settings import (
    AUDIT_LOG,
    BLOCKED,
    CHANNEL_DAYS,
    FILE,
    GUEST,
    IDENTITY_OWNER,
    IMPORTED_USER,
    JOIN_LINK,
    KEEP_POSTS,
    LEFTOVERS,
    LINKED_IDENTITY,
    PASSWORD as VERIFIER,
    PAUSE,
    POLL_CLOSED,
    POLL_LOCKED,
    PRIVATE_DAYS,
    PROFILE,
    REACTION,
    READ_POSITION,
    ROLE,
    TOKEN,
    TRASHED,
    TRUSTED_DATE,
    WEBHOOK,
)
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL
from bulletin.core.repairs.merge_report import Kept
from bulletin.core.repairs.merging import BACKUP_MERGED
from bulletin.core.server.auth.passwords import SCRYPT
from bulletin.i18n import UserError
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.recovery.backup_blobs import describe_files
from tests.generated.board import OPERATOR, PASSWORD, CheckedBoard
from tests.generated.merging import Backups
from tests.generated.restoring import save_disk
from tests.generated.script import ANSWER, POLL, QUESTION, founding, key, upload
from tests.support.expiry import expiring_at_once
from tests.support.id_tokens import PROVIDER


class RestoreCase(SynchronousTestCase):
    """Root is the administrator. Ana owns the channels "geral" and "forum", where Bia and Caio have posted."""

    level = NEWEST_LEVEL

    def setUp(self):
        self.board = CheckedBoard(level=self.level)
        founding(self.board)
        self.do, self.set = self.board.do, self.board.set
        self.backups = Backups(self.board)
        self.addCleanup(self.backups.close)

    def back_up(self):
        self.file = self.backups.make()

    def restore(self):
        return self.backups.check_merge(self.file)

    def bring_back(self, *names, over=None):
        return self.backups.restore(self.file, *names, over=over)

    def create_private(self, channel, *members):
        self.do("ana", "channel", channel=channel, private=True)
        for user in members:
            self.set("ana", "papel", "membro", channel=channel, which=user)
        self.do("ana", "publish", channel=channel, message="segredo")

    def create_space(self, name, *members):
        self.create_private(name, *members)
        self.set("ana", "espaco", name, channel=name)

    def assert_kept(self, restored, **expected):
        """Check the whole report. A kind has its names, or its count."""
        report = restored.kept
        found = {
            kind.value: sorted(report.names[kind]) if isinstance(expected.get(kind), list) else count
            for kind, count in report.counts.items()
        }
        self.assertEqual(found, expected)


class JoiningTests(RestoreCase):
    """Bia and Caio have joined Ana's public channel "almoco"."""

    def setUp(self):
        super().setUp()
        self.set("root", "politica", "convite")
        self.set("root", "adesao")
        self.do("ana", "channel", channel="almoco")
        self.do("bia", "set_roles", space="almoco", members=["bia", "caio"])
        self.back_up()

    def members(self, restored):
        return sorted(restored.settings.get_all(ROLE, "almoco"))

    def test_channel_that_became_private_has_only_those_who_stayed(self):
        self.set("bia", "papel", None, channel="almoco", which="bia")
        self.set("ana", "privado", channel="almoco")
        self.assertEqual(self.members(self.restore()), ["ana", "caio"])

    def test_joining_stays_off(self):
        self.set("root", "adesao", None)
        self.assertEqual(self.restore().settings.channels.joinable, set())

    def test_new_guest_gets_no_joined_channel_that_is_deleted_or_brought_back(self):
        self.set("root", "visitante", which="caio")
        self.assertEqual(self.members(self.bring_back("almoco")), ["ana", "bia"])
        self.set("ana", "removido", channel="almoco")
        self.assertEqual(self.members(self.restore()), ["ana", "bia"])

    def test_new_guest_does_not_get_a_deleted_channel_through_its_namesake(self):
        self.set("ana", "removido", channel="almoco")
        self.set("root", "visitante", which="caio")
        self.do("ana", "channel", channel="almoco")
        self.do("ana", "set_roles", space="almoco", members=["caio"])
        restored = self.restore()
        self.assertEqual(
            (self.members(restored), restored.kept.names[Kept.ROLES]), (["ana", "bia"], {"caio"})
        )

    def test_channel_that_is_brought_back_has_no_webhook_of_a_new_guest(self):
        self.set("ana", "papel", "dono", channel="almoco", which="caio")
        for user in "ana", "caio":
            self.do(user, "create_webhook", channel="almoco", name=f"de-{user}", key=key(user))
        self.back_up()
        self.set("root", "visitante", which="caio")
        webhooks = self.bring_back("almoco").settings.get_all(WEBHOOK, "almoco").values()
        self.assertEqual([each.name for each in webhooks], ["de-ana"])


class PeriodTests(RestoreCase):
    """Ana has written to Bia, who has read that, and to a group."""

    def setUp(self):
        super().setUp()
        self.do("ana", "message", dst="bia", message="segredo")
        self.set("bia", "lido", 1, which="ana")
        self.group = self.do("ana", "group", members=["bia", "caio"])["channel"]
        self.do("ana", "publish", channel=self.group, message="segredo")

    def expire(self, kind):
        with expiring_at_once():
            self.do(OPERATOR, "set_period", kind=kind, days=30)
            self.board.jump_clock(0)

    def test_expired_messages_stay_gone_and_their_group_stays(self):
        self.back_up()
        self.expire("private")
        restored = self.restore()
        self.assert_kept(restored, expired_posts=2, settings=[PRIVATE_DAYS])
        self.assertEqual(restored.settings.get_all(READ_POSITION, "bia"), {})
        self.assertNotIn(("bia", 1), self.bring_back("bia").texts())
        self.do(OPERATOR, "set_period", kind="private")
        self.assert_kept(self.restore(), expired_posts=2)

    def test_channel_that_the_period_has_emptied_is_not_taken_for_a_deleted_one(self):
        self.back_up()
        self.expire("channels")
        self.assert_kept(self.restore(), expired_posts=["forum"], settings=[CHANNEL_DAYS])
        self.do(OPERATOR, "set_period", kind="channels")
        self.assert_kept(self.restore(), expired_posts=["forum"])
        self.assertIn(("forum", ANSWER), self.bring_back("forum").texts())

    def test_recreated_channel_returns_into_the_trash_despite_the_period(self):
        self.do(OPERATOR, "set_period", kind="channels", days=30)
        self.back_up()
        self.set("ana", "removido", channel="forum")
        self.do("ana", "channel", channel="forum")
        self.do("bia", "publish", channel="forum", message="oi")
        self.assert_kept(self.restore(), trashed=["forum"])

    def test_later_periods_stay_with_their_wait_and_nothing_expires_right_away(self):
        self.do(OPERATOR, "set_period", kind="private", days=30)
        self.back_up()
        self.do(OPERATOR, "set_period", kind="private")
        self.do(OPERATOR, "set_period", kind="channels", days=90)
        settings = self.restore().settings
        expected = [None, period_of(self.board.state.settings, PeriodKind.CHANNELS)]
        self.assertEqual([period_of(settings, kind) for kind in PeriodKind], expected)
        self.assertEqual(remaining_grace(settings, settings.get(TRUSTED_DATE).time), GRACE_SECONDS)


class ImportTests(RestoreCase):
    """The backup is from before an import, which the operator repeats after the restore."""

    def setUp(self):
        super().setUp()
        self.set("root", "politica", "convite")
        self.back_up()
        for user, source in ("dora", "slack-1"), ("edu", "slack-2"), ("jira", "slack-bot"):
            self.do(OPERATOR, "import_user", user=user, source=source, verifier="01")

    def test_person_who_was_made_a_guest_stays_one_and_can_get_a_link_from_the_import(self):
        self.set("root", "visitante", which="dora")
        restored = self.restore()
        self.assertEqual((restored.settings.guests.names, restored.state.has_user("edu")), ({"dora"}, False))
        self.assertTrue(restored.settings.users.is_unclaimed("dora"))
        self.assertEqual(restored.settings.get(IMPORTED_USER, "dora").source, "slack-1")

    def test_removed_account_still_belongs_to_the_import(self):
        self.set(OPERATOR, "banido", which="jira")
        users = self.restore().settings.users
        self.assertTrue(users.is_banned("jira") and users.is_imported_bot("jira"))


class PurposeTests(RestoreCase):
    """A space's link makes a newcomer a guest on a team's board, and a member on any other."""

    def links_after_restore(self, in_backup, later):
        self.set("root", "politica", "convite")
        self.set("root", "finalidade", in_backup)
        self.create_space("turma")
        self.do("ana", "create_link", kind="join", space="turma", key=key("turma"))
        self.back_up()
        self.set("root", "finalidade", later)
        return self.restore().settings.get_all(JOIN_LINK, "turma")

    def test_link_that_created_only_guests_in_the_backup_creates_no_members(self):
        self.assertFalse(self.links_after_restore("equipe", "escola"))

    def test_link_that_created_only_guests_later_creates_no_members(self):
        self.assertFalse(self.links_after_restore("escola", "equipe"))

    def test_team_keeps_its_link(self):
        self.assertTrue(self.links_after_restore("equipe", "equipe"))


class HandleTests(RestoreCase):
    """Ana and Bia are on call."""

    def setUp(self):
        super().setUp()
        self.do("root", "set_handle", name="oncall", members=["ana", "bia"])
        self.back_up()

    def test_todays_people_stay_on_call(self):
        self.do("root", "set_handle", name="oncall", members=["caio"])
        self.assertEqual(self.restore().settings.handles.people_in("oncall"), ["caio"])

    def test_removed_person_returns_only_if_brought_back(self):
        self.set("root", "banido", which="bia")
        self.assertEqual(self.restore().settings.handles.people_in("oncall"), ["ana"])
        self.assertEqual(self.bring_back("bia").settings.handles.people_in("oncall"), ["ana", "bia"])

    def test_person_whom_the_backup_has_removed_is_in_no_handle(self):
        self.set("root", "banido", which="caio")
        self.back_up()
        self.set("root", "banido", None, which="caio")
        self.do("root", "set_handle", name="oncall", members=["ana", "caio"])
        self.assertEqual(self.restore().settings.handles.people_in("oncall"), ["ana"])

    def test_deleted_handle_stays_deleted_and_keeps_nobody(self):
        self.do("root", "set_handle", name="oncall", remove=True)
        handles = self.bring_back("bia").settings.handles
        self.assertEqual((handles.exists("oncall"), handles.people_in("oncall")), (False, []))


class ProfileTests(RestoreCase):
    def setUp(self):
        super().setUp()
        self.set("root", "politica", "convite")
        self.set("root", "perfis", "ligados")
        away = {"away_until": self.board.cluster.now.wall + 86_400, "away_note": "Ill"}
        self.do("ana", "set_profile", about="Rude", time_zone="Asia/Tokyo", **away)
        self.back_up()

    def test_nothing_withdrawn_returns(self):
        self.do("ana", "set_profile", about="Polite", remove=["time_zone", "away_until"])
        settings = self.restore().settings
        self.assertEqual(settings.get(PROFILE, "ana"), StoredProfile("Polite"))
        self.assertIsNone(settings.get(PAUSE, "ana"))

    def choose_photo(self, user):
        [file] = upload(self.board, user)
        self.do(user, "set_profile", photo=file["id"])
        return file["id"]

    def test_only_an_unchanged_photo_returns(self):
        self.set("root", "politica", "aberto")
        self.board.register("dora", "edu")
        self.set("root", "politica", "convite")
        photos = {user: self.choose_photo(user) for user in ("root", "ana", "bia", "caio", "dora", "edu")}
        self.back_up()
        self.choose_photo("ana")
        self.do("bia", "set_profile", remove=["photo"])
        self.set("root", "banido", which="caio")
        self.board.erase("dora")
        self.do("edu", "set_profile", about="New")
        settings = self.restore().settings
        returned = {user for user, id_ in photos.items() if settings.get(FILE, id_)}
        named = {user for user in photos if (settings.get(PROFILE, user) or StoredProfile()).photo}
        self.assertEqual((returned, named), ({"root", "edu"}, {"root", "edu"}))

    def test_missing_photo_is_named_by_its_owner(self):
        self.choose_photo("ana")
        self.board.check()
        self.assertIn(
            "ana photo.jpg", describe_files(self.board.disk.database, [*self.board.disk.blobs.contents])
        )

    def test_profiles_stay_off_on_a_board_that_is_no_longer_a_teams(self):
        self.set("root", "perfis", None)
        self.set("root", "finalidade", "equipe")
        self.back_up()
        self.set("root", "finalidade", "escola")
        self.assertFalse(has_profiles(self.restore().settings))

    def test_profiles_stay_off(self):
        self.set("root", "perfis", "desligados")
        self.assertFalse(has_profiles(self.restore().settings))


class PeopleTests(RestoreCase):
    def test_later_posts_and_grants_are_lost_and_nothing_else_changes(self):
        self.back_up()
        self.board.register("eva")
        self.set("ana", "papel", "moderador", channel="forum", which="bia")
        self.do("eva", "publish", channel="geral", message="oi")
        restored = self.restore()
        self.assert_kept(restored)
        self.assertFalse(restored.state.has_user("eva"))
        self.assertEqual((restored.kept.lost_posts, restored.kept.lost_accounts), (1, 1))
        _, entry = max(restored.settings.get_all(AUDIT_LOG).items())
        self.assertEqual(entry[1:], ("", BACKUP_MERGED, "", "", True))

    def test_removal_guest_mute_block_and_policy_stay(self):
        self.create_private("diretoria", "bia", "caio")
        self.back_up()
        self.set("root", "politica", "convite")
        self.set("root", "banido", which="bia")
        self.set("root", "visitante", which="caio")
        self.set("ana", "silenciado", 600, channel="diretoria", which="caio")
        self.set("ana", "bloqueado", which="caio")
        self.assert_kept(
            self.restore(), removed=["bia"], guests=["caio"], mutes=["caio"], blocks=[], settings=["politica"]
        )

    def test_guests_access_ends_at_the_earlier_date(self):
        now = self.board.cluster.now.wall
        soon, late = now + 86_400, now + 9 * 86_400
        ends = {"ana": (None, soon), "bia": (soon, late), "caio": (late, soon)}
        self.set("root", "politica", "convite")
        for user, (end, _) in ends.items():
            self.set("root", "visitante", which=user)
            self.set("root", "visitante_ate", end, which=user)
        self.back_up()
        for user, (_, end) in ends.items():
            self.set("root", "visitante_ate", end, which=user)
        self.assertEqual([*map(self.restore().settings.guests.end_of, ends)], [soon] * 3)

    def test_lifted_restrictions_return_with_the_backup(self):
        self.set("root", "banido", which="bia")
        self.back_up()
        self.set("root", "banido", None, which="bia")
        self.assertTrue(self.restore().settings.users.is_banned("bia"))

    def test_changed_new_and_removed_passwords_lock_their_accounts(self):
        self.back_up()
        self.do("bia", "login", password=PASSWORD, new_password="outro segredo")
        self.board.register("davi")
        self.set("root", "senha", None, which="caio")
        self.assert_kept(self.restore(), locked=["bia", "caio", "davi"], logins=["bia", "caio"])

    def test_stronger_verifier_of_the_same_password_locks_nobody(self):
        with patch("bulletin.core.server.auth.login.ARGON2ID", SCRYPT):
            self.board.register("eva")
        self.back_up()
        self.board.register("eva")
        restored = self.bring_back()
        self.assertEqual(
            restored.settings.get(VERIFIER, "eva"), self.board.state.settings.get(VERIFIER, "eva")
        )
        self.assertFalse(restored.settings.get(VERIFIER, "eva").startswith(SCRYPT))
        self.assert_kept(restored)

    def test_changed_address_is_dropped_and_an_unsubscription_stays(self):
        def confirm(user, address):
            self.do(user, "set_email", email=address, password=PASSWORD)
            self.do(user, "confirm_email", code=self.board.cluster.mail_gateway.take()[-1].content.code)

        self.set("root", "pagina", "https://board.invalid")
        self.do(OPERATOR, "mail_set", on=True, times="07:00", zone="UTC")
        for user in "ana", "bia", "caio":
            confirm(user, f"{user}@school.invalid")
        self.back_up()
        self.board.jump_clock(3600)
        confirm("ana", "other@school.invalid")
        self.do("bia", "email_options", summaries=False)
        emails = map(self.restore().settings.mail.email_of, ("ana", "bia", "caio"))
        self.assertEqual(
            [(each.address, each.summaries) for each in emails],
            [("", False), ("bia@school.invalid", False), ("caio@school.invalid", True)],
        )

    def test_identity_of_somebody_who_joined_and_was_removed_stays_refused(self):
        self.back_up()
        self.do(OPERATOR, "sso_set", **PROVIDER)
        self.board.jump_clock(0)  # The server fetches the provider's keys.
        for user in "gil", "hugo":
            self.do(user, "sso_login", **self.board.id_token(user), create=True)
        self.set("root", "banido", which="hugo")
        self.assertEqual([*self.restore().settings.get_all(IDENTITY_OWNER).values()], ["hugo"])

    def test_name_of_somebody_who_joined_and_was_removed_is_reserved(self):
        self.back_up()
        self.board.register("eva", "gil")
        self.set("root", "banido", which="eva")
        self.board.erase("gil")
        users = self.restore().settings.users
        self.assertTrue(users.is_banned("eva") and users.has_password("eva") and users.is_erased("gil"))

    def test_erasure_covers_the_posts_in_a_channel_that_was_deleted_first(self):
        self.back_up()
        self.set("ana", "removido", channel="forum")
        self.board.erase("caio")
        restored = self.restore()
        self.assertEqual([*restored.texts()], [("forum", QUESTION)])
        self.assert_kept(restored, erased=["caio"], trashed=["forum"])

    def test_handover_leaves_a_channel_to_the_administrators(self):
        self.back_up()
        self.set("ana", "papel", "dono", channel="forum", which="bia")
        self.set("ana", "papel", None, channel="forum", which="ana")
        restored = self.restore()
        self.assertFalse(has_owner(restored.settings, "forum"))
        self.assertFalse(is_managed_by_everybody(restored.settings, "forum"))
        self.assert_kept(restored, roles=["ana"], ownerless=["forum"])

    def test_channel_that_got_its_first_owner_is_not_left_to_everybody(self):
        self.set("ana", "papel", None, channel="forum", which="ana")
        self.back_up()
        self.do("bia", "publish", channel="geral", message="oi")
        self.assertTrue(is_managed_by_everybody(self.restore().settings, "forum"))
        self.set("root", "papel", "dono", channel="forum", which="bia")
        restored = self.restore()
        self.assertFalse(is_managed_by_everybody(restored.settings, "forum"))
        self.assert_kept(restored, ownerless=["forum"])

    def test_space_that_loses_its_owner_is_reported_once_and_a_trashed_channel_not_at_all(self):
        self.create_space("turma", "bia")
        self.do("ana", "add_space_channel", space="turma", title="Provas")
        self.create_private("velho", "bia")
        self.back_up()
        for channel in "turma", "velho":
            self.set("ana", "papel", "dono", channel=channel, which="bia")
            self.set("ana", "papel", None, channel=channel, which="ana")
        self.do("bia", "trash", channel="velho")
        self.assertEqual(self.restore().kept.names[Kept.OWNERLESS], {"turma"})

    def test_bot_leaves_a_channel_if_each_board_allows_it_for_another_reason(self):
        self.do("bia", "add_bot", name="robo", key=key("robo"))
        self.set("ana", "papel", "membro", channel="forum", which="robo")
        self.back_up()
        self.set("ana", "papel", "membro", channel="forum", which="bia")
        self.set("ana", "privado", channel="forum")
        self.assertEqual(self.board.state.settings.get(ROLE, "forum", "robo"), "membro")
        self.assertEqual(self.restore().settings.get_all(ROLE, "forum"), {"ana": "dono"})

    def test_bot_leaves_a_channel_that_its_owner_later_reads_only_as_an_administrator(self):
        self.do("bia", "add_bot", name="robo", key=key("robo"))
        self.create_private("diretoria", "bia", "robo")
        self.back_up()
        self.set("root", "administrador", which="bia")
        for user, role in ("bia", None), ("robo", "membro"):
            self.set("ana", "papel", role, channel="diretoria", which=user)
        self.assertEqual(self.restore().settings.get_all(ROLE, "diretoria"), {"ana": "dono"})

    def test_webhook_that_outlasted_its_creators_removal_stays(self):
        self.do("ana", "create_webhook", channel="forum", name="alerta", key=key("alerta"))
        self.back_up()
        self.set("root", "banido", which="ana", keep_webhooks=True)
        self.assertEqual(len(self.restore().settings.get_all(WEBHOOK, "forum")), 1)

    def test_name_is_free_again_without_the_later_webhook_that_took_it(self):
        self.do("alerta", "login")
        self.back_up()
        self.do("ana", "create_webhook", channel="forum", name="alerta", key=key("alerta"))
        self.assertFalse(self.restore().settings.webhooks.has_name("alerta"))

    def test_handover_of_the_board_is_reported(self):
        self.back_up()
        self.set("root", "administrador", which="ana")
        self.set("ana", "administrador", None, which="root")
        self.assertTrue(self.restore().kept.lost_all_administrators)

    def test_used_link_stays_but_one_that_was_issued_anew_with_its_key_does_not(self):
        self.create_space("turma")
        used, renewed = ({"space": "turma", "key": key(name)} for name in ("used", "renewed"))
        kept, ended = (self.do("ana", "create_link", kind="join", **each)["link"] for each in (used, renewed))
        self.back_up()
        self.do("bia", "join_space", key=key("used"))
        self.do("ana", "revoke_link", space="turma", link=ended)
        self.do("root", "create_link", kind="join", days=30, **renewed)
        restored = self.restore()
        self.assertEqual([*restored.settings.get_all(JOIN_LINK, "turma")], [kept])
        self.assert_kept(restored, links=1)

    def test_link_ends_if_each_board_allows_it_for_another_reason(self):
        self.create_space("turma")
        self.set("ana", "papel", "moderador", channel="turma", which="bia")
        self.do("bia", "create_link", kind="join", space="turma", key=key("turma"))
        self.back_up()
        self.set("root", "administrador", which="bia")
        self.set("ana", "papel", None, channel="turma", which="bia")
        self.assertTrue(self.board.state.settings.get_all(JOIN_LINK, "turma"))
        self.assertFalse(self.restore().settings.get_all(JOIN_LINK, "turma"))


class ChannelTests(RestoreCase):
    def test_deleted_and_edited_posts_stay_so(self):
        self.back_up()
        self.do("bia", "delete", channel="forum", seq=QUESTION)
        self.do("caio", "edit", channel="forum", seq=ANSWER, message="Hoje")
        restored = self.restore()
        self.assert_kept(restored, deleted_posts=["forum"], edited_posts=["forum"])
        self.assertEqual([*(restored.directory / "files").rglob("*/*")], [])

    def test_changes_before_the_backup_and_in_newer_channels_are_not_reported(self):
        self.do("bia", "delete", channel="forum", seq=QUESTION)
        self.do("caio", "edit", channel="forum", seq=ANSWER, message="Hoje")
        self.back_up()
        self.create_private("novo")
        self.do("ana", "edit", channel="novo", seq=1, message="outro segredo")
        self.assert_kept(self.restore())

    def test_report_names_no_private_conversation(self):
        group = self.do("ana", "group", members=["bia", "caio"])["channel"]
        self.do("ana", "publish", channel=group, message="oi")
        self.do("ana", "message", dst="bia", message="oi")
        self.back_up()
        for place in {"channel": group}, {"dst": "bia"}:
            self.do("ana", "delete", seq=1, **place)
        restored = self.restore()
        self.assert_kept(restored, deleted_posts=2)
        self.assertEqual(
            (restored.kept.names[Kept.DELETED_POSTS], restored.state.has_channel(group)), (set(), True)
        )

    def test_flood_stays_deleted_as_one_range_that_readers_skip(self):
        self.back_up()
        self.do("root", "delete_recent", which="caio")
        ranges = self.restore().settings.posts.bulk_deleted("forum")
        self.assertTrue(ranges)
        self.assertEqual(ranges, self.board.state.settings.posts.bulk_deleted("forum"))

    def test_deleted_post_loses_even_more_reactions_than_one_command_removes(self):
        self.do("ana", "react", channel="forum", seq=ANSWER, emoji="👍")
        self.back_up()
        self.do("caio", "delete", channel="forum", seq=ANSWER)
        with patch("bulletin.core.board.handlers.leftovers.ROWS_AT_ONCE_MAX", 0):
            settings = self.restore().settings
        self.assertFalse(settings.by_subject(REACTION) or settings.get_all(LEFTOVERS))

    def test_expired_posts_stay_so(self):
        self.back_up()
        self.set("ana", "guardar_posts", 1, channel="forum")
        self.board.jump_clock(0)
        restored = self.restore()
        self.assertEqual([*restored.texts()], [("forum", POLL)])
        self.assert_kept(restored, expired_posts=2, retention=["forum"])

    def test_closed_poll_stays_closed_and_locked_unless_its_channel_is_brought_back(self):
        self.back_up()
        self.do("ana", "close_poll", channel="forum", seq=POLL)
        newer = self.do("bia", "poll", channel="forum", question="Quando?", options=["hoje", "nunca"])["seq"]
        self.do("ana", "close_poll", channel="forum", seq=newer)
        restored = self.restore()
        self.assert_kept(restored, closed_polls=["forum"])
        for setting in POLL_CLOSED, POLL_LOCKED:
            self.assertEqual([*restored.settings.by_subject(setting)], [post_key("forum", POLL)])
        self.assertEqual([*self.bring_back("forum").settings.by_subject(POLL_CLOSED)], [])

    def test_link_that_was_handed_over_does_not_return_to_its_creator(self):
        self.create_space("turma", "bia")
        self.set("ana", "papel", "dono", channel="turma", which="bia")
        self.do("bia", "create_link", kind="join", space="turma", key=key("handover"))
        self.back_up()
        self.do("ana", "set_roles", space="turma", remove=["bia"], keep_links=True)
        for restored in self.restore(), self.bring_back("bia"):
            links = restored.settings.get_all(JOIN_LINK, "turma").values()
            self.assertEqual([link.creator for link in links], ["ana"])
        # The restore undoes this heir's promotion, so the link ends.
        self.do("ana", "set_roles", space="turma", owners=["caio"], remove=["ana"])
        self.assertEqual(self.restore().settings.get_all(JOIN_LINK, "turma"), {})

    def test_closed_report_does_not_return_its_copy_of_the_post(self):
        self.do("bia", "report", channel="forum", seq=ANSWER)
        self.back_up()
        [report] = self.board.state.settings.reports.by_id
        self.do("ana", "close_report", report=report, delete=True)
        self.assert_kept(self.restore(), closed_reports=1, deleted_posts=1)

    def test_closed_report_does_not_return_the_file_of_a_deleted_post(self):
        self.do("caio", "report", channel="forum", seq=QUESTION)
        self.do("bia", "delete", channel="forum", seq=QUESTION)
        self.back_up()
        [report], [file] = self.board.state.settings.reports.by_id, self.board.state.settings.by_subject(FILE)
        self.do("ana", "close_report", report=report)
        self.assertIsNone(self.restore().settings.get(FILE, file))
        for name in "forum", "bia":
            self.assertEqual([*self.bring_back(name).settings.reports.by_id], [report])

    def test_deleted_public_channel_is_closed_in_the_trash(self):
        self.back_up()
        self.set("ana", "removido", channel="forum")
        settings = self.restore().settings
        self.assertNotIn("forum", settings.channels.readable_by("bia"))

    def test_deleted_channel_of_a_space_returns_into_the_trash(self):
        self.create_space("turma", "bia")
        channel = self.do("ana", "add_space_channel", space="turma", title="Provas")["channel"]
        self.back_up()
        self.set("ana", "removido", channel=channel)
        self.assertEqual(self.restore().settings.trash.hidden, {channel})

    def test_deleted_space_is_one_item_in_the_trash(self):
        self.create_space("turma")
        channel = self.do("ana", "add_space_channel", space="turma", title="Provas")["channel"]
        self.back_up()
        for name in channel, "turma":
            self.set("ana", "removido", channel=name)
        self.assertEqual([*self.restore().settings.by_subject(TRASHED)], ["turma"])

    def test_deleted_space_returns_into_the_trash_without_webhooks_and_links(self):
        self.create_space("turma", "bia", "caio")
        self.do("ana", "create_webhook", channel="turma", name="alerta", key=key("alerta"))
        self.do("ana", "create_link", kind="join", space="turma", key=key("turma"))
        self.back_up()
        self.set("ana", "removido", channel="turma")
        self.set("root", "banido", which="caio")
        restored = self.restore()
        settings = restored.settings
        self.assertEqual(restored.texts()["turma", 1], "segredo")
        self.assertEqual(settings.get_all(ROLE, "turma"), {"ana": "dono", "bia": "membro"})
        self.assertTrue(settings.get(TRASHED, "turma").by_administrator)
        self.assertFalse(settings.get_all(WEBHOOK, "turma") or settings.get_all(JOIN_LINK, "turma"))

    def test_recreated_and_moved_channels_return_into_the_trash(self):
        self.create_space("turma", "bia")
        for channel in "recriado", "movido":
            self.create_private(channel, "bia")
        self.back_up()
        self.set("ana", "removido", channel="recriado")
        self.do("bia", "channel", channel="recriado")
        self.do(
            "ana", "publish", channel="recriado", message="Bia's channel now has no record of its creation"
        )
        self.set("ana", "espaco", "turma", channel="movido")
        restored = self.restore()
        self.assert_kept(restored, trashed=["movido", "recriado"])
        self.assertEqual(restored.texts()["recriado", 1], "segredo")

    def test_people_who_were_removed_before_a_deletion_or_a_move_stay_out(self):
        self.create_space("turma")
        for channel in "apagado", "movido":
            self.create_private(channel, "bia", "caio")
        self.back_up()
        for channel in "apagado", "movido":
            for user, role in ("bia", None), ("caio", None), ("caio", "membro"):
                self.set("ana", "papel", role, channel=channel, which=user)
            for user, seconds in ("bia", 60), ("caio", 60), ("caio", None):  # A mute is no change of role.
                self.set("ana", "silenciado", seconds, channel=channel, which=user)
        self.set("ana", "removido", channel="apagado")
        self.set("ana", "espaco", "turma", channel="movido")
        settings = self.restore().settings
        for channel in "apagado", "movido":
            self.assertEqual(settings.get_all(ROLE, channel), {"ana": "dono", "caio": "membro"})
        self.assertEqual(self.bring_back("apagado").kept.readmitted, {"apagado": ["bia"]})

    def test_joining_a_recreated_channel_does_not_readmit_to_the_deleted_one(self):
        self.create_private("diretoria", "bia", "caio")
        self.back_up()
        self.set("ana", "papel", None, channel="diretoria", which="bia")
        self.set("ana", "removido", channel="diretoria")
        self.create_private("diretoria", "bia", "caio")
        self.set("ana", "papel", None, channel="diretoria", which="caio")
        self.assertEqual(
            self.restore().settings.get_all(ROLE, "diretoria"), {"ana": "dono", "caio": "membro"}
        )

    def test_lifted_retention_limit_is_not_taken_for_a_deletion(self):
        self.create_space("turma", "bia")
        self.back_up()
        self.do("ana", "publish", channel="turma", message="oi")
        self.set("ana", "guardar_posts", 1, channel="turma")
        self.board.jump_clock(0)
        self.set("ana", "guardar_posts", None, channel="turma")
        self.assert_kept(self.restore(), expired_posts=["turma"])

    def test_recreated_channel_returns_into_the_trash_although_the_new_one_has_a_retention_limit(self):
        self.back_up()
        self.set("ana", "removido", channel="forum")
        self.do("ana", "channel", channel="forum")
        self.set("ana", "guardar_dias", 365, channel="forum")
        self.do("bia", "publish", channel="forum", message="oi")
        restored = self.restore()
        self.assert_kept(restored, trashed=["forum"])
        self.assertIn(("forum", ANSWER), restored.texts())

    def test_channel_that_has_left_the_trash_is_reported_when_it_returns_there(self):
        for channel in "forum", "geral":
            self.do("ana", "trash", channel=channel)
        self.back_up()
        self.do("ana", "restore", channel="forum")
        self.assert_kept(self.restore(), trashed=["forum"])

    def test_trashed_channel_is_private_after_its_restoration_if_either_board_has_it_so(self):
        self.create_private("diretoria")
        self.back_up()
        self.set("ana", "privado", None, channel="diretoria")
        for channel in "diretoria", "forum":
            self.do("ana", "trash", channel=channel)
        marks = self.restore().settings.by_subject(TRASHED)
        self.assertEqual(
            {name: marks[name][""].was_private for name in marks}, {"diretoria": True, "forum": False}
        )

    def test_abandoned_group_stays_deleted(self):
        group = self.do("ana", "group", members=["bia", "caio"])["channel"]
        self.do("bia", "publish", channel=group, message="oi")
        self.back_up()
        for user in "ana", "bia", "caio":
            self.set(user, "papel", None, channel=group, which=user)
        restored = self.restore()
        self.assertEqual(
            (restored.state.has_channel(group), restored.kept.counts[Kept.DELETED_GROUPS]), (False, 1)
        )
        self.assertTrue(self.bring_back("bia").state.has_channel(group))


class BringBackTests(RestoreCase):
    def test_person_returns_with_bots_posts_and_roles_even_in_a_second_restore(self):
        self.create_private("diretoria", "bia", "caio")
        self.do("bia", "add_bot", name="robo", key=key("robo"))
        self.do("robo", "publish", channel="geral", message="bip")
        self.back_up()
        verifier = self.board.state.settings.get(VERIFIER, "bia")
        self.board.erase("bia")
        self.set("root", "banido", which="caio")
        for over in None, self.restore().directory:
            restored = self.bring_back("bia", over=over)
            settings = restored.settings
            self.assertLessEqual({("forum", QUESTION), ("geral", 1)}, restored.texts().keys())
            self.assertEqual(settings.get(VERIFIER, "bia"), verifier)
            self.assertTrue(settings.get_all(TOKEN, "bia") and settings.get_all(TOKEN, "robo"))
            self.assertEqual(settings.get_all(ROLE, "diretoria"), {"ana": "dono", "bia": "membro"})
            self.assert_kept(restored, removed=["caio"])

    def test_person_returns_with_her_anonymous_question(self):
        self.set("ana", "anonimas", channel="forum")
        seq = self.do("bia", "ask_anonymously", channel="forum", message="Por quê?")["seq"]
        self.back_up()
        self.board.erase("bia")
        self.assertIn(("forum", seq), self.bring_back("bia").texts())

    def test_person_stays_blocked_and_her_invitation_stays_ended(self):
        self.set("root", "administrador", which="bia")
        self.do("bia", "create_link", kind="invite", key=key("convite"))
        self.back_up()
        self.set("ana", "bloqueado", which="bia")
        self.set("root", "banido", which="bia")
        restored = self.bring_back("bia")
        self.assertTrue(restored.settings.get(BLOCKED, "ana", "bia"))
        self.assert_kept(restored, blocks=1, links=1)

    def test_channel_returns_with_its_posts_and_limits_but_readmits_nobody(self):
        for user in "bia", "caio":
            self.set("ana", "papel", "dono", channel="forum", which=user)
            self.do(user, "create_webhook", channel="forum", name=f"de-{user}", key=key(user))
        self.back_up()
        self.board.erase("bia")
        self.set("ana", "papel", None, channel="forum", which="caio")
        self.do("ana", "delete", channel="forum", seq=POLL)
        self.set("ana", "guardar_posts", 1, channel="forum")
        self.board.jump_clock(0)
        restored = self.bring_back("forum")
        settings = restored.settings
        self.assertEqual([*restored.texts()], [("forum", ANSWER), ("forum", POLL)])
        self.assertEqual(settings.get_all(ROLE, "forum"), {"ana": "dono", "caio": "dono"})
        self.assertEqual([each.name for each in settings.get_all(WEBHOOK, "forum").values()], ["de-caio"])
        self.assertIsNone(settings.get(KEEP_POSTS, "forum"))

    def test_space_is_found_by_its_title_and_returns_without_its_ended_link(self):
        self.create_space("turma", "bia")
        self.set("ana", "titulo_espaco", "Turma 6A", channel="turma")
        self.do("ana", "create_link", kind="join", space="turma", key=key("turma"))
        self.back_up()
        self.set("ana", "removido", channel="turma")
        restored = self.bring_back("Turma 6A")
        self.assertEqual(restored.settings.roles.role_in("turma", "bia"), "membro")
        self.assert_kept(restored, links=["turma"])

    def test_report_names_who_can_read_a_channel_again(self):
        self.create_private("diretoria", "bia", "caio")
        self.back_up()
        self.set("ana", "papel", None, channel="diretoria", which="bia")
        self.set("ana", "privado", channel="forum")
        kept = self.bring_back("diretoria", "forum").kept
        self.assertEqual((kept.readmitted, kept.reopened), ({"diretoria": ["bia"]}, ["forum"]))

    def test_name_that_the_backup_lacks_is_refused(self):
        self.back_up()
        self.board.register("eva")
        self.assertRaises(UserError, self.bring_back, "eva")


class SecondAttemptTests(RestoreCase):
    """The operator restores Monday's backup by mistake, and then Thursday's, which has Eva."""

    def setUp(self):
        super().setUp()
        self.live_until_monday(self.board)
        self.monday = self.backups.make()
        self.board.jump_clock(60)
        self.board.register("eva")
        for user in "eva", "caio":
            self.set("ana", "papel", "membro", channel="diretoria", which=user)
        self.set("ana", "guardar_posts", None, channel="forum")
        self.do("bia", "login", password=PASSWORD, new_password="outro segredo")
        self.do("eva", "publish", channel="geral", message="A senha é 123")
        self.back_up()
        self.data = Path(self.mktemp())

    def live_until_monday(self, board):
        board.do("ana", "channel", channel="diretoria", private=True)
        board.set("ana", "papel", "membro", channel="diretoria", which="bia")
        board.set("ana", "guardar_posts", 5, channel="forum")
        board.do("ana", "create_webhook", channel="geral", name="alerta", key=key("alerta"))
        board.do("caio", "login", password=PASSWORD)  # Only the token records this last event.
        board.jump_clock(1)

    def restore_monday(self):
        """Leave the directories as the command does."""
        shutil.copytree(self.backups.save_server(), self.data / "server1.old")
        shutil.copytree(self.backups.restore(self.monday).directory, self.data / "server1")

    def test_result_is_that_of_restoring_the_right_backup_at_once(self):
        self.do("eva", "delete", channel="geral", seq=1)
        self.set("ana", "papel", None, channel="diretoria", which="eva")
        self.do("eva", "login", password=PASSWORD, new_password="outro segredo")
        self.restore_monday()
        restored = self.bring_back(over=self.data)
        self.assert_kept(restored, deleted_posts=1, roles=["eva"], locked=["eva"], logins=["eva"])
        self.assertIsNone(restored.settings.get(KEEP_POSTS, "forum"))

    def test_erasure_on_the_first_attempt_spares_a_channel_of_the_same_name(self):
        self.create_private("gil", "bia")
        self.back_up()
        attempt = self.start_attempt()
        attempt.register("gil")
        attempt.erase("gil")
        restored = self.restore_over(attempt)
        self.assertEqual(restored.settings.get_all(ROLE, "gil"), {"ana": "dono", "bia": "membro"})
        self.assertEqual(restored.texts()["gil", 1], "segredo")

    def test_removal_on_the_first_attempt_leaves_no_mark_on_a_channel_of_the_same_name(self):
        self.create_private("gil", "bia")
        self.back_up()
        attempt = self.start_attempt()
        attempt.register("gil")
        attempt.set("root", "banido", which="gil")
        self.assertFalse(self.restore_over(attempt).settings.users.is_banned("gil"))

    def test_period_that_was_set_on_the_first_attempt_keeps_its_wait(self):
        attempt = self.start_attempt()
        for kind in PeriodKind:
            attempt.do(OPERATOR, "set_period", kind=kind.value, days=30)
        settings = self.restore_over(attempt).settings
        for kind in PeriodKind:
            self.assertEqual(period_of(settings, kind), period_of(attempt.state.settings, kind))

    def test_handles_have_the_people_that_they_got_on_the_first_attempt(self):
        self.do("root", "set_handle", name="oncall", members=["ana"])
        attempt = self.start_attempt()
        attempt.do("root", "set_handle", name="oncall", members=["bia"])
        attempt.do("root", "set_handle", name="design", members=["caio"])
        handles = self.restore_over(attempt).settings.handles
        self.assertEqual([*map(handles.people_in, ("oncall", "design"))], [["bia"], ["caio"]])

    def test_guest_of_the_first_attempt_keeps_no_channel_that_they_had_joined(self):
        attempt = self.start_attempt()
        for board in self.board, attempt:
            board.set("root", "politica", "convite")
            board.set("root", "adesao")
            for channel in "geral", "forum":
                board.do("caio", "set_roles", space=channel, members=["caio"])
        self.back_up()
        attempt.set("root", "visitante", which="caio")
        attempt.do("ana", "set_roles", space="forum", members=["caio"])
        channels = self.restore_over(attempt).settings.channels.readable_by("caio")
        self.assertEqual(channels, {"forum", "diretoria"})

    def test_channel_that_the_first_attempt_made_private_has_nobody_who_joined_in_between(self):
        self.set("root", "politica", "convite")
        self.set("root", "adesao")
        self.do("eva", "set_roles", space="forum", members=["eva"])
        self.back_up()
        attempt = self.start_attempt()
        attempt.set("ana", "privado", channel="forum")
        self.assertNotIn("forum", self.restore_over(attempt).settings.channels.readable_by("eva"))

    def test_making_a_channel_public_on_the_first_attempt_takes_nobody_out_of_it(self):
        attempt = self.start_attempt()
        attempt.set("ana", "privado", None, channel="diretoria")
        self.assertIn("diretoria", self.restore_over(attempt).settings.channels.readable_by("eva"))

    def test_accounts_that_the_first_attempt_imported_keep_their_restrictions(self):
        attempt = self.start_attempt()
        attempt.set("root", "politica", "convite")
        for user, source in ("dora", "slack-1"), ("jira", "slack-bot"):
            attempt.do(OPERATOR, "import_user", user=user, source=source, verifier="01")
        attempt.set("root", "visitante", which="dora")
        attempt.set(OPERATOR, "banido", which="jira")
        settings = self.restore_over(attempt).settings
        self.assertEqual(settings.guests.names, {"dora"})
        self.assertTrue(settings.users.is_unclaimed("dora") and settings.users.is_imported_bot("jira"))

    def test_channel_of_the_first_attempt_locks_no_account_of_the_same_name(self):
        attempt = self.start_attempt()
        attempt.do("ana", "channel", channel="eva")
        self.assertNotIn("eva", self.restore_over(attempt).kept.names[Kept.LOCKED])

    def test_original_board_counts_even_if_it_ends_with_the_backup(self):
        self.restore_monday()
        self.assert_kept(self.bring_back(over=self.data))

    def test_restrictions_that_were_made_on_the_first_attempt_stay_too(self):
        attempt = self.start_attempt()
        attempt.set("ana", "papel", None, channel="diretoria", which="bia")
        [webhook] = attempt.state.settings.get_all(WEBHOOK, "geral")
        attempt.do("ana", "revoke_webhook", channel="geral", webhook=webhook)
        attempt.do("caio", "login", password=PASSWORD, new_password="outro segredo")
        attempt.do("caio", "delete", channel="forum", seq=ANSWER)
        attempt.set("root", "banido", which="davi")
        attempt.set("root", "senha", None, which="bia")
        attempt.do("ana", "trash", channel="forum")
        attempt.set("ana", "ficha", None, which=token_id(attempt.tokens["ana"]))
        self.assert_kept(
            self.restore_over(attempt),
            roles=["bia"], webhooks=1, locked=["bia", "caio"], logins=["ana", "bia", "caio"], deleted_posts=1,
            removed=["davi"], trashed=["forum"],
        )  # fmt: skip

    def test_deletion_on_the_first_attempt_spares_another_post_of_the_same_number(self):
        attempt = self.start_attempt()
        seq = attempt.do("ana", "publish", channel="geral", message="engano")["seq"]
        attempt.do("ana", "delete", channel="geral", seq=seq)
        self.assertEqual(self.restore_over(attempt).texts()["geral", seq], "A senha é 123")

    def test_block_that_was_made_on_the_first_attempt_stays(self):
        attempt = self.start_attempt()
        attempt.set("ana", "bloqueado", which="bia")
        self.assertTrue(self.restore_over(attempt).settings.get(BLOCKED, "ana", "bia"))

    def test_password_stays_locked_if_its_owner_has_logged_out_after_the_change(self):
        attempt = self.start_attempt()
        attempt.do("caio", "login", password=PASSWORD, new_password="outro segredo")
        attempt.set("caio", "ficha", None, which=token_id(attempt.tokens["caio"]))
        self.assertIn("caio", self.restore_over(attempt).kept.names[Kept.LOCKED])

    def test_name_that_got_its_first_password_is_not_free_again(self):
        attempt = self.start_attempt()
        attempt.register("davi")
        self.assertTrue(self.restore_over(attempt).settings.users.has_password("davi"))

    def test_last_login_before_the_older_backup_stays_ended(self):
        attempt = self.start_attempt()
        attempt.set("caio", "ficha", None, which=(login := token_id(attempt.tokens["caio"])))
        self.assertNotIn(login, self.restore_over(attempt).settings.get_all(TOKEN, "caio"))

    def test_webhook_of_a_removed_person_stays_revoked(self):
        attempt = self.start_attempt()
        attempt.set("root", "banido", which="ana")
        self.assertFalse(self.restore_over(attempt).settings.get_all(WEBHOOK, "geral"))

    def test_identity_that_a_reset_has_unlinked_stays_unlinked(self):
        attempt = self.start_attempt()
        for board in self.board, attempt:
            board.do(OPERATOR, "sso_set", **PROVIDER)
            board.jump_clock(0)  # The server fetches the provider's keys.
            board.do("gil", "sso_login", **board.id_token("ladrao"), create=True)
        self.back_up()
        attempt.do(OPERATOR, "create_link", kind="reset", which="gil", key=key("reset"))
        attempt.do("gil", "reset_password", key=key("reset"), password="outro segredo")
        self.assertIsNone(self.restore_over(attempt).settings.get(LINKED_IDENTITY, "gil"))

    def test_channel_that_was_deleted_and_recreated_returns_into_the_trash(self):
        attempt = self.start_attempt()
        attempt.set("ana", "removido", channel="forum")
        attempt.do("ana", "channel", channel="forum")
        self.assertIn("forum", self.restore_over(attempt).settings.trash.hidden)

    def test_imported_account_that_was_claimed_in_between_is_not_locked(self):
        self.do(OPERATOR, "import_user", user="antiga", source="slack", verifier="01")
        self.monday = self.backups.make()
        self.do(OPERATOR, "create_link", kind="reset", which="antiga", key=key("reset"))
        self.do("antiga", "reset_password", key=key("reset"), password=PASSWORD)
        self.back_up()
        self.restore_monday()
        self.assert_kept(self.bring_back(over=self.data))

    def test_grants_stay_revoked_after_logging_out_everywhere(self):
        self.do("ana", "add_bot", name="ladrao", key=key("ladrao"))
        self.back_up()
        attempt = self.start_attempt()
        attempt.do("ana", "end_logins", revoke=True)
        settings = self.restore_over(attempt).settings
        self.assertFalse(settings.get_all(WEBHOOK, "geral"))
        self.assertFalse(settings.get_all(TOKEN, "ladrao"))

    def test_restrictions_count_although_the_original_board_had_a_future_date(self):
        self.board.jump_clock(7200)
        self.do("ana", "publish", channel="geral", message="oi")
        attempt = self.start_attempt()
        attempt.set("ana", "papel", None, channel="diretoria", which="bia")
        self.assertIsNone(self.restore_over(attempt).settings.get(ROLE, "diretoria", "bia"))

    def test_third_attempt_keeps_the_restrictions_of_the_first(self):
        attempt = self.start_attempt()
        attempt.set("ana", "papel", None, channel="diretoria", which="bia")
        attempt.do("caio", "login", password=PASSWORD, new_password="outro segredo")
        self.save_attempt(attempt)
        second = self.backups.restore(self.monday, over=self.data)
        (self.data / "server1").rename(self.data / "server1.old.old")
        shutil.copytree(second.directory, self.data / "server1")
        restored = self.bring_back(over=self.data)
        self.assertIsNone(restored.settings.get(ROLE, "diretoria", "bia"))
        self.assertIn("caio", restored.kept.names[Kept.LOCKED])

    def start_attempt(self):
        """Return a board that has the same history as the original until Monday."""
        attempt = CheckedBoard()
        founding(attempt)
        self.live_until_monday(attempt)
        attempt.jump_clock(3600)
        return attempt

    def save_attempt(self, attempt):
        attempt.check_invariants()
        shutil.copytree(self.backups.save_server(), self.data / "server1.old")
        save_disk(attempt.disk, self.data / "server1")
        self.mark_as_restored_from_monday(self.data / "server1")

    def restore_over(self, attempt):
        self.save_attempt(attempt)
        return self.bring_back(over=self.data)

    def mark_as_restored_from_monday(self, server):
        """Give a server the cluster id and the provenance of a board that was restored from Monday's backup."""
        with closing(apsw.Connection(str(server / DATABASE_FILE))) as tables:
            tables.execute(
                "ATTACH ? AS real", (str(self.backups.restore(self.monday).directory / DATABASE_FILE),)
            )
            tables.execute(
                "REPLACE INTO meta SELECT * FROM real.meta WHERE key NOT IN (SELECT key FROM meta)"
            )
            tables.execute("REPLACE INTO state SELECT * FROM real.state WHERE key = 'founding'")


class UpgradedBoardTests(RestoreCase):
    level = SERVED_LEVEL

    def test_backup_is_raised_to_the_later_level_and_no_further(self):
        self.back_up()
        self.set("root", "politica", "convite")
        self.set("root", "visitante", which="bia")
        self.assertEqual(self.restore().state.level, SERVED_LEVEL)
        self.board.restart(NEWEST_LEVEL)
        restored = self.restore()
        self.assertEqual((restored.state.level, restored.settings.get(GUEST, "bia")), (NEWEST_LEVEL, True))
