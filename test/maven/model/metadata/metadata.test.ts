import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { FileFact } from '../../../../src/maven/model/file-fact.ts'
import {
  groupMetadata,
  listedVersions,
  type Metadata,
  mergeMetadata,
  artifactMetadata as ofSummaries,
  summarizeVersion,
} from '../../../../src/maven/model/metadata/metadata.ts'
import { APP, anyFacts, anyFactVersion, fact, release, T0 } from '../../fact-fixture.ts'
import { anyMetadata } from '../../fixture.ts'

function artifactMetadata(artifact, facts: readonly FileFact[], marks) {
  const byVersion = [...Map.groupBy(facts, ({ baseVersion }) => baseVersion)]
  const summaries = byVersion.map(([version, files]) => summarizeVersion(version, { files, marks }))
  return ofSummaries(artifact, summaries)
}

describe('listedVersions', () => {
  it.each<[string, FileFact[], string[]]>([
    ['a main file and its POM', release('1.0'), ['1.0']],
    ['a POM of packaging pom alone', [fact('1.0.pom', { packaging: 'pom' })], ['1.0']],
    ['a POM alone', [fact('1.0.pom', { packaging: 'jar' })], []],
    ['a POM that could not be read, alone', [fact('1.0.pom')], []],
    ['a POM of a packaging made of properties', [fact('1.0.pom', { packaging: '${p}' })], []],
    ['a main file alone', [fact('1.0.jar')], []],
    ['a main file of any extension', [fact('1.0.pom'), fact('1.0.tar.gz')], ['1.0']],
    ['a main file without extension', [fact('1.0.pom'), fact('1.0')], ['1.0']],
    ['a POM with a classified file', [fact('1.0.pom'), fact('1.0-sources.jar')], []],
    ['a classified POM', [fact('1.0-sources.pom', { packaging: 'pom' }), fact('1.0.jar')], []],
    ['a POM with a Gradle module', [fact('1.0.pom'), fact('1.0.module')], []],
    ['a POM with a signature', [fact('1.0.pom'), fact('1.0.jar.asc')], []],
    ['a POM with a bundle', [fact('1.0.pom'), fact('1.0.pom.sigstore.json')], []],
    ['a quarantined main file', [fact('1.0.pom'), fact('1.0.jar', { quarantined: true })], []],
    ['a quarantined POM', [fact('1.0.pom', { quarantined: true }), fact('1.0.jar')], []],
    ['files of different versions', [fact('1.0.pom'), fact('1.1.jar')], []],
    [
      'two builds of a snapshot',
      [fact('1-20240102.030405-1.pom'), fact('1-20240102.030406-2.jar')],
      ['1-SNAPSHOT'],
    ],
    ['literal snapshot files', [fact('1-SNAPSHOT.pom'), fact('1-SNAPSHOT.jar')], ['1-SNAPSHOT']],
  ])('decides on %s', (_, facts, versions) => {
    expect(listedVersions(facts, [])).toEqual(versions)
  })

  it('lists what a client has named when it has any file that readers see', () => {
    const marks = ['1.0', '1.1', '1.2'].map((version) => ({ version, timeMs: T0 }))
    const facts = [fact('1.0.pom'), fact('1.1.pom', { quarantined: true })]
    expect(listedVersions(facts, marks)).toEqual(['1.0'])
  })

  it('does not take what was named for what came later', () => {
    const marks = [{ version: '1.0', timeMs: T0 }]
    expect(listedVersions([fact('1.0.pom', { timeMs: T0 + 1 })], marks)).toEqual([])
    const facts = [fact('1.0.pom'), fact('1.0-x.jar', { timeMs: T0 + 1 })]
    expect(listedVersions(facts, marks)).toEqual(['1.0'])
  })

  it('sorts by version', () => {
    const facts = ['1.10', '1.9', '2-rc1', '2', '1.9.1-SNAPSHOT'].flatMap((version) =>
      release(version),
    )
    expect(listedVersions(facts, [])).toEqual(['1.9', '1.9.1-SNAPSHOT', '1.10', '2-rc1', '2'])
  })
})

