"""Checks the client secret, which only the web role has, by a login attempt with an invalid code."""

from typing import Final

from bulletin.core.errors import Reason

TIMEOUT_SECONDS: Final = 3.0


def is_secret_rejected(page_url: str) -> bool | None:
    """Return whether the provider rejects the client, not the code, or None if unknown. This blocks."""
    import urllib3  # noqa: PLC0415 - no other admin command needs it

    try:
        with urllib3.PoolManager(timeout=TIMEOUT_SECONDS, retries=False) as http:
            started = http.request("POST", f"{page_url}api/sso_start", json={})
            cookies = "; ".join(each.partition(";")[0] for each in started.headers.getlist("set-cookie"))
            fields = {"state": started.json()["state"], "code": "probe"}
            reply = http.request(
                "POST", f"{page_url}api/sso_exchange", json=fields, headers={"Cookie": cookies}
            )
        return {Reason.SSO_CLIENT_REJECTED.word: True, Reason.SSO_EXPIRED.word: False}[reply.json()["motivo"]]
    except (urllib3.exceptions.HTTPError, ValueError, LookupError, TypeError):
        return None
