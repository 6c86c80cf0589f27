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
  /** Undefined for a record that this version does not understand, which then gives no rights. */
  readonly parse: (name: string, json: unknown) => T | undefined
  /** Called with all rows whenever they have changed, and after the first read. */
  readonly onChange: (rows: readonly Row<T>[]) => void
}

export type Row<T> = { readonly key: string; readonly revision: Revision; readonly value: T }

export type NoAnswer = Unavailable | OutcomeUnknown

/**
 * The JSON records below one prefix of the control state, cached and watched, so that no request
 * waits for consensus. While the node is cut off, the last known ones count.
 */
export class ControlTable<T> {
  readonly #options: ControlTableOptions<T>
  readonly #follower: ControlFollower
  #rows: readonly Row<T>[] | undefined

  constructor(options: ControlTableOptions<T>) {
    this.#options = options
    this.#follower = new ControlFollower({ ...options.access, sleep })
  }

  /** The rows that were read last, ascending by key. */
  get rows(): readonly Row<T>[] {
    return this.#rows ?? []
  }

  /** Resolves after the first read, or when it is closed before. */
  open(): Promise<void> {
    return this.#follower.follow(this.#options.prefix, () => this.load())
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
    const isSame = before?.length === rows.length && rows.every((row, at) => row === before[at])
    if (!isSame) onChange(rows)
    return ok(rows)
  }

  /** As `read`, but waits until the control state answers. Empty once this is closed. */
  async load(): Promise<readonly Row<T>[]> {
    const rows = await this.#follower.answer(() => this.read())
    return rows?.ok ? rows.value : []
  }

  /** A change is in effect on this node when this resolves. */
  async write(
    operations: readonly ControlOperation[],
    preconditions: readonly ControlPrecondition[] = [],
  ): Promise<Result<Revision, ControlConflict | NoAnswer>> {
    const { control, newRequestId } = this.#options.access
    const written = await control.write(operations, { preconditions, requestId: newRequestId() })
    if (written.ok) await this.read()
    return written
  }

  /** As `write`, but repeats it until its outcome is known. False when nothing was written. */
  async writeWhenAvailable(
    operations: readonly ControlOperation[],
    preconditions: readonly ControlPrecondition[],
  ): Promise<boolean> {
    // With the same id in all attempts, a later one gets the outcome of the first.
    const requestId = this.#options.access.newRequestId()
    const written = await this.#follower.answer((control) =>
      control.write(operations, { preconditions, requestId }),
    )
    await this.load()
    return written?.ok === true
  }
}
