import { errorMessage } from '../../base/text.ts'
import type { Log } from '../../slice/index.ts'
import { isReleasePom, type LayoutPath } from '../model/layout.ts'
import { allowsGuesses } from '../proxy/guessed-responses.ts'
import type { ArrivingFile } from '../proxy/index.ts'
import { settingsKeyOf } from '../proxy/upstream-keys.ts'
import { proxiesOf, type Repository } from '../repositories/repository.ts'
import type { FoundFile } from '../store/found-file.ts'
import { budgeted } from '../store/heap-budget.ts'
import { PomWalk } from './pom-walk.ts'
import { type Build, UpstreamPoms, type UpstreamPomsParts } from './upstream-poms.ts'

/** Lifetime of a walk. A longer build gets a new walk, which parses the parents and BOMs again. */
const WALK_MS = 2 * 60_000

/**
 * Limit on the POMs that all walks together keep parsed, which bounds both their memory and their
 * CPU time. It is enough for three large first builds at once.
 */
const WALKED_BYTES_MAX = 24 * 1_024 * 1_024

/** Limit on walks. A user's tool has one for each proxy that has just fetched a POM for it. */
const WALKS_MAX = 1_000

type PomGuesserParts = UpstreamPomsParts & { readonly log: Log }

type BuildRequest = Pick<Build, 'principal' | 'tool'> & { readonly repository: Repository }

/** Makes a proxy that has fetched a POM for a build request the files that the build needs next. */
export class PomGuesser {
  readonly #parts: PomGuesserParts
  readonly #walks = new Map<string, { readonly walk: PomWalk; readonly source: UpstreamPoms }>()
  #freeBytes = budgeted('prefetchWalks', WALKED_BYTES_MAX)
  #isClosed = false

  constructor(parts: PomGuesserParts) {
    this.#parts = parts
  }

  /** Takes note of a file that a build is served. Returns at once. */
  follow(
    { principal, repository, tool }: BuildRequest,
    layout: LayoutPath,
    file: FoundFile | ArrivingFile,
  ): void {
    const isFetched = file.kind === 'arriving' || file.isFetched
    if (!isFetched || !isReleasePom(layout) || this.#isClosed) return
    const proxy = proxiesOf(repository).find(({ name }) => name === file.repository)
    if (proxy === undefined || !allowsGuesses(proxy)) return
    const { copies, log, sleep } = this.#parts
    if (copies.upstreamOf(proxy).guesses.pause !== undefined) return
    const walk = this.#walkOf({ principal, repository: repository.name, proxy, tool })
    // The build's response goes first.
    sleep(0)
      .then(() => walk?.follow(layout.coordinates))
      .catch((cause) => {
        if (this.#isClosed) return
        const fields = { repository: proxy.name, path: layout.path, reason: errorMessage(cause) }
        log.warn(fields, 'files could not be prefetched')
      })
  }

  close(): void {
    this.#isClosed = true
    for (const { source } of this.#walks.values()) source.close()
  }

  #walkOf(build: Build): PomWalk | undefined {
    const { principal, repository, proxy, tool } = build
    const key = JSON.stringify([principal.name, tool, repository, proxy.via, settingsKeyOf(proxy)])
    const open = this.#walks.get(key)
    if (open !== undefined || this.#walks.size >= WALKS_MAX) return open?.walk
    const source = new UpstreamPoms(this.#parts, build)
    let reservedBytes = 0
    const walk = new PomWalk(source, tool, (sizeBytes) => {
      if (source.isClosed || sizeBytes > this.#freeBytes) return false
      this.#freeBytes -= sizeBytes
      reservedBytes += sizeBytes
      return true
    })
    this.#walks.set(key, { walk, source })
    void this.#parts.sleep(WALK_MS).then(() => {
      source.close()
      this.#walks.delete(key)
      this.#freeBytes += reservedBytes
    })
    return walk
  }
}
