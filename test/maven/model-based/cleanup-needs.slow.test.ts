/**
 * Cleanup must select the versions that a model of the current POMs selects, whatever earlier runs
 * have cached. No indexer runs here, so files change as they do under an older release: nothing
 * updates or invalidates the cache.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SEARCH_SPACE } from '../../../src/base/stored-names.ts'
import { BUCKETS } from '../../../src/maven/search/index-store.ts'
import { pomOf, profilesOf } from '../dependencies/poms.ts'
import { openLifecycle, pathsOf, unwrap } from '../lifecycle-fixture.ts'

const OLD = ['1', '2', '3']
const LIBRARIES = ['direct', 'inherited', 'managed', 'profiled', 'gradle']
const RULES = { keepVersions: 1, cleanupInclude: ['g.libs', 'late.libs'] }

/**
 * Each POM decides the version of one library. Parents and BOMs only define properties or manage
 * versions, and the report's reasons show that the application is what keeps the library.
 */
const PROJECTS = {
  'g.a:app:1': (version) => ({
    parent: 'g.p:parent:1',
    imports: ['g.p:bom:1'],
    managed: [`late.libs:lib:${version}`],
    dependencies: [`g.libs:direct:${version}`, `g.libs:inherited:\${v}`, 'g.libs:managed'],
    xml: profilesOf(['<jdk>8</jdk>', { imports: ['g.p:old-bom:1'] }]),
  }),
  'g.p:root:1-SNAPSHOT': (v) => ({ packaging: 'pom', properties: { v } }),
  'g.p:bom:1': (version) => ({ packaging: 'pom', managed: [`g.libs:managed:${version}`] }),
  'g.p:old-bom:1': (version) => ({ packaging: 'pom', managed: [`g.libs:profiled:${version}`] }),
}
const [APP, ROOT, BOM, OLD_BOM] = Object.keys(PROJECTS)
const MODULE = `${pathsOf(APP).stem}.module`

const anyVersion = fc.constantFrom(...OLD)
const anyVersionOrNone = fc.constantFrom(...OLD, undefined)
const anyStep = fc.oneof(
  fc.tuple(fc.constant('setPom'), fc.constant(APP), fc.constant('r'), anyVersion),
  {
    weight: 4,
    arbitrary: fc.tuple(
      fc.constant('setPom'),
      fc.constantFrom(ROOT, BOM, OLD_BOM),
      fc.constantFrom('r', 'r', 'staging'),
      anyVersionOrNone,
    ),
  },
  fc.tuple(fc.constant('setModule'), anyVersionOrNone),
  fc.tuple(fc.constantFrom('hostOrganisation', 'loseCache', 'damageCache')),
  fc.tuple(fc.constant('rollBackCache'), fc.nat()),
)

/** Returns the old library versions that the application needs. */
function neededIn({ poms, module, isLateHosted }) {
  const resolved = (name) => poms.get(`r ${name}`) ?? poms.get(`staging ${name}`)
  const versions = {
    'g.libs:direct': resolved(APP),
    'g.libs:inherited': resolved(ROOT) ?? OLD,
    'g.libs:managed': resolved(BOM) ?? OLD,
    'g.libs:profiled': resolved(OLD_BOM) ?? [],
    'g.libs:gradle': module ?? [],
    'late.libs:lib': isLateHosted ? resolved(APP) : [],
  }
  return Object.entries(versions).flatMap(([name, all]) => [all].flat().map((v) => `${name}:${v}`))
}

async function openWorld() {
  const opened = await openLifecycle()
  const { store, map, put, admin, deployProjects, runCleanup } = opened
  const space = map.space(SEARCH_SPACE)
  const model = { poms: new Map(), module: undefined, isLateHosted: false }
  const history = []
  const versionsOf = (name) => Object.fromEntries([...OLD, '4'].map((v) => [`${name}:${v}`, {}]))
  const readCache = async () => {
    const pages = await Promise.all(BUCKETS.map((bucket) => space.scan(bucket, 'cleanup:')))
    return pages.flatMap((page, at) => unwrap(page).entries.map((it) => [BUCKETS[at], it]))
  }
  const writeCache = async (entries, change) => {
    for (const [bucket, { sortKey, value }] of entries)
      unwrap(await store.write(space, bucket, [{ kind: 'put', sortKey, value, ...change }]))
  }
  const steps = {
    async setPom(name, repository, version) {
      // A SNAPSHOT is replaced by its next build.
      if (name !== ROOT || version === undefined)
        await admin('delete', { target: name, repository, force: true })
      if (name === APP && model.module) await steps.setModule(model.module)
      const pom = version && pomOf(name, PROJECTS[name](version))
      if (pom) expect(await put(`${pathsOf(name).stem}.pom`, pom, repository)).not.toBe('exists')
      model.poms.set(`${repository} ${name}`, version)
    },
    async setModule(requires) {
      await opened.remove(MODULE)
      const dependencies = [{ group: 'g.libs', module: 'gradle', version: { requires } }]
      const module = JSON.stringify({ variants: [{ dependencies }] })
      if (requires) expect(await put(MODULE, module)).toBe('created')
      model.module = requires
    },
    async hostOrganisation() {
      await deployProjects(versionsOf('late.libs:lib'))
      model.isLateHosted = true
    },
    loseCache: async () => writeCache(await readCache(), { kind: 'delete' }),
    damageCache: async () => writeCache(await readCache(), { value: Buffer.from('{"rows":[]}') }),
    rollBackCache: (at) => writeCache(history[at % history.length]),
  }
  async function check() {
    const { needed } = unwrap(await runCleanup(RULES, { isDryRun: true }))
    const ofApp = needed.filter(({ reason }) => reason.includes(APP))
    expect(ofApp.map(({ artifact }) => artifact).sort()).toEqual(neededIn(model).sort())
    history.push(await readCache())
    expect(history.at(-1)).not.toEqual([])
  }
  for (const name of LIBRARIES) await deployProjects(versionsOf(`g.libs:${name}`))
  await deployProjects({ 'g.p:parent:1': { packaging: 'pom', parent: ROOT } })
  for (const name of Object.keys(PROJECTS)) await steps.setPom(name, 'r', '1')
  await check()
  return { steps, check }
}

/** Changes each kind of input once, so that no seed misses any. */
const EACH_INPUT = [
  ['setPom', ROOT, 'r', '2'],
  ['setPom', APP, 'r', '2'],
  ['setPom', BOM, 'staging', '2'],
  ['setPom', BOM, 'r', undefined],
  ['setPom', BOM, 'r', '3'],
  ['setPom', OLD_BOM, 'r', undefined],
  ['setPom', OLD_BOM, 'r', '2'],
  ['setModule', '2'],
  ['setModule', '3'],
  ['hostOrganisation'],
  ['rollBackCache', 0],
  ['damageCache'],
  ['loseCache'],
  ['setPom', ROOT, 'r', undefined],
]

test('keeps what the current POMs need, whether the cache is current, stale or missing', async () => {
  const property = fc.property(fc.array(anyStep, { minLength: 10 }), async (sequence) => {
    const { steps, check } = await openWorld()
    for (const [name, ...values] of sequence) {
      await steps[name](...values)
      await check()
    }
  })
  await fc.assert(property, { numRuns: 6, examples: [[EACH_INPUT]], endOnFailure: true })
})
