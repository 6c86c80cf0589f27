import { utf8 } from '../../base/bytes.ts'
import { sha256Hex } from '../../base/hash.ts'
import type { Digest } from '../../base/ids.ts'
import { ok, type Result } from '../../base/result.ts'
import {
  type Component,
  FORMAT_WITH_ADVISORIES,
  type Manifest,
  nameOf,
  PART_FILES_MAX,
  type PartFile,
  type PluginName,
  renderSbom,
  renderSet,
} from '../../bundle-format/index.ts'
import { PomAbout } from '../dependencies/pom-about.ts'
import { isArchetypeCatalog } from '../model/archetype-catalog.ts'
import { artifactPath } from '../model/coordinates.ts'
import { isMainFile } from '../model/file-fact.ts'
import { type ArtifactPath, type MetadataPath, parseLayout } from '../model/layout.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import type { Refusal } from '../model/refusal.ts'
import { withCoordinates } from '../model/version-membership.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Reader } from '../read/reader.ts'
import type { Repository } from '../repositories/repository.ts'
import { bytesOf, pieces } from '../store/content.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { BundledAdvisories } from './bundled-advisories.ts'
import { markShared, type SharedClaimsParts } from './shared-claims.ts'
import type { Answers, SiteAnswers } from './site-answers.ts'
import { parseName, type Sent, type Site, type SiteStore } from './site-store.ts'
import { withdrawalsFor } from './withdrawal-export.ts'

type PartExportParts = SharedClaimsParts & {
  readonly sites: SiteStore
  readonly answers: SiteAnswers
  readonly advisories: BundledAdvisories
  readonly reader: Reader
  readonly policy: DownloadPolicy
}

/**
 * Small enough for slow scanners and for FAT32, and little is lost with one that cannot be read.
 */
const PART_BYTES_MAX = 1_024 * 1_024 * 1_024

/** Files that are looked up, and perhaps fetched, at the same time. */
const LOOKUPS_MAX = 8

/** A part that is ready to be signed and sent. */
export type NextPart = {
  readonly manifest: string
  readonly sbom: string
  readonly set: string
  readonly sizeBytes: number
  /** The bytes of all its files, one after the other; throws when one is damaged. */
  readonly bytes: AsyncIterable<Uint8Array>
  /** Wanted files that nobody has any more. */
  readonly gone: readonly string[]
  /** What still has to be sent after it. */
  readonly left: { readonly files: number; readonly sizeBytes: number }
}

/** A wanted file as it is now. */
type Present = { readonly kind: 'file'; readonly file: PartFile; readonly found: FoundFile }

/** Wanted metadata of a group: the names by which Maven finds its plugins. */
type Prefixes = { readonly kind: 'plugins'; readonly plugins: readonly PluginName[] }

/** Everything that a site wants, sorted out. */
type Stock = {
  readonly present: readonly Present[]
  /** Wanted files that nobody has any more. */
  readonly gone: readonly string[]
  readonly plugins: readonly PluginName[]
}

/** Fills the parts of a bundle with what a site lacks. */
export class PartExport {
  readonly #parts: PartExportParts

  constructor(parts: PartExportParts) {
    this.#parts = parts
  }

