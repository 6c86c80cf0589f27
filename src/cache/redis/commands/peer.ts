import type { Commands } from '../command.ts'
import { parseInteger } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { decodeUtf8 } from '../values.ts'

/** Commands that cache processes send to each other. Other clients get "unknown command". */
export const PEER_COMMANDS: Commands = {
  /**
   * Makes this connection act as a client of another process. The arguments are the client's
   * blueprint, user name, database, RESP version and hop count.
   */
  'aether.as': {
    arity: 6,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const space = decodeUtf8(client.arg(1))
      const name = decodeUtf8(client.arg(2))
      const database = decodeUtf8(client.arg(3))
      const version = decodeUtf8(client.arg(4))
      const hops = decodeUtf8(client.arg(5))
      client.setUser({ space, name })
      client.select(database)
      client.reply.raw(OK)
      client.reply.version = version === '3' ? 3 : 2
      client.hops = Number(hops)
      // All further requests come from the client, which must not have a peer's permissions.
      client.isPeer = false
    },
  },
  /** Delivers a published message to the subscribers on this process. */
  'aether.publish': {
    arity: 5,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const space = decodeUtf8(client.arg(1))
      const command = decodeUtf8(client.arg(2))
      const channel = decodeUtf8(client.arg(3))
      const { channels } = client.service
      const isSharded = command === 'spublish'
      client.reply.integer(channels.send(space, channel, client.arg(4), isSharded))
    },
  },
}

/** Returns an integer argument of a peer's request, or 0 if it is malformed. */
export function numberAt(client: Client, index: number): number {
  return Number(parseInteger(client.arg(index)) ?? 0)
}
