"""Checks that every option of every command changes the command's requests or its output.

Each line of the tables runs without its ``[options]``, and then with each of them.
The board refuses all writes, so that every run finds the same data.
"""

import re
import shlex
import tempfile
from contextlib import chdir
from pathlib import Path

from twisted.internet.defer import execute, succeed

from bulletin.cli import admin, client_options
from bulletin.cli.admin import sso
from bulletin.cli.parser import EXIT_USAGE
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations import request_codec
from bulletin.core.operations.mail import ShowMailStatus
from bulletin.core.operations.sso import CheckProvider
from bulletin.core.operations.table import Write
from bulletin.core.wire import refusals
from bulletin.monitoring.http_client import Response
from tests.cli.admin.case import AdminCase
from tests.support.command_test_case import CoreCommandTestCase
from tests.support.id_tokens import CLIENT, ISSUER, TokenIssuer

CLIENT_LINES = """
publish [--file people.csv] [--reply 1] [--id a] geral oi
send [--file people.csv] [--reply 1] [--id a] bia oi
poll [--multiple] [--reply 1] [--id a] geral Onde? sala pátio
group [--leave] bia Çé
react [--remove] geral 1 👍
publish [--at 2h] geral oi
send [--at 2h] bia oi
publish --at 2h [--weekly] geral oi
send --at 2h [--weekly] bia oi
save [--remove] geral 1
saved [--before 2] [--limit 1]
close-poll [--reopen] geral 1
pin [--remove] geral 1
resolve [--remove] geral 1
report [--to-admins] geral 1
history [--since 1] [--before 2] [--limit 1] [--local] geral
inbox [--with bia] [--since 1] [--before 2] [--limit 1] [--local]
tail [--since 1] [--limit 1] [--count 1] geral
thread [--unresolved] [--before 2] [--limit 1] geral
thread [--follow] [--unfollow] geral 1
unread [--clear] geral
mentions [--before 2] [--limit 1]
search [--channel geral] [--before 2] [--limit 1] [--local] oi
left-posts [--before 2] [--limit 1]
channels [--local]
users [--local]
create [--private] [--announcements] [--threads] novo
channel [--yes] extra delete
channel [--yes] extra trash
channel [--only role=aluno] [--columns name=next] extra member -
channel [--only role=aluno] [--columns name=next] extra moderator -
channel [--only role=aluno] [--columns name=next] extra owner -
channel [--only role=aluno] [--columns name=next] 7A remove -
channel [--keep-webhooks] 7A member bia
channel [--keep-webhooks] 7A moderator bia
channel [--keep-webhooks] 7A remove bia
channel [--keep-guest bia] geral private
space list [--all]
space remove [--dry-run] [--keep-webhooks] 7A bia
space remove [--only role=aluno] [--columns name=next] 7A -
space deny-invites [--dry-run] bia
space member [--keep-webhooks] [--dry-run] [--only role=aluno] [--columns name=next] 7A -
space moderator [--keep-webhooks] [--dry-run] [--only role=aluno] [--columns name=next] 7A -
space owner [--dry-run] [--only role=aluno] [--columns name=next] 7A -
space allow-invites [--dry-run] [--only role=aluno] [--columns name=next] -
space link [--days 2] [--replace] 7A
space add-channel [--announcements] [--threads] 7A novo
space move-in [--dry-run] [--yes] 7A extra
space move-in --yes [--keep-webhooks] 7A extra
space archive [--dry-run] [--yes] '7*'
space unarchive [--dry-run] [--yes] '9*'
space keep-days [--dry-run] [--yes] 7A 30
space keep-posts [--dry-run] [--yes] 7A 30
space trash [--dry-run] [--yes] 7A
space restore [--dry-run] [--yes] '6*'
space delete [--dry-run] [--yes] 7A
space sync [--columns space=next] [--map aluno=owner] [--only role=aluno] [--dry-run] [--yes] people.csv
space sync [--reset] [--remove-missing] [--teachers] people.csv
space sync --yes [--keep-webhooks] people.csv
trash restore [--dry-run] [--yes] '6*'
trash delete [--dry-run] [--yes] 6A
logout [--everywhere]
webhook [--name robô] [--list] [--revoke 0123abcd] geral
login [--password] [--new-password] [--invite abc] ana
"""

ADMIN_LINES = """
invite [--days 2] [--teacher] [--guest] [--list] [--revoke 0123abcd]
invite --guest [--channel geral] [--until 2099-01-01]
webhooks list [--channel geral]
webhooks revoke [--channel geral] 0123abcd
users [--latest-space]
users [--keep-webhooks] bia remove
users [--keep-webhooks] bia admin no
users [--yes] bia erase
users [--yes] bia free
users [--names-from people.csv] remove
users --names-from people.csv [--columns user=parent_name] [--ignore-columns next,parent_name] erase
users --names-from people.csv --ignore-columns next,parent_name [--skip-lines 2] [--dry-run] [--yes] erase
contact [--yes] classmates
expire [--yes] private 365
sso setup [--label a] [--admit a=b] [--admit-as guests] [--name-claim a] [--login-days 2] [--scope a] [--namespace a]
sso optional [--label a] [--admit a=b] [--admit-as guests] [--name-claim a] [--login-days 2] [--scope a] [--namespace a]
sso require --yes [--label a] [--admit a=b] [--admit-as guests] [--name-claim a] [--login-days 2] [--scope a] [--namespace a]
sso require [--yes]
sso off [--yes]
mail on [--times 07:00] [--zone Asia/Tokyo] [--sso-addresses verified]
limits [--file-max 1M] [--account-space 1M] [--teacher-space 1M] [--open-space 1M] [--account-channels 5]
limits [--account-items 5] [--invitation-accounts 5] [--board-channels 5] [--board-groups 5] [--board-items 5]
limits [--board-files 5] [--rate off] [--exempt bia] [--unexempt bia]
"""

