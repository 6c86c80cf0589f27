import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { FileFact, VersionMark } from '../../../src/maven/model/file-fact.ts'
import {
  nextSnapshotBuild,
  SnapshotBuilds,
  timestampedVersion,
} from '../../../src/maven/model/metadata/snapshot-builds.ts'
import { baseVersionOf } from '../../../src/maven/model/version.ts'
import { APP, anyFacts, fact, T0 } from '../fact-fixture.ts'

const CAME_MS = T0 + 30 * 86_400_000

/** A file that came long after its build began, as all do that were in another repository before. */
function came(rest: string, more: Partial<FileFact> = {}): FileFact {
  return fact(rest, { timeMs: CAME_MS, ...more })
}

function buildsOf(
  files: readonly FileFact[],
  marks: readonly VersionMark[] = [],
  baseVersion = '1-SNAPSHOT',
): SnapshotBuilds {
  return new SnapshotBuilds({ files, marks }, { ...APP, baseVersion })
}

const jar = { extension: 'jar' }
const pom = { extension: 'pom' }

describe('the metadata of a SNAPSHOT', () => {
  const first = ['jar', 'pom', 'sources'].map((rest) =>
    came(rest === 'sources' ? '1-20240102.030405-1-sources.jar' : `1-20240102.030405-1.${rest}`),
  )

  it('names the newest build, and for each file the newest that has it', () => {
    const facts = [
      ...first,
      came('1-20240103.000000-2.pom'),
      came('1-20240103.000000-2.jar'),
      came('1-20240103.000000-2.jar.asc', { timeMs: CAME_MS + 1_000 }),
      came('2-20240104.000000-3.jar'),
      came('1-SNAPSHOT.war', { timeMs: CAME_MS + 9_000 }),
      came('1-20240105.000000-4.jar', { quarantined: true, timeMs: CAME_MS + 9_000 }),
    ]
    const second = { value: '1-20240103.000000-2', updated: '20240103000000' }
    expect(buildsOf(facts).metadata).toEqual({
      groupId: 'g',
      artifactId: 'a',
      version: '1-SNAPSHOT',
      versions: [],
      snapshot: { timestamp: '20240103.000000', buildNumber: 2 },
      snapshotVersions: [
        { extension: 'jar', ...second },
        { extension: 'jar.asc', ...second },
        { extension: 'pom', ...second },
        {
          classifier: 'sources',
          extension: 'jar',
          value: '1-20240102.030405-1',
          updated: '20240102030405',
        },
      ],
      lastUpdated: '20240201030406',
      plugins: [],
    })
  })

  it('keeps to the build before until the next has its POM and a main file', () => {
    const jar = came('1-20240103.000000-2.jar')
    const pom = came('1-20240103.000000-2.pom')
    for (const half of [[jar], [pom], [pom, came('1-20240103.000000-2-sources.jar')]]) {
      const metadata = buildsOf([...first, ...half]).metadata
      expect(metadata?.snapshot?.buildNumber).toBe(1)
      expect(new Set(metadata?.snapshotVersions.map(({ value }) => value)).size).toBe(1)
    }
    const whole = buildsOf([...first, jar, pom]).metadata
    expect(whole?.snapshot?.buildNumber).toBe(2)
  })

  it('names a build without POM once a client has', () => {
    const facts = [...first, came('1-20240103.000000-2-sources.jar')]
    const marks = [{ version: '1-20240103.000000-2', timeMs: CAME_MS }]
    expect(buildsOf(facts).metadata?.snapshot?.buildNumber).toBe(1)
    expect(buildsOf(facts, marks).metadata?.snapshot?.buildNumber).toBe(2)
  })

  it('names the build of a file that came under its literal name once there is a POM', () => {
    const literal = (rest: string) => came(rest, { assigned: true })
    const [one, two] = [literal('1-20240103.000000-2.jar'), literal('1-20240103.000000-3.pom')]
    expect(buildsOf([...first, one]).metadata?.snapshot?.buildNumber).toBe(2)
    const byThemselves = buildsOf([one, two, literal('1-20240103.000000-4-sources.jar')])
    expect(byThemselves.metadata?.snapshot?.buildNumber).toBe(4)
    expect(buildsOf([one]).metadata?.snapshot?.buildNumber).toBe(2)
    const numbers = byThemselves.metadata?.snapshotVersions.map(({ value }) => value.slice(-1))
    expect(numbers).toEqual(['2', '3', '4'])
  })

  it('takes a build of a clock that is ahead for as old as its first file', () => {
    const ahead = fact('1-20240102.040000-1.jar')
    const next = fact('1-20240102.030500-2.jar', { timeMs: T0 + 60_000 })
    const metadata = buildsOf([next, ahead]).metadata
    expect(metadata?.snapshot?.buildNumber).toBe(2)
    expect(metadata?.snapshotVersions).toMatchObject([{ value: '1-20240102.030500-2' }])
  })

  it.each([
    ['an earlier timestamp with a higher number', '20240102.030405-9', '20240102.030406-1'],
    ['a lower number of the same second', '20240102.030405-9', '20240102.030405-10'],
  ])('prefers a build to one of %s', (_, older, newer) => {
    const { metadata } = buildsOf([came(`1-${newer}.jar`), came(`1-${older}.jar`)])
    expect(metadata?.snapshotVersions).toMatchObject([{ value: `1-${newer}` }])
    expect(metadata?.snapshot?.buildNumber).toBe(Number(newer.slice(16)))
  })

  it('is undefined without timestamped files', () => {
    expect(buildsOf([fact('1-SNAPSHOT.jar'), fact('1.jar')]).metadata).toBeUndefined()
  })

  it('does not depend on the order of the records', async () => {
    await fc.assert(
      fc.property(anyFacts, (facts) => {
        for (const { baseVersion } of facts) {
          expect(buildsOf(facts.toReversed(), [], baseVersion).metadata).toEqual(
            buildsOf(facts, [], baseVersion).metadata,
          )
        }
      }),
    )
  })
})

