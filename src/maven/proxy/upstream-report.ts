import type { UpstreamStatus } from '../../api-types/repositories.ts'
import { ok, type Result } from '../../base/result.ts'
import { parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { ProxyStorage } from './proxy-storage.ts'
import type { UpstreamCopies } from './upstream-copies.ts'

/** Counts the cache hits and misses of proxy repositories, and reports their status. */
export class UpstreamReport {
  readonly #copies: UpstreamCopies
  readonly #storage: ProxyStorage
  readonly #counts = new Map<string, { hits: number; misses: number }>()

  constructor(copies: UpstreamCopies, storage: ProxyStorage) {
    this.#copies = copies
    this.#storage = storage
  }

  /** Records that a file was served to a client. */
  recordServed(found: FoundFile): void {
    const { repository: name, place, stored, isFetched } = found
    const isCopy = stored.record.origin !== undefined
    if (isCopy || parseLayout(place.path).kind === 'other') this.#storage.recordUse(found)
    if (!isCopy) return
    if (isFetched) this.recordMiss(name)
    else this.#countsOf(name).hits += 1
  }

  recordMiss(name: string): void {
    this.#countsOf(name).misses += 1
  }

  async status(proxy: ProxyRepository): Promise<Result<UpstreamStatus, Refusal>> {
    const { name, url, offline } = proxy
    const stored = await this.#storage.usage(proxy)
    if (!stored.ok) return stored
    const { availability, history, missingStatus, guesses } = this.#copies.upstreamOf(proxy)
    const state = offline ? 'offline' : STATES[availability.kind]
    const waitMs = offline || availability.kind === 'open' ? {} : { waitMs: availability.waitMs }
    const { files, bytes } = stored.value
    return ok({
      name,
      url,
      state,
      ...waitMs,
      ...history.report,
      ...this.#countsOf(name),
      guesses: guesses.report,
      stored: { files, bytes },
      ...(missingStatus !== undefined && { missingStatus }),
    })
  }

  #countsOf(name: string): { hits: number; misses: number } {
    let counts = this.#counts.get(name)
    if (counts === undefined) {
      counts = { hits: 0, misses: 0 }
      this.#counts.set(name, counts)
    }
    return counts
  }
}

const STATES = { open: 'ok', blocked: 'blocked', 'rate-limited': 'resting' } as const
