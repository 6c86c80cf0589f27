import { expect, test } from 'vitest'
import { formatS3Url, parseS3Url } from '../../../src/storage/s3-client/index.ts'

test.each([
  ['s3://company', 's3://company'],
  ['S3://company/', 's3://company'],
  ['s3://company//aether/prod/', 's3://company/aether/prod'],
  ['s3://my.company/a b+c%20', 's3://my.company/a b+c%20'],
])('%s is %s', (given, meant) => {
  expect(formatS3Url(parseS3Url(given))).toBe(meant)
})

test.each(['s3://', 's3:///prefix', 'company/prefix', 's3://a b/c', 's3://company/../other'])(
  '%s is refused',
  (given) => expect(parseS3Url(given)).toBeUndefined(),
)
