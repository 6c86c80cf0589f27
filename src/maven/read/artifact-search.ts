import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { groupIdOfArtifactAt } from '../access/group-id.ts'
import type { FactSource } from '../metadata/facts.ts'
import type { Refusal } from '../model/refusal.ts'
import { sortVersions } from '../model/version.ts'
import type { Repositories } from '../repositories/repository.ts'
import type { Tree } from '../store/tree.ts'

type ArtifactSearchParts = {
  readonly repositories: Repositories
  readonly tree: Tree
  readonly facts: FactSource
  readonly nowMs: () => number
  readonly sleep: (ms: number) => Promise<void>
}

export type FoundArtifact = {
  readonly groupId: string
  readonly artifactId: string
  /** The highest version that is here, and how many there are. */
  readonly version: string
  readonly versions: number
  readonly repositories: readonly string[]
}

/** `isComplete`: false when there is more, or not everything was searched in time. */
export type Findings = {
  readonly artifacts: readonly FoundArtifact[]
  readonly isComplete: boolean
}

/** More than one reads. */
const FOUND_MAX = 30

/**
 * Directories without files, of groups or deleted artifacts, are skipped; not more of them than
 * this.
 */
const LOOKUPS_MAX = 100

/** Some 200 bytes each, and searched in some 20 ms. */
const HOMES_MAX = 50_000

/**
 * In a cluster most directories are read from other nodes. Builds wait behind no more than these.
 */
const READ_AT_ONCE = 8

/** What was deployed since is not found. */
const FRESH_MS = 60_000

/** How long a reader waits while directories are read. */
const WAIT_MS = 1_500

/** After so long without a search the directories are forgotten. */
const IDLE_MS = 10 * 60_000

type Home = { readonly repositories: string[]; readonly hasBelow: boolean }

type Homes = { readonly known: Map<string, Home>; readonly sinceMs: number; isComplete: boolean }

/**
 * Finds artifacts by parts of their names, in a list of directories that is read when somebody
 * searches.
 */
export class ArtifactSearch {
  readonly #parts: ArtifactSearchParts
  #homes: Homes | undefined
  #reading: Promise<void> | undefined
  #usedMs = 0

  constructor(parts: ArtifactSearchParts) {
    this.#parts = parts
  }

  /**
   * Each word of `text` is a part of the groupId or the artifactId; `groupId:artifactId` works too.
   * Asks no other server.
   */
  async search(text: string, principal?: Principal): Promise<Result<Findings, Refusal>> {
    const words = text
      .toLowerCase()
      .split(/[\s:/]+/)
      .filter((word) => word !== '')
    if (words.length === 0) return ok({ artifacts: [], isComplete: true })
    const { known, isComplete } = await this.#current()
    const readableIn = (home: string) =>
      (known.get(home)?.repositories ?? []).filter(
        (repository) =>
          principal?.may('read', { repository, groupId: groupIdOfArtifactAt(home) }) ?? true,
      )
    const matching = [...known]
      .map(([home, { hasBelow }]) => ({ home, rank: rankOf(home, words) + (hasBelow ? 0.5 : 0) }))
      .filter(({ home, rank }) => rank < NO_MATCH && readableIn(home).length > 0)
      .sort((a, b) => a.rank - b.rank || (a.home < b.home ? -1 : 1))
    const artifacts: FoundArtifact[] = []
    let lookups = 0
    for (const { home } of matching) {
      if (artifacts.length === FOUND_MAX || lookups === LOOKUPS_MAX) break
      lookups += 1
      const found = await this.#describe(home, readableIn(home))
      if (!found.ok) return found
      if (found.value !== undefined) artifacts.push(found.value)
    }
    return ok({ artifacts, isComplete: isComplete && lookups === matching.length })
  }

  async #current(): Promise<Homes> {
    const { nowMs, sleep } = this.#parts
    this.#usedMs = nowMs()
    if (this.#homes === undefined || nowMs() - this.#homes.sinceMs >= FRESH_MS) {
      this.#reading ??= this.#read().finally(() => {
        this.#reading = undefined
      })
    }
    if (this.#reading !== undefined) await Promise.race([this.#reading, sleep(WAIT_MS)])
    return this.#homes ?? { known: new Map(), sinceMs: 0, isComplete: false }
  }

  async #read(): Promise<void> {
    const { repositories, nowMs, sleep } = this.#parts
    const homes: Homes = { known: new Map(), sinceMs: nowMs(), isComplete: false }
    // A partial list is better than none.
    this.#homes ??= homes
    let isComplete = true
    for (const repository of repositories.all()) {
      if (repository.type === 'group') continue
      // These hold services, which no build resolves.
      if (repository.type === 'hosted' && repository.adminOnly) continue
      isComplete = (await this.#readFrom(repository.name, homes.known)) && isComplete
    }
    homes.isComplete = isComplete
    this.#homes = homes
    void sleep(IDLE_MS).then(() => {
      if (nowMs() - this.#usedMs >= IDLE_MS) this.#homes = undefined
    })
  }

  /** False when there is more than can be kept, or a directory cannot be read now. */
  async #readFrom(repository: string, known: Map<string, Home>): Promise<boolean> {
    const left = ['']
    while (left.length > 0) {
      const reads = left.splice(-READ_AT_ONCE).map(async (home) => {
        return { home, below: await this.#parts.tree.directories(repository, home) }
      })
      for (const { home, below } of await Promise.all(reads)) {
        if (!below.ok || known.size >= HOMES_MAX) return false
        for (const name of below.value) left.push(home === '' ? name : `${home}/${name}`)
        const hasBelow = below.value.length > 0
        const { repositories = [] } = known.get(home) ?? {}
        if (home !== '') known.set(home, { repositories: [...repositories, repository], hasBelow })
      }
    }
    return true
  }

  /** Undefined for a directory without files of an artifact. */
  async #describe(
    home: string,
    repositories: readonly string[],
  ): Promise<Result<FoundArtifact | undefined, Refusal>> {
    const versions = new Set<string>()
    const having: string[] = []
    for (const name of repositories) {
      const facts = await this.#parts.facts.of(name, home)
      if (!facts.ok) return facts
      const readable = facts.value.files.filter(({ quarantined }) => !quarantined)
      if (readable.length > 0) having.push(name)
      for (const { baseVersion } of readable) versions.add(baseVersion)
    }
    const version = sortVersions(versions).at(-1)
    if (version === undefined) return ok(undefined)
    const slash = home.lastIndexOf('/')
    return ok({
      groupId: home.slice(0, slash).replaceAll('/', '.'),
      artifactId: home.slice(slash + 1),
      version,
      versions: versions.size,
      repositories: having,
    })
  }
}

const NO_MATCH = 4

/** The best match is 0. The last word is most likely the artifact's name. */
function rankOf(home: string, words: readonly string[]): number {
  const text = home.toLowerCase().replaceAll('/', '.')
  if (!words.every((word) => text.includes(word))) return NO_MATCH
  const name = home.slice(home.lastIndexOf('/') + 1).toLowerCase()
  const last = words.at(-1) ?? ''
  if (name === last) return 0
  if (name.startsWith(last)) return 1
  return name.includes(last) ? 2 : 3
}
