/**
 * Finds files by path, as in a Nexus raw repository. There, each file is a component whose name is
 * its path and whose group is its directory.
 */
import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { matchesWildcard } from '../model/wildcard.ts'
import { Scope } from '../policy/access/scope.ts'
import { filesStoredUnder, type RepositoryFile, readVisibleFile } from '../read/repository-files.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { NexusQuery } from './nexus-query.ts'
import { hasChecksum, type SearchParts } from './search.ts'

/** A page of results. `next` is the `after` value for the next page. */
export type FilePage = {
  readonly files: readonly RepositoryFile[]
  readonly next: string | undefined
}

/** The range of a page. It starts after the sort key `after`, which is empty for the first page. */
export type FileRange = { readonly after: string; readonly limit: number }

/**
 * Maximum number of directories read for one page, about a second's work. The page ends at this
 * limit even if it is empty.
 */
const DIRECTORIES_PER_PAGE_MAX = 5_000

/** The separator within a sort key. It sorts before every character of a path. */
const SEPARATOR = '\t'

const TOO_MANY_TO_SORT = refusal(
  'invalid',
  `sort supports at most ${DIRECTORIES_PER_PAGE_MAX} directories of raw files. Begin the name or group parameter with a directory, or add format=maven2.`,
)

export async function findFiles(
  parts: SearchParts,
  { principal, members }: Scope,
  query: NexusQuery,
  range: FileRange,
): Promise<Result<FilePage, Refusal>> {
  // Skip Maven repositories (those with a version policy), unless the query explicitly searches for
  // files. Their cleanup scripts expect every result to have a version.
  const searched = members.filter(({ versions }) => versions === 'any' || query.rawFiles === 'all')
  if (query.rawFiles === 'none' || searched.length === 0) return ok({ files: [], next: undefined })
  const scope = new Scope(principal, searched)
  const page = new PageBuilder(query, range)
  const path = withoutLeadingSlash(query.artifactId)
  const stopped = path.includes('*')
    ? await searchDirectories(parts, scope, query, page)
    : await searchPath(parts, scope, path, page)
  return stopped.ok ? ok(page.finish(stopped.value)) : stopped
}

/** Looks up an exact path. It bypasses the index, so a script finds its upload immediately. */
async function searchPath(
  parts: SearchParts,
  scope: Scope,
  path: string,
  page: PageBuilder,
): Promise<Result<undefined, Refusal>> {
  if (!checkPath(path).ok) return ok(undefined)
  const layout = parseLayout(path)
  for (const { name: repository } of scope.members) {
    const found = await readVisibleFile(parts, scope, repository, layout)
    if (!found.ok) return found
    if (found.value !== undefined) page.offer(found.value)
  }
  return ok(undefined)
}

/**
 * Offers the files of the matching directories to `page`, until no further file can be on it.
 * Returns the sort key at which the search stopped, if it reached the directory limit.
 */
async function searchDirectories(
  parts: SearchParts,
  scope: Scope,
  query: NexusQuery,
  page: PageBuilder,
): Promise<Result<string | undefined, Refusal>> {
  const all = await listDirectories(parts, scope, query)
  if (!all.ok) return all
  const isSorted = query.sort !== undefined
  if (isSorted && all.value.length > DIRECTORIES_PER_PAGE_MAX) return err(TOO_MANY_TO_SORT)
  // In the default order, skip the directories that earlier pages have finished.
  const isUnfinished = (key: string) => key > page.after || page.after.startsWith(key)
  const remaining = all.value.filter(([key]) => isSorted || isUnfinished(key))
  for (const [count, [key, directory]] of remaining.entries()) {
    if (count === DIRECTORIES_PER_PAGE_MAX) return ok(key)
    for await (const found of filesStoredUnder(parts, scope, directory)) {
      if (!found.ok) return found
      page.offer(found.value)
    }
    if (!isSorted && page.isFull) break
  }
  return ok(undefined)
}

