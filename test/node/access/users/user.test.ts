import { expect, test } from 'vitest'
import { afterSignIn, withToken } from '../../../../src/node/access/users/user.ts'

const ALICE = { name: 'alice', subject: '1', groups: ['b', 'a', 'b', 'line\nbreak'] }

const signIn = (user, name: string) => afterSignIn(user, ALICE, { name, isLogin: true }, 0, 0).value

test('the twenty-first sign-in ends the first, and no token that was made', () => {
  let user = withToken(signIn(undefined, 'login-0'), { name: 'builds' }, 0).value
  for (let count = 1; count <= 20; count++) user = signIn(user, `login-${count}`)
  expect(user.tokens.slice(0, 2).map(({ name }) => name)).toEqual(['builds', 'login-1'])
  expect(user.groups).toEqual(['a', 'b'])
})

test('the name of a token is free again when it has expired', () => {
  const user = withToken(signIn(undefined, 'login'), { name: 'builds', expiresMs: 10 }, 0).value
  expect(withToken(user, { name: 'builds' }, 9)).toMatchObject({ error: { kind: 'name-taken' } })
  expect(withToken(user, { name: 'builds' }, 10).value.tokens).toHaveLength(2)
})

test('a sign-in on a node whose clock is ahead deletes no token that is still valid', () => {
  const user = withToken(signIn(undefined, 'login'), { name: 'builds', expiresMs: 10 }, 0).value
  const namesAt = (reachedMs: number) =>
    afterSignIn(user, ALICE, { name: 'new', isLogin: true }, 99, reachedMs).value.tokens.map(
      ({ name }) => name,
    )
  expect(namesAt(9)).toContain('builds')
  expect(namesAt(10)).not.toContain('builds')
})
