import { readLocal } from '../../base/peek.ts'
import type { MapOperation, Version, Written } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { SampledCache, type Weight } from '../../base/sampled-cache.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { isSameVersion } from '../../base/write-version.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { decodeFactEntry, type FactEntry } from './fact-entry.ts'
import { type ArtifactKey, type PartitionKey, partitionKeyOf } from './partition-key.ts'
import type { ArtifactStore } from './store.ts'

/** A value that is derived from some entries of one artifact, and is updated as they change. */
export interface View<Value> {
  /** Cache weight: the size in facts, and the number of entries read to build the view. */
  readonly weight: Weight
  /**
   * Current value, which is the same object until a change. Undefined if `complete` must run first.
   */
  readonly value: Value | undefined
  dependsOn(sortKey: string): boolean
  /** Applies a change. Returns false if that is impossible, and the view must be read again. */
  apply(change: FactEntry): boolean
  /**
   * Reads any data that the applied changes require, and returns the value. Calls never overlap.
   */
  complete(): Promise<Result<Value, Refusal>>
}

/** A view, and the partition key version up to which it includes every write. */
export type ReadView<Value> = { readonly view: View<Value>; readonly version: Version }

type Cached<Value> = ArtifactKey & {
  readonly key: string
  readonly view: View<Value>
  version: Version
}

/**
 * Caches views of artifacts. A view stays cached while all writes to its artifact are known:
 *
 * - If the partition key's version is unchanged, there was no write.
 * - If a write by this node reports the cached version as its predecessor, it was the only write.
 * - Otherwise the local replica lists the entries that other nodes have written.
 */
export class ViewCache<Value> {
  readonly #store: ArtifactStore
  readonly #cache: SampledCache<Cached<Value>>
  readonly #byArtifact = new Map<PartitionKey, Set<Cached<Value>>>()
  readonly #refreshes = new SingleFlight<Result<Value, Refusal>>()

