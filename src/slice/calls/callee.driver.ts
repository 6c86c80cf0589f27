import { AsyncLocalStorage } from 'node:async_hooks'
import type { Call, Method } from 'aether/slice'
import { cachedNowMs } from './cached-time.driver.ts'
import { CALL_BYTES_MAX, type CallFailure } from './failure.ts'
import { isFrameBody } from './frames.driver.ts'
import { MALFORMED, parse } from './json.ts'
import { type CallOutcome, type OutcomeCallback, unsent } from './link.driver.ts'

export type CalleeOptions = {
  /** The name of the service. */
  readonly name: string
  readonly methods: Readonly<Record<string, Method>>
  /** Called with errors that are hidden from callers. */
  readonly failed: (method: string, cause: unknown) => void
}

/** Runs the methods of a slice for remote callers, with JSON input and output. */
export class Callee {
  readonly #options: CalleeOptions
  #inFlight = 0

  constructor(options: CalleeOptions) {
    this.#options = options
  }

  get idempotent(): readonly string[] {
    const { methods } = this.#options
    return Object.keys(methods).filter((name) => methods[name]?.idempotent)
  }

  /**
   * Runs a method for a caller that waits up to `waitMs`. The input and the result are JSON, or
   * empty for `undefined`. `blueprint` is the authenticated caller of a service.
   */
  call(
    name: string,
    input: string,
    waitMs: number,
    respond: OutcomeCallback,
    blueprint?: string,
  ): void {
    const { methods, failed } = this.#options
    const method = Object.hasOwn(methods, name) ? methods[name] : undefined
    if (method === undefined) {
      const names = Object.keys(methods).join(', ') || 'none'
      const text = `there is no such method; '${this.#options.name}' has ${names}`
      respond(unsent('unknown', text))
      return
    }
    if (this.#inFlight >= IN_FLIGHT_MAX) {
      respond(unsent('overloaded', `${IN_FLIGHT_MAX} calls are in progress`))
      return
    }
    const parsed = parse(input)
    if (parsed === MALFORMED) {
      respond(unsent('refused-input', 'the input is not JSON'))
      return
    }
    const call = new RunningCall(waitMs, blueprint)
    const mayRepeat = method.idempotent
    this.#inFlight++
    const end = (outcome: CallOutcome) => {
      this.#inFlight--
      call.end()
      respond(outcome)
    }
    const fail = (cause: unknown) => {
      const deliberate = deliberateFailure(cause)
      if (deliberate === undefined) failed(name, cause)
      const error = deliberate ?? FAILED
      end({ ok: false, error, mayRepeat: mayRepeat || error.kind === 'overloaded' })
    }
    CURRENT_CALL.run(call, invoke, method, parsed, call).then((result) => {
      const json = toJson(result)
      if (typeof json === 'string') end({ ok: true, value: json, mayRepeat })
      else fail(json)
    }, fail)
  }
}

/**
 * Returns the call that the current async context is handling. Returns undefined for work that
 * continues after the response was sent.
 */
export function currentCall(): RunningCall | undefined {
  const call = CURRENT_CALL.getStore()
  return call?.isAnswered ? undefined : call
}

const CURRENT_CALL = new AsyncLocalStorage<RunningCall>()

/** Limit of concurrent calls. Each takes a few kilobytes, and more would only queue up. */
const IN_FLIGHT_MAX = 4_096

/** Invokes a method that may throw synchronously or return a plain value, and returns a promise. */
function invoke(method: Method, input: unknown, call: Call): Promise<unknown> {
  try {
    return Promise.resolve(method.invoke(input as never, call))
  } catch (cause) {
    return Promise.reject(cause)
  }
}

/**
 * Returns the failure that a method threw deliberately for its caller, if `cause` is one. Errors
 * from its own calls, maps and caches have a `method` field, and are not passed on.
 */
function deliberateFailure(cause: unknown): CallFailure | undefined {
  if (!(cause instanceof Error) || cause.name !== 'CallError') return undefined
  const { kind, method, message } = cause as Partial<CallFailure> & Error & { method?: string }
  if (kind === undefined || method !== undefined) return undefined
  return { kind, detail: message }
}

function toJson(result: unknown): string | Error {
  try {
    const json = result === undefined ? '' : JSON.stringify(result)
    if (isFrameBody(json)) return json
    return new Error(
      `the result has ${Buffer.byteLength(json)} bytes, but the limit is ${CALL_BYTES_MAX}`,
    )
  } catch (cause) {
    return cause as Error
  }
}

const FAILED: CallFailure = {
  kind: 'failed',
  detail: 'the method failed; see the slice log for details',
}

/** The context of a running call. Its timer is created only if the method reads `signal`. */
class RunningCall implements Call {
  /** The deadline, on the `performance.now()` clock. */
  readonly endMs: number
  readonly blueprint: string | undefined
  isAnswered = false
  #timer: NodeJS.Timeout | undefined
  #controller: AbortController | undefined

  constructor(waitMs: number, blueprint: string | undefined) {
    this.blueprint = blueprint
    this.endMs = cachedNowMs() + waitMs
  }

  get remainingMs(): number {
    return Math.max(0, this.endMs - performance.now())
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      const controller = new AbortController()
      this.#controller = controller
      this.#timer = setTimeout(() => controller.abort(), this.remainingMs).unref()
    }
    return this.#controller.signal
  }

  end(): void {
    this.isAnswered = true
    clearTimeout(this.#timer)
  }
}
