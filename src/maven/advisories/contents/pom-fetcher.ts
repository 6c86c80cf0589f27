/**
 * Fetches the POMs that analyses are missing, at a low rate. It looks in the hosted repositories,
 * and then in the proxies of `public`. For a gate, it fetches jars too.
 */

import type { Job, Jobs } from '../../../base/jobs.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import type { Principal } from '../../../slice/index.ts'
import { parseDeclaredPom } from '../../dependencies/declared-pom.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { artifactPath, type Coordinates, formatGav, type Gav } from '../../model/coordinates.ts'
import { parseLayout } from '../../model/layout.ts'
import { isSameOrganisation } from '../../model/organisation.ts'
import type { Reader } from '../../read/reader.ts'
import { type Member, membersOf, type Repositories } from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { mayRead } from './analysis.ts'
import { isIndexable } from './names.ts'

export type PomFetcherParts = {
  readonly store: ArtifactStore
  readonly repositories: Repositories
  readonly tree: Tree
  readonly reader: Reader
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
  /** Called when a missing POM has been fetched, or turns out to be stored already. */
  readonly onFound: (pom: Gav) => Promise<void>
}

/**
 * Pause after each lookup that may reach an upstream, so that there are at most five per second.
 */
const PAUSE_MS = 200

/** Queue limit, about an hour of work. Dropped POMs are queued again after the daily sweep. */
const QUEUE_LENGTH_MAX = 20_000

/** Time limit on a gate's fetches. Reverse proxies commonly end a silent request after a minute. */
const GATE_MS_MAX = 40_000

/** Fetches the files that an artifact of the groupId needs. Returns true if it has found any. */
export type GateFetch = (
  files: readonly Coordinates[],
  neededByGroupId?: string,
) => Promise<boolean>

export class PomFetcher {
  readonly #parts: PomFetcherParts
  readonly #queue = new Map<string, { readonly gav: Gav; readonly mayAskUpstream: boolean }>()
  readonly #job: Job
  #stop: (() => void) | undefined

  constructor(parts: PomFetcherParts) {
    this.#parts = parts
    this.#job = parts.jobs.start({
      name: 'missing-poms',
      run: (signal) => this.#run(signal),
      failure:
        'dependency POMs cannot be fetched, so the index of the libraries that each artifact uses remains incomplete',
    })
  }

  /**
   * Queues POMs for fetching. `neededByGroupId` is the groupId of the artifact that needs them.
   * POMs of that organisation are queued for a lookup in hosted repositories only: an upstream
   * request would leak internal names, such as those of libraries that an import has not copied
   * yet.
   */
  enqueue(poms: readonly Gav[], neededByGroupId?: string): void {
    for (const gav of poms.filter(isIndexable)) {
      if (this.#queue.size >= QUEUE_LENGTH_MAX) break
      this.#queue.set(formatGav(gav), { gav, mayAskUpstream: !isInternal(gav, neededByGroupId) })
    }
    if (this.#queue.size > 0) this.#job.wake()
  }

  /** Returns a function that fetches without queueing, and tries each file only once. */
  forGate(caller: Principal): GateFetch {
    const tried = new Set<string>()
    let deadline: Promise<'late'> | undefined
    let isLate = false
    return async (files, neededByGroupId) => {
      let hasFound = false
      for (const file of files.filter(
        (it) => isIndexable(it) && !isInternal(it, neededByGroupId),
      )) {
        if (isLate || tried.has(artifactPath(file))) continue
        tried.add(artifactPath(file))
        deadline ??= this.#parts.sleep(GATE_MS_MAX).then(() => 'late' as const)
        const proxies = await this.#proxiesWith(file.groupId)
        const readable = proxies.filter(({ name }) => mayRead(caller, { places: name }))
        const outcome = await Promise.race([deadline, this.#fetch(file, readable)])
        isLate = outcome === 'late'
        hasFound ||= outcome === true
      }
      return hasFound
    }
  }

  close(): void {
    this.#queue.clear()
    this.#stop?.()
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (const [name, { gav, mayAskUpstream }] of this.#queue) {
      if (signal.aborted) return
      this.#queue.delete(name)
      // An unresponsive upstream must not delay the node's shutdown.
      const { promise: stopped, resolve } = Promise.withResolvers<void>()
      this.#stop = resolve
      const { groupId, artifactId, version } = gav
      const proxies = mayAskUpstream ? await this.#proxiesWith(groupId) : []
      const pom = { groupId, artifactId, version, extension: 'pom' }
      await Promise.race([this.#fetch(pom, proxies), stopped])
    }
  }

  /** Returns true if the file is stored. */
  async #fetch(file: Coordinates, proxies: readonly Member[]): Promise<boolean> {
    const { store, repositories, reader, sleep, onFound } = this.#parts
    const layout = parseLayout(artifactPath(file))
    if (layout.kind !== 'artifact') return false
    const members = [
      ...repositories.hosted().filter(({ name }) => name !== INFRA_REPOSITORY),
      ...proxies,
    ]
    const found = await reader.file({ type: 'group', name: 'public', members }, layout)
    if (found.ok && file.extension === 'pom') {
      await onFound(file)
      if (!found.value.isFetched) return true
      const bytes = await readDescriptor(store, found.value)
      if (bytes.ok && bytes.value !== undefined) this.#enqueueParent(bytes.value)
    }
    const mayHaveQueriedUpstream = proxies.length > 0
    if (mayHaveQueriedUpstream) await sleep(PAUSE_MS)
    return found.ok
  }

  #enqueueParent(pomBytes: Uint8Array): void {
    const pom = parseDeclaredPom(pomBytes)
    if (pom.ok && pom.value.parent !== undefined) this.enqueue([pom.value.parent])
  }

  /**
   * Returns the proxies in `public` that have cached a file in the groupId's directory or below it.
   * Requesting any other groupId could reveal an internal name, and a successful response would
   * remove the groupId's protection against dependency confusion.
   */
  async #proxiesWith(groupId: string): Promise<Member[]> {
    const { repositories, tree } = this.#parts
    const publicGroup = repositories.find('public')
    const proxies: Member[] = []
    for (const member of publicGroup.ok ? membersOf(publicGroup.value) : []) {
      if (member.type !== 'proxy') continue
      const hasGroup = await tree.has(member.name, groupId.replaceAll('.', '/'))
      if (hasGroup.ok && hasGroup.value) proxies.push(member)
    }
    return proxies
  }
}

function isInternal({ groupId }: Gav, neededByGroupId: string | undefined): boolean {
  return neededByGroupId !== undefined && isSameOrganisation(groupId, neededByGroupId)
}
