/** Compares every path and checksum on the source server with Aether after the copy. */
import * as z from 'zod/mini'
import { ok, type Result } from '../../base/result.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import { parseLayout } from '../../maven/index.ts'
import { BloomFilter } from './bloom-filter.ts'

/** Maximum files of each kind listed in the JSON output. Further files are only counted. */
const LISTED_MAX = 1_000

export type Difference = { readonly file: string; readonly why: string }

/** Result of the comparison, in the format of the JSON output. */
export type Compared = {
  /** Number of files compared. Excludes hosted metadata, which each server generates itself. */
  files: number
  /** Number of source files that are missing from Aether or have different content. */
  differentFiles: number
  readonly different: Difference[]
  /**
   * Number of differing files that were changed in Aether, or are listed in `--accept-leftovers`.
   */
  excusedFiles: number
  /** Number of files in Aether's hosted repositories that are missing from the source server. */
  extraFiles: number
  readonly extra: string[]
  readonly durationMs?: number
}

const Page = z.object({
  items: z.array(z.object({ path: z.string() })),
  continuationToken: z.nullable(z.string()),
})

export class Comparison {
  readonly result: Compared = {
    files: 0,
    differentFiles: 0,
    different: [],
    excusedFiles: 0,
    extraFiles: 0,
    extra: [],
  }
  /** The source server's files and SNAPSHOT directories, as `repository/path`. */
  readonly #expected = new BloomFilter()
  readonly #hostedRepositories = new Set<string>()

  /** Records that the source server has a file that belongs in the hosted `repository`. */
  expect(repository: string, path: string): void {
    this.#hostedRepositories.add(repository)
    const layout = parseLayout(path)
    // Aether stores a file with a literal SNAPSHOT name as a timestamped build, so expect the whole
    // directory instead.
    const isRenamed = layout.kind === 'artifact' && layout.snapshot?.kind === 'literal'
    this.#expected.add(`${repository}/${isRenamed ? layout.directory : path}`)
  }

  /** Counts a compared file. `difference` is undefined if the file is the same on both servers. */
  add(difference: Difference | undefined, { isExcused }: { readonly isExcused: boolean }): void {
    const { result } = this
    result.files += 1
    if (difference === undefined) return
    if (isExcused) {
      result.excusedFiles += 1
      return
    }
    result.differentFiles += 1
    if (result.different.length < LISTED_MAX) result.different.push(difference)
  }

  /**
   * Finds files that only Aether has, such as a version deleted at the source since an earlier run.
   */
  async findExtra(server: Server): Promise<Result<void, Failure>> {
    for (const repository of this.#hostedRepositories) {
      const query = new URLSearchParams({ repository })
      for (let hasMore = true; hasMore;) {
        const response = await server.request('GET', `/service/rest/v1/assets?${query}`)
        if (!response.ok) return response
        const { items, continuationToken } = Page.parse(response.value)
        // Each path begins with a slash.
        for (const { path } of items) this.#recordIfExtra(repository + path)
        query.set('continuationToken', continuationToken ?? '')
        hasMore = continuationToken !== null
      }
    }
    return ok(undefined)
  }

  #recordIfExtra(name: string): void {
    const directory = name.slice(0, name.lastIndexOf('/'))
    if (this.#expected.has(name) || this.#expected.has(directory)) return
    this.result.extraFiles += 1
    if (this.result.extra.length < LISTED_MAX) this.result.extra.push(name)
  }
}
