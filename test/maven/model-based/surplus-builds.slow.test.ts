/** Which builds of a SNAPSHOT a cleanup takes: docs/repository/clean-up.md. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { rounds } from '../../support/fixture/seed.ts'
import { pomOf } from '../dependencies/poms.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'

const ARTIFACTS = ['core', 'lib']
const FIRST_BUILDS = 4

const nameOf = (artifact, build) => `g:${artifact}:1.0-20230101.0000${10 + build}-${build}`
const stemOf = (artifact, build) =>
  `g/${artifact}/1.0-SNAPSHOT/${artifact}-${nameOf(artifact, build).split(':')[2]}`

const artifact = fc.constantFrom(...ARTIFACTS)
const build = fc.integer({ min: 1, max: FIRST_BUILDS + 2 })
const limit = fc.integer({ min: 1, max: 3 })
const anyStep = fc.oneof(
  fc.tuple(fc.constant('deploy'), artifact, fc.option(build, { nil: undefined })),
  fc.tuple(fc.constantFrom('release', 'run', 'block'), artifact, build),
  fc.tuple(fc.constant('cleanUp'), limit, fc.constantFrom('manual', 'manual', 'scheduled')),
  fc.tuple(
    fc.constant('cleanUp'),
    limit,
    fc.constant('manual'),
    fc.array(artifact, { maxLength: 1 }),
  ),
  fc.tuple(fc.constant('restore')),
)

type Build = { artifact: string; number: number; name: string; needs?: string }

/** Returns the builds that the manual says a cleanup takes. */
function surplusIn({ stored, released, running, blocked }, buildsMax: number, excluded: string[]) {
  const of = (artifact) => stored.filter((it) => it.artifact === artifact)
  const servedLib = of('lib').findLast(({ name }) => !blocked.has(name))
  const needed = new Set([...released, of('lib').at(-1).needs, servedLib?.needs])
  for (const { name, needs } of of('lib')) if (needed.has(name)) needed.add(needs)
  return ARTIFACTS.filter((it) => !excluded.includes(it)).flatMap((artifact) => {
    const unblocked = of(artifact).filter(({ name }) => !blocked.has(name))
    const served = (unblocked.length > 0 ? unblocked : of(artifact)).slice(-buildsMax)
    const isKept = (it) => served.includes(it) || needed.has(it.name) || running.has(it.name)
    return of(artifact)
      .slice(0, -buildsMax)
      .filter((it) => !isKept(it))
  })
}

