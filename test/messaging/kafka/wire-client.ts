/** Sends Kafka's requests one by one, in any version, to Aether or to Apache Kafka. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { decodeMessage, encodeMessage } from '../../../src/messaging/kafka/codec.ts'
import { FrameSplitter, layoutOf } from '../../../src/messaging/kafka/frame.ts'
import { type ApiName, definitionOf } from '../../../src/messaging/kafka/messages.ts'
import { WireReader, WireWriter } from '../../../src/messaging/records/index.ts'

/** Where a broker listens, and who may use it. */
export type Access = { host: string; port: number; username: string; password: string }

export class WireClient {
  readonly socket: Socket
  readonly closed: Promise<unknown>
  readonly #waiting: ((frame: Uint8Array | undefined) => void)[] = []
  readonly #level: number
  #correlationId = 0

  /** Each request is sent in the served version that is nearest to `level`. */
  constructor({ host, port }: Access, level = Infinity) {
    this.#level = level
    this.socket = connect({ host, port, noDelay: true })
    const splitter = new FrameSplitter(2 ** 30)
    this.socket.on('data', (chunk) => {
      for (const frame of splitter.push(chunk).value) this.#waiting.shift()?.(frame)
    })
    this.socket.on('error', () => {})
    this.closed = new Promise((resolve) => this.socket.once('close', resolve))
    void this.closed.then(() => {
      for (const resolve of this.#waiting.splice(0)) resolve(undefined)
    })
  }

  static async logIn(access: Access, level = Infinity): Promise<WireClient> {
    const client = new WireClient(access, level)
    await once(client.socket, 'connect')
    await client.ask('SaslHandshake', { mechanism: 'PLAIN' })
    const authBytes = Buffer.from(`\0${access.username}\0${access.password}`)
    if (client.versionOf('SaslHandshake') === 0) {
      await client.exchange(sized(authBytes))
      return client
    }
    const { errorCode, errorMessage } = await client.ask('SaslAuthenticate', { authBytes })
    if (errorCode !== 0) throw new Error(`${errorCode}: ${errorMessage}`)
    return client
  }

  versionOf(name: ApiName): number {
    const { min, max } = definitionOf(name)
    return Math.min(max, Math.max(min, this.#level))
  }

  /** Sends at once. Rejects when the broker closes the connection instead of answering. */
  async ask(name: ApiName, body: object = {}, version = this.versionOf(name)) {
    const correlationId = ++this.#correlationId
    const reader = new WireReader(
      await this.exchange(requestOf(name, version, body, correlationId)),
    )
    if (reader.int32() !== correlationId) throw new Error('an answer is out of order')
    const layout = layoutOf(name, version > definitionOf(name).max ? 0 : version)
    if (layout.isFlexible && name !== 'ApiVersions') reader.unsignedVarint()
    const response = decodeMessage(reader, definitionOf(name).response, layout)
    if (reader.remaining > 0) throw new Error(`${reader.remaining} bytes follow the answer`)
    return response
  }

  /** For a request that gets no answer. */
  tell(name: ApiName, body: object): void {
    this.socket.write(requestOf(name, this.versionOf(name), body))
  }

  async exchange(bytes: Uint8Array): Promise<Uint8Array> {
    this.socket.write(bytes)
    const frame = this.socket.destroyed
      ? undefined
      : await new Promise<Uint8Array | undefined>((resolve) => this.#waiting.push(resolve))
    if (frame === undefined) throw new Error('the broker has closed the connection')
    return frame
  }

  close(): void {
    this.socket.destroy()
  }
}

/** A whole frame. */
export function requestOf(name: ApiName, version: number, body: object, correlationId = 0) {
  const { key, request } = definitionOf(name)
  const layout = layoutOf(name, version)
  const writer = new WireWriter().int16(key).int16(version).int32(correlationId)
  writer.int16(4).bytes(Buffer.from('test'))
  if (layout.isFlexible) writer.unsignedVarint(0)
  encodeMessage(writer, request, body, layout)
  return sized(writer.toBytes())
}

export function sized(bytes: Uint8Array): Uint8Array {
  return new WireWriter().int32(bytes.length).bytes(bytes).toBytes()
}
