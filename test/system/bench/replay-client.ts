/**
 * Sends recorded requests as fast as they are answered, and checks each status and size. wrk cannot
 * read the answer to a HEAD, and Node's own client would take more time than nginx does.
 */
import { connect } from 'node:net'
import { connect as connectSecurely } from 'node:tls'
import type { Recorded } from './replay-requests.ts'

/** Maven's resolver uses 5 connections at a time, a busy build farm several of them. */
const CONNECTIONS = 16

/** All connections read into this, since nothing of a body is kept. */
const buffer = Buffer.alloc(256 * 1_024)

/** What Maven 3.9 sends besides. */
const HEADERS = [
  'Cache-Control: no-cache, no-store',
  'Pragma: no-cache',
  'User-Agent: Apache-Maven/3.9.9 (Java 17.0.15; Linux 6.1.0)',
  'Accept-Encoding: gzip,deflate',
]

export class Replay {
  readonly #url: URL
  readonly #requests: readonly { recorded: Recorded; bytes: Buffer }[]
  #next = 0

  /** `url` is that of a repository. */
  constructor(url: string, requests: readonly Recorded[], token?: string) {
    this.#url = new URL(url)
    const { host, pathname } = this.#url
    const login = token === undefined ? [] : [`Authorization: Basic ${btoa(`ci:${token}`)}`]
    const headers = [`Host: ${host}`, ...HEADERS, ...login].join('\r\n')
    this.#requests = requests.map((recorded) => {
      const line = `${recorded.method} ${pathname}/${recorded.path} HTTP/1.1`
      return { recorded, bytes: Buffer.from(`${line}\r\n${headers}\r\n\r\n`) }
    })
  }

  /**
   * Sends all requests again and again for at least this long, and resolves with how many. It ends
   * only after a whole round, since their sizes differ widely.
   */
  async run(durationMs: number, connections = CONNECTIONS): Promise<number> {
    const endMs = performance.now() + durationMs
    const { length } = this.#requests
    let total = length
    this.#next = 0
    const take = () => {
      if (this.#next === total && performance.now() < endMs) total += length
      return this.#next < total ? this.#requests[this.#next++ % length] : undefined
    }
    await Promise.all(Array.from({ length: connections }, () => this.#connection(take)))
    return total
  }

  #connection(take): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    let recorded: Recorded | undefined
    let answer: AnswerReader
    const send = () => {
      const request = take()
      recorded = request?.recorded
      answer = new AnswerReader()
      if (request === undefined) socket.destroy()
      else socket.write(request.bytes)
    }
    const callback = (length: number) => {
      if (!answer.read(buffer.subarray(0, length), recorded.method)) return
      const fault = faultOf(answer, recorded)
      if (fault === undefined) send()
      else socket.destroy(new Error(`${this.#url.href}/${recorded.path}: ${fault}`))
    }
    const { hostname: host, port, protocol } = this.#url
    const options = { host, port: Number(port), noDelay: true, onread: { buffer, callback } }
    const socket =
      protocol === 'https:'
        ? connectSecurely({ ...options, rejectUnauthorized: false }, send)
        : connect(options, send)
    socket.on('error', reject)
    socket.on('close', () => {
      if (recorded === undefined) resolve()
      else reject(new Error(`${this.#url.host} has closed a connection`))
    })
    return promise
  }
}

function faultOf({ status, sizeBytes }: AnswerReader, recorded: Recorded): string | undefined {
  if (status !== recorded.status) return `status ${status} instead of ${recorded.status}`
  // Each server writes metadata in its own way.
  if (status !== 200 || recorded.path.endsWith('/maven-metadata.xml')) return undefined
  return sizeBytes === recorded.sizeBytes ? undefined : `${sizeBytes} bytes`
}

/** Far more than the head of an answer has. */
const HEAD_BYTES_MAX = 2_048

const LAST_CHUNK = '\r\n0\r\n\r\n'

/** Reads one answer. Nexus sends its error pages in chunks, whose size is not counted. */
class AnswerReader {
  status = 0
  sizeBytes = 0
  #head = ''
  #missingBytes = 0
  /** The latest bytes of an answer in chunks. */
  #tail: string | undefined

  /** True when the answer is complete. */
  read(piece: Buffer, method: string): boolean {
    if (this.status === 0) {
      const earlierBytes = this.#head.length
      this.#head += piece.latin1Slice(0, Math.min(piece.length, HEAD_BYTES_MAX))
      const end = this.#head.indexOf('\r\n\r\n')
      if (end < 0) return false
      this.status = Number(this.#head.slice(9, 12))
      this.sizeBytes = Number(/^content-length: (\d+)/im.exec(this.#head)?.[1] ?? 0)
      this.#missingBytes = end + 4 - earlierBytes + (method === 'HEAD' ? 0 : this.sizeBytes)
      const isChunked = /^transfer-encoding: chunked/im.test(this.#head.slice(0, end))
      if (isChunked && method !== 'HEAD') this.#tail = ''
    }
    if (this.#tail !== undefined) {
      this.#tail = (this.#tail + piece.latin1Slice()).slice(-LAST_CHUNK.length)
      return this.#tail === LAST_CHUNK
    }
    this.#missingBytes -= piece.length
    return this.#missingBytes <= 0
  }
}
