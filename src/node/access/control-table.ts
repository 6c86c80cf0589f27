import { ControlFollower, type FollowerOptions } from '../../base/control-follower.ts'
import type { RequestId } from '../../base/ids.ts'
import { parseJson } from '../../base/json.ts'
import { type KeyedEntry, ParsedEntries, type Row } from '../../base/parsed-entries.ts'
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

export type Unconfirmed = Unavailable | OutcomeUnknown

/**
 * Cached, watched view of the JSON records under one control state prefix, so that no request waits
 * for consensus. The node's read lease decides whether requests may rely on it.
 */
export class ControlTable<T> {
  readonly #options: ControlTableOptions<T>
  readonly #follower: ControlFollower
  readonly #parsed: ParsedEntries<T>
  #rows: readonly Row<T>[] | undefined

  constructor(options: ControlTableOptions<T>) {
    this.#options = options
    const { control, waitUntilAvailable } = options.access
    this.#follower = new ControlFollower({ control, waitUntilAvailable, sleep })
    this.#parsed = new ParsedEntries(({ key, value }) =>
      options.parse(key.slice(options.prefix.length), parseJson(value)),
    )
  }

  /** Most recently read rows, sorted by key. */
  get rows(): readonly Row<T>[] {
    return this.#rows ?? []
  }

  /** Starts watching the prefix. Resolves after the first read, or when the table is closed. */
  open(): Promise<void> {
    return this.#follower.followAll(this.#options.prefix, (entries) => this.#use(entries))
  }

  close(): void {
    this.#follower.close()
  }

  /** Reads the current rows from the control state. */
  async read(): Promise<Result<readonly Row<T>[], Unavailable>> {
    const { access, prefix } = this.#options
    const listed = await access.control.list(prefix)
    return listed.ok ? ok(this.#use(listed.value)) : listed
  }

  #use(entries: readonly KeyedEntry[]): readonly Row<T>[] {
    const before = this.#rows
    this.#rows = this.#parsed.of(entries)
    if (this.#rows !== before) this.#options.onChange(this.#rows)
    return this.#rows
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
