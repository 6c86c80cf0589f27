import { firstWhere } from './binary-search.ts'
import type { ControlEntry, Revision } from './port.ts'

export type KeyedEntry = ControlEntry & { readonly key: string }

export type Row<T> = { readonly key: string; readonly revision: Revision; readonly value: T }

/** Parses successive lists of control entries, each entry once for as long as it is unchanged. */
export class ParsedEntries<T> {
  readonly #parse: (entry: KeyedEntry) => T | undefined
  #byKey = new Map<string, Row<T>>()
  #entries: readonly KeyedEntry[] = []
  #rows: readonly Row<T>[] = []

  /** An entry for which `parse` returns undefined is left out. */
  constructor(parse: (entry: KeyedEntry) => T | undefined) {
    this.#parse = parse
  }

  /** Returns the rows in the entries' order. Unchanged rows and lists keep their identity. */
  of(entries: readonly KeyedEntry[]): readonly Row<T>[] {
    if (haveSameItems(entries, this.#entries)) return this.#rows
    this.#entries = entries
    const rows: Row<T>[] = []
    for (const entry of entries) {
      const row = this.#rowOf(entry)
      if (row !== undefined) rows.push(row)
    }
    if (this.#byKey.size > 2 * rows.length) this.#byKey = new Map(rows.map((row) => [row.key, row]))
    if (!haveSameItems(rows, this.#rows)) this.#rows = rows
    return this.#rows
  }

  #rowOf(entry: KeyedEntry): Row<T> | undefined {
    const { key, revision } = entry
    const cached = this.#byKey.get(key)
    if (cached?.revision === revision) return cached
    const value = this.#parse(entry)
    if (value === undefined) return undefined
    const row = { key, revision, value }
    this.#byKey.set(key, row)
    return row
  }
}

/**
 * Returns a function that derives a value from those of the sorted entries that are under `prefix`.
 * It parses each entry once, and returns the same value for as long as these entries are unchanged.
 */
export function derivedFromEntries<T, Derived>(
  prefix: string,
  parse: (entry: KeyedEntry) => T | undefined,
  derive: (rows: readonly Row<T>[]) => Derived,
): (entries: readonly KeyedEntry[]) => Derived {
  const parsed = new ParsedEntries(parse)
  let rows = parsed.of([])
  let derived = derive(rows)
  return (entries) => {
    const start = firstWhere(entries, ({ key }) => key >= prefix)
    const end = firstWhere(entries, ({ key }) => key >= prefix && !key.startsWith(prefix))
    const before = rows
    rows = parsed.of(entries.slice(start, end))
    if (rows !== before) derived = derive(rows)
    return derived
  }
}

/** Finds an entry among sorted entries. */
export function entryAt(entries: readonly KeyedEntry[], key: string): KeyedEntry | undefined {
  const entry = entries[firstWhere(entries, (each) => each.key >= key)]
  return entry?.key === key ? entry : undefined
}

export function haveSameItems<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at])
}
