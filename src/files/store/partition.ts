import type { MapSpace, ScanOptions } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { type S3Result, storeFailure } from '../refusal.ts'
import { GroupCommit, type Work } from './group-commit.ts'
import type { Host } from './host.ts'
import type { Table } from './records.ts'

/** A table row. `key` is the sort key without the table prefix. */
export type Row<Value> = { readonly key: string; readonly value: Value }

export type Rows<Value> = { readonly rows: readonly Row<Value>[]; readonly hasMore: boolean }

/** Check that runs before each step of a deletion. An error stops the deletion. */
export type MayDelete = () => S3Result

export const ALWAYS_ALLOWED: MayDelete = () => ok(undefined)

/** The map entries of one blueprint. Reads are linearizable. */
export class Partition {
  readonly blueprint: string
  readonly host: Host
  readonly #space: MapSpace
  readonly #commits: GroupCommit

  constructor(host: Host, blueprint: string) {
    this.blueprint = blueprint
    this.host = host
    this.#space = host.map.space('buckets')
    this.#commits = new GroupCommit(this.#space, blueprint, host)
  }

  async get<Value>(table: Table<Value>, key: string): Promise<S3Result<Value | undefined>> {
    const found = await this.#space.get(this.blueprint, table.prefix + key)
    if (!found.ok) return storeFailure(found.error)
    return ok(found.value && table.decode(found.value.value))
  }

  /** Returns one page of the rows whose keys start with `prefix`, in UTF-8 byte order. */
  async page<Value>(
    table: Table<Value>,
    prefix: string,
    options: ScanOptions = {},
  ): Promise<S3Result<Rows<Value>>> {
    const { after } = options
    const range = after === undefined ? options : { ...options, after: table.prefix + after }
    const page = await this.#space.scan(this.blueprint, table.prefix + prefix, range)
    if (!page.ok) return storeFailure(page.error)
    const rows = page.value.entries.map(({ sortKey, value }) => {
      return { key: sortKey.slice(table.prefix.length), value: table.decode(value) }
    })
    return ok({ rows, hasMore: page.value.next !== undefined })
  }

  /**
   * Calls `visit` for each page of rows whose keys start with `prefix`. Stops at the first error.
   */
  async forEachPage<Value>(
    table: Table<Value>,
    prefix: string,
    visit: (rows: readonly Row<Value>[]) => Promise<S3Result<unknown>> | S3Result<unknown>,
  ): Promise<S3Result> {
    let options: ScanOptions = {}
    while (true) {
      const page = await this.page(table, prefix, options)
      if (!page.ok) return page
      const visited = await visit(page.value.rows)
      if (!visited.ok) return visited
      const last = page.value.rows.at(-1)
      if (!page.value.hasMore || last === undefined) return ok(undefined)
      options = { after: last.key }
    }
  }

  /**
   * Returns all rows whose keys start with `prefix`. Use it only for bounded data: buckets, usage
   * counters, and the parts of one upload.
   */
  async all<Value>(table: Table<Value>, prefix = ''): Promise<S3Result<readonly Row<Value>[]>> {
    const all: Row<Value>[] = []
    const read = await this.forEachPage(table, prefix, (rows) => {
      all.push(...rows)
      return ok(undefined)
    })
    return read.ok ? ok(all) : read
  }

  /** Runs `work` as a transaction. See `GroupCommit.run`. */
  transact<Value>(expectedReads: readonly string[], work: Work<Value>): Promise<S3Result<Value>> {
    return this.#commits.run(expectedReads, work)
  }
}

/** Waits for all promises, and returns the first error, if any. */
export async function allDone(work: readonly Promise<S3Result<unknown>>[]): Promise<S3Result> {
  const outcomes = await Promise.all(work)
  return outcomes.find((outcome) => !outcome.ok) ?? ok(undefined)
}
