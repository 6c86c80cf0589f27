import { hash } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { openS3 } from '../../../src/storage/s3-client/s3.http.ts'
import { startProvider } from './provider.ts'

const BYTES = Buffer.alloc(600_000, 'chunk')

async function storeWithObject() {
  const provider = await startProvider()
  const store = await openS3({ bucket: 'bucket', prefix: '' })
  onTestFinished(() => store.close())
  await store.put('a', BYTES, hash('sha256', BYTES))
  return { provider, store, read: () => store.get('a', BYTES.length) }
}

test('a write has the checksum that Object Lock demands', async () => {
  const { store } = await storeWithObject()
  expect([await store.probe('a'), await store.probe('b')]).toEqual([BYTES.length, undefined])
})

test('a download that breaks off is repeated, but not for ever', async () => {
  const { provider, read } = await storeWithObject()
  provider.brokenDownloads = 2
  expect(BYTES.equals(await read())).toBe(true)
  provider.brokenDownloads = 3
  await expect(read()).rejects.toMatchObject({
    message: expect.stringContaining('was interrupted 3 times'),
    next: expect.stringContaining('reachable'),
  })
})

test.each([
  [403, 'AccessDenied', 'not authorized to perform: kms:Decrypt', 'allow kms:GenerateDataKey'],
  [400, 'KMS.DisabledException', 'the key is disabled', 'KMS key'],
  [403, 'AccessDenied', 'Access Denied', 's3:GetObject'],
  [403, 'AccessDenied', 'object protected by object lock', 'retention'],
  [403, 'InvalidObjectState', 'not valid for the storage class', 'restore-object'],
  [400, 'ExpiredToken', 'The provided token has expired', 'AWS_SESSION_TOKEN'],
  [403, 'QuotaExceeded', 'no room', 'raise its quota'],
  [400, 'AuthorizationHeaderMalformed', 'the region is wrong', 'region of the bucket'],
  [501, 'NotImplemented', 'not now', 'overloaded or failing'],
])('the refusal %i %s (%s) names its cause', async (status, code, text, advice) => {
  const { provider, read } = await storeWithObject()
  provider.refusal = [status, code, text]
  await expect(read()).rejects.toMatchObject({
    message: `cannot read from s3://bucket: ${text}`,
    next: expect.stringContaining(advice),
  })
})

test('so do a refusal without a body, and a store that is stopped', async () => {
  const { provider, store, read } = await storeWithObject()
  provider.refusal = [403, 'AccessDenied', '']
  await expect(store.stat('a')).rejects.toMatchObject({
    message: expect.stringContaining('it returned 403'),
    next: expect.stringContaining('access key'),
  })
  provider.stop()
  await expect(read()).rejects.toMatchObject({
    next: expect.stringContaining('the store is running'),
  })
})

const token = (text) => `<NextContinuationToken>${text}</NextContinuationToken>`
const MORE = '<IsTruncated>true</IsTruncated>'
const LAST = '<IsTruncated>false</IsTruncated>'

test.each([
  ['ends at an empty token', { first: LAST + token('') }, 1],
  ['ends at a last page that has a token', { first: LAST + token('x') }, 1],
  ['follows tokens', { first: MORE + token('x'), x: MORE + token('y'), y: LAST }, 3],
  ['follows a token without IsTruncated', { first: token('x'), x: token('') }, 2],
  ['fails without a token', { first: MORE }, 'missing'],
  ['fails at an empty token', { first: MORE + token('') }, 'missing'],
  [
    'fails if tokens form a cycle',
    { first: MORE + token('x'), x: MORE + token('y'), y: MORE + token('x') },
    'repeated',
  ],
])('a listing %s', async (_, pageEnds, expected) => {
  const { provider, store } = await storeWithObject()
  provider.pageEnds = pageEnds
  const listing = Array.fromAsync(store.list(''))
  if (typeof expected === 'number') expect(await listing).toHaveLength(expected)
  else await expect(listing).rejects.toThrow(`its continuation token is ${expected}`)
})
