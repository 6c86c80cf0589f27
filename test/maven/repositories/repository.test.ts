import { expect, test } from 'vitest'
import {
  type AddedRepository,
  BUILT_IN,
  proxySettings,
  Repositories,
  type RepositorySettings,
} from '../../../src/maven/repositories/repository.ts'

const HOSTED = { type: 'hosted', versions: 'any', adminOnly: false } as const
const PROXY = proxySettings({ url: 'https://upstream.example' })

/** Added in this order, `public` changed last of all or never. */
function added(given: RepositorySettings, changed: Record<string, number> = {}): AddedRepository[] {
  return Object.entries(given).map(([name, settings], at) => {
    return { name, settings, since: at + 1, revision: changed[name] ?? at + 1 }
  })
}

function membersOf(repositories: Repositories, name = 'public'): readonly string[] {
  const found = repositories.find(name)
  return found.ok && found.value.type === 'group' ? found.value.members.map((it) => it.name) : []
}

test('has what is added in public: hosted repositories before those of other servers', () => {
  const repositories = new Repositories(BUILT_IN)
  const all = { type: 'group', members: ['libs'] } as const
  repositories.use(added({ central: PROXY, libs: HOSTED, all, other: PROXY }))
  expect(membersOf(repositories)).toEqual(['releases', 'snapshots', 'libs', 'central', 'other'])
  repositories.use([])
  expect(membersOf(repositories)).toEqual(['releases', 'snapshots'])
})

test('leaves out of public what its settings leave out, until something else is added', () => {
  const repositories = new Repositories(BUILT_IN)
  const shown = { type: 'group', members: ['other', 'releases'] } as const
  const given = { central: PROXY, other: PROXY, public: shown, libs: HOSTED }
  repositories.use(added(given))
  expect(membersOf(repositories)).toEqual(['libs', 'other', 'releases'])
  repositories.use(added(given, { public: 9 }))
  expect(membersOf(repositories)).toEqual(['other', 'releases'])
})

test('has each repository of a group of groups once, where it comes first', () => {
  const repositories = new Repositories({
    ...BUILT_IN,
    central: PROXY,
    inner: { type: 'group', members: ['central', 'public'] },
    outer: { type: 'group', members: ['snapshots', 'inner', 'releases', 'outer'] },
  })
  expect(membersOf(repositories, 'outer')).toEqual(['snapshots', 'central', 'releases'])
})

test('takes deploys to a group that has one hosted repository', () => {
  const repositories = new Repositories({
    ...BUILT_IN,
    'maven-releases': { type: 'group', members: ['releases'] },
  })
  expect(repositories.findHosted('maven-releases')).toMatchObject({ value: { name: 'releases' } })
  expect(repositories.findHosted('public')).toMatchObject({ error: { kind: 'read-only' } })
})

test('is not changed where it is declared', () => {
  const repositories = new Repositories({ ...BUILT_IN, central: PROXY })
  const other = proxySettings({ url: 'https://other.example' })
  repositories.use(added({ central: other }))
  expect(repositories.find('central')).toMatchObject({ value: { url: PROXY.url } })
  expect(['central', 'releases', 'none'].map((name) => repositories.isDeclared(name))).toEqual([
    true,
    false,
    false,
  ])
})

test('asks no remote while all are offline', () => {
  const repositories = new Repositories({ ...BUILT_IN, central: PROXY })
  repositories.use([], true)
  expect(repositories.find('central')).toMatchObject({ value: { offline: true } })
  repositories.use([])
  expect(repositories.find('central')).toMatchObject({ value: { offline: false } })
})
