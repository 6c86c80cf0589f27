import type { Script } from '../../lua/index.ts'
import type { Channels } from './channels.ts'
import type { CommandSpec } from './command-spec.ts'
import type { Cursors } from './cursors.ts'
import type { Locations } from './locations.ts'
import type { ServiceOptions } from './service-options.ts'
import type { Waiters } from './waiters.ts'

/** What commands reach through their `Client`: the state that all connections share. */
export interface ServerState<Client> extends ServiceOptions {
  readonly channels: Channels
  readonly waiters: Waiters
  readonly cursors: Cursors
  readonly commands: Readonly<Record<string, CommandSpec<Client>>>
  readonly peerCommands: Readonly<Record<string, CommandSpec<Client>>>
  /** Undefined on a single node. */
  readonly places: Locations | undefined
  /** By their SHA-1. */
  readonly scripts: Map<string, Script>
  readonly loadedScripts: Map<string, Uint8Array>
  readonly redisVersion: string
  readonly startMs: number
  readonly runId: string
  readonly counts: { connections: number; commands: number }
  clientsOf(space: string): readonly Client[]
  nameOf(command: CommandSpec<Client> | undefined): string | undefined
  serveInScript(client: Client): void
  run(client: Client): void
  beginUndoable(): void
  undo(): void
}
