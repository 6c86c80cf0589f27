import { ok, type Result } from '../../base/result.ts'

/**
 * Result of a fetch: `copied` if a proxy has cached the file, and `absent` if the file counts as
 * missing upstream.
 */
export type FetchOutcome = { readonly kind: 'copied' } | { readonly kind: 'absent' }

export const COPIED: Result<FetchOutcome, never> = ok({ kind: 'copied' })
export const ABSENT: Result<FetchOutcome, never> = ok({ kind: 'absent' })
