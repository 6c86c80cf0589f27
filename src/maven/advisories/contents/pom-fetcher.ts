/** Fetches the POMs that the analyses lack, slowly, as a build would from `public`. */
import type { Job, Jobs } from '../../../base/jobs.ts'
import { parseDeclaredPom } from '../../dependencies/declared-pom.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { artifactPath, formatGav, type Gav } from '../../model/coordinates.ts'
import { parseLayout } from '../../model/layout.ts'
import { UNINDEXED } from '../../policy/access/scope.ts'
import type { Reader } from '../../read/reader.ts'
import { type Member, membersOf, type Repositories } from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { isIndexable, organisationOf } from './names.ts'

export type PomFetcherParts = {
  readonly store: ArtifactStore
  readonly repositories: Repositories
  readonly tree: Tree
  readonly reader: Reader
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
  /** The POM is here now, or has been since it was missed. */
  readonly onFound: (pom: Gav) => Promise<void>
}

/** At most five requests for POMs in a second. A build makes a hundred. */
const PAUSE_MS = 200

/** An hour's work. What has no room is asked for again after the daily sweep. */
const WANTED_MAX = 20_000

export class PomFetcher {
  readonly #parts: PomFetcherParts
  readonly #wanted = new Map<string, { readonly gav: Gav; readonly mayAskUpstream: boolean }>()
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
   * No upstream learns the names in the organisation of `groupId`, who needs them: while a
   * repository is imported, its own libraries are missing too.
   */
  want(poms: readonly Gav[], groupId?: string): void {
    for (const gav of poms.filter(isIndexable)) {
      if (this.#wanted.size >= WANTED_MAX) break
      const isOwn = groupId !== undefined && organisationOf(gav.groupId) === organisationOf(groupId)
      this.#wanted.set(formatGav(gav), { gav, mayAskUpstream: !isOwn })
    }
    if (this.#wanted.size > 0) this.#job.wake()
  }

  close(): void {
    this.#wanted.clear()
    this.#stop?.()
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (const [name, { gav, mayAskUpstream }] of this.#wanted) {
      if (signal.aborted) return
      this.#wanted.delete(name)
      // An upstream that does not answer must not hold up the stop of the node.
      const { promise: stopped, resolve } = Promise.withResolvers<void>()
      this.#stop = resolve
      await Promise.race([this.#fetch(gav, mayAskUpstream), stopped])
    }
  }

  async #fetch({ groupId, artifactId, version }: Gav, mayAskUpstream: boolean): Promise<void> {
    const { store, repositories, reader, sleep, onFound } = this.#parts
    const layout = parseLayout(artifactPath({ groupId, artifactId, version, extension: 'pom' }))
    if (layout.kind !== 'artifact') return
    const proxies = mayAskUpstream ? await this.#proxiesWith(groupId) : []
    const members = [...repositories.hosted().filter(({ name }) => name !== UNINDEXED), ...proxies]
    const found = await reader.file({ type: 'group', name: 'public', members }, layout)
    if (found.ok) await onFound({ groupId, artifactId, version })
    if (found.ok && found.value.isFetched) {
      const bytes = await readDescriptor(store, found.value)
      const pom = bytes.ok && bytes.value ? parseDeclaredPom(bytes.value) : undefined
      if (pom?.ok && pom.value.parent !== undefined) this.want([pom.value.parent])
    }
    if (proxies.length > 0 && (!found.ok || found.value.isFetched)) await sleep(PAUSE_MS)
  }

  /**
   * The proxies of `public` from which builds have fetched something of the group. Asking for
   * another group could reveal an internal name, and an answer would end the group's protection
   * against dependency confusion.
   */
  async #proxiesWith(groupId: string): Promise<Member[]> {
    const { repositories, tree } = this.#parts
    const usual = repositories.find('public')
    const proxies: Member[] = []
    for (const member of usual.ok ? membersOf(usual.value) : []) {
      if (member.type !== 'proxy') continue
      const has = await tree.has(member.name, groupId.replaceAll('.', '/'))
      if (has.ok && has.value) proxies.push(member)
    }
    return proxies
  }
}
