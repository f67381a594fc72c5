"""One successful example of every operation and setting, so that coverage never depends on luck.

The scenes run in order on one board, which is reloaded after each. Random runs start from that board, and
vary these requests. So use the fields' English names, and undo whatever would make most requests fail.

``root`` is the administrator. ``ana`` owns the channels, and ``bia`` and ``caio`` are members. ``davi`` has
no password. An `AwkwardBoard` replaces most of these short names, as `tests.generated.cast` lists.
"""

from unittest.mock import patch

from bulletin.core.board.commands import token_id
from bulletin.core.server.blobs.claim import START_DELAY_SECONDS
from bulletin.core.server.deletions import Deletions
from bulletin.core.server.mail.gateway import Status
from tests.core.server.push.push_case import KEYS, PAGE, SERVICE
from tests.generated.board import OPERATOR, PASSWORD
from tests.support.expiry import expiring_at_once
from tests.support.id_tokens import ISSUER, PROVIDER
from tests.support.mail_gateway import REJECTED
from tests.support.preferences import PREFERENCES

DAY = 86_400
QUESTION, ANSWER, POLL = 1, 2, 3
"""The posts of a channel from `create_forum`. Every write that names one in "forum" is also run in races."""

SCENES = []


def scene(function):
    SCENES.append(function)
    return function


def key(name):
    """Return a key for a bot, a webhook or a link."""
    return f"bib_{name:x<32}"


def upload(board, user, name="lista.txt"):
    """Upload a file, and return the field ``files`` that attaches it."""
    file = board.cluster.rng.randbytes(16).hex()
    board.do(user, "upload", file=file, size=3, part=1, data="YWJj")
    return [{"id": file, "name": name, "type": "text/plain"}]


def create_forum(board, channel):
    board.do("ana", "channel", channel=channel, threads=True)
    board.do("bia", "publish", channel=channel, message="Quando é a prova, @ana?", files=upload(board, "bia"))
    board.do("caio", "publish", channel=channel, message="Amanhã", reply=QUESTION)
    board.do("caio", "poll", channel=channel, question="Onde?", options=["aqui", "lá"], multiple=True)


@scene
def founding(board):
    board.do(OPERATOR, "create_link", kind="setup", key=key("setup"))
    board.do("root", "setup", key=key("setup"), password=PASSWORD, board_name="Escola", policy="aberto")
    board.register("ana", "bia", "caio")
    board.do("davi", "login")
    board.set("root", "papel", "dono", channel="geral", which="ana")
    create_forum(board, "forum")


@scene
def posts(board):
    seq = board.do("davi", "publish", channel="geral", message="oi @todos", secret="s")["seq"]
    board.do("davi", "edit", channel="geral", seq=seq, message="oi @bia", secret="s")
    board.do("ana", "delete", channel="geral", seq=seq)
    board.do("caio", "edit", channel="forum", seq=ANSWER, message="Hoje, @bia")
    board.do("ana", "react", channel="forum", seq=ANSWER, emoji="👍")
    board.do("ana", "pin", channel="forum", seq=ANSWER)
    board.do("bia", "vote", channel="forum", seq=POLL, options=[1])
    for query in "history", "pins", "files", "reply_counts", "threads", "settings":
        board.do("bia", query, channel="forum")
    board.do("bia", "search", text="prova")
    board.do("bia", "check_mentions", channel="forum", text="@ana")
    for query in "mentions", "unread", "users", "channels", "people", "about", "present", "settings":
        board.do("ana", query)
    board.do("ana", "changes", cursor=board.do("ana", "changes")["cursor"])


@scene
def private_messages(board):
    board.do("ana", "message", dst="bia", message="oi")
    board.do("bia", "react", dst="bia", seq=1, emoji="❤️")
    board.do("ana", "edit", dst="bia", seq=1, message="olá")
    board.do("ana", "message", dst="bia", message="veja", files=upload(board, "ana"))
    board.do("ana", "delete", dst="bia", seq=2)
    board.do("bia", "history")
    group = board.do("ana", "group", members=["bia", "caio"])["channel"]
    board.do("bia", "publish", channel=group, message="oi")
    board.do("bia", "partners")


