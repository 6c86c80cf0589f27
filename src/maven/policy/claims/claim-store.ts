import { text } from '../../../base/bytes.ts'
import { readLocal } from '../../../base/peek.ts'
import type { DistributedMap, MapSpace } from '../../../base/port.ts'
import { err, ok } from '../../../base/result.ts'
import { scanPages } from '../../../base/scan.ts'
import { CLAIM_SPACE } from '../../../base/stored-names.ts'
import { storeRefusal } from '../../model/refusal.ts'
import type { ProxyRepository } from '../../repositories/repository.ts'
import { JsonEntry } from '../../store/json-entry.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Stream } from '../../store/walk.ts'
import type { ClaimTarget } from './claim-target.ts'

/** The deploy that caused a claim. After `claim add`, `repository` is empty. */
export type ClaimCause = {
  readonly repository: string
  readonly by: string
  readonly timeMs: number
}

/** The stored state of a claim target. It is never deleted, or the claim would be derived again. */
export type ClaimEntry = ClaimCause & {
  /**
   * The claim's state:
   * - `claimed` applies to all files.
   * - `claimed-module` applies only to files outside Maven's layout.
   * - `foreign` is a group or organisation that Central publishes, or that a public upstream had
   *   supplied before its first deploy.
   * - `open` is a claim that was removed, or an entry that only holds shares. A deploy claims it,
   *   unless it is an organisation.
   */
  readonly kind: 'claimed' | 'claimed-module' | 'foreign' | 'open'
  /**
   * Proxies that may still supply the target. The URL is included, so that a different server under
   * the same proxy name is not trusted.
   */
  readonly sharedWith: readonly ProxyId[]
  /**
   * In-house upstreams that had supplied the organisation when a deploy claimed it or a groupId in
   * it. Unlike a share, this admits them only to the artifacts that were not deployed here.
   */
  readonly suppliedBy?: readonly ProxyId[] | undefined
  /**
   * The check against Central. Only a `pending` claim is opened by an answer. The field is absent
   * in claims of releases without the check, whose answer is only recorded. `decided` is set by an
   * administrator's command, and no answer changes it.
   */
  readonly check?: 'pending' | 'published' | 'absent' | 'decided' | undefined
  /** Set if the check has shared the artifact, which it then does with each proxy of Central. */
  readonly followsCentral?: true
}

type ProxyId = Pick<ProxyRepository, 'name' | 'url'>

/**
 * The single partition key, which keeps claims listed in order. Writes are rare, because a deploy
 * writes only its missing claims.
 */
const PARTITION_KEY = 'claims'

/** Stores claims in the map space `claims`, keyed by target name. */
export class ClaimStore {
  readonly #store: ArtifactStore
  readonly #space: MapSpace

  constructor({ store, map }: { readonly store: ArtifactStore; readonly map: DistributedMap }) {
    this.#store = store
    this.#space = map.space(CLAIM_SPACE)
  }

  entry({ name }: ClaimTarget): JsonEntry<ClaimEntry> {
    return new JsonEntry(this.#store, this.#space, PARTITION_KEY, name)
  }

  /** The note that Central had nothing of an organisation, which is then never asked about again. */
  absence({ name }: ClaimTarget): JsonEntry<{ readonly timeMs: number }> {
    return new JsonEntry(this.#store, this.#space, 'absent', name)
  }

  /** Shares the target with a proxy. `initialEntry` is used if the target has no entry yet. */
  share(target: ClaimTarget, proxy: ProxyRepository, initialEntry: ClaimEntry) {
    return this.entry(target).update((entry = initialEntry) => withShare(entry, proxy))
  }

  /** Reads an entry from the local replica, without contacting other nodes. It may be stale. */
  async readLocal({ name }: ClaimTarget): Promise<ClaimEntry | undefined> {
    const found = await readLocal(this.#space, PARTITION_KEY, name)
    return found && (JSON.parse(text(found.value)) as ClaimEntry)
  }

  async *entries(prefix: string, after?: string): Stream<readonly [name: string, ClaimEntry]> {
    const options = after === undefined ? {} : { after }
    for await (const page of scanPages(this.#space, PARTITION_KEY, prefix, options)) {
      if (!page.ok) return yield err(storeRefusal(page.error))
      for (const { sortKey, value } of page.value) yield ok([sortKey, JSON.parse(text(value))])
    }
  }
}

export function isClaimed(entry: ClaimEntry | undefined): boolean {
  return entry?.kind === 'claimed' || entry?.kind === 'claimed-module'
}

/** Reports whether the entry claims the target. `claimed-module` claims only a `module` target. */
export function claimsTarget(target: ClaimTarget, entry: ClaimEntry | undefined): boolean {
  return target.kind === 'module' ? isClaimed(entry) : entry?.kind === 'claimed'
}

export function isSharedWith({ sharedWith }: ClaimEntry, proxy: ProxyRepository): boolean {
  return includesProxy(sharedWith, proxy)
}

/** Reports whether each of the claims admits the proxy as an earlier supplier. */
export function isSupplier(
  claims: readonly { readonly entry: ClaimEntry }[],
  proxy: ProxyRepository,
): boolean {
  const claimed = claims.filter(({ entry }) => entry.kind === 'claimed')
  return (
    claimed.length > 0 && claimed.every(({ entry }) => includesProxy(entry.suppliedBy ?? [], proxy))
  )
}

function includesProxy(proxies: readonly ProxyId[], proxy: ProxyRepository): boolean {
  return proxies.some(({ name, url }) => name === proxy.name && url === proxy.url)
}

export function withShare(entry: ClaimEntry, { name, url }: ProxyRepository): ClaimEntry {
  return { ...entry, sharedWith: [...sharesWithout(entry, name), { name, url }] }
}

/** Returns an entry that claims nothing, to which shares can be added. */
export function unclaimed(cause: ClaimCause): ClaimEntry {
  return { ...cause, kind: 'open', sharedWith: [] }
}

export function sharesWithout({ sharedWith }: ClaimEntry, upstream: string) {
  return sharedWith.filter(({ name }) => name !== upstream)
}
