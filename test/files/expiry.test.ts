/** Lifecycle rules, with the clean-up as it would run days later. */
import type { S3 } from '@aws-sdk/client-s3'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { outcomeOf } from './client.ts'
import { FilesFixture } from './fixture.ts'

const DAY_MS = 86_400_000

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
afterAll(() => files.close())

const TEMPORARY = {
  ID: 'tmp',
  Status: 'Enabled',
  Filter: { Prefix: 'tmp/' },
  Expiration: { Days: 2 },
}

function setRules(...Rules) {
  return s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules } })
}

async function keys() {
  const { Contents = [] } = await s3.listObjectsV2({ Bucket })
  return Contents.map(({ Key }) => Key)
}

test('deletes the objects of a prefix after their days, and no others', async () => {
  const disabled = { ...TEMPORARY, ID: 'off', Status: 'Disabled', Filter: { Prefix: '' } }
  await setRules(TEMPORARY, disabled)
  const { Rules } = await s3.getBucketLifecycleConfiguration({ Bucket })
  expect(Rules).toEqual([TEMPORARY, disabled])
  for (const Key of ['kept', 'tmp/a', 'tmpfile']) await s3.putObject({ Bucket, Key, Body: 'a' })
  await files.cleanUpAfter(2 * DAY_MS - 60_000)
  expect(await keys()).toEqual(['kept', 'tmp/a', 'tmpfile'])
  await files.cleanUpAfter(3 * DAY_MS)
  expect(await keys()).toEqual(['kept', 'tmpfile'])
})

test('deletes nothing by a rule that was removed, or that of an earlier bucket', async () => {
  await setRules(TEMPORARY)
  await s3.deleteBucketLifecycle({ Bucket })
  const read = () => outcomeOf(s3.getBucketLifecycleConfiguration({ Bucket }))
  expect(await read()).toBe('404 NoSuchLifecycleConfiguration')
  await setRules(TEMPORARY)
  await s3.deleteBucket({ Bucket })
  await s3.createBucket({ Bucket })
  await s3.putObject({ Bucket, Key: 'tmp/a', Body: 'a' })
  await files.cleanUpAfter(30 * DAY_MS)
  expect(await keys()).toEqual(['tmp/a'])
})

test('applies a new rule at once, to objects by date and to open uploads', async () => {
  await s3.putObject({ Bucket, Key: 'old/a', Body: 'a' })
  for (const Key of ['tmp/open', 'open']) await s3.createMultipartUpload({ Bucket, Key })
  await setRules({ ...TEMPORARY, AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 } })
  await files.cleanUpAfter(2 * DAY_MS)
  const { Uploads } = await s3.listMultipartUploads({ Bucket })
  expect(Uploads.map(({ Key }) => Key)).toEqual(['open'])
  await setRules({
    Status: 'Enabled',
    Prefix: 'old/',
    Expiration: { Date: new Date('2020-01-01') },
  })
  await files.cleanUpAfter(2 * DAY_MS)
  expect(await keys()).toEqual([])
})

test.each([
  ['a tag as its filter', { Filter: { Tag: { Key: 'a', Value: 'b' } } }, '501 NotImplemented'],
  ['a size as its filter', { Filter: { ObjectSizeGreaterThan: 1 } }, '501 NotImplemented'],
  ['a transition', { Transitions: [{ Days: 1, StorageClass: 'GLACIER' }] }, '501 NotImplemented'],
  ['no filter', { Filter: undefined }, '400 MalformedXML'],
  ['no action', { Expiration: undefined }, '400 InvalidRequest'],
  ['no days', { Expiration: { Days: 0 } }, '400 InvalidArgument'],
  ['a time of day', { Expiration: { Date: new Date(1_000) } }, '400 InvalidArgument'],
])('refuses a rule with %s', async (_case, change, outcome) => {
  expect(await outcomeOf(setRules({ ...TEMPORARY, ...change }))).toBe(outcome)
})