@scene
def files(board):
    [file] = upload(board, "ana")
    board.do("ana", "cancel_upload", file=file["id"])
    [file] = upload(board, "ana")
    board.do("ana", "publish", channel="geral", message="veja", files=[file])
    board.do("bia", "download", file=file["id"])
    board.cluster.run(START_DELAY_SECONDS)  # The board claims its store.
    [file] = upload(board, "ana", "mapa.png")
    board.do("ana", "publish", channel="geral", message="veja", files=[file | {"description": "Um mapa"}])


@scene
def threads(board):
    board.do("ana", "follow", channel="forum", seq=QUESTION)
    board.do("ana", "mark_thread", channel="forum", thread=QUESTION, seq=ANSWER)
    board.do("ana", "thread", channel="forum", seq=QUESTION)
    board.do("bia", "resolve", channel="forum", seq=QUESTION)
    board.do("bia", "accept", channel="forum", seq=ANSWER)
    board.do("ana", "mark_thread_unread", channel="forum", seq=QUESTION)
    board.do("ana", "unanswered", channel="forum")
    board.do("ana", "close_matches", text="provas")
    second = board.do("bia", "publish", channel="forum", message="E a segunda?")["seq"]
    board.do("bia", "keep_waiting", channel="forum", seq=second)
    board.do("ana", "home")
    board.do("ana", "mark_read", positions="- 0 1 geral\n- 0 1 bia", unmark=True)


@scene
def later(board):
    for reopens in False, True:
        board.do("caio", "close_poll", channel="forum", seq=POLL, reopen=reopens)
    seq = board.do("caio", "poll", channel="geral", question="Quando?", options=["hoje", "nunca"])["seq"]
    board.do("ana", "close_poll", channel="geral", seq=seq)
    board.do("bia", "save", dst="bia", seq=1)
    board.do("bia", "save", dst="bia", seq=1, remove=True)
    board.do("bia", "save", channel="forum", seq=ANSWER)
    soon, tomorrow = board.cluster.now.wall + 3, board.cluster.now.wall + DAY
    board.do("bia", "remind", channel="forum", seq=QUESTION, at=soon, message="Estudar", language="pt")
    weekly = {"weekly": True, "time_zone": "America/Sao_Paulo"}
    board.do("ana", "schedule", channel="geral", message="Bom dia, @bia", at=soon, **weekly)
    board.do("ana", "channel", channel="efêmero")
    board.do("ana", "schedule", channel="efêmero", message="Nunca sai", at=tomorrow)
    board.set("ana", "removido", channel="efêmero")
    board.cluster.run(4)
    letter = {"dst": "bia", "message": "veja", "at": tomorrow, "files": upload(board, "ana")}
    board.do("ana", "send_scheduled", number=board.do("ana", "schedule", **letter)["number"])
    reply = {"channel": "forum", "message": "Boa prova", "reply": QUESTION, "at": tomorrow}
    number = board.do("ana", "schedule", **reply)["number"]
    board.do("ana", "reschedule", number=number, message="Boa sorte", at=tomorrow + 60, **weekly)
    board.do("ana", "later")
    board.do("ana", "unschedule", number=number)
    board.do("bia", "saved")
    board.do(
        "ana", "send_scheduled", number=board.do("ana", "schedule", **reply, keep_waiting=True)["number"]
    )
    number = board.do("ana", "schedule", **reply, **weekly, weekdays=[1, 2, 3, 4, 5])["number"]
    board.do("ana", "reschedule", number=number, at=tomorrow, weekdays=[1, 3], **weekly)


@scene
def anonymous_questions(board):
    board.set("ana", "anonimas", channel="forum")
    attached = upload(board, "bia", "a.c")
    seq = board.do("bia", "ask_anonymously", channel="forum", message="a.c", files=attached)["seq"]
    board.do("bia", "ask_anonymously", channel="forum", message="Alguém?", reply=seq)
    board.do("ana", "reveal_asker", channel="forum", seq=seq)


