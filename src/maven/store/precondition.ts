/**
 * Conditional uploads and deletes (RFC 9110 §13.1.1, §13.1.2), which let several writers update one
 * file safely. Build tools do not send these headers.
 */
import { err, ok, type Result } from '../../base/result.ts'
import { matchesEtag } from '../model/conditional-request.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { type FileRecord, isQuarantined } from './record.ts'

/** The unparsed request headers. At least one is present. */
export type Precondition = {
  readonly ifMatch: string | undefined
  readonly ifNoneMatch: string | undefined
}

type Headers = {
  readonly 'if-match'?: string | undefined
  readonly 'if-none-match'?: string | undefined
}

/**
 * Returns the request's precondition. It allocates nothing for the usual upload, which has none.
 */
export function preconditionOf(headers: Headers): Precondition | undefined {
  const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = headers
  return ifMatch === undefined && ifNoneMatch === undefined ? undefined : { ifMatch, ifNoneMatch }
}

/**
 * Valid header values: `*`, or a list of quoted ETags. Anything else is rejected, because ignoring
 * it would overwrite the file that the client meant to protect.
 */
const ETAGS = /^(?:\*|(?:W\/)?"[^"]*"(?: *, *(?:W\/)?"[^"]*")*)$/

/**
 * Returns an error unless the precondition holds for `record`. A quarantined file counts as absent,
 * because nobody can read it.
 */
export function checkPrecondition(
  { ifMatch, ifNoneMatch }: Precondition,
  record: FileRecord | undefined,
): Result<void, Refusal> {
  if ([ifMatch, ifNoneMatch].some((value) => value !== undefined && !ETAGS.test(value))) {
    return err(refusal('invalid', 'If-Match and If-None-Match must be * or quoted ETags.'))
  }
  const etag = record === undefined || isQuarantined(record) ? undefined : record.sums.sha256
  const matchesFile = (header: string, comparison: 'strongly' | 'weakly') =>
    etag !== undefined && matchesEtag(header, etag, comparison)
  if (ifMatch !== undefined && !matchesFile(ifMatch, 'strongly')) {
    const detail = 'No file matches If-Match. Nothing was changed.'
    return err(refusal('precondition', detail))
  }
  if (ifNoneMatch !== undefined && matchesFile(ifNoneMatch, 'weakly')) {
    const detail = 'The file already exists and matches If-None-Match. Nothing was changed.'
    return err(refusal('precondition', detail))
  }
  return ok(undefined)
}

/**
 * Returns the error for a precondition on a request that changes anything other than the single
 * file at its path.
 */
export function preconditionUnsupported(): Refusal {
  return refusal(
    'invalid',
    'If-Match and If-None-Match apply only to single files. They do not apply to directories, metadata or ' +
      'checksums. They also do not apply to SNAPSHOT names, because each SNAPSHOT upload is a new build. ' +
      'Send the request without these headers.',
  )
}
