import type { GuessStatus } from '../../api-types/repositories.ts'
import { boundedMap } from '../../base/bounded-map.ts'
import { streamOf } from '../../base/bytes.ts'
import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { Semaphore } from '../../base/semaphore.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { budgeted } from '../store/heap-budget.ts'
import { hasCredentials } from './classification.ts'
import { algorithmsOf, announcedSums } from './download-validation.ts'
import { readStart } from './explanation.ts'
import { GuessBudget, isRecent, JAR_CREDIT, POM_CREDIT } from './guess-budget.ts'
import type { GuessTraffic } from './guess-traffic.ts'
import {
  discardBody,
  type Exchange,
  type Found,
  indicatesOutage,
  type RequestHeaders,
  type UpstreamClient,
  type UpstreamClientParts,
} from './upstream-client.ts'
import type { Availability } from './upstream-health.ts'
import type { UpstreamHistory } from './upstream-history.ts'

/** The request header that marks a guess. */
export const GUESS_HEADER = 'aether-guess'

/** The status with which an Aether declines a guess for anything but a stored POM. */
const DECLINED = 412

/** Limit on guesses that wait for a connection. Any more would arrive too late to be useful. */
const QUEUED_MAX = 500

/** How long a response is held. A build resolves its dependencies in less time. */
const HOLD_MS = 2 * 60_000

/** Memory limit for the held responses of all upstreams. The POMs of a large build take 10 MB. */
const HELD_BYTES_MAX = 128 * 1_024 * 1_024

/** Jars are guessed only while less than this share of that memory is used, which spares POMs. */
const JAR_MEMORY_SHARE = 1 / 2

/** The share of the connections that jars may use. A build waits for its POMs first. */
const JAR_CONNECTION_SHARE = 1 / 4

/** A larger file is not held in memory. Nineteen in twenty jars are smaller. */
const FILE_BYTES_MAX = POM_BYTES_MAX

/** The estimated size of a held response without its body. */
const HEAD_BYTES = 2_048

/** Limits of the list of guessed files, which are not guessed again. It covers hundreds of builds. */
const GUESSED = { rememberedMs: 60 * 60_000, max: 80_000 }

/** How long a request relies on a guess in flight alone. After that, the guess may be hanging. */
const WAIT_MS_MAX = 500

/** The pause after a rate limit, which leaves the upstream's allowance to builds. */
const RATE_LIMIT_PAUSE_MS = 60 * 60_000

/** The pause after a guess has failed. The circuit breaker never learns of such failures. */
const FAILURE_PAUSE_MS = 60_000

type GuessedResponsesParts = Pick<UpstreamClientParts, 'clock' | 'sleep' | 'guessTrafficOf'> & {
  readonly client: UpstreamClient
  readonly guessMemory: GuessMemory
  readonly upstream: {
    readonly history: UpstreamHistory
    readonly availability: Availability
    readonly missingStatus: number | undefined
  }
}

/** A complete response with status 200, whose body is `bytes`. */
type Held = Found & { readonly bytes: Uint8Array }

export type GuessMemory = ReturnType<typeof createGuessMemory>

/** Creates the caches that all proxies share, so that their number does not add to the memory. */
export function createGuessMemory() {
  const sizeOf = ({ bytes }: Held) => HEAD_BYTES + bytes.length
  return {
    held: boundedMap<string, Held>(budgeted('prefetchedPoms', HELD_BYTES_MAX), sizeOf),
    guessedAtMs: boundedMap<string, number>(budgeted('prefetchedPoms', GUESSED.max)),
    nextOwner: 0,
  }
}

/** Reports whether the proxy's settings allow guesses. */
export function allowsGuesses(proxy: ProxyRepository): boolean {
  const { offline, prefetch = hasCredentials(proxy) ? 'off' : 'on' } = proxy
  return prefetch === 'on' && !offline
}

/**
 * Requests files before a build does, and holds the responses in memory. A fetch takes such a
 * response in place of its own, so it passes the same checks. All paths are percent-encoded.
 */
