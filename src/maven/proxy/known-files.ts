import { encodePath } from '../model/path.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { isFileKey } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'

export type KnownFilesParts = { readonly store: ArtifactStore; readonly tree: Tree }

/**
 * Files per probe. The upstream may have deleted the first file, but many requests would worsen a
 * rate limit.
 */
const PROBED_MAX = 2

/** Recent files kept. One extra is needed, because the failing file may be among them. */
const RECENT_MAX = PROBED_MAX + 1

/** Limit on directories searched for a stored file. The first artifact is a few levels deep. */
const DIRECTORIES_MAX = 50

/**
 * Files that an upstream has served. Requesting one again shows whether a failure concerns the
 * whole server or a single file. All paths are percent-encoded.
 */
export class KnownFiles {
  readonly #parts: KnownFilesParts
  readonly #proxy: ProxyRepository
  /** Recently served paths, newest first. */
  #recent: readonly string[] = []

  constructor(parts: KnownFilesParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
  }

  add(path: string): void {
    this.remove(path)
    this.#recent = [path, ...this.#recent].slice(0, RECENT_MAX)
  }

  remove(path: string): void {
    this.#recent = this.#recent.filter((each) => each !== path)
  }

  /** Returns files to probe with, other than `path`. The result is empty if none can be found. */
  async probePathsFor(path: string): Promise<readonly string[]> {
    const found = new Set(this.#recent.filter((each) => each !== path))
    if (found.size >= PROBED_MAX) return [...found].slice(0, PROBED_MAX)
    for await (const stored of this.#storedPaths()) {
      if (stored !== path) found.add(stored)
      if (found.size >= PROBED_MAX) break
    }
    return [...found]
  }

  /** Yields stored files, which include those fetched by other nodes or before a restart. */
  async *#storedPaths(): AsyncGenerator<string> {
    const { store, tree } = this.#parts
    const { name, url } = this.#proxy
    const directories = ['']
    for (let searched = 0; searched < DIRECTORIES_MAX; searched++) {
      const artifactDirectory = directories.pop()
      if (artifactDirectory === undefined) return
      const prefix = artifactDirectory === '' ? '' : `${artifactDirectory}/`
      const page = await store.artifacts.scan(partitionKeyOf(name, artifactDirectory), prefix, {})
      const below = await tree.directories(name, artifactDirectory, DIRECTORIES_MAX)
      if (!page.ok || !below.ok) return
      for (const entry of page.value.entries.filter(({ sortKey }) => isFileKey(sortKey))) {
        if (store.decode(entry).record.origin?.url === url) yield encodePath(entry.sortKey)
      }
      directories.push(...below.value.map((child) => prefix + child))
    }
  }
}
