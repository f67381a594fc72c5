"""Sample data of storage format 22: teachers, contact, the trash, evidence, e-mail and question states."""

import re
import time
from contextlib import contextmanager

from tests.equipment.torture.waiting import until
from tests.recorded.school_data import SPACE

TRASHED_SPACE, LONE_CHANNEL, QUESTIONS = "quimica", "jogado", "plantao"
TEACHER_KEY = "t" * 24
HELD_FILE = "4" * 32


def add_safety_data(people, administrator):
    people.notes["safety"] = True
    people.set(administrator, "finalidade", "escola")
    people.set(administrator, "privacidade", "https://school.invalid/privacy")
    people.write(administrator, "create_link", kind="invite", key=TEACHER_KEY, teacher=True)
    _keep_report(people, administrator)
    people.write_unnoted("ana", "create_space", space=TRASHED_SPACE, members=["bia"])
    people.write_unnoted("ana", "publish", channel=TRASHED_SPACE, message="ainda existe")
    people.write_unnoted(administrator, "trash", channel=TRASHED_SPACE, whole_space=True)
    people.write_unnoted("ana", "channel", channel=LONE_CHANNEL)
    people.write_unnoted("ana", "trash", channel=LONE_CHANNEL)
    people.write_unnoted(administrator, "set", setting="data_confirmada", value=time.time())
    _add_question_states(people)


def _keep_report(people, administrator):
    here = {"channel": f"{SPACE}-duvidas"}
    people.set(administrator, "provas_dias", 3650)
    people.write_unnoted("eva", "upload", file=HELD_FILE, size=3, part=1, data="YWJj")
    files = [{"id": HELD_FILE, "name": "montagem.txt"}]
    seq = people.write_unnoted("eva", "ask_anonymously", message="uma ofensa", files=files, **here)["seq"]
    people.write_unnoted("bia", "report", seq=seq, reason="me magoou", **here)
    people.write_unnoted("ana", "delete", seq=seq, **here)


def _add_question_states(people):
    here = {"channel": QUESTIONS}
    people.write("ana", "channel", threads=True, **here)
    for user, operation in ("ana", "keep_waiting"), ("ana", "accept"), ("bia", "accept"):
        root = people.write("bia", "publish", message="Cai na prova?", **here)["seq"]
        answer = people.write("ana", "publish", message="Vou ver.", reply=root, **here)["seq"]
        people.write(user, operation, seq=answer if operation == "accept" else root, **here)


def add_mail_data(people, user, password, mail_texts):
    """Confirm a user's address, and have a reset link mailed.

    :param mail_texts: returns the texts of the mails that have arrived.
    """
    people.write_unnoted(user, "set_email", email=f"{user}@school.invalid", password=password, resets=True)
    until(mail_texts, "the code arrives", 60)
    people.write_unnoted(user, "confirm_email", code=re.search(r"\d{8}", mail_texts()[0])[0])
    people.write_unnoted("", "request_reset", which=user)
    until(lambda: len(mail_texts()) > 1, "the reset link arrives", 60)


@contextmanager
def restricted_contact(people, administrator):
    """Restrict contact only for a while, because the sample user without a password needs an open board."""
    people.write_unnoted(administrator, "set", setting="politica", value="contas")
    people.write_unnoted(administrator, "set", setting="contato", value="professores")
    yield
    _lift_restriction(people, administrator)


def _lift_restriction(people, administrator):
    people.write_unnoted(administrator, "set", setting="contato", value="todos")
    people.write_unnoted(administrator, "set", setting="politica", value="aberto")


def observe_safety_data(people, administrator):
    """Return what users see. This also restores the trash, and lifts a backup's restriction."""
    [kept] = people.call(administrator, "kept_reports")["reports"]
    seen = {
        "teachers": people.call(administrator, "teachers"),
        "contact": [people.call("eva", "check_contact", **{"with": each}) for each in ("ana", "bia")],
        "kept": kept,
        "held file": people.call(administrator, "download", file=HELD_FILE)["partes"],
        "asker": people.call(administrator, "reveal_asker", channel=kept["channel"], seq=kept["seq"]),
        "email": people.call("bia", "email"),
        "threads": people.call("bia", "threads", channel=QUESTIONS),
        "queue": people.call("ana", "unanswered", channel=QUESTIONS)["threads"],
        "trash": people.call("ana", "list_trash"),
        "hidden": people.call("bia", "history", channel=TRASHED_SPACE)["erro"],
    }
    for name in TRASHED_SPACE, LONE_CHANNEL:
        people.write_unnoted(administrator, "restore", channel=name)
        seen[f"restored {name}"] = people.history("bia", channel=name)
    _lift_restriction(people, administrator)
    return seen
