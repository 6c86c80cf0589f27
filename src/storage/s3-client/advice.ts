/** The error of a failed call, from the SDK or the operating system. */
export type S3Failure = {
  /** S3's error code, or the name of the error class. */
  readonly name: string
  readonly message: string
  /** The system error code, such as `ECONNREFUSED`. */
  readonly code?: string | undefined
  readonly $metadata?: { readonly httpStatusCode?: number | undefined }
}

const PERMISSIONS_ADVICE =
  'Allow s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket for these credentials.'

/** Returns advice on how to fix the cause of a failed call. */
export function adviceFor(failure: S3Failure): string {
  const { name, message } = failure
  // S3 reports a KMS denial as AccessDenied, so only the message distinguishes the two.
  if (name.startsWith('KMS.') || /\bkms:/.test(message)) {
    return "Enable the bucket's KMS key, and allow kms:GenerateDataKey and kms:Decrypt on it."
  }
  if (/object lock|\bWORM\b/i.test(message)) {
    return 'Object Lock protects the object. Check the retention settings of the bucket.'
  }
  if (/quota|storage ?full/i.test(`${name} ${message}`)) {
    return 'Free up space in the object store, or raise its quota.'
  }
  return adviceForCode(name) ?? adviceForStatusOrConnection(failure)
}

function adviceForCode(name: string): string | undefined {
  switch (name) {
    case 'CredentialsProviderError':
    case 'InvalidAccessKeyId':
    case 'SignatureDoesNotMatch':
      return 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE.'
    case 'ExpiredToken':
    case 'InvalidToken':
      return 'Renew the temporary credentials: AWS_SESSION_TOKEN is no longer valid.'
    case 'RequestTimeTooSkewed':
      return 'Correct the system clock.'
    case 'NoSuchBucket':
      return 'Create the bucket: aws s3 mb s3://<bucket>'
    case 'AccessDenied':
      return `Check the access key and its secret. ${PERMISSIONS_ADVICE}`
    case 'InvalidObjectState':
      return 'Restore the object with aws s3api restore-object, and remove the lifecycle rule that archived it.'
    case 'AuthorizationHeaderMalformed':
    case 'PermanentRedirect':
      return 'Set AWS_REGION to the region of the bucket.'
    case 'BadDigest':
    case 'XAmzContentSHA256Mismatch':
      return 'The data was corrupted in transit. Check the proxies between this machine and the store.'
    default:
      return undefined
  }
}

/** Reports whether the connection could not be made, broke or timed out. */
export function isConnectionFailure({ name, code = '' }: S3Failure): boolean {
  return /^E[A-Z_]+$/.test(code) || name === 'TimeoutError' || name === 'AbortError'
}

function adviceForStatusOrConnection(failure: S3Failure): string {
  const { code = '', $metadata } = failure
  const status = $metadata?.httpStatusCode ?? 0
  // A HEAD response has no body, and therefore no error code.
  if (status === 403) return `Check the access key and its secret. ${PERMISSIONS_ADVICE}`
  if (status === 429 || status >= 500) return 'The store is overloaded or failing. Try again later.'
  if (/CERT|UNABLE_TO_VERIFY/.test(code)) {
    return "Check the store's certificate. For a private CA, set NODE_EXTRA_CA_CERTS to its certificate file."
  }
  if (isConnectionFailure(failure)) {
    return 'Check that the store is running and reachable, and that AWS_ENDPOINT_URL_S3 is correct.'
  }
  return 'Check AWS_REGION. If the store is not Amazon S3, also check AWS_ENDPOINT_URL_S3.'
}