  /**
   * The next part for the site; undefined when it has everything. The same again until `confirm`
   * was called. The advisories come last, in a part of their own.
   */
  async next(
    siteName: string,
    withAdvisories: boolean,
  ): Promise<Result<NextPart | undefined, Refusal>> {
    const read = await this.#parts.sites.read(siteName)
    if (!read.ok) return read
    const site = read.value
    const taken = await this.#stockOf(site)
    if (!taken.ok) return taken
    const { present, gone } = taken.value
    const answers = await this.#answersOf(siteName, taken.value)
    if (!answers.ok) return answers
    const hasAnswers = await this.#parts.answers.areSent(siteName, site.round, answers.value)
    if (!hasAnswers.ok) return hasAnswers
    const withdrawn = await withdrawalsFor(
      this.#parts,
      site,
      new Map(present.map(({ file }) => [nameOf(file), file.sha256])),
    )
    if (!withdrawn.ok) return withdrawn
    const lacking = present.filter(({ file }) => !has(site, nameOf(file), file.sha256))
    const hasFiles = lacking.length === 0 && withdrawn.value.length === 0 && hasAnswers.value
    const unsent =
      hasFiles && withAdvisories
        ? await this.#parts.advisories.unsent(siteName, site.round)
        : ok(undefined)
    if (!unsent.ok) return unsent
    const advisories = unsent.value
    if (hasFiles && advisories === undefined) return ok(undefined)
    const chosen = firstOf(lacking)
    const createdMs = this.#parts.store.nowMs()
    const set = renderSet(present.map(({ file }) => file))
    const sbom = renderSbom(await this.#componentsOf(chosen, present), {
      site: siteName,
      createdMs,
    })
    const manifest: Manifest = {
      format: advisories === undefined ? 1 : FORMAT_WITH_ADVISORIES,
      site: siteName,
      createdMs,
      withdrawn: withdrawn.value,
      ...answers.value,
      files: chosen.map(({ file }) => file),
      advisories,
      sbom: { sha256: sha256Hex(sbom) as Digest },
      set: {
        sha256: sha256Hex(set) as Digest,
        sizeBytes: utf8(set).length,
        files: present.length,
      },
    }
    const sizeBytes = sizeOf(chosen)
    return ok({
      manifest: `${JSON.stringify(manifest, null, 1)}\n`,
      sbom,
      set,
      sizeBytes: advisories?.sizeBytes ?? sizeBytes,
      bytes: advisories ? this.#parts.advisories.bytesOf(advisories) : this.#bytesOf(chosen),
      gone,
      left: {
        files: lacking.length - chosen.length,
        sizeBytes: sizeOf(lacking) - sizeBytes,
      },
    })
  }

  /** Notes that a part is on its way to its site. */
  async confirm(manifest: Manifest): Promise<Result<void, Refusal>> {
    const { site, files, withdrawn } = manifest
    const read = await this.#parts.sites.read(site)
    if (!read.ok) return read
    const { round } = read.value
    const { advisories } = manifest
    if (advisories) return this.#parts.answers.noteAdvisories(site, round, advisories.sha256)
    const sent = new Map<string, Sent>()
    for (const file of withdrawn) {
      sent.set(nameOf(file), { sha256: file.sha256, round, isWithdrawn: true })
    }
    for (const file of files) sent.set(nameOf(file), { sha256: file.sha256, round })
    const noted = await this.#parts.sites.send(site, sent)
    if (!noted.ok) return noted
    if (manifest.absent !== undefined) return this.#parts.answers.noteSent(site, round, manifest)
    // An older node that hosts this service drops the fields that it does not know.
    const stock = await this.#stockOf(read.value)
    const answers = stock.ok ? await this.#answersOf(site, stock.value) : stock
    return answers.ok ? this.#parts.answers.noteSent(site, round, answers.value) : answers
  }

  async #answersOf(site: string, { present, plugins }: Stock): Promise<Result<Answers, Refusal>> {
    const files = present.map(({ file: { repository, path }, found }) => {
      return { repository, path, record: found.stored.record }
    })
    const read = await this.#parts.answers.read(site, files)
    if (!read.ok) return read
    const versions = await markShared(this.#parts, read.value.versions ?? [])
    return versions.ok ? ok({ ...read.value, versions: versions.value, plugins }) : versions
  }

  /**
   * Looks everything up that the site wants. What is gone from a proxy repository's copies is
   * fetched again. Nothing is kept for the next part, since any rule may have changed by then.
   */
  async #stockOf({ wanted }: Site): Promise<Result<Stock, Refusal>> {
    const present = new Map<string, Present>()
    const gone: string[] = []
    const prefixes: PluginName[] = []
    for (let at = 0; at < wanted.length; at += LOOKUPS_MAX) {
      const names = wanted.slice(at, at + LOOKUPS_MAX)
      const lookups = await Promise.all(names.map((name) => this.#lookUp(name)))
      for (const [index, found] of lookups.entries()) {
        if (!found.ok) {
          if (!IS_GONE.has(found.error.kind)) return found
          gone.push(names[index] as string)
        } else if (found.value.kind === 'plugins') {
          prefixes.push(...found.value.plugins)
        } else {
          present.set(nameOf(found.value.file), found.value)
        }
      }
    }
    const sorted = [...present].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, found]) => found)
    return ok({ present: sorted, gone, plugins: pluginsAmong(sorted, prefixes) })
  }

  /** A wanted file, or the prefixes of plugins in wanted metadata. */
  async #lookUp(name: string): Promise<Result<Present | Prefixes, Refusal>> {
    const wanted = parseName(name)
    const repository = this.#parts.repositories.find(wanted.repository)
    if (!repository.ok) return repository
    const layout = parseLayout(wanted.path)
    if (layout.kind === 'checksum') return ok({ kind: 'plugins', plugins: [] })
    if (layout.kind === 'metadata') return this.#prefixesIn(repository.value, layout)
    const found = await this.#parts.reader.file(repository.value, layout)
    // The site generates a catalog of hosted archetypes itself.
    const isGenerated = isArchetypeCatalog(layout) && !found.ok && found.error.kind === 'not-found'
    if (isGenerated) return ok({ kind: 'plugins', plugins: [] })
    if (!found.ok) return found
    // A build of a SNAPSHOT may inherit the file from an earlier one, which the site does not know.
    const isOfBuild = layout.kind === 'artifact' && layout.snapshot?.kind === 'timestamped'
    const file = { ...partFileOf(found.value), ...(isOfBuild && { path: layout.path }) }
    return ok({ kind: 'file', file, found: found.value })
  }

  async #prefixesIn(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<Prefixes, Refusal>> {
    const made = await this.#parts.reader.metadata(repository, layout)
    if (!made.ok) return made
    const metadata = parseMetadataHint(made.value.bytes)
    const groupId = layout.directory.replaceAll('/', '.')
    const plugins = metadata.ok ? metadata.value.plugins : []
    return ok({
      kind: 'plugins',
      plugins: plugins.map((plugin) => ({ ...plugin, repository: repository.name, groupId })),
    })
  }

  /** The artifacts among the files: the main files, and POMs that have none here. */
  async #componentsOf(
    chosen: readonly Present[],
    all: readonly Present[],
  ): Promise<readonly Component[]> {
    const byPath = new Map(all.map((each) => [each.file.path, each]))
    const about = new PomAbout(async (gav) => {
      const pom = byPath.get(artifactPath({ ...gav, extension: 'pom' }))
      const source = pom && (await this.#parts.reader.source(pom.found))
      const bytes = source?.ok ? await bytesOf(this.#parts.store.blobs, source.value) : undefined
      return bytes?.ok ? bytes.value : undefined
    })
    const artifacts = chosen.flatMap(({ file }) => {
      const layout = withCoordinates(parseLayout(file.path))
      return layout ? [{ file, layout }] : []
    })
    const mains = artifacts.filter(({ layout }) => isArtifact(layout))
    const withMain = new Set(mains.map(({ layout }) => layout.directory))
    const poms = artifacts.filter(
      ({ layout }) => layout.coordinates.extension === 'pom' && !withMain.has(layout.directory),
    )
    const components: Component[] = []
    for (const { file, layout } of [...mains, ...poms]) {
      const { coordinates } = layout
      components.push({ ...coordinates, file, about: await about.of(coordinates) })
    }
    return components
  }

  async *#bytesOf(chosen: readonly Present[]): AsyncGenerator<Uint8Array, undefined> {
    const { reader, store } = this.#parts
    for (const { found } of chosen) {
      const source = await reader.source(found)
      if (!source.ok) throw new Error(source.error.detail)
      yield* pieces(store.blobs, source.value)
    }
  }
}

