import { describe, expect, test } from 'vitest'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { clientActor } from '../../../src/maven/write/entry-points.ts'
import { createPrincipal } from '../../../src/slice/index.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'

const JAR = 'g/a/1/a-1.jar'

/** The hosted repositories `r`, `staging` and `other`, and the group `all` of some of them. */
async function openGroup(members = ['r', 'staging']) {
  const core = await openLifecycle()
  const configure = (stagingVersions: string) => {
    const hosted = { type: 'hosted', versions: 'any', adminOnly: false }
    core.repositories.use([
      { name: 'staging', settings: { ...hosted, versions: stagingVersions } },
      { name: 'other', settings: hosted },
      { name: 'all', settings: { type: 'group', members } },
    ])
  }
  configure('any')
  return { ...core, configure }
}

describe('a release that a group serves from a later member', () => {
  test.each([
    ['Maven', JAR],
    ['an sbt plugin', 'g/a_2.12_1.0/1.0/a-1.0.jar'],
    ['Ivy', 'c.g/a/1.0/jars/a.jar'],
  ])('keeps its bytes in the layout of %s', async (_, path) => {
    const { put, get } = await openGroup()
    await put(path, 'first', 'staging')
    expect(await put(path, 'second')).toBe('exists')
    expect(await get(path, 'all')).toBe('first')
    expect(await put(path, 'first')).toBe('created')
    expect(await put(path, 'second')).toBe('exists')
  })

  test('keeps its bytes after that member was limited to SNAPSHOTs', async () => {
    const { put, configure } = await openGroup()
    await put(JAR, 'first', 'staging')
    configure('snapshot')
    expect(await put(JAR, 'second')).toBe('exists')
  })

  test('can be promoted, but not be replaced by a promotion', async () => {
    const { deploy, admin, jar } = await openGroup()
    await deploy('g:a:1', { to: 'staging', jar: 'first' })
    await deploy('g:a:1', { to: 'other', jar: 'second' })
    const promote = (from: string) => admin('promote', { artifact: 'g:a:1', from, to: 'r' })
    expect(await promote('other')).toMatchObject({ kind: 'exists' })
    expect(await jar('g:a:1')).toBe('not-found')
    await promote('staging')
    expect(await jar('g:a:1')).toBe('first')
  })

  test('is not replaced by a restore, but can be once it is deleted', async () => {
    const { deploy, admin, jar } = await openGroup()
    await deploy('g:a:1', { jar: 'first' })
    await admin('delete', { target: 'g:a:1', repository: 'r' })
    await deploy('g:a:1', { to: 'staging', jar: 'second' })
    await admin('restore', { target: 'g:a:1', repository: 'r' })
    expect(await jar('g:a:1', 'all')).toBe('second')
    await admin('delete', { target: 'g:a:1', repository: 'staging' })
    await admin('restore', { target: 'g:a:1', repository: 'r' })
    expect(await jar('g:a:1', 'all')).toBe('first')
  })

  test.each([
    ['staging', /^'all' already serves .* from 'staging'.*aether delete g:a:1/],
    ['r', /^A group already serves (?!.*(?:staging|'all'))/],
  ])('is named only to its readers: a reader of %s', async (readable, expected) => {
    const { put, admission, repository } = await openGroup()
    await put(JAR, 'first', 'staging')
    const principal = createPrincipal({ permissions: [{ action: 'read', repository: readable }] })
    const destination = { actor: clientActor('deploy', principal, undefined), repository }
    const file = { layout: parseLayout(JAR), record: { sums: { sha256: 'other' } } }
    const [conflict] = unwrap(await admission.findGroupConflicts(destination, [file]))
    expect(conflict.detail).toMatch(expected)
  })
})

test.each([
  ['a release in a later member', JAR, ['staging', 'r']],
  ['a release outside the group', JAR, ['other', 'staging']],
  ['a SNAPSHOT', 'g/a/1-SNAPSHOT/a-1-20240101.000000-1.jar', ['r', 'staging']],
  ['a raw file', 'my.tools/cli/1.0/cli-1.0.zip', ['r', 'staging']],
])('%s may have other bytes', async (_, path, members) => {
  const { put } = await openGroup(members)
  await put(path, 'first', 'staging')
  expect(await put(path, 'second')).toBe('created')
})

test('a member in the middle may have other bytes than a later one that is hidden', async () => {
  const { put, get } = await openGroup(['other', 'r', 'staging'])
  await put(JAR, 'first', 'other')
  await put(JAR, 'second', 'staging')
  expect(await put(JAR, 'first')).toBe('created')
  expect(await get(JAR, 'all')).toBe('first')
})
