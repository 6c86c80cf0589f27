import { ControlFollower, type FollowerOptions } from '../../base/control-follower.ts'
import type { RequestId } from '../../base/ids.ts'
import { parseJson } from '../../base/json.ts'
import type {
  ControlConflict,
  ControlOperation,
  ControlPrecondition,
  OutcomeUnknown,
  Revision,
  Unavailable,
} from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { sleep } from '../../base/system-clock.driver.ts'

export type ControlAccess = Omit<FollowerOptions, 'sleep'> & {
  readonly newRequestId: () => RequestId
}

export type ControlTableOptions<T> = {
  readonly access: ControlAccess
  readonly prefix: string
  /** Parses a record. Returns undefined for an unknown format; such a record is ignored. */
  readonly parse: (name: string, json: unknown) => T | undefined
  /** Called with all rows after the first read and after every change. */
  readonly onChange: (rows: readonly Row<T>[]) => void
}

export type Row<T> = { readonly key: string; readonly revision: Revision; readonly value: T }

export type Unconfirmed = Unavailable | OutcomeUnknown

/**
 * Cached, watched view of the JSON records under one control state prefix, so that no request waits
 * for consensus. While the node is partitioned from the cluster, the last known records apply.
 */
export class ControlTable<T> {
  readonly #options: ControlTableOptions<T>
  readonly #follower: ControlFollower
  #rows: readonly Row<T>[] | undefined

  constructor(options: ControlTableOptions<T>) {
    this.#options = options
    const { control, waitUntilAvailable } = options.access
    this.#follower = new ControlFollower({ control, waitUntilAvailable, sleep })
  }

  /** Most recently read rows, sorted by key. */
  get rows(): readonly Row<T>[] {
    return this.#rows ?? []
  }

  /** Starts watching the prefix. Resolves after the first read, or when the table is closed. */
  open(): Promise<void> {
    return this.#follower.followAll(this.#options.prefix, () => this.load())
  }

  close(): void {
    this.#follower.close()
  }

  /** Reads the current rows from the control state. */
  async read(): Promise<Result<readonly Row<T>[], Unavailable>> {
    const { access, prefix, parse, onChange } = this.#options
    const listed = await access.control.list(prefix)
    if (!listed.ok) return listed
    const before = this.#rows
    const cached = new Map(before?.map((row) => [row.key, row]))
    const rows = listed.value.flatMap(({ key, value: text, revision }) => {
      const row = cached.get(key)
      if (row?.revision === revision) return [row]
      const value = parse(key.slice(prefix.length), parseJson(text))
      return value === undefined ? [] : [{ key, revision, value }]
    })
    this.#rows = rows
    const isSame =
      before?.length === rows.length && rows.every((row, index) => row === before[index])
    if (!isSame) onChange(rows)
    return ok(rows)
  }

  /** Reads the rows, retrying until the control state responds. Returns no rows once closed. */
  async load(): Promise<readonly Row<T>[]> {
    const rows = await this.#follower.requestWithRetry(() => this.read())
    return rows?.ok ? rows.value : []
  }

  /** Writes to the control state and reloads the rows, so that this node sees the change. */
  async write(
    operations: readonly ControlOperation[],
    preconditions: readonly ControlPrecondition[] = [],
  ): Promise<Result<Revision, ControlConflict | Unconfirmed>> {
    const { control, newRequestId } = this.#options.access
    const written = await control.write(operations, { preconditions, requestId: newRequestId() })
    if (written.ok) await this.read()
    return written
  }

  /**
   * Writes like `write`, but retries until the outcome is known. Returns false if a precondition
   * fails, or if the table is closed first.
   */
  async writeWhenAvailable(
    operations: readonly ControlOperation[],
    preconditions: readonly ControlPrecondition[],
  ): Promise<boolean> {
    // All attempts share one request id, so a retry gets the outcome of the first attempt.
    const requestId = this.#options.access.newRequestId()
    const written = await this.#follower.requestWithRetry((control) =>
      control.write(operations, { preconditions, requestId }),
    )
    await this.load()
    return written?.ok === true
  }
}