async function openWorld() {
  const opened = await openLifecycle()
  const { put, get, admin, runCleanup, deployProjects } = opened
  const model = {
    stored: [] as Build[],
    released: new Set(),
    running: new Set(),
    blocked: new Set(),
  }
  const deployed: Build[] = []
  const deletions: { id: string; builds: Build[] }[] = []
  const steps = {
    /** A build of `lib` may name one build of `core`. */
    async deploy(artifact, coreBuild) {
      const number = 1 + deployed.filter((it) => it.artifact === artifact).length
      const needs = artifact === 'lib' && coreBuild ? nameOf('core', coreBuild) : undefined
      const pom = pomOf(`g:${artifact}:1.0-SNAPSHOT`, { dependencies: needs ? [needs] : [] })
      const outcome = model.blocked.has(nameOf(artifact, number)) ? 'blocked' : 'created'
      expect(await put(`${stemOf(artifact, number)}.jar`, nameOf(artifact, number))).toBe(outcome)
      expect(await put(`${stemOf(artifact, number)}.pom`, pom)).toBe(outcome)
      if (outcome === 'blocked') return
      deployed.push({ artifact, number, name: nameOf(artifact, number), needs })
      model.stored.push(deployed.at(-1))
    },
    async release(artifact, number) {
      const dependencies = [nameOf(artifact, number)]
      await deployProjects({ [`g:uses-${artifact}${number}:1`]: { dependencies } }, 'staging')
      model.released.add(nameOf(artifact, number))
    },
    run: (artifact, number) => model.running.add(nameOf(artifact, number)),
    block(artifact, number) {
      model.blocked.add(nameOf(artifact, number))
      opened.block(...model.blocked)
    },
    async cleanUp(snapshotBuildsMax, how, excluded = []) {
      const rules = { snapshotBuildsMax, cleanupExclude: excluded.map((it) => `g:${it}`) }
      const options = { inUse: [...model.running], isScheduled: how === 'scheduled' }
      const taken = options.isScheduled ? [] : surplusIn(model, snapshotBuildsMax, excluded)
      const preview = unwrap(await runCleanup(rules, { ...options, isDryRun: true }))
      await check()
      // Only a preview says why versions stay.
      expect(unwrap(await runCleanup(rules, options))).toEqual({ ...preview, kept: [] })
      expect([preview.versions, preview.surplus?.builds ?? 0]).toEqual([0, taken.length])
      model.stored = model.stored.filter((it) => !taken.includes(it))
      if (taken.length === 0) return
      deletions.push({ id: (await admin('trash', {})).items[0].deletion, builds: taken })
    },
    /** Also restores what the newest build of a restored `lib` needs. A block would reject the restore. */
    async restore() {
      model.blocked.clear()
      opened.block()
      const isInTrash = (build) => !model.stored.includes(build)
      const { id, builds = [] } = deletions.findLast((it) => it.builds.some(isInTrash)) ?? {}
      if (id) expect(await admin('restore', { deletion: id })).toMatchObject({ skippedItems: 0 })
      const hasLib = builds.some((it) => it.artifact === 'lib')
      const needs = hasLib && deployed.findLast((it) => it.artifact === 'lib').needs
      // The builds of a version that were deleted together come back together.
      const holder = deletions.find((it) => it.builds.some(({ name }) => name === needs))
      const needed = holder?.builds.filter((it) => it.artifact === 'core') ?? []
      const restored = [...builds, ...needed]
      model.stored = deployed.filter((it) => !isInTrash(it) || restored.includes(it))
      for (const each of deletions) each.builds = each.builds.filter(isInTrash)
    },
  }
  async function check() {
    for (const each of deployed) {
      const outcome = await get(`${stemOf(each.artifact, each.number)}.jar`)
      const stored = model.stored.includes(each) ? each.name : 'not-found'
      expect(outcome, each.name).toBe(model.blocked.has(each.name) ? 'blocked' : stored)
    }
    const inTrash = 2 * (deployed.length - model.stored.length)
    expect((await admin('trash', {})).total.files).toBe(inTrash)
  }
  for (let count = 0; count < FIRST_BUILDS; count++) {
    await steps.deploy('core')
    await steps.deploy('lib', count + 1)
  }
  return { steps, check }
}

/** Has each exemption once, so that no seed misses any. */
const EACH_EXEMPTION = [
  ['cleanUp', 1, 'scheduled'],
  ['release', 'lib', 1],
  ['run', 'core', 2],
  ['block', 'lib', 4],
  ['cleanUp', 1, 'manual', ['lib']],
  ['restore'],
  ['cleanUp', 1, 'manual', ['core']],
  ['cleanUp', 1, 'manual'],
  ['restore'],
]

const BLOCK_BEFORE_DEPLOY = [['block', 'lib', 5], ['deploy', 'lib'], ['restore'], ['deploy', 'lib']]

test('a manual cleanup moves exactly the surplus builds that nothing needs to the trash', async () => {
  const property = fc.property(fc.array(anyStep, { minLength: 8 }), async (sequence) => {
    const { steps, check } = await openWorld()
    for (const [name, ...values] of sequence) {
      await steps[name](...values)
      await check()
    }
  })
  const examples = [[EACH_EXEMPTION], [BLOCK_BEFORE_DEPLOY]]
  await fc.assert(property, { numRuns: rounds(7, 50), examples, endOnFailure: true })
})

