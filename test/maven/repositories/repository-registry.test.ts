import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { RequestId } from '../../../src/base/ids.ts'
import { ok } from '../../../src/base/result.ts'
import {
  BUILT_IN,
  proxySettings,
  Repositories,
} from '../../../src/maven/repositories/repository.ts'
import { RepositoryRegistry } from '../../../src/maven/repositories/repository-registry.ts'
import { warningsOn } from '../../../src/maven/repositories/warnings.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'

const URL = 'https://upstream.example/maven2'

let host: ReturnType<typeof hostReplicated>
let requests = 0
const books: RepositoryRegistry[] = []
beforeEach(() => {
  host = hostReplicated(1)
})
afterEach(async () => {
  for (const registry of books.splice(0)) registry.close()
  await host.close()
})

const newRequestId = () => `request ${++requests}` as RequestId

async function open(declared = {}) {
  const repositories = new Repositories({ ...BUILT_IN, ...declared })
  const refresh = vi.fn()
  const checkLeftovers = async () => ok([])
  const parts = { control: host.tenant, repositories, newRequestId, refresh, checkLeftovers }
  const hooks = {
    apply: (_name, _settings, write) => write(),
    check: async () => [],
    warnings: (settings) => warningsOn(settings, false),
    proposedExclusive: async () => undefined,
    figures: async () => ({}),
  }
  const registry = new RepositoryRegistry({ ...parts, hooks, sleep: async () => {} })
  books.push(registry)
  await registry.open()
  return { registry, repositories, refresh }
}

async function stored(name: string): Promise<unknown> {
  const found = await host.tenant.get(`repository/${name}`)
  return found.ok && found.value && JSON.parse(found.value.value)
}

test('stores a plain remote as its URL alone, and reads such a record', async () => {
  const { registry, repositories } = await open()
  expect(await registry.add('central', { url: `${URL}/` })).toMatchObject({ ok: true })
  expect(await stored('central')).toEqual({ url: URL })
  const value = JSON.stringify({ url: 'https://old.example' })
  const operation = { kind: 'put', key: 'repository/old', value } as const
  await host.tenant.write([operation], { requestId: newRequestId() })
  await vi.waitFor(() => expect(repositories.find('old')).toMatchObject({ ok: true }))
})

test.each(['keepAge', 'keepUsed'])(
  'refuses a new %s of 6m, but keeps a stored one',
  async (rule) => {
    const value = JSON.stringify({ type: 'hosted', versions: 'any', [rule]: '6m' })
    const operation = { kind: 'put', key: 'repository/old', value } as const
    await host.tenant.write([operation], { requestId: newRequestId() })
    const { registry } = await open()
    const refused = { error: { kind: 'invalid', inputs: [{ name: rule }] } }
    expect(await registry.add('new', { type: 'hosted', [rule]: '6m' })).toMatchObject(refused)
    expect(await registry.preview('releases', { [rule]: '6 M' })).toMatchObject(refused)
    expect(await registry.change('old', { [rule]: '3m' })).toMatchObject(refused)
    for (const change of [{ keepVersions: 3 }, { [rule]: '6min' }, { [rule]: '6 months' }]) {
      expect(await registry.change('old', change)).toMatchObject({ ok: true })
    }
  },
)

test('tells all nodes what to have, and what to look for anew', async () => {
  const [one, other] = [await open(), await open()]
  await one.registry.add('libs', { type: 'hosted' })
  await vi.waitFor(() => expect(other.repositories.findHosted('libs')).toMatchObject({ ok: true }))
  await one.registry.broadcasts.refresh('com/acme/app')
  await vi.waitFor(() => expect(other.refresh).toHaveBeenCalledWith('com/acme/app'))
  await one.registry.remove('libs')
  await vi.waitFor(() => expect(other.repositories.find('libs').ok).toBe(false))
})

test('keeps the place of a repository whose settings change', async () => {
  const { registry } = await open()
  for (const name of ['a', 'b']) await registry.add(name, { url: URL })
  await registry.change('a', { deny: ['com.acme'], versions: 'any' })
  await registry.change('a', { versions: null })
  const listed = await registry.list()
  const found = new Map(listed.ok ? listed.value.map((each) => [each.name, each]) : [])
  expect(found.get('public')).toMatchObject({ members: ['releases', 'snapshots', 'a', 'b'] })
  expect(found.get('a')).toMatchObject({ versions: 'release', deny: ['com.acme'] })
})

test('shows no password, and sends none to another server', async () => {
  const { registry } = await open()
  const secrets = { username: 'ci', password: 'secret', httpProxy: 'http://me:secret@proxy:1' }
  await registry.add('central', { url: URL, ...secrets })
  expect(JSON.stringify(await registry.list())).not.toContain('secret')
  const moved = { url: 'https://other.example' }
  expect(await registry.change('central', moved)).toMatchObject({ error: { kind: 'invalid' } })
  expect(await registry.change('central', { ...moved, password: 'new' })).toMatchObject({
    ok: true,
  })
  expect(await stored('central')).toMatchObject({ ...moved, password: 'new' })
})

test('changes nothing that the settings of a node declare', async () => {
  const { registry } = await open({ central: proxySettings({ url: URL }) })
  for (const refused of [
    await registry.change('central', { offline: true }),
    await registry.remove('central'),
  ]) {
    expect(refused).toMatchObject({ error: { detail: expect.stringContaining('aether.toml') } })
  }
  expect(await registry.add('central', { url: URL })).toMatchObject({ error: { kind: 'exists' } })
})

test('a repository that is added outside of public stays there when it is changed', async () => {
  const { registry, repositories } = await open()
  await registry.add('inside', { url: URL })
  await registry.add('outside', { url: URL, joinsPublic: false })
  expect((await registry.change('outside', { offline: true })).ok).toBe(true)
  expect(repositories.settings['public'].members).toEqual(['releases', 'snapshots', 'inside'])
})

test('cleans up a declared repository by its declared rules, not by stored ones', async () => {
  const { registry } = await open()
  await registry.add('libs', { type: 'hosted', keepVersions: 3 })
  expect((await registry.preview('libs', {})).value.keepVersions).toBe(3)
  const libs = { type: 'hosted', versions: 'any', adminOnly: false }
  for (const rules of [{}, { keepVersions: 10 }]) {
    const declared = await open({ libs: { ...libs, ...rules } })
    const previewed = await declared.registry.preview('libs', {})
    expect(previewed.value.keepVersions).toBe(rules.keepVersions)
  }
})

test('builds the repositories once for a change, from the settings that it has parsed', async () => {
  const { registry, repositories } = await open()
  await registry.add('first', { type: 'hosted' })
  const { first } = repositories.settings
  const use = vi.spyOn(repositories, 'use')
  await registry.add('second', { type: 'hosted' })
  await registry.list()
  expect(use).toHaveBeenCalledOnce()
  expect(repositories.settings.first).toBe(first)
})
