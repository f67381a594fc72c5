"""An OpenID Connect provider in memory, which signs real ID tokens."""

from secrets import token_hex

from joserfc import jwt
from joserfc.jwk import ECKey

from bulletin.core.operations.sso import derive
from bulletin.roles.oidc.id_tokens import IdTokenVerifier

ISSUER, CLIENT = "https://login.school.invalid", "board"
PROVIDER = {"issuer": ISSUER, "client_id": CLIENT, "label": "Escola"}


class TokenIssuer:
    """Signs tokens at the time that ``now`` returns, and serves its key to a server's ``fetch_keys``."""

    def __init__(self, now):
        self.now, self.fetches, self.is_down = now, 0, False
        self.rotate()

    def rotate(self):
        self.key = ECKey.generate_key("P-256", auto_kid=True)

    def jwks(self):
        return {"keys": [self.key.as_dict(private=False)]}

    def fetch_keys(self, _issuer, done):
        self.fetches += 1
        done("It is down." if self.is_down else IdTokenVerifier(self.jwks()))

    def claims(self, nonce, **overrides):
        """Return valid claims. An override of None removes one."""
        time = int(self.now())
        claims = {"iss": ISSUER, "aud": CLIENT, "sub": "1", "iat": time, "exp": time + 3600, "nonce": nonce}
        return {name: value for name, value in (claims | overrides).items() if value is not None}

    def sign(self, claims):
        return jwt.encode({"alg": "ES256", "kid": self.key.kid}, claims, self.key)

    def proof(self, subject, **claims):
        """Return the fields with which a subject logs in once."""
        secret = token_hex(24)
        id_token = self.sign(self.claims(derive(secret, "nonce"), sub=subject, **claims))
        return {"id_token": id_token, "secret": secret}
