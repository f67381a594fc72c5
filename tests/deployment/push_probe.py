"""Checks a deployed board's push from where a push service would be. It fails unless a test push arrives over HTTPS.

Usage: python -m tests.deployment.push_probe BOARD_URL CERTIFICATE_FOLDER
"""

import json
import sys

from tests.deployment.fetching import fetch
from tests.support.push_service import MockPushService

HOST, PORT = "push.test", 8443
ORIGIN = f"https://{HOST}:{PORT}"

MAKE_CERTIFICATE = (
    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 "
    f"-subj /CN={HOST} -addext subjectAltName=DNS:{HOST} -out push.pem -keyout push.key && chmod a+r push.*"
)


def main(board, folder):
    def call(operation, **fields):
        return json.loads(fetch(f"{board}/api/{operation}", id=f"probe-{operation}", **fields))

    service = MockPushService(("", PORT), host=HOST, certificate=(f"{folder}/push.pem", f"{folder}/push.key"))
    service.board_key = call("push_key")["key"]
    device = service.new_device()
    login = {"user": "bia", "token": call("login", user="bia", password="um segredo")["token"]}
    call("push", subscription=device.subscription, **login)
    print(call("test_push", **login))
    print(device.notifications.get(timeout=30))


if __name__ == "__main__":
    main(*sys.argv[1:])
