import { text, utf8 } from '../../base/bytes.ts'
import { sha256Hex } from '../../base/hash.ts'
import { VALUE_BYTES_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { ANSWERS_BYTES_MAX, type Manifest, type VersionList } from '../../bundle-format/index.ts'
import { type ArtifactPath, parseLayout } from '../model/layout.ts'
import { resolvableVersions } from '../model/metadata/resolvable-versions.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import type { FileRecord } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import { eachEntry } from './site-store.ts'

/**
 * The responses that a bundle part carries besides its files, so that builds at the air-gapped site
 * get the same responses as the recorded builds.
 */
export type Answers = Pick<Manifest, 'absent' | 'versions' | 'plugins'>

/** A file that a site needs. */
export type SiteFile = {
  readonly repository: string
  readonly path: string
  readonly record: FileRecord
}

const ABSENT = 'absent:'
const LISTED = 'listed:'
const SOURCES = 'sources'
const SENT = 'sent'
const SENT_ADVISORIES = 'advisories'

/**
 * Stores the 404s and version lists that each site's recorded builds received. Also tracks which
 * responses and advisories were last sent to the site, and in which export round.
 */
export class SiteAnswers {
  readonly #store: ArtifactStore

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  noteAbsent(site: string, path: string): Promise<Result<void, Refusal>> {
    return this.#put(site, ABSENT + path, '')
  }

  async isAbsent(site: string, path: string): Promise<Result<boolean, Refusal>> {
    const stored = await this.#get(site, ABSENT + path)
    return stored.ok ? ok(stored.value !== undefined) : stored
  }

  /**
   * Records a version list of the artifact in `directory`, keeping only the versions that every
   * recorded build saw. Otherwise a range in an earlier build could select a version of which only
   * the POM was recorded, by a later build.
   */
  async noteListed(
    site: string,
    directory: string,
    versions: readonly string[],
  ): Promise<Result<void, Refusal>> {
    const stored = await this.#get(site, LISTED + directory)
    if (!stored.ok) return stored
    const listedVersions = new Set(versions)
    const common =
      stored.value?.split('\n').filter((version) => listedVersions.has(version)) ?? versions
    const value = common.join('\n')
    // An oversized list is not stored. The site then derives the list from the files that it
    // has.
    if (value === stored.value || utf8(value).length > VALUE_BYTES_MAX) return ok(undefined)
    return this.#put(site, LISTED + directory, value)
  }

  /** Returns the recorded 404s, and the version lists of the artifacts that `files` belong to. */
  async read(
    site: string,
    files: readonly SiteFile[],
  ): Promise<Result<Pick<Answers, 'absent' | 'versions'>, Refusal>> {
    const absent: string[] = []
    const listed = new Map<string, readonly string[]>()
    const read = await eachEntry(this.#store.mirror, partitionOf(site), (key, value) => {
      if (key.startsWith(ABSENT)) absent.push(key.slice(ABSENT.length))
      if (key.startsWith(LISTED)) listed.set(key.slice(LISTED.length), text(value).split('\n'))
    })
    if (!read.ok) return read
    return ok({ absent: selectAbsentPaths(absent, files), versions: versionLists(listed, files) })
  }

  /** Reports whether these responses have been sent to the site in this round, or are empty. */
  async areSent(site: string, round: number, answers: Answers): Promise<Result<boolean, Refusal>> {
    const { absent = [], versions = [], plugins } = answers
    if (absent.length + versions.length + plugins.length === 0) return ok(true)
    const sent = await this.#get(site, SENT)
    return sent.ok ? ok(sent.value === digestOf(round, answers)) : sent
  }

  noteSent(site: string, round: number, answers: Answers): Promise<Result<void, Refusal>> {
    return this.#put(site, SENT, digestOf(round, answers))
  }

  /**
   * Reports whether the advisory export with this digest has been sent to the site in this round.
   */
  async hasAdvisories(
    site: string,
    round: number,
    sha256: string,
  ): Promise<Result<boolean, Refusal>> {
    const sent = await this.#get(site, SENT_ADVISORIES)
    return sent.ok ? ok(sent.value === `${round} ${sha256}`) : sent
  }

  noteAdvisories(site: string, round: number, sha256: string): Promise<Result<void, Refusal>> {
    return this.#put(site, SENT_ADVISORIES, `${round} ${sha256}`)
  }

  /** Reports whether the site's bundles include sources jars. */
  async hasSources(site: string): Promise<Result<boolean, Refusal>> {
    const stored = await this.#get(site, SOURCES)
    return stored.ok ? ok(stored.value === 'true') : stored
  }

  setSources(site: string, hasSources: boolean): Promise<Result<void, Refusal>> {
    return this.#put(site, SOURCES, String(hasSources))
  }

  async #get(site: string, key: string): Promise<Result<string | undefined, Refusal>> {
    const found = await this.#store.mirror.get(partitionOf(site), key)
    return found.ok ? ok(found.value && text(found.value.value)) : err(storeRefusal(found.error))
  }

  async #put(site: string, sortKey: string, value: string): Promise<Result<void, Refusal>> {
    const operations = [{ kind: 'put', sortKey, value: utf8(value) } as const]
    const written = await this.#store.write(this.#store.mirror, partitionOf(site), operations)
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }
}

