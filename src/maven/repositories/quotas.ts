import { showBytes } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { JsonEntry } from '../store/json-entry.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { decodeRecord } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { streamVersions, walkDirectories } from '../store/walk.ts'
import type { HostedRepository } from './repository.ts'
import { StageStore, stageName } from './stage-store.ts'

type QuotasParts = { readonly store: ArtifactStore; readonly tree: Tree }

/** A repository's stored usage total. `countedMs` is the time of the last recount. */
type Usage = { readonly bytes: number; readonly countedMs: number }

/** Bytes by publication id. Files that were deployed directly are under the key undefined. */
type BytesByPublication = ReadonlyMap<string | undefined, number>

type Charge = {
  readonly repository: HostedRepository
  readonly bytes: number
  readonly resolve: (outcome: Result<void, Refusal>) => void
}

/**
 * Recount interval. Bytes are charged before they are stored, so a crash leaves the total too high
 * until the next recount.
 */
const RECOUNT_MS = 24 * 60 * 60_000
/** Recount interval while the quota rejects uploads, in case the total is too high. */
const RECOUNT_WHEN_FULL_MS = 10 * 60_000

/**
 * Enforces the quotas of hosted repositories. Each repository has one usage total, which all nodes
 * share. Charges that arrive during a write are batched into the next write. A repository without a
 * quota causes no writes.
 */
export class Quotas {
  readonly #parts: QuotasParts
  /**
   * The queued charges by repository name. A repository has an entry while a write is in progress.
   */
  readonly #waiting = new Map<string, Charge[]>()
  readonly #recounts = new Map<string, Promise<Result<Usage, Refusal>>>()
  #isClosed = false

  constructor(parts: QuotasParts) {
    this.#parts = parts
  }

  /** Stops all recounts, and resolves when none is running. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#recounts.values())
  }

  /** Returns the size of the repository's files, including its stages and excluding the trash. */
  async usedBytes(repository: HostedRepository): Promise<Result<number, Refusal>> {
    const stored = await this.#usageEntry(repository).read()
    if (!stored.ok) return stored
    const used = stored.value === undefined ? await this.recount(repository) : ok(stored.value)
    if (!used.ok) return used
    this.#recountIfOlder(repository, used.value, RECOUNT_MS)
    return ok(used.value.bytes)
  }

  /** Returns an error if `bytes` more would exceed the quota. Reserves nothing. */
  async check(repository: HostedRepository, bytes: number): Promise<Result<void, Refusal>> {
    if (!repository.quota) return ok(undefined)
    const used = await this.usedBytes(repository)
    if (!used.ok) return used
    if (used.value + bytes <= repository.quota) return ok(undefined)
    const stored = await this.#usageEntry(repository).read()
    if (stored.ok && stored.value) {
      this.#recountIfOlder(repository, stored.value, RECOUNT_WHEN_FULL_MS)
    }
    return err(overQuota(repository, used.value, bytes))
  }

  /** Adds bytes to the total if they fit within the quota. A negative number releases bytes. */
  charge(repository: HostedRepository, bytes: number): Promise<Result<void, Refusal>> {
    if (!repository.quota || bytes === 0) return Promise.resolve(ok(undefined))
    const { promise, resolve } = Promise.withResolvers<Result<void, Refusal>>()
    const waiting = this.#waiting.get(repository.name)
    if (waiting === undefined) void this.#drain(repository, [{ repository, bytes, resolve }])
    else waiting.push({ repository, bytes, resolve })
    return promise
  }

  /**
   * Recomputes the total from the files. Call it after setting a quota, because the total is not
   * maintained while there is none.
   */
  recount(repository: HostedRepository): Promise<Result<Usage, Refusal>> {
    const { name } = repository
    const running = this.#recounts.get(name)
    if (running !== undefined) return running
    const started = this.#count(repository).finally(() => this.#recounts.delete(name))
    this.#recounts.set(name, started)
    return started
  }

