import { hash } from 'node:crypto'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { concurrently } from '../../../src/base/concurrently.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { sortVersions } from '../../../src/maven/model/version.ts'
import { scopeOf } from '../../../src/maven/policy/access/scope.ts'
import { listDirectory } from '../../../src/maven/read/listing.ts'
import * as stored from '../../../src/maven/read/stored-versions.ts'
import { listStoredVersions, readPage } from '../../../src/maven/read/version-pages.ts'
import {
  describeArtifact,
  listVersionsIn,
} from '../../../src/maven/search/details/artifact-details.ts'
import { browse } from '../../../src/maven/search/details/browse.ts'
import { readComponents } from '../../../src/maven/search/nexus-components.ts'
import { parseNexusQuery } from '../../../src/maven/search/nexus-query.ts'
import { findPage } from '../../../src/maven/search/nexus-search.ts'
import { createPrincipal } from '../../../src/slice/index.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'
import { singleNodeCatalog } from './single-node.ts'

const READER = createPrincipal({
  name: 'ci',
  isAnonymous: false,
  permissions: [{ action: 'read' }],
})
const REPOSITORIES = ['r', 'staging']
const POM = '<project><packaging>pom</packaging></project>'

async function open() {
  const opened = await openLifecycle()
  const scope = unwrap(scopeOf(opened.repositories, READER, undefined))
  const { search, details } = singleNodeCatalog(opened)
  const members = REPOSITORIES.map((name) => unwrap(opened.repositories.find(name)))
  const group = { type: 'group', name: 'all', members }
  const list = async (core = opened) => unwrap(await listDirectory(core, group, 'g/app', READER))
  return {
    ...opened,
    scope,
    search: { ...search, refresh: async () => false },
    details,
    group,
    list,
  }
}

const queryOf = (text) =>
  unwrap(parseNexusQuery([...new URLSearchParams(`group=g&name=app&format=maven2&${text}`)]))

const version = fc.constantFrom('1', '1.0', '2', '3', '9', '10', '4-SNAPSHOT', '11-SNAPSHOT')
const step = fc.record({
  kind: fc.constantFrom(
    ...['jar', 'jar', 'pom', 'pom', 'pom', 'sha1', 'delete', 'block', 'block jar'],
  ),
  version,
  build: fc.integer({ min: 1, max: 3 }),
  to: fc.constantFrom(...REPOSITORIES),
})

async function apply(opened, { kind, version, build, to }) {
  const fileVersion = version.replace('SNAPSHOT', `20240102.030405-${build}`)
  const stem = `g/app/${version}/app-${fileVersion}`
  opened.pass(1)
  if (kind === 'jar') await opened.put(`${stem}.jar`, stem + to, to)
  if (kind === 'pom') await opened.put(`${stem}.pom`, POM, to)
  // A wrong checksum quarantines the jar.
  if (kind === 'sha1') await opened.put(`${stem}.jar.sha1`, '0'.repeat(40), to)
  if (kind === 'delete') await opened.remove(`g/app/${version}`)
  if (kind === 'block') opened.block(`g:app:${fileVersion}`)
  if (kind === 'block jar') opened.block(hash('sha1', stem + to))
}

/** Finds the components in all files of all versions. */
async function modelComponents({ policy, reader, group }, all, query) {
  const ids = { groupId: 'g', artifactId: 'app' }
  const listed = unwrap(await reader.versions(group, ids, 'any'))
  const components = sortVersions(all.keys())
    .reverse()
    .flatMap((version) => {
      const shown = [...Map.groupBy(all.get(version), (it) => it.repository).values()]
        .filter((files) => !stored.blockOnVersion(policy, files))
        .flatMap((files) => files.filter((file) => !stored.blockOnFile(policy, file)))
      const byBuild = Map.groupBy(
        stored.newestFirst(shown),
        (it) => it.repository + it.layout.fileVersion,
      )
      const isUnlisted = query.sort === 'version' && !listed.includes(version)
      return [...byBuild.values()].map((files) => ({ files, isUnlisted }))
    })
    .filter(
      ({ files }) => query.extension === '*' || files.some((it) => it.place.path.endsWith('.jar')),
    )
    .sort((a, b) => a.isUnlisted - b.isUnlisted)
  return query.sort === 'version' && !query.isDescending ? components.reverse() : components
}

const QUERIES = ['', 'maven.extension=jar', 'sort=version', 'sort=version&direction=asc']
const describe = ({ files, isUnlisted = false }) => [
  files.map(({ repository, place }) => `${repository}/${place.path}`),
  isUnlisted,
]

