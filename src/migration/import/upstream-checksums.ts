import { getUpstreamChecksum } from '../../api-types/repositories.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { callRepository } from '../../client/api.ts'
import type { Server } from '../../client/server.ts'

/** Maximum concurrent requests. Enough to hide upstream latency without looking like an attack. */
const REQUESTS_MAX = 8

/** Consecutive failures after which an upstream is assumed to be down or rate limiting. */
const FAILURES_MAX = 3

/** Queries the upstreams of Aether's proxy repositories for checksums, through the server. */
export class UpstreamChecksums {
  /** Repositories for which at least one upstream query failed. */
  readonly failedRepositories = new Set<string>()
  readonly #server: Server
  readonly #requests = new Semaphore(REQUESTS_MAX, Number.POSITIVE_INFINITY)
  readonly #consecutiveFailures = new Map<string, number>()

  constructor(server: Server) {
    this.#server = server
  }

  /**
   * Returns the file's SHA-1 at the upstream. Returns undefined if it is missing or the query
   * fails.
   */
  fetchSha1(repository: string, path: string): Promise<string | undefined> {
    return this.#requests.run(async () => {
      const failures = () => this.#consecutiveFailures.get(repository) ?? 0
      if (failures() >= FAILURES_MAX) return undefined
      const file = { repository, path }
      const response = await callRepository(this.#server, getUpstreamChecksum, file)
      if (!response.ok) {
        this.#consecutiveFailures.set(repository, failures() + 1)
        this.failedRepositories.add(repository)
        return undefined
      }
      this.#consecutiveFailures.set(repository, 0)
      return response.value.sha1 || undefined
    })
  }
}
