import { buildsNamedBy, type Need } from '../../dependencies/needs.ts'
import { reasonOf, type StoredVersion } from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import { versionName } from '../../model/selector.ts'
import { baseVersionOf, isSnapshot } from '../../model/version.ts'
import type { Selection } from './kept-versions.ts'
import { UnreadablePoms } from './unreadable-poms.ts'

/** Limit on the entries that are only of use to a later run, about 30 MB. */
const ENTRIES_MAX = 100_000

type Child = { readonly parentVersion: string; readonly child: Selection }

/**
 * The SNAPSHOT builds that kept versions name. A later run can continue from it, and then reads
 * only the versions that have changed, and their children.
 */
export class NeededBuilds {
  /** All builds of the artifacts that these may need are kept too. */
  readonly unreadable = new UnreadablePoms()
  /** The reason to keep each build, by its SNAPSHOT's `g:a:v` and its timestamped version. */
  readonly #reasons = new Map<string, Map<string, string>>()
  /** The children of the parents that may still change, by the parent's directory. */
  readonly #children = new Map<string, Map<string, Child>>()
  #entries = 0

  /** Whether a later run can continue from this one. */
  get isReusable(): boolean {
    return this.#entries < ENTRIES_MAX
  }

  /** Records the builds that a need names. `mayBeSurplus` is true if this run asks for them. */
  add(need: Need, dependent: StoredVersion, mayBeSurplus: (name: string) => boolean): void {
    for (const build of buildsNamedBy(need)) {
      const name = versionName(artifactDirectoryOf(need), baseVersionOf(build))
      const reasons = this.#reasons.get(name) ?? new Map<string, string>()
      if (reasons.has(build) || !(this.isReusable || mayBeSurplus(name))) continue
      const reason = `${reasonOf(need, dependent)} in ${dependent.repository}`
      this.#reasons.set(name, reasons.set(build, reason))
      this.#entries += 1
    }
  }

  /** Returns the reason to keep each needed build of a version, by its timestamped version. */
  of(artifactDirectory: string, version: string): ReadonlyMap<string, string> | undefined {
    return this.#reasons.get(versionName(artifactDirectory, version))
  }

  /** Records a parent that can change what its child needs: a SNAPSHOT, or one with a fault. */
  addParent(parent: Need, dependent: StoredVersion, hasFault: boolean): void {
    if (!this.isReusable || !(hasFault || isSnapshot(parent.version))) return
    const { repository, artifactDirectory } = dependent
    // Thousands of releases may lack one upstream parent, so they share their artifact's entry.
    const version = isSnapshot(parent.version) ? dependent.version : undefined
    const children = this.#children.get(artifactDirectoryOf(parent)) ?? new Map<string, Child>()
    const key = [parent.version, repository, artifactDirectory, version].join()
    if (children.has(key)) return
    const child = { repository, artifactDirectory, version }
    children.set(key, { parentVersion: parent.version, child })
    this.#children.set(artifactDirectoryOf(parent), children)
    this.#entries += 1
  }

  /** Returns the changed versions with their descendants. */
  withChildren(changed: readonly Selection[]): readonly Selection[] {
    const keyOf = (it: Selection) => [it.repository, it.artifactDirectory, it.version].join()
    const all = new Map(changed.map((each) => [keyOf(each), each]))
    // The loop also visits the entries that it adds.
    for (const { artifactDirectory, version } of all.values()) {
      for (const each of this.#children.get(artifactDirectory)?.values() ?? []) {
        const isAffected = version === undefined || version === each.parentVersion
        if (isAffected) all.set(keyOf(each.child), each.child)
      }
    }
    return [...all.values()]
  }
}
