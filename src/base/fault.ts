/**
 * An error in the environment, such as a disk, a data format or another process, that an operator
 * must fix. `code` is stable, and `next` tells the operator what to do.
 */
export class AetherError extends Error {
  override readonly name = 'AetherError'
  readonly code: FaultCode
  readonly next: string

  constructor(code: FaultCode, message: string, next: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    this.next = next
  }
}

/** Reports whether the error means that stored data is damaged. Other data can still be served. */
export function isDamage(error: unknown): error is AetherError {
  return error instanceof AetherError && error.code === 'data-damaged'
}

/** Codes of `AetherError`. Add a code only if a caller handles it. */
export type FaultCode =
  | 'backup-failed'
  | 'data-directory-in-use'
  | 'data-directory-foreign'
  | 'data-damaged'
  | 'data-format-newer'
  | 'disk-failed'
  | 'drained'
  | 'join-refused'
  | 'listen-refused'
  | 'member-too-old'
  | 'membership-lost'
  | 'no-space'
  | 'not-enrolled'
  | 'object-store-failed'
  | 'settings-refused'
  | 'slice-refused'
  | 'tls-refused'
