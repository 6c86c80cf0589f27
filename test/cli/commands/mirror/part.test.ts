import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { concat, utf8 } from '../../../../src/base/bytes.ts'
import { centralDirectory, localHeader, MANIFEST } from '../../../../src/bundle-format/index.ts'
import { type Part, withPart } from '../../../../src/mirror/part.ts'

const DAMAGE = { ok: false, error: { message: expect.stringContaining('is damaged') } }
const SHA256 = '0'.repeat(64)
const EMPTY_MANIFEST = {
  format: 1,
  site: 'main',
  createdMs: 0,
  files: [],
  withdrawn: [],
  plugins: [],
  sbom: { sha256: SHA256 },
  set: { sha256: SHA256, sizeBytes: 0, files: 0 },
}

/** Writes a part that holds only a manifest. `wrongFields` go into the central directory. */
async function writePart(wrongFields = {}): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'aether-part-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const content = utf8(JSON.stringify(EMPTY_MANIFEST))
  const entry = { name: MANIFEST, sizeBytes: content.length, crc32: 0, offset: 0 }
  const body = concat([localHeader(entry), content])
  const path = join(directory, 'part.zip')
  const listed = { ...entry, ...wrongFields }
  await writeFile(path, concat([body, centralDirectory([listed], body.length)]))
  return path
}

async function failWithBug(): Promise<never> {
  throw new TypeError('a bug')
}

test('a bug in the work on a part is not reported as damage', async () => {
  await expect(withPart(await writePart(), failWithBug)).rejects.toThrow(TypeError)
})

test('damage that the work on a part finds is reported as damage', async () => {
  const readMissingEntry = async ({ zip }: Part) => {
    await zip.streamEntry('missing').next()
    return failWithBug()
  }
  expect(await withPart(await writePart(), readMissingEntry)).toMatchObject(DAMAGE)
})

test.each([
  { offset: 1 },
  { offset: 100_000 },
  { offset: 2 ** 60 },
  { sizeBytes: 100_000 },
  { sizeBytes: 2 ** 40 },
  { name: '../outside' },
])('an entry with %o is reported as damage', async (wrongFields) => {
  expect(await withPart(await writePart(wrongFields), failWithBug)).toMatchObject(DAMAGE)
})

test.each([0, 10, 100])('a part truncated to %i bytes is reported as damage', async (bytes) => {
  const path = await writePart()
  await truncate(path, bytes)
  expect(await withPart(path, failWithBug)).toMatchObject(DAMAGE)
})

test('a missing part is not reported as damage', async () => {
  const result = await withPart(`${await writePart()}.missing`, failWithBug)
  expect(result).toMatchObject({ error: { message: expect.stringContaining('no such file') } })
})
