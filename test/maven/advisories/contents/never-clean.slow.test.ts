import { createHash } from 'node:crypto'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { UNPACKERS } from '../../../../src/maven/advisories/archive/unpackers.driver.ts'
import { analyse } from '../../../../src/maven/advisories/contents/analyser.ts'
import { worstGapOf } from '../../../../src/maven/advisories/contents/analysis.ts'
import { AnalysisDraft } from '../../../../src/maven/advisories/contents/analysis-draft.ts'
import { Inventories } from '../../../../src/maven/advisories/contents/inventories.ts'
import { StoredLibraries } from '../../../../src/maven/advisories/contents/stored-libraries.ts'
import { buildSubject } from '../../../../src/maven/advisories/contents/version-subject.ts'
import { formatGav, parseGav } from '../../../../src/maven/model/coordinates.ts'
import { ChecksumPostings } from '../../../../src/maven/search/checksum-postings.ts'
import { rounds } from '../../../support/fixture/seed.ts'
import { openRepository } from '../../fixture.ts'
import { pomOf, stemOf } from '../../search/on-nodes/fixture.ts'
import { classOf, inventoryOf, packTar, packZip } from '../archive/fixture.ts'
import { propertiesOf } from './fixture.ts'

const TIMEOUT_MS = rounds(60_000, 900_000)
const MARKED = 'org.marked:marked:1.0'
const CLASSES = { 'org/marked/Flaw.class': classOf('org/marked/Flaw') }
const ENDINGS = [
  '.jar',
  '.war',
  '-sources.jar',
  '-site.zip',
  '.tar.gz',
  '.amp',
  '.sh',
  '.png',
  '.class',
]

let repository: Awaited<ReturnType<typeof openRepository>>
let versions = 0
beforeAll(async () => {
  repository = await openRepository('any')
})
afterAll(() => repository.close())

const layerOf = (formats: string[], damage) =>
  fc.record({
    format: fc.constantFrom(...formats),
    isStored: fc.boolean(),
    descriptor: fc.constantFrom('none', 'signed', 'unsigned'),
    folder: fc.constantFrom('', 'WEB-INF/lib/', 'docs/é/', 'deep/'.repeat(90)),
    ending: fc.constantFrom('', ...ENDINGS),
    // The reader changes its ways at 32 and 256 KiB.
    paddingBytes: fc.oneof(
      { weight: 8, arbitrary: fc.nat(300) },
      fc.integer({ min: 32_600, max: 32_800 }),
      fc.nat(300_000),
    ),
    isPaddingFirst: fc.boolean(),
    damage,
  })

const OPENED = ['zip', 'script', 'tar', 'tar.gz', 'zip.gz']
const DAMAGE = fc.record({
  kind: fc.constantFrom('cut', 'flip', 'zero', 'drop'),
  at: fc.nat(),
  isFromEnd: fc.boolean(),
})
const intactLayers = fc.array(layerOf(OPENED, fc.constant(undefined)), {
  minLength: 1,
  maxLength: 9,
})
const anyLayer = layerOf(
  [...OPENED, ...OPENED, 'tar.zst'],
  fc.oneof(fc.constant(undefined), DAMAGE),
)
const anyLayers = fc.oneof(
  ...[2, 11].map((maxLength) => fc.array(anyLayer, { minLength: 1, maxLength })),
)

const PACKERS = {
  zip: packZip,
  script: (files, layer) => Buffer.concat([Buffer.from('#!/bin/sh\n'), packZip(files, layer)]),
  tar: packTar,
  'tar.gz': (files) => gzipSync(packTar(files)),
  'zip.gz': (files, layer) => gzipSync(packZip(files, layer)),
  'tar.zst': (files) => zstdCompressSync(packTar(files)),
}

/**
 * Damage spares what makes a file an archive at all: without that it is any data. A plain tar has
 * no checksum of its content, so changed bytes there make another valid file.
 */
function damaged(bytes: Buffer, { damage, format }): Buffer {
  if (damage === undefined) return bytes
  const spared = { tar: 265, script: 16 }[format] ?? 4
  const distance = damage.at % (bytes.length - spared)
  const at = damage.isFromEnd ? bytes.length - 1 - distance : spared + distance
  if (damage.kind === 'cut' || format === 'tar') return bytes.subarray(0, at)
  if (damage.kind === 'drop') return Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + 99)])
  if (damage.kind === 'flip') return Buffer.from(bytes).fill(bytes[at] ^ 0x11, at, at + 1)
  return Buffer.from(bytes).fill(0, at, Math.min(bytes.length, at + 99))
}

function packed(innermost, layers): Buffer {
  let files = innermost
  for (const layer of layers) {
    const padding = createHash('shake128', { outputLength: layer.paddingBytes }).digest()
    const all = layer.isPaddingFirst ? { padding, ...files } : { ...files, padding }
    files = {
      [`${layer.folder}file${layer.ending}`]: damaged(PACKERS[layer.format](all, layer), layer),
    }
  }
  return Object.values(files)[0]
}

