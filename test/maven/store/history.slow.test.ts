import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { text, utf8 } from '../../../src/base/bytes.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { computeSums } from '../../../src/maven/store/content.ts'
import { partitionKeyOf } from '../../../src/maven/store/partition-key.ts'
import { encodeRecord } from '../../../src/maven/store/record.ts'
import { buildLimitOf } from '../build-limit-fixture.ts'
import { openRepository } from '../fixture.ts'

const HOME = 'com/acme/app'
const OLD_BUILDS = 1_500
const FEW_ENTRIES = 30

let opened: Awaited<ReturnType<typeof openRepository>>
let scanned = 0
let builds = 0

const stampOf = (build: number) =>
  new Date(Date.UTC(2023, 0, 1, build))
    .toISOString()
    .replace(/[-:]|\..*/g, '')
    .replace('T', '.')
const stemOf = (version: string, build: number) =>
  `${HOME}/${version}-SNAPSHOT/app-${version}-${stampOf(build)}-${build}`

beforeAll(async () => {
  opened = await openRepository('snapshot')
  const { store } = opened
  const sums = computeSums(utf8('x'))
  const value = encodeRecord({ sizeBytes: 1, timeMs: Date.UTC(2024, 0), sums, mismatched: [] })
  for (; builds < OLD_BUILDS; builds += 30) {
    const stems = Array.from({ length: 30 }, (_, at) => stemOf('1.0', builds + at))
    const paths = stems.flatMap((stem) => [`${stem}.pom`, `${stem}.jar`])
    const operations = paths.map((sortKey) => ({ kind: 'put', sortKey, value }))
    await store.write(store.artifacts, partitionKeyOf('r', HOME), operations)
  }
  const scan = store.artifacts.scan.bind(store.artifacts)
  store.artifacts.scan = async (...range) => {
    const page = await scan(...range)
    scanned += page.value.entries.length
    return page
  }
})
afterAll(() => opened.close())

async function entriesScannedBy(work: () => Promise<unknown>) {
  const before = scanned
  await work()
  return scanned - before
}

async function metadata(node, directory: string, repository = opened.repository) {
  const layout = parseLayout(`${directory}/maven-metadata.xml`)
  const read = await node.reader.metadata(repository, layout)
  return read.ok ? text(read.value.bytes) : '<metadata/>'
}

/** Deploys the next build as Maven does. */
async function deploy(version: string) {
  const stem = stemOf(version, ++builds)
  await opened.put(`${stem}.jar`, 'jar')
  await opened.put(`${stem}.pom`, '<project/>')
  for (const directory of [`${HOME}/${version}-SNAPSHOT`, HOME]) {
    const sent = await metadata(opened, directory)
    expect(await opened.put(`${directory}/maven-metadata.xml`, sent)).toBe('replaced')
  }
}

