"""Sample data of storage format 21: anonymous questions with an accepted answer, a report and an unread mark."""

from tests.recorded.school_data import SPACE

HERE = {"channel": f"{SPACE}-duvidas"}


def add_question_data(people):
    people.notes["questions"] = True
    people.write("ana", "set", setting="anonimas", value=True, **HERE)
    for text in "Pode usar calculadora?", "Quando sai a nota?":
        people.write("bia", "ask_anonymously", message=text, **HERE)
    answer = people.write("ana", "publish", message="Pode.", reply=1, **HERE)["seq"]
    people.write("bia", "accept", seq=answer, **HERE)
    people.write("eva", "report", seq=2, **HERE)
    people.write("ana", "reveal_asker", seq=2, **HERE)
    people.write("ana", "mark_thread_unread", seq=2, **HERE)


def observe_question_data(people):
    return {
        "threads": people.call("eva", "threads", **HERE),
        "queue": people.call("ana", "unanswered", **HERE)["threads"],
        "reports": people.call("ana", "reports"),
        "own": people.call("bia", "settings")["ajustes"]["minhas_anonimas"],
        "unread": people.call("ana", "unread", final=True)["conversations"],
    }
