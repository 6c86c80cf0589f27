/** The transport of the messaging client: HTTP, or an in-memory replacement in unit tests. */
import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { CallError } from './index.js'

/** @import { AgentOptions } from 'node:http' */
/** @import { CallErrorKind } from './index-types.js' */
/** @import { RawTransport, ServiceError, Transport } from './messaging-internal.js' */

/** How long a request is retried. It covers a takeover or an upgrade of the service. */
const RETRY_TIMEOUT_MS = 15_000
const RETRY_PAUSE_MS = 100

/** Operations that are not idempotent. A retry could store their messages twice. */
const NON_IDEMPOTENT = /\/(send|publish|append|request)$/

/** Key on `globalThis`, since a test and the slice under test may each have a copy of this file. */
const REPLACEMENT = Symbol.for('aether.messaging.transport')

const globals = /** @type {{ [REPLACEMENT]?: RawTransport | undefined }} */ (globalThis)

const agent = new Agent(/** @type {AgentOptions} */ ({ keepAlive: true, noDelay: true }))

export function currentTransport() {
  return /** @type {Transport} */ (globals[REPLACEMENT] ?? HTTP)
}

/**
 * Replaces the transport, and returns a function that restores the HTTP transport.
 * @param {RawTransport} transport
 */
export function replaceTransport(transport) {
  globals[REPLACEMENT] = transport
  return () => {
    if (globals[REPLACEMENT] === transport) globals[REPLACEMENT] = undefined
  }
}

/** @type {RawTransport} */
const HTTP = {
  /** The running consumers. */
  consumers: new Set(),

  async post(path, body, signal) {
    const json = JSON.stringify(body)
    const deadlineMs = performance.now() + RETRY_TIMEOUT_MS
    for (;;) {
      const { status, result } = await postOnce(path, json, signal)
      if (status === 200) return result
      const error = /** @type {ServiceError} */ (result)
      const mayRepeat =
        status === 503 || (error.kind === 'outcome-unknown' && !NON_IDEMPOTENT.test(path))
      if (!mayRepeat) throw messagingError(error)
      if (signal?.aborted || performance.now() > deadlineMs) throw messagingError(error)
      await sleep(RETRY_PAUSE_MS)
    }
  },
}

/**
 * @param {string} path
 * @param {string} json
 * @param {AbortSignal | undefined} signal
 * @returns {Promise<{ status: number | undefined, result: unknown }>}
 */
function postOnce(path, json, signal) {
  const { MESSAGING_URL: url, MESSAGING_TOKEN: token } = process.env
  if (url === undefined) throw messagingError(NOT_CONFIGURED)
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  return new Promise((resolve) => {
    /** @param {NodeJS.ErrnoException} error */
    const fail = ({ code, message }) => {
      const detail = `the service at ${url} is not responding: ${message}`
      if (code === 'ECONNREFUSED') resolve({ status: 503, result: { kind: 'unavailable', detail } })
      else resolve({ status: 504, result: { kind: 'outcome-unknown', detail } })
    }
    const options = { method: 'POST', headers, agent, signal }
    const outgoing = request(`${url}/v1${path}`, options, (response) => {
      response
        .toArray()
        .then((chunks) => JSON.parse(Buffer.concat(chunks).toString()))
        .then((result) => resolve({ status: response.statusCode, result }), fail)
    })
    outgoing.on('error', fail).end(json)
  })
}

/** @param {ServiceError} error */
export function messagingError({ kind, detail }) {
  return new CallError(CALL_ERROR_KINDS[kind] ?? 'refused-input', detail, { method: 'messaging' })
}

/** @type {Record<string, CallErrorKind>} */
const CALL_ERROR_KINDS = {
  unavailable: 'no-instance',
  overloaded: 'overloaded',
  'outcome-unknown': 'outcome-unknown',
  timeout: 'timeout',
  failed: 'failed',
  corrupt: 'failed',
  unauthorized: 'forbidden',
  forbidden: 'forbidden',
  'unknown-topic': 'unknown',
}

const NOT_CONFIGURED = {
  kind: 'unknown-topic',
  detail:
    'MESSAGING_URL is not set: add requires = ["messaging"] to the blueprint. ' +
    'In a unit test, call startSlices() from aether/slice/test first',
}
