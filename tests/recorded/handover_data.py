"""Sample data of storage format 23: a handover, the teachers' quota, a guessed URL, and undelivered mail."""

import re

from tests.equipment.torture.waiting import until

HERE = {"channel": "monitoria"}


def add_handover_data(people, administrator):
    """Let a moderator and a member each reply to a question, and then swap their roles."""
    people.notes["handover"] = True
    people.set(administrator, "espaco_professor", 5_000_000_000)
    people.set(administrator, "pagina_detectada", "http://guessed.invalid")
    people.write("ana", "channel", threads=True, **HERE)
    people.set("ana", "papel", "moderador", which="bia", **HERE)
    for user in "bia", "eva":
        root = people.write("dora", "publish", message="Vale nota?", **HERE)["seq"]
        people.write(user, "publish", message="Vale.", reply=root, **HERE)
    people.set("ana", "papel", "membro", which="bia", **HERE)
    people.set("ana", "papel", "moderador", which="eva", **HERE)


def add_subscriber(people, user, mail_texts, **options):
    """Create an account with a confirmed address.

    :param mail_texts: returns the texts of the mails that have arrived.
    :param options: further fields of ``set_email``.
    """
    password, mails_before = f"senha de {user}", len(mail_texts())
    people.notes["tokens"][user] = people.write_unnoted(user, "login", password=password)["token"]
    people.write_unnoted(user, "set_email", email=f"{user}@school.invalid", password=password, **options)
    until(lambda: len(mail_texts()) > mails_before, "the code arrives", 60)
    people.write_unnoted(user, "confirm_email", code=re.search(r"\d{8}", mail_texts()[-1])[0])


def observe_handover_data(people):
    return {"queue": people.call("ana", "unanswered", **HERE)["threads"]}
