/** Infers from the stored files whether a claim target was deployed or fetched. */
import { err, ok, type Result } from '../../../base/result.ts'
import { scanPages } from '../../../base/scan.ts'
import { type LayoutPath, parseLayout } from '../../model/layout.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import type { ProxyRepository, Repositories } from '../../repositories/repository.ts'
import { type ArtifactKey, partitionKeyOf } from '../../store/partition-key.ts'
import { decodeRecord, evictedKey, isFileKey } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import type { ClaimCause } from './claim-store.ts'
import type { ClaimTarget } from './claim-target.ts'

export type EvidenceParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
}

/**
 * Limit on the subdirectories that `findDeploy` examines, since a request waits for it.
 * `ClaimDerivation` examines all of them in the background.
 */
const SUBDIRECTORIES_MAX = 50

/** Scan page size. It is small, because the first entry nearly always matches. */
const PAGE_ENTRIES = 16

/**
 * Finds a deploy to this hosted repository that would claim the target. For a module, a version
 * directory is enough evidence, and the publisher and the deploy time are not looked up.
 */
export async function findDeploy(
  { store, tree }: EvidenceParts,
  repository: string,
  { kind, directory }: ClaimTarget,
): Promise<Result<ClaimCause | undefined, Refusal>> {
  const children =
    kind === 'artifact' ? ok([]) : await tree.directories(repository, directory, SUBDIRECTORIES_MAX)
  if (!children.ok) return children
  if (kind === 'module') {
    const hasVersion = children.value.some((name) => /^\d/.test(name))
    return ok(hasVersion ? { repository, by: 'unknown', timeMs: store.nowMs() } : undefined)
  }
  const directories =
    kind === 'artifact' ? [directory] : children.value.map((name) => `${directory}/${name}`)
  for (const artifactDirectory of directories) {
    const file = await firstFile(store, { repository, artifactDirectory }, 'artifact')
    if (!file.ok) return file
    if (file.value !== undefined) return ok(causeOf(repository, file.value))
  }
  return ok(undefined)
}

/** Returns the deploy that stored the file. */
export function causeOf(repository: string, file: Entry): ClaimCause {
  const { publisher, timeMs } = decodeRecord(file.value)
  return { repository, by: publisher, timeMs }
}

/** Reports whether any of the proxies has ever cached an artifact with exactly this groupId. */
export async function isGroupFetched(
  { store, tree }: EvidenceParts,
  { directory }: ClaimTarget,
  proxies: readonly ProxyRepository[],
): Promise<Result<boolean, Refusal>> {
  for (const { name: repository } of proxies) {
    for await (const child of tree.directoriesAfter(repository, directory, undefined)) {
      if (!child.ok) return child
      const artifactDirectory = `${directory}/${child.value}`
      const has = await hasCopies(store, { repository, artifactDirectory })
      if (!has.ok || has.value) return has
    }
  }
  return ok(false)
}

/** Returns the proxies that have ever supplied a file of the organisation, in any layout. */
export async function suppliersOf(
  { tree, repositories }: EvidenceParts,
  { directory }: ClaimTarget,
): Promise<Result<readonly ProxyRepository[], Refusal>> {
  const suppliers = new Set<ProxyRepository>()
  for (const proxy of repositories.proxies()) {
    for (const each of [directory, directory.replaceAll('/', '.')]) {
      const has = await tree.has(proxy.name, each)
      if (!has.ok) return has
      if (has.value) suppliers.add(proxy)
    }
  }
  return ok([...suppliers])
}

/**
 * Reports whether a proxy has cached the artifact. Evicted copies count: builds still need them.
 */
export async function hasCopies(
  store: ArtifactStore,
  key: ArtifactKey,
): Promise<Result<boolean, Refusal>> {
  for (const keyPrefix of ['', evictedKey('')]) {
    const file = await firstFile(store, key, 'artifact', keyPrefix)
    if (!file.ok) return file
    if (file.value !== undefined) return ok(true)
  }
  return ok(false)
}

/** Returns the artifact's first file of this kind whose sort key begins with `keyPrefix`. */
export async function firstFile(
  store: ArtifactStore,
  { repository, artifactDirectory }: ArtifactKey,
  kind: LayoutPath['kind'],
  keyPrefix = '',
): Promise<Result<Entry | undefined, Refusal>> {
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const prefix = `${keyPrefix}${artifactDirectory}/`
  const options = { limit: PAGE_ENTRIES }
  for await (const page of scanPages(store.artifacts, partitionKey, prefix, options)) {
    if (!page.ok) return err(storeRefusal(page.error))
    const found = page.value.find(({ sortKey }) => {
      const path = sortKey.slice(keyPrefix.length)
      return isFileKey(path) && parseLayout(path).kind === kind
    })
    if (found !== undefined) return ok(found)
  }
  return ok(undefined)
}
