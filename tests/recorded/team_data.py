"""Sample data of storage format 27: joined channels, a handle, a profile, a locked poll, and a daily series.

An absence ends within a year, and a recording is read for longer than that. So only its stored row is observed.
"""

import time

from tests.recorded.guest_data import invite_only
from tests.recorded.later_data import DAY_SECONDS, add_stopped_series

COLLEAGUE, HANDLE = "tina", "plantao"
JOINED, FOR_EVERYBODY = "projeto", "escritorio"
PHOTO = "7" * 32
PERIOD_DAYS = 36_500
"""The operator's periods, long enough that nothing expires while the recording is in use."""


def add_team_data(people, administrator):
    people.notes["team"] = True
    people.add_account(COLLEAGUE)
    for channel in JOINED, FOR_EVERYBODY:
        people.write("ana", "channel", channel=channel)
    people.set(COLLEAGUE, "dias_de_sossego", "67 America/Sao_Paulo")
    people.write(administrator, "set_handle", name=HANDLE, members=[COLLEAGUE, "bia"])
    people.write(COLLEAGUE, "poll", channel=JOINED, question="Qual?", options=["este", "aquele"])
    people.write("ana", "close_poll", channel=JOINED, seq=1)
    add_stopped_series(people, COLLEAGUE, "diario", weekdays=[1, 2, 3, 4, 5, 6, 7])
    with invite_only(people, administrator):
        people.write_unnoted(administrator, "set", setting="perfis", value="ligados")
        people.write_unnoted(administrator, "set", setting="para_todos", channel=FOR_EVERYBODY, value=True)
        people.write_unnoted(administrator, "set", setting="adesao", value=True)
        people.write_unnoted(COLLEAGUE, "set_roles", space=JOINED, members=[COLLEAGUE])
        people.write_unnoted("ana", "publish", channel=JOINED, message=f"@{HANDLE} o disco encheu")
        people.write_unnoted(COLLEAGUE, "upload", file=PHOTO, size=3, part=1, data="/9j/")
        absence = {"away_until": time.time() + 300 * DAY_SECONDS, "away_note": "De licença"}
        profile = {"about": "Cuido da rede", "time_zone": "America/Sao_Paulo", "photo": PHOTO}
        people.write_unnoted(COLLEAGUE, "set_profile", **profile, **absence)


def observe_team_data(people, administrator):
    with invite_only(people, administrator):
        [profile] = people.call("bia", "find_people", names=[COLLEAGUE])["people"]
        [series] = people.call(COLLEAGUE, "later")["scheduled"]
        return {
            "channels": people.call(COLLEAGUE, "public_channels")["channels"],
            "handle": people.call("bia", "handle", name=HANDLE),
            "mentions": people.history(COLLEAGUE, since=1, channel=JOINED)[0]["mencoes"],
            "profile": [profile[field] for field in ("about", "time_zone", "photo")],
            "photo": people.call("bia", "download", file=PHOTO)["partes"],
            "reopened poll": people.call(COLLEAGUE, "close_poll", channel=JOINED, seq=1, reopen=True)["erro"],
            "weekdays": series["weekdays"],
        }
