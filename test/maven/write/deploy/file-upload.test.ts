import { createHash } from 'node:crypto'
import { afterEach, expect, test } from 'vitest'
import { openRepository } from '../../fixture.ts'

const JAR = 'com/acme/app/1.0/app-1.0.jar'

let repository: Awaited<ReturnType<typeof openRepository>>
afterEach(() => repository.close())

test('stores a POM whose packaging is longer than a record may be', async () => {
  repository = await openRepository('release')
  const pom = `<project><packaging>${'x'.repeat(300_000)}</packaging></project>`
  expect(await repository.put('com/acme/app/1.0/app-1.0.pom', pom)).toBe('created')
})

test.each([100, 3_000_000])('rejects a jar of %i bytes in place of a POM', async (sizeBytes) => {
  repository = await openRepository('release')
  const path = 'com/acme/app/1.0/app-1.0.pom'
  expect(await repository.put(path, 'PK\x03\x04'.padEnd(sizeBytes))).toBe('invalid')
  expect(await repository.put(path, '<project>malformed'.padEnd(sizeBytes))).toBe('created')
})

test.each([[[]], [[0x50, 0x4b]], [[0xff, 0xfe, 0x3c, 0x00, 0xe4]]])(
  'stores a malformed POM with the bytes %j',
  async (bytes) => {
    repository = await openRepository('release')
    const body = ReadableStream.from([Uint8Array.from(bytes)])
    expect(await repository.put('com/acme/app/1.0/app-1.0.pom', body)).toBe('created')
  },
)

test('reads no more of a body without length than the release that exists has', async () => {
  repository = await openRepository('release')
  await repository.put(JAR, 'x'.repeat(1_000))
  await repository.nameVersion('1.0')
  let sentBytes = 0
  async function* endless(): AsyncGenerator<Uint8Array> {
    for (; sentBytes < 1_000_000; sentBytes += 1_000) yield new Uint8Array(1_000)
  }
  expect(await repository.put(JAR, endless())).toBe('exists')
  expect(sentBytes).toBeLessThan(10_000)
})

test('holds a file to the checksum that came before it', async () => {
  repository = await openRepository('release')
  const sha1 = createHash('sha1').update('content').digest('hex')
  const other = JAR.replace('.jar', '-sources.jar')
  for (const path of [JAR, other])
    expect(await repository.put(`${path}.sha1`, sha1)).toBe('created')
  expect(await repository.put(JAR, 'content')).toBe('created')
  expect(await repository.put(other, 'damaged')).toBe('created')
  const place = { partitionKey: 'r/com/acme/app', path: JAR }
  expect(repository.store.peekFile(place)?.record).toMatchObject({
    verified: ['sha1'],
    mismatched: [],
  })
  const damaged = repository.store.peekFile({ ...place, path: other })
  expect(damaged?.record).toMatchObject({ verified: [], mismatched: ['sha1'] })
})

test('fails the upload of a large POM that cannot be read back, instead of losing its packaging', async () => {
  repository = await openRepository('release')
  const path = 'com/acme/app/1.0/app-1.0.pom'
  const pom = `<project><packaging>war</packaging>${' '.repeat(100_000)}</project>`
  const { blobs } = repository.store
  const { get } = blobs
  blobs.get = async () => ({ ok: false, error: { kind: 'unavailable', reason: 'no replica' } })
  expect(await repository.put(path, pom)).toBe('unavailable')
  blobs.get = get
  expect(await repository.put(path, pom)).toBe('created')
  const stored = repository.store.peekFile({ partitionKey: 'r/com/acme/app', path })
  expect(stored?.record.packaging).toBe('war')
})
