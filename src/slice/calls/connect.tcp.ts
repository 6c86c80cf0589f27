import type { IncomingHttpHeaders } from 'node:http'
import type { Socket } from 'node:net'
import { FRAME_PROTOCOL } from './failure.ts'
import { CallLink, type LinkOptions } from './link.driver.ts'
import { requestUpgrade, type UpgradeTarget } from './upgrade.http.ts'

/** In the answer that accepts a connection: the idempotent methods there. */
const IDEMPOTENT_HEADER = 'Aether-Idempotent'

/** What a connection adds to a link. */
export type LinkUse = Pick<LinkOptions, 'serve' | 'idempotent' | 'onPorts'> & {
  /** Called once, when the connection is gone. */
  readonly closed?: () => void
}

/** Makes calls over a socket that was upgraded; `first` is what came with the upgrade. */
export function linkOver(socket: Socket, first: Buffer, use: LinkUse): CallLink {
  const link = new CallLink({
    ...use,
    send(pieces) {
      socket.cork()
      for (const piece of pieces) socket.write(piece)
      socket.uncork()
    },
    waitingBytes: () => socket.writableLength,
    left: () => socket.end(),
  })
  const receive = (chunk: Buffer) => {
    if (!link.receive(chunk)) socket.destroy()
  }
  socket.setTimeout(0)
  socket.setNoDelay(true)
  socket.on('error', () => {})
  socket.on('end', () => socket.destroy())
  socket.on('close', () => {
    link.close()
    use.closed?.()
  })
  if (first.length > 0) receive(first)
  socket.on('data', receive)
  return link
}

/** Accepts the request of a caller to go on in frames. */
export function acceptLink(socket: Socket, first: Buffer, use: LinkUse): CallLink {
  const names = use.idempotent?.join(', ')
  const idempotent = names ? `${IDEMPOTENT_HEADER}: ${names}\r\n` : ''
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${FRAME_PROTOCOL}\r\n${idempotent}\r\n`,
  )
  return linkOver(socket, first, { ...use, idempotent: [] })
}

/** Resolves with the status when the other side answers with one instead of accepting. */
export async function connectLink(
  target: UpgradeTarget,
  use: LinkUse,
): Promise<CallLink | { readonly status: number } | Error> {
  const upgraded = await requestUpgrade(target, FRAME_PROTOCOL)
  if (!('socket' in upgraded)) return upgraded
  const { socket, first, headers } = upgraded
  return linkOver(socket, first, { ...use, idempotent: idempotentIn(headers) })
}

function idempotentIn(headers: IncomingHttpHeaders): readonly string[] {
  const names = headers[IDEMPOTENT_HEADER.toLowerCase()]
  return typeof names === 'string' ? names.split(',').map((name) => name.trim()) : []
}
