"""Sample data of storage format 26: saved and scheduled posts, a closed poll, and stars.

A post can be scheduled only a year ahead, and a recording is read for longer than that. So nothing here observes
whether a waiting post has stopped, or the note that tells its author.
"""

import time

from tests.equipment.torture.waiting import until

AUTHOR = "nina"
HERE = {"channel": "agenda"}
WAITING_FILE = "5" * 32
DAY_SECONDS = 86_400


def add_later_data(people):
    people.notes["later"] = True
    people.add_account(AUTHOR)
    people.write(AUTHOR, "channel", **HERE)
    poll = people.write(AUTHOR, "poll", question="Onde?", options=["sala 1", "sala 2"], **HERE)["seq"]
    people.write_unnoted("bia", "vote", seq=poll, options=[2], **HERE)
    people.write(AUTHOR, "close_poll", seq=poll, **HERE)
    people.set(AUTHOR, "canal_favorito", True, which=HERE["channel"])
    people.set(AUTHOR, "conversa_favorita", True, which="bia")

    next_year = time.time() + 365 * DAY_SECONDS
    people.write(AUTHOR, "save", seq=poll, **HERE)
    people.write_unnoted(AUTHOR, "remind", seq=poll, at=next_year, message="Reservar", language="pt", **HERE)
    people.write_unnoted(AUTHOR, "upload", file=WAITING_FILE, size=3, part=1, data="eHl6")
    files = [{"id": WAITING_FILE, "name": "pauta.txt"}]
    people.write_unnoted(AUTHOR, "schedule", message="A pauta", at=next_year + 60, files=files, **HERE)
    add_stopped_series(people, AUTHOR, "semanal", weekly=True)


def add_stopped_series(people, author, channel, **repetition):
    """Schedule a series in a new channel, and archive that. A series that ran would change the recording."""
    people.write(author, "channel", channel=channel)
    series = {"at": time.time() + 5, "time_zone": "America/Sao_Paulo", **repetition}
    people.write_unnoted(author, "schedule", channel=channel, message="Bom dia", **series)
    people.write_unnoted(author, "set", channel=channel, setting="arquivado", value=True)
    until(lambda: people.history(author, user=author), "the author is told that the post has stopped", 60)


def observe_later_data(people):
    """Return what the author sees. This also sends the post with the attachment."""
    waiting = people.call(AUTHOR, "later")["scheduled"]
    [with_file] = [post for post in waiting if post.get("files")]
    people.write_unnoted(AUTHOR, "send_scheduled", number=with_file["number"])
    return {
        "waiting": sorted([post["number"], post["message"], post["at"]] for post in waiting),
        "saved": people.call(AUTHOR, "saved"),
        "late vote": people.call("eva", "vote", seq=1, options=[1], **HERE)["motivo"],
        "sent": people.history("bia", since=1, **HERE)[0]["message"],
        "sent file": people.call("bia", "download", file=WAITING_FILE)["partes"],
    }
