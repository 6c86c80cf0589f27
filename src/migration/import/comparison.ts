/** Compares every path and checksum of the other server with this one, after the copy. */
import * as z from 'zod/mini'
import { ok, type Result } from '../../base/result.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import { parseLayout } from '../../maven/index.ts'
import { BloomFilter } from './bloom-filter.ts'

/** The JSON document lists no more of each kind; all are counted. */
const LISTED_MAX = 1_000

export type Difference = { readonly file: string; readonly why: string }

/** The outcome, as the JSON document has it. */
export type Compared = {
  /** Without the metadata of hosted repositories, which each server makes for itself. */
  files: number
  /** Files of the other server that are not here, or have other bytes here. */
  differentFiles: number
  readonly different: Difference[]
  /** Files that differ too, but were changed here, or were accepted as leftovers. */
  excusedFiles: number
  /** Files of the hosted repositories here that the other server lacks. */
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
  readonly #seen = new BloomFilter()
  readonly #hosted = new Set<string>()

  /** The other server has a file that belongs in this hosted repository. */
  expect(repository: string, path: string): void {
    this.#hosted.add(repository)
    const layout = parseLayout(path)
    // A file with a literal SNAPSHOT name is stored as a build, under a name of ours.
    const isRenamed = layout.kind === 'artifact' && layout.snapshot?.kind === 'literal'
    this.#seen.add(`${repository}/${isRenamed ? layout.directory : path}`)
  }

  add(difference: Difference | undefined, isExcused: boolean): void {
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

  /** Finds what only this server has, such as a version that was deleted there since a first run. */
  async findExtra(server: Server): Promise<Result<void, Failure>> {
    for (const repository of this.#hosted) {
      const query = new URLSearchParams({ repository })
      for (let hasMore = true; hasMore; ) {
        const answer = await server.request('GET', `/service/rest/v1/assets?${query}`)
        if (!answer.ok) return answer
        const { items, continuationToken } = Page.parse(answer.value)
        for (const { path } of items) this.#noteIfExtra(repository + path)
        query.set('continuationToken', continuationToken ?? '')
        hasMore = continuationToken !== null
      }
    }
    return ok(undefined)
  }

  #noteIfExtra(name: string): void {
    if (this.#seen.has(name) || this.#seen.has(name.slice(0, name.lastIndexOf('/')))) return
    this.result.extraFiles += 1
    if (this.result.extra.length < LISTED_MAX) this.result.extra.push(name)
  }
}
