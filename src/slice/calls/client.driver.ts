import { setTimeout as sleep } from 'node:timers/promises'
import { CallError, type CallOptions } from 'aether/slice'
import { backOffMs } from '../../base/back-off.ts'
import { callOneOf } from './attempts.driver.ts'
import { cachedNowMs } from './cached-time.driver.ts'
import { currentCall } from './callee.driver.ts'
import { connectLink } from './connect.tcp.ts'
import { CALL_BYTES_MAX, CALL_MS, CALL_MS_MAX, type CallFailure } from './failure.ts'
import { isFrameBody } from './frames.driver.ts'
import { Instance } from './instance.tcp.ts'
import { MALFORMED, parse } from './json.ts'
import {
  type CallLink,
  type CallOutcome,
  type LocalPorts,
  type OutcomeCallback,
  unsent,
} from './link.driver.ts'

/**
 * Makes the outgoing calls of an instance. Calls to instances on this machine are sent directly, so
 * a busy or restarting node does not affect them. All other calls go through the node.
 */
export class CallClient {
  readonly #node: NodeLink
  /** The instances on this machine, by port. */
  readonly #instancesByPort = new Map<number, Instance>()
  #instancesByService: ReadonlyMap<string, readonly Instance[]> = new Map()

  constructor(url: string, token: string) {
    this.#node = new NodeLink(url, token, (byService) => this.#updateInstances(byService))
  }

  /** Calls a method of a service. Rejects with a `CallError`. */
  call(
    service: string,
    method: string,
    input: unknown,
    { timeoutMs = CALL_MS }: CallOptions = {},
  ): Promise<unknown> {
    const startMs = cachedNowMs()
    // A call made while serving another call must not outlast that call's deadline.
    const latestEndMs = currentCall()?.endMs ?? startMs + CALL_MS_MAX
    const endMs = Math.min(startMs + timeoutMs, latestEndMs)
    return new Promise((resolve, reject) => {
      const json = input === undefined ? '' : JSON.stringify(input)
      const respond = (outcome: CallOutcome) => {
        if (!outcome.ok) {
          reject(toCallError(`${service}.${method}`, outcome.error))
          return
        }
        const result = parse(`${outcome.value}`)
        if (result === MALFORMED) reject(toCallError(`${service}.${method}`, INVALID_RESULT))
        else resolve(result)
      }
      const invalidReason = validateCall(json, timeoutMs)
      if (invalidReason !== undefined) {
        respond(unsent('refused-input', invalidReason))
        return
      }
      const localInstances = this.#instancesByService.get(service) ?? NO_INSTANCES
      callOneOf([localInstances], { method, body: json, endMs }, respond, () => {
        this.#node.call(`${service}/${method}`, json, endMs, respond)
      })
    })
  }

  /** Updates the local instances. The node sends their ports after each change. */
  #updateInstances(byService: LocalPorts): void {
    const ports = new Set(Object.values(byService).flat())
    for (const [port, instance] of this.#instancesByPort) {
      if (ports.has(port)) continue
      instance.close()
      this.#instancesByPort.delete(port)
    }
    this.#instancesByService = new Map(
      Object.entries(byService).map(([name, servicePorts]) => [
        name,
        servicePorts.map((port) => this.#getOrCreateInstance(port)),
      ]),
    )
  }

  #getOrCreateInstance(port: number): Instance {
    const existing = this.#instancesByPort.get(port)
    if (existing !== undefined) return existing
    const instance = new Instance(port)
    this.#instancesByPort.set(port, instance)
    return instance
  }
}

const NO_INSTANCES: readonly Instance[] = []
const INVALID_RESULT = { kind: 'failed', detail: 'its result is not JSON' } as const

/** Returns the reason why a call cannot be sent, or undefined if it is valid. */
function validateCall(json: string, timeoutMs: unknown): string | undefined {
  if (typeof timeoutMs !== 'number' || Number.isNaN(timeoutMs)) {
    return `timeoutMs must be a number of milliseconds, not '${timeoutMs}'`
  }
  if (isFrameBody(json)) return undefined
  return `the input has ${Buffer.byteLength(json)} bytes, but the limit is ${CALL_BYTES_MAX}`
}

function toCallError(method: string, { kind, detail }: CallFailure): CallError {
  return new CallError(kind, `${method}: ${detail}`, { method })
}

/** The connection to this instance's node. Unsent calls wait while the node restarts. */
class NodeLink {
  readonly #url: string
  readonly #token: string
  readonly #onPorts: (byService: LocalPorts) => void
  #link: CallLink | undefined
  #connecting: Promise<CallOutcome<never> | undefined> | undefined

  constructor(url: string, token: string, onPorts: (byService: LocalPorts) => void) {
    this.#url = url
    this.#token = token
    this.#onPorts = onPorts
    this.#connecting = this.#connect()
  }

  call(name: string, body: string, endMs: number, respond: OutcomeCallback): void {
    if (this.#link?.isOpen) this.#link.call(name, body, endMs - cachedNowMs(), respond)
    else void this.#callWhenConnected(name, body, endMs, respond)
  }

  async #callWhenConnected(
    name: string,
    body: string,
    endMs: number,
    respond: OutcomeCallback,
  ): Promise<void> {
    let lastFailure: CallOutcome = unsent('timeout', 'the deadline had already passed')
    while (performance.now() < endMs) {
      this.#connecting ??= this.#connect()
      lastFailure = (await this.#connecting) ?? lastFailure
      if (this.#link?.isOpen) {
        this.#link.call(name, body, endMs - cachedNowMs(), respond)
        return
      }
      if (!lastFailure.mayRepeat) break
      await sleep(RETRY_MS)
    }
    respond(lastFailure)
  }

  /** Connects to the node. Resolves with the failure, or with undefined on success. */
  async #connect(): Promise<CallOutcome<never> | undefined> {
    const headers = { Authorization: `Bearer ${this.#token}` }
    const target = { url: this.#url, method: 'GET', path: '/api/v1/call', headers }
    const connected = await connectLink(target, {
      onPorts: this.#onPorts,
      closed: () => this.#reconnect(),
    })
    this.#connecting = undefined
    if (connected instanceof Error) return unsent('no-instance', `the node: ${connected.message}`)
    if ('status' in connected) return rejectedUpgradeOutcome(connected.status)
    this.#link = connected
    return undefined
  }

  /**
   * Reconnects without waiting for a call, because the node reports the local instances over this
   * link.
   */
  async #reconnect(): Promise<void> {
    for (let failures = 1; !this.#link?.isOpen; failures++) {
      this.#connecting ??= this.#connect()
      const failure = await this.#connecting
      if (failure !== undefined) await sleep(backOffMs(BACK_OFF, failures))
    }
  }
}

/** Maps the status of a rejected upgrade to an outcome. A node returns 503 while it is starting. */
function rejectedUpgradeOutcome(status: number): CallOutcome<never> {
  if (status === 503) return unsent('no-instance', 'the node is starting')
  if (status === 401 || status === 403) {
    return { ok: false, error: UNKNOWN_TOKEN, mayRepeat: false }
  }
  const detail = `the node responded with ${status}; it may need an Aether upgrade`
  return { ok: false, error: { kind: 'no-instance', detail }, mayRepeat: false }
}

const UNKNOWN_TOKEN = {
  kind: 'forbidden',
  detail: 'the node rejected the token',
} as const

/** Delay between connection attempts. A restarted node listens again within a second. */
const RETRY_MS = 50
const BACK_OFF = { firstMs: RETRY_MS, maxMs: 1_000 }
