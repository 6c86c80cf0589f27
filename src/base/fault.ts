/**
 * The environment is broken (a disk, a format, another process): the node stops and an operator
 * acts. `code` is stable; `next` is what the operator can do about it.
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

/** Whether stored data turned out to be damaged. What is beside it can go on being served. */
export function isDamage(error: unknown): error is AetherError {
  return error instanceof AetherError && error.code === 'data-damaged'
}

/** A code exists only where some caller reacts to it. */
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
  | 'membership-lost'
  | 'no-space'
  | 'not-enrolled'
  | 'object-store-failed'
  | 'settings-refused'
  | 'slice-refused'
  | 'tls-refused'
