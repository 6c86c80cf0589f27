import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type Server as HttpsServer } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { download } from '../../src/cli/commands/backup/download.ts'
import { Server } from '../../src/client/server.ts'
import { IssuerKeys } from '../../src/node/access/trust/issuer-keys.ts'
import { OidcClient } from '../../src/node/access/users/oidc-client.ts'
import { deliver } from '../../src/node/audit/webhook-request.ts'
import { HttpRemotes } from '../../src/outbound/remotes/remotes.ts'
import { openS3 } from '../../src/storage/s3-client/s3.http.ts'
import { type Certificate, issueCertificate } from '../support/fixture/certificate.ts'
import { type HttpProxy, startHttpProxy } from '../support/fixture/http-proxy.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const DEFAULT_CAS = getCACertificates('default')
let root: Certificate
let intermediate: Certificate
let server: HttpsServer
let url: string
let proxy: HttpProxy

beforeAll(async () => {
  root = issueCertificate('root')
  intermediate = issueCertificate('intermediate', root)
  const { cert, key } = issueCertificate('far.invalid', intermediate)
  server = createServer({ cert: cert + intermediate.cert, key }, async (request, response) => {
    await text(request)
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ issuer: url, jwks_uri: `${url}/keys`, keys: [{ kid: 'a' }] }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  url = `https://far.invalid:${server.address().port}`
})
afterAll(() => void server.close())

beforeEach(async () => {
  proxy = await startHttpProxy()
  vi.stubEnv('https_proxy', proxy.url.replace('//', '//me:secret@'))
  vi.stubEnv('no_proxy', 'other.invalid')
  vi.stubEnv('AETHER_USE_ENV_PROXY', '1')
})
afterEach(() => {
  vi.unstubAllEnvs()
  setDefaultCACertificates(DEFAULT_CAS)
  proxy.close()
})

async function getUpstream(certificateAuthority?, remotes = new HttpRemotes('1')) {
  const response = await remotes.get({ url, certificateAuthority }, 'a')
  if (response.ok) await text(response.value.body)
  return response
}

const commandLine = () => new Server(url, undefined, () => {})

const CLIENTS = {
  upstream: () => getUpstream(),
  webhook: () =>
    deliver({ url, secret: 'whsec_AAAA' }, { id: 'a', body: '{}' }, new AbortController().signal),
  'CI token issuer': () => new IssuerKeys(url, { warn() {} }).keysFor('a'),
  'OpenID Connect': () => OidcClient.discover({ issuer: url, clientId: 'a' }),
  'command line': () => commandLine().request('POST', '/a', {}),
  'backup download': () => download(commandLine(), `${url}/a`),
  S3: async () => {
    vi.stubEnv('AWS_ENDPOINT_URL_S3', url)
    for (const name of ['REGION', 'ACCESS_KEY_ID', 'SECRET_ACCESS_KEY'])
      vi.stubEnv(`AWS_${name}`, 'a')
    const store = await openS3({ bucket: 'bucket', prefix: '' })
    return store.get('a', 1_000).finally(() => store.close())
  },
}

/** Runs a client, and returns its error as text. */
function errorFrom(send) {
  return send().then((result) => JSON.stringify(result.error), String)
}

describe.each(Object.entries(CLIENTS))('the %s client', (_, send) => {
  test('signs in to the proxy, and trusts the default CAs', async () => {
    setDefaultCACertificates([root.cert])
    expect(await errorFrom(send)).toBeUndefined()
    expect(proxy.requests[0]).toBe(`CONNECT ${new URL(url).host} Basic ${btoa('me:secret')}`)
  })

  test('names the proxy and the CA variable in an error, but no password', async () => {
    const error = await errorFrom(send)
    expect(error).toContain('NODE_EXTRA_CA_CERTS')
    expect(error).toContain(`HTTP proxy ${new URL(proxy.url).host}`)
    expect(error).not.toContain('secret')
  })
})

test('small uploads share a limited number of tunnels', async () => {
  setDefaultCACertificates([root.cert])
  const uploads = commandLine().smallUploads(3)
  const upload = () => uploads.put(`${url}/a`, Buffer.from('a'), {})
  const results = await Promise.all(Array.from({ length: 20 }, upload))
  expect(results.filter(({ ok }) => !ok)).toEqual([])
  expect(proxy.requests).toHaveLength(3)
})

async function failuresInBurst(remotes) {
  const requests = Array.from({ length: 100 }, () => getUpstream(undefined, remotes))
  return (await Promise.all(requests)).filter(({ ok }) => !ok)
}

test('an upstream gets 48 tunnels, and no request fails when the proxy has expired them', async () => {
  setDefaultCACertificates([root.cert])
  const remotes = new HttpRemotes('1')
  expect(await failuresInBurst(remotes)).toEqual([])
  expect(proxy.requests).toHaveLength(48)
  proxy.expireTunnels()
  expect(await failuresInBurst(remotes)).toEqual([])
})

test('queued requests fail when the proxy is down', async () => {
  proxy.close()
  expect(await failuresInBurst(new HttpRemotes('1'))).toHaveLength(100)
})

test("an upstream's own CA does not replace the default CAs", async () => {
  setDefaultCACertificates([root.cert])
  expect(await getUpstream(issueCertificate('other').cert)).toMatchObject({ ok: true })
})

test.each([
  ['PEM', (pem) => pem],
  ['DER', (pem) => new X509Certificate(pem).raw],
  ['UTF-16 with CRLF', (pem) => Buffer.from(`\uFEFF${pem.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('an intermediate CA in %s is trusted for its upstream only', async (_, encode) => {
  const file = join(temporaryDirectory(), 'ca')
  writeFileSync(file, encode(intermediate.cert))
  const remotes = new HttpRemotes('1')
  expect(await getUpstream(file, remotes)).toMatchObject({ ok: true })
  expect(await getUpstream(undefined, remotes)).toMatchObject({ ok: false })
})