test('pages show what reading all versions finds, while versions change and are blocked', async () => {
  const steps = fc.array(fc.tuple(step, fc.nat(8), fc.integer({ min: 1, max: 4 })), {
    minLength: 30,
    maxLength: 30,
  })
  await fc.assert(
    fc.property(steps, async (all) => {
      const opened = await open()
      const { store, policy, scope, search, details } = opened
      await opened.put('g/app/0/app-0.jar', 'jar')
      for (const [each, start, count] of all) {
        await apply(opened, each)
        const found = unwrap(await stored.readVersions(store, scope.placesOf('g/app')))
        const versions = sortVersions(found.keys())
          .reverse()
          .map((name) => {
            const files = found.get(name)
            return [name, stored.summaryOf(files).bytes, stored.blockOnVersion(policy, files)]
          })
        const shown = versions.slice(start, start + count)
        const paging = { after: String(start), limit: count }

        const page = unwrap(
          await describeArtifact(details, scope, { artifact: 'g:app', ...paging }),
        )
        expect(page.total).toBe(versions.length)
        expect(page.versions.map((it) => [it.version, it.bytes, it.blocked])).toEqual(shown)
        const { entries } = unwrap(await browse(search, scope, { path: 'g/app', ...paging }))
        expect(entries.map((it) => [it.name, it.bytes, it.blocked])).toEqual(shown)

        const batch = REPOSITORIES.map((repository) => ({ repository, artifactDirectory: 'g/app' }))
        for (const query of QUERIES.map(queryOf)) {
          const read = unwrap(await readComponents(search, scope, batch, query, { start, count }))
          const expected = await modelComponents(opened, found, query)
          expect(read.map(describe)).toEqual(expected.slice(start, start + count).map(describe))
        }

        const { facts } = opened.startCore()
        expect(await opened.list()).toEqual(await opened.list({ ...opened, facts }))
      }
    }),
    { numRuns: 10 },
  )
}, 120_000)

test('a page reads only the versions that it shows, also after a deploy', async () => {
  const opened = await open()
  const { store, scope, search, details, reader, group, put } = opened
  const deploy = (version) => put(`g/app/${version}/app-${version}.pom`, POM)
  await concurrently(Array(600).keys(), 32, deploy)
  await put('g/app/0-SNAPSHOT/app-0-20240102.030405-1.pom', POM, 'staging')
  const laterPage = ['g app', 400]
  const answers = {
    artifact: () => describeArtifact(details, scope, { artifact: 'g:app', after: '99', limit: 50 }),
    browse: () => browse(search, scope, { path: 'g/app', limit: 50 }),
    continued: () => findPage(search, scope, queryOf(''), laterPage),
    latest: () => findPage(search, scope, queryOf('sort=version')),
    listing: () => opened.list(),
  }
  for (const answer of Object.values(answers)) await answer()
  await deploy(600)
  let records = 0
  const scan = store.artifacts.scan.bind(store.artifacts)
  store.artifacts.scan = async (...range) => {
    const page = await scan(...range)
    records += page.value.entries.length
    return page
  }
  for (const [name, answer] of Object.entries(answers)) {
    records = 0
    await answer()
    expect(records, name).toBeLessThan(name === 'listing' ? 5 : 200)
  }
  const { components, next } = unwrap(await answers.continued())
  expect([components[0].files[0].layout.baseVersion, next]).toEqual(['200', ['g app', 450]])

  const all = unwrap(await stored.readVersions(store, scope.placesOf('g/app')))
  const { versions } = unwrap(await listVersionsIn(scope, opened.facts, 'g/app'))
  for (const stride of [1, 2, 7, 100]) {
    const page = versions.filter((_, at) => at % stride === 0)
    const read = unwrap(await readPage(store, page))
    expect(read.map(({ files }) => files)).toEqual(page.map(({ version }) => all.get(version)))
  }

  const newest = versions.slice(1, 51)
  for (const { version } of newest) await put(`g/app/${version}/app-${version}.jar`, 'jar')
  records = 0
  await readPage(store, newest)
  expect(records).toBeLessThan(130)

  const metadata = async () =>
    unwrap(await reader.metadata(group, parseLayout('g/app/maven-metadata.xml')))
  expect(await metadata()).toBe(await metadata())
})

test('a search by name and checksum finds a blocked version, and hides nothing from other searches', async () => {
  const { scope, search, put, block } = await open()
  for (const version of [1, 2, 3]) {
    await put(`g/app/${version}/app-${version}.jar`, `jar ${version}`)
    await put(`g/app/${version}/app-${version}.pom`, '<project/>')
  }
  block('g:app:1')
  const find = async (text) =>
    unwrap(await findPage(search, scope, queryOf(text))).components.map(
      ({ files, isUnlisted }) => isUnlisted ?? files[0].layout.baseVersion,
    )
  expect(await find(`sha1=${hash('sha1', 'jar 2')}`)).toEqual(['2'])
  expect(await find('')).toEqual(['3', '2'])
  expect(await find(`sha1=${hash('sha1', 'jar 1')}&sort=version`)).toEqual(['1'])
})

test("an artifact's repositories appear in the order of their versions' paths", async () => {
  const { store, facts, put, repositories: registry } = await open()
  const settings = { type: 'hosted', versions: 'any', adminOnly: false }
  registry.use(['staging', 'qa'].map((name) => ({ name, settings, since: 1, revision: 1 })))
  const repositories = ['r', 'staging', 'qa']
  const keys = repositories.map((repository) => ({ repository, artifactDirectory: 'g/app' }))
  for (const [version, to] of [
    ['2', 'r'],
    ['2', 'staging'],
    ['10', 'r'],
    ['10', 'qa'],
  ]) {
    await put(`g/app/${version}/app-${version}.pom`, POM, to)
    const all = unwrap(
      await stored.readVersions(store, { repositories, artifactDirectory: 'g/app' }),
    )
    const { holders } = unwrap(await listStoredVersions(facts, keys))
    expect(holders.map(({ repository }) => repository)).toEqual(
      stored.summaryOf([...all.values()].flat()).repositories,
    )
  }
})
