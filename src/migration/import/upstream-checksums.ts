import { getUpstreamChecksum } from '../../api-types/repositories.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { callRepository } from '../../client/api.ts'
import type { Server } from '../../client/server.ts'

/** Enough to hide the delay of an upstream; more would look like an attack to it. */
const REQUESTS_MAX = 8

/** After so many failures in a row an upstream is down, or wants fewer requests. */
const FAILURES_MAX = 3

/** Asks, through the server, which files the upstreams of its `proxy` repositories have. */
export class UpstreamChecksums {
  /** The repositories whose upstreams have left a question unanswered. */
  readonly unanswered = new Set<string>()
  readonly #server: Server
  readonly #requests = new Semaphore(REQUESTS_MAX, Number.POSITIVE_INFINITY)
  readonly #failures = new Map<string, number>()

  constructor(server: Server) {
    this.#server = server
  }

  /** The file's SHA-1 there; undefined when there is no such file, or no answer. */
  of(repository: string, path: string): Promise<string | undefined> {
    return this.#requests.run(async () => {
      const failures = () => this.#failures.get(repository) ?? 0
      if (failures() >= FAILURES_MAX) return undefined
      const file = { repository, path }
      const answer = await callRepository(this.#server, getUpstreamChecksum, file)
      this.#failures.set(repository, answer.ok ? 0 : failures() + 1)
      if (!answer.ok) this.unanswered.add(repository)
      return (answer.ok && answer.value.sha1) || undefined
    })
  }
}
