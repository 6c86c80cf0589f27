/** Buckets and objects as the AWS SDK for JavaScript sees them. */
import { Readable } from 'node:stream'
import { GetObjectCommand, PutObjectCommand, type S3 } from '@aws-sdk/client-s3'
import { getSignedUrl } from '@aws-sdk/s3-request-presigner'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { bytesOf, download, MIB, md5, outcomeOf, uploadParts } from './client.ts'
import { FilesFixture } from './fixture.ts'
import { Signer } from './signer.ts'

let files: FilesFixture
let s3: S3
let Bucket: string
const Key = 'key'

beforeAll(async () => {
  files = await FilesFixture.open()
  s3 = files.client()
})
beforeEach(async () => {
  Bucket = await files.bucket()
})
afterEach(() => expect(files.logged.splice(0)).toEqual([]))
afterAll(() => files.close())

test('creates, lists and deletes buckets, which each blueprint has for itself', async () => {
  const [one, other] = [files.client('one'), files.client('other')]
  await one.createBucket({ Bucket: 'photos' })
  await one.putObject({ Bucket: 'photos', Key, Body: 'mine' })
  await one.createBucket({ Bucket: 'photos' })
  expect((await one.listBuckets()).Buckets.map(({ Name }) => Name)).toEqual(['photos'])
  expect((await other.listBuckets()).Buckets ?? []).toEqual([])
  expect(await outcomeOf(other.getObject({ Bucket: 'photos', Key }))).toBe('404 NoSuchBucket')
  const copy = { Bucket: await files.bucket('own', 'other'), Key, CopySource: `photos/${Key}` }
  expect(await outcomeOf(other.copyObject(copy))).toBe('404 NoSuchBucket')

  expect(await outcomeOf(one.deleteBucket({ Bucket: 'photos' }))).toBe('409 BucketNotEmpty')
  await one.deleteObject({ Bucket: 'photos', Key })
  await one.deleteBucket({ Bucket: 'photos' })
  expect(await outcomeOf(one.headBucket({ Bucket: 'photos' }))).toBe('404 NotFound')
  expect(await outcomeOf(one.putObject({ Bucket: 'photos', Key }))).toBe('404 NoSuchBucket')
  for (const name of ['ab', 'Photos', 'a..b', '10.0.0.1', 'a_b']) {
    expect(await outcomeOf(one.createBucket({ Bucket: name }))).toBe('400 InvalidBucketName')
  }
})

test.each([0, 1, 16_384, 16_385, MIB + 1])('stores %i bytes and gives them back', async (size) => {
  const Body = bytesOf('body', size)
  const { ETag } = await s3.putObject({ Bucket, Key, Body })
  expect(ETag).toBe(`"${md5(Body)}"`)
  expect(md5(await download(s3, Bucket, Key))).toBe(md5(Body))
  expect(await s3.headObject({ Bucket, Key })).toMatchObject({ ETag, ContentLength: size })
})

test('takes every valid key as a name', async () => {
  const keys = ['a/', 'a//b', '/a', '../a', 'a/./b', 'a b+c', ' ', '%2F', '?&=#', '<"&>', 'ä€😀']
  keys.push('line\r\nend', '\ufeffmark', 'x'.repeat(1_024), '__proto__', 'a\\b')
  for (const key of keys) await s3.putObject({ Bucket, Key: key, Body: key })
  for (const key of keys) expect(`${await download(s3, Bucket, key)}`).toBe(key)
  const { Contents } = await s3.listObjectsV2({ Bucket })
  const sorted = keys.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
  expect(Contents.map((it) => it.Key)).toEqual(sorted)
  await s3.deleteObjects({ Bucket, Delete: { Objects: keys.map((key) => ({ Key: key })) } })
  expect((await s3.listObjectsV2({ Bucket })).KeyCount).toBe(0)
  const tooLong = s3.putObject({ Bucket, Key: 'ä'.repeat(513) })
  expect(await outcomeOf(tooLong)).toBe('400 KeyTooLongError')
})

