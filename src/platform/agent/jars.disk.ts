import { createHash } from 'node:crypto'
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { concurrently } from '../../base/concurrently.ts'
import { exists } from '../../base/directory.disk.ts'
import { UNFINISHED_SUFFIX, writeDurably } from '../../base/durable-file.disk.ts'
import { hashFile } from '../../base/file-digest.disk.ts'
import type { Digest } from '../../base/ids.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { errorMessage } from '../../base/text.ts'
import { ignoreMissing } from '../data/directories.disk.ts'
import { removeSliceFiles } from '../isolation/slice-files.process.ts'
import type { Library } from '../launch/index.ts'
import { decodeClassPathList } from '../state/class-path-list.ts'
import type { Jar } from '../state/records.ts'

/**
 * Local cache of the jars that this node runs, named by digest. Each jar is fetched from the blob
 * store once. A file left by an earlier process is verified before its first use, and fetched again
 * if it is corrupt.
 */
export class JarFiles {
  readonly #blobs: BlobStore
  readonly #directory: string
  readonly #fetches = new SingleFlight<Result<string, { readonly detail: string }>>()

  /** Digests of the files that this process has written or verified. */
  readonly #verified = new Set<string>()

  /**
   * Time of last use, by digest. Files left by an earlier process have no entry. They count as used
   * at process start, since instances that are shutting down may still need them.
   */
  readonly #lastUsedMs = new Map<string, number>()

  constructor(blobs: BlobStore, directory: string) {
    this.#blobs = blobs
    this.#directory = directory
  }

  /** Returns the local path of a jar, fetching it first if necessary. */
  async path(digest: Digest): Promise<Result<string, { readonly detail: string }>> {
    this.#lastUsedMs.set(digest, performance.now())
    const path = this.#pathOf(digest)
    if (this.#verified.has(digest) && (await exists(path))) return ok(path)
    return this.#fetches.run(digest, () => this.#fetch(digest, path))
  }

  /** Fetches the jars of a class path list and returns their files in class path order. */
  async classPath(list: Digest): Promise<Result<readonly Library[], { readonly detail: string }>> {
    const file = await this.path(list)
    if (!file.ok) return file
    const jars = await this.#readList(list).catch(() => undefined)
    if (jars === undefined) return err({ detail: 'its dependency list cannot be read' })
    let failure: { readonly detail: string } | undefined
    await concurrently(jars, FETCHES_MAX, async ({ artifact, digest }) => {
      if (failure !== undefined) return
      const fetched = await this.path(digest)
      if (!fetched.ok) failure = { detail: `${artifact}: ${fetched.error.detail}` }
    })
    if (failure !== undefined) return err(failure)
    return ok(jars.map(({ artifact, digest }) => ({ artifact, path: this.#pathOf(digest) })))
  }

  /**
   * Reads a class path list. Resolves with undefined if its local file is missing or corrupt, and
   * rejects on any other read error.
   */
  async #readList(list: Digest): Promise<readonly Jar[] | undefined> {
    const bytes = await readFile(this.#pathOf(list)).catch(ignoreMissing)
    if (bytes === undefined) return undefined
    try {
      return decodeClassPathList(bytes)
    } catch {
      return undefined
    }
  }

  #pathOf(digest: Digest): string {
    return join(this.#directory, `${digest}.jar`)
  }

  /**
   * Keeps `digests`, `lists` and the jars in those lists. Removes all other jars and their
   * extracted files once they have been unused for `RETENTION_MS`. The delay is needed because a
   * stopping version may still load classes, and a version that is being applied is not in the
   * records yet. Rejects without removing anything if reading a list fails.
   */
  async keep(digests: ReadonlySet<Digest>, lists: readonly Digest[] = []): Promise<void> {
    const jarLists = await Promise.all(lists.map((list) => this.#readList(list)))
    const dependencies = jarLists.flatMap((jars = []) => jars.map(({ digest }) => digest))
    const nowMs = performance.now()
    for (const digest of [...digests, ...lists, ...dependencies])
      this.#lastUsedMs.set(digest, nowMs)
    for (const name of await readdir(this.#directory).catch(() => [])) {
      const digest = name.slice(0, DIGEST_LENGTH)
      const unusedMs = nowMs - (this.#lastUsedMs.get(digest) ?? 0)
      if (unusedMs < RETENTION_MS) continue
      this.#verified.delete(digest)
      await removeSliceFiles(join(this.#directory, name))
    }
  }

  async #fetch(digest: Digest, path: string): Promise<Result<string, { readonly detail: string }>> {
    try {
      const digestOnDisk = await hashFile(path).catch(() => undefined)
      if (digestOnDisk !== digest) {
        await mkdir(this.#directory, { recursive: true })
        await this.#removeUnfinished(digest)
        // World-readable, because instances may run as other users.
        await writeDurably(path, this.#streamVerified(digest), { mode: 0o644 })
      }
      this.#verified.add(digest)
      return ok(path)
    } catch (cause) {
      return err({ detail: `its jar cannot be fetched: ${errorMessage(cause)}` })
    }
  }

  /** Removes the temporary files that a killed process left while it fetched this jar. */
  async #removeUnfinished(digest: Digest): Promise<void> {
    for (const name of await readdir(this.#directory)) {
      const isUnfinished = name.startsWith(`${digest}.jar.`) && name.endsWith(UNFINISHED_SUFFIX)
      if (isUnfinished) await rm(join(this.#directory, name), { force: true })
    }
  }

  async *#streamVerified(digest: Digest): AsyncGenerator<Uint8Array> {
    const opened = await this.#blobs.get(digest)
    if (!opened.ok) throw new Error(reasonOf(opened.error))
    const reader = opened.value
    const hash = createHash('sha256')
    try {
      for (;;) {
        const piece = await reader.next()
        if (!piece.ok) throw new Error(reasonOf(piece.error))
        if (piece.value === undefined) break
        hash.update(piece.value)
        yield piece.value
      }
    } finally {
      reader.close()
    }
    if (hash.digest('hex') !== digest)
      throw new Error('its content differs from the jar that was applied')
  }
}

const DIGEST_LENGTH = 64

/**
 * Concurrent fetches: enough to hide network latency. Each fetch holds up to one chunk in memory.
 */
const FETCHES_MAX = 4

/** How long unused jars are kept. Longer than it takes to stop a version or apply a blueprint. */
const RETENTION_MS = 10 * 60_000

function reasonOf(error: { readonly kind: string; readonly reason?: string }): string {
  if (error.reason !== undefined) return error.reason
  return error.kind === 'missing' ? 'no node has it' : 'it is damaged'
}
