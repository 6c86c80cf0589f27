import type { Conflict, NoSpace, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import type { InvalidInput, Permission } from '../../slice/index.ts'

/** The reason why the repository rejects a request. `detail` is a sentence for the user. */
export type Refusal = {
  readonly kind: RefusalKind
  readonly detail: string
  /**
   * A short form of `detail` for the HTTP status line, which is all that Maven 3.8 and Gradle
   * print. It has no text from the request, except plain coordinates in a command, and a path
   * that an upstream's explanation repeats.
   */
  readonly summary?: string
  /** Seconds after which a retry may succeed. */
  readonly retryAfterS?: number
  /** The permission that the principal is missing. */
  readonly needed?: Permission | undefined
  /** The invalid inputs that `detail` describes. */
  readonly inputs?: readonly InvalidInput[]
  /** Whether `detail` reveals the content of another repository, which some readers may not see. */
  readonly namesOtherRepository?: boolean
  /**
   * The error to send instead to readers who may not see the repository that `detail` reveals. It
   * is the error that an offline upstream would give if that repository were empty.
   */
  readonly ifUnknown?: Refusal | undefined
  /**
   * Whether the error is `withheld` because one of our own versions is missing, and a bundle may
   * still deliver it.
   */
  readonly isAwaited?: boolean
  /**
   * Whether a group may try its next member, because an upstream without credentials is down or
   * rate limiting.
   */
  readonly maySkip?: boolean
  /**
   * Whether an upstream is down, rate limiting or rejecting its password, which says nothing about
   * the file. A group ignores this error if the upstream is known to lack the file.
   */
  readonly isUpstreamDown?: boolean
  /** Set if a write with an unknown outcome has lost to another write. See `hasMetConflict`. */
  readonly isConflict?: true
}

export type RefusalKind =
  /** The request is malformed, whatever the state of the repository. */
  | 'invalid'
  /**
   * The target cannot be changed this way, such as a group repository, a closed stage or a file
   * that the server generates.
   */
  | 'read-only'
  /** The principal is not allowed to do this. */
  | 'forbidden'
  /** The repository's policy does not allow it. */
  | 'policy'
  | 'not-found'
  /**
   * The file may exist elsewhere, but is not available here. No client caches this response beyond
   * its current build.
   */
  | 'withheld'
  /** A block, an advisory or the minimum age denies the file to all builds. */
  | 'blocked'
  /** Proxy loop: the request came back from an upstream that this server queried for the file. */
  | 'looped'
  /** An immutable file already exists with different content. */
  | 'exists'
  /** A file and its checksum do not match. */
  | 'mismatch'
  /** A precondition of the request does not hold. */
  | 'precondition'
  | 'too-large'
  | 'no-space'
  /** The repository's quota would be exceeded. */
  | 'quota'
  /** A temporary error, such as too few replicas, too many requests or an upstream that is down. */
  | 'unavailable'
  /** The change may or may not have been applied. Repeating the request shows which. */
  | 'outcome-unknown'
  /** The client stopped sending; nothing was stored. */
  | 'interrupted'
  /** The stored content is damaged, and is not served. */
  | 'corrupt'

export function refusal(kind: RefusalKind, detail: string): Refusal {
  return { kind, detail }
}

/**
 * Creates a permission error. Its HTTP response depends on the principal: see `problem.http.ts`.
 */
export function forbidden(needed?: Permission): Refusal {
  return {
    kind: 'forbidden',
    detail: 'This requires a token with the necessary permission.',
    needed,
  }
}

/**
 * Converts a store error into an error for the client. A conflict here means that other requests
 * keep writing the same key.
 */
export function storeRefusal(
  error: Unavailable | OutcomeUnknown | NoSpace | Pick<Conflict, 'kind'>,
): Refusal {
  switch (error.kind) {
    case 'no-space':
      return refusal(
        'no-space',
        "The server's disk is full; nothing was stored. Try again after freeing space.",
      )
    case 'outcome-unknown': {
      const unknown = refusal(
        'outcome-unknown',
        `The server could not confirm whether the change was stored: ${error.reason}. Send the request again.`,
      )
      return error.isConflict ? { ...unknown, isConflict: true } : unknown
    }
    case 'unavailable':
      return refusal('unavailable', `${error.reason}. Try again.`)
    case 'conflict':
      return refusal('unavailable', 'Other requests are changing this file. Try again.')
  }
}

/** The result after too many conflicts with other writes of the same file. */
export const FILE_CONTENDED = err(
  refusal('unavailable', 'Too many requests are changing this file. Try again.'),
)

export function invalid(detail: string): Result<never, Refusal> {
  return err(refusal('invalid', detail))
}

/** Rejects a value that the user entered. The console shows the error at the field that has it. */
export function invalidValue(value: string, detail: string): Result<never, Refusal> {
  return err({ kind: 'invalid', detail, inputs: [{ name: '', value, text: detail }] })
}
