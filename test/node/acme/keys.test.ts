import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { DAY_MS } from '../../../src/base/duration.ts'
import { checkChain, createRequest, newKey } from '../../../src/node/acme/keys.ts'
import { issueCertificate } from '../../support/fixture/certificate.ts'

test('OpenSSL accepts a request for a host that is too long for a common name', async () => {
  const host = `${'a'.repeat(63)}.shop.test`
  const args = ['req', '-inform', 'DER', '-verify', '-noout', '-text']
  const { stdout, stderr } = spawnSync('openssl', args, {
    input: await createRequest(host, newKey()),
  })
  expect(`${stdout}${stderr}`).toContain('verify OK')
  expect(`${stdout}`).toContain(`DNS:${host}`)
})

test.each(['shop.test', `${'a'.repeat(59)}.test`])('%s is its common name', async (host) => {
  const args = ['req', '-inform', 'DER', '-noout', '-subject', '-nameopt', 'RFC2253']
  const { stdout } = spawnSync('openssl', args, { input: await createRequest(host, newKey()) })
  expect(`${stdout}`).toBe(`subject=CN=${host}\n`)
})

test('a certificate that the router could not serve is refused', () => {
  const { cert, key } = issueCertificate('shop.test')
  const ordered = { host: 'shop.test', key: `${key}`, nowMs: Date.now() }
  expect(checkChain(cert.replaceAll('\n', '\r\n'), ordered).ok).toBe(true)
  expect(checkChain('<html>', ordered).error).toBe('it is not in PEM format')
  expect(checkChain(cert + cert.replace('MI', 'AA'), ordered).ok).toBe(false)
  expect(checkChain(cert, { ...ordered, key: newKey() }).error).toBe('it is for another key')
  expect(checkChain(cert, { ...ordered, host: 'b.test' }).error).toBe('it is for another host')
  const later = { ...ordered, nowMs: Date.now() + 31 * DAY_MS }
  expect(checkChain(cert, later).error).toContain('valid only until')
})