@scene
def channel_settings(board):
    board.do("ana", "channel", channel="avisos")
    for text in "um", "dois":
        board.do("ana", "publish", channel="avisos", message=text)
    for setting in "privado", "fios", "anuncios", "mencao_todos":
        board.set("ana", setting, channel="avisos")
    board.set("ana", "topico", "Provas", channel="avisos")
    board.set("ana", "titulo", "Mural", channel="avisos")
    board.set("ana", "papel", "moderador", channel="avisos", which="bia")
    board.set("ana", "papel", "dono", channel="geral", which="bia")
    board.set("ana", "papel", "membro", channel="avisos", which="caio")
    board.set("ana", "guardar_dias", 30, channel="avisos")
    board.set("ana", "guardar_posts", 2, channel="avisos")
    seq = board.do("ana", "publish", channel="avisos", message="três")["seq"]
    board.do("caio", "react", channel="avisos", seq=seq, emoji="👍")
    board.set("ana", "silenciado", 60, channel="avisos", which="caio")
    board.do("ana", "channel", channel="velho")
    board.set("ana", "arquivado", channel="velho")
    board.check()
    board.set("ana", "removido", channel="velho")
    board.do("ana", "seen_by", channel="avisos", seq=seq)


@scene
def own_settings(board):
    board.set("bia", "apelido", "Beatriz Souza")
    board.set("bia", "avisos", "nada", which="geral")
    board.set("bia", "lido", 1, which="forum", generation=1)
    board.set("bia", "bloqueado", which="davi")
    board.set("bia", "conversa_silenciada", which="davi")
    board.set("bia", "sossego", "22:00-07:00 UTC")
    board.set("bia", "pausa", 3600)
    board.do("bia", "find_people", matching="davi")
    board.do("bia", "read_class_list", text="Beatriz Souza\ncaio")
    board.do("ana", "search", text='from:"caio" in:"forum"')
    board.do("bia", "left_posts")
    board.set("bia", "canal_favorito", which="geral")
    board.set("bia", "conversa_favorita", which="davi")


@scene
def other_preferences(board):
    shown = {request.fields.get("setting") for request in board.succeeded}
    for name, fields in PREFERENCES.items():
        if name not in shown:
            board.set("bia", name, **fields)


@scene
def board_settings(board):
    board.set("root", "nome", "Escola Nova")
    board.set("root", "pagina", "https://board.test")
    board.set("root", "politica", "aberto")
    board.set("root", "criar_canais", "todos")
    board.set(OPERATOR, "administrador", which="root")
    board.do("root", "settings", log=True)
    for limit in (
        *("arquivo_max", "espaco_conta", "espaco_aberto", "cota_canais", "cota_itens", "cota_usuarios"),
        *("limite_canais", "limite_grupos", "limite_itens", "limite_arquivos"),
    ):
        board.set("root", limit, 1_000_000)
    board.set("root", "sem_limite", which="ana")
    board.set("root", "convida", which="ana")
    restrictions = {"convite": "código", "limite_ritmo": True, "robos_reservados": True}
    for setting, value in restrictions.items():
        board.set("root", setting, value)
    board.check()
    for setting in restrictions:
        board.set("root", setting, None)
    board.do("root", "busiest")
    board.do("root", "lockouts")
    board.do(OPERATOR, "accounts")
    board.set("root", "data_confirmada", board.cluster.now.wall)
    board.do("root", "warnings")
    board.set("root", "espaco_professor", 1_000_000)
    board.set("root", "pagina_origem", "detectada")
    board.set("root", "pagina_detectada", "http://10.0.0.2:5559")
    board.set("root", "fixar_e_chamar", True)
    board.check()
    board.set("root", "fixar_e_chamar", None)


@scene
def links(board):
    link = board.do("root", "create_link", kind="invite", key=key("invite"))["link"]
    board.do("root", "links")
    board.do("davi", "check_link", key=key("invite"))
    board.do("root", "revoke_link", link=link)
    board.do("root", "create_link", kind="reset", key=key("reset"), which="caio")
    board.do("caio", "reset_password", key=key("reset"), password=PASSWORD)


@scene
def teachers(board):
    board.set("root", "finalidade", "escola")
    board.set("root", "privacidade", "https://school.test/privacy")
    board.do("root", "create_link", kind="invite", key=key("teacher"), teacher=True)
    board.check()
    board.do("ana", "accept_invitation", key=key("teacher"))
    board.do("root", "teachers")


