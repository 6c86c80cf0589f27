import { randomInt } from 'node:crypto'
import { cachedNowMs } from './cached-time.driver.ts'
import { CALL_MS_MAX, type CallFailure, wholeMs } from './failure.ts'
import { FRAME, type Frame, FrameReader, FrameWriter, isFrameName } from './frames.driver.ts'

/** The JSON result of a call, or its failure. */
export type CallOutcome<Body = Uint8Array | string> =
  | { readonly ok: true; readonly value: Body; readonly mayRepeat: boolean }
  /** `mayRepeat` is true if a retry is safe, because the method is idempotent or has not run. */
  | { readonly ok: false; readonly error: CallFailure; readonly mayRepeat: boolean }

/**
 * Receives the outcome of a call, exactly once. Callbacks are much cheaper than promises, and a
 * call between nodes would need several promises.
 */
export type OutcomeCallback = (outcome: CallOutcome) => void

export type Serve = (name: string, body: Buffer, waitMs: number, respond: OutcomeCallback) => void

export type LinkOptions = {
  /**
   * Sends buffers in order. Each buffer holds complete frames, and is never modified afterwards.
   */
  readonly send: (pieces: readonly Uint8Array[]) => void
  /** Returns the number of bytes that are buffered for sending. */
  readonly waitingBytes: () => number
  /** Handles incoming calls. Undefined if the peer makes no calls. */
  readonly serve?: Serve | undefined
  /** The peer's methods that are known to be idempotent. Results can add more. */
  readonly idempotent?: readonly string[]
  /** Receives the instance ports that the peer reports. */
  readonly onPorts?: (byService: LocalPorts) => void
  /** Called when no more calls will be made and all pending calls have completed. */
  readonly onDrained?: () => void
}

/** The ports of the instances on this machine, by the name under which they are called. */
export type LocalPorts = Readonly<Record<string, readonly number[]>>

/**
 * Carries calls in both directions over one connection. Frames are sent in one batch per tick.
 * Pending calls are kept in an array of slots, because a `Map` makes tail latency ten times worse.
 */
export class CallLink {
  readonly #options: LinkOptions
  readonly #reader = new FrameReader((frame) => this.#onFrame(frame))
  readonly #writer = new FrameWriter()
  readonly #slots: (PendingCall | undefined)[] = []
  readonly #freeSlots: number[] = []
  readonly #idempotent: Set<string>
  /**
   * The upper part of call numbers. It starts at a random value, so that a response meant for an
   * earlier process of this node does not match a call of this process.
   */
  #sequence = randomInt(SEQUENCE_RANGE)
  /** The last name that was validated. Most calls repeat the previous name. */
  #checkedName = ''
  #isFlushScheduled = false
  #sweeper: NodeJS.Timeout | undefined
  #waiting = 0
  #serving = 0
  #isLeaving = false
  #isClosed = false

  constructor(options: LinkOptions) {
    this.#options = options
    this.#idempotent = new Set(options.idempotent)
  }

  /** Returns the number of outgoing calls that are waiting for a response. */
  get waiting(): number {
    return this.#waiting
  }

  /** Returns the number of incoming calls in progress. */
  get serving(): number {
    return this.#serving
  }

  /**
   * Reports whether new calls should be sent: until `finish` is called, or the peer is stopping or
   * gone.
   */
  get isOpen(): boolean {
    return !this.#isLeaving && !this.#isClosed
  }

