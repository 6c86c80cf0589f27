import { describeFileError } from '../base/file-error.ts'
import type { Permission } from '../slice/index.ts'

/**
 * A command failure. `message` describes the problem, and `next` says what to do about it. Both are
 * shown to the user, so they must not contain a token.
 */
export type Failure = {
  readonly kind: 'refused' | 'bad-usage' | 'no-connection'
  readonly message: string
  readonly next?: string | undefined
  /** Additional details, one per line. */
  readonly lines?: readonly string[] | undefined
  /** Partial results to include in the JSON output. */
  readonly data?: object
  /** The HTTP status, if a server rejected the request. */
  readonly statusCode?: number
  /** A kebab-case code that is more specific than `kind`, such as the kind of a server's error. */
  readonly cause?: string | undefined
  /** The server's error, if a server rejected the request. */
  readonly problem?: ServerProblem
}

/** The parts of a server's error, for commands that present it in their own way. */
export type ServerProblem = {
  /**
   * The first line of the server's message, without the status and request that `Failure.message`
   * may end with.
   */
  readonly detail: string
  /** The permission that the token is missing. */
  readonly needed?: Permission | undefined
  /** The errors in a submitted file. */
  readonly faults: readonly {
    readonly kind?: string | undefined
    readonly line?: number | undefined
    readonly detail: string
  }[]
}

/** Returns the process exit code for a failure. */
export function exitCodeOf(failure: Failure): number {
  switch (failure.kind) {
    case 'refused':
      return 1
    case 'bad-usage':
      return 2
    case 'no-connection':
      return 3
  }
}

/** Creates a failure for a valid command that the server, a file or a rule prevents. */
export function refused(message: string, next?: string): Failure {
  return { kind: 'refused', message, next }
}

/** Creates a failure for a wrong or incomplete command line. */
export function badUsage(message: string, next?: string): Failure {
  return { kind: 'bad-usage', message, next }
}

/** Converts a file system error into a readable failure. */
export function fileFailure(path: string, error: unknown): Failure {
  return refused(`${path}: ${describeFileError(error)}`)
}

/** Reports whether the server is down or failing, so that a later attempt may succeed. */
export function isUnavailable({ kind, statusCode = 0 }: Failure): boolean {
  return kind === 'no-connection' || statusCode >= 500
}
