/** Matches a query against the index, and ranks the artifacts that it finds. */
import type { MapSpace } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { compareText, simpleNameOf } from '../../base/text.ts'
import type { Refusal } from '../model/refusal.ts'
import { matchesWildcard } from '../model/wildcard.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { Stream } from '../store/walk.ts'
import type { StoredCatalogEntry } from './catalog.ts'
import { checksumTerm, classTerm, type Posting, scanPostings } from './index-store.ts'
import type { WantedArtifact, WantedClass } from './query.ts'

/** An artifact that matches a query. A lower `rank` is better. */
export type Match = {
  readonly artifactDirectory: string
  readonly rank: number
  /** The popularity score, which orders matches of the same rank. Higher is better. */
  readonly popularity?: number
  /** The version that the query names, or that has the checksum. */
  readonly version?: string | undefined
  /** The matching classes, and the repository that has them. */
  readonly classes?: { readonly repository: string; readonly names: readonly string[] }
}

/**
 * Keeps the `count` best artifacts, each with its best match. An empty or one-letter query matches
 * most artifacts, which would be slow to collect and sort.
 */
export class BestMatches {
  readonly #count: number
  #kept = new Map<string, Match>()
  /** The cutoff for new matches. At least `count` artifacts are as good as this match. */
  #worst: Match | undefined

  constructor(count: number) {
    this.#count = count
  }

  /** The number of matching artifacts. It is exact only up to `count`. */
  get size(): number {
    return this.#kept.size
  }

