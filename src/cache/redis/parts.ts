import { ownValue } from '../../base/own-value.ts'
import type { Client } from './server/client.ts'
import { decodeUtf8 } from './values.ts'

/** A subcommand, such as LIST in CLIENT LIST. */
export type Subcommand = {
  /** Arity as in `Command`, counting both the command and the subcommand. */
  readonly arity: number
  readonly usage: string
  run(client: Client): undefined
}

export type Subcommands = Readonly<Record<string, Subcommand>>

/** Runs the subcommand that the request names. HELP replies with the usage of all subcommands. */
export function runSubcommand(
  client: Client,
  command: string,
  subcommands: Subcommands,
): undefined {
  const { reply, count } = client
  const name = decodeUtf8(client.arg(1)).toLowerCase()
  const subcommand = ownValue(subcommands, name)
  const arity = name === 'help' ? 2 : subcommand?.arity
  if (arity === undefined) {
    const help = `${command.toUpperCase()} HELP`
    return reply.error(
      `ERR unknown subcommand '${name.slice(0, SHOWN_NAME_LENGTH_MAX)}'. Try ${help}.`,
    )
  }
  const hasValidArity = arity > 0 ? count === arity : count >= -arity
  if (!hasValidArity) {
    return reply.error(`ERR wrong number of arguments for '${command}|${name}' command`)
  }
  client.subcommand = name
  if (subcommand !== undefined) return subcommand.run(client)
  const head = `${command.toUpperCase()} <subcommand> [<arg> ...]. Subcommands are:`
  const lines = [head, ...Object.values(subcommands).map(({ usage }) => usage), 'HELP']
  reply.array(lines.length)
  for (const line of lines) reply.status(line)
}

/** Maximum number of characters of an unknown subcommand that the error repeats. */
const SHOWN_NAME_LENGTH_MAX = 128
