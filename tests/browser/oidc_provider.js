// Runs npm's oidc-provider on loopback, and prints its issuer. Arguments: redirect address, secret.
// Any login name and password work.

import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import Provider from 'oidc-provider';

const [redirect, secret] = process.argv.slice(2);
const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const issuer = `http://127.0.0.1:${server.address().port}`;
const provider = new Provider(issuer, {
  clients: [{ client_id: 'board', client_secret: secret, redirect_uris: [redirect] }],
  jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
  pkce: { required: () => true },
  features: { claimsParameter: { enabled: true } }, // the ID token has only the claims that it requests
  claims: { profile: ['name', 'preferred_username', 'hd'] },
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, name: 'João Lima', preferred_username: id, hd: id.split('@')[1] }),
  }),
  async loadExistingGrant({ oidc }) { // skips the consent screen
    const grant = new provider.Grant({ clientId: 'board', accountId: oidc.session.accountId });
    grant.addOIDCScope('openid profile');
    grant.addOIDCClaims([...oidc.requestParamClaims]);
    await grant.save();
    return grant;
  },
});
provider.use(async (context, next) => {
  await next();
  if (typeof context.body !== 'string') return;
  context.body = context.body.replace(/@import url\(.*?\);/g, ''); // a font from the internet
});
server.on('request', provider.callback());
console.log(`issuer ${issuer}`);
