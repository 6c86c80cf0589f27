/** Limits Windows to client commands. A node needs Unix sockets, signals and directory `fsync`. */
import type { Command } from 'commander'
import { type Failure, refused } from '../../client/failure.ts'
import { commandPath } from './unused-options.ts'

/** The commands that start a node or access its data directory. */
const NODE_COMMANDS: ReadonlySet<string> = new Set([
  'backup setup',
  'cluster form',
  'cluster init',
  'cluster join',
  'cluster recover',
  'cluster start',
  'salvage',
  'slice dev',
  'start',
])

export class NeedsLinux extends Error {
  readonly failure: Failure = refused(
    'this command is not supported on Windows, because Aether nodes cannot run there',
    'Run this command in WSL (wsl --install) or in a container. You can run the other commands from Windows with --server <url>.',
  )
}

export function rejectNodeCommandsOnWindows(platform: NodeJS.Platform, program: Command): void {
  if (platform !== 'win32') return
  program.hook('preAction', (_program, command) => {
    if (NODE_COMMANDS.has(commandPath(command))) throw new NeedsLinux()
  })
}
