"""Each refusal names the field at fault and its reason, from which clients word it and place it in a form."""

from bulletin.core.board.handlers import (
    accounts,
    bots,
    group_conversations,
    joining,
    marks,
    reports,
    space_settings,
)
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX
from bulletin.core.wire.refusals import read_refusal
from tests.core.server.access.space_case import BOT_KEY, CHAT, QUESTIONS, SPACE, SpaceTestCase
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.mail.case import MailCase
from tests.core.server.push.push_case import KEYS, SERVICE
from tests.core.server.set_up_case import OTHER_KEY, THIRD_KEY as KEY

NEW_KEY = "bib_" + "n" * 32
GERAL, FORUM, CLASS = {"channel": "geral"}, {"channel": QUESTIONS}, {"space": SPACE}
NOBODY, OPERATOR = {}, None


class RefusalChecks:
    def check(self, expected, who, service, **fields):
        """Expect a refusal, given as its code's name, its field and its reason's name."""
        reply = self.administer(service, **fields) if who is OPERATOR else self.ask(service, **who | fields)
        refusal = read_refusal(reply)
        parts = refusal.code.name, refusal.field, refusal.reason and refusal.reason.name
        self.assertEqual(" ".join(filter(None, parts)), expected, (service, fields))

    def check_set(self, expected, who, setting, value, **fields):
        self.check(expected, who, "set", setting=setting, value=value, **fields)


class RefusedFieldCase(RefusalChecks, SpaceTestCase):
    """bia has the bot "robô". gil has no password, and "Zé Fora" was removed."""

    def setUp(self):
        super().setUp()
        self.done("add_bot", **self.bia, name="robô", key=BOT_KEY)
        self.bot, self.gil = {"user": "robô", "token": BOT_KEY}, {"user": "gil"}
        self.done("login", **self.gil)
        self.token("Zé Fora")
        self.change(self.ana, "banido", True, which="Zé Fora")