describe('a literal SNAPSHOT name', () => {
  const first = came('1-20240102.030405-1.jar')
  const second = came('1-20240103.000000-2.jar', { timeMs: CAME_MS - 1_000 })
  const sources = came('1-20240104.000000-3-sources.jar')
  const literal = came('1-SNAPSHOT.jar')

  it('stands for the file of the newest build that has it', () => {
    expect(buildsOf([second, sources, first]).newest(jar)).toBe(second)
    expect(buildsOf([first, sources]).newest({ ...jar, classifier: 'sources' })).toBe(sources)
  })

  it('stands for a file stored under it when its record is newer', () => {
    expect(buildsOf([literal]).newest(jar)).toBe(literal)
    expect(buildsOf([first, second, literal]).newest(jar)).toBe(literal)
    expect(buildsOf([literal, first]).newest(jar)).toBe(first)
    expect(buildsOf([first, { ...literal, timeMs: CAME_MS - 1 }]).newest(jar)).toBe(first)
  })

  it('stands for no other file and for none in quarantine', () => {
    const facts = [fact('1-20240102.030405-1.pom'), fact('2-20240102.030405-1.jar'), fact('1.jar')]
    expect(buildsOf(facts).newest(jar)).toBeUndefined()
    expect(buildsOf([first, { ...second, quarantined: true }]).newest(jar)).toBe(first)
  })

  it('stands for the file that the metadata name', async () => {
    await fc.assert(
      fc.property(anyFacts, (facts) => {
        const timestamped = facts.filter(({ snapshot }) => snapshot?.kind === 'timestamped')
        for (const { baseVersion } of timestamped) {
          const builds = buildsOf(timestamped, [], baseVersion)
          for (const { value, ...file } of builds.metadata?.snapshotVersions ?? []) {
            expect(builds.newest(file)?.fileVersion).toBe(value)
          }
        }
      }),
    )
  })
})

describe('a build of the server', () => {
  const whole = [came('1-20240102.030405-1.jar'), came('1-20240102.030405-1.pom')]
  const [firstJar, firstPom] = whole
  const ofServer = came('1-20240103.000000-2.jar', { assigned: true })
  const later = came('1-20240104.000000-3.pom', { assigned: true })

  it('has all other files from the builds before it', () => {
    const builds = buildsOf([...whole, ofServer, later])
    expect(builds.inherited('1-20240103.000000-2', jar)).toBe(ofServer)
    expect(builds.inherited('1-20240103.000000-2', pom)).toBe(firstPom)
    expect(builds.inherited('1-20240104.000000-3', jar)).toBe(ofServer)
    expect(builds.inherited('1-20240104.000000-3', { extension: 'war' })).toBeUndefined()
  })

  it('has nothing from a build that is under way or in quarantine', () => {
    const half = came('1-20240102.040000-2.jar')
    const damaged = came('1-20240102.050000-3.jar', { quarantined: true })
    const builds = buildsOf([...whole, half, damaged, later])
    expect(builds.inherited('1-20240104.000000-3', jar)).toBe(firstJar)
  })
})

