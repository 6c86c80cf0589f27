import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { endingOf } from '../../../src/maven/model/coordinates.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { newestTimeMs, summarizeVersion } from '../../../src/maven/model/metadata/metadata.ts'
import { isRecentBuild } from '../../../src/maven/model/metadata/recent-builds.ts'
import {
  literalUploads,
  nextSnapshotBuild,
  SnapshotBuilds,
} from '../../../src/maven/model/metadata/snapshot-builds.ts'
import { factOf } from '../../../src/maven/store/fact-entry.ts'
import { FilesView, RecentView } from '../../../src/maven/store/fact-views.ts'

const HOME = 'com/acme/app'
const VERSION = '1.0-SNAPSHOT'
const DIRECTORY = { groupId: 'com.acme', artifactId: 'app', baseVersion: VERSION }
const ENDINGS = ['.pom', '.jar', '-sources.jar', '-disk.img.gz', '-rare.zip']
const T0 = Date.UTC(2024, 0, 1)
const MINUTE = 60_000

const rarely = fc.nat(30).map((n) => n === 17)

const anyBuild = fc.record({
  endings: fc.subarray(ENDINGS.slice(0, 3), { minLength: 1 }),
  odd: fc.nat(20).map((n) => ENDINGS.slice(n + 3, n + 4)),
  clockMinutes: fc.nat(30).map((n) => [0, 500, -3, -40][n] ?? 0),
  number: fc.nat(1_000),
  isAssigned: fc.boolean(),
  isMarked: fc.boolean(),
  isParent: rarely,
  isDamaged: rarely,
  statesKind: fc.boolean(),
  /** Deletes or quarantines an earlier entry. */
  spoils: fc.tuple(rarely, fc.nat(), fc.boolean()),
})

function entriesOf(build, at: number, endingsLeftOut: readonly string[]) {
  const timeMs = T0 + at * MINUTE
  const stamp = new Date(timeMs + build.clockMinutes * MINUTE).toISOString()
  const version = `1.0-${stamp.replace(/[-:]|\..*/g, '').replace('T', '.')}-${build.number}`
  const endings = [...build.endings, ...build.odd].filter((it) => !endingsLeftOut.includes(it))
  const files = endings.map((ending, index) => {
    const sortKey = `${HOME}/${VERSION}/app-${version}${ending}`
    const isStated = build.statesKind && ending === '-disk.img.gz'
    const record = {
      timeMs: timeMs + index,
      sums: {},
      mismatched: build.isDamaged && index === 0 ? ['sha1'] : [],
      packaging: ending === '.pom' && build.isParent ? 'pom' : undefined,
      assigned: build.isAssigned || undefined,
      kind: isStated ? { classifier: 'disk', extension: 'img.gz' } : undefined,
    }
    return { sortKey, file: factOf(sortKey, record) }
  })
  const mark = { sortKey: `${HOME}/complete:${version}`, mark: { version, timeMs: timeMs + 9 } }
  return build.isMarked && !build.isAssigned ? [...files, mark] : files
}

/** Everything that readers and deploys derive from the facts of one version. */
function derived(facts, recentBuilds: readonly string[]) {
  const builds = new SnapshotBuilds(facts, DIRECTORY)
  const literals = ENDINGS.map((it) => parseLayout(`${HOME}/${VERSION}/app-${VERSION}${it}`))
  const marks = [...facts.marks, { version: VERSION, timeMs: T0 + 5 * MINUTE }]
  return {
    metadata: builds.metadata,
    summaries: [facts, { ...facts, marks }].map((it) => summarizeVersion(VERSION, it)),
    next: [nextSnapshotBuild(facts.files, T0), newestTimeMs(facts.files)],
    files: literals.map((layout) => ({
      ending: endingOf(layout.coordinates),
      newest: builds.newest(layout.coordinates)?.path,
      uploads: literalUploads(facts.files, layout).map(({ path }) => path),
      inherited: recentBuilds.map((build) => builds.inherited(build, layout.coordinates)?.path),
    })),
  }
}

test('a version without its old builds gives the same results as the whole version', async () => {
  let reduced = 0
  const history = fc.array(anyBuild, { minLength: 40, maxLength: 110, size: 'max' })
  const property = fc.property(history, fc.subarray(['.pom', '.jar']), (builds, leftOut) => {
    const whole = new FilesView(HOME, VERSION)
    const stored = new Map()
    let recent = new RecentView(HOME, VERSION)
    const apply = (change) => {
      whole.apply(change)
      stored.set(change.sortKey, change)
      if (recent.apply(change)) return
      recent = new RecentView(HOME, VERSION)
      const keys = [...stored.keys()].sort().filter((key) => stored.get(key).file)
      for (const entry of stored.values()) if (entry.mark) recent.apply(entry)
      for (const key of keys) expect(recent.apply(stored.get(key))).toBe(true)
    }
    for (const [at, build] of builds.entries()) {
      for (const entry of entriesOf(build, at, leftOut)) apply(entry)
      const [spoils, which, deletes] = build.spoils
      const { sortKey, file } = [...stored.values()].at(-1 - (which % stored.size)) ?? {}
      if (spoils && sortKey)
        apply({ sortKey, file: deletes || !file ? undefined : { ...file, quarantined: true } })
    }
    const names = [...new Set(whole.value.files.map(({ fileVersion }) => fileVersion))]
    const recentBuilds = names.filter((name) => isRecentBuild(recent.value, name)).slice(0, 4)
    expect(derived(recent.value, recentBuilds)).toEqual(derived(whole.value, recentBuilds))
    if (recent.value.files.length < whole.value.files.length) reduced++
  })
  await fc.assert(property, { numRuns: 40 })
  expect(reduced).toBeGreaterThan(5)
})