class RuleTests(RefusedFieldCase):
    def test_accounts_bots_and_links(self):
        check, check_set, ana, bia, bot, gil = (
            self.check,
            self.check_set,
            self.ana,
            self.bia,
            self.bot,
            self.gil,
        )
        for service, fields in (
            ("add_bot", {"name": "outro", "key": NEW_KEY}),
            ("terminal_token", {"key": NEW_KEY}),
            ("join_space", {"key": KEY}),
            ("accept_invitation", {"key": KEY}),
        ):
            check("NOT_AUTHORIZED user", gil, service, **fields)
            check("FORBIDDEN robo NOT_FOR_BOTS", bot, service, **fields)
        for service in "join_space", "accept_invitation", "check_link":
            check("INVALID_LINK chave", self.eva, service, key=KEY)
        check("INVALID_FIELD chave", bia, "terminal_token", key=BOT_KEY)
        check("INVALID_FIELD chave", bia, "add_bot", name="outro", key=BOT_KEY)
        check("NAME_IN_USE robo BOT_EXISTS", bia, "add_bot", name="robô", key=NEW_KEY)
        check("NAME_IN_USE nome", bia, "add_bot", name="eva", key=NEW_KEY)
        check("NO_SUCH_USER robo NO_SUCH_BOT", bia, "revoke_bot", name="eva")
        check("FORBIDDEN nome", self.eva, "revoke_bot", name="robô")
        check("NAME_IN_USE user", NOBODY, "login", user="robô", password="segredo")
        check("USER_REMOVED user NAME_OF_REMOVED_USER", NOBODY, "login", user="Zé Fora", password="outra")
        check("USER_REMOVED user REMOVED_FROM_BOARD", NOBODY, "login", user="Zé Fora", password="segredo")
        reset = {"kind": "reset", "key": KEY}
        check("NO_SUCH_USER qual", ana, "create_link", **reset, which="ninguém")
        check("FORBIDDEN robo NOT_FOR_BOTS", ana, "create_link", **reset, which="robô")
        check("USER_REMOVED qual", ana, "create_link", **reset, which="Zé Fora")
        self.done("create_link", **ana, **reset, which="eva")
        check("INVALID_LINK chave", ana, "create_link", **reset, which="dora")
        check("INVALID_LINK chave", NOBODY, "reset_password", user="dora", key=KEY, password="outra senha")
        check("INVALID_LINK link", ana, "revoke_link", link="0" * 32)
        check("INVALID_LINK link", bia, "revoke_link", link="0" * 32, **CLASS)
        check("FORBIDDEN qual SSO_NOT_BLOCKED", ana, "sso_release", which="eva")
        check_set("USER_REMOVED qual", ana, "administrador", True, which="Zé Fora")
        check_set("NO_PASSWORD ajuste", ana, "administrador", True, which="gil")
        check_set("NO_SUCH_USER qual", ana, "administrador", True, which="ninguém")
        check_set("FORBIDDEN robo NOT_FOR_BOTS", ana, "administrador", True, which="robô")
        check_set("LAST_ADMINISTRATOR qual", ana, "administrador", None, which="ana")
        check_set("LAST_ADMINISTRATOR qual", ana, "banido", True, which="ana")
        check_set("INVALID_FIELD qual BLOCKS_SELF", bia, "bloqueado", True, which="bia")
        check_set("NO_SUCH_CHANNEL qual", bia, "avisos", "nada", which="nenhum")
        check_set("FORBIDDEN politica CONTACT_OPEN_POLICY", ana, "contato", "colegas")
        for service in "erase_user", "audit_export", "user_data", "user_posts":
            check("NO_SUCH_USER qual", OPERATOR, service, which="ninguém")
        check("NO_SUCH_POST posts", OPERATOR, "erase_user", which="eva", posts=[["geral", 1]])
        check("NO_SUCH_USER user", OPERATOR, "settings", user="ninguém")
        check("USER_REMOVED user", {"user": "Zé Fora"}, "settings")
        check("NO_SUCH_USER qual", ana, "people", which="ninguém")
        self.change(ana, "robos_reservados", True)
        check("FORBIDDEN robos_reservados BOTS_RESERVED", bia, "add_bot", name="outro", key=NEW_KEY)

    def test_posts_threads_and_files(self):
        check, bia, dora, eva = self.check, self.bia, self.dora, self.eva
        self.done("poll", **bia, **GERAL, question="Quando?", options=["hoje", "nunca"])
        self.say(eva, "oi")
        self.say(dora, "por quê?", QUESTIONS)
        self.change(eva, "bloqueado", True, which="bia")
        check("NO_SUCH_CHANNEL canal", bia, "publish", channel="nenhum", message="oi")
        check("NO_SUCH_POST responde", bia, "publish", **GERAL, message="oi", reply=3)
        check(
            "NO_SUCH_FILE arquivos", bia, "publish", **GERAL, message="oi", files=[{"id": PLAN, "name": "a"}]
        )
        check("NO_SUCH_USER receptor", bia, "message", dst="ninguém", message="oi")
        check("USER_REMOVED receptor", bia, "message", dst="Zé Fora", message="oi")
        check("FORBIDDEN receptor UNREACHABLE", self.bot, "message", dst="eva", message="oi")
        check("FORBIDDEN enquete POLL_NOT_EDITABLE", bia, "edit", **GERAL, seq=1, message="Onde?")
        check("NO_SUCH_POST enquete NOT_A_POLL", bia, "vote", **GERAL, seq=2, options=[1])
        check("INVALID_FIELD opcoes NO_SUCH_OPTION", bia, "vote", **GERAL, seq=1, options=[3])
        check("INVALID_FIELD varias SINGLE_CHOICE", bia, "vote", **GERAL, seq=1, options=[1, 2])
        check("FORBIDDEN robo NOT_FOR_BOTS", self.bot, "vote", **GERAL, seq=1, options=[1])
        for service in "pin", "delete", "follow", "resolve", "thread", "seen_by":
            check("NO_SUCH_POST seq", bia, service, **FORUM, seq=2)
        for service in "follow", "mark_thread_unread":
            check("NO_SUCH_USER user", {"user": "ninguém"}, service, **GERAL, seq=1)
        check("NO_SUCH_POST fio", bia, "mark_thread", **FORUM, thread=2, seq=1)
        check("INVALID_FIELD seq NOT_A_REPLY", dora, "accept", **FORUM, seq=1)
        check("FORBIDDEN seq NO_READ_RECEIPTS", bia, "seen_by", **FORUM, seq=1)
        check("FORBIDDEN canal ANONYMITY_OFF", dora, "ask_anonymously", **FORUM, message="?")
        self.change(bia, "anonimas", True, **FORUM)
        check("FORBIDDEN user ANONYMITY_FOR_MEMBERS", self.caio, "ask_anonymously", **FORUM, message="?")
        check("FORBIDDEN responde NOT_THE_ASKER", dora, "ask_anonymously", **FORUM, message="?", reply=1)
        self.done("ask_anonymously", **dora, **FORUM, message="?")
        check("FORBIDDEN responde WOULD_REVEAL_ASKER", dora, "publish", **FORUM, message="eu", reply=2)
        check("NO_SUCH_POST seq NOT_ANONYMOUS", bia, "reveal_asker", **FORUM, seq=1)
        check("FORBIDDEN seq OWN_POST", self.bot, "report", **GERAL, seq=1)
        check("NO_SUCH_USER user", {"user": "ninguém"}, "report", **GERAL, seq=1)
        check("FORBIDDEN seq NO_REVIEWER", bia, "report", **GERAL, seq=self.say(self.ana, "oi"))
        check("FORBIDDEN denuncia NO_SUCH_REPORT", self.ana, "close_report", report=1)
        check("FORBIDDEN denuncia NO_SUCH_REPORT", self.ana, "keep_report", report=1, days=1)
        self.change(self.ana, "arquivo_max", 3)
        self.upload(PHOTO, b"abc", **bia)
        check("TOO_LARGE tamanho FILE_TOO_LARGE", bia, "upload", file=PLAN, size=4, part=1, data=b"abcd")
        check("NO_SUCH_FILE arquivo", eva, "upload", file=PHOTO, size=3, part=1, data=b"abc")
        check("NO_SUCH_FILE arquivo", bia, "upload", file=PHOTO, size=3, part=1, data=b"xyz")
        check("NO_SUCH_FILE arquivo", eva, "cancel_upload", file=PHOTO)
        check("NO_SUCH_FILE arquivo", bia, "download", file=PHOTO)
        check("NO_SUCH_USER user", NOBODY, "history", user="ninguém")
        check("NO_SUCH_USER com", bia, "history", **{"with": "ninguém"})
        check("NO_SUCH_USER com", bia, "check_contact", **{"with": "ninguém"})
        check("INVALID_FIELD canal MISSING", bia, "check_contact")
        for service in "unread", "partners":
            check("INVALID_FIELD user MISSING", NOBODY, service)
            check("NO_SUCH_USER user", {"user": "ninguém"}, service)
        for service in "history", "webhooks", "pins", "settings", "check_move", "trash":
            check("NO_SUCH_CHANNEL canal", bia, service, channel="nenhum", **CLASS)

    def test_spaces_groups_and_the_trash(self):
        check, check_set, bia, eva = self.check, self.check_set, self.bia, self.eva
        self.private_channel("sala")
        self.change(eva, "bloqueado", True, which="bia")
        for user, code in ("ninguém", "NO_SUCH_USER"), ("Zé Fora", "USER_REMOVED"), ("gil", "NO_PASSWORD"):
            check(f"{code} membros", bia, "group", members=["dora", user])
            check(f"{code} membros", bia, "set_roles", **CLASS, members=[user])
        check("FORBIDDEN membros UNREACHABLE", bia, "group", members=["dora", "eva"])
        check("FORBIDDEN membros UNREACHABLE", bia, "set_roles", **CLASS, moderators=["eva"])
        check_set("FORBIDDEN qual UNREACHABLE", bia, "papel", "membro", channel=SPACE, which="eva")
        check_set(
            "FORBIDDEN robo BOT_OWNER_OUTSIDE", self.ana, "papel", "membro", channel="sala", which="robô"
        )
        check("NOT_AUTHORIZED user", self.gil, "group", members=["dora", "eva"])
        check("NOT_AUTHORIZED user", self.gil, "create_space", space="nova")
        check("NOT_AUTHORIZED user", self.gil, "channel", channel="nova", private=True)
        check("FORBIDDEN sem_mim", bia, "create_space", space="nova", without_me=True)
        check("NAME_IN_USE espaco", eva, "create_space", space="geral")
        check("NAME_IN_USE titulo TITLE_IN_USE", bia, "add_space_channel", **CLASS, title="Conversa")
        check("NO_SUCH_CHANNEL espaco NOT_A_SPACE", bia, "space_members", space="geral")
        check("INVALID_FIELD redefinir", self.ana, "set_roles", **CLASS, members=["eva"], reset=True)
        check_set("FORBIDDEN canal ROLE_OF_SPACE", bia, "papel", "membro", **FORUM, which="dora")
        check_set("FORBIDDEN canal SPACE_IS_PRIVATE", bia, "privado", None, **FORUM)
        check_set("NAME_IN_USE valor TITLE_IN_USE", bia, "titulo", "Conversa", **FORUM)
        check_set("NAME_IN_USE valor", bia, "titulo_espaco", "geral", **FORUM)
        check_set("NO_SUCH_CHANNEL canal NOT_A_SPACE", self.ana, "titulo_espaco", "Turma", **GERAL)
        check_set("FORBIDDEN canal ONLY_PRIVATE_CHANNELS", self.ana, "espaco", SPACE, **GERAL)
        check_set("NO_SUCH_CHANNEL valor NOT_A_SPACE", bia, "espaco", "geral", **FORUM)
        self.done("channel", **eva, channel="clube", private=True)
        check_set("FORBIDDEN valor", eva, "espaco", SPACE, channel="clube")
        check_set("FORBIDDEN canal ARCHIVES_WHOLE_SPACE", bia, "arquivado", True, channel=SPACE)
        for setting, value in ("espaco", None), ("removido", True):
            check_set("FORBIDDEN canal SPACE_IN_USE", bia, setting, value, channel=SPACE)
        check("NAME_IN_USE nome", bia, "create_webhook", **FORUM, name="eva", key=NEW_KEY)
        check("NO_SUCH_WEBHOOK gancho", bia, "revoke_webhook", **FORUM, webhook="0" * 32)
        self.link(bia)
        check("INVALID_LINK chave", bia, "create_link", kind="join", key=KEY, **CLASS)
        self.roles(bia, remove=["dora"])
        check("FORBIDDEN chave REMOVED_FROM_SPACE", self.dora, "join_space", key=KEY)
        self.change(bia, "silenciado", 60, channel=SPACE, which="caio")
        check("MUTED user", self.caio, "create_link", kind="join", key=OTHER_KEY, **CLASS)
        check_set("MUTED user", self.caio, "topico", "Provas", **FORUM)
        self.change(bia, "arquivado", True, channel=SPACE, whole_space=True)
        check("FORBIDDEN espaco SPACE_ARCHIVED", bia, "add_space_channel", **CLASS, title="Provas")
        check_set("FORBIDDEN canal SPACE_ARCHIVED", bia, "arquivado", None, **FORUM)
        check_set("FORBIDDEN canal SPACE_ARCHIVED", bia, "espaco", None, **FORUM)
        check_set("FORBIDDEN valor SPACE_ARCHIVED", self.ana, "espaco", SPACE, channel="sala")
        check("FORBIDDEN canal TRASHES_WHOLE_SPACE", bia, "trash", channel=SPACE)
        check("NO_SUCH_CHANNEL canal NOT_A_SPACE", bia, "trash", channel=CHAT, whole_space=True)
        check("NO_SUCH_CHANNEL canal NOT_IN_TRASH", bia, "restore", channel=CHAT)
        self.done("trash", **self.ana, channel=SPACE, whole_space=True)
        check("FORBIDDEN canal SPACE_IN_TRASH", bia, "restore", channel=CHAT)
        for service in "restore", "delete_trashed":
            check("FORBIDDEN canal TRASHED_BY_ADMINISTRATOR", bia, service, channel=SPACE)
        for policy, fields, expected in (
            ("nenhum", {}, "privado NO_PUBLIC_CHANNELS"),
            ("sem_anuncios", {"announcements": True}, "anuncios NO_ANNOUNCEMENT_CHANNELS"),
        ):
            self.change(self.ana, "criar_canais", policy)
            check(f"FORBIDDEN {expected}", bia, "channel", channel="nova", **fields)

    def test_imitations_and_deceptive_texts(self):
        check, bia, fake, fake_channel = self.check, self.bia, "\u0435va", "g\u0435ral"
        self.done("poll", **bia, **GERAL, question="Quando?", options=["hoje", "nunca"])
        for service, fields in (
            ("login", {}),
            ("login", {"password": "segredo"}),
            ("publish", GERAL | {"message": "oi"}),
            ("message", {"dst": "bia", "message": "oi"}),
            ("poll", GERAL | {"question": "Onde?", "options": ["aqui", "lá"]}),
            ("react", GERAL | {"seq": 1, "emoji": "👍"}),
            ("vote", GERAL | {"seq": 1, "options": [1]}),
        ):
            check("SIMILAR_NAME user", {"user": fake}, service, **fields)
        check("SIMILAR_NAME canal", bia, "channel", channel=fake_channel)
        check("SIMILAR_NAME espaco", bia, "create_space", space=fake_channel)
        check("SIMILAR_NAME nome", bia, "add_bot", name=fake, key=NEW_KEY)
        check("SIMILAR_NAME nome", bia, "create_webhook", **FORUM, name=fake, key=NEW_KEY)
        check("INVALID_FIELD emoji NOT_AN_EMOJI", bia, "react", **GERAL, seq=1, emoji="👍oi")
        check(
            "INVALID_FIELD aparelho CONTROL_CHARACTER",
            {"user": "bia"},
            "login",
            password="segredo",
            device="\u202ex",
        )
        self.check_set("INVALID_FIELD valor CONTROL_CHARACTER", bia, "topico", "\u202ex", **FORUM)
        check("NAME_IN_USE user", {"user": "geral"}, "login")
        check("NAME_IN_USE canal", bia, "channel", channel="eva")

    def test_contact_rule(self):
        check, dora = self.check, self.dora
        self.done("message", **dora, dst="eva", message="oi")
        self.change(self.ana, "politica", "contas")
        self.change(self.ana, "contato", "professores")
        check("FORBIDDEN receptor CONTACT_RESTRICTED", dora, "message", dst="eva", message="oi")
        check("FORBIDDEN receptor CONTACT_RESTRICTED", dora, "edit", dst="eva", seq=1, message="olá")
        check("FORBIDDEN seq CONTACT_RESTRICTED", self.eva, "react", dst="eva", seq=1, emoji="👍")
        check("FORBIDDEN membros CONTACT_RESTRICTED", dora, "group", members=["bia", "eva"])
        check("FORBIDDEN canal NEEDS_TEACHER", dora, "publish", channel=CHAT, message="oi")
        check("FORBIDDEN user TEACHERS_ONLY", dora, "channel", channel="nova")


