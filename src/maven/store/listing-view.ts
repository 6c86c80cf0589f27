import { ok, type Result } from '../../base/result.ts'
import type { Weight } from '../../base/sampled-cache.ts'
import type { Refusal } from '../model/refusal.ts'
import type { FactEntry } from './fact-entry.ts'
import { CHANGED_VERSIONS_MAX, EMPTY_SIZE, SCAN_COST, SUMMARY_SIZE } from './fact-views.ts'
import { isFileKey } from './record.ts'
import type { View } from './view-cache.ts'

/** A file, or all files with coordinates in one version. `path` is relative to the directory. */
export type ListedPath = {
  readonly path: string
  readonly timeMs: number
  readonly hasCoordinates: boolean
}

/** Reads the paths below a directory that begin with `start`. */
export type ReadPaths = (start: string) => Promise<Result<readonly ListedPath[], Refusal>>

/** The paths in a directory's listing. After a change, only the affected child is read again. */
export class ListingView implements View<readonly ListedPath[]> {
  readonly #prefix: string
  readonly #read: ReadPaths
  /** The number of changes to each child that `#paths` does not include yet. */
  readonly #changes = new Map<string, number>()
  #paths: readonly ListedPath[]

  constructor(directory: string, paths: readonly ListedPath[], read: ReadPaths) {
    this.#prefix = directory === '' ? '' : `${directory}/`
    this.#paths = paths
    this.#read = read
  }

  get weight(): Weight {
    const { length } = this.#paths
    return { size: EMPTY_SIZE + SUMMARY_SIZE * length, cost: SCAN_COST + length }
  }

  get value(): readonly ListedPath[] | undefined {
    return this.#changes.size === 0 ? this.#paths : undefined
  }

  dependsOn(sortKey: string): boolean {
    return sortKey.startsWith(this.#prefix) && isFileKey(sortKey)
  }

  apply({ sortKey }: FactEntry): boolean {
    const child = childOf(sortKey.slice(this.#prefix.length))
    this.#changes.set(child, (this.#changes.get(child) ?? 0) + 1)
    return this.#changes.size <= CHANGED_VERSIONS_MAX
  }

  async complete(): Promise<Result<readonly ListedPath[], Refusal>> {
    const changes = new Map(this.#changes)
    const paths = this.#paths.filter(({ path }) => !changes.has(childOf(path)))
    for (const child of changes.keys()) {
      const read = await this.#read(child)
      if (!read.ok) return read
      for (const each of read.value) if (childOf(each.path) === child) paths.push(each)
    }
    this.#paths = paths
    for (const [child, count] of changes) {
      if (this.#changes.get(child) === count) this.#changes.delete(child)
    }
    return ok(paths)
  }
}

/** Returns the name of a file, or the name and the slash of a version's directory. */
function childOf(path: string): string {
  return path.slice(0, path.indexOf('/') + 1) || path
}
