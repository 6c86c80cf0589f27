/**
 * Indexes a *long* SNAPSHOT, which has more than `SHORT_FILES_MAX` files, file by file. An update
 * then reads and writes little more than what has changed.
 *
 * Each file has an entry with what it contributes to the version's totals and postings, so that
 * this can be subtracted after its record is gone. Builds often contain identical files, so the
 * value of a checksum posting is the number of files that have the checksum.
 */
import { hash } from 'node:crypto'
import { text, utf8 } from '../../base/bytes.ts'
import type { MapOperation, MapSpace } from '../../base/port.ts'
import { storeRefusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import { filesOf, newestBuild, type VersionFile } from '../read/stored-versions.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { orThrow, ReadFailure } from '../store/read-failure.ts'
import type { ArtifactStore, Entry } from '../store/store.ts'
import { streamPages } from '../store/walk.ts'
import { bucketOf, checksumTerm, fileEntryKey, postingKey, type Term } from './index-store.ts'
import { readRecords } from './newest-files.ts'
import { SHORT_FILES_MAX, type VersionTotals } from './version-entry.ts'

type Parts = { readonly store: ArtifactStore; readonly space: MapSpace }

/**
 * The values of file entries, by file name. Each is `<size> <time> <SHA-1 term> <SHA-256 term>`.
 */
type Rows = ReadonlyMap<string, string>

/** The checksum postings before and after a change, and the writes to the file entries. */
export type FileChanges = {
  readonly before: readonly Term[]
  readonly after: readonly Term[]
  readonly operations: readonly MapOperation[]
}

export const NO_FILE_CHANGES: FileChanges = { before: [], after: [], operations: [] }

/** A long SNAPSHOT's totals, and the newest file of each classifier and extension. */
type LongVersion = { readonly totals: VersionTotals; readonly files: readonly VersionFile[] }

/**
 * Maximum total length of the newest files' names. They must fit into the version's entry, beside
 * its terms.
 */
const NEWEST_LENGTH_MAX = 20_000

/** Number of changed files above which a scan of the version is preferred to single reads. */
const CHANGED_FILES_MAX = 500

/** Number of hex digits of a file's hash that enter the fingerprint, which has 64 bits. */
const FILE_HASH_DIGITS = 16

const NO_TOTALS: VersionTotals = { fingerprint: '0', files: 0, bytes: 0, updatedMs: 0 }

/** The file entries of one version. Methods that read reject with `ReadFailure`. */
export class FileEntries {
  readonly #parts: Parts
  readonly #key: ArtifactKey
  readonly #version: string
  readonly #directory: string

  constructor(parts: Parts, key: ArtifactKey, version: string) {
    this.#parts = parts
    this.#key = key
    this.#version = version
    this.#directory = `${key.artifactDirectory}/${version}/`
  }

  /** Returns the version's fingerprint, given all its readable records. */
  fingerprintOf(entries: readonly Entry[]): string {
    return totalsAfter(NO_TOTALS, new Map(), this.#rowsOf(entries)).fingerprint
  }

  /**
   * Describes the version from all its readable records. Returns undefined if it is not a long
   * SNAPSHOT, or if the names of its newest files exceed `NEWEST_LENGTH_MAX`.
   */
  describe(entries: readonly Entry[]): LongVersion | undefined {
    if (!isSnapshot(this.#version) || entries.length <= SHORT_FILES_MAX) return undefined
    return this.#withNewest(totalsAfter(NO_TOTALS, new Map(), this.#rowsOf(entries)), entries)
  }

  /** Returns the changes that make the file entries match exactly these records. */
  async replaceAll(entries: readonly Entry[]): Promise<FileChanges> {
    const prefix = fileEntryKey(this.#key, this.#version, '')
    const stored = new Map<string, string>()
    for await (const page of streamPages(this.#parts.space, this.#bucket, prefix)) {
      for (const { sortKey, value } of orThrow(page)) {
        stored.set(sortKey.slice(prefix.length), text(value))
      }
    }
    const current = this.#rowsOf(entries)
    return {
      before: termsOf(countChecksums(stored)),
      after: termsOf(countChecksums(current)),
      operations: this.#operations(stored, current),
    }
  }

  /**
   * Applies the changes of the files at `paths` to the indexed totals. Returns undefined if the
   * caller must read all records instead, for example because a newest file is gone.
   */
  async update(
    indexed: VersionTotals,
    paths: readonly string[],
  ): Promise<(LongVersion & { readonly changes: FileChanges }) | undefined> {
    const names = paths.filter((it) => it.startsWith(this.#directory)).map((it) => this.#nameOf(it))
    if (indexed.newest === undefined || names.length > CHANGED_FILES_MAX) return undefined
    const wanted = new Set([...names, ...indexed.newest])
    const entries = orThrow(await readRecords(this.#parts.store, this.#key, this.#version, wanted))
    const found = this.#rowsOf(entries)
    if (!indexed.newest.every((name) => found.has(name))) return undefined
    const current = new Map([...found].filter(([name]) => names.includes(name)))
    const stored = await this.#readAll(names, (it) => fileEntryKey(this.#key, this.#version, it))
    const hasLostLatest =
      latestMs(stored) >= indexed.updatedMs && latestMs(found) < latestMs(stored)
    const totals = totalsAfter(indexed, stored, current)
    if (hasLostLatest || totals.files <= SHORT_FILES_MAX) return undefined
    const described = this.#withNewest(totals, entries)
    return described && { ...described, changes: await this.#changesBetween(stored, current) }
  }

  async #changesBetween(stored: Rows, current: Rows): Promise<FileChanges> {
    const removed = countChecksums(stored)
    const added = countChecksums(current)
    const terms = [...new Set([...removed.keys(), ...added.keys()])]
    const before = await this.#readAll(terms, (it) => postingKey(it, this.#key, this.#version))
    const counts = terms.map((term): [string, number] => [
      term,
      Number(before.get(term) ?? 0) + (added.get(term) ?? 0) - (removed.get(term) ?? 0),
    ])
    return {
      before: [...before],
      after: termsOf(counts),
      operations: this.#operations(stored, current),
    }
  }

  #withNewest(totals: VersionTotals, entries: readonly Entry[]): LongVersion | undefined {
    const files = newestBuild(filesOf(this.#parts.store, this.#key, entries))
    const newest = files.map(({ place }) => this.#nameOf(place.path)).sort()
    const fits = newest.join().length <= NEWEST_LENGTH_MAX
    return fits ? { totals: { ...totals, newest }, files } : undefined
  }

  #operations(stored: Rows, current: Rows): MapOperation[] {
    const operations: MapOperation[] = []
    for (const name of new Set([...stored.keys(), ...current.keys()])) {
      const row = current.get(name)
      if (row === stored.get(name)) continue
      const sortKey = fileEntryKey(this.#key, this.#version, name)
      operations.push(
        row ? { kind: 'put', sortKey, value: utf8(row) } : { kind: 'delete', sortKey },
      )
    }
    return operations
  }

  #rowsOf(entries: readonly Entry[]): Rows {
    const rows = entries.map((entry): [string, string] => {
      const { sizeBytes, timeMs, sums } = this.#parts.store.decode(entry).record
      const fields = [sizeBytes, timeMs, checksumTerm(sums.sha1), checksumTerm(sums.sha256)]
      return [this.#nameOf(entry.sortKey), fields.join(' ')]
    })
    return new Map(rows)
  }

  /** Reads an index entry for each name, and returns the values of the entries that exist. */
  async #readAll(names: readonly string[], keyOf: (name: string) => string) {
    const values = new Map<string, string>()
    for (const name of names) {
      const found = await this.#parts.space.get(this.#bucket, keyOf(name))
      if (!found.ok) throw new ReadFailure(storeRefusal(found.error))
      if (found.value !== undefined) values.set(name, text(found.value.value))
    }
    return values
  }

  #nameOf(path: string): string {
    return path.slice(this.#directory.length)
  }

  get #bucket(): string {
    return bucketOf(this.#key.artifactDirectory)
  }
}

/**
 * Lists the versions that have file entries, reading one entry per version. Rejects with
 * `ReadFailure`.
 */
export async function versionsWithFileEntries(
  space: MapSpace,
  key: ArtifactKey,
): Promise<Set<string>> {
  const prefix = postingKey('file', key)
  const versions = new Set<string>()
  for (let after = prefix; ;) {
    const page = await space.scan(bucketOf(key.artifactDirectory), prefix, { after, limit: 1 })
    if (!page.ok) throw new ReadFailure(storeRefusal(page.error))
    const sortKey = page.value.entries[0]?.sortKey
    if (sortKey === undefined) return versions
    const version = sortKey.slice(prefix.length, sortKey.indexOf('/', prefix.length))
    versions.add(version)
    // "0" is the character after "/", so this skips the version's other entries.
    after = `${prefix}${version}0`
  }
}

function parseRow(row: string) {
  const [sizeBytes, timeMs, ...terms] = row.split(' ')
  return { sizeBytes: Number(sizeBytes), timeMs: Number(timeMs), terms }
}

/**
 * Returns the totals after removing and adding files. The fingerprint is the XOR of the files'
 * hashes, so their order does not matter, and applying a hash again removes it.
 */
function totalsAfter(totals: VersionTotals, removed: Rows, added: Rows): VersionTotals {
  let fingerprint = BigInt(`0x${totals.fingerprint}`)
  for (const [name, row] of [...removed, ...added]) {
    const fileHash = hash('sha1', `${name} ${row}`, 'hex').slice(0, FILE_HASH_DIGITS)
    fingerprint ^= BigInt(`0x${fileHash}`)
  }
  return {
    fingerprint: fingerprint.toString(16),
    files: totals.files - removed.size + added.size,
    bytes: totals.bytes - bytesOf(removed) + bytesOf(added),
    updatedMs: Math.max(totals.updatedMs, latestMs(added)),
  }
}

function bytesOf(rows: Rows): number {
  return [...rows.values()].reduce((sum, row) => sum + parseRow(row).sizeBytes, 0)
}

function latestMs(rows: Rows): number {
  return [...rows.values()].reduce((latest, row) => Math.max(latest, parseRow(row).timeMs), 0)
}

function countChecksums(rows: Rows): Map<string, number> {
  const counts = new Map<string, number>()
  for (const row of rows.values()) {
    for (const term of parseRow(row).terms) counts.set(term, (counts.get(term) ?? 0) + 1)
  }
  return counts
}

function termsOf(counts: Iterable<[string, number]>): Term[] {
  return [...counts].filter(([, count]) => count > 0).map(([term, count]) => [term, String(count)])
}