class LimitTests(RefusedFieldCase):
    def test_list_takes_its_last_entry_and_refuses_the_next(self):
        for text in "um", "dois", "três":
            self.say(self.eva, text)
        for module, limit, length, expected, who, service, fields, field, values in (
            (marks, "PINS_MAX", 2, "seq TOO_MANY_PINS", self.ana, "pin", GERAL, "seq", (1, 2, 3)),
            (reports, "OPEN_REPORTS_MAX", 2, "seq TOO_MANY_REPORTS", self.bia, "report", GERAL, "seq", (1, 2, 3)),
            (marks, "EMOJIS_PER_USER_MAX", 2, "emoji TOO_MANY_REACTIONS", self.bia, "react", GERAL | {"seq": 1}, "emoji", "👍🎉👀"),
            (marks, "EMOJIS_MAX", 3, "emoji TOO_MANY_REACTIONS", self.dora, "react", GERAL | {"seq": 1}, "emoji", "👀🙏"),
            (bots, "BOTS_PER_OWNER_MAX", 1, "robo TOO_MANY_BOTS", self.eva, "add_bot", {"key": NEW_KEY}, "name", ("alfa", "beta")),
            (accounts, "VALUES_PER_SETTING_MAX", 2, "chave TOO_MANY_LINKS", self.ana, "create_link", {"kind": "invite"}, "key", (KEY, OTHER_KEY)),
            (joining, "SPACE_LINKS_MAX", 1, "chave TOO_MANY_SPACE_LINKS", self.bia, "create_link", CLASS | {"kind": "join"}, "key", ("a" * 22, "b" * 22)),
            (space_settings, "SPACE_CHANNELS_MAX", 4, "espaco TOO_MANY_SPACE_CHANNELS", self.bia, "add_space_channel", CLASS, "title", ("Provas", "Notas")),
        ):  # fmt: skip
            self.patch(module, limit, length)
            for value in values[:-1]:
                self.done(service, **who, **fields, **{field: value})
            self.check(f"FULL {expected}", who, service, **fields, **{field: values[-1]})
        self.patch(group_conversations, "GROUP_MEMBERS_MAX", 3)
        self.done("group", **self.bia, members=["caio", "dora"])
        for others in ["caio"], ["caio", "dora", "eva"]:
            self.check("INVALID_FIELD membros GROUP_SIZE", self.bia, "group", members=others)

    def test_used_up_share_refuses_every_request_that_would_add_to_it(self):
        bia, post = self.bia, FORUM | {"seq": 1}
        self.done("poll", **self.dora, **FORUM, question="Quando?", options=["hoje", "nunca"])
        self.say(self.dora, "hoje", QUESTIONS, reply=1)
        hook = "create_webhook", FORUM | {"name": "aviso", "key": NEW_KEY}
        group = "group", {"members": ["caio", "dora"]}
        self.change(self.ana, "cota_canais", 3)
        for field, service, fields in (
            ("canal", *hook),
            ("membros", *group),
            ("canal", "channel", {"channel": "nova"}),
            ("espaco", "add_space_channel", CLASS | {"title": "Provas"}),
        ):
            self.check(f"SHARE_USED_UP {field} CHANNEL_SHARE", bia, service, **fields)
        self.change(self.ana, "cota_usuarios", 1)
        self.check("SHARE_USED_UP nome USER_SHARE", bia, "add_bot", name="outro", key=NEW_KEY)
        self.change(self.ana, "cota_itens", 1)
        for field, service, fields in (
            ("canal", *hook),
            ("membros", *group),
            *(
                ("seq", each, post)
                for each in ("pin", "follow", "resolve", "keep_waiting", "mark_thread_unread")
            ),
            ("seq", "accept", FORUM | {"seq": 2}),
            ("fio", "mark_thread", post | {"thread": 1}),
            ("emoji", "react", post | {"emoji": "👍"}),
            ("opcoes", "vote", post | {"options": [1]}),
            ("opcoes", "poll", FORUM | {"question": "Onde?", "options": ["aqui", "lá"]}),
            ("arquivo", "upload", {"file": PHOTO, "size": 1, "part": 1, "data": b"x"}),
            ("chave", "create_link", CLASS | {"kind": "join", "key": KEY}),
            ("membros", "set_roles", CLASS | {"members": ["eva"]}),
            ("qual", "set", {"setting": "papel", "channel": SPACE, "which": "eva", "value": "membro"}),
            ("valor", "set", FORUM | {"setting": "espaco"}),
            ("ajuste", "set", {"setting": "bloqueado", "which": "eva", "value": True}),
        ):
            self.check(f"SHARE_USED_UP {field} ITEM_SHARE", bia, service, **fields)