const ways = fc.record({
  use: fc.constantFrom('stored', 'needed', 'running', 'local'),
  ending: fc.constantFrom(...ENDINGS),
  pieceBytes: fc.integer({ min: 100, max: 100_000 }),
})

function freshParts() {
  const { store, map } = repository

  const space = map.space('index')
  const libraries = new StoredLibraries({
    ...repository,
    space,
    checksums: new ChecksumPostings(space),
  })
  const inventories = new Inventories(store, { ...UNPACKERS, pause: async () => {} })
  return { libraries, inventories }
}

async function resultOf(bytes: Buffer, { use, ending, pieceBytes }) {
  const { store, put } = repository
  const [name, user] = ['com.acme:marked-app', 'com.acme:user'].map((it) => `${it}:${++versions}`)
  await put(stemOf(name) + (use === 'stored' ? ending : '.jar'), ReadableStream.from([bytes]))
  await put(`${stemOf(name)}.pom`, pomOf(name))
  const { libraries, inventories } = freshParts()
  const gav = parseGav(name)
  const files = await libraries.files(gav)
  const subjects = {
    stored: async () =>
      (await buildSubject({ store, inventories }, gav, { files, others: [] })).subject,
    needed: () => ({
      own: parseGav(user),
      inventories: [],
      pom: Buffer.from(pomOf(user, { needs: [name] })),
    }),
    running: () => ({
      inventories: [],
      classPath: [{ gav, archive: inventories.archiveOf(files[0]) }],
    }),
    local: async () => ({ inventories: [await inventoryOf(bytes, `app${ending}`, pieceBytes)] }),
  }
  const { analysis } = await analyse({ libraries, inventories }, await subjects[use]())
  return { isFound: analysis.components.map(formatGav).includes(MARKED), gap: worstGapOf(analysis) }
}

test(
  'a library that is packed in any way is found, or there is a gap',
  async () => {
    const library = fc.constantFrom(CLASSES, propertiesOf(MARKED), {
      ...CLASSES,
      ...propertiesOf(MARKED),
    })
    const property = fc.property(library, anyLayers, ways, async (files, layers, way) => {
      expect(await resultOf(packed(files, layers), way)).not.toEqual({
        isFound: false,
        gap: undefined,
      })
    })
    await fc.assert(property, { numRuns: rounds(150, 1_500) })
  },
  TIMEOUT_MS,
)

test(
  'in intact archives it is found without a gap, and without its metadata is one',
  async () => {
    const property = fc.property(
      fc.boolean(),
      intactLayers,
      ways,
      async (isLabelled, layers, way) => {
        const files = { ...CLASSES, ...(isLabelled && propertiesOf(MARKED)) }
        expect(await resultOf(packed(files, layers), way)).toEqual({
          isFound: isLabelled,
          gap: isLabelled ? undefined : 'unidentified',
        })
      },
    )
    await fc.assert(property, { numRuns: rounds(50, 600) })
  },
  TIMEOUT_MS,
)

test('a version has 10,000 libraries, and one more aborts its scan', () => {
  const draft = new AnalysisDraft()
  const add = (at, evidence) => draft.add(parseGav(`a:b:${at}`), { evidence, chain: [] })
  for (let at = 0; at < 10_000; at++) for (const way of ['sbom', 'checksum']) add(at, way)
  expect(worstGapOf(draft.result())).toBeUndefined()
  for (let at = 0; at < 300; at++) draft.addGap({ text: `gap ${at}` })
  add(10_000, 'sbom')
  expect(draft.result().gaps[0].weight).toBe('aborted')
})

test('all 500 files of a version are read, and one more aborts its scan', async () => {
  const { store, put } = repository
  const name = 'com.acme:many:1'
  const putJar = (at) =>
    put(`${stemOf(name)}-p${at}.jar`, ReadableStream.from([packZip(propertiesOf(`a:b:${at}`))]))
  const scan = async () => {
    const { libraries, inventories } = freshParts()
    const gav = parseGav(name)
    const { subject } = await buildSubject({ store, inventories }, gav, {
      files: await libraries.files(gav),
      others: [],
    })
    return (await analyse({ libraries, inventories }, subject)).analysis
  }
  await put(`${stemOf(name)}.pom`, pomOf(name))
  for (let at = 1; at < 500; at++) await putJar(at)
  const full = await scan()
  expect(full.components.filter(({ groupId }) => groupId === 'a')).toHaveLength(499)
  expect(worstGapOf(full)).toBeUndefined()
  await putJar(500)
  expect((await scan()).gaps).toMatchObject([
    { text: 'it has more than 500 files, so its scan was aborted', weight: 'aborted' },
  ])
})
