import { ok, type Result } from '../../../base/result.ts'
import { type Need, rangeOf } from '../../dependencies/needs.ts'
import { type ResolverParts, searchOrderOf } from '../../dependencies/resolver.ts'
import type { StoredNeeds, StoredVersion } from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import type { Coordinates } from '../../model/coordinates.ts'
import { parseLayout } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import { type Selector, versionName } from '../../model/selector.ts'
import { withCoordinates } from '../../model/version-membership.ts'
import type { Member } from '../../repositories/repository.ts'
import { streamSelection } from '../../write/trash/selection.ts'

/** A reference to a version, a SNAPSHOT build or a range. */
export type Wanted = Pick<Need, 'groupId' | 'artifactId' | 'version' | 'build'>

/** The versions and SNAPSHOT builds that a delete makes unusable. */
export class DeletedVersions {
  readonly #parts: ResolverParts
  readonly #stored: StoredNeeds
  readonly #repository: Member
  readonly #byArtifact = new Map<string, Set<string>>()
  /** Spares computing a directory for each of the thousands of versions that a BOM manages. */
  readonly #artifactIds = new Set<string>()

  constructor(parts: ResolverParts, stored: StoredNeeds, repository: Member) {
    this.#parts = parts
    this.#stored = stored
    this.#repository = repository
  }

  async add(selector: Selector): Promise<Result<void, Refusal>> {
    for await (const found of streamSelection(this.#parts, this.#repository.name, selector)) {
      if (!found.ok) return found
      for (const { sortKey } of found.value.files) {
        const file = withCoordinates(parseLayout(sortKey))
        if (file === undefined || isDispensable(file.coordinates)) continue
        const versions = this.#byArtifact.get(file.artifactDirectory) ?? new Set()
        this.#byArtifact.set(file.artifactDirectory, versions.add(file.fileVersion))
        // A SNAPSHOT outlives the file of one build.
        if (!found.value.isOneFile) versions.add(file.baseVersion)
        this.#artifactIds.add(file.coordinates.artifactId)
      }
    }
    return ok(undefined)
  }

  get byArtifact(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#byArtifact
  }

  has({ repository, artifactDirectory, version }: StoredVersion): boolean {
    const isThere = repository === this.#repository.name
    return isThere && this.#byArtifact.get(artifactDirectory)?.has(version) === true
  }

  mayInclude({ artifactId }: Wanted): boolean {
    return this.#artifactIds.has(artifactId)
  }

  /**
   * Returns the deleted `g:a:v` that something in `origin` gets for `wanted`. Returns undefined if
   * it gets a copy from another repository, or if a range still has a version.
   */
  async findLost(wanted: Wanted, origin?: Member): Promise<Result<string | undefined, Refusal>> {
    const artifactDirectory = artifactDirectoryOf(wanted)
    const deleted = this.#byArtifact.get(artifactDirectory) ?? new Set()
    const range = rangeOf(wanted.version)
    const exact = wanted.build ?? wanted.version
    const lost = range === undefined ? exact : [...deleted].findLast(range)
    if (lost === undefined || !deleted.has(lost)) return ok(undefined)
    if (range !== undefined) {
      const listed = await this.#parts.reader.versions(this.#repository, idsOf(artifactDirectory))
      if (!listed.ok) return listed
      if (listed.value.some((it) => range(it) && !deleted.has(it))) return ok(undefined)
    }
    for (const repository of this.#preferredTo(origin)) {
      const usable = await this.#stored.usable({ repository, artifactDirectory })
      if (!usable.ok) return usable
      if (usable.value.chosenFor(exact).length > 0) return ok(undefined)
    }
    return ok(versionName(artifactDirectory, lost))
  }

  /** Returns the deleted `g:a:v` of the artifacts that match, for a need whose version is unknown. */
  namesIn(matches: (artifactDirectory: string) => boolean): readonly string[] {
    return [...this.#byArtifact]
      .filter(([artifactDirectory]) => matches(artifactDirectory))
      .flatMap(([directory, versions]) => Array.from(versions, (it) => versionName(directory, it)))
  }

  /** Returns the other hosted repositories whose copies come first for something in `origin`. */
  #preferredTo(origin: Member | undefined): readonly string[] {
    const { name } = this.#repository
    const order = searchOrderOf(this.#parts.repositories, origin).flat()
    const position = order.findIndex((member) => member.name === name)
    return order
      .filter((member, at) => at < position || member.name === origin?.name)
      .filter((member) => member.type === 'hosted' && member.name !== name)
      .map((member) => member.name)
  }
}

/** Reports whether builds succeed without the file. */
function isDispensable({ classifier = '', extension }: Coordinates): boolean {
  return (
    /^(?:sources|javadoc)$/.test(classifier) || /\.(?:asc|sigstore(?:\.json)?)$/.test(extension)
  )
}
