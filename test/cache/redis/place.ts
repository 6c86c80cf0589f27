import { connect, type Socket } from 'node:net'
import { Caches } from '../../../src/cache/caches.ts'
import { RedisServer } from '../../../src/cache/redis/server/server.tcp.ts'
import { Service } from '../../../src/cache/redis/server/service.ts'
import type { User } from '../../../src/cache/redis/server/user.ts'
import { type ScriptLimits, scriptGuards } from '../../../src/cache/script-guard.driver.ts'
import { SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'

export type PlaceOptions = {
  readonly userOf?: Service['userOf']
  readonly isOpen?: boolean
  readonly bytesMax?: number
  /** The clock goes by itself. */
  readonly isTimeReal?: boolean
  readonly scriptLimits?: ScriptLimits
}

/** A server for Redis clients, whose clock stands until it is moved. */
export class Place {
  readonly #server: RedisServer
  readonly #clients: Socket[] = []
  readonly #timer: NodeJS.Timeout | undefined
  nowMs = 1_000_000
  port = 0

  constructor(options: PlaceOptions = {}) {
    const { isOpen = true, bytesMax = 64 * 1_024 ** 2, isTimeReal = false } = options
    const { scriptLimits = QUICK_LIMITS } = options
    const random = seededRandom(SEED)
    const nowMs = () => (isTimeReal ? Date.now() : this.nowMs)
    if (isTimeReal) this.#timer = setInterval(() => caches.advance(nowMs()), 10)
    const caches = new Caches({ bytesMax, nowMs: nowMs(), seed: [1, 2] })
    const users: Readonly<Record<string, User>> = {
      'shop secret': { name: 'instance of shop', space: 'shop' },
      'default secret': { name: 'admin', space: 'default' },
    }
    this.#server = new RedisServer({
      caches,
      service: new Service({
        caches,
        valueBytesMax: LIMIT,
        userOf: options.userOf ?? ((name, token) => users[`${name} ${token}`]),
        random: () => Math.floor(random() * 2 ** 32),
        scriptGuard: scriptGuards(scriptLimits),
      }),
      limits: { argumentBytesMax: LIMIT, requestBytesMax: 2 * LIMIT },
      anonymous: () => (isOpen ? { name: 'anonymous', space: 'default' } : undefined),
      nowMs,
    })
  }

  async start(port = 0): Promise<this> {
    this.port = await this.#server.listener.listen([{ host: '127.0.0.1', port }])
    return this
  }

  client(): RawClient {
    const socket = connect(this.port, '127.0.0.1')
    this.#clients.push(socket)
    return new RawClient(socket)
  }

  async end(): Promise<void> {
    clearInterval(this.#timer)
    for (const client of this.#clients) client.destroy()
    await this.#server.close()
  }
}

const LIMIT = 1_024 ** 2
/** Tests of endless scripts wait for it. */
export const QUICK_LIMITS = { cpuMs: 500, memoryBytes: Number.POSITIVE_INFINITY }

/** Sends requests and shows the bytes that come back. */
export class RawClient {
  readonly socket: Socket
  #received = ''
  #arrived = Promise.withResolvers<void>()

  constructor(socket: Socket) {
    this.socket = socket
    socket.setEncoding('latin1')
    socket.on('error', () => {})
    socket.on('data', (text: string) => {
      this.#received += text
      this.#arrived.resolve()
    })
    socket.on('close', () => this.#arrived.resolve())
  }

  /** Sends one request, and resolves with the reply to it, its line ends as spaces. */
  async ask(...args: (string | Buffer)[]): Promise<string> {
    this.send(requestOf(...args))
    return this.reply()
  }

  send(bytes: string | Buffer): void {
    this.socket.write(bytes)
  }

  /** The next whole reply; what has come when the connection is closed. */
  async reply(): Promise<string> {
    for (;;) {
      const end = endOfReply(this.#received, 0)
      if (end !== undefined || this.socket.destroyed) {
        const reply = this.#received.slice(0, end)
        this.#received = this.#received.slice(reply.length)
        return reply.replaceAll('\r\n', ' ').trimEnd()
      }
      this.#arrived = Promise.withResolvers()
      await this.#arrived.promise
    }
  }
}

export function requestOf(...args: (string | Buffer)[]): Buffer {
  const parts = args.flatMap((arg) => {
    const bytes = Buffer.from(arg)
    return [Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from('\r\n')]
  })
  return Buffer.concat([Buffer.from(`*${args.length}\r\n`), ...parts])
}

function endOfReply(text: string, start: number): number | undefined {
  const line = text.indexOf('\r\n', start)
  if (line < 0) return undefined
  const count = Number(text.slice(start + 1, line))
  let end: number | undefined = line + 2
  if ('$='.includes(text[start] ?? '') && count >= 0) end += count + 2
  const items = text[start] === '%' ? 2 * count : '*>~'.includes(text[start] ?? '') ? count : 0
  for (let item = 0; item < items && end !== undefined; item++) end = endOfReply(text, end)
  return end !== undefined && end <= text.length ? end : undefined
}
