import type { Conflict, NoSpace, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import type { Permission } from '../../slice/index.ts'

/** Why the repository refuses a request. `detail` is a sentence for the user. */
export type Refusal = {
  readonly kind: RefusalKind
  readonly detail: string
  /**
   * The gist of `detail` for the status line, which is all that Maven 3.8 and Gradle print. It has no
   * text from the request, unless an upstream's explanation repeats the path.
   */
  readonly summary?: string
  /** When it may be worth another try. */
  readonly retryAfterS?: number
  /** The right that the principal lacks. */
  readonly needed?: Permission | undefined
  /** `detail` tells what another repository holds, which not every reader may know. */
  readonly namesOtherRepository?: boolean
  /** What an offline upstream would answer if that other repository had nothing. */
  readonly ifUnknown?: Refusal | undefined
  /** A version of our own is missing, and is `withheld` since a bundle may bring it. */
  readonly isAwaited?: boolean
  /** An upstream without credentials is down or rate limiting, so a group tries its next member. */
  readonly maySkip?: boolean
}

export type RefusalKind =
  /** The request is malformed, whatever the state of the repository. */
  | 'invalid'
  /** A group repository, or a file that the server makes itself. */
  | 'read-only'
  /** The principal is not allowed to do this. */
  | 'forbidden'
  /** The repository's policy does not allow it. */
  | 'policy'
  | 'not-found'
  /**
   * It may exist elsewhere, and is not to be had here. No client remembers that for longer than its
   * build.
   */
  | 'withheld'
  /** A block or the minimum age keeps it from all builds. */
  | 'blocked'
  /** The request came back from an upstream that was asked for this file. */
  | 'looped'
  /** A file that never changes exists with other bytes. */
  | 'exists'
  /** A file and its checksum do not match. */
  | 'mismatch'
  /** The condition that the request has does not hold. */
  | 'precondition'
  | 'too-large'
  | 'no-space'
  /** The repository's quota has no room for it. */
  | 'quota'
  /** Too few replicas or too many requests: try again later. */
  | 'unavailable'
  /** The change may or may not have happened; repeating the request finds out. */
  | 'outcome-unknown'
  /** The client stopped sending; nothing was stored. */
  | 'interrupted'
  /** Stored bytes are damaged and are not handed out. */
  | 'corrupt'

export function refusal(kind: RefusalKind, detail: string): Refusal {
  return { kind, detail }
}

/** The answer depends on the principal: see `refuse`. */
export function forbidden(needed?: Permission): Refusal {
  return {
    kind: 'forbidden',
    detail: 'This requires a token with the necessary permission.',
    needed,
  }
}

/**
 * Translates a refusal of the store for a client. A conflict here means that others keep writing
 * the same key.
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
    case 'outcome-unknown':
      return refusal(
        'outcome-unknown',
        `The server could not confirm whether the change was stored: ${error.reason}. Send the request again.`,
      )
    case 'unavailable':
      return refusal('unavailable', `${error.reason}. Try again.`)
    case 'conflict':
      return refusal('unavailable', 'Other requests are changing this file. Try again.')
  }
}

/** After too many conflicts with other writes of the same file. */
export const FILE_CONTENDED = err(
  refusal('unavailable', 'Too many requests are changing this file. Try again.'),
)

export function invalid(detail: string): Result<never, Refusal> {
  return err(refusal('invalid', detail))
}
