import { expect, test } from 'vitest'
import { err, ok } from '../../../src/base/result.ts'
import { summariseUpstreams } from '../../../src/maven/admin/upstream-summary.ts'
import { testConnection } from '../../../src/maven/proxy/index.ts'
import { failureOf } from '../../../src/maven/proxy/upstream-refusal.ts'

const PROXY = { name: 'vendor', url: 'http://vendor.invalid' }

const testWith = (result) =>
  testConnection(
    { remotes: { get: async () => result }, sleep: () => new Promise(() => {}) },
    PROXY,
  )

/** Builds a response with the structure of Squid 5's error pages. */
function squidError(status, code, text) {
  const filler = `<p>${'General advice. '.repeat(20)}</p>`
  const cause = `<blockquote id="error">\n<p><b>${text}</b></p>\n</blockquote>`
  const page = `<body id=${code}>${filler}${cause}${filler}</body>`
  return { status, headers: { 'x-squid-error': `${code} 0` }, body: [Buffer.from(page)] }
}

test.each([
  [403, 'ERR_ACCESS_DENIED', 'Access Denied.', 'proxy'],
  [503, 'ERR_CONNECT_FAIL', 'Connection to 127.0.0.1 failed.', 'connection'],
  [503, 'ERR_DNS_FAIL', 'Unable to determine IP address', 'dns'],
])("Squid's %i %s is reported with its cause", async (status, code, text, cause) => {
  const result = await testWith(ok(squidError(status, code, text)))
  expect(result.cause).toBe(cause)
  expect(result.message).toContain(`"Squid reports ${code}: ${text}"`)
})

test('a tunnel to an unreachable upstream is a connection failure', async () => {
  const reason = 'the HTTP proxy rejected the tunnel with status 503'
  expect(await testWith(err({ reason, cause: 'unreachable' }))).toMatchObject({
    cause: 'connection',
  })
})

test('the status points to the HTTP proxy after Squid has denied a request', () => {
  const { reason, cause } = failureOf(squidError(403, 'ERR_ACCESS_DENIED', ''))
  const counts = { hits: 0, misses: 1, requests: {}, stored: { files: 0, bytes: 0 } }
  const upstream = { ...PROXY, ...counts, state: 'ok', errors: [{ timeMs: 0, reason, cause }] }
  const { remotes } = summariseUpstreams(
    { told: [{ node: 'a', remotes: [upstream] }], silent: [] },
    0,
  )
  expect(remotes[0].advice).toContain('--http-proxy')
})