test.each(['r', 'staging'])(
  'keeps the dependencies of an old build in %s that a release names',
  async (repository) => {
    const { put, deployProjects, runCleanup } = await openLifecycle()
    await deployProjects({ 'g:core:1': {}, 'g:core:2': {}, 'g:core:3': {} })
    for (const [number, needs] of [
      [1, 'g:core:1'],
      [2, 'g:core:3'],
    ]) {
      const pom = pomOf('g:lib:1.0-SNAPSHOT', { dependencies: [needs] })
      await put(`${stemOf('lib', number)}.pom`, pom, repository)
    }
    await deployProjects({ 'g:app:1': { dependencies: [nameOf('lib', 1)] } })
    const report = unwrap(await runCleanup({ keepVersions: 1 }, { isScheduled: true }))
    expect(report).toMatchObject({ listed: [{ artifact: 'g:core:2' }], warnings: [] })
  },
)

test("keeps a build that Gradle's module metadata names, with or without the cache", async () => {
  const { put, deployProjects, runCleanup } = await openLifecycle()
  for (const number of [1, 2])
    await put(`${stemOf('lib', number)}.pom`, pomOf('g:lib:1.0-SNAPSHOT', { packaging: 'pom' }))
  await deployProjects({ 'g:lib:2.0-SNAPSHOT': {}, 'g:app:1': {} })
  const requires = nameOf('lib', 1).split(':')[2]
  const dependencies = [{ group: 'g', module: 'lib', version: { requires } }]
  await put('g/app/1/app-1.module', JSON.stringify({ variants: [{ dependencies }] }))
  for (const run of ['first run', 'second run']) {
    const rules = { keepVersions: 1, snapshotBuildsMax: 1 }
    const { needed } = unwrap(await runCleanup(rules, { isDryRun: true }))
    expect(
      needed.map(({ artifact }) => artifact),
      run,
    ).toEqual(['g:lib:1.0-SNAPSHOT', nameOf('lib', 1)])
  }
})

test('a build with an impossible name does not stop a cleanup', async () => {
  const { deployProjects, cleanUp } = await openLifecycle()
  const dependencies = [nameOf('x'.repeat(5_000), 1), nameOf('..', 1)]
  await deployProjects({ 'g:core:1': {}, 'g:core:2': { dependencies } })
  expect(await cleanUp({ keepVersions: 1 })).toEqual(['1'])
})

test('a version without a POM stays listed, and an unfinished deploy keeps its files', async () => {
  const { put, get, runCleanup, versions, pass } = await openLifecycle()
  const name = async (path, inner) =>
    put(`g/${path}/maven-metadata.xml`, `<metadata><versioning>${inner}</versioning></metadata>`)
  for (const number of [1, 2, 3, 4]) {
    pass(1)
    await put(`${stemOf('lib', number)}.zip`, `${number}`)
    if (number === 2) continue
    const build = `<timestamp>20230101.0000${10 + number}</timestamp><buildNumber>${number}</buildNumber>`
    await name('lib/1.0-SNAPSHOT', `<snapshot>${build}</snapshot>`)
    await name('lib', '<versions><version>1.0-SNAPSHOT</version></versions>')
  }
  expect(unwrap(await runCleanup({ snapshotBuildsMax: 1 })).surplus.builds).toBe(2)
  expect(await get(`${stemOf('lib', 2)}.zip`)).toBe('2')
  expect(await versions('g:lib')).toEqual(['1.0-SNAPSHOT'])
})

test('an application that runs an unknown build of a version keeps all its builds', async () => {
  const { put, runCleanup } = await openLifecycle()
  for (const number of [1, 2])
    await put(`${stemOf('lib', number)}.pom`, '<project><packaging>pom</packaging></project>')
  const report = unwrap(
    await runCleanup({ snapshotBuildsMax: 1 }, { inUse: ['g:lib:1.0-SNAPSHOT'] }),
  )
  expect(report).toMatchObject({
    surplus: { builds: 0 },
    needed: [{ artifact: 'g:lib:1.0-SNAPSHOT' }],
  })
})
