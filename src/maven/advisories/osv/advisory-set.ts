/** The advisories of one OSV export, indexed by ID, by alias and by affected artifact. */
import type { Severity } from '../../../api-types/advisories.ts'
import { compareSeverities, isAtLeast } from '../../../api-types/advisories-text.ts'
import { memoize } from '../../../base/memoize.ts'
import { compareText } from '../../../base/text.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import { type Advisory, type AffectedPackage, affects, fixOf, namesOf } from './advisory.ts'

/** An advisory with the location (`entry`) of its full record in the export. */
export type IndexedAdvisory = Advisory & { readonly entry: ZipEntry }

export type Match = { readonly advisory: Advisory; readonly fixedIn: string | undefined }

/**
 * Size of the match cache. It takes a few megabytes, and holds more versions of affected libraries
 * than a large company uses.
 */
const CACHED_MATCHES_MAX = 20_000

const NO_MATCHES: readonly Match[] = []

export class AdvisorySet {
  readonly #byName = new Map<string, IndexedAdvisory[]>()
  readonly #byPackage = new Map<string, { advisory: Advisory; affected: AffectedPackage }[]>()
  readonly #groupsByArtifactId = new Map<string, string[]>()
  readonly #matches = memoize(CACHED_MATCHES_MAX, (key) => this.#match(key))

  /** Adds an advisory. Add all advisories before the first query, because matches are cached. */
  add(advisory: IndexedAdvisory): void {
    for (const name of new Set(namesOf(advisory))) append(this.#byName, name, advisory)
    for (const affected of advisory.packages) {
      const [groupId = '', artifactId = ''] = affected.name.split(':')
      if (!this.#byPackage.has(affected.name)) append(this.#groupsByArtifactId, artifactId, groupId)
      append(this.#byPackage, affected.name, { advisory, affected })
    }
  }

  /**
   * Returns the advisories with this ID or alias, and all that are linked to them by aliases, which
   * OSV defines as symmetric and transitive. Withdrawn advisories are included, but their aliases
   * are not followed. An exact ID match comes first.
   */
  find(name: string): IndexedAdvisory[] {
    const wanted = name.toUpperCase()
    const found = new Set(this.#byName.get(wanted))
    // The loop also visits the advisories that it adds to the set.
    for (const advisory of found) {
      if (advisory.isWithdrawn) continue
      for (const alias of namesOf(advisory)) {
        for (const other of this.#byName.get(alias) ?? []) found.add(other)
      }
    }
    const rank = ({ id }: Advisory) => (id.toUpperCase() === wanted ? 0 : 1)
    return [...found].sort((a, b) => rank(a) - rank(b))
  }

  /** Yields the `g:a` of each artifact that has an advisory of at least this severity. */
  *packages(threshold: Severity): Generator<string> {
    for (const [name, entries] of this.#byPackage) {
      if (entries.some(({ advisory }) => isAtLeast(advisory.severity, threshold))) yield name
    }
  }

  /** Returns the groupIds in which an artifact with this artifactId has an advisory. */
  groupsOf(artifactId: string): readonly string[] {
    return this.#groupsByArtifactId.get(artifactId) ?? []
  }

  /** Returns the advisories that affect a version of the artifact `g:a`, worst first. */
  match(name: string, version: string): readonly Match[] {
    return this.#byPackage.has(name) ? this.#matches(`${name}/${version}`) : NO_MATCHES
  }

  /** Computes the matches for the cache key `g:a/version`. */
  #match(key: string): readonly Match[] {
    const slash = key.indexOf('/')
    const name = key.slice(0, slash)
    const version = key.slice(slash + 1)
    return (this.#byPackage.get(name) ?? [])
      .filter(({ affected }) => affects(affected, version))
      .map(({ advisory, affected }) => ({ advisory, fixedIn: fixOf(affected, version) }))
      .sort((a, b) => compareAdvisories(a.advisory, b.advisory))
  }
}

/** Orders advisories by severity, worst first, and then by ID. */
export function compareAdvisories(
  a: Pick<Advisory, 'id' | 'severity'>,
  b: Pick<Advisory, 'id' | 'severity'>,
): number {
  return compareSeverities(a.severity, b.severity) || compareText(a.id, b.id)
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}
