import { isPreRelease, isSnapshot } from '../../model/version.ts'
import { NewestVersions } from '../../repositories/cleanup-rules.ts'

type Lists = { readonly usable: NewestVersions; readonly all: NewestVersions }

/**
 * Tracks the newest versions of an artifact, separately for releases and SNAPSHOTs. If any version
 * of a kind is usable, only usable versions count towards a rank, so that a broken deploy or a
 * blocked version cannot displace a working version.
 */
export class Ranking {
  readonly #releases: Lists
  readonly #snapshots: Lists
  readonly #finalReleases = createLists(1)

  constructor(count: number) {
    this.#releases = createLists(count)
    this.#snapshots = createLists(count)
  }

  add(version: string, isUsable: boolean): void {
    const lists = [this.#listsFor(version)]
    if (isFinal(version)) lists.push(this.#finalReleases)
    for (const { usable, all } of lists) {
      all.add(version)
      if (isUsable) usable.add(version)
    }
  }

  /** Reports whether any version of the same kind (release or SNAPSHOT) is usable. */
  hasUsable(version: string): boolean {
    return !this.#listsFor(version).usable.isEmpty
  }

  /**
   * Reports whether the version is at least as new as the newest ranked version of its kind. A
   * final release, which is not a pre-release, is also compared with the final releases alone.
   */
  isNewest(version: string): boolean {
    if (this.isInTop(1, version)) return true
    return isFinal(version) && effectiveList(this.#finalReleases).isInTop(1, version)
  }

  /** Reports whether fewer than `count` ranked versions of the same kind are newer. */
  isInTop(count: number, version: string): boolean {
    return effectiveList(this.#listsFor(version)).isInTop(count, version)
  }

  #listsFor(version: string): Lists {
    return isSnapshot(version) ? this.#snapshots : this.#releases
  }
}

function createLists(count: number): Lists {
  return { usable: new NewestVersions(count), all: new NewestVersions(count) }
}

function effectiveList({ usable, all }: Lists): NewestVersions {
  return usable.isEmpty ? all : usable
}

function isFinal(version: string): boolean {
  return !isSnapshot(version) && !isPreRelease(version)
}
