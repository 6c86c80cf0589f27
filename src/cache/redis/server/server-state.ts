import type { Channels } from './channels.ts'
import type { CommandSpec } from './command-spec.ts'
import type { Cursors } from './cursors.ts'
import type { Locations } from './locations.ts'
import type { ScriptCache } from './script-cache.ts'
import type { ServiceOptions } from './service-options.ts'
import type { Waiters } from './waiters.ts'

/** The state that all connections share. Commands access it through `Client.service`. */
export interface ServerState<Client> extends ServiceOptions {
  readonly channels: Channels
  readonly waiters: Waiters
  readonly cursors: Cursors
  readonly commands: Readonly<Record<string, CommandSpec<Client>>>
  readonly peerCommands: Readonly<Record<string, CommandSpec<Client>>>
  /** The locations of caches in the cluster. Undefined on a single node. */
  readonly places: Locations | undefined
  readonly scripts: ScriptCache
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
