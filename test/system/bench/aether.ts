import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { PREVIOUS_RELEASE } from '../../../src/base/previous-release.ts'
import { newTokenIn } from '../../support/fixture/admin-token.ts'
import { withoutTokensFor } from '../../support/fixture/environment.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { PinnedProcess, SERVER_CORE } from './process.ts'
import { emptyFiles, type Server, untilReady } from './server.ts'

export type AetherOptions = {
  /** An existing directory for the data and the log. */
  readonly directory: string
  readonly cacheBytesMax?: number
  /** `SERVER_CORE` if absent; 'any' to share the machine with others that are measured. */
  readonly core?: 'any'
  /** Further ones for `aether start`. */
  readonly flags?: readonly string[]
  /** Flags for Node, to profile the server by hand. */
  readonly nodeFlags?: readonly string[]
  /** The command that runs `aether`, instead of this Node with those flags. */
  readonly program?: readonly string[]
}

export type AetherServer = Server & {
  /** What a first start has printed. */
  adminToken(): string | undefined
}

export const LAUNCHER = fileURLToPath(new URL('../../../bin/aether.mjs', import.meta.url))

/** Unpacks the previous release into `directory`, and returns its `program`. */
export function previousProgram(directory: string): string[] {
  const root = unpackReleasedProgram(PREVIOUS_RELEASE, directory)
  return [process.execPath, join(root, 'bin/aether.mjs')]
}

/** Starts a node of this working tree with default settings, but open, on a free port. Resolves when it is ready. */
export async function startAether(options: AetherOptions): Promise<AetherServer> {
  const { directory, cacheBytesMax, core, flags = [], nodeFlags = [] } = options
  const logPath = join(directory, 'aether.log')
  const log = openSync(logPath, 'a')
  const program = new PinnedProcess(
    [
      ...(options.program ?? [process.execPath, ...nodeFlags, LAUNCHER]),
      ...['start', '--data', join(directory, 'data'), '--host', '127.0.0.1', '--port', '0'],
      ...flags,
    ],
    {
      ...(core === 'any' ? {} : { core: SERVER_CORE }),
      stdout: 'pipe',
      stderr: log,
      env: {
        ...withoutTokensFor(options.program?.at(-1) ?? LAUNCHER),
        ...(cacheBytesMax !== undefined && { AETHER_CACHE_BYTES_MAX: String(cacheBytesMax) }),
      },
    },
  )
  closeSync(log)
  let printed = ''
  program.child.stdout?.on('data', (piece) => {
    printed += piece
  })
  const origin = await originOf(program).catch((cause: unknown) => {
    throw new Error(`aether did not start:\n${readFileSync(logPath, 'utf8')}`, { cause })
  })
  await untilReady(`${origin}/health/ready`, program)
  return {
    name: 'aether',
    origin,
    process: program,
    adminToken: () => newTokenIn(printed, process.env),
    // The chunks have their digests for names, not their paths.
    discard: () => emptyFiles(join(directory, 'data', 'chunks')),
    stop: () => program.stop(),
  }
}

/** The first URL that the server prints. */
async function originOf(program: PinnedProcess): Promise<string> {
  const { stdout } = program.child
  if (stdout === null) throw new Error('the output of aether is not piped')
  for await (const line of createInterface(stdout)) {
    const found = /https?:\/\/[\w.:[\]-]+/.exec(line)
    if (found) {
      stdout.resume()
      return found[0]
    }
  }
  throw new Error('aether ended without printing its URL')
}
