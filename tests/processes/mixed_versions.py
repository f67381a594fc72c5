"""Helpers for boards whose servers run two releases: the previous release, a workload, and the tables."""

import os
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path

import apsw

from bulletin.core.board.commands import token_id
from bulletin.core.operations.replies import TOKEN_PREFIX
from tests.equipment.torture.waiting import until
from tests.recorded.sample_data import ADMINISTRATOR, SampleUsers
from tests.support.optional import commit, require

PREVIOUS_COMMIT = "ca54ee3bf"
PREVIOUS_VERSION = "2.0.0"
PASSWORD = "a long password"
DAY_SECONDS = 86_400


def install_previous_release(folder):
    """Install the previous release with pip, and return the directory to put into ``PYTHONPATH``."""
    require(commit(PREVIOUS_COMMIT))
    source, target = folder / "source", folder / "installed"
    source.mkdir(parents=True)
    paths = "bulletin", "twisted", "setup.cfg", "pyproject.toml", "README.md"
    archive = subprocess.check_output(
        ["git", "archive", PREVIOUS_COMMIT, *paths], cwd=Path(__file__).parents[2]
    )
    subprocess.run(["tar", "-xC", source], input=archive, check=True)
    subprocess.run(
        [sys.executable, "-m", "pip", "install", "--no-deps", "--no-compile", "--target", target, source],
        env=os.environ | {"SETUPTOOLS_SCM_PRETEND_VERSION_FOR_BULLETINBOARD": PREVIOUS_VERSION},
        capture_output=True,
        check=True,
    )
    return target


def read_tables(server_directory):
    """Return the storage format and all replicated rows of a server, which may be running."""
    path = str(server_directory / "board.sqlite")
    with closing(apsw.Connection(path, flags=apsw.SQLITE_OPEN_READONLY)) as database, database:
        database.set_busy_timeout(5000)
        names = database.execute("SELECT name FROM sqlite_schema WHERE type = 'table' AND name != 'meta'")
        tables = {name: sorted(database.execute(f"SELECT * FROM {name}")) for (name,) in names.fetchall()}
        tables["state"] = [row for row in tables["state"] if row[0] not in ("member", "anew")]
        return tables | {"format": database.pragma("user_version")}


