/**
 * The in-memory control state. It applies commands in order, and retains the most recent changes.
 * It is pure and deterministic, so replicas that apply the same commands have the same state. The
 * owner makes commands durable before applying them.
 *
 * 1. Every accepted command gets the next revision, even if it changes nothing.
 * 2. A command whose request id is in the retained history returns its original result and changes
 *    nothing. Rejected commands are not remembered.
 * 3. A command that would exceed the size limit is rejected. A command that shrinks the state never
 *    is.
 * 4. The retained revisions are consecutive and end with the latest, so a watcher either sees each
 *    change once or learns that it has fallen behind.
 */
import { firstWhere } from '../../base/binary-search.ts'
import { compareBytes, utf8 } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type {
  ControlChange,
  ControlConflict,
  ControlEntry,
  ControlOperation,
  Revision,
} from '../../base/port.ts'
import type { ControlCommand } from './command.ts'
import { type Transition, Transitions } from './transitions.ts'

/**
 * Maximum total size of all keys and values, in UTF-16 code units. Every node takes a snapshot in
 * one piece at the same slot, which blocks consensus for a fraction of a second at this size. The
 * snapshot's JSON is up to six times as long, and still fits in a string.
 */
export const CONTROL_STATE_UNITS_MAX = 64 * 1_024 * 1_024

/** Allowance for the size of an entry in a snapshot, beyond its key and value. */
const ENTRY_OVERHEAD_UNITS = 100

/** The control state's entries and recent history. It starts empty, at revision 0. */
export class ControlState {
  readonly #cells = new Map<string, Cell>()
  /** The same cells, in ascending UTF-8 order of their keys. */
  #sorted: Cell[] = []
  readonly #transitions = new Transitions()
  #entryUnits = 0

  /** The latest revision. */
  get revision(): Revision {
    return this.#transitions.revision
  }

  get(key: string): ControlEntry | undefined {
    return this.#cells.get(key)?.entry
  }

  /** Returns the entries under `prefix` in UTF-8 order. An unchanged entry is the same object. */
  list(prefix: string): StoredValue[] {
    const start = this.#placeOf(prefix)
    const end = this.#placeOf(prefix, (key) => key.startsWith(prefix))
    return this.#sorted.slice(start, end).map(({ listed }) => listed)
  }

