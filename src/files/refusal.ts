import type { NoSpace, OutcomeUnknown, Unavailable } from '../base/port.ts'
import { err, type Result } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'

/** S3 error codes that this service returns. */
export type ErrorCode =
  | 'AccessDenied'
  | 'AccessForbidden'
  | 'AuthorizationHeaderMalformed'
  | 'AuthorizationQueryParametersError'
  | 'BadDigest'
  | 'BadRequest'
  | 'BucketAlreadyExists'
  | 'BucketNotEmpty'
  | 'EntityTooLarge'
  | 'EntityTooSmall'
  | 'IncompleteBody'
  | 'InsufficientStorage'
  | 'InternalError'
  | 'InvalidAccessKeyId'
  | 'InvalidArgument'
  | 'InvalidBucketName'
  | 'InvalidDigest'
  | 'InvalidPart'
  | 'InvalidPartOrder'
  | 'InvalidPolicyDocument'
  | 'InvalidRange'
  | 'InvalidRequest'
  | 'InvalidTag'
  | 'InvalidURI'
  | 'KeyTooLongError'
  | 'MalformedPOSTRequest'
  | 'MalformedXML'
  | 'MaxPostPreDataLengthExceededError'
  | 'MetadataTooLarge'
  | 'MissingContentLength'
  | 'NoSuchBucket'
  | 'NoSuchCORSConfiguration'
  | 'NoSuchKey'
  | 'NoSuchLifecycleConfiguration'
  | 'NoSuchTagSet'
  | 'NoSuchUpload'
  | 'NotImplemented'
  | 'PreconditionFailed'
  | 'QuotaExceeded'
  | 'RequestTimeTooSkewed'
  | 'ServiceUnavailable'
  | 'SignatureDoesNotMatch'
  | 'SlowDown'
  | 'TooManyBuckets'
  | 'XAmzContentSHA256Mismatch'

/** An S3 error. `detail` is the message shown to the user. */
export type Refusal = { readonly kind: ErrorCode; readonly detail: string }

export type S3Result<T = undefined> = Result<T, Refusal>

export function refuse(kind: ErrorCode, detail: string): S3Result<never> {
  return err({ kind, detail })
}

/** Converts a map or blob store failure to an S3 error, which is never "not found". */
export function storeFailure(error: Unavailable | OutcomeUnknown | NoSpace): S3Result<never> {
  if (error.kind === 'no-space') return refuse('InsufficientStorage', 'The disks are full.')
  const state = error.kind === 'unavailable' ? 'is unavailable' : 'has not confirmed the write'
  return refuse('ServiceUnavailable', `The cluster ${state}: ${error.reason}. Try again.`)
}

export function notImplemented(what: string): S3Result<never> {
  return refuse('NotImplemented', `Aether does not implement ${what}.`)
}

export function noSuchBucket(bucket: string): S3Result<never> {
  const detail = `This blueprint has no bucket '${bucket}'. Create it: aws s3 mb s3://${shellWord(bucket)}`
  return refuse('NoSuchBucket', detail)
}

export const NO_SUCH_KEY = refuse('NoSuchKey', 'The specified key does not exist.')

export const NO_SUCH_UPLOAD = refuse(
  'NoSuchUpload',
  'The upload does not exist. It may have been completed, aborted, or removed as abandoned.',
)