class Workload(SampleUsers):
    """Users who make every kind of write that the previous release has, any number of times.

    Writes that need a mail server, a push service or an identity provider are left out.

    :param administer: runs an administration command.
    """

    def __init__(self, board, administer, folder):
        super().__init__(board)
        self.administer, self.folder, self.rounds = administer, folder, 0
        self._accounts = ["ana"]
        for user in ("ana", "bia", ADMINISTRATOR):
            self.log_in(user)
        administer("user", ADMINISTRATOR, "admin")

    def log_in(self, user):
        self.notes["tokens"][user] = self.call(user, "login", password=PASSWORD)["token"]

    def check_passwords(self):
        """Create an account, then check that every such account's password and first token still work."""
        self._accounts.append(f"conta-{len(self._accounts)}")
        self.log_in(self._accounts[-1])
        for user in self._accounts:
            for _ in range(2):  # The first login may replace the verifier.
                assert self.call(None, "login", user=user, password=PASSWORD)["token"]
            assert self.call(None, "login", user=user, password="wrong")["erro"] == "senha_errada"
            assert self.call(user, "login")["status"] == "sucesso"

    def write_every_kind(self):
        self.rounds += 1
        channel, guest = f"sala-{self.rounds}", f"visita-{self.rounds}"
        self.log_in(guest)
        self.write("ana", "channel", channel=channel, threads=True)
        self._converse(guest, channel=channel)
        self._attach(channel)
        self._ask_and_report(channel=channel)
        self._save_and_schedule(channel=channel)
        self._run_space(guest)
        self._change_logins(guest)
        self._manage(guest, channel)
        self._erase_bot_owner(channel)

    def _erase_bot_owner(self, channel):
        bot, leaver = f"robo-{self.rounds}", f"egresso-{self.rounds}"
        self.notes["tokens"][bot] = key = f"{TOKEN_PREFIX}b{self.rounds:031}"
        self.log_in(leaver)
        assert self.call(leaver, "add_bot", name=bot, key=key)["status"] != "erro"
        for user in (bot, leaver):
            assert self.call(user, "publish", channel=channel, message="@ana, até logo")["seq"]
        assert self.call(leaver, "message", dst="ana", message="adeus")["seq"]
        self.write("bia", "set", setting="lido", which=channel, value=1, generation=1)
        self.write(ADMINISTRATOR, "revoke_bot", name=bot)
        self.write(ADMINISTRATOR, "delete_recent", which=bot, everything=True)
        self.administer("user", leaver, "erase", "--yes")

    def _converse(self, guest, **here):
        self.write("ana", "poll", question="Quando?", options=["sexta", "sábado"], **here)
        self.write("bia", "vote", seq=1, options=[2], **here)
        self.write("bia", "publish", message="@ana @all", reply=1, **here)
        self.write("bia", "edit", seq=2, message="@ana, sábado", **here)
        self.write("ana", "react", seq=2, emoji="👍", **here)
        for operation in ("pin", "resolve", "follow"):
            self.write("ana", operation, seq=1, **here)
        self.write("ana", "mark_thread", thread=1, seq=2, **here)
        for position in (2, 1):
            self.set("bia", "lido", position, which=here["channel"])
        self.write("bia", "message", dst="ana", message="só para ti")
        group = self.write("ana", "group", members=["bia", guest])["channel"]
        self.write("bia", "publish", channel=group, message="a três")
        self.call(guest, "publish", message="spam", **here)
        self.write("bia", "delete", seq=2, **here)
        assert self.call("bia", "publish", channel="não existe", message="recusado")["status"] == "erro"

    def _attach(self, channel):
        kept, cancelled = f"a{self.rounds:031}", f"b{self.rounds:031}"
        for file in (kept, cancelled):
            self.write("ana", "upload", file=file, size=3, part=1, data=f"QU{self.rounds:02}")
        self.write("ana", "cancel_upload", file=cancelled)
        self.write("ana", "publish", channel=channel, message="anexo", files=[{"id": kept, "name": "a"}])

    def _ask_and_report(self, **here):
        self.set("ana", "anonimas", True, here["channel"])
        question = self.write("bia", "ask_anonymously", message="Cai na prova?", **here)["seq"]
        self.write_unnoted("ana", "reveal_asker", seq=question, **here)
        self.write("bia", "keep_waiting", seq=question, **here)
        answer = self.write("ana", "publish", message="Cai", reply=question, **here)["seq"]
        self.write("ana", "accept", seq=answer, **here)
        self.write("ana", "mark_thread_unread", seq=question, **here)
        self.write("ana", "mark_read", positions=f"- 0 {answer} {here['channel']}", unmark=True)
        self.write("bia", "report", seq=answer, reason="Errado", to_administrators=True, **here)
        for report in self.call(ADMINISTRATOR, "reports")["reports"]:
            self.write(ADMINISTRATOR, "close_report", report=report["id"], delete=False)

    def _save_and_schedule(self, **here):
        tomorrow = time.time() + DAY_SECONDS
        self.write("ana", "close_poll", seq=1, **here)
        self.set("bia", "canal_favorito", True, which=here["channel"])
        self.set("bia", "conversa_favorita", True if self.rounds % 2 else None, which="ana")
        self.write("bia", "save", seq=1, **here)
        self.write("bia", "remind", seq=1, at=tomorrow, message="Votar", language="pt", **here)
        for ending in ("send_scheduled", "unschedule"):
            number = self.write("ana", "schedule", message="Bom dia", at=tomorrow, **here)["number"]
            weekly = {"weekly": True, "time_zone": "America/Sao_Paulo"}
            self.write("ana", "reschedule", number=number, message="Boa tarde", at=tomorrow + 60, **weekly)
            self.write("ana", ending, number=number)
        text = f"lembrete {self.rounds}"
        self.write_unnoted("bia", "schedule", dst="ana", message=text, at=time.time() + 2)
        until(lambda: text in str(self.history("ana", user="ana")), "the post that the leader sends", 60)

    def _run_space(self, guest):
        space, club = f"turma-{self.rounds}", f"clube-{self.rounds}"
        key, successor = f"j{self.rounds:023}", f"k{self.rounds:023}"
        # A repeated request would list the channels that the space has by then.
        self.write_unnoted(ADMINISTRATOR, "create_space", space=space, owners=["ana"], moderators=["bia"])
        self.write("ana", "add_space_channel", space=space, title="Laboratório", kind="threads")
        link = self.write("ana", "create_link", kind="join", space=space, key=key)["link"]
        self.write_unnoted(guest, "join_space", key=key)
        self.write("ana", "set_roles", space=space, remove=[guest], keep_webhooks=True)
        self.write_unnoted(
            ADMINISTRATOR, "create_link", kind="join", space=space, key=successor, replace=True, like=link
        )
        self.write("ana", "channel", channel=club, private=True)
        self.write("ana", "set_roles", space=club, members=["bia", guest])
        for operation in ("trash", "restore", "trash"):
            self.write("ana", operation, channel=club)
        self.write(ADMINISTRATOR, "delete_trashed", channel=club)

    def _change_logins(self, person):
        key = f"r{self.rounds:023}"
        self.write_unnoted(person, "terminal_token", key=f"{TOKEN_PREFIX}t{self.rounds:031}")
        self.write_unnoted(person, "end_logins")
        self.write(ADMINISTRATOR, "create_link", kind="reset", which=person, key=key)
        del self.notes["tokens"][person]
        reply = self.write_unnoted(person, "reset_password", key=key, password=PASSWORD, shared=True)
        self.notes["tokens"][person] = reply["token"]
        self.write_unnoted(person, "extend_login")

    def _manage(self, guest, channel):
        hook, hook_key, link_key = (
            f"ci-{self.rounds}",
            f"{TOKEN_PREFIX}{self.rounds:032}",
            f"{self.rounds:024}",
        )
        self.write("ana", "create_webhook", channel=channel, name=hook, key=hook_key)
        assert self.call(hook, "hook", channel=channel, message="verde", token=hook_key)["seq"]
        self.write("ana", "revoke_webhook", channel=channel, webhook=token_id(hook_key))
        self.write(ADMINISTRATOR, "create_link", kind="invite", key=link_key)
        self.write(ADMINISTRATOR, "revoke_link", link=token_id(link_key))
        self.write("ana", "push_key")
        self.write("ana", "subscribe_push")
        self.set("ana", "topico", "Dúvidas", channel)
        self.set("ana", "papel", "moderador", channel, "bia")
        self.set("ana", "silenciado", 60, channel, guest)
        self.set("bia", "apelido", f"Beatriz {self.rounds}")
        self.write(ADMINISTRATOR, "delete_recent", which=guest)
        self.set(ADMINISTRATOR, "banido", True, which=guest)
        chat = self.folder / "chat.txt"
        chat.write_text(f"25/12/2024 19:02 - Gabi {self.rounds}: Feliz Natal, @bia\n")
        self.administer("import", str(chat), "--channel", f"importado-{self.rounds}", "--yes")

    def admit_guest(self):
        """Only an invite-only board has guests, so this shuts out users without a password for a moment."""
        guest, key = f"externa-{self.rounds}", f"g{self.rounds:023}"
        access = {"channels": [f"sala-{self.rounds}"], "guest_until": time.time() + DAY_SECONDS}
        self.set(ADMINISTRATOR, "politica", "convite")
        self.write_unnoted(ADMINISTRATOR, "create_link", kind="invite", key=key, guest=True, **access)
        self.add_account(guest, invite=key)
        self.write(guest, "publish", channel=f"sala-{self.rounds}", message="Obrigada")
        self.set(ADMINISTRATOR, "visitante", None, which=guest)
        self.set(ADMINISTRATOR, "politica", "aberto")

    def expire_post(self):
        """Exceed a retention limit, and wait for the removal, which the leader itself writes to the log."""
        channel = f"curta-{self.rounds}"
        self.write("ana", "channel", channel=channel)
        for message in ("antiga", "nova"):
            self.call("ana", "publish", channel=channel, message=message)
        self.set("ana", "guardar_posts", 1, channel)
        until(lambda: self.call("ana", "history", channel=channel).get("apagado_ate"), "the removal", 60)

    def check_nothing_is_lost(self):
        """Repeat every write with its id. Only one that the board has kept gets its original reply."""
        for user, operation, fields, reply in self.notes["requests"]:
            again = self.call(user, operation, **fields)
            assert reply.items() <= again.items(), (operation, fields, reply, again)
