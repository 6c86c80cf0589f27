import { hash } from 'node:crypto'
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { ChecksumPostings } from '../../../src/maven/search/checksum-postings.ts'
import { bucketOf, checksumTerm, postingKey } from '../../../src/maven/search/index-store.ts'
import { openRepository } from '../fixture.ts'

const SUMS = ['a', 'b', 'c'].map((digit) => digit.repeat(40))

let requestCount = 0

async function write(space, kind, sum, artifactId) {
  const key = { repository: 'r', artifactDirectory: `com/acme/${artifactId}` }
  const sortKey = postingKey(checksumTerm(sum), key, '1.0')
  const operation = { kind, sortKey, ...(kind === 'put' && { value: new Uint8Array() }) }
  const requestId = `request-${requestCount++}`
  const written = await space.write(bucketOf(key.artifactDirectory), [operation], { requestId })
  expect(written.ok).toBe(true)
}

test('the postings of a checksum are scanned once, whatever else is indexed', async () => {
  const space = (await openRepository('any')).map.space('index')
  const checksums = new ChecksumPostings(space)
  await write(space, 'put', SUMS[0], 'library')
  await checksums.catchUp()
  await checksums.of(SUMS[0])
  await write(space, 'put', SUMS[1], 'module')
  const scan = vi.spyOn(space, 'scan')
  await checksums.catchUp()
  expect(await checksums.of(SUMS[0])).toMatchObject([{ artifactDirectory: 'com/acme/library' }])
  expect(scan).not.toHaveBeenCalled()
})

test('once the checksums are loaded, a lookup scans only the buckets that have a posting', async () => {
  const space = (await openRepository('any')).map.space('index')
  const sums = Array.from({ length: 200 }, (_, at) => hash('sha1', `${at}`))
  for (const sum of sums) await write(space, 'put', sum, 'library')
  const checksums = new ChecksumPostings(space)
  await checksums.catchUp()
  // The first lookups find their postings beyond the pages that are loaded.
  for (const sum of sums.toSorted().reverse()) expect(await checksums.of(sum)).toHaveLength(1)
  await write(space, 'put', SUMS[0], 'module')
  await checksums.catchUp()
  const scan = vi.spyOn(space, 'scan')
  expect(await checksums.of(SUMS[0])).toMatchObject([{ artifactDirectory: 'com/acme/module' }])
  expect(await checksums.of(SUMS[1])).toEqual([])
  expect(scan).toHaveBeenCalledTimes(1)
})

test('a bucket with too many checksums to load is still searched', async () => {
  const space = (await openRepository('any')).map.space('index')
  const dense = Array.from({ length: 70 }, (_, at) => `000${at}`.padEnd(40, 'f'))
  for (const sum of [...dense, SUMS[0]]) await write(space, 'put', sum, 'library')
  const checksums = new ChecksumPostings(space)
  await checksums.catchUp()
  for (const sum of [...dense, SUMS[0]]) expect(await checksums.of(sum)).toHaveLength(1)
  const scan = vi.spyOn(space, 'scan')
  expect(await checksums.of(SUMS[1])).toEqual([])
  expect(scan).toHaveBeenCalledTimes(1)
})

test('a change is noticed although the replica no longer retains its write', async () => {
  const space = (await openRepository('any')).map.space('index')
  const checksums = new ChecksumPostings(space)
  await checksums.catchUp()
  expect(await checksums.of(SUMS[0])).toEqual([])
  await write(space, 'put', SUMS[0], 'library')
  for (let count = 0; count < 200; count++) await write(space, 'put', SUMS[1], 'library')
  await checksums.catchUp()
  expect(await checksums.of(SUMS[0])).toHaveLength(1)
})

test('after any writes and concurrent lookups, the cache agrees with the index', async () => {
  const { map } = await openRepository('any')
  const step = fc.tuple(
    fc.constantFrom('put', 'delete'),
    fc.constantFrom(...SUMS),
    fc.constantFrom('a', 'b', 'c'),
  )
  let runCount = 0
  const agrees = fc.property(fc.array(step, { maxLength: 8 }), async (steps) => {
    const space = map.space(`index-${runCount++}`)
    const checksums = new ChecksumPostings(space)
    for (const [kind, sum, artifactId] of steps) {
      const lookup = checksums.of(sum)
      await write(space, kind, sum, artifactId)
      await Promise.all([lookup, checksums.catchUp()])
      for (const each of SUMS) {
        expect(await checksums.of(each)).toEqual(await new ChecksumPostings(space).of(each))
      }
    }
  })
  await fc.assert(agrees, { numRuns: 15 })
})
