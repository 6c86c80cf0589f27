import { hash } from 'node:crypto'
import type { S3 } from '@aws-sdk/client-s3'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { abortAbandoned } from '../../src/files/store/collector.ts'
import { bytesOf, download, MIB, md5, outcomeOf, uploadParts } from './client.ts'
import { FilesFixture } from './fixture.ts'

const DAY_MS = 86_400_000
const Key = 'key'
const PARTS = [bytesOf('first', 5 * MIB), bytesOf('last', 1_000)]
const WHOLE = Buffer.concat(PARTS)

let files: FilesFixture
let s3: S3
let Bucket: string

beforeAll(async () => {
  files = await FilesFixture.open()
  s3 = files.client()
})
beforeEach(async () => {
  Bucket = await files.bucket()
})
afterEach(() => expect(files.logged.splice(0)).toEqual([]))
afterAll(() => files.close())

test('makes an object of the listed parts, and serves ranges across them', async () => {
  const checksum = { ChecksumAlgorithm: 'CRC64NVME' }
  const upload = await uploadParts(s3, Bucket, Key, [...PARTS, 'left out'], checksum)
  const page = await s3.listParts({ ...upload, PartNumberMarker: '1', MaxParts: 1 })
  expect(page).toMatchObject({ IsTruncated: true, Parts: [{ PartNumber: 2, Size: 1_000 }] })
  upload.MultipartUpload.Parts.pop()
  const { ETag } = await s3.completeMultipartUpload(upload)
  expect(ETag).toBe(`"${md5(Buffer.from(PARTS.map(md5).join(''), 'hex'))}-2"`)
  expect(await s3.completeMultipartUpload(upload)).toMatchObject({ ETag })
  const [first] = upload.MultipartUpload.Parts
  for (const Parts of [[first], [first, { PartNumber: 2, ETag: 'not hex' }], []]) {
    const other = s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } })
    expect(await outcomeOf(other)).toBe('404 NoSuchUpload')
  }
  await files.cleanUpAfter(DAY_MS)

  // The SDK compares the checksum, which was combined from those of the parts.
  const { ChecksumCRC64NVME, Body } = await s3.getObject({ Bucket, Key })
  expect([ChecksumCRC64NVME?.length, md5(await Body.transformToByteArray())]).toEqual([
    12,
    md5(WHOLE),
  ])
  const across = await download(s3, Bucket, Key, { Range: `bytes=${5 * MIB - 3}-${5 * MIB + 2}` })
  expect(across).toEqual(WHOLE.subarray(5 * MIB - 3, 5 * MIB + 3))
  expect(await download(s3, Bucket, Key, { PartNumber: 2 })).toEqual(PARTS[1])

  // A part that is copied across both outlives its source.
  const copy = { Bucket, Key: 'copy' }
  const { UploadId } = await s3.createMultipartUpload(copy)
  const source = {
    CopySource: `${Bucket}/${Key}`,
    CopySourceRange: `bytes=${5 * MIB - 9}-${5 * MIB + 9}`,
  }
  const { CopyPartResult } = await s3.uploadPartCopy({
    ...copy,
    UploadId,
    PartNumber: 7,
    ...source,
  })
  const Parts = [{ PartNumber: 7, ETag: CopyPartResult.ETag }]
  await s3.completeMultipartUpload({ ...copy, UploadId, MultipartUpload: { Parts } })
  await s3.deleteObject({ Bucket, Key })
  await files.cleanUpAfter(DAY_MS)
  await files.cleanUpAfter(2 * DAY_MS)
  const expected = WHOLE.subarray(5 * MIB - 9, 5 * MIB + 10)
  expect(CopyPartResult.ETag).toBe(`"${md5(expected)}"`)
  expect(await download(s3, Bucket, 'copy')).toEqual(expected)
  expect(await download(s3, Bucket, 'copy', { Range: 'bytes=10-11' })).toEqual(
    expected.subarray(10, 12),
  )
})

test('a node whose clock is ahead aborts no upload of the others', async () => {
  const upload = await uploadParts(s3, Bucket, Key, ['one'])
  files.deletionClock = { reachedMs: Date.now, stampMs: Date.now }
  files.aheadMs = 30 * DAY_MS
  await files.serviceOn('n2').cleanUp(files.log)
  files.deletionClock = undefined
  files.aheadMs = 0
  expect(await s3.completeMultipartUpload(upload)).toMatchObject({ Key })
})

