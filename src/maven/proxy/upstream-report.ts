import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { ProxyStorage, Usage } from './proxy-storage.ts'
import type { UpstreamState } from './upstream.ts'
import type { UpstreamCopies } from './upstream-copies.ts'

/**
 * A proxy repository as it is shown to operators. All but `stored` is what this node has seen
 * since it started.
 */
export type UpstreamStatus = {
  readonly name: string
  readonly url: string
  /** `resting`: it asked for fewer requests. `blocked`: it kept failing. */
  readonly state: 'ok' | 'blocked' | 'resting' | 'offline'
  /** How long it gets no requests. */
  readonly waitMs?: number
  /** Requests to the upstream, by what became of them. */
  readonly requests: UpstreamState['requests']
  /** Requests of clients for files that were here, and for files that had to be fetched. */
  readonly hits: number
  readonly misses: number
  /** The files kept by all nodes together. */
  readonly stored: Usage
  readonly errors: UpstreamState['errors']
  readonly isFailing: boolean
}

/** Counts how often the copies of upstream files are of use. */
export class UpstreamReport {
  readonly #copies: UpstreamCopies
  readonly #storage: ProxyStorage
  readonly #counts = new Map<string, { hits: number; misses: number }>()

  constructor(copies: UpstreamCopies, storage: ProxyStorage) {
    this.#copies = copies
    this.#storage = storage
  }

  /** A client gets a file. */
  served({ repository: name, place, stored, isFetched }: FoundFile): void {
    if (stored.record.origin === undefined) return
    if (isFetched) this.missed(name)
    else this.#of(name).hits += 1
    this.#storage.use(place, stored)
  }

  missed(name: string): void {
    this.#of(name).misses += 1
  }

  async status(proxy: ProxyRepository): Promise<Result<UpstreamStatus, Refusal>> {
    const { name, url, offline } = proxy
    const stored = await this.#storage.usage(proxy)
    if (!stored.ok) return stored
    const { admission, requests, errors, isFailing } = this.#copies.stateOf(proxy)
    const state = offline ? 'offline' : STATES[admission.kind]
    const waitMs = offline || admission.kind === 'open' ? {} : { waitMs: admission.waitMs }
    const { files, bytes } = stored.value
    return ok({
      name,
      url,
      state,
      ...waitMs,
      requests,
      ...this.#of(name),
      stored: { files, bytes },
      errors,
      isFailing,
    })
  }

  #of(name: string): { hits: number; misses: number } {
    let counts = this.#counts.get(name)
    if (counts === undefined) {
      counts = { hits: 0, misses: 0 }
      this.#counts.set(name, counts)
    }
    return counts
  }
}

const STATES = { open: 'ok', blocked: 'blocked', rests: 'resting' } as const
