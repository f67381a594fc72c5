"""Downloads a provider's signing keys, and verifies its ID tokens."""

from typing import Any, Final

from joserfc import jws, jwt
from joserfc.errors import BadSignatureError, ExpiredTokenError, InvalidKeyIdError, JoseError
from joserfc.jwk import KeySet

from bulletin.core.board.identity_provider import Provider
from bulletin.core.errors import Reason
from bulletin.core.server.auth.provider_keys import Claims, InvalidIdTokenError, UnknownSignatureError
from bulletin.roles.oidc.provider_http import ALGORITHMS, discover, get_json
from bulletin.roles.oidc.workers import ProviderError
from bulletin.runtime.option_types import HostPort

LEEWAY_SECONDS: Final = 120
AGE_SECONDS_MAX: Final = 600

_GOOGLE: Final = "https://accounts.google.com"
"""Its tokens may name the issuer without the scheme."""

_REGISTRY: Final = jws.JWSRegistry(algorithms=ALGORITHMS, strict_check_header=False)
"""Providers add headers of their own. An unknown one that is listed in ``crit`` is still refused."""


class IdTokenVerifier:
    """Implements :class:`bulletin.core.server.auth.provider_keys.Verifier` for a JSON Web Key Set."""

    def __init__(self, jwks: dict[str, Any]) -> None:
        try:
            usable = [
                key
                for key in jwks["keys"]
                if key.get("use", "sig") == "sig" and (key["kty"] == "RSA" or key.get("crv") == "P-256")
            ]
            self._keys = KeySet.import_key_set({"keys": usable})
        except (JoseError, ValueError, LookupError, TypeError, AttributeError) as error:
            raise ProviderError(
                "The provider publishes no valid key for RS256 or ES256. Give it one."
            ) from error

    def verify(self, id_token: str, provider: Provider, nonce: str, time: float) -> Claims:
        try:
            if jws.extract_compact(id_token.encode()).headers()["alg"] not in ALGORITHMS:
                raise InvalidIdTokenError("it is not signed with RS256 or ES256", Reason.SSO_ALGORITHM)
            claims = jwt.decode(id_token, self._keys, registry=_REGISTRY).claims
            _check_claims(claims, provider, nonce, time)
        except InvalidIdTokenError:
            raise
        except (InvalidKeyIdError, BadSignatureError):
            raise UnknownSignatureError("none of the provider's keys has signed it") from None
        except Exception as error:  # noqa: BLE001 - anybody can send a token, which must not stop the server
            raise InvalidIdTokenError(f"it is malformed ({type(error).__name__})") from None
        return claims


def _check_claims(claims: dict[str, Any], provider: Provider, nonce: str, time: float) -> None:
    issuers = [_GOOGLE, _GOOGLE.removeprefix("https://")] if provider.issuer == _GOOGLE else [provider.issuer]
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
