import type { Readable, Writable } from 'node:stream'
import type { Result } from '../../base/result.ts'
import type { Environment } from '../../client/caller.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'

export type Session = {
  readonly server: Server
  /** The last `--repository` value, if any. */
  readonly repository: string | undefined
  /** All `--repository` values, for commands that accept several. */
  readonly repositories: readonly string[]
  readonly environment: CliEnvironment
  /** True with `--json`, which reserves stdout for a single JSON document. */
  readonly json: boolean
}

/**
 * The process's streams and environment. They are injected so that a command can run inside another
 * process.
 */
export type CliEnvironment = Environment & {
  readonly stdin: Readable & { readonly isTTY?: boolean }
  readonly stdout: Writable & { readonly isTTY?: boolean }
  readonly stderr: Writable & { readonly isTTY?: boolean }
}

/**
 * A command's result: `data` for `--json`, and `text` for humans. `data` is undefined if the
 * command has printed its own output.
 */
export type Report = {
  readonly data: object | undefined
  readonly text: string
  /**
   * The exit code of a program that the command ran, or 1 if the report shows a failure. Defaults
   * to 0.
   */
  readonly exitCode?: number
}

export type CommandOutcome = Promise<Result<Report, Failure>>
