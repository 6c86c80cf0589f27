import { createHash } from 'node:crypto'
import { afterEach, expect, test } from 'vitest'
import type { RequestId } from '../../../src/base/ids.ts'
import type { ControlStore } from '../../../src/base/port.ts'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { TokenStore } from '../../../src/node/access/token-store.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'

const stores: TokenStore[] = []
afterEach(() => {
  for (const store of stores.splice(0)) store.close()
})

let requests = 0

/** What a node has of the tokens: those in use, and how often it was given new ones. */
function open(control: ControlStore) {
  const authenticator = new Authenticator('none')
  const changed = Promise.withResolvers<void>()
  let waiting = changed
  const store = new TokenStore(
    {
      control,
      newRequestId: () => `token ${++requests}` as RequestId,
      waitUntilAvailable: async () => {},
    },
    (tokens) => {
      authenticator.setState({ tokens })
      waiting.resolve()
    },
  )
  stores.push(store)
  return {
    store,
    authenticator,
    isKnown: (token: string) => authenticator.authenticate(`Bearer ${token}`, {}) !== undefined,
    /** Resolves with the next tokens. */
    next: () => {
      waiting = Promise.withResolvers<void>()
      return waiting.promise
    },
  }
}

function put(control: ControlStore, name: string, token: string) {
  const sha256 = createHash('sha256').update(token).digest('hex')
  const value = JSON.stringify({ format: 1, sha256 })
  const requestId = `put ${name} ${token}` as RequestId
  return control.write([{ kind: 'put', key: `tokens/${name}`, value }], { requestId })
}

test('of nodes that start at once exactly one makes a token, and all know it', async () => {
  const host = hostReplicated(3)
  const control = host.tenant
  const nodes = [open(control), open(control), open(control)]
  await Promise.all(nodes.map(({ store }) => store.open()))
  const texts = await Promise.all(nodes.map(({ store }) => store.claim()))
  const made = texts.filter((text) => text !== undefined)
  expect(made).toHaveLength(1)
  expect(nodes.every(({ isKnown }) => isKnown(`${made[0]}`))).toBe(true)
  await host.close()
})

test('a token that is there is used, and none made', async () => {
  const host = hostReplicated(1)
  const control = host.tenant
  await put(control, 'admin', 'aether_old')
  const { store, isKnown } = open(control)
  await store.open()
  expect(await store.claim()).toBeUndefined()
  expect(isKnown('aether_old')).toBe(true)
  await host.close()
})

test('a change at any node is known here without being asked for', async () => {
  const host = hostReplicated(1)
  const control = host.tenant
  const { store, isKnown, next } = open(control)
  await store.open()
  let changed = next()
  await put(control, 'builds', 'aether_new')
  await changed
  expect(isKnown('aether_new')).toBe(true)
  changed = next()
  const requestId = 'delete' as RequestId
  await control.write([{ kind: 'delete', key: 'tokens/builds' }], { requestId })
  await changed
  expect(isKnown('aether_new')).toBe(false)
  await host.close()
})

test('an answer that was lost does not cost the token', async () => {
  const host = hostReplicated(1)
  const control = host.tenant
  const { write } = control
  let lost = 0
  const deaf: ControlStore = Object.assign(Object.create(control), {
    get: control.get.bind(control),
    list: control.list.bind(control),
    watch: control.watch.bind(control),
    async write(...call: Parameters<ControlStore['write']>) {
      const outcome = await write.apply(control, call)
      if (lost++ > 0) return outcome
      return { ok: false, error: { kind: 'outcome-unknown', reason: 'lost' } }
    },
  })
  const { store, isKnown } = open(deaf)
  await store.open()
  const text = await store.claim()
  expect(lost).toBe(2)
  expect(isKnown(`${text}`)).toBe(true)
  await host.close()
})

test('no token is made for a cluster that has another administrator', async () => {
  const host = hostReplicated(1)
  const { store } = open(host.tenant)
  await store.open()
  await store.claim()
  await store.create({ name: 'alice', role: 'admin' })
  expect(await store.revoke('admin')).toMatchObject({ ok: true })
  expect(await open(host.tenant).store.claim()).toBeUndefined()
  expect(await store.list()).toMatchObject({ value: [{ name: 'alice' }] })
  await host.close()
})

