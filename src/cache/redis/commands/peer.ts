import { createHmac } from 'node:crypto'
import { hex, utf8 } from '../../../base/bytes.ts'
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
   * Without an argument it returns a challenge; with the proof of the secret for it, the boot. Over
   * TLS both sides prove the secret for that session, so that nobody can stand between them.
   */
  'aether.peer': {
    arity: -1,
    isLocal: true,
    isOpen: true,
    run: (client) => {
      const { places } = client.service
      if (places === undefined) return client.reply.error('ERR this process has no others')
      const { channelBinding = '' } = client
      if (channelBinding === '' && places.requiresTls) {
        return client.reply.error('ERR the caches of this cluster use its TLS between nodes')
      }
      if (client.count === 1) {
        client.question = places.question()
        return client.reply.text(client.question)
      }
      const { question } = client
      client.question = undefined
      if (
        question === undefined ||
        textIn(client.arg(1)) !== proofOf(places.secret, question + channelBinding)
      ) {
        return client.reply.error('WRONGPASS it does not know the secret')
      }
      client.isPeer = true
      client.service.counts.connections--
      if (channelBinding === '') return client.reply.text(places.boot)
      return client.reply.text(
        `${places.boot} ${proofOf(places.secret, `server ${channelBinding}`)}`,
      )
    },
  },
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

/** Answers a question with the secret, without showing it. */
export function proofOf(secret: string, question: string): string {
  return hex(createHmac('sha256', utf8(secret)).update(question).digest())
}

/** A whole number that another process has written. */
export function numberAt(client: Client, place: number): number {
  return Number(integerIn(client.arg(place)) ?? 0)
}
