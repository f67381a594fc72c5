"""Blocking requests to an OpenID Connect provider. No redirect is followed."""

import json
import time
from base64 import b64encode
from contextlib import closing
from enum import Enum, auto
from http.client import HTTPException
from typing import Any, Final
from urllib.parse import quote, urlencode

import attrs

from bulletin.core.errors import Reason
from bulletin.core.limits import KIB
from bulletin.core.operations.sso import ID_TOKEN_BYTES_MAX
from bulletin.core.server.push.services import Origin, split_url
from bulletin.roles.oidc.workers import ProviderError
from bulletin.roles.outgoing_http import new_connection
from bulletin.runtime.http_proxy import UnusableProxyError, find_tunnel_proxy
from bulletin.runtime.option_types import HostPort

ALGORITHMS: Final = ("RS256", "ES256")
TIMEOUT_SECONDS: Final = 10.0
RESPONSE_BYTES_MAX: Final = 512 * KIB


_BAD_CODE_ERRORS: Final = ("invalid_grant", "invalid_code")
"""The second is Glewlwyd's."""


class ClientAuth(Enum):
    """A way to send the client id and secret."""

    BASIC = auto()
    """URL-encoded in a header, as RFC 6749 demands."""
    BODY = auto()
    UNENCODED_BASIC = auto()
    """LemonLDAP::NG and Glewlwyd don't decode the header, which matters for a secret in base64."""


@attrs.define
class Discovery:
    """The required fields of a provider's discovery document.

    :param client_auth: the method to try first. `exchange_code` sets it to the one that has worked.
    """

    authorization_endpoint: str
    token_endpoint: str
    jwks_uri: str
    client_auth: ClientAuth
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
    except ValueError, RecursionError:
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
        ClientAuth.BASIC
        if supports("token_endpoint_auth_methods", "client_secret_basic")
        else ClientAuth.BODY,
        document.get("claims_parameter_supported") is True,
    )


def exchange_code(discovery: Discovery, client_id: str, client_secret: str, grant: dict[str, str]) -> str:
    """Exchange an authorization code, and return the unverified ID token. The access token is discarded.

    If the provider rejects the client, the other ways to send its secret are tried.
    """
    form = {"grant_type": "authorization_code", **grant}
    errors: list[ProviderError] = []
    methods = dict.fromkeys((discovery.client_auth, *ClientAuth)) if client_secret else [ClientAuth.BODY]
    for method in methods:
        fields, headers = _credentials(method, client_id, client_secret)
        headers["Content-Type"] = "application/x-www-form-urlencoded"
        status, answer = _request(discovery.token_endpoint, None, urlencode(form | fields), headers)
        try:
            id_token = _id_token_in(status, answer, client_secret)
        except ProviderError as error:
            # A provider may call a method that it lacks a malformed request. That must not hide the rejection.
            is_unsupported = errors and status != 200 and error.reason is Reason.SSO_INVALID_TOKEN
            if error.reason is not Reason.SSO_CLIENT_REJECTED and not is_unsupported:
                raise
            errors.append(error)
        else:
            discovery.client_auth = method
            return id_token
    raise errors[0]


def _credentials(method: ClientAuth, client_id: str, secret: str) -> tuple[dict[str, str], dict[str, str]]:
    """Return the form fields and the headers that authenticate the client."""
    if method is ClientAuth.BODY:
        return {"client_id": client_id, **({"client_secret": secret} if secret else {})}, {}
    if method is ClientAuth.BASIC:
        client_id, secret = quote(client_id, safe=""), quote(secret, safe="")
    return {}, {"Authorization": "Basic " + b64encode(f"{client_id}:{secret}".encode()).decode()}


def _id_token_in(status: int, answer: dict[str, Any], client_secret: str) -> str:
    """Return the ID token in the token endpoint's response, or raise the `ProviderError` that explains it."""
    id_token, error = answer.get("id_token"), answer.get("error")
    if status == 200 and isinstance(id_token, str) and id_token.isascii():
        if len(id_token) > ID_TOKEN_BYTES_MAX:
            message = f"An ID token exceeds {ID_TOKEN_BYTES_MAX} bytes. Have the provider send fewer groups."
            raise ProviderError(message, Reason.SSO_INVALID_TOKEN)
        return id_token
    if error in _BAD_CODE_ERRORS:
        raise ProviderError("The provider refused a used or expired code.", Reason.SSO_EXPIRED)
    description = str(answer.get("error_description", ""))
    if client_secret:
        description = description.replace(client_secret, "[secret]")
    details = f"HTTP {status}, error {error!r:.60}, {description[:300]!r}"
    if status == 401 or error in ("invalid_client", "unauthorized_client"):
        cause = "is wrong or has expired, or the client id is wrong" if client_secret else "is not set"
        raise ProviderError(f"BULLETIN_SSO_SECRET {cause}: {details}.", Reason.SSO_CLIENT_REJECTED)
    # A working provider may refuse a malformed code in any way, so an unknown answer is no outage.
    reason = Reason.SSO_UNAVAILABLE if status >= 500 or status in (408, 429) else Reason.SSO_INVALID_TOKEN
    raise ProviderError(f"The provider sent no ID token: {details}.", reason)
