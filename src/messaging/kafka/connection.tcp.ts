import type { Duplex } from 'node:stream'
import { decodeRequest, FrameSplitter, type RequestFrame } from './frame.ts'
import type { Session, SessionResponse } from './session.driver.ts'

/**
 * Request size limit. Java's producer sends at most 1 MiB by default, but kafkajs sends all
 * messages of one call together.
 */
const REQUEST_BYTES_MAX = 16 * 1024 * 1024

/** Limits on requests in flight. Beyond them, the socket is not read, which slows the producer. */
const IN_FLIGHT = { requestsMax: 256, bytesMax: 8 * 1024 * 1024 }

type QueuedRequest = { readonly request: RequestFrame; readonly sizeBytes: number }
type StartedRequest = QueuedRequest & { response?: SessionResponse }

type Events = {
  /**
   * Called when the connection is closed because of an invalid request, or a failed Produce request
   * with `acks=0`.
   */
  refused(reason: string): void
  failed(error: unknown): void
}

/**
 * Serves an authenticated connection. Requests are processed and responded to in order, one at a
 * time. Only consecutive Produce requests overlap, so that they can share writes.
 */
export class Connection {
  readonly #socket: Duplex
  readonly #session: Session
  readonly #events: Events
  readonly #splitter = new FrameSplitter(REQUEST_BYTES_MAX)
  readonly #closed = new AbortController()
  readonly #queued: QueuedRequest[] = []
  readonly #started: StartedRequest[] = []
  #startedBytes = 0

  constructor(socket: Duplex, session: Session, events: Events) {
    this.#socket = socket
    this.#session = session
    this.#events = events
  }

  serve(): void {
    const socket = this.#socket
    socket.on('data', (chunk: Uint8Array) => {
      const refusal = this.#enqueue(chunk)
      if (refusal === undefined) this.#advance()
      else this.#reject(refusal)
    })
    socket.on('drain', () => this.#advance())
    socket.on('end', () => socket.end())
    socket.on('close', () => {
      this.#closed.abort()
      this.#advance()
    })
    socket.resume()
  }

  /**
   * Decodes and queues the requests in a chunk. Returns an error message if the bytes are invalid.
   */
  #enqueue(chunk: Uint8Array): string | undefined {
    const frames = this.#splitter.push(chunk)
    if (!frames.ok) return frames.error
    for (const frame of frames.value) {
      const request = decodeRequest(frame)
      if (!request.ok) return request.error
      this.#queued.push({ request: request.value, sizeBytes: frame.length })
    }
    return undefined
  }

  /**
   * Starts queued requests. It continues after the client has closed the connection, which a
   * producer with `acks=0` may do right after sending.
   */
  #advance(): void {
    while (true) {
      const next = this.#queued[0]
      if (next === undefined || !this.#mayStart(next)) break
      this.#queued.shift()
      this.#start(next)
    }
    if (this.#queued.length > 0) this.#socket.pause()
    else this.#socket.resume()
  }

  #mayStart({ request }: QueuedRequest): boolean {
    if (this.#socket.writableNeedDrain) return false
    const last = this.#started.at(-1)
    if (last === undefined) return true
    const hasRoom =
      this.#started.length < IN_FLIGHT.requestsMax && this.#startedBytes < IN_FLIGHT.bytesMax
    return hasRoom && request.name === 'Produce' && last.request.name === 'Produce'
  }

  #start(started: StartedRequest): void {
    this.#started.push(started)
    this.#startedBytes += started.sizeBytes
    this.#session.handle(started.request, this.#closed.signal).then(
      (response) => {
        started.response = response
        this.#flush()
      },
      (error) => {
        this.#events.failed(error)
        this.#socket.destroy()
      },
    )
  }

  #flush(): void {
    const socket = this.#socket
    socket.cork()
    while (true) {
      const first = this.#started[0]
      if (first?.response === undefined) break
      const { response } = first
      this.#started.shift()
      this.#startedBytes -= first.sizeBytes
      if ('closeBecause' in response) {
        this.#reject(response.closeBecause)
      } else if (socket.writable) {
        for (const piece of response) socket.write(piece)
      }
    }
    // Delay the uncork, so that requests that shared a log write also share a socket write.
    process.nextTick(() => socket.uncork())
    this.#advance()
  }

  #reject(reason: string): void {
    this.#queued.length = 0
    this.#events.refused(reason)
    this.#socket.destroy()
  }
}
