import { randomInt } from 'node:crypto'
import { cachedNowMs } from './cached-time.driver.ts'
import { CALL_MS_MAX, type CallFailure, wholeMs } from './failure.ts'
import { FRAME, type Frame, FrameReader, FrameWriter, isFrameName } from './frames.driver.ts'

/** The JSON of a result, or why there is none. */
export type Outcome<Body = Uint8Array | string> =
  | { readonly ok: true; readonly value: Body; readonly mayRepeat: boolean }
  /** `mayRepeat`: a repetition does no harm, since the method is idempotent or has not run. */
  | { readonly ok: false; readonly error: CallFailure; readonly mayRepeat: boolean }

/**
 * Takes the outcome of a call, once. A callback costs a fraction of a promise, and a call between
 * nodes has several.
 */
export type OutcomeCallback = (outcome: Outcome) => void

export type Serve = (name: string, body: Buffer, waitMs: number, answer: OutcomeCallback) => void

export type LinkOptions = {
  /**
   * Sends the bytes after all before them; they never change again. Each piece holds whole frames.
   */
  readonly send: (pieces: readonly Uint8Array[]) => void
  /** How many bytes the other side has yet to take. */
  readonly waitingBytes: () => number
  /** Undefined: the other side makes no calls. */
  readonly serve?: Serve | undefined
  /** Methods of the other side that are known to be idempotent. Results name further ones. */
  readonly idempotent?: readonly string[]
  /** Receives the instances that the other side reports. */
  readonly onPorts?: (byService: LocalPorts) => void
  /** Called when no more calls will be made and all are answered. */
  readonly left?: () => void
}

/** The ports of the instances on this machine that answer to a name. */
export type LocalPorts = Readonly<Record<string, readonly number[]>>

/**
 * Calls in both directions over one connection. Each turn of the event loop sends its frames at
 * once. Calls under way are in an array of slots: with a `Map` the slowest ones take ten times as
 * long.
 */
export class CallLink {
  readonly #options: LinkOptions
  readonly #reader = new FrameReader((frame) => this.#take(frame))
  readonly #writer = new FrameWriter()
  readonly #slots: (Waiting | undefined)[] = []
  readonly #free: number[] = []
  readonly #idempotent: Set<string>
  /**
   * Begins anywhere, so that no answer to an earlier process of this node fits a call of this one.
   */
  #turn = randomInt(TURNS)
  /** Most calls have the name of the one before. */
  #checkedName = ''
  #isFlushing = false
  #sweeper: NodeJS.Timeout | undefined
  #waiting = 0
  #serving = 0
  #isLeaving = false
  #isClosed = false

  constructor(options: LinkOptions) {
    this.#options = options
    this.#idempotent = new Set(options.idempotent)
  }

  /** Calls without an answer yet. */
  get waiting(): number {
    return this.#waiting
  }

  /** Calls of the other side that are being answered. */
  get serving(): number {
    return this.#serving
  }

  /** False when the other side is about to end, or is gone. */
  get isOpen(): boolean {
    return !this.#isLeaving && !this.#isClosed
  }