/** Lists the directories that may contain matching files, in sort key order. */
async function listDirectories(
  { catalog, refresh }: SearchParts,
  scope: Scope,
  query: NexusQuery,
): Promise<Result<readonly (readonly [string, ArtifactKey])[], Refusal>> {
  await refresh()
  const isSearched = (line: ArtifactKey & { readonly versions: number }) => {
    if (line.versions === 0) return scope.seesLooseFiles(line)
    return query.rawFiles === 'all' && scope.sees(line)
  }
  const lines = await catalog.select(
    (line) =>
      isSearched(line) &&
      canContain(line.artifactDirectory, query.artifactId) &&
      canContain(line.artifactDirectory, query.groupId),
  )
  if (!lines.ok) return lines
  const byKey = new Map(lines.value.map((line) => [directoryKeyOf(line), line]))
  return ok([...byKey].sort(([a], [b]) => compareText(a, b)))
}

/** Reports whether a directory may hold matches, judging by the pattern up to its first `*`. */
function canContain(directory: string, pattern: string): boolean {
  const [start = ''] = withoutLeadingSlash(pattern).split('*')
  return directory.startsWith(start) || start.startsWith(directory)
}

function directoryKeyOf({ artifactDirectory, repository }: ArtifactKey): string {
  return [artifactDirectory, repository, ''].join(SEPARATOR)
}

/** Strips a leading slash. Nexus adds one to raw file names since 3.71; scripts use both forms. */
function withoutLeadingSlash(pattern: string): string {
  return pattern.replace(/^\//, '')
}

/**
 * Collects the first matching files of a page, regardless of the order in which they are offered.
 */
class PageBuilder {
  readonly after: string
  readonly #query: NexusQuery
  readonly #limit: number
  /**
   * The first matches in sort order. One match beyond the limit shows that there is a next page.
   */
  readonly #matches: { readonly key: string; readonly file: RepositoryFile }[] = []

  constructor(query: NexusQuery, { after, limit }: FileRange) {
    this.#query = query
    this.after = after
    this.#limit = limit
  }

  get isFull(): boolean {
    return this.#matches.length > this.#limit
  }

  offer(file: RepositoryFile): void {
    if (!isMatching(file, this.#query)) return
    const key = sortKeyOf(file, this.#query)
    const isOnEarlierPage = this.after !== '' && !this.#precedes(this.after, key)
    if (isOnEarlierPage) return
    const predecessor = this.#matches.findLastIndex((other) => this.#precedes(other.key, key))
    this.#matches.splice(predecessor + 1, 0, { key, file })
    this.#matches.splice(this.#limit + 1)
  }

  /** Reports whether the sort key `a` comes before `b` in the query's direction. */
  #precedes(a: string, b: string): boolean {
    return this.#query.isDescending ? a > b : a < b
  }

  finish(stoppedAt: string | undefined): FilePage {
    const shown = this.#matches.slice(0, this.#limit)
    const lastKey = shown.at(-1)?.key ?? this.after
    const next = this.isFull ? lastKey : stoppedAt
    return { files: shown.map(({ file }) => file), next }
  }
}

/** Returns a file's sort key. Raw files have no version, so `sort=version` sorts them by name. */
function sortKeyOf({ repository, layout }: RepositoryFile, { sort }: NexusQuery): string {
  const { path, artifactDirectory } = layout
  if (sort === undefined) return directoryKeyOf({ artifactDirectory, repository }) + path
  const first = { group: parentOf(path), repository, name: path, version: path }[sort]
  return [first, path, repository].join(SEPARATOR)
}

function isMatching(file: RepositoryFile, query: NexusQuery): boolean {
  const { kind, path } = file.layout
  const countsAsRaw = kind === 'other' || (kind === 'artifact' && query.rawFiles === 'all')
  return (
    countsAsRaw &&
    matchesPath(query.artifactId, path) &&
    matchesPath(query.groupId, parentOf(path)) &&
    query.words.every((word) => `/${path}`.toLowerCase().includes(word)) &&
    query.checksums.every((hex) => hasChecksum(file, hex))
  )
}

function matchesPath(pattern: string, path: string): boolean {
  return matchesWildcard(pattern, path) || matchesWildcard(pattern, `/${path}`)
}
