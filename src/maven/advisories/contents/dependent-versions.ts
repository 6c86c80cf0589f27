/**
 * Finds the indexed versions whose analysis may be outdated by a change. All methods reject with
 * `ReadFailure`.
 */
import { Batcher } from '../../../base/batcher.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import type { UpdateRequest } from '../../search/artifact-update.ts'
import { CONCURRENT_UPDATES_MAX } from '../../search/indexer.ts'
import {
  AWAITS,
  type ContentsStore,
  HOLDS,
  type PostingKind,
  READS,
  summaryKey,
} from './contents-store.ts'

export class DependentVersions {
  readonly #index: ContentsStore
  /**
   * Batched checks for the existence of a posting. Most changed artifacts have none, and one lookup
   * rules out several names.
   */
  readonly #hasPosting: Readonly<Record<PostingKind, Batcher<string, boolean>>>

  constructor(index: ContentsStore, sleep: (ms: number) => Promise<void>) {
    const batcherOf = (kind: PostingKind) =>
      new Batcher<string, boolean>({
        run: async (names) => {
          const found = await index.namesWithPostings(kind, names)
          return names.map((name) => found.includes(name))
        },
        itemsMax: CONCURRENT_UPDATES_MAX,
        gather: () => sleep(0),
      })
    this.#index = index
    this.#hasPosting = {
      [AWAITS]: batcherOf(AWAITS),
      [READS]: batcherOf(READS),
      [HOLDS]: batcherOf(HOLDS),
    }
  }

  /**
   * Finds the versions that wait for one of the artifact's `versions`, or for any if it is
   * undefined.
   */
  async awaiting(
    artifactId: string,
    versions: readonly string[] | undefined,
  ): Promise<UpdateRequest[]> {
    if (!(await this.#hasPosting[AWAITS].add(artifactId))) return []
    return this.#findByPosting(`${AWAITS}${artifactId}:`, ([awaited]) => {
      // A version that was parsed from a file name may include a classifier, so match by prefix.
      const isAwaited = (version: string) => `${awaited}-`.startsWith(`${version}-`)
      return awaited === '*' || versions === undefined || versions.some(isAwaited)
    })
  }

  /**
   * Finds the versions that have one of the changed versions as an input (`READS`) or library
   * (`HOLDS`).
   */
  async using(
    kind: typeof READS | typeof HOLDS,
    { artifactDirectory, versions }: UpdateRequest,
  ): Promise<UpdateRequest[]> {
    const { groupId, artifactId } = idsOf(artifactDirectory)
    const artifact = `${groupId}:${artifactId}`
    const names = versions?.map((version) => `${artifact}:${version}`) ?? [artifact]
    const lookups = names.map(async (name) => {
      const hasPosting = await this.#hasPosting[kind].add(name)
      return hasPosting ? this.#findByPosting(`${kind}${name}:`, () => true) : []
    })
    return (await Promise.all(lookups)).flat()
  }

  /** Finds the versions whose analysis resolved a version range. */
  withRanges(): Promise<UpdateRequest[]> {
    return this.#findByPosting(AWAITS, ([, version]) => version === '*')
  }

  /**
   * Finds the versions with a matching posting. `matches` receives the key fields after `prefix`.
   */
  async #findByPosting(
    prefix: string,
    matches: (fields: readonly string[]) => boolean,
  ): Promise<UpdateRequest[]> {
    const postings = await this.#index.scanAllBuckets(prefix, ({ rest }) => {
      const fields = rest.split(':')
      const [artifactDirectory = '', repository = '', list = ''] = fields.slice(-3)
      return matches(fields) ? { artifactDirectory, repository, list } : undefined
    })
    const requests: UpdateRequest[] = []
    for (const [first, ...others] of Map.groupBy(postings, summaryKey).values()) {
      if (first === undefined) continue
      const lists = new Set([first, ...others].map(({ list }) => list))
      const entries = [...(await this.#index.versions(first))]
      const affected = entries.filter(([, entry]) => entry.lists.some((list) => lists.has(list)))
      requests.push({ ...first, versions: affected.map(([version]) => version) })
    }
    return requests
  }
}