function partitionOf(site: string): string {
  return `answers/${site}`
}

/**
 * Returns a digest that is the same for freshly computed responses and for those parsed from a
 * manifest.
 */
function digestOf(round: number, { absent = [], versions = [], plugins }: Answers): string {
  const lists = versions.map((each) => [each.repository, each.path, each.versions])
  const prefixes = plugins.map((each) => [each.repository, each.groupId, each.prefix])
  return sha256Hex(JSON.stringify([round, absent, lists, prefixes]))
}

/** Returns the path of the POM that belongs to an artifact's file. */
export function pomPathOf(path: string): string | undefined {
  const layout = parseLayout(path)
  if (layout.kind !== 'artifact') return undefined
  return `${layout.directory}/${layout.coordinates.artifactId}-${layout.fileVersion}.pom`
}

/**
 * Returns as many 404 paths as fit into a manifest. The POMs of exported files come first, because
 * the site denies them otherwise. The other paths in their directories come last, because the site
 * returns 404 for them anyway.
 */
export function selectAbsentPaths(
  absent: readonly string[],
  files: readonly SiteFile[],
): readonly string[] {
  const directoryOf = (path: string) => path.slice(0, path.lastIndexOf('/'))
  const paths = new Set(files.map(({ path }) => path))
  const directories = new Set([...paths].map(directoryOf))
  const rank = (path: string) => {
    if (!directories.has(directoryOf(path))) return 1
    return path.endsWith('.pom') ? 0 : 2
  }
  const candidates = absent.filter((path) => !paths.has(path)).sort((a, b) => rank(a) - rank(b))
  const selected: string[] = []
  let sizeBytes = 0
  for (const path of candidates) {
    sizeBytes += path.length
    if (sizeBytes > ANSWERS_BYTES_MAX) break
    selected.push(path)
  }
  return selected
}

type ArtifactFile = SiteFile & { readonly layout: ArtifactPath }

function versionLists(
  listed: ReadonlyMap<string, readonly string[]>,
  files: readonly SiteFile[],
): readonly VersionList[] {
  const listedFiles = files.flatMap((file): ArtifactFile[] => {
    const layout = parseLayout(file.path)
    return layout.kind === 'artifact' && listed.has(layout.artifactDirectory)
      ? [{ ...file, layout }]
      : []
  })
  const artifacts = Map.groupBy(listedFiles, (file) =>
    partitionKeyOf(file.repository, file.layout.artifactDirectory),
  )
  return [...artifacts.values()].map((artifactFiles) => {
    const [{ repository, record, layout }] = artifactFiles as [ArtifactFile]
    const listedVersions = listed.get(layout.artifactDirectory) ?? []
    const facts = artifactFiles.map(
      ({ layout: { coordinates, baseVersion }, record: { packaging } }) => {
        return { ...coordinates, baseVersion, packaging }
      },
    )
    const exportedVersions = new Set(facts.map(({ baseVersion }) => baseVersion))
    // A file with an `origin` comes from a proxy. The site's offline proxy selects the
    // resolvable versions itself, while a hosted repository lists the versions that it is given.
    const versions = record.origin
      ? listedVersions.filter((version) => exportedVersions.has(version))
      : resolvableVersions(facts, listedVersions)
    return { repository, path: layout.artifactDirectory, versions }
  })
}
