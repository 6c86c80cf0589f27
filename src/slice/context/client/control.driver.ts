import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlChange, ControlStore, Revision } from '../../../base/port.ts'
import type { NodeConnection } from './connection.tcp.ts'

/** The service's keys of the control state, through its node. */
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
 * Asks for the changes after the last revision that it has seen. The node keeps nothing for it, so
 * it goes on without a gap after the node has restarted.
 */
class RemoteWatch implements AsyncIterableIterator<ControlChange, undefined> {
  readonly #connection: NodeConnection
  readonly #prefix: string
  #revision: Promise<Revision | undefined>
  #received: ControlChange[] = []
  #lastTurn: Promise<unknown> = Promise.resolve()
  #isEnded = false
  #interrupt = () => {}

  constructor(connection: NodeConnection, prefix: string, from: Revision | undefined) {
    this.#connection = connection
    this.#prefix = prefix
    // Asked at once, so that the watch shows the writes that the caller makes next.
    this.#revision = from === undefined ? this.#currentRevision() : Promise.resolve(from)
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** Calls that overlap are answered in their order. */
  next(): Promise<IteratorResult<ControlChange, undefined>> {
    const turn = this.#lastTurn.then(
      () =>
        new Promise<IteratorResult<ControlChange, undefined>>((resolve, reject) => {
          this.#interrupt = () => resolve(DONE)
          this.#take().then(resolve, reject)
        }),
    )
    this.#lastTurn = turn.catch(() => this.return())
    return turn
  }

  async return(): Promise<IteratorResult<ControlChange, undefined>> {
    this.#isEnded = true
    this.#interrupt()
    return DONE
  }

  get #isOpen(): boolean {
    return !this.#isEnded && !this.#connection.isClosed
  }

  async #take(): Promise<IteratorResult<ControlChange, undefined>> {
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
