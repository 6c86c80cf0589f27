import { AsyncLocalStorage } from 'node:async_hooks'
import type { Call, Method } from 'aether/slice'
import { cachedNowMs } from './cached-time.driver.ts'
import { CALL_BYTES_MAX, type CallFailure } from './failure.ts'
import { isFrameBody } from './frames.driver.ts'
import { MALFORMED, parse } from './json.ts'
import { type Outcome, type OutcomeCallback, unsent } from './link.driver.ts'

export type CalleeOptions = {
  /** The name of the service. */
  readonly name: string
  readonly methods: Readonly<Record<string, Method>>
  /** Called with errors that are hidden from callers. */
  readonly failed: (method: string, cause: unknown) => void
}

/** The methods of one slice in its process, as its callers reach them: from JSON to JSON. */
export class Callee {
  readonly #options: CalleeOptions
  #underWay = 0

  constructor(options: CalleeOptions) {
    this.#options = options
  }

  get idempotent(): readonly string[] {
    const { methods } = this.#options
    return Object.keys(methods).filter((name) => methods[name]?.idempotent)
  }

  /**
   * Runs a method, for a caller that waits `waitMs`. Input and result are JSON, or empty for
   * `undefined`. `blueprint` is the authenticated caller of a service.
   */
  call(
    name: string,
    input: string,
    waitMs: number,
    answer: OutcomeCallback,
    blueprint?: string,
  ): void {
    const { methods, failed } = this.#options
    const method = Object.hasOwn(methods, name) ? methods[name] : undefined
    if (method === undefined) {
      const names = Object.keys(methods).join(', ') || 'none'
      const text = `there is no such method; '${this.#options.name}' has ${names}`
      answer(unsent('unknown', text))
      return
    }
    if (this.#underWay >= UNDER_WAY_MAX) {
      answer(unsent('overloaded', `${UNDER_WAY_MAX} calls are in progress`))
      return
    }
    const given = parse(input)
    if (given === MALFORMED) {
      answer(unsent('refused-input', 'the input is not JSON'))
      return
    }
    const call = new CallInProcess(waitMs, blueprint)
    const mayRepeat = method.idempotent
    this.#underWay++
    const end = (outcome: Outcome) => {
      this.#underWay--
      call.end()
      answer(outcome)
    }
    const fail = (cause: unknown) => {
      const refusal = refusalIn(cause)
      if (refusal === undefined) failed(name, cause)
      const error = refusal ?? FAILED
      end({ ok: false, error, mayRepeat: mayRepeat || error.kind === 'overloaded' })
    }
    CURRENT.run(call, invoke, method, given, call).then((result) => {
      const json = toJson(result)
      if (typeof json === 'string') end({ ok: true, value: json, mayRepeat })
      else fail(json)
    }, fail)
  }
}

/**
 * The call that is being answered, whose caller waits for all that is done for it. Work that
 * outlasts the answer has none.
 */
export function currentCall(): CallInProcess | undefined {
  const call = CURRENT.getStore()
  return call?.isAnswered ? undefined : call
}

const CURRENT = new AsyncLocalStorage<CallInProcess>()

/** Each call under way takes some kilobytes. More would only wait for each other. */
const UNDER_WAY_MAX = 4_096

/** Methods in JavaScript may throw at once, or return no promise. */
function invoke(method: Method, input: unknown, call: Call): Promise<unknown> {
  try {
    return Promise.resolve(method.invoke(input as never, call))
  } catch (cause) {
    return Promise.reject(cause)
  }
}

/**
 * What the method itself has thrown for its caller: errors of its calls, maps and caches name a
 * method, and are no answer.
 */
function refusalIn(cause: unknown): CallFailure | undefined {
  if (!(cause instanceof Error) || cause.name !== 'CallError') return undefined
  const { kind, method, message } = cause as Partial<CallFailure> & Error & { method?: string }
  return kind === undefined || method !== undefined ? undefined : { kind, detail: message }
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

/** Has a timer only for methods that ask for the signal. */
class CallInProcess implements Call {
  /** By `performance.now()`. */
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