@scene
def logins(board):
    board.do("bia", "push_key")
    board.do("bia", "subscribe_push", subscription={"endpoint": f"{SERVICE}/a", "keys": KEYS}, page=PAGE)
    board.do("bia", "test_push")
    board.register("eva")
    board.set("eva", "ficha", None, which=token_id(board.tokens[board.name("eva")]))
    board.set("root", "senha", None, which="eva")
    board.do("eva", "login", password=PASSWORD, shared=True)
    board.do("eva", "extend_login")
    board.do("eva", "end_logins", revoke=True)
    board.do("bia", "terminal_token", key=key("terminal"))
    board.do("bia", "grants")


@scene
def webhooks(board):
    old = board.do("ana", "create_webhook", channel="geral", name="alertas", key=key("old"))["webhook"]
    board.do("bia", "create_webhook", channel="geral", name="alertas", key=key("hook"))
    board.do("ana", "revoke_webhook", channel="geral", webhook=old)
    seq = board.do("alertas", "hook", channel="geral", message="Disco cheio")["seq"]
    board.do("ana", "webhooks", channel="geral")
    board.do("davi", "check_webhook", channel="geral", key=key("hook"))
    board.do("caio", "report", channel="geral", seq=seq)  # It accuses both creators.


@scene
def removal_preview(board):
    board.do("root", "preview_removal", channel="geral", members=["bia"])


@scene
def bots(board):
    board.do("ana", "add_bot", name="ajudante", key=key("first"))
    board.do("ana", "revoke_bot", name="ajudante")
    board.do("ana", "add_bot", name="ajudante", key=key("bot"))
    board.set("ana", "papel", "membro", channel="avisos", which="ajudante")
    board.do("ajudante", "updates", cursor=board.do("ajudante", "updates")["cursor"])
    board.do("ana", "bots")


@scene
def reports(board):
    board.do("bia", "check_report", channel="forum", author="caio")
    board.do("bia", "report", channel="forum", seq=ANSWER, reason="Errado")
    board.do("ana", "close_report", report=board.do("ana", "reports")["reports"][0]["id"], delete=False)
    board.do("caio", "report", channel="forum", seq=QUESTION, to_administrators=True)
    board.do("bia", "report", seq=1)
    board.set("root", "provas_dias", 185)
    insult = board.do("caio", "publish", channel="forum", message="Ofensa")["seq"]
    board.do("bia", "report", channel="forum", seq=insult)
    board.do("ana", "delete", channel="forum", seq=insult)
    board.do("root", "keep_report", report=board.do("root", "kept_reports")["reports"][0]["id"], days=1)


@scene
def spaces(board):
    board.do("ana", "create_space", space="turma", moderators=["bia"], members=["eva"])
    board.do("ana", "add_space_channel", space="turma", title="Laboratório", kind="threads")
    board.set("ana", "titulo_espaco", "Turma 7", channel="turma")
    board.do("ana", "set_roles", space="turma", members=["root"], remove=["eva"])
    link = board.do("ana", "create_link", kind="join", space="turma", key=key("lost"))["link"]
    board.do("ana", "revoke_link", space="turma", link=link)
    board.do("ana", "create_link", kind="join", space="turma", key=key("join"))
    board.do("caio", "join_space", key=key("join"))
    board.do("ana", "channel", channel="anexo", private=True)
    board.do("ana", "check_move", channel="anexo", space="turma")
    board.set("ana", "espaco", "turma", channel="anexo")
    board.do("bia", "spaces")
    board.do("bia", "space_members", space="turma")
    board.do("bia", "create_space", space="cedida", owners=["ana"])
    board.do("bia", "create_link", kind="join", space="cedida", key=key("heir"))
    board.do("bia", "set_roles", space="cedida", remove=["bia"])
    board.do("root", "set_roles", space="cedida", owners=["bia"], remove=["ana"], keep_links=True)


@scene
def contact_rule(board):
    board.set("root", "politica", "contas")
    board.set("ana", "aprovado", channel="turma")
    board.set("root", "contato", "colegas")
    board.do("root", "preview_contact", contact="professores")
    board.do("bia", "check_contact", channel="turma")
    board.do("bia", "message", dst="caio", message="oi")
    board.check()
    board.set("root", "contato", "todos")
    board.set("root", "politica", "aberto")


