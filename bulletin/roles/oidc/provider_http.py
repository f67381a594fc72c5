"""Blocking requests to an OpenID Connect provider. No redirect is followed."""

import json
import time
from base64 import b64encode
from contextlib import closing
from http.client import HTTPException
from typing import Any, Final
from urllib.parse import quote, urlencode

import attrs

from bulletin.core.errors import Reason
from bulletin.core.limits import KIB
from bulletin.core.server.push.services import Origin, split_url
from bulletin.core.wire.sso_requests import ID_TOKEN_BYTES_MAX
from bulletin.roles.oidc.workers import ProviderError
from bulletin.roles.outgoing_http import new_connection
from bulletin.runtime.http_proxy import UnusableProxyError, find_tunnel_proxy
from bulletin.runtime.option_types import HostPort

ALGORITHMS: Final = ("RS256", "ES256")
TIMEOUT_SECONDS: Final = 10.0
RESPONSE_BYTES_MAX: Final = 512 * KIB


@attrs.frozen
class Discovery:
    """The required fields of a provider's discovery document."""

    authorization_endpoint: str
    token_endpoint: str
    jwks_uri: str
    accepts_basic_auth: bool
    accepts_claims_parameter: bool


def _split(url: object, *, allows_http: bool = True) -> tuple[Origin, str]:
    parts = split_url(url) if isinstance(url, str) else None
    if parts is None or not (parts[0].scheme == "https" or (allows_http and parts[0].is_loopback)):
        raise ProviderError(f"{url!r:.200} is not an https URL.")
    return parts


def _request(
    url: str, relay: HostPort | None, body: str | None, headers: dict[str, str]
) -> tuple[int, dict[str, Any]]:
    """Return the status and the JSON object of a response. The object is empty if the body is none."""
    origin, path = _split(url)
    headers = {"Accept": "application/json", "User-Agent": "BulletInBoard", **headers}
    try:
        skips_proxy = relay or origin.is_loopback
        proxy, proxy_headers = (None, {}) if skips_proxy else find_tunnel_proxy(origin.host, origin.port)
    except UnusableProxyError as error:
        raise ProviderError(f"{error}.") from None
    data, deadline = b"", time.monotonic() + TIMEOUT_SECONDS
    try:
        with closing(new_connection(origin, relay or proxy, TIMEOUT_SECONDS, proxy_headers)) as connection:
            connection.request("GET" if body is None else "POST", path, body, headers)
            with connection.getresponse() as response:
                while chunk := response.read1(64 * KIB):
                    data += chunk
                    if len(data) > RESPONSE_BYTES_MAX or time.monotonic() > deadline:
                        raise ProviderError(f"The response of {url} is too large or too slow.")
    except (OSError, HTTPException) as error:
        if "Tunnel connection failed: 403 The relay" in str(error):
            message = f"The relay does not allow {origin}. Add that to its BULLETIN_SSO_ORIGINS."
            raise ProviderError(message) from error
        route = f" through the proxy {proxy} of HTTPS_PROXY" if proxy else ""
        raise ProviderError(f"Cannot reach {origin}{route}: {error!s:.200}.") from error
    try:
        document = json.loads(data)
    except (ValueError, RecursionError):
        return response.status, {}
    return response.status, document if isinstance(document, dict) else {}


def get_json(url: str, relay: HostPort | None) -> dict[str, Any]:
    status, document = _request(url, relay, None, {})
    if status != 200 or not document:
        raise ProviderError(f"{url} answered with HTTP {status}, but not with the expected JSON.")
    return document


def discover(issuer: str, relay: HostPort | None = None) -> Discovery:
    """Fetch and check an issuer's discovery document."""
    document = get_json(f"{issuer.removesuffix('/')}/.well-known/openid-configuration", relay)

    def supports(name: str, *wanted: str) -> bool:
        listed = document.get(f"{name}_supported")
        return not isinstance(listed, list) or any(each in listed for each in wanted)

    announced = document.get("issuer")
    if "{tenantid}" in str(announced):
        raise ProviderError(
            "This issuer serves all tenants. Use your tenant's own, ending in /TENANT-ID/v2.0."
        )
    if announced != issuer:
        raise ProviderError(f"The provider's issuer is {announced!r:.200}. Configure exactly that.")
    if not supports("id_token_signing_alg_values", *ALGORITHMS):
        message = "The provider does not sign ID tokens with RS256 or ES256. Give it a signing key."
        raise ProviderError(message, Reason.SSO_ALGORITHM)
    if not (supports("response_types", "code") and supports("code_challenge_methods", "S256")):
        raise ProviderError("The provider does not offer the code flow with PKCE (S256). Enable it.")
    for name in ("authorization_endpoint", "token_endpoint", "jwks_uri"):
        if name not in document:
            raise ProviderError(f"The provider's discovery document lacks {name}.")
        _split(document[name], allows_http=issuer.startswith("http:"))
    return Discovery(
        document["authorization_endpoint"],
        document["token_endpoint"],
        document["jwks_uri"],
        supports("token_endpoint_auth_methods", "client_secret_basic"),
        document.get("claims_parameter_supported") is True,
    )


def exchange_code(discovery: Discovery, client_id: str, client_secret: str, grant: dict[str, str]) -> str:
    """Exchange an authorization code, and return the unverified ID token. The access token is discarded."""
    form = {"grant_type": "authorization_code", **grant}
    headers = {"Content-Type": "application/x-www-form-urlencoded"}
    if client_secret and discovery.accepts_basic_auth:
        credentials = f"{quote(client_id, safe='')}:{quote(client_secret, safe='')}"
        headers["Authorization"] = f"Basic {b64encode(credentials.encode()).decode()}"
    else:
        form |= {"client_id": client_id, **({"client_secret": client_secret} if client_secret else {})}
    status, answer = _request(discovery.token_endpoint, None, urlencode(form), headers)
    id_token, error = answer.get("id_token"), answer.get("error")
    if status == 200 and isinstance(id_token, str) and id_token.isascii():
        if len(id_token) > ID_TOKEN_BYTES_MAX:
            message = f"An ID token exceeds {ID_TOKEN_BYTES_MAX} bytes. Have the provider send fewer groups."
            raise ProviderError(message, Reason.SSO_INVALID_TOKEN)
        return id_token
    if error == "invalid_grant":
        raise ProviderError("The provider refused a used or expired code.", Reason.SSO_EXPIRED)
    description = str(answer.get("error_description", ""))
    if client_secret:
        description = description.replace(client_secret, "[secret]")
    details = f"HTTP {status}, error {error!r:.60}, {description[:300]!r}"
    if status == 401 or error in ("invalid_client", "unauthorized_client"):
        method = "client_secret_basic" if discovery.accepts_basic_auth else "client_secret_post"
        wrong = f"is wrong or has expired, or the client id is wrong or not registered for {method}"
        cause = wrong if client_secret else "is not set"
        raise ProviderError(f"BULLETIN_SSO_SECRET {cause}: {details}.", Reason.SSO_CLIENT_REJECTED)
    # A working provider may also answer a malformed code with 400, so that is no outage.
    reason = Reason.SSO_INVALID_TOKEN if status in (200, 400) else Reason.SSO_UNAVAILABLE
    raise ProviderError(f"The provider sent no ID token: {details}.", reason)
