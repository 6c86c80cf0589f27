import type { ControlChange, ControlStore, Revision } from '../../../base/port.ts'
import { err, ok } from '../../../base/result.ts'
import { CONTROL_BYTES_MAX } from '../protocol.ts'
import type { Replies } from '../replies.ts'
import type { Request } from '../requests.ts'
import { type Handlers, unavailable } from './handlers.driver.ts'

/** The control state with its recent history, from which a watch is resumed. */
export type ControlHistory = ControlStore & {
  readonly revision: Revision
  writesAfter(
    revision: Revision,
  ):
    | readonly { readonly revision: Revision; readonly changes: readonly ControlChange[] }[]
    | undefined
}

/** Long-poll timeout. It also bounds how long an abandoned watch stays open. */
const POLL_MS = 25_000

/** Limit of open watches. Every write to the control state wakes each of them. */
const WATCHES_MAX = 256

/** Approximate memory overhead of an entry, in addition to its key and value. */
const ENTRY_OVERHEAD_BYTES = 100

/**
 * Handles the control state requests of one connection, limited to keys that begin with `prefix`.
 */
export class ControlHandlers {
  readonly #control: ControlHistory
  readonly #prefix: string
  /** One wake-up function for each waiting `control.changes` request. */
  readonly #waiting = new Set<() => void>()
  /** Total size of the puts in flight. */
  #writingBytes = 0
  #isEnding = false

  constructor(control: ControlHistory, prefix: string) {
    this.#control = control
    this.#prefix = prefix
  }

  readonly handlers: Handlers<'control.'> = {
    'control.get': async ({ key }) => ({ json: await this.#control.get(this.#prefix + key) }),
    'control.list': async ({ prefix }) => {
      const listed = await this.#control.list(this.#prefix + prefix)
      if (!listed.ok) return { json: listed }
      return { json: ok(listed.value.map((entry) => this.#stripPrefix(entry))) }
    },
    'control.write': async (request) => ({ json: await this.#write(request) }),
    'control.revision': async () => ({ json: ok(this.#control.revision) }),
    'control.changes': async (request) => ({ json: await this.#changes(request) }),
  }

  /** Completes the waiting watches, and makes later watches return immediately. */
  end(): void {
    this.#isEnding = true
    for (const wake of this.#waiting) wake()
  }

  async #write(request: Request<'control.write'>): Promise<Replies['control.write']> {
    const operations = request.operations.map((operation) => this.#addPrefix(operation))
    const preconditions = request.preconditions.map((condition) => this.#addPrefix(condition))
    const putBytes = sizeOf(operations.filter(({ kind }) => kind === 'put'))
    // Read this before listing, because the list may miss writes that complete in the meantime.
    const concurrentPutBytes = this.#writingBytes
    this.#writingBytes += putBytes
    try {
      if (putBytes > 0) {
        const stored = await this.#control.list(this.#prefix)
        if (!stored.ok) return stored
        const changed = new Set(operations.map(({ key }) => key))
        const keptBytes = sizeOf(stored.value.filter(({ key }) => !changed.has(key)))
        if (keptBytes + concurrentPutBytes + putBytes > CONTROL_BYTES_MAX) return QUOTA_EXCEEDED
      }
      const { requestId } = request
      const written = await this.#control.write(operations, { preconditions, requestId })
      if (written.ok || written.error.kind !== 'conflict') return written
      return err(this.#stripPrefix(written.error))
    } finally {
      this.#writingBytes -= putBytes
    }
  }

  async #changes(request: Request<'control.changes'>): Promise<Replies['control.changes']> {
    if (this.#waiting.size >= WATCHES_MAX)
      return unavailable(`too many open watches (limit: ${WATCHES_MAX})`)
    const prefix = this.#prefix + request.prefix
    // Watch all keys, or a burst of other writes could push an idle watch's revision out of the
    // history.
    const watch = this.#control.watch('', request.after)[Symbol.asyncIterator]()
    const wake = () => void watch.return?.()
    const timer = setTimeout(wake, this.#isEnding ? 0 : POLL_MS)
    this.#waiting.add(wake)
    try {
      await watch.next()
    } finally {
      wake()
      clearTimeout(timer)
      this.#waiting.delete(wake)
    }
    return this.#collectChanges(prefix, request.after)
  }

  /**
   * Reads the changes to keys under `prefix` from the history, in whole writes, until they reach
   * `CONTROL_BYTES_MAX`. The reply has the revision of the last write that was read.
   */
  #collectChanges(prefix: string, after: Revision): Replies['control.changes'] {
    let revision = after
    const writes = this.#control.writesAfter(revision)
    if (writes === undefined) {
      throw new Error(
        `changes after revision ${revision} are no longer kept: list the keys again, then start a new watch`,
      )
    }
    const changes: ControlChange[] = []
    let sizeBytes = 0
    for (const write of writes) {
      if (sizeBytes >= CONTROL_BYTES_MAX) break
      const matching = write.changes.filter(({ key }) => key.startsWith(prefix))
      changes.push(...matching.map((change) => this.#stripPrefix(change)))
      sizeBytes += sizeOf(matching)
      revision = write.revision
    }
    return ok({ changes, revision })
  }

  #addPrefix<T extends { readonly key: string }>(keyed: T): T {
    return { ...keyed, key: this.#prefix + keyed.key }
  }

  #stripPrefix<T extends { readonly key: string }>(keyed: T): T {
    return { ...keyed, key: keyed.key.slice(this.#prefix.length) }
  }
}

const QUOTA_EXCEEDED = unavailable(
  `a service can store at most ${CONTROL_BYTES_MAX} bytes in the cluster's control state: delete keys, or store the data in the map (Aether's main key-value store)`,
)

function sizeOf(entries: readonly { key: string; value?: string | undefined }[]): number {
  const sizes = entries.map(
    ({ key, value = '' }) => Buffer.byteLength(key + value) + ENTRY_OVERHEAD_BYTES,
  )
  return sizes.reduce((sum, size) => sum + size, 0)
}
