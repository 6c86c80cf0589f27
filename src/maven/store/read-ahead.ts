/**
 * Streams that prefetch the next values while the current value is processed. A job that reads a
 * whole repository would otherwise spend most of its time waiting for the disk or another node.
 */
import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ArtifactKey } from './partition-key.ts'
import type { Tree } from './tree.ts'
import type { Stream } from './walk.ts'

/**
 * Number of prefetched reads: half of the file I/O threads, so that downloads find a free thread.
 */
const READS_AHEAD = 8

export type Values<T> = Stream<T> | Iterable<Result<T, Refusal>>

/**
 * Yields the result of `read` for each value, in order. All reads settle before the stream ends.
 */
export async function* mapAhead<T, U>(
  values: Values<T>,
  read: (value: T) => Promise<Result<U, Refusal>>,
): Stream<U> {
  const inFlight: Promise<Result<U, Refusal>>[] = []
  try {
    for await (const value of values) {
      const reading = value.ok ? read(value.value) : Promise.resolve(value)
      // Avoid an unhandled rejection. The error is thrown when this read is awaited.
      reading.catch(() => {})
      inFlight.push(reading)
      if (inFlight.length <= READS_AHEAD) continue
      const oldest = await inFlight.shift()
      if (oldest?.ok === false) return yield oldest
      if (oldest !== undefined) yield oldest
    }
    for (const reading of inFlight) {
      const result = await reading
      if (!result.ok) return yield result
      yield result
    }
  } finally {
    await Promise.allSettled(inFlight)
  }
}

/**
 * Concatenates the streams that `open` returns. Only the first value of each upcoming stream is
 * prefetched.
 */
export async function* flatMapAhead<T, U>(
  values: Values<T>,
  open: (value: T) => Stream<U>,
): Stream<U> {
  const begin = async (value: T) => {
    const iterator = open(value)[Symbol.asyncIterator]()
    return ok({ iterator, first: await iterator.next() })
  }
  for await (const started of mapAhead(values, begin)) {
    if (!started.ok) return yield started
    const { iterator, first } = started.value
    for (let next = first; !next.done; next = await iterator.next()) {
      if (!next.value.ok) return yield next.value
      yield next.value
    }
  }
}

/** A directory with the names of its subdirectories, which saves listing it again. */
export type ListedDirectory = ArtifactKey & { readonly subdirectories: readonly string[] }

/** Yields all directories of a repository, in the order of `walkDirectories`. */
export function walkAllDirectories(tree: Tree, repository: string): Stream<ListedDirectory> {
  const list = async (artifactDirectory: string) => {
    const names = await tree.directories(repository, artifactDirectory)
    return names.ok ? ok({ repository, artifactDirectory, subdirectories: names.value }) : names
  }
  async function* walk(directories: readonly string[]): Stream<ListedDirectory> {
    for await (const listed of mapAhead(directories.map(ok), list)) {
      if (!listed.ok) return yield listed
      yield listed
      const { artifactDirectory, subdirectories } = listed.value
      if (subdirectories.length === 0) continue
      const prefix = artifactDirectory === '' ? '' : `${artifactDirectory}/`
      for await (const each of walk(subdirectories.map((name) => prefix + name))) {
        if (!each.ok) return yield each
        yield each
      }
    }
  }
  return walk([''])
}