test('keeps metadata, and a copy takes them along or replaces them', async () => {
  const given = {
    ContentType: 'text/plain',
    CacheControl: 'no-cache',
    ContentDisposition: 'attachment; filename="a.txt"',
    ContentEncoding: 'gzip',
    Metadata: { colour: 'light  blue', empty: '' },
  }
  // A stream goes as aws-chunked with a trailer.
  await s3.putObject({ Bucket, Key, Body: Readable.from(['abc']), ContentLength: 3, ...given })
  await s3.copyObject({ Bucket, Key: 'copy', CopySource: `${Bucket}/${Key}` })
  expect(await s3.headObject({ Bucket, Key: 'copy' })).toMatchObject(given)

  const onto = { Bucket, Key, CopySource: `${Bucket}/${Key}`, Metadata: { size: 'small' } }
  expect(await outcomeOf(s3.copyObject(onto))).toBe('400 InvalidRequest')
  await s3.copyObject({ ...onto, MetadataDirective: 'REPLACE' })
  expect((await s3.headObject({ Bucket, Key })).Metadata).toEqual({ size: 'small' })
  expect(`${await download(s3, Bucket, Key)}`).toBe('abc')
  const large = s3.putObject({ Bucket, Key, Metadata: { a: 'x'.repeat(9_000) } })
  expect(await outcomeOf(large)).toBe('400 MetadataTooLarge')
})

test.each([100, 100_000])('serves ranges of %i bytes', async (size) => {
  const Body = bytesOf('ranges', size)
  await s3.putObject({ Bucket, Key, Body })
  const range = (Range) => download(s3, Bucket, Key, { Range })
  expect(await range('bytes=10-19')).toEqual(Body.subarray(10, 20))
  expect(await range(`bytes=${size - 5}-`)).toEqual(Body.subarray(-5))
  expect(await range('bytes=-7')).toEqual(Body.subarray(-7))
  expect(await range(`bytes=${size - 3}-${2 * size}`)).toEqual(Body.subarray(-3))
  expect((await range('bytes=5-1')).length).toBe(size)
  expect(await outcomeOf(range(`bytes=${size}-`))).toBe('416 InvalidRange')
})

test('answers conditional reads', async () => {
  const { ETag } = await s3.putObject({ Bucket, Key, Body: 'a' })
  const { LastModified } = await s3.headObject({ Bucket, Key })
  const status = async (more) => (await outcomeOf(download(s3, Bucket, Key, more))).slice(0, 3)
  const before = new Date(LastModified.getTime() - 1_000)
  expect(await status({ IfMatch: ETag, IfUnmodifiedSince: before })).toBe('ok')
  expect(await status({ IfMatch: '"other"' })).toBe('412')
  expect(await status({ IfUnmodifiedSince: before })).toBe('412')
  expect(await status({ IfNoneMatch: ETag })).toBe('304')
  expect(await status({ IfModifiedSince: LastModified })).toBe('304')
  expect(await status({ IfModifiedSince: before })).toBe('ok')
})

test.each([10, 20_000])('lets one of several conditional writes of %i bytes win', async (size) => {
  const race = async (condition) => {
    const bodies = [1, 2, 3, 4].map((n) => bytesOf(`${n}${JSON.stringify(condition)}`, size))
    const puts = bodies.map((Body) => outcomeOf(s3.putObject({ Bucket, Key, Body, ...condition })))
    const outcomes = await Promise.all(puts)
    expect(outcomes.toSorted()).toEqual([...Array(3).fill('412 PreconditionFailed'), 'ok'])
    const winner = md5(bodies[outcomes.indexOf('ok')])
    expect(md5(await download(s3, Bucket, Key))).toBe(winner)
    return winner
  }
  const first = await race({ IfNoneMatch: '*' })
  await race({ IfMatch: `"${first}"` })
  const stale = s3.deleteObject({ Bucket, Key, IfMatch: first })
  expect(await outcomeOf(stale)).toBe('412 PreconditionFailed')
})

test.each(['CRC32', 'CRC32C', 'CRC64NVME', 'SHA1', 'SHA256'])('checks %s', async (algorithm) => {
  const field = `Checksum${algorithm}`
  const Body = bytesOf('checked', 20_003)
  const put = await s3.putObject({ Bucket, Key, Body, ChecksumAlgorithm: algorithm })
  const head = await s3.headObject({ Bucket, Key, ChecksumMode: 'ENABLED' })
  expect(head[field]).toEqual(expect.any(String))
  const other = s3.putObject({ Bucket, Key, Body: Body.subarray(1), [field]: put[field] })
  expect(await outcomeOf(other)).toBe('400 BadDigest')
  expect(md5(await download(s3, Bucket, Key))).toBe(md5(Body))
})