@scene
def guests(board):
    board.set("root", "politica", "convite")
    until = board.cluster.now.wall + 300 * DAY
    board.do(
        "root",
        "create_link",
        kind="invite",
        key=key("guest"),
        guest=True,
        channels=["geral"],
        guest_until=until,
    )
    board.set("root", "visitante", which="caio")
    board.set("root", "visitante_ate", until, which="caio")
    board.do("caio", "people")
    board.check()
    board.set("root", "visitante", None, which="caio")
    board.set("root", "politica", "aberto")


@scene
def closing_a_channel(board):
    board.do("ana", "channel", channel="parceria")
    board.set("ana", "papel", "membro", channel="parceria", which="caio")
    board.do("ana", "publish", channel="parceria", message="oi")
    board.do("ana", "preview_change", channel="parceria", private=True, keep_days=1, keep_posts=1)
    board.set("ana", "privado", channel="parceria", keep_guests=["caio"])


@scene
def joining_channels(board):
    board.do("ana", "channel", channel="almoco")
    board.do("ana", "publish", channel="almoco", message="@bia vamos?")
    board.set("root", "para_todos", channel="geral")
    board.set("root", "adesao")
    board.set("root", "politica", "convite")
    board.do("bia", "public_channels")
    board.do("bia", "set_roles", space="almoco", members=["bia", "caio"])
    board.check()
    board.set("bia", "papel", None, channel="almoco", which="bia")
    board.set("root", "politica", "aberto")


@scene
def handles(board):
    board.do("root", "set_handle", name="plantao", members=["ana", "bia"])
    board.do("bia", "handle", name="plantao")
    board.do("caio", "publish", channel="geral", message="@plantao socorro")
    board.do("root", "set_handle", name="plantao", members=["bia", "caio"])
    board.do("root", "set_handle", name="design", members=["ana"])
    board.check()
    board.do("root", "set_handle", name="design", remove=True)


@scene
def profiles(board):
    board.set("root", "perfis", "ligados")
    board.set("root", "politica", "convite")
    board.do("ana", "set_profile", about="Monitora", time_zone="America/Sao_Paulo")
    board.do(
        "bia", "set_profile", about="Caloura", away_until=board.cluster.now.wall + 3600, away_note="Férias"
    )
    for user in "ana", "ana", "bia":
        [photo] = upload(board, user)
        board.do(user, "set_profile", photo=photo["id"])
    board.do("ana", "download", file=photo["id"])
    board.check()
    board.do("root", "set_profile", which="ana", remove=["about"])
    board.do("bia", "set_profile", remove=["away_until"])
    board.set("root", "politica", "aberto")


@scene
def trash(board):
    board.do("ana", "trash", channel="forum")
    board.do("ana", "list_trash")
    board.check()
    board.do("ana", "restore", channel="forum")
    board.do("ana", "create_space", space="extinta", members=["bia"])
    board.do("root", "trash", channel="extinta", whole_space=True)
    board.do("root", "delete_trashed", channel="extinta")
    board.do("ana", "channel", channel="esquecido")
    board.do("ana", "trash", channel="esquecido")
    with (  # A jump of 30 days would end the logins. The batches wait, so that a reload finds the deletion.
        patch("bulletin.core.board.handlers.trash.TRASH_SECONDS", 0),
        patch("bulletin.core.server.dates.CLOCK_STABLE_SECONDS", 0),
        patch.object(Deletions, "_next_channel", return_value=""),
    ):
        board.jump_clock(0)
        board.check()


@scene
def periods(board):
    for kind in "private", "channels":
        board.do(OPERATOR, "preview_period", kind=kind, days=30)
        board.do(OPERATOR, "set_period", kind=kind, days=365)
    board.check()
    board.do(OPERATOR, "set_period", kind="channels")
    with expiring_at_once():
        board.do(OPERATOR, "set_period", kind="private", days=30)
        board.jump_clock(0)
    assert board.state.settings.posts.purged_seq(board.name("bia")), "the inbox was not purged"
    board.do("ana", "message", dst="bia", message="Ainda aí?")
    board.do("bia", "history", **{"with": "ana"})


