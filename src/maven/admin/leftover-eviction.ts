import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import {
  type ProxyRepository,
  proxySettings,
  type Repositories,
} from '../repositories/repository.ts'
import type { Amount } from '../store/entry-move.ts'
import { decodeRecord } from '../store/record.ts'
import type { ArtifactStore, Entry } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { forEachConcurrently, streamVersions, walkDirectories } from '../store/walk.ts'
import { serverActor } from '../write/entry-points.ts'
import { newRemovalCause } from '../write/removal.ts'
import type { Remover } from '../write/trash/remover.ts'

export type EvictionParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly remover: Remover
}

export type EvictionRequest = {
  readonly name: string
  /** URL of the upstream whose files are evicted. Omit it to evict all files of a removed proxy. */
  readonly from?: string | undefined
  readonly isCancelled: () => boolean
  readonly onEvicted: (amount: Amount) => void
}

/**
 * Permanently deletes a proxy's cached files. Never deletes a deployed file. Air-gapped sites keep
 * their copies.
 */
export async function evictLeftovers(
  { repositories, store, tree, remover }: EvictionParts,
  request: EvictionRequest,
): Promise<Result<void, Refusal>> {
  const { name, from, isCancelled, onEvicted } = request
  const cause = newRemovalCause(store, serverActor('eviction'))
  return forEachConcurrently(walkDirectories(tree, name, ''), async (directory) => {
    if (isCancelled()) return err(refusal('unavailable', 'The eviction was interrupted.'))
    // Check for each directory, because a repository with this name may be added during the run.
    const proxy = resolveProxy(repositories, request)
    if (!proxy.ok) return proxy
    for await (const version of streamVersions(store, name, directory)) {
      if (!version.ok) return version
      const files = version.value.files.filter((file) => isCopyFrom(file, from))
      if (files.length === 0) continue
      const removed = await remover.removeFiles(
        proxy.value,
        directory,
        { ...version.value, files },
        { cause },
      )
      if (!removed.ok) return removed
      onEvicted(removed.value)
    }
    return ok(undefined)
  })
}

/** Returns the proxy to evict from. A removed proxy is represented with default settings. */
function resolveProxy(
  repositories: Repositories,
  { name, from }: EvictionRequest,
): Result<ProxyRepository, Refusal> {
  const found = repositories.find(name)
  if (!found.ok) return ok({ name, ...proxySettings({ url: from ?? '' }) })
  if (found.value.type !== 'proxy') {
    return err(
      refusal(
        'invalid',
        `'${name}' is a ${found.value.type} repository. Only proxies have cached files.`,
      ),
    )
  }
  if (from !== undefined) return ok(found.value)
  const detail =
    `'${name}' is still a configured proxy, so you must name the upstream whose cached files you want to evict: ` +
    `aether repo evict ${shellWord(name)} --from <url>`
  return err(refusal('invalid', detail))
}

/** Reports whether a file was cached from `url`, or from any upstream if `url` is undefined. */
function isCopyFrom({ value }: Entry, url: string | undefined): boolean {
  const { origin } = decodeRecord(value)
  const withoutTrailingSlash = (text: string) => text.replace(/\/$/, '')
  if (origin === undefined) return false
  return url === undefined || withoutTrailingSlash(origin.url) === withoutTrailingSlash(url)
}
