/** The failures that Pebble cannot produce. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { openAccount } from '../../../src/node/acme/account.ts'
import { newKey } from '../../../src/node/acme/keys.ts'

async function failureFor(status: number, body: string, headers = {}) {
  const server = createServer((_, response) => response.writeHead(status, headers).end(body))
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const directory = `http://127.0.0.1:${server.address().port}/dir`
  const { signal } = new AbortController()
  return openAccount({ directory }, { key: newKey(), version: '1' }, signal).catch(
    (error) => error.failure,
  )
}

test("a rate limit gives the authority's reason on one line, and its delay", async () => {
  const problem = JSON.stringify({ detail: 'too\nmany', subproblems: [{ detail: 'a.test' }] })
  expect(await failureFor(429, problem, { 'Retry-After': '3600' })).toEqual({
    kind: 'refused',
    status: 429,
    reason: 'too many: a.test',
    retryAfterMs: 3_600_000,
  })
  const date = new Date(Date.now() + 7_200_000).toUTCString()
  const { retryAfterMs } = await failureFor(429, problem, { 'Retry-After': date })
  expect(Math.round(retryAfterMs / 3_600_000)).toBe(2)
})

const PLAIN = 'http://127.0.0.1/'
const WITHOUT_TLS = JSON.stringify({ newNonce: PLAIN, newAccount: PLAIN, newOrder: PLAIN })

test.each([
  ['an error page', 'unavailable', 503, '<html>', 'status 503'],
  ['a huge response', 'unavailable', 200, ' '.repeat(2_000_000), 'too large'],
  ['a missing directory', 'refused', 404, '', 'status 404'],
  ['a web page', 'refused', 200, '<html>', 'check acme_directory'],
  ['a directory without TLS', 'refused', 200, WITHOUT_TLS, 'check acme_directory'],
])('%s counts as %s', async (_, kind, status, body, reason) => {
  expect(await failureFor(status, body)).toMatchObject({
    kind,
    reason: expect.stringContaining(reason),
  })
})