describe('artifactMetadata', () => {
  it('names the highest versions and the newest time', () => {
    const facts = [...release('1.0', T0 + 60_000), ...release('1.1-SNAPSHOT'), ...release('0.9')]
    expect(artifactMetadata(APP, facts, [])).toEqual({
      groupId: 'g',
      artifactId: 'a',
      latest: '1.1-SNAPSHOT',
      release: '1.0',
      versions: ['0.9', '1.0', '1.1-SNAPSHOT'],
      lastUpdated: '20240102030505',
      snapshotVersions: [],
      plugins: [],
    })
  })

  it('has no release when all versions are snapshots', () => {
    expect(artifactMetadata(APP, release('1-SNAPSHOT'), [])).not.toHaveProperty('release')
  })

  it('takes its time from what is listed: files that readers see, and what clients named', () => {
    const late = T0 + 3_600_000
    const facts = [
      ...release('1.0'),
      fact('1.0-sources.jar', { timeMs: late, quarantined: true }),
      fact('2.0.jar', { timeMs: late }),
    ]
    const marks = [
      { version: '1.0', timeMs: T0 + 1_000 },
      { version: '3.0', timeMs: late },
    ]
    const sound = facts.filter(({ quarantined }) => !quarantined)
    expect(artifactMetadata(APP, sound, [])).toMatchObject({ lastUpdated: '20240102030405' })
    expect(artifactMetadata(APP, facts, marks)).toMatchObject({ lastUpdated: '20240102030406' })
  })

  it('lists a release with a quarantined file only once a client has named it', () => {
    const facts = [...release('1.0'), fact('1.0-sources.jar', { quarantined: true })]
    expect(listedVersions(facts, [])).toEqual([])
    expect(listedVersions(facts, [{ version: '1.0', timeMs: T0 }])).toEqual(['1.0'])
  })

  it('is undefined when no version is listed', () => {
    expect(artifactMetadata(APP, [], [])).toBeUndefined()
    expect(artifactMetadata(APP, [fact('1.0.pom')], [])).toBeUndefined()
  })

  it('does not depend on the order of the records', async () => {
    const anyMarks = fc.array(fc.record({ version: anyFactVersion, timeMs: fc.constant(T0) }))
    await fc.assert(
      fc.property(anyFacts, anyMarks, (facts, marks) => {
        expect(artifactMetadata(APP, facts.toReversed(), marks.toReversed())).toEqual(
          artifactMetadata(APP, facts, marks),
        )
      }),
    )
  })
})

describe('groupMetadata', () => {
  it('lists each prefix once', () => {
    const one = { prefix: 'one', artifactId: 'one-maven-plugin', name: 'One' }
    const two = { prefix: 'two', artifactId: 'a-two-plugin' }
    const nameless = { prefix: 'one', artifactId: 'one-maven-plugin' }
    const other = { prefix: 'one', artifactId: 'maven-one-plugin' }
    expect(groupMetadata([one, two, one, nameless, other])).toEqual({
      versions: [],
      snapshotVersions: [],
      plugins: [two, one],
    })
  })

  it('is undefined without plugins', () => {
    expect(groupMetadata([])).toBeUndefined()
  })
})

describe('mergeMetadata', () => {
  const nothing: Metadata = { versions: [], snapshotVersions: [], plugins: [] }
  const merge = (...members: (Metadata | undefined)[]) =>
    mergeMetadata(members.filter((member) => member !== undefined))

  it('has every version, and the highest as release and latest', () => {
    expect(
      merge(
        artifactMetadata(APP, [...release('1.0'), ...release('3-SNAPSHOT')], []),
        artifactMetadata(APP, [...release('1.0'), ...release('2.0', T0 + 1_000)], []),
      ),
    ).toEqual({
      ...nothing,
      groupId: 'g',
      artifactId: 'a',
      latest: '3-SNAPSHOT',
      release: '2.0',
      versions: ['1.0', '2.0', '3-SNAPSHOT'],
      lastUpdated: '20240102030406',
    })
  })

  it('believes a release that no version list has', () => {
    expect(
      merge({ ...nothing, release: '5' }, { ...nothing, versions: ['4'], latest: '4' }),
    ).toMatchObject({ latest: '5', release: '5', versions: ['4'] })
  })

  it('joins a directory as a group and as an artifact', () => {
    const plugins = [{ prefix: 'p', artifactId: 'p-maven-plugin' }]
    expect(merge(groupMetadata(plugins), artifactMetadata(APP, release('1'), []))).toMatchObject({
      artifactId: 'a',
      versions: ['1'],
      plugins,
    })
  })

  it('is undefined without members', () => {
    expect(mergeMetadata([])).toBeUndefined()
  })

  it('is commutative and associative, and the same for members given twice', async () => {
    await fc.assert(
      fc.property(anyMetadata, anyMetadata, anyMetadata, (a, b, c) => {
        const all = merge(a, b, c)
        expect(merge(c, a, b)).toEqual(all)
        expect(merge(merge(a, b), c)).toEqual(all)
        expect(merge(a, merge(b, c))).toEqual(all)
        expect(merge(a, b, c, a, b, c)).toEqual(all)
        expect(merge(all)).toEqual(all)
      }),
      { numRuns: 500 },
    )
  })

  it('changes nothing in what is derived from records', async () => {
    await fc.assert(
      fc.property(anyFacts, (facts) => {
        const metadata = artifactMetadata(APP, facts, [])
        expect(merge(metadata, metadata)).toEqual(metadata)
      }),
    )
  })
})
