import { hash } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { text, utf8 } from '../../../../src/base/bytes.ts'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { SnapshotBuilds } from '../../../../src/maven/model/metadata/snapshot-builds.ts'
import type { HostedRepository } from '../../../../src/maven/repositories/repository.ts'
import { ComponentUpload } from '../../../../src/maven/write/deploy/component-upload.ts'
import { DEPLOYER, openRepository } from '../../fixture.ts'

type Opened = Awaited<ReturnType<typeof openRepository>>

/** A field, or with `@` before its content a file, as curl has it. */
type Part = readonly [name: string, value: string]

let opened: Opened

beforeEach(async () => {
  opened = await openRepository('release')
})

afterEach(() => opened.close())

const PROJECT: readonly Part[] = [
  ['maven2.groupId', 'com.acme'],
  ['maven2.artifactId', 'app'],
  ['maven2.version', '1.0'],
]
const JAR: readonly Part[] = [
  ['maven2.asset1', '@jar'],
  ['maven2.asset1.extension', 'jar'],
]
const SOURCES: readonly Part[] = [
  ['maven2.asset2', '@sources'],
  ['maven2.asset2.classifier', 'sources'],
  ['maven2.asset2.extension', 'jar'],
]
const POM =
  '<project><parent><groupId>com.acme</groupId><version>1.0</version></parent><artifactId>app</artifactId></project>'

/** A form with a file of this extension. */
function withExtension(extension: string): readonly Part[] {
  return [...PROJECT, ['maven2.asset1', '@jar'], ['maven2.asset1.extension', extension]]
}

/** `stored`, or the refusal. */
async function send(
  parts: readonly Part[],
  versions: HostedRepository['versions'] = 'release',
): Promise<string> {
  const repository = { ...opened.repository, versions }
  const upload = new ComponentUpload(opened, { repository }, DEPLOYER)
  for (const [name, value] of parts) {
    const taken = value.startsWith('@')
      ? await upload.file(name, once(value.slice(1)))
      : upload.field(name, value)
    if (!taken.ok) return `${taken.error.kind}: ${taken.error.detail}`
  }
  const stored = await upload.store()
  return stored.ok ? 'stored' : `${stored.error.kind}: ${stored.error.detail}`
}

async function* once(body: string): AsyncGenerator<Uint8Array> {
  yield utf8(body)
}

/** Names and texts of the files of version 1.0, in the order in which they were stored. */
async function stored(): Promise<readonly (readonly [string, string])[]> {
  const { facts, reader, repository } = opened
  const known = await facts.of(repository.name, 'com/acme/app')
  if (!known.ok) throw new Error(known.error.detail)
  const files = known.value.files.toSorted((a, b) => a.timeMs - b.timeMs)
  return Promise.all(
    files.map(async ({ path }) => {
      const layout = parseLayout(path)
      if (layout.kind !== 'artifact') throw new Error(`${path} is not in the layout`)
      const found = await reader.file(repository, layout)
      const source = found.ok ? await reader.source(found.value) : found
      if (!source.ok || source.value.kind !== 'inline') throw new Error(`cannot read ${path}`)
      return [path.slice(path.lastIndexOf('/') + 1), text(source.value.bytes)] as const
    }),
  )
}

async function versions(): Promise<readonly string[]> {
  const project = { groupId: 'com.acme', artifactId: 'app' }
  const known = await opened.reader.versions(opened.repository, project)
  return known.ok ? known.value : []
}