  constructor(store: ArtifactStore, factsMax: number) {
    this.#store = store
    this.#cache = new SampledCache({
      sizeMax: factsMax,
      onRemoved: (cached) => this.#removeFromArtifactIndex(cached),
    })
  }

  /**
   * Returns the current value of the artifact's view `name`. Calls `read` if it must be rebuilt.
   */
  async get(
    artifact: ArtifactKey,
    name: string,
    read: () => Promise<Result<ReadView<Value>, Refusal>>,
  ): Promise<Result<Value, Refusal>> {
    const partitionKey = partitionKeyOfArtifact(artifact)
    const key = `${partitionKey}:${name}`
    const cached = this.#cache.get(key)
    const value = cached?.view.value
    let confirmed: Version | undefined
    if (cached !== undefined && value !== undefined) {
      const { version } = cached
      const current = await this.#store.artifacts.version(partitionKey)
      if (!current.ok) return err(storeRefusal(current.error))
      if (isSameVersion(current.value, version)) return ok(value)
      // A queued refresh also serves later callers, for whom this version is too old.
      const isUntouched = this.#cache.get(key) === cached && cached.version === version
      if (isUntouched && this.#refreshes.isIdle(key)) confirmed = current.value
    }
    return this.#refreshes.run(key, () => this.#refresh(artifact, key, read, confirmed))
  }

  /** Applies a write that this node has made. */
  follow(partitionKey: PartitionKey, operations: readonly MapOperation[], written: Written): void {
    for (const cached of this.#byArtifact.get(partitionKey) ?? []) {
      if (!isSameVersion(cached.version, written.previous)) continue
      const changes = operations
        .filter(({ kind, sortKey }) => kind !== 'check' && cached.view.dependsOn(sortKey))
        .map((operation) => decodeFactEntry(cached.artifactDirectory, operation))
      this.#advance(cached, changes, written.version)
    }
  }

  async #refresh(
    artifact: ArtifactKey,
    key: string,
    read: () => Promise<Result<ReadView<Value>, Refusal>>,
    confirmed: Version | undefined,
  ): Promise<Result<Value, Refusal>> {
    const cached = this.#cache.get(key)
    if (cached !== undefined) {
      const isCurrent = await this.#catchUp(cached, confirmed)
      if (!isCurrent.ok) return isCurrent
      if (isCurrent.value) return cached.view.complete()
    }
    const fresh = await read()
    if (!fresh.ok) return fresh
    this.#add({ ...artifact, key, ...fresh.value })
    return fresh.value.view.complete()
  }

  /** Applies the writes that `follow` has missed. Returns false if the view cannot be caught up. */
  async #catchUp(
    cached: Cached<Value>,
    confirmed: Version | undefined,
  ): Promise<Result<boolean, Refusal>> {
    const { artifacts } = this.#store
    const partitionKey = partitionKeyOfArtifact(cached)
    const from = cached.version
    const to = confirmed ? ok(confirmed) : await artifacts.version(partitionKey)
    if (!to.ok) return err(storeRefusal(to.error))
    if (isSameVersion(to.value, cached.version)) return ok(true)
    const keys = await this.#writtenBetween(partitionKey, from, to.value)
    if (keys === undefined) return ok(false)
    const relevantKeys = keys.filter((sortKey) => cached.view.dependsOn(sortKey))
    const found = await Promise.all(
      relevantKeys.map((sortKey) => this.#readEntry(partitionKey, sortKey, to.value)),
    )
    const changes: FactEntry[] = []
    for (const [at, entry] of found.entries()) {
      if (!entry.ok) return err(storeRefusal(entry.error))
      const sortKey = relevantKeys[at] ?? ''
      changes.push(
        decodeFactEntry(cached.artifactDirectory, { sortKey, value: entry.value?.value }),
      )
    }
    // The changes may undo newer writes that `follow` applied in the meantime. The view's version
    // is therefore set back as well, so that the next request catches up again.
    return ok(this.#advance(cached, changes, to.value))
  }

  /**
   * Reads an entry as of the `confirmed` version, or later. The local entry suffices if the write
   * records prove that nothing has replaced it up to that version.
   */
  async #readEntry(partitionKey: PartitionKey, sortKey: string, confirmed: Version) {
    const { artifacts } = this.#store
    const local = await readLocal(artifacts, partitionKey, sortKey)
    if (local && isSameVersion(local.version, confirmed)) return ok(local)
    const laterKeys = local && (await this.#writtenBetween(partitionKey, local.version, confirmed))
    const isCurrent = laterKeys !== undefined && !laterKeys.includes(sortKey)
    return isCurrent ? ok(local) : artifacts.get(partitionKey, sortKey)
  }

  #writtenBetween(partitionKey: PartitionKey, from: Version, to: Version) {
    const { artifacts } = this.#store
    return this.#store.withoutBlocking(() => artifacts.writtenBetween?.(partitionKey, from, to))
  }

  #advance(cached: Cached<Value>, changes: readonly FactEntry[], version: Version): boolean {
    const isCached = this.#byArtifact.get(partitionKeyOfArtifact(cached))?.has(cached) ?? false
    if (!isCached) return false
    for (const change of changes) {
      const isApplied = cached.view.apply(change)
      if (!isApplied) {
        this.#cache.delete(cached.key)
        return false
      }
    }
    cached.version = version
    if (changes.length > 0) this.#cache.set(cached.key, cached, cached.view.weight)
    return true
  }

  #add(cached: Cached<Value>): void {
    this.#cache.set(cached.key, cached, cached.view.weight)
    const partitionKey = partitionKeyOfArtifact(cached)
    const views = this.#byArtifact.get(partitionKey) ?? new Set()
    views.add(cached)
    this.#byArtifact.set(partitionKey, views)
  }

  #removeFromArtifactIndex(cached: Cached<Value>): void {
    const partitionKey = partitionKeyOfArtifact(cached)
    const views = this.#byArtifact.get(partitionKey)
    views?.delete(cached)
    if (views?.size === 0) this.#byArtifact.delete(partitionKey)
  }
}

export function partitionKeyOfArtifact(artifact: ArtifactKey): PartitionKey {
  return partitionKeyOf(artifact.repository, artifact.artifactDirectory)
}
