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

function haveSameItems<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at])
}
