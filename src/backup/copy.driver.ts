import { concurrently } from '../base/concurrently.ts'
import type { Digest } from '../base/ids.ts'
import { CHUNK_BYTES_MAX, type Chunk } from './blob-list.ts'
import {
  type Contents,
  FORMATS,
  type Group,
  type Section,
  type Unreadable,
  UPDATES_MAX,
} from './contents.ts'
import { type BackupDirectory, hashObject, type ListedObjects } from './directory.driver.ts'
import { backupFailure } from './failure.ts'
import type { BackupSource, OnProgress, PageQuery, SourcePage } from './port.ts'
import { encryptSecrets, type ValueCipher } from './secret-entries.ts'
import { SectionWriter } from './section-writer.driver.ts'

export type CopyOptions = {
  readonly source: BackupSource
  /** Encrypts the secret entries. */
  readonly cipher: ValueCipher
  readonly concurrency: number
  readonly onProgress?: OnProgress
  readonly signal?: AbortSignal
}

/**
 * Maximum attempts to read a section. An attempt fails if the partition's primary changes or its
 * snapshot expires.
 */
const ATTEMPTS_MAX = 5

/** Cursor of an incomplete section. It matches no server cursor, so the next backup rereads it. */
const CURSOR_DAMAGED = 'damaged'

/**
 * Maximum number of unreadable records that are listed. It limits the size of the table of contents
 * when an entire disk has failed.
 */
const UNREADABLE_RECORDS_MAX = 10_000

/** A chunk that is missing from the backup directory, and a blob that contains it. */
type MissingChunk = Chunk & { readonly blob: Digest }

type GroupOptions = {
  readonly skips?: (partition: number) => boolean
  /** Receives each section, and returns false if its pages turn out to be damaged. */
  readonly accept?: (section: Section) => Promise<boolean>
}

/** Copies the pages and chunks of one backup that the directory does not have yet. */
export class BackupCopy {
  /** Objects in the directory that this backup has not referenced so far. */
  readonly unused: Set<Digest>
  addedBytes = 0
  readonly #directory: BackupDirectory
  readonly #options: CopyOptions
  /** Objects in the directory that this backup references. */
  readonly #used = new Set<Digest>()
  readonly #archived: ReadonlySet<Digest>
  readonly #unreadableBlobs = new Set<Digest>()
  readonly #unreadableRecords = new Set<string>()

  /**
   * Creates a copy that takes ownership of `present`. Archived objects count as absent, and are
   * written again.
   */
  constructor(directory: BackupDirectory, present: ListedObjects, options: CopyOptions) {
    this.#directory = directory
    this.unused = present.readable
    this.#archived = present.archived
    this.#options = options
  }

