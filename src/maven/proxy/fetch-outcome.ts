import { ok, type Result } from '../../base/result.ts'

/** Result of a fetch: `copied` if a proxy has cached the file, `absent` if no upstream has it. */
export type FetchOutcome = { readonly kind: 'copied' } | { readonly kind: 'absent' }

export const COPIED: Result<FetchOutcome, never> = ok({ kind: 'copied' })
export const ABSENT: Result<FetchOutcome, never> = ok({ kind: 'absent' })