@scene
def mail(board):
    mails = board.cluster.mail_gateway
    board.set("root", "pagina", "https://board.invalid")
    board.do(OPERATOR, "mail_test", email="root@school.invalid")
    board.do(OPERATOR, "mail_set", on=True, times="07:00", zone="America/Sao_Paulo", sso_addresses="verified")
    board.do("bia", "set_email", email="bia@school.invalid", password=PASSWORD, resets=True)
    board.do("bia", "confirm_email", code=mails.take()[-1].content.code)
    board.do("bia", "email_options", language="pt")
    board.do("bia", "email")
    board.do("caio", "message", dst="bia", message="Viu?")
    board.do(OPERATOR, "mail_send")
    board.do("davi", "stop_summaries", key=mails.take()[-1].content.key)
    board.do("davi", "request_reset", which="bia")
    board.do("davi", "check_link", key=mails.take()[-1].content.key)
    board.do(OPERATOR, "mail_status")
    board.register("rui")
    board.do("rui", "set_email", email="rui@school.invalid", password=PASSWORD)
    board.do("rui", "confirm_email", code=mails.take()[-1].content.code)
    mails.statuses["rui@school.invalid"] = REJECTED
    board.do("caio", "message", dst="rui", message="Viu?")
    board.do(OPERATOR, "mail_send")
    mails.take()
    board.do(OPERATOR, "login", user="rui", new_password=PASSWORD)
    mails.statuses["busy@school.invalid"] = Status.BUSY
    board.do(OPERATOR, "mail_test", email="busy@school.invalid")
    board.cluster.run(1)  # The leader records the failure.


@scene
def popular_post(board):
    seq = board.do("ana", "poll", channel="geral", question="Greve?", options=["sim", "não"])["seq"]
    board.do("bia", "vote", channel="geral", seq=seq, options=[1])
    with (  # The batches wait, so that a reload finds the leftovers.
        patch("bulletin.core.board.handlers.leftovers.ROWS_AT_ONCE_MAX", 0),
        patch.object(Deletions, "_next_batch", return_value=None),
    ):
        board.do("ana", "delete", channel="geral", seq=seq)
        board.check()
    board.cluster.until(lambda: not board.state.settings.get_all("sobras"))


@scene
def imports(board):
    board.do(OPERATOR, "import_user", user="antiga", source="slack", verifier="01")
    board.do(OPERATOR, "import_channel", channel="acervo", source="slack", total=3, topic="2019")
    post = {"user": "antiga", "channel": "acervo", "source": "slack", "timestamp": 1.5e9}
    board.do(OPERATOR, "import_post", **post, number=1, message="oi", reactions={"👍": ["antiga"]})
    board.do(OPERATOR, "imports", source="slack")


@scene
def removal_and_erasure(board):
    board.register("spam")
    board.do("spam", "channel", channel="ofertas")
    board.do("spam", "publish", channel="geral", message="Compre")
    board.do("spam", "react", channel="forum", seq=ANSWER, emoji="👍")
    board.do("spam", "vote", channel="forum", seq=POLL, options=[2])
    board.set("spam", "apelido", "Loja Ótima")
    board.do("caio", "publish", channel="forum", message="@spam, pare. @ana, veja")
    board.do("root", "delete_recent", which="spam")
    for operation in "user_posts", "audit_export", "user_data":
        board.do(OPERATOR, operation, which="spam")
    board.erase("spam")


@scene
def single_sign_on(board):
    board.do(OPERATOR, "sso_check", issuer=ISSUER)
    board.set("root", "politica", "contas")
    board.do(OPERATOR, "sso_set", **PROVIDER, required=True, days=1)
    board.jump_clock(2 * DAY)  # Logins with a password expire.
    board.do(OPERATOR, "sso_set", **PROVIDER)
    board.register("root", "ana", "bia", "caio", "eva")
    for user in "gil", "hugo":
        board.do(user, "sso_login", **board.id_token(user), create=True)
    board.set("root", "banido", which="hugo")
    board.do("root", "sso_release", which="hugo")
    board.do("root", "sso_unlinked")
    board.do("davi", "sso")
    board.check()
    board.do(OPERATOR, "sso_set")
    board.set("root", "politica", "aberto")
