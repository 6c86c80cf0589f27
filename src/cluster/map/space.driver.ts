import { assert } from '../../base/assert.ts'
import { memoize } from '../../base/memoize.ts'
import {
  type MapOperation,
  type MapSpace,
  type Page,
  SCAN_LIMIT_MAX,
  type ScanOptions,
  type Unavailable,
  type Version,
  type Versioned,
  type WriteOptions,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { EntryCache } from './entry-cache.ts'
import { entryName } from './key.ts'
import { type KeyLocation, locationOf } from './key-location.ts'
import { assertKey, assertWrite } from './limit.ts'
import type { LocalMap, LocalResponse } from './local-map.driver.ts'
import type { MapCall, MapResponses, Target } from './map-call.ts'
import { type MapRouter, type RoutedRefusal, toRoutedResult } from './map-router.driver.ts'
import type { Consistency } from './quorum.ts'

/** One space (namespace) of the map. Calls are routed to the primary of their partition. */
export class Space implements MapSpace {
  readonly consistency: Consistency
  readonly #name: string
  readonly #parts: SpaceParts
  /** Cached locations. Computing a location needs a hash, and few keys are in use at a time. */
  readonly #locationOf = memoize(LOCATIONS_MAX, (partitionKey) =>
    locationOf(this.#name, partitionKey, this.consistency),
  )

  constructor(name: string, consistency: Consistency, parts: SpaceParts) {
    this.#name = name
    this.consistency = consistency
    this.#parts = parts
  }

  get(partitionKey: string, sortKey: string): GetResult {
    const { cache, local, router } = this.#parts
    if (router !== undefined) return this.#get(partitionKey, sortKey)
    const name = entryName(this.#name, partitionKey, sortKey)
    if (local.isMissing(name)) return MISSING_RESULT
    const cached = cache.get(name)
    if (cached === undefined) return this.#get(partitionKey, sortKey)
    cached.result ??= Promise.resolve(ok(cached.entry))
    return cached.result
  }

  peek(partitionKey: string, sortKey: string): Versioned | undefined {
    const { staleness } = this.#parts.local
    if (staleness?.hasAny && staleness.isStale(this.#locationOf(partitionKey).partition)) {
      return undefined
    }
    const name = entryName(this.#name, partitionKey, sortKey)
    const cached = this.#parts.cache.get(name)
    if (cached !== undefined || this.#parts.cache.isMissing(name)) return cached?.entry
    assertKey(partitionKey)
    assertKey(sortKey)
    return this.#parts.local.peek(this.#locationOf(partitionKey), sortKey, name)
  }

  withoutBlocking<T>(read: () => T): T | Promise<T> {
    return this.#parts.local.peeks.run(read)
  }

  hasReplica(partitionKey: string): boolean {
    return this.#parts.router?.hasReplica(this.#locationOf(partitionKey)) ?? true
  }

  async scan(
    partitionKey: string,
    prefix: string,
    { after, limit: requestedLimit = SCAN_LIMIT_MAX }: ScanOptions = {},
  ): Promise<Result<Page, Unavailable>> {
    assert(
      Number.isInteger(requestedLimit) && requestedLimit > 0,
      'the page size must be a whole number of at least 1',
    )
    assertKey(partitionKey)
    assertKey(prefix)
    if (after !== undefined) assertKey(after)
    const { local } = this.#parts
    const location = this.#locationOf(partitionKey)
    const range = { prefix, after, limit: Math.min(requestedLimit, SCAN_LIMIT_MAX) }
    const call = { kind: 'scan', ...targetOf(location), ...range } as const
    return readResult(await this.#route(location, call, () => local.scan(location, range)))
  }

  async version(partitionKey: string): Promise<Result<Version, Unavailable>> {
    assertKey(partitionKey)
    const { local } = this.#parts
    const location = this.#locationOf(partitionKey)
    const call = { kind: 'version', ...targetOf(location) } as const
    return readResult(await this.#route(location, call, () => local.version(location)))
  }

  writtenBetween(partitionKey: string, from: Version, to: Version): readonly string[] | undefined {
    // A failover may roll back the writes of an eventual space.
    if (this.consistency !== 'strong') return undefined
    return this.#parts.local.writtenBetween(this.#locationOf(partitionKey), from, to)
  }

  async write(
    partitionKey: string,
    operations: readonly MapOperation[],
    { requestId }: WriteOptions,
  ): ReturnType<MapSpace['write']> {
    const write = { space: this.#name, partitionKey, operations, requestId }
    assertWrite(write)
    const { local, router } = this.#parts
    const location = this.#locationOf(partitionKey)
    if (router !== undefined) return await router.write(location, write)
    return toRoutedResult(await local.write(location, write))
  }

  async #get(
    partitionKey: string,
    sortKey: string,
  ): Promise<Result<Versioned | undefined, Unavailable>> {
    assertKey(partitionKey)
    assertKey(sortKey)
    const { local, router } = this.#parts
    const location = this.#locationOf(partitionKey)
    if (router === undefined) return readResult(toRoutedResult(await local.get(location, sortKey)))
    const call = { kind: 'get', ...targetOf(location), sortKey } as const
    const found = readResult(await this.#route(location, call, () => local.get(location, sortKey)))
    if (!found.ok || found.value === undefined) return found
    if (router.hasReplica(location)) await local.prefetch(location, sortKey)
    return ok(local.learn(location, sortKey, found.value))
  }

  /** Routes a call to its primary. A single node executes every call locally. */
  async #route<K extends MapCall['kind']>(
    location: KeyLocation,
    call: Extract<MapCall, { kind: K }>,
    callLocally: () => LocalResponse<K>,
  ): Promise<Result<MapResponses[K], RoutedRefusal>> {
    const { router } = this.#parts
    return router === undefined
      ? toRoutedResult(await callLocally())
      : router.route(location, call, callLocally)
  }
}

/** The result of `get`. The promise itself is cached. */
export type GetResult = Promise<Result<Versioned | undefined, Unavailable>>

/** The components that all spaces of a map share. */
export type SpaceParts = {
  readonly local: LocalMap
  readonly cache: EntryCache
  /** Undefined on a single node. */
  readonly router: MapRouter | undefined
}

const MISSING_RESULT: GetResult = Promise.resolve(ok(undefined))

/** Maximum number of cached locations, a few hundred bytes each. */
const LOCATIONS_MAX = 4_096

function targetOf({ space, partitionKey, partition }: KeyLocation): Target {
  return { space, partitionKey, partition }
}

/** Maps every error to `unavailable`, because reads have no conflicts or unknown outcomes. */
function readResult<T>(result: Result<T, RoutedRefusal>): Result<T, Unavailable> {
  if (result.ok) return result
  const { error } = result
  return err(error.kind === 'unavailable' ? error : { kind: 'unavailable', reason: error.kind })
}
