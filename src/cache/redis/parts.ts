import { ownValue } from '../../base/own-value.ts'
import type { Client } from './server/client.ts'
import { textIn } from './values.ts'

/** What a command does after its second word. */
export type Part = {
  /** With both words, as in `Command`. */
  readonly arity: number
  readonly usage: string
  run(client: Client): undefined
}

export type Parts = Readonly<Record<string, Part>>

/** Runs the part that the request names. HELP lists them. */
export function answerPart(client: Client, command: string, parts: Parts): undefined {
  const { reply, count } = client
  const name = textIn(client.arg(1)).toLowerCase()
  const part = ownValue(parts, name)
  const arity = name === 'help' ? 2 : part?.arity
  if (arity === undefined) {
    const help = `${command.toUpperCase()} HELP`
    return reply.error(`ERR unknown subcommand '${name.slice(0, NAME_SHOWN)}'. Try ${help}.`)
  }
  if (arity > 0 ? count !== arity : count < -arity) {
    return reply.error(`ERR wrong number of arguments for '${command}|${name}' command`)
  }
  client.subcommand = name
  if (part !== undefined) return part.run(client)
  const head = `${command.toUpperCase()} <subcommand> [<arg> ...]. Subcommands are:`
  const lines = [head, ...Object.values(parts).map(({ usage }) => usage), 'HELP']
  reply.array(lines.length)
  for (const line of lines) reply.status(line)
}

const NAME_SHOWN = 128
