import type { Duplex } from 'node:stream'
import { decodeRequest, FrameSplitter, type RequestFrame } from './frame.ts'
import type { Answer, Session } from './session.driver.ts'

/** Java's producer sends at most 1 MiB by default; kafkajs sends what one call is given. */
const REQUEST_BYTES_MAX = 16 * 1024 * 1024

/** A producer that has more than this unanswered is slowed down: its socket is not read. */
const IN_FLIGHT = { requestsMax: 256, bytesMax: 8 * 1024 * 1024 }

type Waiting = { readonly request: RequestFrame; readonly sizeBytes: number }
type Started = Waiting & { answer?: Answer }

type Events = {
  /** The connection is closed for something that the client has done. */
  refused(reason: string): void
  failed(error: unknown): void
}

/**
 * Serves an authenticated connection. Requests take effect and are answered in their order. Each
 * waits for the one before, but for Produce after Produce: these overlap, and so share writes.
 */
export class Connection {
  readonly #socket: Duplex
  readonly #session: Session
  readonly #events: Events
  readonly #splitter = new FrameSplitter(REQUEST_BYTES_MAX)
  readonly #closed = new AbortController()
  readonly #waiting: Waiting[] = []
  readonly #started: Started[] = []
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
      else this.#refuse(refusal)
    })
    socket.on('drain', () => this.#advance())
    socket.on('end', () => socket.end())
    socket.on('close', () => {
      this.#closed.abort()
      this.#advance()
    })
    socket.resume()
  }

  /** Gives the reason if the bytes are refused. */
  #enqueue(chunk: Uint8Array): string | undefined {
    const frames = this.#splitter.push(chunk)
    if (!frames.ok) return frames.error
    for (const frame of frames.value) {
      const request = decodeRequest(frame)
      if (!request.ok) return request.error
      this.#waiting.push({ request: request.value, sizeBytes: frame.length })
    }
    return undefined
  }

  /** Goes on after the client has closed: with `acks=0` it does so as soon as it has sent. */
  #advance(): void {
    for (let next = this.#waiting[0]; next && this.#mayStart(next); next = this.#waiting[0]) {
      this.#waiting.shift()
      this.#start(next)
    }
    if (this.#waiting.length > 0) this.#socket.pause()
    else this.#socket.resume()
  }

  #mayStart({ request }: Waiting): boolean {
    if (this.#socket.writableNeedDrain) return false
    const last = this.#started.at(-1)
    if (last === undefined) return true
    const hasRoom =
      this.#started.length < IN_FLIGHT.requestsMax && this.#startedBytes < IN_FLIGHT.bytesMax
    return hasRoom && request.name === 'Produce' && last.request.name === 'Produce'
  }

  #start(started: Started): void {
    this.#started.push(started)
    this.#startedBytes += started.sizeBytes
    this.#session.answer(started.request, this.#closed.signal).then(
      (answer) => {
        started.answer = answer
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
    for (let first = this.#started[0]; first?.answer !== undefined; first = this.#started[0]) {
      const { answer } = first
      this.#started.shift()
      this.#startedBytes -= first.sizeBytes
      if ('closeBecause' in answer) this.#refuse(answer.closeBecause)
      else if (socket.writable) for (const piece of answer) socket.write(piece)
    }
    // Requests that shared a write to the log share one to the socket.
    process.nextTick(() => socket.uncork())
    this.#advance()
  }

  #refuse(reason: string): void {
    this.#waiting.length = 0
    this.#events.refused(reason)
    this.#socket.destroy()
  }
}
