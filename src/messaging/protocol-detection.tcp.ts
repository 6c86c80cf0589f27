import type { Socket } from 'node:net'

/** The other protocols that messaging clients speak, by how they begin. */
const UNSUPPORTED = [
  ['AMQP', /^AMQP/],
  ['MQTT', /^.{4,7}MQ(TT|Isdp)/s],
  ['NATS', /^CONNECT \{/],
] as const

export type Protocols = {
  readonly kafka: (socket: Socket) => void
  readonly http: (socket: Socket) => void
  /** A client has spoken a protocol that the service does not. */
  readonly unsupported: (name: string) => void
}

/** Tells Kafka and HTTP apart on the one port of the service, by a connection's first bytes. */
export function byProtocol(protocols: Protocols) {
  return (socket: Socket, first: Uint8Array): void => {
    const start = String.fromCharCode(...first.subarray(0, 16))
    const [foreign] = UNSUPPORTED.find(([, pattern]) => pattern.test(start)) ?? []
    if (foreign !== undefined) {
      protocols.unsupported(foreign)
      socket.resume().end(`${foreign} is not supported: this port speaks Kafka and HTTP.\r\n`)
    } else if (/^[A-Z]/.test(start)) protocols.http(socket)
    // A Kafka request begins with its size, and an HTTP request with a capital letter.
    else protocols.kafka(socket.pause())
  }
}