  #recountIfOlder(repository: HostedRepository, { countedMs }: Usage, ageMs: number): void {
    if (Math.abs(this.#parts.store.nowMs() - countedMs) >= ageMs) void this.recount(repository)
  }

  async #drain(repository: HostedRepository, waiting: Charge[]): Promise<void> {
    this.#waiting.set(repository.name, waiting)
    while (waiting.length > 0) {
      const charges = waiting.splice(0)
      let outcomes: Result<void, Refusal>[] = []
      const written = await this.#usageEntry(repository).update((used) => {
        // There is no total yet. The first count will include these files.
        if (used === undefined) return undefined
        let { bytes } = used
        outcomes = charges.map((charge) => {
          const fits = charge.bytes < 0 || bytes + charge.bytes <= (charge.repository.quota ?? 0)
          if (!fits) return err(overQuota(charge.repository, bytes, charge.bytes))
          bytes = Math.max(0, bytes + charge.bytes)
          return ok(undefined)
        })
        return bytes === used.bytes ? undefined : { ...used, bytes }
      })
      for (const [at, { resolve }] of charges.entries()) {
        const outcome = outcomes[at] ?? ok(undefined)
        resolve(written.ok ? outcome : written)
      }
    }
    this.#waiting.delete(repository.name)
  }

  async #count(repository: HostedRepository): Promise<Result<Usage, Refusal>> {
    const { store } = this.#parts
    const before = await this.#usageEntry(repository).read()
    if (!before.ok) return before
    const counted = await this.#countBytesWithStages(repository.name)
    if (!counted.ok) return counted
    const bytes = counted.value
    let used: Usage = { bytes, countedMs: store.nowMs() }
    const written = await this.#usageEntry(repository).update((current) => {
      // Another node has finished a count meanwhile.
      if (current?.countedMs !== before.value?.countedMs) return undefined
      const chargedMeanwhile = (current?.bytes ?? 0) - (before.value?.bytes ?? 0)
      used = { ...used, bytes: Math.max(0, bytes + chargedMeanwhile) }
      return used
    })
    return written.ok ? ok(written.value ?? used) : written
  }

  /**
   * Returns the size of a repository and its stages. A release that is being published counts once,
   * although the stage and the repository may each hold a part of it.
   */
  async #countBytesWithStages(name: string): Promise<Result<number, Refusal>> {
    const stageStore = new StageStore(this.#parts.store)
    const stages = await stageStore.all()
    if (!stages.ok) return stages
    const own = await this.#countBytes(name)
    if (!own.ok) return own
    let bytes = sumOf(own.value)
    for (const { id, repository, state } of stages.value) {
      if (repository !== name || state === 'published') continue
      const staged = await this.#countBytes(stageName(id))
      if (!staged.ok) return staged
      const reread = await stageStore.read(id)
      if (!reread.ok) return reread
      const stage = reread.value?.stage
      const isClosed = stage?.state === 'publishing' || stage?.state === 'published'
      const release = isClosed ? stage.publication : undefined
      if (release) {
        const publishedBytes = own.value.get(release.id) ?? 0
        bytes += release.bytes - publishedBytes
      } else {
        bytes += sumOf(staged.value)
      }
    }
    return ok(bytes)
  }

  async #countBytes(name: string): Promise<Result<BytesByPublication, Refusal>> {
    const { store, tree } = this.#parts
    const bytes = new Map<string | undefined, number>()
    for await (const artifactDirectory of walkDirectories(tree, name, '')) {
      if (!artifactDirectory.ok) return artifactDirectory
      for await (const version of streamVersions(store, name, artifactDirectory.value)) {
        if (!version.ok) return version
        if (this.#isClosed) return err(refusal('unavailable', 'The node is stopping.'))
        for (const { value } of version.value.files) {
          const { publication, sizeBytes } = decodeRecord(value)
          bytes.set(publication, (bytes.get(publication) ?? 0) + sizeBytes)
        }
      }
    }
    return ok(bytes)
  }

  /** Returns the entry for the total, which is stored with the entries of the repository's root. */
  #usageEntry({ name }: HostedRepository): JsonEntry<Usage> {
    const { store } = this.#parts
    return new JsonEntry(store, store.tree, partitionKeyOf(name, ''), 'quota:')
  }
}

function sumOf(bytes: BytesByPublication): number {
  return [...bytes.values()].reduce((sum, each) => sum + each, 0)
}

function overQuota(
  { name, quota = 0, versions, snapshotBuildsMax }: HostedRepository,
  usedBytes: number,
  bytes: number,
): Refusal {
  const state = `'${name}' uses ${showBytes(usedBytes)} of its quota of ${showBytes(quota)}`
  const advice =
    'Delete versions (aether delete) or stages (aether stage list), or raise the quota: ' +
    `aether repo set ${shellWord(name)} --quota <size>`
  const setLimit = `aether repo set ${shellWord(name)} --snapshot-builds-max 10`
  const cleanup = `aether repo cleanup ${shellWord(name)}`
  const commands = snapshotBuildsMax === undefined ? `${setLimit}, then ${cleanup}` : cleanup
  const snapshotAdvice =
    versions === 'release' ? '' : `To remove old SNAPSHOT builds, run ${commands}. `
  const problem = `Storing another ${showBytes(bytes)} would exceed the quota.`
  const detail = `${state}. ${problem} ${snapshotAdvice}${advice}`
  return { kind: 'quota', detail, summary: state }
}
