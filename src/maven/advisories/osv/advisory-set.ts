/** All advisories of one export, by their names and by the artifacts that they affect. */
import type { Severity } from '../../../api-types/advisories.ts'
import { compareSeverities, isAtLeast } from '../../../api-types/advisories-text.ts'
import { memoize } from '../../../base/memoize.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import { type Advisory, type AffectedPackage, affects, fixOf, namesOf } from './advisory.ts'

/** `entry` says where the whole record is in the export. */
export type IndexedAdvisory = Advisory & { readonly entry: ZipEntry }

export type Match = { readonly advisory: Advisory; readonly fixedIn: string | undefined }

/** More versions of affected libraries than a large company uses; some megabytes. */
const MATCHES_KEPT = 20_000

const NONE: readonly Match[] = []

export class AdvisorySet {
  readonly #byName = new Map<string, IndexedAdvisory[]>()
  readonly #byPackage = new Map<string, { advisory: Advisory; affected: AffectedPackage }[]>()
  readonly #groups = new Map<string, string[]>()
  readonly #matches = memoize(MATCHES_KEPT, (key) => this.#match(key))

  /** Add all before the first question. */
  add(advisory: IndexedAdvisory): void {
    for (const name of new Set(namesOf(advisory))) append(this.#byName, name, advisory)
    for (const affected of advisory.packages) {
      const [groupId = '', artifactId = ''] = affected.name.split(':')
      if (!this.#byPackage.has(affected.name)) append(this.#groups, artifactId, groupId)
      append(this.#byPackage, affected.name, { advisory, affected })
    }
  }

  /**
   * The advisories with this id or alias, and then those that share a name with these: OSV's
   * aliases are symmetric and transitive. Withdrawn ones are included, but link no others.
   */
  find(name: string): IndexedAdvisory[] {
    const wanted = name.toUpperCase()
    const found = new Set(this.#byName.get(wanted))
    for (const advisory of found) {
      for (const alias of advisory.isWithdrawn ? [] : namesOf(advisory)) {
        for (const other of this.#byName.get(alias) ?? []) found.add(other)
      }
    }
    const rank = ({ id }: Advisory) => Number(id.toUpperCase() !== wanted)
    return [...found].sort((a, b) => rank(a) - rank(b))
  }

  /** `g:a` of each artifact that has an advisory at least this severe. */
  *packages(threshold: Severity): Generator<string> {
    for (const [name, entries] of this.#byPackage) {
      if (entries.some(({ advisory }) => isAtLeast(advisory.severity, threshold))) yield name
    }
  }

  /** The groups in which an artifact of this name has an advisory. */
  groupsOf(artifactId: string): readonly string[] {
    return this.#groups.get(artifactId) ?? []
  }

  /** The advisories that affect a version of the artifact `g:a`, worst first. */
  match(name: string, version: string): readonly Match[] {
    return this.#byPackage.has(name) ? this.#matches(`${name}/${version}`) : NONE
  }

  #match(key: string): readonly Match[] {
    const slash = key.indexOf('/')
    const version = key.slice(slash + 1)
    return (this.#byPackage.get(key.slice(0, slash)) ?? [])
      .filter(({ affected }) => affects(affected, version))
      .map(({ advisory, affected }) => ({ advisory, fixedIn: fixOf(affected, version) }))
      .sort((a, b) => compareAdvisories(a.advisory, b.advisory))
  }
}

/** Worst first, then by id. */
export function compareAdvisories(
  a: Pick<Advisory, 'id' | 'severity'>,
  b: Pick<Advisory, 'id' | 'severity'>,
): number {
  return compareSeverities(a.severity, b.severity) || Number(a.id > b.id) - Number(a.id < b.id)
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}
