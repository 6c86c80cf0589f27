import { proofOf } from '../commands/peer.ts'
import type { RedisConnection } from '../protocol/connection.tcp.ts'
import type { ReplyValue } from '../protocol/reply-reader.ts'

/**
 * The asking side of `aether.peer`. Resolves with the boot of the other process; undefined when it
 * has refused, or has not proved over TLS that it knows the secret too.
 */
export async function authenticatePeer(
  connection: RedisConnection,
  secret: string,
): Promise<string | undefined> {
  const challenge = textIn(await connection.ask('aether.peer'))
  if (challenge === undefined) return undefined
  const binding = connection.channelBinding ?? ''
  const answer = textIn(await connection.ask('aether.peer', proofOf(secret, challenge + binding)))
  const [boot, proof] = answer?.split(' ') ?? []
  return binding === '' || proof === proofOf(secret, `server ${binding}`) ? boot : undefined
}

function textIn(reply: ReplyValue): string | undefined {
  return reply instanceof Uint8Array ? `${Buffer.from(reply)}` : undefined
}