  offer(match: Match): void {
    if (this.#worst !== undefined && compareMatches(match, this.#worst) > 0) return
    const existing = this.#kept.get(match.artifactDirectory)
    if (existing !== undefined && compareMatches(existing, match) <= 0) return
    this.#kept.set(match.artifactDirectory, match)
    // Trim only at twice the count, so that most offers need no sort.
    if (this.#kept.size < 2 * this.#count) return
    const best = this.sorted()
    this.#kept = new Map(best.map((each) => [each.artifactDirectory, each]))
    this.#worst = best.at(-1)
  }

  sorted(): Match[] {
    return [...this.#kept.values()].sort(compareMatches).slice(0, this.#count)
  }
}

function compareMatches(a: Match, b: Match): number {
  return (
    a.rank - b.rank ||
    (b.popularity ?? 0) - (a.popularity ?? 0) ||
    compareText(a.artifactDirectory, b.artifactDirectory)
  )
}

/**
 * Ranks a catalog line for a word search, or returns undefined if a word does not match. The last
 * word is most likely the artifactId, so the ranks are:
 * - 0: the artifactId equals the last word, or all words joined with hyphens.
 * - 1 and 2: the artifactId starts with, or contains, the last word.
 * - 3: all words are in the ids.
 * - 4: some words are only in the name or description.
 */
export function rankByWords(
  line: StoredCatalogEntry,
  words: readonly string[],
): number | undefined {
  const { groupText, artifactText, proseText } = line
  const isInIds = (word: string) => {
    if (word.includes('*') && idsMatchWildcard(line, word)) return true
    if (artifactText.includes(word) || groupText.includes(word)) return true
    return word.includes('.') && `${groupText}.${artifactText}`.includes(word)
  }
  if (!words.every(isInIds)) {
    return words.every((word) => proseText.includes(word) || isInIds(word)) ? 4 : undefined
  }
  const last = words.at(-1) ?? ''
  if (artifactText === last || artifactText === words.join('-')) return 0
  if (artifactText.startsWith(last)) return 1
  return artifactText.includes(last) ? 2 : 3
}

function idsMatchWildcard(
  { groupText, artifactText }: StoredCatalogEntry,
  pattern: string,
): boolean {
  return (
    matchesWildcard(pattern, artifactText) ||
    matchesWildcard(pattern, groupText) ||
    matchesWildcard(pattern, `${groupText}.`)
  )
}

/**
 * Ranks a catalog line for coordinates with lowercase ids, or returns undefined if it does not
 * match. If a version is given, the artifactId must match fully, apart from a Scala suffix. An
 * artifactId that matches a wildcard pattern counts as equal. The ranks are:
 * - 0 to 2: the groupId is exact, and the artifactId equals, starts with, or contains the wanted
 *   id.
 * - 3 to 5: the same, with a groupId that is not exact.
 */
export function rankByIds(line: StoredCatalogEntry, wanted: WantedArtifact): number | undefined {
  const { groupId, artifactId, version } = wanted
  const { groupText, artifactText } = line
  if (!matchesId(groupText, groupId) || !matchesId(artifactText, artifactId)) return undefined
  const groupRank = groupText === groupId ? 0 : 3
  if (artifactText === artifactId || artifactId.includes('*')) return groupRank
  if (version !== undefined) {
    return artifactText.startsWith(`${artifactId}_`) ? groupRank + 1 : undefined
  }
  return groupRank + (artifactText.startsWith(artifactId) ? 1 : 2)
}

function matchesId(id: string, wanted: string): boolean {
  return wanted.includes('*') ? matchesWildcard(wanted, id) : id.includes(wanted)
}

/** The ranks of class matches by query kind, on the scale of `rankByWords`. */
const CLASS_RANKS = {
  class: { exact: 0.5, prefix: 1.5 },
  words: { exact: 3.5, prefix: 5 },
}

/** Maximum number of postings per lookup, about 20 ms of work. */
const POSTINGS_MAX = 2_000

/**
 * Finds artifacts that contain a class whose simple name starts with `name`. Reads the postings in
 * key order, and stops when it has more than `limit` artifacts.
 */
export async function matchClasses(
  space: MapSpace,
  scope: Scope,
  { name, inPackage }: WantedClass,
  { kind, limit }: { readonly kind: keyof typeof CLASS_RANKS; readonly limit: number },
): Promise<Result<Match[], Refusal>> {
  const found = new Map<string, Match & { classes: { repository: string; names: string[] } }>()
  let count = 0
  for await (const posting of scanClasses(space, name)) {
    if (!posting.ok) return posting
    count += 1
    if (count > POSTINGS_MAX || found.size > limit) break
    const { artifactDirectory, repository, detail: className } = posting.value
    const simpleName = simpleNameOf(className)
    const packageName = className.slice(0, -simpleName.length).toLowerCase()
    if (!packageName.includes(inPackage) || !scope.sees(posting.value)) continue
    const isExact = simpleName.toLowerCase() === name
    const rank = isExact ? CLASS_RANKS[kind].exact : CLASS_RANKS[kind].prefix
    const existing = found.get(artifactDirectory) ?? {
      artifactDirectory,
      rank,
      classes: { repository, names: [] },
    }
    if (existing.classes.repository !== repository) continue
    if (rank < existing.rank) existing.classes.names.unshift(className)
    else existing.classes.names.push(className)
    found.set(artifactDirectory, { ...existing, rank: Math.min(rank, existing.rank) })
  }
  return ok([...found.values()])
}

/**
 * Yields the postings of classes whose simple name starts with `name`, exact names first. In key
 * order, `Log4j` precedes `Log`, because digits sort before the colon that ends a term.
 */
async function* scanClasses(space: MapSpace, name: string): Stream<Posting> {
  let startsWithExact: boolean | undefined
  for await (const posting of scanPostings(space, classTerm(name))) {
    if (!posting.ok) return yield posting
    const isExact = simpleNameOf(posting.value.detail).toLowerCase() === name
    if (startsWithExact === undefined && !isExact) yield* scanPostings(space, `${classTerm(name)}:`)
    startsWithExact ??= isExact
    if (startsWithExact || !isExact) yield posting
  }
}

/**
 * Returns the postings of versions that may have a file with this SHA-1 or SHA-256. Their `detail`
 * is the version.
 */
export async function findByChecksum(
  space: MapSpace,
  scope: Scope,
  hex: string,
): Promise<Result<Posting[], Refusal>> {
  const found: Posting[] = []
  for await (const posting of scanPostings(space, `${checksumTerm(hex)}:`)) {
    if (!posting.ok) return posting
    if (scope.sees(posting.value)) found.push(posting.value)
    // The same empty jar may be deployed with thousands of versions.
    if (found.length === POSTINGS_MAX) break
  }
  return ok(found)
}
