import { isFinalRelease, isSnapshot } from '../../model/version.ts'
import { kindOf, NewestVersions } from '../../repositories/cleanup-rules.ts'

type Lists = { readonly usable: NewestVersions; readonly all: NewestVersions }

/**
 * Tracks the newest versions of an artifact, separately for each kind. If any version of a kind is
 * usable, only usable versions count towards a rank, so that a broken deploy or a blocked version
 * cannot displace a working version.
 */
export class Ranking {
  readonly #byKind: Readonly<Record<ReturnType<typeof kindOf>, Lists>>
  /** Final releases and pre-releases together. */
  readonly #releases = createLists(1)

  constructor(count: number) {
    this.#byKind = {
      SNAPSHOT: createLists(count),
      'final release': createLists(count),
      'pre-release': createLists(count),
    }
  }

  add(version: string, isUsable: boolean): void {
    const lists = [this.#byKind[kindOf(version)]]
    if (!isSnapshot(version)) lists.push(this.#releases)
    for (const { usable, all } of lists) {
      all.add(version)
      if (isUsable) usable.add(version)
    }
  }

  /** Reports whether any release is usable, or for a SNAPSHOT, any SNAPSHOT. */
  hasUsable(version: string): boolean {
    return !this.#peersOf(version).usable.isEmpty
  }

  /**
   * Reports whether the version is at least as new as the newest ranked version of its kind. A
   * pre-release is also displaced by a newer final release.
   */
  isNewest(version: string): boolean {
    if (effectiveList(this.#peersOf(version)).isInTop(1, version)) return true
    return isFinalRelease(version) && this.isInTop(1, version)
  }

  /** Reports whether fewer than `count` ranked versions of the same kind are newer. */
  isInTop(count: number, version: string): boolean {
    return effectiveList(this.#byKind[kindOf(version)]).isInTop(count, version)
  }

  #peersOf(version: string): Lists {
    return isSnapshot(version) ? this.#byKind.SNAPSHOT : this.#releases
  }
}

function createLists(count: number): Lists {
  return { usable: new NewestVersions(count), all: new NewestVersions(count) }
}

function effectiveList({ usable, all }: Lists): NewestVersions {
  return usable.isEmpty ? all : usable
}
