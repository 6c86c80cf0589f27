/**
 * The control state as a value: applies commands in order and keeps the latest of them. Pure and
 * deterministic, so that replicas which apply the same commands have the same state. The owner
 * makes commands durable before it applies them.
 *
 * 1. Every accepted command gets the next revision, even if it changes nothing.
 * 2. A request id among the retained revisions gets its first answer and changes nothing. Refusals
 *    are not remembered.
 * 3. A command that would make the entries too large is refused; one that makes them smaller never
 *    is.
 * 4. The retained revisions are consecutive and end with the latest: a watcher sees each change
 *    once, or learns that it is late.
 */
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
 * The most that all keys and values may take together, in UTF-16 units. A snapshot of them is made
 * in one piece, on every node at the same slot, while nothing is decided: that takes a fraction of
 * a second at this size. Its JSON, up to six times as long, still is a string.
 */
export const CONTROL_STATE_UNITS_MAX = 64 * 1_024 * 1_024

/** Empty at first, with revision 0. */
export class ControlState {
  readonly #cells = new Map<string, Cell>()
  readonly #transitions = new Transitions()
  #entryUnits = 0

  /** The latest. */
  get revision(): Revision {
    return this.#transitions.revision
  }

  get(key: string): ControlEntry | undefined {
    return this.#cells.get(key)?.entry
  }

  /** In ascending UTF-8 order of the keys. */
  list(prefix: string): (ControlEntry & { readonly key: string })[] {
    const found = [...this.#cells].filter(([key]) => key.startsWith(prefix))
    return found
      .map(([key, { entry }]) => ({ key, ...entry }))
      .sort((a, b) => compareBytes(utf8(a.key), utf8(b.key)))
  }

  /**
   * Applies the next command of the log, which changes no key twice (`assertCommand`). A refused
   * command changes nothing.
   */
  execute({ operations, preconditions, requestId }: ControlCommand): ControlOutcome {
    const first = this.#transitions.find(requestId)
    if (first !== undefined) return { kind: 'written', revision: first.revision }
    for (const { key, revision } of preconditions) {
      const current = this.get(key)?.revision
      if (current === (revision === 'absent' ? undefined : revision)) continue
      return { kind: 'conflict', key, current }
    }
    // Each key is looked up once: looking up a new text in a `Map` costs more than the rest of a
    // write.
    const cells = operations.map(({ key }) => this.#cells.get(key))
    const growth = growthOf(operations, cells)
    if (growth > 0 && this.#entryUnits + growth > CONTROL_STATE_UNITS_MAX) return { kind: 'full' }
    this.#entryUnits += growth
    const revision = this.revision + 1
    const changes: ControlChange[] = []
    for (const [at, operation] of operations.entries()) {
      const change = this.#change(operation, cells[at], revision)
      if (change !== undefined) changes.push(change)
    }
    this.#transitions.add({ revision, requestId, changes })
    return { kind: 'written', revision }
  }

  /** Every value that the state holds, each once: of the entries, and of the retained history. */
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
   * Gives stored values another form, in the entries and in the history. This is no change: the
   * revisions stay, and watchers hear nothing. Values that are gone by now are skipped.
   */
  replaceValues(values: readonly StoredValue[]): void {
    const byName = new Map(values.map(({ key, revision, value }) => [`${revision} ${key}`, value]))
    const replaced = <T extends { readonly revision: Revision }>(key: string, stored: T): T => {
      const value = byName.get(`${stored.revision} ${key}`)
      return value === undefined ? stored : { ...stored, value }
    }
    const { entries, history } = this.snapshot()
    this.restore({
      entries: entries.map(([key, entry]) => [key, replaced(key, entry)]),
      history: history.map((transition) => ({
        ...transition,
        changes: transition.changes.map((change) => replaced(change.key, change)),
      })),
    })
  }

  /**
   * The input of `restore`, as plain JSON. Replicas that applied the same commands have the same
   * entries in the same order.
   */
  snapshot(): ControlStateSnapshot {
    const entries = [...this.#cells].map(([key, { entry }]) => [key, entry] as const)
    return { entries, history: this.#transitions.after() ?? [] }
  }

  /**
   * Replaces the state by a stored one: its entries, and the retained transitions that led to it,
   * oldest first. Throws an AetherError `data-damaged` when some are missing.
   */
  restore({ entries, history }: ControlStateSnapshot): void {
    this.#cells.clear()
    this.#transitions.clear()
    this.#entryUnits = 0
    for (const transition of history) {
      const isNext = this.revision === 0 || transition.revision === this.revision + 1
      if (!isNext) throw writesLost(`revision ${transition.revision} follows ${this.revision}`)
      this.#transitions.add(transition)
    }
    for (const [key, entry] of entries) {
      if (entry.revision > this.revision) throw writesLost(`revision ${entry.revision} is missing`)
      this.#cells.set(key, { entry })
      this.#entryUnits += unitsOf(key, entry.value)
    }
  }

  /**
   * The transitions after `revision`, oldest first; undefined when some of them are not retained
   * any more.
   */
  after(revision: Revision): readonly Transition[] | undefined {
    return this.#transitions.after(revision)
  }

  /** Deleting a missing key is no change. */
  #change(
    operation: ControlOperation,
    cell: Cell | undefined,
    revision: Revision,
  ): ControlChange | undefined {
    const { key } = operation
    if (operation.kind === 'put') {
      const { value } = operation
      if (cell === undefined) this.#cells.set(key, { entry: { value, revision } })
      else cell.entry = { value, revision }
      return { key, value, revision }
    }
    return this.#cells.delete(key) ? { key, value: undefined, revision } : undefined
  }
}

/** The result of a command; a repeated one gets `written` with its first revision. */
export type ControlOutcome =
  | { readonly kind: 'written'; readonly revision: Revision }
  | ControlConflict
  /** The entries would take more than `CONTROL_STATE_UNITS_MAX`. */
  | { readonly kind: 'full' }

/** Where the entry of a key is. */
type Cell = { entry: ControlEntry }

/** Entries, and the retained transitions that led to them, oldest first. */
export type ControlStateSnapshot = {
  readonly entries: readonly StoredEntry[]
  readonly history: readonly Transition[]
}

/** The value that a key got in one revision. */
export type StoredValue = ControlEntry & { readonly key: string }

/** A key and its entry. */
export type StoredEntry = readonly [key: string, entry: ControlEntry]

/**
 * By how much the entries grow, in units, when the `operations` replace what is in their `cells`.
 */
function growthOf(
  operations: readonly ControlOperation[],
  cells: readonly (Cell | undefined)[],
): number {
  let growth = 0
  for (const [at, operation] of operations.entries()) {
    const value = operation.kind === 'put' ? operation.value : undefined
    growth += unitsOf(operation.key, value) - unitsOf(operation.key, cells[at]?.entry.value)
  }
  return growth
}

/**
 * The size of an entry in units, with what surrounds it in a snapshot; 0 for a key without a value.
 */
function unitsOf(key: string, value: string | undefined): number {
  return value === undefined ? 0 : 100 + key.length + value.length
}

/** The stored control state lacks writes that must have existed. */
export function writesLost(detail: string): AetherError {
  return new AetherError(
    'data-damaged',
    `the control state has lost acknowledged writes: ${detail}`,
    'restore the data directory from a backup, and check the disk before using it again',
  )
}
