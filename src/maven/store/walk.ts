/** Reads repositories incrementally, so that memory use does not grow with their size. */

import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { partitionKeyOf } from './partition-key.ts'
import { isFileKey } from './record.ts'
import type { ArtifactStore, Entry } from './store.ts'
import type { Tree } from './tree.ts'

/** An asynchronous sequence of results. An error ends the stream. */
export type Stream<T> = AsyncIterable<Result<T, Refusal>>

/**
 * The file records of one version. If `version` is undefined, the files are outside Maven's layout.
 */
export type VersionFiles = {
  readonly version: string | undefined
  readonly files: readonly Entry[]
}

/** Yields the entries whose sort key begins with `prefix`, one page at a time. */
export async function* streamPages(
  space: MapSpace,
  partitionKey: string,
  prefix: string,
): Stream<readonly Entry[]> {
  for await (const page of scanPages(space, partitionKey, prefix)) {
    yield page.ok ? page : err(storeRefusal(page.error))
  }
}

/**
 * Yields a directory (`''` is the root) and all its descendants in the tree, parents first. Some of
 * them may have no files.
 */
export async function* walkDirectories(
  tree: Tree,
  repository: string,
  directory: string,
): Stream<string> {
  const stack = [directory]
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    yield ok(next)
    const children = await tree.directories(repository, next)
    if (!children.ok) return yield children
    for (const name of children.value.reverse()) stack.push(next === '' ? name : `${next}/${name}`)
  }
}

/**
 * Yields the files stored under `artifactDirectory`, grouped by version. `only` selects one
 * version.
 */
export async function* streamVersions(
  store: ArtifactStore,
  repository: string,
  artifactDirectory: string,
  only?: string,
): Stream<VersionFiles> {
  const base = artifactDirectory === '' ? '' : `${artifactDirectory}/`
  const prefix = only === undefined ? base : `${base}${only}/`
  const loose: Entry[] = []
  let current: { version: string; files: Entry[] } | undefined
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  for await (const page of streamPages(store.artifacts, partitionKey, prefix)) {
    if (!page.ok) return yield page
    for (const entry of page.value.filter(({ sortKey }) => isFileKey(sortKey))) {
      const slash = entry.sortKey.indexOf('/', base.length)
      if (slash < 0) {
        loose.push(entry)
        continue
      }
      const version = entry.sortKey.slice(base.length, slash)
      if (current?.version !== version) {
        if (current !== undefined) yield ok(current)
        current = { version, files: [] }
      }
      current.files.push(entry)
    }
  }
  if (current !== undefined) yield ok(current)
  if (loose.length > 0) yield ok({ version: undefined, files: loose })
}

/** Returns the first value of a stream, or undefined if the stream is empty. */
export async function firstOf<T>(stream: Stream<T>): Promise<Result<T | undefined, Refusal>> {
  for await (const value of stream) return value
  return ok(undefined)
}

/**
 * Concurrency limit: high enough for writes to share disk syncs, while other clients' writes wait
 * behind at most this many.
 */
const CONCURRENT_TASKS_MAX = 32

/** Runs `work` concurrently for the values of a stream, and stops at the first failure. */
export async function forEachConcurrently<T>(
  stream: Stream<T>,
  work: (value: T) => Promise<Result<unknown, Refusal>>,
): Promise<Result<void, Refusal>> {
  const running = new Set<Promise<void>>()
  let failure: Refusal | undefined
  for await (const value of stream) {
    if (failure !== undefined) break
    if (!value.ok) {
      failure = value.error
      break
    }
    const task = work(value.value).then((done) => {
      running.delete(task)
      if (!done.ok) failure ??= done.error
    })
    // Avoid an unhandled rejection. The error is thrown when `running` is awaited.
    task.catch(() => {})
    running.add(task)
    if (running.size >= CONCURRENT_TASKS_MAX) await Promise.race(running)
  }
  await Promise.all(running)
  return failure === undefined ? ok(undefined) : err(failure)
}

/** Filters a stream down to the files outside Maven's layout. */
export async function* looseFilesOf(versions: Stream<VersionFiles>): Stream<VersionFiles> {
  for await (const result of versions) {
    if (!result.ok || result.value.version === undefined) yield result
  }
}
