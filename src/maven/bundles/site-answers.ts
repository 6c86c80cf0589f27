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
 * The answers that a part carries besides its files, so that builds get the answers that they got
 * here.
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
const SENT = 'sent'
const SENT_ADVISORIES = 'advisories'

/**
 * The answers other than files that each site's recorded builds got: 404s, and lists of versions.
 */
export class SiteAnswers {
  readonly #store: ArtifactStore

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  noteAbsent(site: string, path: string): Promise<Result<void, Refusal>> {
    return this.#put(site, ABSENT + path, '')
  }

  /**
   * Keeps the versions of the artifact in `directory` that every recorded build was shown. A range
   * of an earlier build may pick any other one, and get only the POM that a later build has read.
   */
  async noteListed(
    site: string,
    directory: string,
    versions: readonly string[],
  ): Promise<Result<void, Refusal>> {
    const known = await this.#get(site, LISTED + directory)
    if (!known.ok) return known
    const shown = new Set(versions)
    const common = known.value?.split('\n').filter((version) => shown.has(version)) ?? versions
    const value = common.join('\n')
    // Without a list the site resolves ranges among the versions that it has whole.
    if (value === known.value || utf8(value).length > VALUE_BYTES_MAX) return ok(undefined)
    return this.#put(site, LISTED + directory, value)
  }

  /** The 404s, and the lists of versions as far as these files belong to them. */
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
    return ok({ absent: mostNeeded(absent, files), versions: versionLists(listed, files) })
  }

  /** Whether the site lacks nothing of these answers in this round. */
  async areSent(site: string, round: number, answers: Answers): Promise<Result<boolean, Refusal>> {
    const { absent = [], versions = [], plugins } = answers
    if (absent.length + versions.length + plugins.length === 0) return ok(true)
    const sent = await this.#get(site, SENT)
    return sent.ok ? ok(sent.value === digestOf(round, answers)) : sent
  }

  noteSent(site: string, round: number, answers: Answers): Promise<Result<void, Refusal>> {
    return this.#put(site, SENT, digestOf(round, answers))
  }

  /** Whether the site was sent the export of advisories with this digest in this round. */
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

/** The same for answers as they were made, and as they come back in a parsed manifest. */
function digestOf(round: number, { absent = [], versions = [], plugins }: Answers): string {
  const lists = versions.map((each) => [each.repository, each.path, each.versions])
  const prefixes = plugins.map((each) => [each.repository, each.groupId, each.prefix])
  return sha256Hex(JSON.stringify([round, absent, lists, prefixes]))
}

/** What fits into a manifest. Beside other files of its version a file is a 404 anyway. */
function mostNeeded(absent: readonly string[], files: readonly SiteFile[]): readonly string[] {
  const directoryOf = (path: string) => path.slice(0, path.lastIndexOf('/'))
  const paths = new Set(files.map(({ path }) => path))
  const directories = new Set([...paths].map(directoryOf))
  const rankOf = (path: string) => Number(directories.has(directoryOf(path)))
  let sizeBytes = 0
  return absent
    .filter((path) => !paths.has(path))
    .sort((a, b) => rankOf(a) - rankOf(b))
    .filter((path) => {
      sizeBytes += path.length
      return sizeBytes <= ANSWERS_BYTES_MAX
    })
}

type ArtifactFile = SiteFile & { readonly layout: ArtifactPath }

function versionLists(
  listed: ReadonlyMap<string, readonly string[]>,
  files: readonly SiteFile[],
): readonly VersionList[] {
  const ofListed = files.flatMap((file): ArtifactFile[] => {
    const layout = parseLayout(file.path)
    return layout.kind === 'artifact' && listed.has(layout.artifactDirectory)
      ? [{ ...file, layout }]
      : []
  })
  const artifacts = Map.groupBy(ofListed, (file) =>
    partitionKeyOf(file.repository, file.layout.artifactDirectory),
  )
  return [...artifacts.values()].map((own) => {
    const [{ repository, record, layout }] = own as [ArtifactFile]
    const shown = listed.get(layout.artifactDirectory) ?? []
    const facts = own.map(({ layout: { coordinates, baseVersion }, record: { packaging } }) => {
      return { ...coordinates, baseVersion, packaging }
    })
    const here = new Set(facts.map(({ baseVersion }) => baseVersion))
    // An offline repository chooses among these by itself; a hosted one lists what it is given.
    const versions = record.origin
      ? shown.filter((version) => here.has(version))
      : resolvableVersions(facts, shown)
    return { repository, path: layout.artifactDirectory, versions }
  })
}
