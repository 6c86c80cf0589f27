import type { Schema } from './index-types.js'
import type { Result } from './ports.js'

export type AdminSpec<Checked> = {
  readonly name: string
  readonly description: string
  /** The permission that the caller needs. Defaults to `administer`. */
  readonly right?: Action
  /** The method changes nothing, so it also accepts GET and is not audited. */
  readonly readOnly?: boolean
  /** The audit entry. `subject` is a template such as `flag {name}`, filled in from the input. */
  readonly audit?: { readonly action: string; readonly subject?: string }
  /**
   * The schema of the input object. It appears in the OpenAPI document if its library supports
   * Standard JSON Schema.
   */
  readonly input?: Schema<unknown, Checked>
  /** The schema of the result. It is used only for the OpenAPI document. */
  readonly output?: Schema
}

export type AdminMethod = {
  /** Returns the description that `aether slice build` writes into the descriptor. */
  describe(): { readonly name: string }
  /** Validates the input and runs the method in this process. */
  invoke(input: unknown, call: AdminCall): Promise<Result<unknown, object>>
}

export type AdminCall = {
  readonly principal: Principal
  /** Aborted when the client disconnects or the node stops. */
  readonly signal: AbortSignal
  /**
   * Reports the progress of a long-running method to the caller. It may be called for every item.
   */
  progress(event: { message: string; done?: number | undefined; total?: number | undefined }): void
  /** Writes an audit entry, for a method whose `audit` has no subject. */
  audit(subject: string, options?: { readonly action?: string }): Promise<void>
}

/** The caller, as authenticated by the node. */
export type Principal = {
  /** The name of a token or user. Never the token itself. */
  readonly name: string
  readonly isAnonymous: boolean
  /** The only blueprint that a release token may update. */
  readonly releases?: string | undefined
  /** Reports whether the action is allowed on `target`, which defaults to everything. */
  may(action: Action, target?: { readonly repository?: string; readonly groupId?: string }): boolean
}

export type Action = 'read' | 'deploy' | 'delete' | 'administer'