test('answers 501 to what it does not implement, and leaves the object alone', async () => {
  await s3.putObject({ Bucket, Key, Body: 'kept' })
  const calls = [
    s3.putObjectLegalHold({ Bucket, Key, LegalHold: { Status: 'ON' } }),
    s3.putObjectAcl({ Bucket, Key, GrantRead: 'id=other' }),
    s3.putObject({ Bucket, Key, ACL: 'public-read-write' }),
    s3.putObject({ Bucket, Key, ExpectedBucketOwner: 'other' }),
    s3.putObject({ Bucket, Key, ObjectLockMode: 'COMPLIANCE' }),
    s3.putObject({ Bucket, Key, WebsiteRedirectLocation: '/other' }),
    s3.putObject({ Bucket, Key, StorageClass: 'GLACIER' }),
    s3.deleteObject({ Bucket, Key, IfMatchSize: 1 }),
    s3.putBucketAcl({ Bucket, ACL: 'public-read' }),
    s3.putObject({ Bucket, Key, ServerSideEncryption: 'AES256' }),
    s3.putObject({ Bucket, Key, WriteOffsetBytes: 4 }),
    s3.renameObject({ Bucket, Key, RenameSource: 'other' }),
    s3.deleteObject({ Bucket, Key, VersionId: 'older' }),
    s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }),
    s3.getBucketPolicy({ Bucket }),
    s3.deleteBucketWebsite({ Bucket }),
  ]
  expect(await Promise.all(calls.map(outcomeOf))).toEqual(calls.map(() => '501 NotImplemented'))
  expect(`${await download(s3, Bucket, Key)}`).toBe('kept')
})

test('passes a header that it does not know, and logs its name once', async () => {
  const signer = new Signer(files.endpoint, files.credentials())
  const put = (headers) => signer.send('PUT', `/${Bucket}/${Key}`, headers, 'new')
  expect(await put({ 'x-amz-of-next-year': '1' })).toBe('200')
  expect(await put({ 'x-amz-of-next-year': '2' })).toBe('200')
  expect(files.logged.splice(0)).toMatchObject([{ header: 'x-amz-of-next-year' }])
  // As version 2 of the AWS CLI copies.
  const copy = {
    'x-amz-copy-source': `${Bucket}/${Key}`,
    'x-amz-object-annotation-directive': 'EXCLUDE',
  }
  expect(await signer.send('PUT', `/${Bucket}/copy`, copy)).toBe('200')
})

test.each([
  'if-older',
  'write-offset',
  'rename-to',
  'checksum-blake3',
  'grant-list',
  'new-owner',
  'client-encryption',
  'object-lock-forever',
  'version-label',
])('refuses the unknown header x-amz-%s, which could change the result', async (name) => {
  const signer = new Signer(files.endpoint, files.credentials())
  const headers = { [`x-amz-${name}`]: '1' }
  expect(await signer.send('PUT', `/${Bucket}/${Key}`, headers, 'new')).toBe('501 NotImplemented')
})

test('keeps the tags of an object, which a copy takes over or replaces', async () => {
  const tagsOf = async (key) => (await s3.getObjectTagging({ Bucket, Key: key })).TagSet
  const { ETag } = await s3.putObject({ Bucket, Key, Body: 'a', Tagging: 'b=%E2%82%AC&a' })
  const tags = [
    { Key: 'a', Value: '' },
    { Key: 'b', Value: '€' },
  ]
  const CopySource = `${Bucket}/${Key}`
  await s3.copyObject({ Bucket, Key: 'same', CopySource })
  await s3.copyObject({ Bucket, Key: 'none', CopySource, TaggingDirective: 'REPLACE' })
  await s3.completeMultipartUpload(await uploadParts(s3, Bucket, 'parts', ['a'], { Tagging: 'a' }))
  const all = await Promise.all([Key, 'same', 'none', 'parts'].map(tagsOf))
  expect(all).toEqual([tags, tags, [], tags.slice(0, 1)])

  await s3.putObjectTagging({ Bucket, Key, Tagging: { TagSet: tags.slice(1) } })
  expect(await s3.headObject({ Bucket, Key })).toMatchObject({ ETag, TagCount: 1 })
  const twice = s3.putObjectTagging({ Bucket, Key, Tagging: { TagSet: [...tags, ...tags] } })
  expect(await outcomeOf(twice)).toBe('400 InvalidTag')
  await s3.deleteObjectTagging({ Bucket, Key })
  expect(await tagsOf(Key)).toEqual([])
  expect(await outcomeOf(s3.deleteObjectTagging({ Bucket, Key: 'no' }))).toBe('404 NoSuchKey')
})

