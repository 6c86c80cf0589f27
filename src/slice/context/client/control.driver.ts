import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlChange, ControlStore, Revision } from '../../../base/port.ts'
import type { NodeConnection } from './connection.tcp.ts'

/** Returns a store for the service's keys in the control state, accessed through its node. */
export function remoteControl(connection: NodeConnection): ControlStore {
  return {
    get: async (key) => (await connection.call('control.get', { key })).json,
    list: async (prefix) => (await connection.call('control.list', { prefix })).json,
    async write(operations, { preconditions = [], requestId }) {
      const request = { operations, preconditions, requestId }
      return (await connection.call('control.write', request)).json
    },
    watch: (prefix, from) => new RemoteWatch(connection, prefix, from),
  }
}

const RETRY_MS = 250
const DONE = { done: true, value: undefined } as const

/**
 * A watch that polls for the changes after the last revision it has seen. The node keeps no state
 * for it, so it resumes without a gap after a node restart.
 */
class RemoteWatch implements AsyncIterableIterator<ControlChange, undefined> {
  readonly #connection: NodeConnection
  readonly #prefix: string
  #revision: Promise<Revision | undefined>
  #received: ControlChange[] = []
  #previousNext: Promise<unknown> = Promise.resolve()
  #isEnded = false
  #interrupt = () => {}

  constructor(connection: NodeConnection, prefix: string, from: Revision | undefined) {
    this.#connection = connection
    this.#prefix = prefix
    // Request the revision immediately, so that the watch includes the caller's next writes.
    this.#revision = from === undefined ? this.#currentRevision() : Promise.resolve(from)
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** Returns the next change. Concurrent calls are resolved in order. */
  next(): Promise<IteratorResult<ControlChange, undefined>> {
    const result = this.#previousNext.then(() => this.#nextChangeUnlessInterrupted())
    this.#previousNext = result.catch(() => this.return())
    return result
  }

  async return(): Promise<IteratorResult<ControlChange, undefined>> {
    this.#isEnded = true
    this.#interrupt()
    return DONE
  }

  get #isOpen(): boolean {
    return !this.#isEnded && !this.#connection.isClosed
  }

  /** Waits for the next change, or resolves with `DONE` as soon as `return` is called. */
  #nextChangeUnlessInterrupted(): Promise<IteratorResult<ControlChange, undefined>> {
    return new Promise((resolve, reject) => {
      this.#interrupt = () => resolve(DONE)
      this.#nextChange().then(resolve, reject)
    })
  }

  async #nextChange(): Promise<IteratorResult<ControlChange, undefined>> {
    while (this.#isOpen) {
      const change = this.#received.shift()
      if (change !== undefined) return { done: false, value: change }
      const after = await this.#revision
      if (after === undefined) break
      const { json } = await this.#connection.call('control.changes', {
        prefix: this.#prefix,
        after,
      })
      if (json.ok) {
        this.#revision = Promise.resolve(json.value.revision)
        this.#received = [...json.value.changes]
      } else await sleep(RETRY_MS)
    }
    return DONE
  }

  async #currentRevision(): Promise<Revision | undefined> {
    while (this.#isOpen) {
      const { json } = await this.#connection.call('control.revision', {})
      if (json.ok) return json.value
      await sleep(RETRY_MS)
    }
    return undefined
  }
}