  /** Copies all section groups and chunks. The records of `lastPartitions` are read last. */
  async run(
    previous: Contents | undefined,
    lastPartitions: readonly number[] = [],
  ): Promise<Pick<Contents, 'format' | 'sizeBytes' | 'sections'> & Unreadable> {
    const isLast = (partition: number) => lastPartitions.includes(partition)
    const records = [
      ...(await this.#copyGroup('records', previous, { skips: isLast })),
      ...(await this.#copyGroup('records', previous, { skips: (partition) => !isLast(partition) })),
    ].sort(byPartition)
    const directories = await this.#copyGroup('directories', previous)
    const missing: MissingChunk[] = []
    const countedChunks = new Set<Digest>()
    let sizeBytes = 0
    const collectChunks = async (section: Section) => {
      const listed = await this.#directory.readBlobs(section)
      if (!listed.ok) return false
      for (const { digest: blob, chunks } of listed.value) {
        for (const chunk of chunks) {
          if (!countedChunks.has(chunk.digest)) sizeBytes += chunk.sizeBytes
          countedChunks.add(chunk.digest)
          const isPresent = this.#markUsed(chunk.digest)
          if (!isPresent) missing.push({ ...chunk, blob })
        }
      }
      return true
    }
    const blobs = await this.#copyGroup('blobs', previous, { accept: collectChunks })
    await this.#copyChunks(missing.filter(({ blob }) => !this.#unreadableBlobs.has(blob)))
    for (const digest of this.#archived) {
      if (!this.#used.has(digest)) this.unused.add(digest)
    }
    for (const section of [...records, ...directories, ...blobs]) sizeBytes += section.sizeBytes
    return {
      format: FORMATS.withEncryptedUsers,
      sizeBytes,
      sections: { records, directories, blobs },
      unreadableBlobs: [...this.#unreadableBlobs].sort(),
      unreadableRecords: [...this.#unreadableRecords].sort(),
    }
  }

  async #copyGroup(
    group: Group,
    previous: Contents | undefined,
    { skips, accept = async () => true }: GroupOptions = {},
  ): Promise<Section[]> {
    const { source, concurrency, signal } = this.#options
    const intact = (previous?.sections[group] ?? []).filter(({ pages }) =>
      pages.every((page) => this.#isPresent(page)),
    )
    // The first backup that encrypts reads all records in full, which drops unencrypted secrets.
    const rereads = group === 'records' && previous?.format !== FORMATS.withEncryptedUsers
    const previousByPartition = new Map(
      intact.map((it) => [it.partition, rereads ? { ...it, updates: UPDATES_MAX } : it]),
    )
    const sections: Section[] = []
    const cursors = await source.cursors()
    await concurrently(cursors.entries(), concurrency, async ([partition, cursor]) => {
      if (cursor === '' || skips?.(partition)) return
      signal?.throwIfAborted()
      const old = previousByPartition.get(partition)
      const isCurrent = old?.cursor === cursor && old.updates < UPDATES_MAX
      let section = isCurrent ? carryOver(old) : await this.#copySection(group, partition, old)
      if (!(await accept(section))) {
        section = await this.#copySection(group, partition, undefined, { overwrites: true })
        if (!(await accept(section))) throw backupFailure(NOT_WRITTEN, CHECK_DISK)
      }
      for (const page of section.pages) this.#markUsed(page)
      sections.push(section)
    })
    return sections.sort(byPartition)
  }

  async #copySection(
    group: Group,
    partition: number,
    old: Section | undefined,
    { overwrites } = { overwrites: false },
  ): Promise<Section> {
    const { signal } = this.#options
    const since = old !== undefined && old.updates < UPDATES_MAX ? old.cursor : undefined
    const first = await this.#readPage({ group, partition, since, deletions: 'list' })
    if (first?.isUpdate && old !== undefined) return this.#appendUpdate(old, first)
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const writer = new SectionWriter(this.#directory, this.#storePage.bind(this), overwrites)
      if (old !== undefined) await writer.compareWith(old)
      let page = attempt === 0 ? first : await this.#readPage({ group, partition })
      let isComplete = true
      while (page !== undefined) {
        const hasDamage = this.#recordDamage(page)
        if (hasDamage) isComplete = false
        await writer.add(page.bytes)
        if (page.next === undefined) {
          const cursor = isComplete ? page.cursor : CURSOR_DAMAGED
          return { partition, cursor, ...(await writer.finish()) }
        }
        signal?.throwIfAborted()
        page = await this.#readPage({ group, partition, after: page.next })
      }
    }
    throw backupFailure(
      `partition ${partition} kept moving between nodes, or changed too fast, while the backup was reading it`,
      'See aether cluster status, and run the backup again. Data that was already copied is kept.',
    )
  }

  async #readPage(query: PageQuery): Promise<SourcePage | undefined> {
    const { source, cipher } = this.#options
    const page = await source.page(query)
    return page && { ...page, bytes: encryptSecrets(page.bytes, cipher) }
  }

  /** Appends an update to a section. An update is always a single page. */
  async #appendUpdate(old: Section, { cursor, bytes }: SourcePage): Promise<Section> {
    if (bytes.length === 0) return { ...carryOver(old), cursor }
    const pages = [...old.pages, await this.#storePage(bytes)]
    const sizeBytes = old.sizeBytes + bytes.length
    return { partition: old.partition, cursor, pages, updates: old.updates + 1, sizeBytes }
  }

  async #storePage(bytes: Uint8Array, overwrites = false): Promise<Digest> {
    const digest = await hashObject(bytes)
    if (overwrites || !this.#isPresent(digest)) await this.#write(digest, bytes)
    this.#options.onProgress?.('records', this.addedBytes)
    return digest
  }

  /** Records the page's unreadable blobs and records, and reports whether there are any. */
  #recordDamage({ unreadableBlobs = [], unreadableRecords = [] }: SourcePage): boolean {
    for (const blob of unreadableBlobs) this.#unreadableBlobs.add(blob)
    for (const name of unreadableRecords) {
      if (this.#unreadableRecords.size < UNREADABLE_RECORDS_MAX) this.#unreadableRecords.add(name)
    }
    return unreadableBlobs.length + unreadableRecords.length > 0
  }

  /**
   * Copies each chunk from the first blob in which it is intact. If there is no such blob, all
   * blobs that contain the chunk are recorded as unreadable.
   */
  async #copyChunks(missing: readonly MissingChunk[]): Promise<void> {
    const { source, concurrency, signal, onProgress } = this.#options
    const byDigest = Map.groupBy(missing, ({ digest }) => digest)
    let totalBytes = 0
    for (const [chunk] of byDigest.values()) totalBytes += chunk?.sizeBytes ?? 0
    let doneBytes = 0
    const buffers: Uint8Array[] = []
    await concurrently(byDigest.values(), concurrency, async (occurrences, worker) => {
      buffers[worker] ??= new Uint8Array(CHUNK_BYTES_MAX)
      for (const { blob, digest, start, sizeBytes } of occurrences) {
        signal?.throwIfAborted()
        const bytes = buffers[worker].subarray(0, sizeBytes)
        if (!(await source.readBlob(blob, start, bytes))) continue
        if ((await hashObject(bytes)) !== digest) continue
        await this.#write(digest, bytes)
        doneBytes += sizeBytes
        onProgress?.('large files', doneBytes, totalBytes)
        this.#markUsed(digest)
        return
      }
      for (const { blob } of occurrences) this.#unreadableBlobs.add(blob)
    })
  }

  async #write(digest: Digest, bytes: Uint8Array): Promise<void> {
    await this.#directory.writeObject(digest, bytes)
    if (!this.#used.has(digest)) this.unused.add(digest)
    this.addedBytes += bytes.length
  }

  #isPresent(digest: Digest): boolean {
    return this.unused.has(digest) || this.#used.has(digest)
  }

  /** Marks an object as referenced, and reports whether the directory contains it. */
  #markUsed(digest: Digest): boolean {
    if (this.unused.delete(digest)) this.#used.add(digest)
    return this.#used.has(digest)
  }
}

/**
 * Returns a section for reuse in the next backup. If it has updates, the backup counts towards
 * `UPDATES_MAX`.
 */
function carryOver(section: Section): Section {
  return section.updates === 0 ? section : { ...section, updates: section.updates + 1 }
}

function byPartition(a: Section, b: Section): number {
  return a.partition - b.partition
}

const NOT_WRITTEN = 'a backup file was found damaged immediately after it was written'
const CHECK_DISK = 'Check the disk of the backup directory.'