test('a lost token is replaced, and of no use to who finds it', async () => {
  const host = hostReplicated(1)
  const { store, isKnown } = open(host.tenant)
  await store.open()
  const lost = await store.claim()
  const text = await store.renew()
  expect([isKnown(`${lost}`), isKnown(`${text}`)]).toEqual([false, true])
  await host.close()
})

test('what was changed here holds here at once, before anybody hears of it', async () => {
  const host = hostReplicated(1)
  const { store, isKnown } = open(host.tenant)
  await store.claim()
  const created = await store.create({ name: 'ci', role: 'deploy' })
  const text = created.ok ? created.value.token : ''
  expect(isKnown(text)).toBe(true)
  await store.revoke('ci')
  expect(isKnown(text)).toBe(false)
  await host.close()
})

test('of two administrators who revoke each other at once one remains', async () => {
  const host = hostReplicated(3)
  const stores = [open(host.tenant).store, open(host.tenant).store]
  await stores[0]?.claim()
  await stores[0]?.create({ name: 'alice', role: 'admin' })
  const revoked = await Promise.all([stores[0]?.revoke('alice'), stores[1]?.revoke('admin')])
  expect(revoked.map((it) => it?.ok).sort()).toEqual([false, true])
  expect(revoked.find((it) => !it?.ok)).toMatchObject({ error: { kind: 'last-administrator' } })
  await host.close()
})

test.each([
  ['no JSON', () => 'aether'],
  ['another format', (sha256: string) => JSON.stringify({ format: 3, sha256 })],
  ['limits and no role', (sha256: string) => JSON.stringify({ format: 2, sha256 })],
  [
    'an unknown limit',
    (sha256: string) => JSON.stringify({ format: 2, sha256, role: 'read', networks: [] }),
  ],
  ['half a digest', (sha256: string) => JSON.stringify({ format: 1, sha256: sha256.slice(32) })],
  ['an unknown role', (sha256: string) => JSON.stringify({ format: 1, sha256, role: 'owner' })],
])('an entry with %s lets nobody in, and keeps nobody out', async (_what, entryOf) => {
  const host = hostReplicated(1)
  const control = host.tenant
  const value = entryOf(createHash('sha256').update('aether_odd').digest('hex'))
  const requestId = 'odd' as RequestId
  await control.write([{ kind: 'put', key: 'tokens/odd', value }], { requestId })
  await put(control, 'admin', 'aether_old')
  const { store, isKnown } = open(control)
  await store.open()
  expect([isKnown('aether_odd'), isKnown('aether_old')]).toEqual([false, true])
  await host.close()
})

test('before they are known nobody gets in by a token', () => {
  const { tenant: control } = hostReplicated(1)
  const { authenticator } = open(control)
  expect(authenticator.isReady).toBe(false)
  expect(authenticator.authenticate('Bearer aether_any', {})).toBeUndefined()
})

test('an administrator whose token expires does not count as the remaining one', async () => {
  const host = hostReplicated(1)
  const { store } = open(host.tenant)
  await store.claim()
  await store.create({ name: 'alice', role: 'admin', expiresMs: Date.now() + 60_000 })
  expect(await store.revoke('admin')).toMatchObject({ error: { kind: 'last-administrator' } })
  expect(store.all.map(({ name }) => name)).toEqual(['admin', 'alice'])
  await host.close()
})

test.each([
  [{}, 1],
  [{ expiresMs: 1 }, 2],
  [{ groupIds: ['com.acme'] }, 2],
  [{ repositories: ['releases'] }, 2],
])('a token with %j is stored in format %i: older nodes take only 1', async (limits, format) => {
  const host = hostReplicated(1)
  await open(host.tenant).store.create({ name: 'ci', role: 'deploy', ...limits })
  const entry = await host.tenant.get('tokens/ci')
  expect(JSON.parse(entry.value.value).format).toBe(format)
  await host.close()
})
