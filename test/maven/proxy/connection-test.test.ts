import { expect, test } from 'vitest'
import { err } from '../../../src/base/result.ts'
import { testConnection } from '../../../src/maven/proxy/index.ts'

const PROXY = { name: 'vendor', url: 'https://vendor.invalid' }
const never = () => new Promise(() => {})

test.each([
  ['getaddrinfo ENOTFOUND vendor.invalid', 'dns'],
  ["Timeout awaiting 'lookup' for 12000ms", 'dns'],
  ['getaddrinfo EAI_AGAIN squid.invalid. The request used the HTTP proxy squid.invalid', 'proxy'],
  ['the variable SECRET has no password in it', 'password'],
])('the cause of "%s" is %s', async (reason, cause) => {
  const remotes = { get: async () => err({ kind: 'no-answer', reason }) }
  expect(await testConnection({ remotes, sleep: never }, PROXY)).toMatchObject({ cause })
})

test('a silent upstream fails the test at its deadline', async () => {
  const parts = { remotes: { get: never }, sleep: async () => {} }
  expect((await testConnection(parts, PROXY)).message).toContain('no response within 15 s')
})
