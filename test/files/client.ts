/** The AWS SDK for JavaScript, and short forms of what most tests do with it. */
import { createHash } from 'node:crypto'
import { S3 } from '@aws-sdk/client-s3'
import { SEED } from '../support/fixture/seed.ts'

process.env['AWS_EC2_METADATA_DISABLED'] = 'true'

export const MIB = 1_024 ** 2

export function s3Client(endpoint: string, credentials, options = {}): S3 {
  const logger = { debug() {}, info() {}, warn() {}, error() {} }
  return new S3({ endpoint, credentials, region: 'us-east-1', logger, ...options })
}

/** The same bytes for the same name and seed. */
export function bytesOf(name: string, sizeBytes: number): Buffer {
  return createHash('shake128', { outputLength: sizeBytes }).update(`${SEED} ${name}`).digest()
}

export function md5(bytes: Uint8Array): string {
  return createHash('md5').update(bytes).digest('hex')
}

export async function download(s3: S3, Bucket: string, Key: string, more = {}): Promise<Buffer> {
  const { Body } = await s3.getObject({ Bucket, Key, ...more })
  return Buffer.from(await Body.transformToByteArray())
}

/** `404 NoSuchKey`, or `ok`. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    (error) => (error.$metadata ? `${error.$metadata.httpStatusCode} ${error.name}` : `${error}`),
  )
}

/** Uploads the parts. The result is the input of `completeMultipartUpload`. */
export async function uploadParts(s3: S3, Bucket: string, Key: string, bodies, more = {}) {
  const { UploadId } = await s3.createMultipartUpload({ Bucket, Key, ...more })
  const { ChecksumAlgorithm } = more
  const uploads = bodies.map(async (Body, at) => {
    const part = { Bucket, Key, UploadId, PartNumber: at + 1, Body, ChecksumAlgorithm }
    const { $metadata: _, ...answer } = await s3.uploadPart(part)
    return { PartNumber: at + 1, ...answer }
  })
  return { Bucket, Key, UploadId, MultipartUpload: { Parts: await Promise.all(uploads) } }
}