  /**
   * `answer` is called at the latest a moment after `waitMs`; before this returns only when the
   * call cannot be sent.
   */
  call(name: string, body: string | Uint8Array, waitMs: number, answer: OutcomeCallback): void {
    if (this.#isClosed) {
      answer(unsent('no-instance', 'the instance has stopped'))
      return
    }
    if (this.#waiting === CALLS_MAX || this.#options.waitingBytes() > WAITING_BYTES_MAX) {
      answer(unsent('overloaded', 'too many pending calls to the target slice'))
      return
    }
    if (name !== this.#checkedName && !isFrameName(name)) {
      answer(
        unsent('unknown', 'slice and method names must be ASCII, at most 255 characters in total'),
      )
      return
    }
    this.#checkedName = name
    const slot = this.#free.pop() ?? this.#slots.length
    this.#turn = (this.#turn + 1) % TURNS
    const number = this.#turn * CALLS_MAX + slot
    const wait = wholeMs(waitMs)
    this.#slots[slot] = { number, name, endMs: cachedNowMs() + wait, answer }
    this.#waiting++
    this.#writer.add(FRAME.call, number, wait, name, body)
    this.#flushSoon()
    this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS)
  }

  /** Takes what has been received; false when it is not understood, and the connection must end. */
  receive(chunk: Buffer): boolean {
    return this.#reader.push(chunk)
  }

  /** Makes no more calls; the connection ends when those under way are answered. */
  finish(): void {
    this.#isLeaving = true
    if (this.#waiting === 0) this.#options.left?.()
  }

  /** Asks the other side to make no more calls here. Those under way are answered. */
  leave(): void {
    this.#writer.add(FRAME.end, 0, 0, '', '')
    this.#flushSoon()
  }

  /** Sends the ports of the instances on this machine. */
  sendPorts(byService: LocalPorts): void {
    this.#writer.add(FRAME.ports, 0, 0, '', JSON.stringify(byService))
    this.#flushSoon()
  }

  /** The connection is gone. */
  close(reason = LOST): void {
    this.#isClosed = true
    this.lose(reason)
  }

  /** No answers to the calls under way will come. */
  lose(reason = LOST): void {
    for (const waiting of this.#slots) {
      if (waiting === undefined) continue
      const mayRepeat = this.#idempotent.has(waiting.name)
      const error = { kind: 'outcome-unknown', detail: reason } as const
      this.#end(waiting, { ok: false, error, mayRepeat })
    }
    this.#sweep()
  }

  #take({ kind, number, detail, name, body }: Frame): void {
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
    const waiting = this.#slots[number % CALLS_MAX]
    // The reply came after its call had timed out.
    if (waiting?.number !== number) return
    const mayRepeat = detail === 1
    if (kind === FRAME.result) {
      if (mayRepeat) this.#idempotent.add(waiting.name)
      this.#end(waiting, { ok: true, value: body, mayRepeat })
    } else {
      const error = { kind: name as CallFailure['kind'], detail: body.toString() }
      this.#end(waiting, { ok: false, error, mayRepeat })
    }
  }

  #serve(number: number, name: string, body: Buffer, waitMs: number): void {
    const { serve, waitingBytes } = this.#options
    const isFull = this.#serving >= CALLS_MAX || waitingBytes() > WAITING_BYTES_MAX
    if (serve === undefined || isFull) {
      this.#answer(number, unsent('overloaded', 'too many calls are in progress'))
      return
    }
    this.#serving++
    serve(name, body, waitMs, (outcome) => {
      this.#serving--
      this.#answer(number, outcome)
    })
  }

  #answer(number: number, outcome: Outcome): void {
    const detail = outcome.mayRepeat ? 1 : 0
    if (outcome.ok) this.#writer.add(FRAME.result, number, detail, '', outcome.value)
    else {
      const { kind, detail: text } = outcome.error
      this.#writer.add(FRAME.failure, number, detail, kind, text.slice(0, REASON_LENGTH_MAX))
    }
    this.#flushSoon()
  }

  #end({ number, answer }: Waiting, outcome: Outcome): void {
    const slot = number % CALLS_MAX
    this.#slots[slot] = undefined
    this.#free.push(slot)
    this.#waiting--
    answer(outcome)
    if (this.#isLeaving && this.#waiting === 0) this.#options.left?.()
  }

  #flushSoon(): void {
    if (this.#isFlushing) return
    this.#isFlushing = true
    // After everything that the current event leads to.
    process.nextTick(this.#flush)
  }

  readonly #flush = (): void => {
    this.#isFlushing = false
    const pieces = this.#writer.take()
    if (!this.#isClosed) this.#options.send(pieces)
  }

  /** Ends calls whose time is up: one timer for all. */
  #sweep(): void {
    const nowMs = performance.now()
    for (const waiting of this.#slots) {
      if (waiting === undefined || waiting.endMs > nowMs) continue
      this.#end(waiting, LATE)
    }
    if (this.#waiting > 0) return
    clearInterval(this.#sweeper)
    this.#sweeper = undefined
  }
}

type Waiting = {
  readonly number: number
  readonly name: string
  readonly endMs: number
  readonly answer: OutcomeCallback
}

/**
 * Whether another instance may be asked, after it has become known that this one gives no result.
 */
export function isWorthAnother(outcome: Outcome): boolean {
  return !outcome.ok && outcome.mayRepeat && ELSEWHERE.has(outcome.error.kind)
}

const ELSEWHERE: ReadonlySet<string> = new Set(['overloaded', 'no-instance', 'outcome-unknown'])

/** A failure of a call that has not run. */
export function unsent(kind: CallFailure['kind'], detail: string): Outcome<never> {
  return { ok: false, error: { kind, detail }, mayRepeat: true }
}

const LOST = 'the connection to the called slice was lost'

/** The outcome of a call whose deadline has passed. */
export const LATE: Outcome<never> = {
  ok: false,
  error: { kind: 'timeout', detail: 'the call timed out' },
  mayRepeat: false,
}

/** Calls under way in one direction; some kilobytes each. More would only wait for each other. */
const CALLS_MAX = 8_192
/** So that the number of an answer that comes late is not in use again. */
const TURNS = 2 ** 48 / CALLS_MAX

/** Several of the largest messages, and what a local connection carries in some milliseconds. */
const WAITING_BYTES_MAX = 16 * 1_024 * 1_024

/** A reason is read by people. A schema that refuses each item of a long list writes megabytes. */
const REASON_LENGTH_MAX = 16_384

/** How exactly time-outs are kept. */
const SWEEP_MS = 20