test('the audit log names an upload that was removed for its age', async () => {
  await uploadParts(s3, Bucket, Key, ['one'])
  files.aheadMs = 30 * DAY_MS
  await files.serviceOn('n2').cleanUp(files.log)
  files.aheadMs = 0
  await expect
    .poll(() => files.node.audited)
    .toContainEqual({
      by: 'service:files',
      action: 'purge',
      subject: expect.stringMatching(`^bucket \\w+/${Bucket}$`),
      detail: `the incomplete upload of ${Key}, which was idle for longer than abort_uploads_after`,
    })
})

test('the audit log omits an upload that receives a part just before its removal', async () => {
  const upload = await uploadParts(s3, Bucket, Key, ['one'])
  const purged = []
  const { map, blobs } = files.node.client('files')
  const auditPurge = (subject) => purged.push(subject)
  const { partition, uploads } = files.serviceOn('n2', { map, blobs, auditPurge }).storeOf('shop')
  const racingUploads = {
    async abort(name, idleSinceMs) {
      if (name.bucket === Bucket) {
        files.aheadMs = 60_000
        await s3.uploadPart({ ...upload, PartNumber: 2, Body: 'two' })
        files.aheadMs = 0
      }
      return uploads.abort(name, idleSinceMs)
    },
  }
  expect(await abortAbandoned(partition, racingUploads, Date.now())).toMatchObject({ ok: true })
  expect(purged).not.toContain(`bucket shop/${Bucket}`)
  expect((await s3.listParts(upload)).Parts).toHaveLength(2)
})

test('refuses lists of parts that are wrong, and keeps the upload', async () => {
  const upload = await uploadParts(s3, Bucket, Key, ['one', 'two'], { ChecksumAlgorithm: 'SHA256' })
  const [one, two] = upload.MultipartUpload.Parts
  const complete = (Parts, more = {}) =>
    outcomeOf(s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts }, ...more }))
  expect(await complete([one, two])).toBe('400 EntityTooSmall')
  expect(await complete([two, one])).toBe('400 InvalidPartOrder')
  expect(await complete([{ ...one, ETag: two.ETag }])).toBe('400 InvalidPart')
  expect(await complete([{ ...one, PartNumber: 3 }])).toBe('400 InvalidPart')
  expect(await complete([])).toBe('400 MalformedXML')
  expect(await complete([two], { ChecksumSHA256: one.ChecksumSHA256 })).toBe('400 BadDigest')
  expect(await complete([two], { Key: 'other' })).toBe('404 NoSuchUpload')
  await s3.putObject({ Bucket, Key, Body: 'there' })
  expect(await complete([two], { IfNoneMatch: '*' })).toBe('412 PreconditionFailed')
  expect(await complete([two])).toBe('ok')
  expect(`${await download(s3, Bucket, Key)}`).toBe('two')
})

test('lists uploads in pages, by key and then by age', async () => {
  const created = []
  for (const key of ['a', 'a', 'b/1', 'b/2', 'c']) {
    created.push(`${key} ${(await s3.createMultipartUpload({ Bucket, Key: key })).UploadId}`)
  }
  const listed = []
  for (let page = { IsTruncated: true }; page.IsTruncated;) {
    const markers = { KeyMarker: page.NextKeyMarker, UploadIdMarker: page.NextUploadIdMarker }
    page = await s3.listMultipartUploads({ Bucket, Delimiter: '/', MaxUploads: 1, ...markers })
    const [upload] = page.Uploads ?? []
    listed.push(upload ? `${upload.Key} ${upload.UploadId}` : page.CommonPrefixes[0].Prefix)
  }
  expect(listed).toEqual([...created.slice(0, 2).sort(), 'b/', created[4]])
})

test('removes an upload that has got no part for a week', async () => {
  const upload = await uploadParts(s3, Bucket, Key, ['part'])
  await files.cleanUpAfter(6 * DAY_MS)
  expect((await s3.listParts(upload)).Parts).toHaveLength(1)
  await files.cleanUpAfter(8 * DAY_MS)
  expect(await outcomeOf(s3.completeMultipartUpload(upload))).toBe('404 NoSuchUpload')
})

test('a SHA checksum is composite, also if the upload was created without one', async () => {
  const { UploadId } = await s3.createMultipartUpload({ Bucket, Key })
  const upload = { Bucket, Key, UploadId }
  const part = { ...upload, PartNumber: 1, Body: 'one', ChecksumAlgorithm: 'SHA256' }
  const { ETag } = await s3.uploadPart(part)
  const ChecksumSHA256 = `${hash('sha256', hash('sha256', 'one', 'buffer'), 'base64')}-1`
  const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] }
  const completed = await s3.completeMultipartUpload({ ...upload, MultipartUpload, ChecksumSHA256 })
  expect(completed).toMatchObject({ ChecksumSHA256, ChecksumType: 'COMPOSITE' })
})