describe('a form', () => {
  it('stores its files and the POM that it asks for, in one write', async () => {
    const generate: Part = ['maven2.generate-pom', 'true']
    const bodiesByWrite = []
    opened.store.onChanged = (_, operations) =>
      bodiesByWrite.push(operations.filter(({ sortKey }) => sortKey.startsWith('body:')).length)
    expect(await send([...PROJECT, generate, ...JAR, ...SOURCES])).toBe('stored')
    expect(bodiesByWrite.filter(Boolean)).toEqual([3])
    expect(await stored()).toEqual([
      ['app-1.0-sources.jar', 'sources'],
      ['app-1.0.jar', 'jar'],
      ['app-1.0.pom', expect.stringContaining('<packaging>jar</packaging>')],
    ])
    expect(await versions()).toEqual(['1.0'])
  })

  it.each([
    ['with a POM', [['maven2.generate-pom', 'true']], false],
    ['without a POM', [], false],
    ['that repeats stored bytes', [], true],
  ])('%s is complete when it ends', async (_, fields, isStored) => {
    const path = 'com/acme/app/1.0/app-1.0.jar'
    if (isStored) await opened.put(path, 'jar')
    expect(await send([...PROJECT, ...fields, ...JAR])).toBe('stored')
    const other: readonly Part[] = [['maven2.asset1', '@other'], JAR[1]]
    expect(await send([...PROJECT, ...fields, ...other])).toMatch(/^exists: /)
    expect(await opened.put(`${path}.sha1`, hash('sha1', 'other'))).toBe('mismatch')
    expect(await opened.put(path, 'other')).toBe('exists')
    expect(await send([...PROJECT, ...fields, ...JAR, ...SOURCES])).toBe('stored')
    expect(await versions()).toEqual(fields.length > 0 ? ['1.0'] : [])
  })

  it('replaces the files of an interrupted deploy, next to one that is unchanged', async () => {
    await opened.put('com/acme/app/1.0/app-1.0.pom', POM)
    await opened.put('com/acme/app/1.0/app-1.0.jar', 'jar')
    await opened.put('com/acme/app/1.0/app-1.0-sources.jar', 'dead')
    expect(await send([...PROJECT, ...JAR, ...SOURCES])).toBe('stored')
    expect(await stored()).toContainEqual(['app-1.0-sources.jar', 'sources'])
  })

  it('may have its fields in any order', async () => {
    expect(await send([...SOURCES, ...JAR, ...PROJECT].toReversed())).toBe('stored')
    expect((await stored()).map(([name]) => name).sort()).toEqual([
      'app-1.0-sources.jar',
      'app-1.0.jar',
    ])
  })

  it('takes what it does not say from its POM, which is stored last', async () => {
    const pom: readonly Part[] = [
      ['maven2.asset3', `@${POM}`],
      ['maven2.asset3.extension', 'pom'],
      ['maven2.asset3.classifier', ''],
      ['maven2.generate-pom', 'true'],
    ]
    expect(await send([...pom, ...JAR])).toBe('stored')
    expect(await stored()).toEqual([
      ['app-1.0.jar', 'jar'],
      ['app-1.0.pom', POM],
    ])
    expect(await send([['maven2.version', '1.1'], ...pom, ...JAR])).toBe(
      'invalid: maven2.version is 1.1, but the POM says 1.0.',
    )
  })

  it('can be sent again', async () => {
    const form = [...PROJECT, ['maven2.generate-pom', 'true'] as const, ...JAR]
    expect(await send(form)).toBe('stored')
    expect(await send([...form, ...SOURCES])).toBe('stored')
    expect(await stored()).toHaveLength(3)
  })

  it('stores nothing when one of its files is there with other bytes', async () => {
    await opened.put('com/acme/app/1.0/app-1.0-sources.jar', 'others')
    await opened.nameVersion('1.0')
    expect(await send([...PROJECT, ...JAR, ...SOURCES])).toMatch(
      /^exists: maven2\.asset2: 'r' already has com\/acme\/app\/1\.0\/app-1\.0-sources\.jar with different content/,
    )
    expect(await stored()).toEqual([['app-1.0-sources.jar', 'others']])
  })

  it('may have checksums, which must match', async () => {
    const sumOf = (content: string): readonly Part[] => [
      ['maven2.asset2', `@${hash('sha1', content)}`],
      ['maven2.asset2.extension', 'jar.sha1'],
    ]
    const refused = await send([...PROJECT, ...JAR, ...sumOf('other')])
    expect(refused).toMatch(/^mismatch: maven2\.asset2: /)
    expect(await send([...PROJECT, ...JAR, ...sumOf('jar')])).toBe('stored')
  })

  it('may have checksums before their files, also for the next build of a SNAPSHOT', async () => {
    for (const jar of ['one', 'two']) {
      const form: readonly Part[] = [
        ['maven2.asset2', `@${hash('sha1', jar)}`],
        ['maven2.asset2.extension', 'jar.sha1'],
        ['maven2.asset1', `@${jar}`],
        ['maven2.asset1.extension', 'jar'],
        ...PROJECT.slice(0, 2),
        ['maven2.version', '1.0-SNAPSHOT'],
      ]
      expect(await send(form, 'snapshot')).toBe('stored')
    }
    expect((await stored()).map(([, content]) => content)).toEqual(['one', 'two'])
  })

  it('makes a new build of a SNAPSHOT when it repeats the checksum of the last one', async () => {
    const project: readonly Part[] = [...PROJECT.slice(0, 2), ['maven2.version', '1.0-SNAPSHOT']]
    const sum: readonly Part[] = [
      ['maven2.asset2', `@${hash('sha1', 'jar')}`],
      ['maven2.asset2.extension', 'jar.sha1'],
    ]
    expect(await send([...project, ...JAR], 'snapshot')).toBe('stored')
    const form = [...project, ...sum, ['maven2.generate-pom', 'true'] as const]
    expect(await send(form, 'snapshot')).toBe('stored')
    expect((await stored()).map(([name]) => name)).toEqual([
      expect.stringMatching(/^app-1\.0-[0-9.]+-1\.jar$/),
      expect.stringMatching(/^app-1\.0-[0-9.]+-2\.pom$/),
    ])
  })

  it('says what the file of a SNAPSHOT is called', async () => {
    const form: readonly Part[] = [
      ...PROJECT.slice(0, 2),
      ['maven2.version', '1.0-SNAPSHOT'],
      ['maven2.asset1', '@image'],
      ['maven2.asset1.classifier', 'disk'],
      ['maven2.asset1.extension', 'img.gz'],
    ]
    expect(await send(form, 'snapshot')).toBe('stored')
    const known = await opened.facts.of(opened.repository.name, 'com/acme/app')
    const version = { groupId: 'com.acme', artifactId: 'app', baseVersion: '1.0-SNAPSHOT' }
    const metadata = known.ok ? new SnapshotBuilds(known.value, version).metadata : undefined
    expect(metadata?.snapshotVersions).toMatchObject([{ classifier: 'disk', extension: 'img.gz' }])
  })

  it('is refused before a file comes when its version is not for the repository', async () => {
    const { repository } = opened
    const upload = new ComponentUpload(opened, { repository }, DEPLOYER)
    for (const [name, value] of PROJECT.slice(0, 2)) upload.field(name, value)
    upload.field('maven2.version', '1.0-SNAPSHOT')
    const unread = { [Symbol.asyncIterator]: () => expect.unreachable('the file is read') }
    const taken = await upload.file('maven2.asset1', unread)
    expect(!taken.ok && taken.error.kind).toBe('policy')
  })

  it.each<[string, readonly Part[], RegExp]>([
    ['no file', PROJECT, /no file: add maven2\.asset1/],
    ['no version', [...PROJECT.slice(0, 2), ...JAR], /maven2\.version is missing/],
    ['no extension', [...PROJECT, ['maven2.asset1', '@jar']], /maven2\.asset1\.extension is/],
    ['text for a file', [...PROJECT, ['maven2.asset1', 'app.jar']], /put @ before/],
    ['a file for text', [['maven2.version', '@1.0']], /Unknown file field 'maven2\.version'/],
    [
      'an unknown field',
      [['maven2.tag', 'x']],
      /Unknown field 'maven2\.tag'\. Valid fields are maven2\.gr/,
    ],
    [
      'a field of no file',
      [...PROJECT, ...JAR, SOURCES[1]!],
      /but no file was uploaded as maven2\.asset2/,
    ],
    ['one file twice', [...PROJECT, ...JAR, JAR[0]!], /Two files use the field 'maven2\.asset1'/],
    [
      'two files for one path',
      [...PROJECT, ...JAR, ['maven2.asset2', '@x'], ['maven2.asset2.extension', 'jar']],
      /^invalid: maven2\.asset1 and maven2\.asset2 have the same path, com\/acme\/app\/1\.0\/app-1\.0\.jar/,
    ],
    [
      'two versions',
      [...PROJECT, ['maven2.version', '1.1'], ...JAR],
      /version is given twice, as 1\.0 and 1\.1/,
    ],
    ['an extension with its dot', withExtension('.jar'), /"\.jar" is not a valid extension/],
    [
      'an extension with a part of the version',
      withExtension('0.jar'),
      /"0\.jar" is not a valid extension/,
    ],
    ['a path for a group', [['maven2.groupId', '../x'], ...PROJECT.slice(1), ...JAR], /groupId/],
    ['colons', [['maven2.groupId', 'a:b'], ...PROJECT.slice(1), ...JAR], /is not valid/],
  ])('is refused with %s', async (_what, parts, reason) => {
    const answer = await send(parts)
    expect(answer).toMatch(/^invalid: /)
    expect(answer).toMatch(reason)
    expect(await stored()).toEqual([])
  })
})

it('reports a large POM that cannot be read back as unavailable, not as missing coordinates', async () => {
  opened.store.blobs.get = async () => ({
    ok: false,
    error: { kind: 'unavailable', reason: 'no replica' },
  })
  const form: readonly Part[] = [
    ['maven2.asset1', `@${POM}${' '.repeat(100_000)}`],
    ['maven2.asset1.extension', 'pom'],
  ]
  expect(await send(form)).toMatch(/^unavailable:/)
})

it.each(['README.txt', 'a-longer-name.txt'])(
  'serves both a file with a Maven name and %s from one raw form',
  async (other) => {
    const names = ['cli-1.0.zip', other]
    const files = names.flatMap((name, at): Part[] => [
      [`raw.asset${at + 1}`, `@${name}`],
      [`raw.asset${at + 1}.filename`, name],
    ])
    expect(await send([['raw.directory', 'tools/cli/1.0'], ...files])).toBe('stored')
    for (const name of names) {
      const found = await opened.reader.file(
        opened.repository,
        parseLayout(`tools/cli/1.0/${name}`),
      )
      expect(found.ok, name).toBe(true)
    }
  },
)