describe('a build of a client', () => {
  const [FIRST, SECOND, THIRD] = [
    '1-20240102.030405-1',
    '1-20240103.000000-2',
    '1-20240104.000000-3',
  ]
  const whole = ['.jar', '.pom', '.jar.asc', '.pom.asc'].map((ending) => came(FIRST + ending))
  const marks = [SECOND, THIRD].map((version) => ({ version, timeMs: CAME_MS }))
  const signature = { extension: 'jar.asc' }

  it.each([
    ['-linux.jar', [FIRST, FIRST, FIRST, FIRST]],
    ['-linux.jar .pom', [FIRST, SECOND, FIRST, undefined]],
    ['.jar', [SECOND, FIRST, undefined, FIRST]],
    ['.jar .pom', [SECOND, SECOND, undefined, undefined]],
  ])('with %s inherits what it lacks, but no signature of another file', (endings, expected) => {
    const own = endings.split(' ').map((ending) => came(SECOND + ending))
    const builds = buildsOf([...whole, ...own], marks)
    expect(whole.map((file) => builds.resolve(SECOND, file)?.fileVersion)).toEqual(expected)
  })

  it('inherits classifiers even if it is complete, and passes on no older signature', () => {
    const sources = came(`${FIRST}-sources.jar`)
    const later = [came(`${SECOND}.jar`), came(`${SECOND}.pom`), came(`${THIRD}-linux.jar`)]
    const builds = buildsOf([...whole, sources, ...later], marks)
    expect(builds.resolve(SECOND, sources)).toBe(sources)
    expect(builds.resolve(SECOND, later[2])).toBeUndefined()
    expect(builds.resolve(THIRD, jar)).toBe(later[0])
    expect(builds.resolve(THIRD, signature)).toBeUndefined()
  })

  it.each([
    ['-linux.jar', FIRST],
    ['.jar .pom', undefined],
  ])("with %s inherits Gradle's module file only together with the POM", (endings, expected) => {
    const described = [came(`${FIRST}.module`), came(`${FIRST}.module.asc`)]
    const own = endings.split(' ').map((ending) => came(SECOND + ending))
    const builds = buildsOf([...whole, ...described, ...own], marks)
    for (const file of described) expect(builds.resolve(SECOND, file)?.fileVersion).toBe(expected)
  })

  it('has, if it is the newest, each jar and POM that the metadata lists', async () => {
    await fc.assert(
      fc.property(anyFacts, (facts) => {
        const builds = buildsOf(facts.filter(({ quarantined }) => !quarantined))
        const { newest, finished } = builds.order
        if (newest === undefined || newest !== finished.at(-1)) return
        for (const listed of builds.metadata.snapshotVersions) {
          if (!['jar', 'pom'].includes(listed.extension)) continue
          expect(builds.resolve(newest.version, listed)?.fileVersion).toBe(listed.value)
        }
      }),
    )
  })

  it('inherits no substitute for its own quarantined file', () => {
    const own = [came(`${SECOND}.pom`), came(`${SECOND}.jar`, { quarantined: true })]
    expect(buildsOf([...whole, ...own], marks).resolve(SECOND, jar)).toBeUndefined()
  })

  it('inherits nothing until it is finished', () => {
    const builds = buildsOf([...whole, came('1-20240103.000000-2.jar')])
    expect(builds.inherited('1-20240103.000000-2', pom)).toBeUndefined()
    expect(builds.inherited('1-20240103.000000-9', pom)).toBeUndefined()
  })
})

describe('nextSnapshotBuild', () => {
  const ofServer = fact('1-20240102.030405-4.jar', { assigned: true })
  /** After all that `anyFacts` has. */
  const LATER_MS = T0 + 10_000

  it('begins with 1 at the time given', () => {
    const first = { timestamp: '20240102.030405', buildNumber: 1 }
    expect(nextSnapshotBuild([], T0)).toEqual(first)
    expect(nextSnapshotBuild([fact('1-SNAPSHOT.jar')], T0)).toEqual(first)
  })

  it('is newer than every build, though their clocks were ahead or their numbers higher', () => {
    expect(nextSnapshotBuild([ofServer], T0 + 5_000)).toEqual({
      timestamp: '20240102.030410',
      buildNumber: 5,
    })
    const ahead = fact('1-20991231.235959-2.jar')
    expect(nextSnapshotBuild([ofServer, ahead], T0)).toEqual({
      timestamp: '20991231.235959',
      buildNumber: 5,
    })
  })

  it('makes what is uploaded literally the file that its literal name stands for', async () => {
    await fc.assert(
      fc.property(anyFacts, fc.constantFrom(jar, pom), (facts, file) => {
        const before = facts.filter(
          ({ snapshot, baseVersion }) =>
            snapshot?.kind !== 'literal' && baseVersion === '1-SNAPSHOT',
        )
        const version = timestampedVersion('1-SNAPSHOT', nextSnapshotBuild(before, LATER_MS))
        const uploaded = fact(`${version}.${file.extension}`, { assigned: true, timeMs: LATER_MS })
        const builds = buildsOf([...before, uploaded])
        expect(builds.newest(file)).toBe(uploaded)
        expect(builds.inherited(version, file)).toBe(uploaded)
      }),
    )
  })
})

describe('timestampedVersion', () => {
  it('puts the build in the place of SNAPSHOT', () => {
    const build = { timestamp: '20240102.030405', buildNumber: 6 }
    expect(timestampedVersion('1.0-rc-SNAPSHOT', build)).toBe('1.0-rc-20240102.030405-6')
    expect(baseVersionOf(timestampedVersion('1.0-rc-SNAPSHOT', build))).toBe('1.0-rc-SNAPSHOT')
  })
})
