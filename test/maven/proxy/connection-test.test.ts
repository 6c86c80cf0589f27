import { expect, test } from 'vitest'
import { err } from '../../../src/base/result.ts'
import { testConnection } from '../../../src/maven/proxy/index.ts'

const PROXY = { name: 'vendor', url: 'https://vendor.invalid' }
const never = () => new Promise(() => {})

test.each(['dns', 'proxy', 'password'])(
  'a failure with the cause %s is reported as such',
  async (cause) => {
    const remotes = { get: async () => err({ kind: 'no-answer', reason: 'it failed', cause }) }
    expect(await testConnection({ remotes, sleep: never }, PROXY)).toMatchObject({ cause })
  },
)

test('a silent upstream fails the test at its deadline', async () => {
  const parts = { remotes: { get: never }, sleep: async () => {} }
  expect((await testConnection(parts, PROXY)).message).toContain('no response within 15 s')
})
