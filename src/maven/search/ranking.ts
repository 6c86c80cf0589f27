/** Which artifacts a query finds in the index, the best first. */
import type { MapSpace } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { StoredCatalogEntry } from './catalog.ts'
import { simpleNameOf } from './class-list.ts'
import { checksumTerm, classTerm, type Posting, postingsOf } from './index-store.ts'
import type { WantedArtifact, WantedClass } from './query.ts'

/** A lower rank is better. */
export type Match = {
  readonly artifactDirectory: string
  readonly rank: number
  /** Orders matches of the same rank: more use is better. */
  readonly use?: number
  /** The version that was asked for, or that has the checksum. */
  readonly version?: string | undefined
  /** Those that match, and the repository that has them. */
  readonly classes?: { readonly repository: string; readonly names: readonly string[] }
}

/**
 * The best match of each of the `count` best artifacts. The start page and one letter match all
 * artifacts, which would take long to keep and to sort.
 */
export class BestMatches {
  readonly #count: number
  #kept = new Map<string, Match>()
  /** At least `count` artifacts are as good as this one. */
  #worst: Match | undefined

  constructor(count: number) {
    this.#count = count
  }

  /** How many artifacts match; exact up to `count`. */
  get size(): number {
    return this.#kept.size
  }

  offer(match: Match): void {
    if (this.#worst !== undefined && compareMatches(match, this.#worst) > 0) return
    const known = this.#kept.get(match.artifactDirectory)
    if (known !== undefined && compareMatches(known, match) <= 0) return
    this.#kept.set(match.artifactDirectory, match)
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
    (b.use ?? 0) - (a.use ?? 0) ||
    compareText(a.artifactDirectory, b.artifactDirectory)
  )
}

/** The last word is most likely the artifact's name. Undefined when a word is missing. */
export function rankByWords(
  line: StoredCatalogEntry,
  words: readonly string[],
): number | undefined {
  const { groupText, artifactText, proseText } = line
  const isInIds = (word: string) =>
    (word.includes('*') &&
      (matchesGlob(artifactText, word) ||
        matchesGlob(groupText, word) ||
        matchesGlob(`${groupText}.`, word))) ||
    artifactText.includes(word) ||
    groupText.includes(word) ||
    (word.includes('.') && `${groupText}.${artifactText}`.includes(word))
  if (!words.every(isInIds)) {
    return words.every((word) => proseText.includes(word) || isInIds(word)) ? 4 : undefined
  }
  const last = words.at(-1) ?? ''
  if (artifactText === last || artifactText === words.join('-')) return 0
  if (artifactText.startsWith(last)) return 1
  return artifactText.includes(last) ? 2 : 3
}

/** The ids are in lower case. With a version the artifactId is whole, but for Scala's suffix. */
export function rankByIds(line: StoredCatalogEntry, wanted: WantedArtifact): number | undefined {
  const { groupId, artifactId, version } = wanted
  const { groupText, artifactText } = line
  if (!matchesId(groupText, groupId) || !matchesId(artifactText, artifactId)) return undefined
  const ofGroup = groupText === groupId ? 0 : 3
  if (artifactText === artifactId || artifactId.includes('*')) return ofGroup
  if (version !== undefined) {
    return artifactText.startsWith(`${artifactId}_`) ? ofGroup + 1 : undefined
  }
  return ofGroup + (artifactText.startsWith(artifactId) ? 1 : 2)
}

function matchesId(id: string, wanted: string): boolean {
  return wanted.includes('*') ? matchesGlob(id, wanted) : id.includes(wanted)
}

/** Matches the whole text against a pattern with at least one `*`, without backtracking. */
function matchesGlob(text: string, pattern: string): boolean {
  const [first = '', ...middle] = pattern.split('*')
  const last = middle.pop() ?? ''
  if (!text.startsWith(first)) return false
  let end = first.length
  for (const part of middle) {
    const start = text.indexOf(part, end)
    if (start < 0) return false
    end = start + part.length
  }
  return text.slice(end).endsWith(last)
}

/** Ranks that place classes among the matches of words. */
const CLASS_RANKS = {
  class: { whole: 0.5, beginning: 1.5 },
  words: { whole: 3.5, beginning: 5 },
}

/** A lookup ends after so many postings, which take some 20 ms. Whole names come first. */
const POSTINGS_MAX = 2_000

/** The artifacts with a class whose name begins as wanted. */
export async function matchClasses(
  space: MapSpace,
  scope: Scope,
  { name, inPackage }: WantedClass,
  { kind, limit }: { readonly kind: keyof typeof CLASS_RANKS; readonly limit: number },
): Promise<Result<Match[], Refusal>> {
  const found = new Map<string, Match & { classes: { repository: string; names: string[] } }>()
  let count = 0
  for await (const posting of postingsOf(space, classTerm(name))) {
    if (!posting.ok) return posting
    if (++count > POSTINGS_MAX || found.size > limit) break
    const { artifactDirectory, repository, detail: className } = posting.value
    const simpleName = simpleNameOf(className)
    const packageName = className.slice(0, -simpleName.length).toLowerCase()
    if (!packageName.includes(inPackage) || !scope.sees(posting.value)) continue
    const rank = CLASS_RANKS[kind][simpleName.toLowerCase() === name ? 'whole' : 'beginning']
    const known = found.get(artifactDirectory) ?? {
      artifactDirectory,
      rank,
      classes: { repository, names: [] },
    }
    if (known.classes.repository !== repository) continue
    if (rank < known.rank) known.classes.names.unshift(className)
    else known.classes.names.push(className)
    found.set(artifactDirectory, { ...known, rank: Math.min(rank, known.rank) })
  }
  return ok([...found.values()])
}

/** The versions that may have a file with this SHA-1 or SHA-256; `detail` is the version. */
export async function withChecksum(
  space: MapSpace,
  scope: Scope,
  hex: string,
): Promise<Result<Posting[], Refusal>> {
  const found: Posting[] = []
  for await (const posting of postingsOf(space, `${checksumTerm(hex)}:`)) {
    if (!posting.ok) return posting
    if (scope.sees(posting.value)) found.push(posting.value)
    // The same empty jar is deployed with thousands of versions.
    if (found.length === POSTINGS_MAX) break
  }
  return ok(found)
}
