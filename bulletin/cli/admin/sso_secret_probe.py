"""Checks a web role's client secret and its path to the provider, by a login with an invalid code."""

from typing import Final

from bulletin.core.errors import Reason

CONNECT_TIMEOUT_SECONDS: Final = 3.0
READ_TIMEOUT_SECONDS: Final = 15.0
"""Longer than the web role waits for the provider."""


def probe_login(page_url: str) -> Reason | None:
    """Return why the login fails, or None if unknown. `Reason.SSO_EXPIRED` is healthy. This blocks."""
    import urllib3  # noqa: PLC0415 - no other admin command needs it

    timeout = urllib3.Timeout(connect=CONNECT_TIMEOUT_SECONDS, read=READ_TIMEOUT_SECONDS)
    # Plain HTTP leads straight to a web role, which refuses unknown host names, such as its container's.
    host = {"Host": "localhost"} if page_url.startswith("http:") else {}
    try:
        with urllib3.PoolManager(timeout=timeout, retries=False) as http:
            reply = http.request("POST", f"{page_url}api/sso_start", json={}, headers=host)
            if reply.status == 200:
                cookies = "; ".join(each.partition(";")[0] for each in reply.headers.getlist("set-cookie"))
                fields = {"state": reply.json()["state"], "code": "probe"}
                reply = http.request(
                    "POST", f"{page_url}api/sso_exchange", json=fields, headers=host | {"Cookie": cookies}
                )
        return {reason.word: reason for reason in Reason}[reply.json()["motivo"]]
    except urllib3.exceptions.HTTPError, ValueError, LookupError, TypeError:
        return None
