/** Reads repositories piece by piece, so that memory does not grow with their size. */

import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { partitionKeyOf } from './partition-key.ts'
import { isFileKey } from './record.ts'
import type { ArtifactStore, Entry } from './store.ts'
import type { Tree } from './tree.ts'

/** Values one after the other. An error is the last one. */
export type Stream<T> = AsyncIterable<Result<T, Refusal>>

/** The file records of one version. Without a version: the files outside Maven's layout. */
export type VersionFiles = {
  readonly version: string | undefined
  readonly files: readonly Entry[]
}

/** The entries whose sort key begins with `prefix`, a page at a time. */
export async function* pagesIn(
  space: MapSpace,
  partitionKey: string,
  prefix: string,
): Stream<readonly Entry[]> {
  for await (const page of scanPages(space, partitionKey, prefix)) {
    yield page.ok ? page : err(storeRefusal(page.error))
  }
}

/** A directory (`''` is the root) and all below it that have ever held a file. */
export async function* directoriesIn(
  tree: Tree,
  repository: string,
  directory: string,
): Stream<string> {
  const left = [directory]
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    yield ok(next)
    const below = await tree.directories(repository, next)
    if (!below.ok) return yield below
    for (const name of below.value.reverse()) left.push(next === '' ? name : `${next}/${name}`)
  }
}

/** The files that are stored with `artifactDirectory`, by version; or those of `only` version. */
export async function* versionsIn(
  store: ArtifactStore,
  repository: string,
  artifactDirectory: string,
  only?: string,
): Stream<VersionFiles> {
  const base = artifactDirectory === '' ? '' : `${artifactDirectory}/`
  const prefix = only === undefined ? base : `${base}${only}/`
  const loose: Entry[] = []
  let current: { version: string; files: Entry[] } | undefined
  for await (const page of pagesIn(
    store.artifacts,
    partitionKeyOf(repository, artifactDirectory),
    prefix,
  )) {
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

/** The first value of a stream; undefined when it has none. */
export async function firstOf<T>(stream: Stream<T>): Promise<Result<T | undefined, Refusal>> {
  for await (const value of stream) return value
  return ok(undefined)
}

/** Enough to share their syncs. Other clients' writes wait behind no more than these. */
const TASKS_AT_ONCE = 32

/** Does `work` for each value, several at a time, until one fails. */
export async function forEachOf<T>(
  stream: Stream<T>,
  work: (value: T) => Promise<Result<unknown, Refusal>>,
): Promise<Result<void, Refusal>> {
  const running = new Set<Promise<void>>()
  let failure: Refusal | undefined
  for await (const value of stream) {
    if (!value.ok) failure ??= value.error
    if (!value.ok || failure !== undefined) break
    const task = work(value.value).then((done) => {
      running.delete(task)
      if (!done.ok) failure ??= done.error
    })
    running.add(task)
    if (running.size >= TASKS_AT_ONCE) await Promise.race(running)
  }
  await Promise.all(running)
  return failure === undefined ? ok(undefined) : err(failure)
}

/** Only the files outside Maven's layout. */
export async function* looseFilesOf(versions: Stream<VersionFiles>): Stream<VersionFiles> {
  for await (const each of versions) if (!each.ok || each.value.version === undefined) yield each
}