  /**
   * Sends a call. `respond` is called at the latest shortly after `waitMs`. It is called
   * synchronously only if the call cannot be sent.
   */
  call(name: string, body: string | Uint8Array, waitMs: number, respond: OutcomeCallback): void {
    if (this.#isClosed) {
      respond(unsent('no-instance', 'the instance has stopped'))
      return
    }
    if (this.#waiting === CALLS_MAX || this.#options.waitingBytes() > WAITING_BYTES_MAX) {
      respond(unsent('overloaded', 'too many pending calls to the target slice'))
      return
    }
    if (name !== this.#checkedName && !isFrameName(name)) {
      respond(
        unsent('unknown', 'slice and method names must be ASCII, at most 255 characters in total'),
      )
      return
    }
    this.#checkedName = name
    const slot = this.#freeSlots.pop() ?? this.#slots.length
    this.#sequence = (this.#sequence + 1) % SEQUENCE_RANGE
    // The call number contains the slot, so that a response finds its call without a search.
    const number = this.#sequence * CALLS_MAX + slot
    const timeoutMs = wholeMs(waitMs)
    this.#slots[slot] = { number, name, endMs: cachedNowMs() + timeoutMs, respond }
    this.#waiting++
    this.#writer.add(FRAME.call, number, timeoutMs, name, body)
    this.#flushSoon()
    this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS)
  }

  /** Consumes received bytes. Returns false if they are invalid; the connection must then close. */
  receive(chunk: Buffer): boolean {
    return this.#reader.push(chunk)
  }

  /** Stops making calls. The connection closes when the pending calls have completed. */
  finish(): void {
    this.#isLeaving = true
    if (this.#waiting === 0) this.#options.onDrained?.()
  }

  /** Tells the peer to stop sending calls. Calls in progress still get a response. */
  leave(): void {
    this.#writer.add(FRAME.end, 0, 0, '', '')
    this.#flushSoon()
  }

  /** Sends the ports of the instances on this machine. */
  sendPorts(byService: LocalPorts): void {
    this.#writer.add(FRAME.ports, 0, 0, '', JSON.stringify(byService))
    this.#flushSoon()
  }

  /** Marks the connection as closed, and fails the pending calls. */
  close(reason = CONNECTION_LOST): void {
    this.#isClosed = true
    this.failPending(reason)
  }

  /** Fails all pending calls with `outcome-unknown`. */
  failPending(reason = CONNECTION_LOST): void {
    for (const pending of this.#slots) {
      if (pending === undefined) continue
      const mayRepeat = this.#idempotent.has(pending.name)
      const error = { kind: 'outcome-unknown', detail: reason } as const
      this.#complete(pending, { ok: false, error, mayRepeat })
    }
    this.#sweep()
  }

  #onFrame({ kind, number, detail, name, body }: Frame): void {
    if (kind === FRAME.call) {
      this.#serve(number, name, body, Math.min(detail, CALL_MS_MAX))
      return
    }
    if (kind === FRAME.end) {
      this.finish()
      return
    }
    if (kind === FRAME.ports) {
      this.#options.onPorts?.(JSON.parse(body.toString()))
      return
    }
    const pending = this.#slots[number % CALLS_MAX]
    // The response arrived after its call had timed out.
    if (pending?.number !== number) return
    const mayRepeat = detail === 1
    if (kind === FRAME.result) {
      if (mayRepeat) this.#idempotent.add(pending.name)
      this.#complete(pending, { ok: true, value: body, mayRepeat })
    } else {
      const error = { kind: name as CallFailure['kind'], detail: body.toString() }
      this.#complete(pending, { ok: false, error, mayRepeat })
    }
  }

  #serve(number: number, name: string, body: Buffer, waitMs: number): void {
    const { serve, waitingBytes } = this.#options
    const isFull = this.#serving >= CALLS_MAX || waitingBytes() > WAITING_BYTES_MAX
    if (serve === undefined || isFull) {
      this.#sendResponse(number, unsent('overloaded', 'too many calls are in progress'))
      return
    }
    this.#serving++
    serve(name, body, waitMs, (outcome) => {
      this.#serving--
      this.#sendResponse(number, outcome)
    })
  }

  #sendResponse(number: number, outcome: CallOutcome): void {
    const detail = outcome.mayRepeat ? 1 : 0
    if (outcome.ok) this.#writer.add(FRAME.result, number, detail, '', outcome.value)
    else {
      const { kind, detail: text } = outcome.error
      this.#writer.add(FRAME.failure, number, detail, kind, text.slice(0, REASON_LENGTH_MAX))
    }
    this.#flushSoon()
  }

  #complete({ number, respond }: PendingCall, outcome: CallOutcome): void {
    const slot = number % CALLS_MAX
    this.#slots[slot] = undefined
    this.#freeSlots.push(slot)
    this.#waiting--
    respond(outcome)
    if (this.#isLeaving && this.#waiting === 0) this.#options.onDrained?.()
  }

  #flushSoon(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    // Flush after the current event, so that all of its frames are sent together.
    process.nextTick(this.#flush)
  }

  readonly #flush = (): void => {
    this.#isFlushScheduled = false
    const pieces = this.#writer.take()
    if (!this.#isClosed) this.#options.send(pieces)
  }

  /** Fails the calls whose deadline has passed. One timer serves all calls. */
  #sweep(): void {
    const nowMs = performance.now()
    for (const pending of this.#slots) {
      if (pending === undefined || pending.endMs > nowMs) continue
      this.#complete(pending, TIMED_OUT)
    }
    if (this.#waiting > 0) return
    clearInterval(this.#sweeper)
    this.#sweeper = undefined
  }
}

type PendingCall = {
  readonly number: number
  readonly name: string
  readonly endMs: number
  readonly respond: OutcomeCallback
}

/** Reports whether a failed call can be retried on another instance. */
export function isRetryable(outcome: CallOutcome): boolean {
  return !outcome.ok && outcome.mayRepeat && RETRYABLE_KINDS.has(outcome.error.kind)
}

const RETRYABLE_KINDS: ReadonlySet<string> = new Set([
  'overloaded',
  'no-instance',
  'outcome-unknown',
])

/** Returns the failure of a call that has not run, and is therefore safe to retry. */
export function unsent(kind: CallFailure['kind'], detail: string): CallOutcome<never> {
  return { ok: false, error: { kind, detail }, mayRepeat: true }
}

const CONNECTION_LOST = 'the connection to the called slice was lost'

/** The outcome of a call whose deadline has passed. */
export const TIMED_OUT: CallOutcome<never> = {
  ok: false,
  error: { kind: 'timeout', detail: 'the call timed out' },
  mayRepeat: false,
}

/**
 * Limit of pending calls per direction. Each takes a few kilobytes, and more would only queue up.
 */
const CALLS_MAX = 8_192
/**
 * Range of the sequence. It fills the 48-bit call number, so a number is not reused in practice.
 */
const SEQUENCE_RANGE = 2 ** 48 / CALLS_MAX

/** Send buffer limit. It fits several of the largest messages, or a few milliseconds of traffic. */
const WAITING_BYTES_MAX = 16 * 1_024 * 1_024

/** Length limit of a failure message. A schema that rejects a long list can produce megabytes. */
const REASON_LENGTH_MAX = 16_384

/** Interval of the timeout check, and thus the precision of timeouts. */
const SWEEP_MS = 20
