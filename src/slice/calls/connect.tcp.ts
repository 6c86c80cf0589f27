import type { IncomingHttpHeaders } from 'node:http'
import type { Socket } from 'node:net'
import { CallLink, type LinkOptions } from './link.driver.ts'
import { FRAME_PROTOCOL } from './protocols.ts'
import { requestUpgrade, type UpgradeTarget } from './upgrade.http.ts'

/** Header of the upgrade response that lists the server's idempotent methods. */
const IDEMPOTENT_HEADER = 'Aether-Idempotent'

/** The options of a link that do not depend on its socket. */
export type SocketLinkOptions = Pick<LinkOptions, 'serve' | 'idempotent' | 'onPorts'> & {
  /** Called once, when the connection has closed. */
  readonly closed?: () => void
}

/** Creates a link over an upgraded socket. `head` holds the bytes that arrived with the upgrade. */
export function linkOver(socket: Socket, head: Buffer, options: SocketLinkOptions): CallLink {
  const link = new CallLink({
    ...options,
    send(pieces) {
      socket.cork()
      for (const piece of pieces) socket.write(piece)
      socket.uncork()
    },
    waitingBytes: () => socket.writableLength,
    onDrained: () => socket.end(),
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
    options.closed?.()
  })
  if (head.length > 0) receive(head)
  socket.on('data', receive)
  return link
}

/**
 * Accepts a caller's request to upgrade to the frame protocol. Here `options.idempotent` lists this
 * side's own methods, which are announced to the caller.
 */
export function acceptLink(socket: Socket, head: Buffer, options: SocketLinkOptions): CallLink {
  const names = options.idempotent?.join(', ')
  const idempotent = names ? `${IDEMPOTENT_HEADER}: ${names}\r\n` : ''
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${FRAME_PROTOCOL}\r\n${idempotent}\r\n`,
  )
  return linkOver(socket, head, { ...options, idempotent: [] })
}

/**
 * Opens a link. Resolves with the HTTP status if the server rejects the upgrade, and with the error
 * if it does not respond.
 */
export async function connectLink(
  target: UpgradeTarget,
  options: SocketLinkOptions,
): Promise<CallLink | { readonly status: number } | Error> {
  const upgraded = await requestUpgrade(target, FRAME_PROTOCOL)
  if (!('socket' in upgraded)) return upgraded
  const { socket, headers } = upgraded
  return linkOver(socket, upgraded.head, {
    ...options,
    idempotent: parseIdempotentMethods(headers),
  })
}

function parseIdempotentMethods(headers: IncomingHttpHeaders): readonly string[] {
  const names = headers[IDEMPOTENT_HEADER.toLowerCase()]
  return typeof names === 'string' ? names.split(',').map((name) => name.trim()) : []
}
