/**
 * Conditions on uploads and removals (RFC 9110 §13.1.1, §13.1.2), with which several writers can
 * share a file. No build tool sends any.
 */
import { err, ok, type Result } from '../../base/result.ts'
import { namesEtag } from '../model/conditional-request.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { type FileRecord, isQuarantined } from './record.ts'

/** The request's headers as they came; at least one of them did. */
export type Precondition = {
  readonly ifMatch: string | undefined
  readonly ifNoneMatch: string | undefined
}

type Headers = {
  readonly 'if-match'?: string | undefined
  readonly 'if-none-match'?: string | undefined
}

/** Called for every upload, of which nearly none has one. */
export function preconditionOf(headers: Headers): Precondition | undefined {
  const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = headers
  return ifMatch === undefined && ifNoneMatch === undefined ? undefined : { ifMatch, ifNoneMatch }
}

/**
 * `*`, or ETags with their quotes. Anything else is refused: ignoring it would overwrite what the
 * client meant to protect.
 */
const ETAGS = /^(?:\*|(?:W\/)?"[^"]*"(?: *, *(?:W\/)?"[^"]*")*)$/

/**
 * Refuses unless the condition holds for `record`. A quarantined file counts as absent, since
 * nobody can read it.
 */
export function checkPrecondition(
  { ifMatch, ifNoneMatch }: Precondition,
  record: FileRecord | undefined,
): Result<void, Refusal> {
  if ([ifMatch, ifNoneMatch].some((value) => value !== undefined && !ETAGS.test(value))) {
    return err(refusal('invalid', 'If-Match and If-None-Match must be * or quoted ETags.'))
  }
  const etag = record === undefined || isQuarantined(record) ? undefined : record.sums.sha256
  if (ifMatch !== undefined && (etag === undefined || !namesEtag(ifMatch, etag, 'strongly'))) {
    const detail = 'No file matches If-Match. Nothing was changed.'
    return err(refusal('precondition', detail))
  }
  if (ifNoneMatch !== undefined && etag !== undefined && namesEtag(ifNoneMatch, etag, 'weakly')) {
    const detail = 'The file already exists and matches If-None-Match. Nothing was changed.'
    return err(refusal('precondition', detail))
  }
  return ok(undefined)
}

/** For requests that change something else than the one file that their path names. */
export function notConditional(): Refusal {
  return refusal(
    'invalid',
    'If-Match and If-None-Match apply only to single files. They do not apply to directories, metadata or ' +
      'checksums. They also do not apply to SNAPSHOT names, because each SNAPSHOT upload is a new build. ' +
      'Send the request without these headers.',
  )
}
