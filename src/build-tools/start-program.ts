/** Starts the user's build tools and npm, and explains why one cannot be started. */
import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { spawn } from 'cross-spawn'
import { describeFileError } from '../base/file-error.ts'
import { err, ok, type Result } from '../base/result.ts'
import { type Failure, refused } from '../client/failure.ts'

/** The `cause` of the failure for a program that is not installed. */
export const PROGRAM_NOT_FOUND = 'program-not-found'

type StartOptions = Pick<SpawnOptions, 'env' | 'signal' | 'stdio' | 'timeout'> & {
  readonly cwd?: string
}

/** Starts a program without a shell, and returns once it runs. */
export async function startProgram(
  program: string,
  args: readonly string[],
  options: StartOptions,
): Promise<Result<ChildProcess, Failure>> {
  try {
    // On Windows, `mvn`, `gradlew` and `npm` are batch files, which Node's own `spawn` rejects.
    // cross-spawn throws for what it cannot quote for cmd.exe, such as a path with `%`.
    const child = spawn(program, args, options)
    await once(child, 'spawn')
    // An abort is emitted as an error. Callers see it as the end of the program.
    return ok(child.on('error', () => {}))
  } catch (error) {
    return err(explainStartError(program, options.cwd ?? '.', error))
  }
}

export type ProgramOutput = {
  /** Undefined if a signal, the timeout or an abort ended the program. */
  readonly exitCode: number | undefined
  readonly stdout: string
  readonly stderr: string
}

/** Runs a program without input, and collects its output. */
export async function captureProgram(
  program: string,
  args: readonly string[],
  options: Omit<StartOptions, 'stdio'>,
): Promise<Result<ProgramOutput, Failure>> {
  const started = await startProgram(program, args, {
    ...options,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  if (!started.ok) return started
  const child = started.value
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]?.setEncoding('utf8').on('data', (text: string) => {
      output[name] += text
    })
    // The children of a killed script may keep its pipes open.
    child.once('exit', () => child.killed && child[name]?.destroy())
  }
  return new Promise((done) => {
    child.once('close', (code) =>
      done(ok({ exitCode: child.killed ? undefined : (code ?? undefined), ...output })),
    )
  })
}

function explainStartError(program: string, cwd: string, error: unknown): Failure {
  const failure = (reason: string, next?: string) =>
    refused(`${program} cannot be started: ${reason}`, next)
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  const isPath = basename(program) !== program
  if (code === 'EACCES') return failure('it is not an executable file')
  if (code !== 'ENOENT') return failure(describeFileError(error))
  if (!existsSync(cwd)) return failure(`the directory ${cwd} does not exist`)
  if (isPath && existsSync(resolve(cwd, program))) {
    const next = 'If the script has Windows line ends, convert them.'
    return failure('the interpreter in its first line was not found', next)
  }
  const reason = isPath ? 'there is no such file' : 'it is not on the PATH'
  return { ...failure(reason), cause: PROGRAM_NOT_FOUND }
}
