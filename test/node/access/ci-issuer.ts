import { once } from 'node:events'
import { createServer } from 'node:http'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'

/** Issues the OIDC tokens of jobs and publishes its keys, as a CI service does. */
export async function startIssuer() {
  const keys = []
  let signer: { privateKey: CryptoKey; kid: string }
  const server = createServer((request, response) => {
    issuer.requests += 1
    const isDiscovery = request.url === '/.well-known/openid-configuration'
    response.end(JSON.stringify(isDiscovery ? { issuer: url, jwks_uri: `${url}/keys` } : { keys }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}`
  const issuer = {
    url,
    keys,
    requests: 0,
    async rotate() {
      const { privateKey, publicKey } = await generateKeyPair('ES256')
      signer = { privateKey, kid: `key-${keys.length}` }
      keys.push({ ...(await exportJWK(publicKey)), kid: signer.kid })
    },
    /** Valid for five minutes, unless the claims say otherwise. */
    sign(claims: object): Promise<string> {
      const exp = Math.floor(Date.now() / 1_000) + 300
      return new SignJWT({ iss: url, exp, jti: crypto.randomUUID(), ...claims })
        .setProtectedHeader({ alg: 'ES256', kid: signer.kid })
        .sign(signer.privateKey)
    },
    close() {
      server.close()
      server.closeAllConnections()
    },
  }
  await issuer.rotate()
  return issuer
}
