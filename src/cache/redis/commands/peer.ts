import type { Commands } from '../command.ts'
import { integerIn } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { textIn } from '../values.ts'

/**
 * What the processes of the caches ask of each other. For everybody else these commands do not
 * exist.
 */
export const PEER_COMMANDS: Commands = {
  /**
   * Goes on as the client of another process: its space, name, database and version of the
   * protocol.
   */
  'aether.as': {
    arity: 6,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const [space, name, database, version, hops] = [1, 2, 3, 4, 5].map((at) =>
        textIn(client.arg(at)),
      ) as [string, string, string, string, string]
      client.become({ space, name })
      client.select(database)
      client.reply.ready(OK)
      client.reply.version = version === '3' ? 3 : 2
      client.hops = Number(hops)
      // From here on the requests are the client's, which knows no secret.
      client.isPeer = false
    },
  },
  /** A message for those who listen here. */
  'aether.publish': {
    arity: 5,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const [space, command, channel] = [1, 2, 3].map((at) => textIn(client.arg(at)))
      const { channels } = client.service
      const isSharded = command === 'spublish'
      client.reply.integer(channels.send(`${space}`, `${channel}`, client.arg(4), isSharded))
    },
  },
}

/** A whole number that another process has written. */
export function numberAt(client: Client, place: number): number {
  return Number(integerIn(client.arg(place)) ?? 0)
}
