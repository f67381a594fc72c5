"""Downloads a provider's signing keys, and verifies its ID tokens."""

from typing import Any, Final

from joserfc import jws, jwt
from joserfc.errors import BadSignatureError, ExpiredTokenError, InvalidKeyIdError, JoseError
from joserfc.jwk import ECKey, Key, KeySet, RSAKey

from bulletin.core.board.identity_provider import GOOGLE_ISSUER, Provider
from bulletin.core.errors import Reason
from bulletin.core.limits import KIB
from bulletin.core.server.auth.provider_keys import Claims, InvalidIdTokenError, UnknownSignatureError
from bulletin.roles.oidc.provider_http import ALGORITHMS, discover, get_json
from bulletin.roles.oidc.workers import ProviderError
from bulletin.runtime.option_types import HostPort

LEEWAY_SECONDS: Final = 120
AGE_SECONDS_MAX: Final = 600

_ENTRA_ISSUERS: Final = ("https://login.microsoftonline.com/", "https://login.microsoftonline.us/")
_ENTRA_BACKDATING_SECONDS: Final = 300
_ENTRA_LIFETIME_SECONDS: Final = 3600

_REGISTRY: Final = jws.JWSRegistry(algorithms=ALGORITHMS, strict_check_header=False)
"""Providers add headers of their own. An unknown one that is listed in ``crit`` is still refused."""
_REGISTRY.max_header_length = 16 * KIB  # room for a certificate chain


class IdTokenVerifier:
    """Implements :class:`bulletin.core.server.auth.provider_keys.Verifier` for a JSON Web Key Set."""

    def __init__(self, jwks: dict[str, Any]) -> None:
        listed = jwks.get("keys")
        keys = [key for each in listed if (key := _signing_key(each))] if isinstance(listed, list) else []
        if not keys:
            raise ProviderError("The provider publishes no valid key for RS256 or ES256. Give it one.")
        self._keys = KeySet(keys)

    def verify(self, id_token: str, provider: Provider, nonce: str, time: float) -> Claims:
        try:
            if jws.extract_compact(id_token.encode(), registry=_REGISTRY).headers()["alg"] not in ALGORITHMS:
                raise InvalidIdTokenError("it is not signed with RS256 or ES256", Reason.SSO_ALGORITHM)
            claims = _without_backdating(
                jwt.decode(id_token, self._keys, registry=_REGISTRY).claims, provider
            )
            _check_claims(claims, provider, nonce, time)
        except InvalidIdTokenError:
            raise
        except InvalidKeyIdError, BadSignatureError:
            raise UnknownSignatureError("none of the provider's keys has signed it") from None
        except Exception as error:  # noqa: BLE001 - anybody can send a token, which must not stop the server
            raise InvalidIdTokenError(f"it is malformed ({type(error).__name__})") from None
        return claims | {"sub": _stable_subject(claims, provider)}


def _signing_key(jwk: Any) -> Key | None:
    """Import a key for RS256 or ES256. Return None for any other, which RFC 7517 says to ignore."""
    try:
        members = {name: value for name, value in jwk.items() if value is not None}
        if members.get("use", "sig") != "sig":
            return None
        if members["kty"] == "RSA":
            return RSAKey.import_key(members)
        return ECKey.import_key(members) if members.get("crv") == "P-256" else None
    except JoseError, ValueError, LookupError, TypeError, AttributeError:
        return None


def _without_backdating(claims: dict[str, Any], provider: Provider) -> dict[str, Any]:
    """Correct Entra's ``iat``, which would put a new login before a logout of the last five minutes.

    The token's lifetime must show the backdating. Otherwise one from before a logout could pass for newer.
    """
    iat = claims.get("iat")
    if provider.issuer.startswith(_ENTRA_ISSUERS) and isinstance(iat, int):
        issued_at = iat + _ENTRA_BACKDATING_SECONDS
        if claims.get("exp") == issued_at + _ENTRA_LIFETIME_SECONDS:
            return claims | {"iat": issued_at}
    return claims


def _stable_subject(claims: Claims, provider: Provider) -> str:
    """Return the person's id. Entra's ``sub`` changes with each app registration, but its ``oid`` doesn't."""
    name = "oid" if provider.issuer.startswith(_ENTRA_ISSUERS) else "sub"
    if not (isinstance(subject := claims.get(name), str) and subject):
        raise InvalidIdTokenError(f"it lacks the claim {name}. Request the scopes openid and profile")
    return subject


def _check_claims(claims: dict[str, Any], provider: Provider, nonce: str, time: float) -> None:
    issuers = [provider.issuer]
    if provider.issuer == GOOGLE_ISSUER:
        issuers.append(GOOGLE_ISSUER.removeprefix("https://"))  # Its tokens may omit the scheme.
    registry = jwt.JWTClaimsRegistry(
        now=int(time),
        leeway=LEEWAY_SECONDS,
        iss={"essential": True, "values": issuers},
        aud={"essential": True, "value": provider.client_id},
        sub={"essential": True},
        exp={"essential": True},
        iat={"essential": True},
    )
    too_old = InvalidIdTokenError("it is too old, or the board's clock is ahead", Reason.SSO_EXPIRED)
    try:
        registry.validate(claims)
    except ExpiredTokenError:
        raise too_old from None
    except JoseError as error:
        raise InvalidIdTokenError(str(error).rstrip(".")) from None
    if not claims["iat"] >= time - AGE_SECONDS_MAX:  # also refuses NaN
        raise too_old
    if claims.get("nonce") != nonce:
        raise InvalidIdTokenError("its nonce belongs to another login")
    # With several audiences, only `azp` says for which client it was issued.
    if claims.get("azp", claims["aud"]) not in (provider.client_id, [provider.client_id]):
        raise InvalidIdTokenError("it was issued to another client")


def fetch_verifier(issuer: str, relay: HostPort | None) -> IdTokenVerifier:
    """Download an issuer's current keys. This blocks."""
    return IdTokenVerifier(get_json(discover(issuer, relay).jwks_uri, relay))