test('gives the attributes of an object, with a page of its parts', async () => {
  const bodies = [bytesOf('first', 5 * MIB), 'end']
  const upload = await uploadParts(s3, Bucket, Key, bodies, { ChecksumAlgorithm: 'SHA256' })
  const { ETag, ChecksumSHA256 } = await s3.completeMultipartUpload(upload)
  const ObjectAttributes = ['ETag', 'Checksum', 'ObjectParts', 'ObjectSize']
  const asked = { Bucket, Key, ObjectAttributes, PartNumberMarker: '1' }
  const { ChecksumSHA256: ofLast } = upload.MultipartUpload.Parts[1]
  expect(await s3.getObjectAttributes(asked)).toMatchObject({
    ETag: JSON.parse(ETag),
    ObjectSize: 5 * MIB + 3,
    Checksum: { ChecksumSHA256, ChecksumType: 'COMPOSITE' },
    ObjectParts: {
      TotalPartsCount: 2,
      IsTruncated: false,
      Parts: [{ PartNumber: 2, Size: 3, ChecksumSHA256: ofLast }],
    },
  })
})

test('refuses requests without a valid signature', async () => {
  const as = (accessKeyId, secretAccessKey) => {
    return files.client('shop', { credentials: { accessKeyId, secretAccessKey } }).listBuckets()
  }
  expect(await outcomeOf(as('shop', 'guess'))).toBe('403 SignatureDoesNotMatch')
  expect(await outcomeOf(as('constructor', 'undefined'))).toBe('403 InvalidAccessKeyId')
  const late = files.client('shop', { systemClockOffset: -20 * 60_000 })
  expect(await outcomeOf(late.listBuckets())).toBe('403 RequestTimeTooSkewed')
  expect((await fetch(`${files.endpoint}/${Bucket}`)).status).toBe(403)
})

test('a presigned URL allows its one request, until it expires', async () => {
  const name = { Bucket, Key: 'a b+ä' }
  const put = await getSignedUrl(s3, new PutObjectCommand({ ...name, Metadata: { by: 'form' } }))
  expect((await fetch(put, { method: 'PUT', body: 'sent' })).status).toBe(200)
  const headers = { 'x-amz-copy-source': `${Bucket}/secret` }
  expect((await fetch(put, { method: 'PUT', headers })).status).toBe(403)
  expect((await fetch(put, { method: 'DELETE' })).status).toBe(403)

  const command = new GetObjectCommand({ ...name, ResponseContentDisposition: 'inline; name=€' })
  const get = await getSignedUrl(s3, command)
  const answer = await fetch(get)
  expect([await answer.text(), answer.headers.get('x-amz-meta-by')]).toEqual(['sent', 'form'])
  const disposition = Buffer.from(answer.headers.get('content-disposition'), 'latin1')
  expect(`${disposition}`).toBe('inline; name=€')
  expect((await fetch(get.replace('Expires=900', 'Expires=9000'))).status).toBe(403)
  const old = await getSignedUrl(s3, command, { signingDate: new Date(2020, 0) })
  expect(await (await fetch(old)).text()).toContain('Request has expired')
})

test('keeps a blueprint within its quota, and still lets it overwrite and delete', async () => {
  files.credentials('small', { quota: 100_000 })
  const small = files.client('small')
  const [first, second] = [await files.bucket('one', 'small'), await files.bucket('two', 'small')]
  const put = (bucket, size) => small.putObject({ Bucket: bucket, Key, Body: Buffer.alloc(size) })
  await put(first, 70_000)
  await expect(put(second, 40_000)).rejects.toThrow(/use 69 KB of 98 KB.*raise the quota setting/)
  const copy = small.copyObject({ Bucket: second, Key, CopySource: `${first}/${Key}` })
  expect(await outcomeOf(copy)).toBe('403 QuotaExceeded')
  await put(first, 80_000)
  await small.deleteObject({ Bucket: first, Key })
  const together = await Promise.all([put(first, 60_000), put(second, 60_000)].map(outcomeOf))
  expect(together.toSorted()).toEqual(['403 QuotaExceeded', 'ok'])
})
