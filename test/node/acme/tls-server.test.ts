import { hash, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { createChallengeCertificate } from '../../../src/node/acme/keys.ts'
import { createTlsServer } from '../../../src/node/acme/tls-server.ts'

const HOST = 'repo.test'
const ALIAS = 'nexus.test'
const ACME = ['acme-tls/1']

async function listen() {
  const entries = new Map()
  const missing: string[] = []
  const server = createTlsServer(
    {},
    {
      defaultHost: HOST,
      readRecord: (name) => entries.get(name),
      onMissing: (name) => missing.push(name),
    },
  )
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { address: host, port } = server.address()
  return {
    missing,
    store(record, name = HOST) {
      const revision = (entries.get(name)?.revision ?? 0) + 1
      entries.set(name, { value: JSON.stringify(record), revision })
    },
    async greet(options = {}) {
      const socket = connect({
        host,
        port,
        servername: HOST,
        rejectUnauthorized: false,
        ...options,
      })
      onTestFinished(() => void socket.destroy())
      await once(socket, 'secureConnect')
      return { protocol: socket.alpnProtocol, chain: `${socket.getPeerX509Certificate()}` }
    },
  }
}

const orderWith = (certificate) => ({ progress: { order: { challenge: { certificate } } } })

test('each new connection gets the certificate that is stored at that time', async () => {
  const { store, greet } = await listen()
  await expect(greet()).rejects.toThrow()
  for (const name of ['first', 'renewed']) {
    const certificate = await createChallengeCertificate(HOST, name)
    store({ certificate })
    const expected = { protocol: 'http/1.1', chain: certificate.chain }
    expect(await greet({ ALPNProtocols: ['h2', 'http/1.1'] })).toEqual(expected)
  }
  await expect(greet({ ALPNProtocols: ACME })).rejects.toThrow()
})

test.each([
  ['TLSv1.2', HOST],
  ['TLSv1.3', HOST],
  ['TLSv1.2', ALIAS],
  ['TLSv1.3', ALIAS],
])('with %s, only an authority gets the challenge of %s', async (maxVersion, servername) => {
  const { store, greet } = await listen()
  const challenge = await createChallengeCertificate(servername, 'token.thumbprint')
  const certificate = await createChallengeCertificate(servername, 'issued')
  for (const record of [orderWith(challenge), { certificate, ...orderWith(challenge) }]) {
    store(record, servername)
    const response = await greet({ maxVersion, servername, ALPNProtocols: ACME })
    expect(response).toEqual({ protocol: ACME[0], chain: challenge.chain })
  }
  expect((await greet({ maxVersion, servername })).chain).toBe(certificate.chain)
})

test('each name gets its own certificate, and one that lacks it is reported', async () => {
  const { store, greet, missing } = await listen()
  const chains = {}
  for (const name of [HOST, ALIAS]) {
    const certificate = await createChallengeCertificate(name, 'issued')
    store({ certificate: { ...certificate, untilMs: Date.now() + 60_000 } }, name)
    chains[name] = certificate.chain
  }
  store({ progress: { failure: {} } }, 'failed.test')
  expect((await greet({ servername: ALIAS.toUpperCase() })).chain).toBe(chains[ALIAS])
  for (const servername of [HOST, '', 'unknown.test', 'failed.test']) {
    expect((await greet({ servername })).chain).toBe(chains[HOST])
  }
  expect(missing).toEqual(['failed.test'])
})

test("a challenge's certificate has what Let's Encrypt checks", async () => {
  const { chain } = await createChallengeCertificate(HOST, 'token.thumbprint')
  const certificate = new X509Certificate(chain)
  expect(certificate.verify(certificate.publicKey)).toBe(true)
  expect(certificate.issuer).toBe(certificate.subject)
  expect(certificate.subjectAltName).toBe(`DNS:${HOST}`)
  const criticalAcmeIdentifier = '06082b0601050507011f0101ff04220420'
  const proof = criticalAcmeIdentifier + hash('sha256', 'token.thumbprint')
  expect(certificate.raw.toString('hex')).toContain(proof)
})