/** Refusals that are final; after any other the file may be available later. */
const IS_GONE: ReadonlySet<Refusal['kind']> = new Set(['not-found', 'withheld', 'blocked'])

/** A file that is neither description nor signature. */
function isArtifact({ coordinates, signatureOf }: ArtifactPath): boolean {
  return (
    signatureOf === undefined && (coordinates.classifier !== undefined || isMainFile(coordinates))
  )
}

function partFileOf({ repository, place, stored }: FoundFile): PartFile {
  const { sizeBytes, timeMs, publisher, sums, origin } = stored.record
  return {
    repository,
    path: place.path,
    sizeBytes,
    sha256: sums.sha256,
    sha1: sums.sha1,
    timeMs,
    publisher,
    ...(origin === undefined ? {} : { origin }),
  }
}

function has({ sent, round }: Site, name: string, sha256: Digest): boolean {
  const known = sent.get(name)
  return known?.round === round && known.sha256 === sha256 && known.isWithdrawn === undefined
}

/** As many as fit into one part; at least one, however large. */
function firstOf(lacking: readonly Present[]): readonly Present[] {
  let sizeBytes = 0
  const end = lacking.findIndex(({ file }, index) => {
    sizeBytes += file.sizeBytes
    return index > 0 && (sizeBytes > PART_BYTES_MAX || index >= PART_FILES_MAX)
  })
  return end < 0 ? lacking : lacking.slice(0, end)
}

function sizeOf(files: readonly Present[]): number {
  return files.reduce((sum, { file }) => sum + file.sizeBytes, 0)
}

/** The plugins whose artifacts are among the files, with the repository in which they are. */
function pluginsAmong(
  present: readonly Present[],
  prefixes: readonly PluginName[],
): readonly PluginName[] {
  const repositories = new Map(
    present.map(({ file, found }) => [
      parseLayout(found.place.path).artifactDirectory,
      file.repository,
    ]),
  )
  return prefixes.flatMap((plugin) => {
    const artifactDirectory = `${plugin.groupId.replaceAll('.', '/')}/${plugin.artifactId}`
    const repository = repositories.get(artifactDirectory)
    return repository === undefined ? [] : [{ ...plugin, repository }]
  })
}
