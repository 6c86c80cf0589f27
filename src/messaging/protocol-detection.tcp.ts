import type { Socket } from 'node:net'

/** Other messaging protocols, with patterns that match their first bytes. */
const UNSUPPORTED = [
  ['AMQP', /^AMQP/],
  ['MQTT', /^.{4,7}MQ(TT|Isdp)/s],
  ['NATS', /^CONNECT \{/],
] as const

export type Protocols = {
  readonly kafka: (socket: Socket) => void
  readonly http: (socket: Socket) => void
  /** Called when a client uses an unsupported protocol. */
  readonly unsupported: (name: string) => void
}

/** Returns a handler that routes a connection to Kafka or HTTP by its first bytes. */
export function byProtocol(protocols: Protocols) {
  return (socket: Socket, firstBytes: Uint8Array): void => {
    const start = String.fromCharCode(...firstBytes.subarray(0, 16))
    const [unsupportedName] = UNSUPPORTED.find(([, pattern]) => pattern.test(start)) ?? []
    if (unsupportedName !== undefined) {
      protocols.unsupported(unsupportedName)
      const message = `${unsupportedName} is not supported: this port speaks Kafka and HTTP.\r\n`
      socket.resume().end(message)
    } else if (isHttp(firstBytes)) {
      protocols.http(socket)
    } else {
      protocols.kafka(socket.pause())
    }
  }
}

/** Tells HTTP, which begins with a capital letter, from Kafka, which begins with a size. */
export function isHttp([first = 0]: Uint8Array): boolean {
  return /[A-Z]/.test(String.fromCharCode(first))
}
