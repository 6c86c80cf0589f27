import type { Infer } from '../../api-types/endpoint.ts'
import type { changeRepository } from '../../api-types/repositories.ts'
import { err, type Result } from '../../base/result.ts'
import type { AdminCall, AdminRefusal, InlineContext } from '../../slice/index.ts'
import type { Backend } from './backend.ts'
import type { BundleKeys } from './bundle-keys.ts'

/** Dependencies of the admin methods. They exist only while the repository service runs. */
export type AdminParts = {
  readonly backend: Backend
  readonly keys: BundleKeys
  /** Checks the `plan` of a change against what the cleanup rules would then remove. */
  readonly confirmRules: (
    change: Infer<typeof changeRepository.input>,
    call: AdminCall,
  ) => Promise<Result<void, AdminRefusal>>
  readonly context: Pick<InlineContext, 'cluster' | 'recordings' | 'clock' | 'map' | 'newRequestId'>
}

const SEE_REPOSITORIES = 'List the current repositories: aether repo list'

type BackendError = { readonly kind: string; readonly detail: string; readonly next?: string }

/**
 * Converts a backend result to an admin result, and adds a suggested next step where one is needed.
 * An error of a kind that is not listed here becomes `unavailable`.
 */
export function withNextStep<T>(result: Result<T, BackendError>): Result<T, AdminRefusal> {
  if (result.ok) return result
  const { kind, detail, next = SEE_REPOSITORIES } = result.error
  switch (kind) {
    case 'invalid':
    case 'not-found':
    case 'forbidden':
    case 'quota':
    case 'blocked':
      return result
    case 'exists':
    case 'read-only':
    case 'outcome-unknown':
      return err({ kind, detail, next })
    default:
      return err({ kind: 'unavailable', detail, next })
  }
}

/**
 * Error for an anonymous reader who asks what builds have requested. Methods cannot declare the
 * right `monitor`, since the previous release rejects a method list with an unknown right.
 */
export const NEEDS_TOKEN = err({
  kind: 'forbidden',
  detail: 'This requires a token that may read everything.',
} as const)