class ProviderAndMailTests(RefusalChecks, MailCase):
    def test_single_sign_on(self):
        def check(expected, subject, claims=(), **fields):
            self.check(expected, self.provider.proof(subject, **dict(claims)), "sso_login", **fields)

        self.join("1", "bia")
        self.done("set", token=self.ana, setting="apelido", value="Ana Luz")
        self.sso("2", user="root", password="segredo")
        check("NAME_IN_USE user", "3", user="Ana Luz", create=True)
        check("FORBIDDEN user SSO_IDENTITY_TAKEN", "1", user="ana", password="segredo")
        check("FORBIDDEN user SSO_ACCOUNT_TAKEN", "3", user="root", password="segredo")
        self.check(
            "FORBIDDEN qual SSO_OWN_RESET",
            {"token": self.root},
            "create_link",
            kind="reset",
            which="root",
            key=KEY,
        )
        self.configure(name_claim="id", join_rule="hd=school")
        member = {"hd": "school", "id": "caio"}
        check("NAME_IN_USE user", "3", member | {"id": "ANA"}, create=True)
        check("NAME_IN_USE apelido", "3", member, create=True, display_name="ana luz")
        check("WRONG_INVITE user", "3", {"id": "caio"}, create=True)
        check("FORBIDDEN id_token SSO_NOT_ADMITTED", "3", user="ana", password="segredo")
        self.check("FORBIDDEN senha SSO_REQUIRED", {"user": "caio"}, "login", password="segredo")
        self.check_set("FORBIDDEN politica SSO_OPEN_POLICY", OPERATOR, "politica", "aberto")

    def test_addresses_and_subscriptions(self):
        check, ana, root = self.check, {"token": self.ana}, {"token": self.root}
        address = {"email": "ana@school.invalid", "password": "segredo"}
        self.done("add_bot", **ana, name="robô", key=BOT_KEY)
        check("NOT_AUTHORIZED", {"user": "imported"}, "set_email", **address)
        check("FORBIDDEN robo NOT_FOR_BOTS", {"token": BOT_KEY}, "set_email", **address)
        check("INVALID_FIELD senha MISSING", ana, "set_email", email=address["email"])
        check("FORBIDDEN resets NO_RESET_BY_MAIL", root, "set_email", **address, resets=True)
        check("INVALID_FIELD email NO_EMAIL", ana, "email_options", summaries=True)
        check("INVALID_FIELD codigo EXPIRED_CODE", ana, "confirm_email", code="1")
        check("INVALID_LINK chave", NOBODY, "stop_summaries", key="other")
        for _ in range(2):
            self.done("set_email", **ana, **address)
        first, second = (mail.content.code for mail in self.mail.take(0.3))
        self.assertEqual(first, second)
        for guess in range(FAILED_GUESSES_MAX):
            check("INVALID_FIELD codigo WRONG_CODE", ana, "confirm_email", code=str(guess))
        check("TOO_MANY_TRIES codigo TOO_MANY_GUESSES", ana, "confirm_email", code=first)
        self.add_address(self.root, "root@school.invalid")
        check("FORBIDDEN resets NO_RESET_BY_MAIL", root, "email_options", resets=True, password="segredo")
        check("INVALID_FIELD subscription MISSING", ana, "test_push")
        for expected, endpoint, keys in (
            ("subscription UNKNOWN_PUSH_SERVICE", "https://other.invalid/phone", KEYS),
            ("keys UNKNOWN_VALUE", f"{SERVICE}/phone", KEYS | {"auth": "AAAA"}),
        ):
            check(
                f"INVALID_FIELD {expected}",
                ana,
                "subscribe_push",
                subscription={"endpoint": endpoint, "keys": keys},
            )