describe('an artifact with 1,500 builds of one SNAPSHOT', { shuffle: false }, () => {
  test('serves the metadata of another version without reading them, even once', async () => {
    await deploy('2.0')
    const restarted = opened.startCore()
    const read = async () =>
      expect(await metadata(restarted, `${HOME}/2.0-SNAPSHOT`)).toContain(`>${builds}<`)
    // Its jar, its POM and its mark.
    expect(await entriesScannedBy(read)).toBe(3)
  })

  test('takes further builds of both versions without reading them again', async () => {
    await deploy('1.0')
    const deploys = async () => {
      for (let count = 0; count < 40; count++) await deploy('1.0')
      await deploy('2.0')
      await opened.put(`${HOME}/1.0-SNAPSHOT/app-1.0-SNAPSHOT.jar`, 'literal')
    }
    expect(await entriesScannedBy(deploys)).toBeLessThan(FEW_ENTRIES)
    const { files } = (await opened.facts.recent('r', HOME, '1.0-SNAPSHOT')).value
    expect(files.length).toBeLessThan(100)
  })

  test('applies a limit of builds to another version without reading them', async () => {
    const { index, run } = buildLimitOf(opened)
    async function applyToNewBuild() {
      opened.pass(60)
      const sinceMs = opened.store.nowMs()
      await deploy('2.0')
      await expect.poll(() => index.isComplete(), { timeout: 60_000 }).toBe(true)
      return entriesScannedBy(() => run({ snapshotBuildsMax: 1 }, sinceMs))
    }
    // The first run of a day reads all versions, and the next those of the changed artifacts.
    await applyToNewBuild()
    await applyToNewBuild()
    expect(await applyToNewBuild()).toBeLessThan(FEW_ENTRIES)
    expect((await opened.facts.ofVersion('r', HOME, '2.0-SNAPSHOT')).value.files).toHaveLength(2)
  })

  test('has the same metadata on another node, which reads only the changes', async () => {
    const other = opened.startCore()
    const both = (node) =>
      Promise.all([metadata(node, HOME), metadata(node, `${HOME}/1.0-SNAPSHOT`)])
    const before = await both(other)
    opened.pass(5)
    await opened.put(`${HOME}/1.0-SNAPSHOT/app-1.0-SNAPSHOT.jar`, 'again')
    await deploy('3.0')
    expect(await entriesScannedBy(() => both(other))).toBeLessThan(FEW_ENTRIES)
    expect(await both(other)).not.toEqual(before)
    expect(await both(other)).toEqual(await both(opened.startCore()))
    await opened.purge(`${HOME}/3.0-SNAPSHOT`)
    expect(await metadata(other, HOME)).not.toContain('3.0-SNAPSHOT')
  })

  test('names an old build again when all newer ones are gone', async () => {
    const { store } = opened
    const { files } = (await opened.facts.ofVersion('r', HOME, '1.0-SNAPSHOT')).value
    for (const { path, snapshot } of files) {
      if (snapshot.buildNumber <= OLD_BUILDS - 50) continue
      await store.write(store.artifacts, partitionKeyOf('r', HOME), [
        { kind: 'delete', sortKey: path },
      ])
    }
    const served = await metadata(opened, `${HOME}/1.0-SNAPSHOT`)
    expect(served).toContain(`<buildNumber>${OLD_BUILDS - 50}<`)
  })
})

test('the first deploy after an import confirms the old releases without reading each', async () => {
  const node = await openRepository('release')
  onTestFinished(() => node.close())
  const versions = Array.from({ length: 50 }, (_, at) => `1.${at}`)
  for (const version of versions) {
    await node.put(`${HOME}/${version}/app-${version}.jar`, 'jar')
    await node.put(`${HOME}/${version}/app-${version}.pom`, '<project/>')
  }
  const sent = await metadata(node, HOME, node.repository)
  const scan = vi.spyOn(node.store.artifacts, 'scan')
  expect(await node.put(`${HOME}/maven-metadata.xml`, sent)).toBe('replaced')
  expect(scan.mock.calls.length).toBeLessThan(5)
  const summaries = [...(await node.facts.versions('r', HOME)).value.values()]
  expect(summaries.filter(({ isNamed }) => isNamed)).toHaveLength(versions.length)
})

test('an old build of literal uploads still inherits the files of its time', async () => {
  const { put, pass, reader, repository, facts, close } = await openRepository('snapshot')
  for (let count = 0; count < 60; count++) {
    pass(1)
    await put(`${HOME}/1.0-SNAPSHOT/app-1.0-SNAPSHOT.pom`, `<project><!-- ${count} --></project>`)
    await put(`${HOME}/1.0-SNAPSHOT/app-1.0-SNAPSHOT.jar`, `jar ${count}`)
  }
  const { files } = (await facts.ofVersion('r', HOME, '1.0-SNAPSHOT')).value
  const jar = files.find(({ snapshot }) => snapshot.buildNumber === 22)
  const found = await reader.file(repository, parseLayout(jar.path.replace(/jar$/, 'pom')))
  const { bytes } = (await reader.source(found.value)).value
  expect(bytes).toEqual(utf8('<project><!-- 10 --></project>'))
  await close()
})