  /** Returns the index in `#sorted` at which the key is or belongs, beyond any skipped keys. */
  #placeOf(key: string, isSkipped?: (other: string) => boolean): number {
    const bytes = utf8(key)
    return firstWhere(
      this.#sorted,
      ({ listed }) => !isSkipped?.(listed.key) && compareBytes(utf8(listed.key), bytes) >= 0,
    )
  }

  /**
   * Applies the next command of the log. The command must not change a key twice (see
   * `assertCommand`). A rejected command changes nothing.
   */
  execute({ operations, preconditions, requestId }: ControlCommand): ControlOutcome {
    const original = this.#transitions.find(requestId)
    if (original !== undefined) return { kind: 'written', revision: original.revision }
    for (const { key, revision } of preconditions) {
      const current = this.get(key)?.revision
      const expected = revision === 'absent' ? undefined : revision
      if (current !== expected) return { kind: 'conflict', key, current }
    }
    // Look up each key only once: a `Map` lookup of a new string costs more than the rest of a
    // write.
    const cells = operations.map(({ key }) => this.#cells.get(key))
    const growth = growthOf(operations, cells)
    if (growth > 0 && this.#entryUnits + growth > CONTROL_STATE_UNITS_MAX) return { kind: 'full' }
    this.#entryUnits += growth
    const revision = this.revision + 1
    const changes: ControlChange[] = []
    for (const [index, operation] of operations.entries()) {
      const change = this.#applyOperation(operation, cells[index], revision)
      if (change !== undefined) changes.push(change)
    }
    this.#transitions.add({ revision, requestId, changes })
    return { kind: 'written', revision }
  }

  /** Returns every value in the entries and in the retained history, without duplicates. */
  storedValues(): StoredValue[] {
    const { entries, history } = this.snapshot()
    const current = entries.map(([key, entry]) => ({ key, ...entry }))
    const earlier = history
      .flatMap(({ changes }) => changes)
      .filter((change): change is StoredValue => change.value !== undefined)
      .filter(({ key, revision }) => this.get(key)?.revision !== revision)
    return [...current, ...earlier]
  }

  /**
   * Replaces the stored form of values, in the entries and in the history. This does not count as a
   * write: revisions stay the same, and watchers are not notified. Values that have been removed
   * meanwhile are skipped.
   */
  replaceValues(values: readonly StoredValue[]): void {
    const newValues = new Map(
      values.map(({ key, revision, value }) => [`${revision} ${key}`, value]),
    )
    const withNewValue = <T extends { readonly revision: Revision }>(key: string, stored: T): T => {
      const value = newValues.get(`${stored.revision} ${key}`)
      return value === undefined ? stored : { ...stored, value }
    }
    const { entries, history } = this.snapshot()
    this.restore({
      entries: entries.map(([key, entry]) => [key, withNewValue(key, entry)]),
      history: history.map((transition) => ({
        ...transition,
        changes: transition.changes.map((change) => withNewValue(change.key, change)),
      })),
    })
  }

  /**
   * Returns the state as plain JSON, for `restore`. Replicas that applied the same commands return
   * the same entries in the same order.
   */
  snapshot(): ControlStateSnapshot {
    const entries = [...this.#cells].map(([key, { entry }]) => [key, entry] as const)
    return { entries, history: this.#transitions.after() ?? [] }
  }

  /**
   * Replaces the state with a snapshot. Throws the AetherError `data-damaged` if transitions are
   * missing from its history.
   */
  restore({ entries, history }: ControlStateSnapshot): void {
    this.#cells.clear()
    this.#transitions.clear()
    this.#entryUnits = 0
    for (const transition of history) {
      const isNext = this.revision === 0 || transition.revision === this.revision + 1
      if (!isNext) throw writesLostError(`revision ${transition.revision} follows ${this.revision}`)
      this.#transitions.add(transition)
    }
    for (const [key, entry] of entries) {
      if (entry.revision > this.revision)
        throw writesLostError(`revision ${entry.revision} is missing`)
      this.#cells.set(key, cellOf(key, entry))
      this.#entryUnits += unitsOf(key, entry.value)
    }
    const encoded = [...this.#cells].map(([key, cell]) => ({ bytes: utf8(key), cell }))
    this.#sorted = encoded.sort((a, b) => compareBytes(a.bytes, b.bytes)).map(({ cell }) => cell)
  }

  /**
   * Returns the transitions after `revision`, oldest first, or undefined if some of them have been
   * discarded.
   */
  after(revision: Revision): readonly Transition[] | undefined {
    return this.#transitions.after(revision)
  }

  /**
   * Applies one operation and returns the change. Returns undefined for a delete of a missing key.
   */
  #applyOperation(
    operation: ControlOperation,
    cell: Cell | undefined,
    revision: Revision,
  ): ControlChange | undefined {
    const { key } = operation
    if (operation.kind === 'put') {
      const { value } = operation
      const next = cellOf(key, { value, revision })
      if (cell === undefined) {
        this.#cells.set(key, next)
        this.#sorted.splice(this.#placeOf(key), 0, next)
      } else Object.assign(cell, next)
      return next.listed
    }
    if (!this.#cells.delete(key)) return undefined
    this.#sorted.splice(this.#placeOf(key), 1)
    return { key, value: undefined, revision }
  }
}

/** The result of a command. A repeated command gets `written` with its original revision. */
export type ControlOutcome =
  | { readonly kind: 'written'; readonly revision: Revision }
  | ControlConflict
  /** The entries would exceed `CONTROL_STATE_UNITS_MAX`. */
  | { readonly kind: 'full' }

/** Mutable holder of a key's entry, so that an update needs no second `Map` lookup. */
type Cell = { entry: ControlEntry; listed: StoredValue }

function cellOf(key: string, entry: ControlEntry): Cell {
  return { entry, listed: { key, value: entry.value, revision: entry.revision } }
}

/** Entries, and the retained transitions that led to them, oldest first. */
export type ControlStateSnapshot = {
  readonly entries: readonly StoredEntry[]
  readonly history: readonly Transition[]
}

/** The value that was written to a key in one revision. */
export type StoredValue = ControlEntry & { readonly key: string }

/** A key and its entry. */
export type StoredEntry = readonly [key: string, entry: ControlEntry]

/**
 * Returns how much the entries grow, in UTF-16 code units, when `operations` replace the values in
 * `cells`.
 */
function growthOf(
  operations: readonly ControlOperation[],
  cells: readonly (Cell | undefined)[],
): number {
  let growth = 0
  for (const [index, operation] of operations.entries()) {
    const value = operation.kind === 'put' ? operation.value : undefined
    growth += unitsOf(operation.key, value) - unitsOf(operation.key, cells[index]?.entry.value)
  }
  return growth
}

/**
 * Returns an entry's size in UTF-16 code units, including its overhead in a snapshot. Returns 0 if
 * there is no value.
 */
function unitsOf(key: string, value: string | undefined): number {
  return value === undefined ? 0 : ENTRY_OVERHEAD_UNITS + key.length + value.length
}

/** Returns the error for a stored control state that is missing acknowledged writes. */
export function writesLostError(detail: string): AetherError {
  return new AetherError(
    'data-damaged',
    `the control state has lost acknowledged writes: ${detail}`,
    'restore the data directory from a backup, and check the disk before using it again',
  )
}