export class GuessedResponses {
  readonly #parts: GuessedResponsesParts
  readonly #proxy: ProxyRepository
  readonly #traffic: GuessTraffic
  /** The budget for POMs sets their sizes. A jar needs both. */
  readonly #connections = new Semaphore(0, QUEUED_MAX)
  readonly #jarConnections = new Semaphore(0, QUEUED_MAX)
  /** The guesses that no request has taken yet. Undefined stands for a useless response. */
  readonly #inFlight = new Map<string, Promise<Exchange | undefined>>()
  readonly #memory: GuessMemory
  /** Keeps this upstream's entries in the shared memory apart from those of others. */
  #owner: number
  #budgets = createBudgets()
  #failedAtMs: number | undefined
  #sent = 0
  #used = 0

  constructor(parts: GuessedResponsesParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
    this.#traffic = parts.guessTrafficOf(proxy)
    this.#memory = parts.guessMemory
    this.#owner = this.#memory.nextOwner++
  }

  get report(): GuessStatus {
    const pause = allowsGuesses(this.#proxy) ? this.pause : undefined
    return { sent: this.#sent, used: this.#used, ...(pause && { pause }) }
  }

  /** The reason why no guesses are sent at the moment, if any. */
  get pause(): GuessStatus['pause'] {
    const nowMs = this.#parts.clock.nowMs()
    if (isRecent(this.#traffic.rateLimitedAtMs, RATE_LIMIT_PAUSE_MS, nowMs)) return 'rate-limit'
    if (!this.#isHealthy || isRecent(this.#failedAtMs, FAILURE_PAUSE_MS, nowMs)) return 'failure'
    return this.#budgets.pom.isExhausted(nowMs) ? 'unused' : undefined
  }

  get #isHealthy(): boolean {
    const { availability, history } = this.#parts.upstream
    return availability.kind === 'open' && !history.report.isFailing
  }

  /** Forgets all responses, and ends the pauses that guesses have caused. */
  reset(): void {
    this.#inFlight.clear()
    this.#owner = this.#memory.nextOwner++
    this.#budgets = createBudgets()
    this.#failedAtMs = undefined
    this.#traffic.rateLimitedAtMs = undefined
  }

  /**
   * Guesses a file, and returns its unverified content, also if it was guessed before. `isWanted` is
   * called when a connection is free, since a build may have requested the file by then.
   */
  guess(
    path: string,
    headers: RequestHeaders,
    isWanted: () => Promise<boolean>,
  ): Promise<Uint8Array | undefined> {
    if (!this.#maySend(path)) return this.#peek(path)
    const content = Promise.withResolvers<Uint8Array | undefined>()
    const send = async () => {
      if (!(await isWanted()) || !this.#maySend(path)) return
      this.#recordGuess(path)
      const sending = this.#send(path, headers)
      content.resolve(this.#peek(path))
      await sending
      // A request that has taken the file meanwhile gets the checksum file itself.
      const held = this.#memory.held.peek(this.#keyOf(path))
      const needsSum = held && algorithmsOf(announcedSums(held.response.headers)).length === 0
      if (needsSum && this.pause === undefined) await this.#send(`${path}.sha1`, headers)
    }
    this.#adjustConnections()
    const run = () => this.#connections.run(send)
    const running = kindOf(path) === 'jar' ? this.#jarConnections.run(run) : run()
    running.then(() => content.resolve(this.#peek(path)), content.reject)
    return content.promise
  }

  /** Returns the guessed response for a path, at most once, and otherwise that of `request`. */
  async takeOr(path: string, request: () => Promise<Exchange>): Promise<Exchange> {
    const guess = this.#memory.held.peek(this.#keyOf(path)) ?? this.#inFlight.get(path)
    if (guess === undefined) return request()
    this.#memory.held.delete(this.#keyOf(path))
    this.#inFlight.delete(path)
    // An old response must not make a failing upstream look healthy.
    if (!this.#isHealthy) return request()
    const exchange = guess instanceof Promise ? await this.#awaitGuess(guess, request) : guess
    if (isHeld(exchange) && !path.endsWith('.sha1')) {
      this.#used += 1
      this.#budgetOf(path).recordUse()
      this.#adjustConnections()
    }
    return exchange
  }

  /** Waits for a guess in flight. If it is slow or useless, `request` competes with it. */
  async #awaitGuess(
    guess: Promise<Exchange | undefined>,
    request: () => Promise<Exchange>,
  ): Promise<Exchange> {
    const early = await Promise.race([guess, this.#parts.sleep(WAIT_MS_MAX)])
    if (early) return early
    const own = request()
    const late = await Promise.race([guess, own.then(() => undefined)])
    if (late === undefined) return own
    void own.then(discardBody, () => {})
    return late
  }

  #keyOf(path: string): string {
    return `${this.#owner} ${path}`
  }

  #maySend(path: string): boolean {
    const { clock, client } = this.#parts
    const guessedAtMs = this.#memory.guessedAtMs.peek(this.#keyOf(path))
    const isGuessed = isRecent(guessedAtMs, GUESSED.rememberedMs, clock.nowMs())
    if (isGuessed || this.pause !== undefined || client.isBusy) return false
    const { calculatedSize, maxSize } = this.#memory.held
    if (kindOf(path) === 'jar' && calculatedSize >= maxSize * JAR_MEMORY_SHARE) return false
    return !this.#budgetOf(path).isExhausted(clock.nowMs())
  }

  #budgetOf(path: string): GuessBudget {
    return this.#budgets[kindOf(path)]
  }

  #adjustConnections(): void {
    const count = this.#budgets.pom.connections(this.#parts.clock.nowMs())
    this.#connections.resize(count)
    this.#jarConnections.resize(Math.floor(count * JAR_CONNECTION_SHARE))
  }

  #recordGuess(path: string): void {
    const nowMs = this.#parts.clock.nowMs()
    this.#memory.guessedAtMs.set(this.#keyOf(path), nowMs)
    this.#budgetOf(path).spend(nowMs)
    this.#sent += 1
  }

  async #peek(path: string): Promise<Uint8Array | undefined> {
    const response = this.#memory.held.peek(this.#keyOf(path)) ?? (await this.#inFlight.get(path))
    return isHeld(response) ? response.bytes : undefined
  }

  async #send(path: string, headers: RequestHeaders): Promise<void> {
    this.#traffic.begin()
    const receiving = this.#receive(path, headers).catch(() => this.#recordFailure())
    this.#inFlight.set(path, receiving)
    const response = await receiving
    this.#traffic.end(this.#parts.clock.nowMs())
    const isTaken = !this.#inFlight.delete(path)
    if (isTaken || !isHeld(response)) return
    const key = this.#keyOf(path)
    this.#memory.held.set(key, response)
    void this.#parts.sleep(HOLD_MS).then(() => this.#memory.held.delete(key))
  }

  /** Returns the response if a request that is waiting for it can use it: the file, or a 404. */
  async #receive(path: string, headers: RequestHeaders): Promise<Held | Exchange | undefined> {
    const { client, clock, upstream } = this.#parts
    const exchange = await client.guess(path, { ...headers, [GUESS_HEADER]: 'true' })
    if (exchange.kind === 'not-found') return exchange
    if (exchange.kind === 'rate-limited') this.#traffic.rateLimitedAtMs = clock.nowMs()
    if (exchange.kind === 'failed' && exchange.response.status === DECLINED) {
      this.#budgetOf(path).recordDeclined()
    }
    const isDenied =
      exchange.kind === 'denied' && exchange.response.status !== upstream.missingStatus
    if (isDenied || indicatesOutage(exchange)) return this.#recordFailure()
    if (exchange.kind !== 'found') return undefined
    this.#budgetOf(path).recordServed()
    if (Number(exchange.response.headers['content-length']) > FILE_BYTES_MAX) {
      exchange.response.discard()
      return undefined
    }
    const bytes = await readStart(exchange.response.body, FILE_BYTES_MAX + 1)
    if (bytes.length > FILE_BYTES_MAX) return undefined
    const response = { ...exchange.response, body: streamOf([bytes]), discard: discardNothing }
    return { kind: 'found', response, bytes }
  }

  #recordFailure(): undefined {
    this.#failedAtMs = this.#parts.clock.nowMs()
  }
}

/** Each kind has its own budget, so that unused or declined jars do not stop the guesses of POMs. */
function createBudgets() {
  return {
    pom: new GuessBudget(POM_CREDIT),
    module: new GuessBudget(POM_CREDIT),
    jar: new GuessBudget(JAR_CREDIT),
  }
}

function kindOf(path: string): 'pom' | 'module' | 'jar' {
  const file = path.replace(/\.sha1$/, '')
  if (file.endsWith('.jar')) return 'jar'
  return file.endsWith('.module') ? 'module' : 'pom'
}

function isHeld(exchange: Exchange | undefined): exchange is Held {
  return exchange !== undefined && 'bytes' in exchange
}

function discardNothing(): void {}
