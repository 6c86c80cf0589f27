import { expect, test } from 'vitest'
import { wrongCredentials } from '../../../src/node/access/wrong-credentials.ts'
import type { Action } from '../../../src/slice/index.ts'

function refusedWith(authorization: string, allowed: readonly Action[] = []) {
  const may = (action: Action) => allowed.includes(action)
  return wrongCredentials(authorization, { name: 'anonymous', isAnonymous: true, may })
}

function basic(password: string): string {
  return `Basic ${Buffer.from(`token:${password}`).toString('base64')}`
}

test.each([
  ...['${env.AETHER_TOKEN}', '${aether.token}', '$AETHER_TOKEN', '%AETHER_TOKEN%', 'null', ''].map(
    basic,
  ),
  'Bearer ${AETHER_TOKEN}',
  'Bearer',
  '',
])('says that a variable is not set: %s', (authorization) => {
  const { title, detail } = refusedWith(authorization)
  expect(title).toBe('Wrong credentials - the environment variable for the token is not set')
  expect(detail).toContain('Set the variable (usually AETHER_TOKEN) where the client runs')
})

test.each([basic('aether_other'), basic('$ecret'), 'Bearer x', 'Digest username="a"'])(
  'does not say so of %s, nor repeats it',
  (authorization) => {
    const { title, detail } = refusedWith(authorization)
    expect(title).toBe('Wrong credentials')
    expect(detail).toMatch(/^The token is not recognised\. [^$]*$/)
  },
)

test('tells someone who sends a password to sign in, where people do', () => {
  const anonymous = { may: () => false }
  const { title, detail } = wrongCredentials(basic('my secret'), anonymous, true)
  expect(title).toBe('Wrong credentials - get a token with aether login')
  expect(detail).not.toContain('my secret')
  expect(wrongCredentials(basic('aether_other'), anonymous, true).title).toBe('Wrong credentials')
})

test('says what can be done without credentials', () => {
  const open = refusedWith('Bearer x', ['read', 'deploy', 'delete'])
  expect(open.title).toBe('Wrong credentials - no credentials are needed to read or deploy')
  expect(open.detail).toMatch(/No credentials are needed to read or deploy\.$/)
  expect(refusedWith(basic('${env.AETHER_TOKEN}'), ['read']).title).toBe(
    'Wrong credentials - the environment variable for the token is not set; no credentials are needed to read',
  )
})
