import type { Client } from './server/client.ts'
import type { CommandSpec } from './server/command-spec.ts'

export type Command = CommandSpec<Client>

export type Commands = Readonly<Record<string, Command>>
