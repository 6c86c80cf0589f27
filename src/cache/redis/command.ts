import type { Client } from './server/client.ts'
import type { CommandSpec } from './server/command-spec.ts'

export type Command = CommandSpec<Client>

export type Commands = Readonly<Record<string, Command>>

/** Common values of a command's `keys`: one key, two keys, and keys up to the last argument. */
export const KEY = [1, 1, 1] as const
export const TWO_KEYS = [1, 2, 1] as const
export const KEYS = [1, -1, 1] as const
