import { errorMessage } from '../base/text.ts'

/**
 * A command failure. `message` describes the problem, and `next` says what to do about it. Both are
 * shown to the user and never contain a token.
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
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  const descriptions: Record<string, string> = {
    ENOENT: 'there is no such file or directory',
    EACCES: 'permission denied',
    EPERM: 'permission denied',
    EISDIR: 'it is a directory',
    ENOTDIR: 'a part of the path is not a directory',
    ENOSPC: 'the disk is full',
    EROFS: 'the file system is read-only',
  }
  const reason = errorMessage(error)
  return refused(`${path}: ${descriptions[code] ?? reason}`)
}

/** Reports whether the server is down or failing, so that a later attempt may succeed. */
export function isUnavailable({ kind, statusCode = 0 }: Failure): boolean {
  return kind === 'no-connection' || statusCode >= 500
}
