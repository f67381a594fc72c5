"""Helpers for comparing the replies that outsiders get."""

from base64 import b64encode

VOLATILE = ("clock", "timestamp", "id")
FIELDS = {
    "message": "oi",
    "text": "oi",
    "emoji": "👍",
    "setting": "papel",
    "value": "membro",
    "size": 1,
    "part": 1,
    "data": b64encode(b"x").decode(),
    "name": "robo",
    "key": "bib_" + "k" * 32,
    "kind": "reset",
    "webhook": "0" * 32,
    "link": "0" * 32,
    "conferir": True,
}
"""With a target, these make a valid request for nearly every operation."""


def without_volatile_fields(reply):
    return {name: value for name, value in reply.items() if name not in VOLATILE}
