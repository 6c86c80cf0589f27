import { err, type Result } from '../../base/result.ts'
import type { AdminRefusal, InlineContext } from '../../slice/index.ts'
import type { Backend } from './backend.ts'
import type { BundleKeys } from './bundle-keys.ts'

/** What the admin methods work with while the repository runs. */
export type AdminParts = {
  readonly backend: Backend
  readonly keys: BundleKeys
  readonly context: Pick<InlineContext, 'cluster' | 'recordings' | 'clock' | 'map' | 'newRequestId'>
}

const SEE_REPOSITORIES = 'List the current repositories: aether repo list'

type Refused = { readonly kind: string; readonly detail: string; readonly next?: string }

/** A result of the backend, with the next step in its refusal. */
export function explained<T>(result: Result<T, Refused>): Result<T, AdminRefusal> {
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

/** Nothing is stored that an older node would ignore, and then answer with "no such file". */
export const MIXED_CLUSTER = err({
  kind: 'unavailable',
  detail: 'Some nodes are down, or run an Aether version that does not support this.',
  next: 'Check the nodes: aether cluster status',
})
