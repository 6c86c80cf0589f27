import { expect, test } from 'vitest'
import {
  type AddedRepository,
  BUILT_IN,
  proxySettings,
  Repositories,
  type RepositorySettings,
} from '../../../src/maven/repositories/repository.ts'

const PROXY = proxySettings({ url: 'https://upstream.example' })

function added(given: RepositorySettings): AddedRepository[] {
  return Object.entries(given).map(([name, settings]) => ({ name, settings }))
}

function membersOf(repositories: Repositories, name = 'public'): readonly string[] {
  const found = repositories.find(name)
  return found.ok && found.value.type === 'group' ? found.value.members.map((it) => it.name) : []
}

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

test('a repository named like a property of all objects is not built in', () => {
  const repositories = new Repositories(BUILT_IN)
  repositories.use(added({ constructor: PROXY }))
  expect(repositories.isBuiltIn('constructor')).toBe(false)
  expect(repositories.isBuiltIn('releases')).toBe(true)
})
