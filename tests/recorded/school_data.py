"""Sample data of storage format 20: spaces, blocks, reports, limits and single sign-on."""

import json
import subprocess
import time
from contextlib import ExitStack
from types import SimpleNamespace

from tests.equipment.torture.waiting import until
from tests.support.http_provider import HttpProvider
from tests.support.id_tokens import PROVIDER, TokenIssuer

SPACE, ARCHIVED_SPACE = "calculo", "fisica"
JOIN_KEY = "j" * 24


def add_school_data(people, administrator, control_socket):
    people.notes["school"] = True
    people.set(administrator, "limite_canais", 20_000)
    people.set(administrator, "convida", True, which="ana")
    people.write(administrator, "create_space", space=SPACE, owners=["ana"], members=["bia"], without_me=True)
    people.write("ana", "create_link", kind="join", space=SPACE, key=JOIN_KEY, days=365)
    announcement = people.write("ana", "publish", channel=SPACE, message=r"Prova: $\frac{1}{2}$")["seq"]
    people.set("bia", "lido", announcement, which=SPACE)
    people.write("eva", "join_space", key=JOIN_KEY)
    # A repetition would name the removed member as left out, so the request is not noted.
    people.call(administrator, "create_space", space=ARCHIVED_SPACE, owners=["ana"], members=["eva"])
    people.write("ana", "set_roles", space=ARCHIVED_SPACE, moderators=["bia"], remove=["eva"])
    people.write("ana", "set", setting="arquivado", channel=ARCHIVED_SPACE, value=True, whole_space=True)

    insult = people.write("eva", "message", dst="bia", message="um insulto")["seq"]
    people.write("bia", "report", seq=insult, reason="ofensa")
    people.write("eva", "delete", dst="bia", seq=insult)
    people.set("bia", "bloqueado", True, which="eva")
    people.set("bia", "conversa_silenciada", True, which="ana")
    people.set("bia", "sossego", "22:00-07:00 America/Sao_Paulo")
    _link_identity(people, control_socket)


def _link_identity(people, control_socket):
    def set_provider(**fields):
        body = json.dumps({"service": "sso_set", "data": PROVIDER | fields})
        curl = [
            "curl",
            "-s",
            "--noproxy",
            "*",
            "--unix-socket",
            control_socket,
            "http://x/request",
            "-d",
            body,
        ]
        reply = json.loads(subprocess.check_output(curl))["data"]
        assert "erro" not in reply, reply

    issuer = TokenIssuer(time.time)
    with ExitStack() as stack:
        provider = HttpProvider(SimpleNamespace(addCleanup=stack.callback))
        provider.responses["/keys"] = 200, issuer.jwks()
        set_provider(issuer=provider.issuer)
        # An ID token expires, so the request is not noted for a repetition.
        proof = issuer.proof("1", iss=provider.issuer)
        until(lambda: "token" in people.call("julia", "sso_login", create=True, **proof), "the keys", 60)
    # A reopened board fetches the keys, and the provider's port may by then belong to another test.
    set_provider(issuer="http://127.0.0.1:1", namespace=provider.issuer)


def observe_school_data(people, administrator):
    return {
        "spaces": people.call(administrator, "spaces", all=True),
        "rosters": [people.call("ana", "space_members", space=each) for each in (SPACE, ARCHIVED_SPACE)],
        "seen by": people.call("ana", "seen_by", channel=SPACE, seq=1),
        "reports": people.call(administrator, "reports"),
        "blocked": people.call("eva", "message", dst="bia", message="outro")["erro"],
        "provider": people.call("", "sso"),
        "unlinked": people.call(administrator, "sso_unlinked"),
    }
