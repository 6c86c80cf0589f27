import type { Schema } from './index-types.js'
import type { Result } from './ports.js'

export type AdminSpec<Checked> = {
  readonly name: string
  readonly description: string
  /** What the caller needs; `administer` if absent. */
  readonly right?: Action
  /** It changes nothing, so it takes GET too and is not audited. */
  readonly readOnly?: boolean
  /** `subject` is a template such as `flag {name}`, filled from the input. */
  readonly audit?: { readonly action: string; readonly subject?: string }
  /** Of an object. It is in the OpenAPI document if its library knows Standard JSON Schema. */
  readonly input?: Schema<unknown, Checked>
  /** Only for the OpenAPI document. */
  readonly output?: Schema
}

export type AdminMethod = {
  /** What `aether slice build` writes into the descriptor. */
  describe(): { readonly name: string }
  /** Checks the input and runs the method in this process. */
  invoke(input: unknown, call: AdminCall): Promise<Result<unknown, object>>
}

export type AdminCall = {
  readonly principal: Principal
  /** Aborts when the client disconnects or the node stops. */
  readonly signal: AbortSignal
  /** Shown to the caller of a long method. It may be called for every item. */
  progress(event: { message: string; done?: number | undefined; total?: number | undefined }): void
  /** Writes an audit entry, for a method whose `audit` has no subject. */
  audit(subject: string, options?: { readonly action?: string }): Promise<void>
}

/** Who has called, as the node has authenticated them. */
export type Principal = {
  /** The name of a token or user; never the token. */
  readonly name: string
  readonly isAnonymous: boolean
  /** The one blueprint that a release token may update. */
  readonly releases?: string | undefined
  /** Whether the action is allowed on `target`, by default on everything. */
  may(action: Action, target?: { readonly repository?: string; readonly groupId?: string }): boolean
}

export type Action = 'read' | 'deploy' | 'delete' | 'administer'
