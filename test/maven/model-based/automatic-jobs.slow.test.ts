/**
 * After any automatic job, each kept version still resolves. The model only remembers what each POM
 * names. It does not predict what a job removes.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { rounds } from '../../support/fixture/seed.ts'
import { buildLimitOf } from '../build-limit-fixture.ts'
import { pomOf, profilesOf } from '../dependencies/poms.ts'
import { DAY_MINUTES, openLifecycle, unwrap } from '../lifecycle-fixture.ts'

/** An artifact names only those before it. */
const ARTIFACTS = ['base', 'core', 'shop']

function pluginOf(name) {
  const [, artifactId, version] = name.split(':')
  const plugin = `<groupId>g</groupId><artifactId>${artifactId}</artifactId><version>${version}</version>`
  return `<build><plugins><plugin>${plugin}</plugin></plugins></build>`
}

const WAYS_TO_NAME = {
  dependency: (name) => ({ dependencies: [name] }),
  parent: (name) => ({ parent: name }),
  BOM: (name) => ({ imports: [name] }),
  managed: (name) => ({ managed: [name] }),
  plugin: (name) => ({ xml: pluginOf(name) }),
  profile: (name) => ({ xml: profilesOf(['<jdk>8</jdk>', { dependencies: [name] }]) }),
  range: (name) => ({ dependencies: [name.replace(/[^:]+$/, '[$&]')] }),
  'control character': (name) => ({ dependencies: [name], xml: '<name>\u001b</name>' }),
  'malformed POM': (name) => ({ dependencies: [name], xml: '<name>R & D</name>' }),
}

const anyDeploy = fc.tuple(
  fc.constant('deploy'),
  fc.constantFrom(...ARTIFACTS),
  fc.constantFrom('release', 'release elsewhere', '1', '1', '1', '2'),
  fc.constantFrom(...Object.keys(WAYS_TO_NAME)),
  fc.nat(),
)
const anyJob = fc.tuple(fc.constantFrom('limit', 'limit', 'limit', 'rules', 'expiry', 'restart'))
const anyStep = fc.oneof({ weight: 3, arbitrary: anyDeploy }, anyJob)

type Deployed = { artifact: string; repository: string; path: string; needs?: string }

async function openWorld() {
  const core = await openLifecycle({ snapshotBuildsMax: 1 })
  const { put, get, pass, store, trash, runCleanup } = core
  /** What each `g:a:v` leads to. A SNAPSHOT's base version leads to its newest build. */
  const deployed = new Map<string, Deployed>()
  const versions = new Set<string>()
  const node = buildLimitOf(core)
  let count = 0
  let limitedMs = 0

  /** Returns the first name on the path from `name` that cannot be downloaded. */
  async function findGap(name) {
    const { repository, path, needs } = deployed.get(name)
    for (const ending of ['.pom', '.jar']) {
      if ((await get(path + ending, repository)) === 'not-found') return name
    }
    return needs && findGap(needs)
  }

  const steps = {
    async deploy(artifact, kind, way, choice) {
      const usable = []
      for (const [name, each] of deployed) {
        const isEarlier = ARTIFACTS.indexOf(each.artifact) < ARTIFACTS.indexOf(artifact)
        if (isEarlier && !(await findGap(name))) usable.push(name)
      }
      const needs = usable.at(choice % usable.length)
      const number = ++count
      const isRelease = kind.startsWith('release')
      const version = isRelease ? `${number}` : `${kind}-SNAPSHOT`
      const own = isRelease ? version : `${kind}-20230101.${100_000 + 100 * number}-${number}`
      const repository = kind === 'release elsewhere' ? 'staging' : 'r'
      const path = `g/${artifact}/${version}/${artifact}-${own}`
      const pom = pomOf(`g:${artifact}:${version}`, needs ? WAYS_TO_NAME[way](needs) : {})
      expect(await put(`${path}.jar`, own, repository)).toBe('created')
      expect(await put(`${path}.pom`, pom, repository)).toBe('created')
      for (const each of [own, version]) {
        deployed.set(`g:${artifact}:${each}`, { artifact, repository, path, needs })
      }
      versions.add(`g:${artifact}:${version}`)
    },
    async limit() {
      pass(61)
      const sinceMs = limitedMs
      limitedMs = store.nowMs()
      return (await node.run({}, sinceMs)).surplus.builds
    },
    async rules() {
      pass(61)
      return unwrap(await runCleanup({ keepVersions: 1 }, { isScheduled: true })).versions
    },
    async expiry() {
      pass(15 * DAY_MINUTES)
      const ignore = () => false
      unwrap(await trash.purgeExpired(store.nowMs(), ignore, ignore))
    },
    restart: () => node.restart(),
  }

  async function check() {
    for (const name of versions) {
      const gap = await findGap(name)
      // A version that has gone itself is not kept.
      if (gap !== name) expect(gap, `needed by ${name}`).toBeUndefined()
    }
  }
  return { steps, check }
}

/** Names the oldest build or release, after a first run that the later runs continue from. */
function namingTheOldest(way, kind) {
  const base = ['deploy', 'base', kind, way, 0]
  const other = ['deploy', 'core', '2', 'dependency', 1]
  const user = ['deploy', 'shop', 'release elsewhere', way, 0]
  return [base, other, other, ['limit'], base, user, base, base, ['limit'], ['rules'], ['expiry']]
}

/** The needs of an old build count, although only a guess keeps that build. */
const OLD_BUILD_OF_A_GUESS = [
  ['deploy', 'base', 'release', 'dependency', 0],
  ['deploy', 'core', '1', 'dependency', 0],
  ['deploy', 'shop', 'release', 'malformed POM', 1],
  ['deploy', 'base', 'release', 'dependency', 0],
  ['deploy', 'core', '1', 'dependency', 1],
  ['rules'],
]

test('each kept version still resolves after any automatic job', async () => {
  let removed = 0
  const property = fc.property(fc.array(anyStep, { minLength: 30 }), async (sequence) => {
    const { steps, check } = await openWorld()
    for (const [name, ...values] of sequence) {
      removed += (await steps[name](...values)) ?? 0
      if (name !== 'deploy') await check()
    }
  })
  const examples = Object.keys(WAYS_TO_NAME).flatMap((way) =>
    ['1', 'release'].map((kind) => [namingTheOldest(way, kind)]),
  )
  examples.push([OLD_BUILD_OF_A_GUESS])
  const numRuns = examples.length + rounds(5, 100)
  await fc.assert(property, { numRuns, examples, endOnFailure: true })
  expect(removed).toBeGreaterThan(examples.length)
})
