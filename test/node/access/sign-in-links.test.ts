import { randomUUID } from 'node:crypto'
import { expect, test, vi } from 'vitest'
import { DAY_MS } from '../../../src/base/duration.ts'
import { SIGN_IN_LINK_PREFIX, SignInLinks } from '../../../src/node/access/sign-in-links.ts'
import { TokenStore } from '../../../src/node/access/token-store.ts'
import { isBackedUp } from '../../../src/node/backup/control-keys.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'

async function twoNodes() {
  const control = hostReplicated(1).tenant
  const access = { control, newRequestId: randomUUID, waitUntilAvailable: async () => {} }
  const tokens = new TokenStore(access, () => {})
  await tokens.claim()
  return {
    control,
    tokens,
    one: new SignInLinks(access, tokens),
    other: new SignInLinks(access, tokens),
  }
}

test('a link works on any node for ten minutes, and what has expired is removed', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  const { control, tokens, one, other } = await twoNodes()
  const [early, late] = [await one.create('admin'), await one.create()]
  vi.advanceTimersByTime(9 * 60_000)
  const first = await other.redeem(early.value.code)
  expect(first.value).toMatchObject({ role: 'admin', createdBy: 'admin' })
  vi.advanceTimersByTime(60_000)
  expect((await other.redeem(late.value.code)).error).toEqual({ kind: 'invalid-link' })

  vi.advanceTimersByTime(7 * DAY_MS)
  const { code } = (await one.create()).value
  const stored = (await control.list(SIGN_IN_LINK_PREFIX)).value
  expect(stored.map(({ key }) => isBackedUp(key))).toEqual([false])
  expect(JSON.stringify(stored)).not.toContain(code)
  const second = await one.redeem(code)
  expect(tokens.all.map(({ name }) => name)).toEqual(['admin', second.value.name])
})

test('a link ends with the token that created it, even if the name is used again', async () => {
  const { tokens, one } = await twoNodes()
  await tokens.create({ name: 'carl', role: 'admin' })
  const { code } = (await one.create('carl')).value
  await tokens.revoke('carl')
  await tokens.create({ name: 'carl', role: 'admin' })
  expect((await one.redeem(code)).error).toEqual({ kind: 'invalid-link' })
})
