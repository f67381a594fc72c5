"""Sample data of storage format 26: a guest, an inherited link, and the login of a removed user."""

import time
from contextlib import contextmanager

GUEST, REMOVED, LEAVING_TEACHER = "olga", "paulo", "sara"
HOST_CHANNEL, HANDED_OVER = "visitas", "biologia"
GUEST_KEY, INHERITED_KEY = "g" * 24, "h" * 24
TEN_YEARS_SECONDS = 3650 * 86_400


def add_guest_data(people, administrator):
    people.notes["guests"] = True
    people.write("ana", "channel", channel=HOST_CHANNEL)
    people.write("ana", "publish", channel=HOST_CHANNEL, message="Bem-vinda")
    with invite_only(people, administrator):
        access = {"guest": True, "channels": [HOST_CHANNEL], "guest_until": time.time() + TEN_YEARS_SECONDS}
        people.write_unnoted(administrator, "create_link", kind="invite", key=GUEST_KEY, days=365, **access)
        people.add_account(GUEST, invite=GUEST_KEY)

    people.add_account(REMOVED)
    people.set(administrator, "banido", True, which=REMOVED)

    people.add_account(LEAVING_TEACHER)
    people.set(administrator, "convida", True, which=LEAVING_TEACHER)
    people.write_unnoted(LEAVING_TEACHER, "create_space", space=HANDED_OVER, owners=["ana"])
    people.write_unnoted(LEAVING_TEACHER, "create_link", kind="join", space=HANDED_OVER, key=INHERITED_KEY)
    people.write_unnoted(LEAVING_TEACHER, "set_roles", space=HANDED_OVER, remove=[LEAVING_TEACHER])


@contextmanager
def invite_only(people, administrator):
    """Only such a board has guests and profiles, but the sample user without a password needs an open one."""
    people.write_unnoted(administrator, "set", setting="politica", value="convite")
    yield
    people.write_unnoted(administrator, "set", setting="politica", value="aberto")


def observe_guest_data(people, administrator):
    with invite_only(people, administrator):
        return {
            "channels": people.call(GUEST, "channels")["channels"],
            "own channel": people.history(GUEST, channel=HOST_CHANNEL),
            "other channel": people.call(GUEST, "history", channel="geral")["erro"],
            "removed": people.call(REMOVED, "channels")["motivo"],
        }
