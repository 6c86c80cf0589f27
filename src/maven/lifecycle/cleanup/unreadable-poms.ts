import { ok, type Result } from '../../../base/result.ts'
import type { Needed, StoredVersion, Unreadable } from '../../dependencies/stored-needs.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { buildsOf } from '../../model/metadata/snapshot-builds.ts'
import { organisationAt } from '../../model/organisation.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { decodeXml } from '../../model/xml.ts'
import { decodeFileFacts } from '../../store/fact-entry.ts'
import { type ArtifactKey, partitionKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Stream } from '../../store/walk.ts'
import { streamWholeVersions, type VersionSources } from '../../store/whole-versions.ts'
import type { Dependent } from './indirect-poms.ts'
import { LISTED_MAX } from './surplus-builds.ts'

/** Size limit of a file that is searched for words, which takes a few tenths of a second. */
const SEARCHED_BYTES_MAX = 16 * 1_024 * 1_024

/** Limit on remembered words, about 20 MB. */
const WORDS_MAX = 200_000

/** The artifacts that versions may need, although their POMs do not tell. */
export class UnreadablePoms {
  /** The first `LISTED_MAX` versions that could not be read, with the reason, by `g:a:v`. */
  readonly #listed = new Map<string, string>()
  readonly #reasonByWord = new Map<string, string>()
  readonly #reasonByOrganisation = new Map<string, string>()
  /** The artifacts with SNAPSHOT versions, whose old builds have not been read. */
  readonly #withUnreadBuilds = new Map<string, ArtifactKey>()

  get listed(): readonly Needed[] {
    return Array.from(this.#listed, ([artifact, reason]) => ({ artifact, reason }))
  }

  /**
   * Keeps the artifacts whose artifactId occurs in the files. If a file cannot even be searched, it
   * keeps those of the version's organisation.
   */
  async add(
    store: ArtifactStore,
    { repository, artifactDirectory, version }: StoredVersion,
    { files, detail }: Unreadable,
  ): Promise<Result<void, Refusal>> {
    const name = versionName(artifactDirectory, version)
    if (this.#listed.size < LISTED_MAX) this.#listed.set(name, `in ${repository}, ${detail}`)
    const reason = `may be needed by the unreadable ${name} in ${repository}`
    for (const file of files) {
      const bytes = await readDescriptor(store, file, SEARCHED_BYTES_MAX)
      if (!bytes.ok) return bytes
      const source = bytes.value ? decodeXml(bytes.value) : ''
      // A copy of the word does not keep the whole text in memory.
      for (const word of new Set(source.match(/[\w.-]+/g))) {
        this.addArtifactId(structuredClone(word), reason)
      }
      if (bytes.value === undefined || this.#reasonByWord.size >= WORDS_MAX) {
        this.#reasonByOrganisation.set(organisationAt(artifactDirectory), reason)
      }
    }
    return ok(undefined)
  }

  /** Keeps the artifacts with this artifactId in any group. Reports whether it is new. */
  addArtifactId(artifactId: string, reason: string): boolean {
    const isNew = !this.#reasonByWord.has(artifactId) && this.#reasonByWord.size < WORDS_MAX
    if (isNew) this.#reasonByWord.set(artifactId, reason)
    return isNew
  }

  noteSnapshot({ repository, artifactDirectory }: ArtifactKey): void {
    const key = { repository, artifactDirectory }
    this.#withUnreadBuilds.set(partitionKeyOf(repository, artifactDirectory), key)
  }

  /** Yields the builds that are kept for an unreadable POM, until reading them keeps no more. */
  async *keptBuilds(parts: VersionSources): Stream<Dependent> {
    const seen = new Set<string>()
    for (let sizeBefore = -1; seen.size > sizeBefore;) {
      sizeBefore = seen.size
      for (const [name, key] of this.#withUnreadBuilds) {
        if (seen.has(name) || this.reasonToKeep(key.artifactDirectory) === undefined) continue
        seen.add(name)
        for await (const found of streamWholeVersions(parts, key)) {
          if (!found.ok) return yield found
          const { version, files } = found.value
          for (const build of buildsOf(decodeFileFacts(files))) {
            yield ok({ ...key, version, build: build.version })
          }
        }
        this.#withUnreadBuilds.delete(name)
      }
    }
  }

  reasonToKeep(artifactDirectory: string): string | undefined {
    return (
      this.#reasonByWord.get(idsOf(artifactDirectory).artifactId) ??
      this.#reasonByOrganisation.get(organisationAt(artifactDirectory))
    )
  }
}

/** Number of versions that get a warning. The report lists more. */
const WARNED_MAX = 10

export function warnOfUnreadable(all: readonly Needed[]): readonly string[] {
  const warnings = all
    .slice(0, WARNED_MAX)
    .map(
      ({ artifact, reason }) =>
        `Cleanup keeps every artifact that ${artifact} may need, until that version is deleted or replaced: ${reason}.`,
    )
  return all.length > WARNED_MAX ? [...warnings, 'More POMs are unreadable.'] : warnings
}
