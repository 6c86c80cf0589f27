import { hash, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { createChallengeCertificate } from '../../../src/node/acme/keys.ts'
import { createTlsServer } from '../../../src/node/acme/tls-server.ts'

const HOST = 'repo.test'
const ACME = ['acme-tls/1']

async function listen() {
  let entry: object | undefined
  const server = createTlsServer({}, () => entry)
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { address: host, port } = server.address()
  return {
    store(record) {
      entry = { value: JSON.stringify(record), revision: (entry?.revision ?? 0) + 1 }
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

test.each([{ maxVersion: 'TLSv1.2' }, { minVersion: 'TLSv1.3' }])(
  'with %j, only an authority gets the challenge in place of the certificate',
  async (version) => {
    const { store, greet } = await listen()
    const challenge = await createChallengeCertificate(HOST, 'token.thumbprint')
    const certificate = await createChallengeCertificate(HOST, 'issued')
    for (const record of [orderWith(challenge), { certificate, ...orderWith(challenge) }]) {
      store(record)
      const response = await greet({ ...version, ALPNProtocols: ACME })
      expect(response).toEqual({ protocol: ACME[0], chain: challenge.chain })
    }
    expect((await greet(version)).chain).toBe(certificate.chain)
  },
)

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
