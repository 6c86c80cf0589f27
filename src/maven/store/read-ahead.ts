/**
 * Streams whose next reads begin while a value is being processed. A job that reads a whole
 * repository would otherwise spend most of its time waiting for the disk or another node.
 */
import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ArtifactKey } from './partition-key.ts'
import type { Tree } from './tree.ts'
import type { Stream } from './walk.ts'

/** Half of the threads for files, so that downloads find a free one. */
const READS_AHEAD = 8

type Values<T> = Stream<T> | Iterable<Result<T, Refusal>>

/** The result of `read` for each value, in their order. No read outlives the stream. */
export async function* mapAhead<T, U>(
  values: Values<T>,
  read: (value: T) => Promise<Result<U, Refusal>>,
): Stream<U> {
  const begun: Promise<Result<U, Refusal>>[] = []
  try {
    for await (const value of values) {
      const reading = value.ok ? read(value.value) : Promise.resolve(value)
      // A rejection is passed on when its turn comes.
      reading.catch(() => {})
      begun.push(reading)
      const oldest = begun.length > READS_AHEAD ? await begun.shift() : undefined
      if (oldest?.ok === false) return yield oldest
      if (oldest !== undefined) yield oldest
    }
    for (const reading of begun) {
      const result = await reading
      if (!result.ok) return yield result
      yield result
    }
  } finally {
    await Promise.allSettled(begun)
  }
}

/** The stream of each value in turn. Only the first value of the next streams is read ahead. */
export async function* flatMapAhead<T, U>(
  values: Values<T>,
  open: (value: T) => Stream<U>,
): Stream<U> {
  const begin = async (value: T) => {
    const iterator = open(value)[Symbol.asyncIterator]()
    return ok({ iterator, first: await iterator.next() })
  }
  for await (const begun of mapAhead(values, begin)) {
    if (!begun.ok) return yield begun
    const { iterator, first } = begun.value
    for (let next = first; !next.done; next = await iterator.next()) {
      if (!next.value.ok) return yield next.value
      yield next.value
    }
  }
}

/** A directory with the names of its subdirectories, which saves listing it again. */
export type ListedDirectory = ArtifactKey & { readonly subdirectories: readonly string[] }

/** Yields all directories of a repository, in the order of `directoriesIn`. */
export function allDirectoriesIn(tree: Tree, repository: string): Stream<ListedDirectory> {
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
