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
  renderSbom,
  renderSet,
} from '../../bundle-format/index.ts'
import { PomAbout } from '../dependencies/pom-about.ts'
import { artifactPath } from '../model/coordinates.ts'
import { isMainFile } from '../model/file-fact.ts'
import { type ArtifactPath, parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { withCoordinates } from '../model/version-membership.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Reader } from '../read/reader.ts'
import { readContent, readPieces } from '../store/content.ts'
import type { BundledAdvisories } from './bundled-advisories.ts'
import { markShared, type SharedClaimsParts } from './shared-claims.ts'
import type { Answers, SiteAnswers } from './site-answers.ts'
import { type AvailableFile, type Inventory, SiteInventory } from './site-inventory.ts'
import type { Sent, Site, SiteStore } from './site-store.ts'
import { withdrawalsFor } from './withdrawal-export.ts'

type PartExportParts = SharedClaimsParts & {
  readonly sites: SiteStore
  readonly answers: SiteAnswers
  readonly advisories: BundledAdvisories
  readonly reader: Reader
  readonly policy: DownloadPolicy
}

/**
 * Size limit of a part, which only a single larger file exceeds. It suits slow scanners and FAT32,
 * and little is lost if a part is unreadable.
 */
const PART_BYTES_MAX = 1_024 * 1_024 * 1_024

/** A part that is ready to be signed and sent. */
export type NextPart = {
  readonly manifest: string
  readonly sbom: string
  /** The list of all available files that the site wants, not only those in this part. */
  readonly set: string
  readonly sizeBytes: number
  /** The concatenated content of the part's files. Throws if a file is damaged. */
  readonly bytes: AsyncIterable<Uint8Array>
  /** Wanted files that no repository can supply. */
  readonly gone: readonly string[]
  /** The files that remain to be sent after this part. */
  readonly left: { readonly files: number; readonly sizeBytes: number }
}

/** Builds the parts of a bundle from the files that a site has not been sent. */
export class PartExport {
  readonly #parts: PartExportParts

  constructor(parts: PartExportParts) {
    this.#parts = parts
  }

  /**
   * Returns the site's next part, or undefined if everything has been sent. The part counts as sent
   * only after `confirm`. The advisories come last, in a separate part.
   */
  async next(
    siteName: string,
    withAdvisories: boolean,
  ): Promise<Result<NextPart | undefined, Refusal>> {
    const read = await this.#parts.sites.read(siteName)
    if (!read.ok) return read
    const site = read.value
    const inventory = await new SiteInventory(this.#parts).take(siteName, site)
    if (!inventory.ok) return inventory
    const { present, gone } = inventory.value
    const answers = await this.#readAnswers(siteName, inventory.value)
    if (!answers.ok) return answers
    const areAnswersSent = await this.#parts.answers.areSent(siteName, site.round, answers.value)
    if (!areAnswersSent.ok) return areAnswersSent
    const withdrawn = await withdrawalsFor(
      this.#parts,
      site,
      new Map(present.map(({ file }) => [nameOf(file), file.sha256])),
    )
    if (!withdrawn.ok) return withdrawn
    const unsentFiles = present.filter(({ file }) => !isSent(site, nameOf(file), file.sha256))
    const isUpToDate =
      unsentFiles.length === 0 && withdrawn.value.length === 0 && areAnswersSent.value
    const unsentAdvisories =
      isUpToDate && withAdvisories
        ? await this.#parts.advisories.unsent(siteName, site.round)
        : ok(undefined)
    if (!unsentAdvisories.ok) return unsentAdvisories
    const advisories = unsentAdvisories.value
    if (isUpToDate && advisories === undefined) return ok(undefined)
    const chosen = filesForOnePart(unsentFiles)
    const createdMs = this.#parts.store.nowMs()
    const set = renderSet(present.map(({ file }) => file))
    const sbom = renderSbom(await this.#buildSbomComponents(chosen, present), {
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
      bytes: advisories ? this.#parts.advisories.bytesOf(advisories) : this.#streamFiles(chosen),
      gone,
      left: {
        files: unsentFiles.length - chosen.length,
        sizeBytes: sizeOf(unsentFiles) - sizeBytes,
      },
    })
  }

  /** Records that a part has been exported to its site. */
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
    const marked = await this.#parts.sites.markSent(site, sent)
    if (!marked.ok) return marked
    return this.#parts.answers.noteSent(site, round, manifest)
  }

  /** Returns the 404s, version lists and plugin prefixes that a part carries besides its files. */
  async #readAnswers(
    site: string,
    { present, plugins }: Inventory,
  ): Promise<Result<Answers, Refusal>> {
    const files = present.map(({ file: { repository, path }, found }) => {
      return { repository, path, record: found.stored.record }
    })
    const read = await this.#parts.answers.read(site, files)
    if (!read.ok) return read
    const versions = await markShared(this.#parts, read.value.versions ?? [])
    return versions.ok ? ok({ ...read.value, versions: versions.value, plugins }) : versions
  }

  /**
   * Returns the SBOM components of the chosen files: the artifact files, and the POMs of versions
   * without an artifact file in this part.
   */
  async #buildSbomComponents(
    chosen: readonly AvailableFile[],
    all: readonly AvailableFile[],
  ): Promise<readonly Component[]> {
    const byPath = new Map(all.map((each) => [each.file.path, each]))
    const about = new PomAbout(async (gav) => {
      const pom = byPath.get(artifactPath({ ...gav, extension: 'pom' }))
      if (pom === undefined) return undefined
      const source = await this.#parts.reader.source(pom.found)
      if (!source.ok) return undefined
      const bytes = await readContent(this.#parts.store.blobs, source.value)
      return bytes.ok ? bytes.value : undefined
    })
    const filesWithCoordinates = chosen.flatMap(({ file }) => {
      const layout = withCoordinates(parseLayout(file.path))
      return layout ? [{ file, layout }] : []
    })
    const artifactFiles = filesWithCoordinates.filter(({ layout }) => isArtifact(layout))
    const directoriesWithArtifact = new Set(artifactFiles.map(({ layout }) => layout.directory))
    const poms = filesWithCoordinates.filter(
      ({ layout }) =>
        layout.coordinates.extension === 'pom' && !directoriesWithArtifact.has(layout.directory),
    )
    const components: Component[] = []
    for (const { file, layout } of [...artifactFiles, ...poms]) {
      const { coordinates } = layout
      components.push({ ...coordinates, file, about: await about.of(coordinates) })
    }
    return components
  }

  async *#streamFiles(chosen: readonly AvailableFile[]): AsyncGenerator<Uint8Array, undefined> {
    const { reader, store } = this.#parts
    for (const { found } of chosen) {
      const source = await reader.source(found)
      if (!source.ok) throw new Error(source.error.detail)
      yield* readPieces(store.blobs, source.value)
    }
  }
}

/** Reports whether the file is a main file or has a classifier, and is not a signature. */
function isArtifact({ coordinates, signatureOf }: ArtifactPath): boolean {
  return (
    signatureOf === undefined && (coordinates.classifier !== undefined || isMainFile(coordinates))
  )
}

function isSent({ sent, round }: Site, name: string, sha256: Digest): boolean {
  const record = sent.get(name)
  return record?.round === round && record.sha256 === sha256 && record.isWithdrawn === undefined
}

/**
 * Returns the leading files that fit into one part. The first file is included, however large it
 * is.
 */
function filesForOnePart(unsentFiles: readonly AvailableFile[]): readonly AvailableFile[] {
  let sizeBytes = 0
  for (const [index, { file }] of unsentFiles.entries()) {
    sizeBytes += file.sizeBytes
    const exceedsLimit = sizeBytes > PART_BYTES_MAX || index >= PART_FILES_MAX
    if (exceedsLimit && index > 0) return unsentFiles.slice(0, index)
  }
  return unsentFiles
}

function sizeOf(files: readonly AvailableFile[]): number {
  return files.reduce((sum, { file }) => sum + file.sizeBytes, 0)
}