TESTED_ELSEWHERE = re.compile(
    r"(add-machine|backup|clocks|doctor|download|export|import|rescue|restore|storage|upgrade) .*"
    r"|.* --(delete-recent|description|discard-evidence|everything|receipt|revoke-all|unlink)"
    r"|space sync --(adopt|remove-left)|users .* --(keep-invitations|map|unless-in-use)|vote --remove"
    r"|users --names-from --keep-webhooks|(users (guest|remove|token)|channel (private|public|keep-.*)) --yes"
    r"|scheduled edit --.*|keys --internal"
    r"|(policy|purpose|remove-machine|sso (setup|optional)|webhook) --yes"
)
"""These act on files or other processes, after a successful write, or only on rare data."""

PEOPLE = "space,user,role,next,parent_name\n7A,bia,aluno,8B,Çé\n7A,Çé,teacher,8B,bia\n"

OPTION = re.compile(r"\[(.*?)\]")

RANDOM_KEY = re.compile(r"key='.*?'")


def is_change(request):
    return isinstance(request, Write) and not isinstance(request, CheckProvider | ShowMailStatus)


def is_about(line, command, subcommand):
    words = re.findall(r"[^][ ]+", line)
    return words[:1] == [command.name] and (subcommand is command or subcommand.name in words[1:])


class OptionEffects:
    """Subclasses have ``lines``, their ``parser``, and ``outcome(words)``, which begins with a list of exit statuses."""

    def test_each_option_has_an_effect(self):
        self.enterContext(chdir(self.enterContext(tempfile.TemporaryDirectory())))
        Path("people.csv").write_text(PEOPLE, "utf-8")
        for line in self.lines.strip().splitlines():
            plain = self.run_with(line, "")
            for option in OPTION.findall(line):
                self.assertNotEqual(self.run_with(line, option), plain, f"{option} in {line}")
            self.assertEqual(self.run_with(line, ""), plain, "Its results vary, so the check proves nothing.")

    def run_with(self, line, option):
        words = shlex.split(OPTION.sub(lambda each: option if each[1] == option else "", line))
        status, *rest = self.outcome(words)
        self.assertNotIn(EXIT_USAGE, status, words)
        return status, RANDOM_KEY.sub("", repr(rest))

    def test_no_option_is_left_out(self):
        for command in self.parser.load_commands():
            for each in command.children or [command]:
                name = command.name if each is command else f"{command.name} {each.name}"
                lines = (line for line in self.lines.splitlines() if is_about(line, command, each))
                tried = re.findall(r"\[--([\w-]+)", "".join(lines))
                for option in {option.name for option in each.options}.difference(tried):
                    self.assertRegex(f"{name} --{option}", TESTED_ELSEWHERE)


class ClientTests(OptionEffects, CoreCommandTestCase):
    lines, parser = CLIENT_LINES, client_options.Options

    def outcome(self, words):
        if not self.session:
            self.prepare()
        self.stop()
        self.session = 100  # Request ids derive from it.
        self.set_stdin(PEOPLE)
        self.board.seen.clear()
        self.statuses.clear()
        self.begin(*words)
        requests = [(each.request, each.header.id) for each in self.board.seen]
        return [*self.statuses], requests, self.screen.lines, self.screen.stderr_lines

    def prepare(self):
        self.log_in()
        self.board.with_page().configure("administrador", True, "ana")
        self.board.account("bia")
        self.board.account("Çé")
        self.board.write("geral", "oi", "olá")
        for line in (
            *(f"space create {name}" for name in ("6A", "7A", "9C")),
            "space member 7A bia",
            "space trash --yes 6A",
            "space archive 9C",
            "create --private extra",
            "group bia Çé",
        ):
            self.run_command(*line.split())
        self.board.refuses = lambda request: Refusal(Code.FULL) if is_change(request) else None


class AdminTests(OptionEffects, AdminCase):
    lines, parser = ADMIN_LINES, admin.Options
    seen = None

    def outcome(self, words):
        if self.seen is None:
            self.start()
            self.account("bia")
            self.account("Çé")
            self.run_command("users", "Çé", "teacher")
            self.cluster.fetch_keys = TokenIssuer(lambda: 0).fetch_keys
            self.patch(sso, "deferToThread", execute)
            self.patch(sso, "probe_login", lambda _url: Reason.SSO_EXPIRED)
            for line in ("page https://board.invalid", "policy accounts", f"sso setup {ISSUER} {CLIENT}"):
                self.run_command(*line.split())
        self.seen = []
        printed = self.run_command(*words, status=None)
        return [self.status], self.seen, printed

    def send_request(self, reactor, directory, line, seconds, *, body=b"", **limits):
        if self.seen is not None and line == "POST /request":
            incoming = request_codec.read(body)
            self.seen.append(incoming.request)
            if is_change(incoming.request):
                return succeed(
                    Response(200, (), refusals.refuse(incoming.header, Refusal(Code.FULL), 9, 0).decode())
                )
        return super().send_request(reactor, directory, line, seconds, body=body, **limits)
