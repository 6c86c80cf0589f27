import { beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { handleDelete } from '../../../../src/maven/http/delete.http.ts'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { newRemovalCause } from '../../../../src/maven/write/removal.ts'
import { createPrincipal } from '../../../../src/slice/index.ts'
import { buildLimitOf } from '../../build-limit-fixture.ts'
import { openRepository } from '../../fixture.ts'

describe('a repository that keeps two builds of a SNAPSHOT', () => {
  const DIRECTORY = 'com/acme/app/1.0-SNAPSHOT'
  let opened: Awaited<ReturnType<typeof openRepository>>
  let limit: ReturnType<typeof buildLimitOf>

  beforeEach(async () => {
    opened = await openRepository('snapshot', undefined, { snapshotBuildsMax: 2 })
    onTestFinished(() => opened.close())
    limit = buildLimitOf(opened)
  })

  /** As Maven does it: the metadata comes last. */
  async function deployBuild(number: number, names: readonly string[] = ['.jar', '.pom']) {
    const version = `1.0-2024010${number}.000000-${number}`
    for (const name of names) await opened.put(`${DIRECTORY}/app-${version}${name}`, POM)
    const snapshot = `<timestamp>2024010${number}.000000</timestamp><buildNumber>${number}</buildNumber>`
    const metadata = `<metadata><groupId>com.acme</groupId><artifactId>app</artifactId><version>1.0-SNAPSHOT</version>
      <versioning><snapshot>${snapshot}</snapshot></versioning></metadata>`
    expect(await opened.put(`${DIRECTORY}/maven-metadata.xml`, metadata)).toBe('replaced')
    await limit.run()
  }

  async function files(): Promise<readonly string[]> {
    const facts = await opened.facts.of('r', 'com/acme/app')
    if (!facts.ok) throw new Error(facts.error.kind)
    return facts.value.files.map(({ path }) => path.slice(DIRECTORY.length + 1)).sort()
  }

  test('one build goes to the trash as one deletion', async () => {
    const { remover, repository, store, trash } = opened
    for (const number of [1, 2]) await deployBuild(number)
    const all = await files()
    const cause = newRemovalCause(store, { entryPoint: 'delete', name: 'alice' })
    await remover.removeBuild(repository, parseLayout(`${DIRECTORY}/${all[0]}`), { cause })
    expect(await files()).toEqual(all.slice(2))
    await trash.restore([() => true], { entryPoint: 'restore', name: 'alice' }, () => {})
    expect(await files()).toEqual(all)
  })

  test('removes the oldest when another one is complete', async () => {
    for (let number = 1; number <= 3; number++) await deployBuild(number)
    await opened.put(`${DIRECTORY}/app-1.0-20240104.000000-4.jar`, 'under way')
    expect(await files()).toEqual([
      'app-1.0-20240102.000000-2.jar',
      'app-1.0-20240102.000000-2.pom',
      'app-1.0-20240103.000000-3.jar',
      'app-1.0-20240103.000000-3.pom',
      'app-1.0-20240104.000000-4.jar',
    ])
  })

  test('records the removed builds of a version in the audit log', async () => {
    for (let number = 1; number <= 3; number++) await deployBuild(number)
    expect(opened.events.filter(({ action }) => action !== 'deploy')).toMatchObject([
      {
        action: 'clean-up',
        subject: `r/${DIRECTORY}/app-1.0-20240101.000000-1.jar`,
        detail: expect.stringMatching(/^2 files, .* deletion /),
        artifact: { change: 'deleted' },
      },
    ])
  })

  test('keeps a file that no later build has, since the metadata names it', async () => {
    await deployBuild(1, ['.jar', '.pom', '-sources.jar'])
    for (let number = 2; number <= 4; number++) await deployBuild(number)
    expect(await files()).toContain('app-1.0-20240101.000000-1-sources.jar')
    expect(await files()).toHaveLength(5)
    const layout = parseLayout(`${DIRECTORY}/app-1.0-SNAPSHOT-sources.jar`)
    if (layout.kind !== 'artifact') throw new Error(layout.kind)
    expect(await opened.reader.file(opened.repository, layout)).toMatchObject({ ok: true })
  })

  test('removes those of uploads under the literal name too', async () => {
    for (let round = 0; round < 4; round++) {
      await opened.put(`${DIRECTORY}/app-1.0-SNAPSHOT.pom`, POM)
      await opened.put(`${DIRECTORY}/app-1.0-SNAPSHOT.jar`, `jar ${round}`)
    }
    await limit.run()
    const left = await files()
    expect(left.map((name) => name.replace(/-\d{8}\.\d{6}/, ''))).toEqual([
      'app-1.0-5.pom',
      'app-1.0-6.jar',
      'app-1.0-7.pom',
      'app-1.0-8.jar',
    ])
    // The older one has only a POM of its own.
    const jar = parseLayout(`${DIRECTORY}/${left[2]?.replace('.pom', '.jar')}`)
    if (jar.kind !== 'artifact') throw new Error(jar.kind)
    expect(await opened.reader.file(opened.repository, jar)).toMatchObject({ ok: true })
  })
})

const POM = '<project><modelVersion>4.0.0</modelVersion></project>'

test('a large directory is removed by a bounded number of writes at a time', async () => {
  const { store, put, remove, close } = await openRepository('release')
  const paths = Array.from({ length: 100 }, (_, index) => `g/a/${index}/a-${index}.jar`)
  await Promise.all(paths.map((path) => put(path, path)))
  const write = store.write.bind(store)
  let underWay = 0
  let most = 0
  store.write = async (...written) => {
    most = Math.max(most, ++underWay)
    return write(...written).finally(() => underWay--)
  }
  expect(await remove('g')).toMatchObject({ value: { files: 100 } })
  expect(most).toBe(32)
  expect(await remove('g')).toMatchObject({ error: { kind: 'not-found' } })
  await close()
})

test('a DELETE that fails halfway leaves an audit entry for what it took', async () => {
  const opened = await openRepository('release')
  const { store, put, events, close } = opened
  for (const name of ['a', 'b']) await put(`g/${name}/1/${name}-1.jar`, name)
  const write = store.write.bind(store)
  store.write = async (space, key, operations) =>
    key === 'r/g/b'
      ? { ok: false, error: { kind: 'unavailable', reason: 'no quorum' } }
      : write(space, key, operations)
  const permissions = [{ action: 'administer' }]
  const principal = createPrincipal({ name: 'alice', isAnonymous: false, permissions })
  const exchange = { principal, request: { headers: {}, socket: {} } }
  const target = { repository: 'r', path: 'g' }
  const refused = await handleDelete(opened, exchange, target)
  expect(refused).toMatchObject({ kind: 'unavailable' })
  expect(events.filter(({ action }) => action === 'delete')).toMatchObject([
    { by: 'alice', subject: 'r/g/a/1', artifact: { artifactId: 'a', version: '1' } },
  ])
  await close()
})
