import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { list } from '../../src/files/store/listing.ts'
import { OBJECTS } from '../../src/files/store/records.ts'
import { FilesFixture } from './fixture.ts'
import { putBytes } from './store.ts'

let files: FilesFixture
beforeAll(async () => {
  files = await FilesFixture.open()
})
afterAll(() => files.close())

const compare = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b))

async function bucketWith(keys: readonly string[]): Promise<string> {
  const bucket = await files.bucket()
  const store = files.service.storeOf('shop')
  await Promise.all(keys.map((key) => putBytes(store, { bucket, key }, Buffer.alloc(0))))
  return bucket
}

test('the pages together are what filtering and grouping all keys gives', async () => {
  // In UTF-16 the last two are in the other order.
  const unit = fc.constantFrom('a', 'b', '/', '0', '\0', '\uffff', '\u{10ffff}')
  const text = (maxLength) => fc.string({ unit, maxLength })
  const keys = [...new Set(await fc.sample(fc.string({ unit, minLength: 1, maxLength: 5 }), 300))]
  const bucket = await bucketWith(keys)
  await files.bucket(`${bucket}0`)
  await putBytes(files.service.storeOf('shop'), { bucket: `${bucket}0`, key: 'a' }, Buffer.alloc(0))
  const { partition } = files.service.storeOf('shop')

  const queries = fc.record({
    prefix: text(2),
    delimiter: text(2),
    after: text(3),
    countMax: fc.integer({ min: 1, max: 60 }),
  })
  const property = fc.property(queries, async (query) => {
    const { prefix, delimiter, countMax } = query
    const names = keys
      .filter((key) => key.startsWith(prefix))
      .map((key) => {
        const at = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length)
        return at < 0 ? key : key.slice(0, at + delimiter.length)
      })
    const expected = [...new Set(names)].filter((it) => compare(it, query.after) > 0).sort(compare)
    for (let { after } = query; after !== undefined;) {
      const { value: page } = await list(partition, OBJECTS, { ...query, bucket, after })
      const listed = [...page.rows.map(({ key }) => key), ...page.commonPrefixes].sort(compare)
      expect(listed).toEqual(expected.splice(0, countMax))
      expect(page.last !== undefined).toBe(expected.length > 0)
      after = page.last?.key
    }
  })
  await fc.assert(property)
})

test('both listings of the SDK go on where a page has ended, with encoded keys too', async () => {
  const Bucket = await bucketWith(['a b/1', 'a b/2', 'a+b', 'c/1', 'd%'])
  const s3 = files.client()
  const query = { Bucket, Delimiter: '/', MaxKeys: 2, EncodingType: 'url' }
  const first = await s3.listObjectsV2(query)
  expect(first).toMatchObject({
    CommonPrefixes: [{ Prefix: 'a%20b/' }],
    Contents: [{ Key: 'a%2Bb', Size: 0 }],
    KeyCount: 2,
  })
  const rest = {
    CommonPrefixes: [{ Prefix: 'c/' }],
    Contents: [{ Key: 'd%25' }],
    IsTruncated: false,
  }
  const ContinuationToken = first.NextContinuationToken
  expect(await s3.listObjectsV2({ ...query, ContinuationToken })).toMatchObject(rest)
  const Marker = decodeURIComponent((await s3.listObjects(query)).NextMarker)
  expect(await s3.listObjects({ ...query, Marker })).toMatchObject(rest)
})
