import { createHash } from 'node:crypto'
import { access, mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { concurrently } from '../../base/concurrently.ts'
import { UNFINISHED, writeDurably } from '../../base/durable-file.disk.ts'
import { digestOfFile } from '../../base/file-digest.disk.ts'
import type { Digest } from '../../base/ids.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { errorMessage } from '../../base/text.ts'
import type { Library } from '../launch/index.ts'
import { decodeClassPathList } from '../state/class-path-list.ts'
import type { Jar } from '../state/records.ts'

/**
 * The jars that this node runs, as files named by their digests; each comes from the blob store
 * once. A file from before this process is checked before its first use, and fetched again if it is
 * damaged.
 */
export class JarFiles {
  readonly #blobs: BlobStore
  readonly #directory: string
  readonly #fetches = new SingleFlight<Result<string, { readonly detail: string }>>()

  /** The digests of the files that this process has written or checked. */
  readonly #verified = new Set<string>()

  /**
   * By digest, when each was needed last; of those before this process nothing is known but that
   * they may still end.
   */
  readonly #neededMs = new Map<string, number>()

  constructor(blobs: BlobStore, directory: string) {
    this.#blobs = blobs
    this.#directory = directory
  }

  /** The path of the jar, which is there when it resolves with ok. */
  async path(digest: Digest): Promise<Result<string, { readonly detail: string }>> {
    this.#neededMs.set(digest, performance.now())
    const path = this.#pathOf(digest)
    if (this.#verified.has(digest) && (await exists(path))) return ok(path)
    return this.#fetches.of(digest, () => this.#fetch(digest, path))
  }

  /** The files of the jars that a list names, in their order. */
  async classPath(list: Digest): Promise<Result<readonly Library[], { readonly detail: string }>> {
    const file = await this.path(list)
    if (!file.ok) return file
    const jars = await this.#listedIn(list)
    if (jars === undefined) return err({ detail: 'its dependency list cannot be read' })
    let failure: { readonly detail: string } | undefined
    await concurrently(jars, FETCHES_MAX, async ({ artifact, digest }) => {
      const fetched = failure === undefined ? await this.path(digest) : undefined
      if (fetched?.ok === false) failure = { detail: `${artifact}: ${fetched.error.detail}` }
    })
    if (failure !== undefined) return err(failure)
    return ok(jars.map(({ artifact, digest }) => ({ artifact, path: this.#pathOf(digest) })))
  }

  /** Undefined when this node does not have the list, or it is damaged. */
  #listedIn(list: Digest): Promise<readonly Jar[] | undefined> {
    return readFile(this.#pathOf(list))
      .then(decodeClassPathList)
      .catch(() => undefined)
  }

  #pathOf(digest: Digest): string {
    return join(this.#directory, `${digest}.jar`)
  }

  /**
   * Removes all other jars and what was made of them, some time after they were needed last: a
   * version that is on its way out may still load classes, and one that is being applied is not in
   * the records yet. `lists` stay with the jars that they name.
   */
  async keep(digests: ReadonlySet<Digest>, lists: readonly Digest[] = []): Promise<void> {
    const listed = await Promise.all(lists.map((list) => this.#listedIn(list)))
    const dependencies = listed.flatMap((jars = []) => jars.map(({ digest }) => digest))
    const now = performance.now()
    for (const digest of [...digests, ...lists, ...dependencies]) this.#neededMs.set(digest, now)
    for (const name of await readdir(this.#directory).catch(() => [])) {
      const digest = name.slice(0, DIGEST_LENGTH)
      if (now - (this.#neededMs.get(digest) ?? 0) < KEPT_MS) continue
      this.#verified.delete(digest)
      await rm(join(this.#directory, name), { recursive: true, force: true })
    }
  }

  async #fetch(digest: Digest, path: string): Promise<Result<string, { readonly detail: string }>> {
    try {
      if ((await digestOfFile(path).catch(() => undefined)) !== digest) {
        await mkdir(this.#directory, { recursive: true })
        await this.#removeUnfinished(digest)
        // The users of instances read it.
        await writeDurably(path, this.#read(digest), { mode: 0o644 })
      }
      this.#verified.add(digest)
      return ok(path)
    } catch (cause) {
      return err({ detail: `its jar cannot be fetched: ${errorMessage(cause)}` })
    }
  }

  /** Removes what a killed process has left of its fetch. */
  async #removeUnfinished(digest: Digest): Promise<void> {
    for (const name of await readdir(this.#directory)) {
      const isUnfinished = name.startsWith(`${digest}.jar.`) && name.endsWith(UNFINISHED)
      if (isUnfinished) await rm(join(this.#directory, name), { force: true })
    }
  }

  async *#read(digest: Digest): AsyncGenerator<Uint8Array> {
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

/** Enough to hide the delay of other nodes; each holds up to a chunk in memory. */
const FETCHES_MAX = 4

/** Longer than a version takes to end, and than a blueprint takes to be applied. */
const KEPT_MS = 10 * 60_000

function reasonOf(error: { readonly kind: string; readonly reason?: string }): string {
  return error.reason ?? (error.kind === 'missing' ? 'no node has it' : 'it is damaged')
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}
