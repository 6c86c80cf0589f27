/**
 * Mirroring across an air gap: signed bundles carry the files that builds need into an air-gapped
 * network.
 */
import { ok, type Result } from '../../base/result.ts'
import { nameOf, type SetEntry } from '../../bundle-format/index.ts'
import type { InlineContext } from '../../slice/index.ts'
import type { AdvisoryStore } from '../advisories/osv/advisory-store.ts'
import type { SetUpdate } from '../advisories/osv/set-update.ts'
import { type MetadataPath, parseLayout } from '../model/layout.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import type { Refusal } from '../model/refusal.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { CacheImport } from '../proxy/index.ts'
import type { Reader } from '../read/reader.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Admission } from '../write/admission.ts'
import type { Deployer } from '../write/deploy/deployer.ts'
import type { Outbox } from '../write/outbox.ts'
import type { Remover } from '../write/trash/remover.ts'
import { BundledAdvisories } from './bundled-advisories.ts'
import { ImportedBundles } from './imported-bundles.ts'
import { MetadataImport } from './metadata-import.ts'
import { PartExport } from './part-export.ts'
import { PartImport } from './part-import.ts'
import type { SharedClaimsParts } from './shared-claims.ts'
import { SiteAnswers } from './site-answers.ts'
import { bomsAmong, type SiteBomsParts, type Task } from './site-boms.ts'
import { attachmentsAmong, librariesAmong, unrecordedSources } from './site-contents.ts'
import { SiteStore } from './site-store.ts'
import { sentAmong, unsentPaths } from './unsent-files.ts'
import { type UpstreamChecksumParts, upstreamChecksum } from './upstream-checksum.ts'
import { WantedFiles, type WantedFilesParts } from './wanted-files.ts'
import { WithdrawalImport } from './withdrawal-import.ts'

type MirrorParts = Pick<InlineContext, 'map' | 'blobs' | 'newRequestId'> &
  UpstreamChecksumParts &
  SiteBomsParts &
  WantedFilesParts &
  SharedClaimsParts & {
    readonly reader: Reader
    readonly policy: DownloadPolicy
    readonly admission: Admission
    readonly remover: Remover
    readonly outbox: Outbox
    readonly deployer: Deployer
    readonly cacheImport: CacheImport
    readonly store: ArtifactStore
    readonly advisories: AdvisoryStore
  }

/** An air-gapped site, as seen by the exporting server. */
export type SiteSummary = {
  readonly name: string
  /** Number of files that recorded builds have requested. */
  readonly files: number
  /** Number of files exported to the site in the current round. */
  readonly sent: number
}

/**
 * The number of files that a site should have according to the imported parts, and the files that
 * are missing on this server.
 */
export type MissingSiteFiles = {
  readonly site: string
  readonly files: number
  readonly missing: readonly SetEntry[]
}

/**
 * Transfers files into air-gapped networks. The exporting server records the files that sites need
 * and exports parts, and the server at the site imports them.
 */
export class Mirror {
  readonly sites: SiteStore
  readonly answers: SiteAnswers
  readonly export: PartExport
  readonly import: PartImport
  readonly wanted: WantedFiles
  readonly #importedBundles: ImportedBundles
  readonly #parts: MirrorParts

  constructor(parts: MirrorParts, update: SetUpdate) {
    const { store, repositories, policy, claims, claimStore, audit } = parts
    this.#parts = parts
    this.#importedBundles = new ImportedBundles(parts)
    this.wanted = new WantedFiles(parts, this.#importedBundles)
    this.sites = new SiteStore(parts)
    this.answers = new SiteAnswers(store)
    const advisories = new BundledAdvisories({
      store,
      advisories: parts.advisories,
      update,
      answers: this.answers,
    })
    this.export = new PartExport({
      store,
      repositories,
      policy,
      claims,
      claimStore,
      audit,
      reader: parts.reader,
      advisories,
      sites: this.sites,
      answers: this.answers,
    })
    this.import = new PartImport({
      store,
      repositories,
      policy,
      claims,
      claimStore,
      audit,
      admission: parts.admission,
      outbox: parts.outbox,
      deployer: parts.deployer,
      cacheImport: parts.cacheImport,
      wanted: this.wanted,
      advisories,
      importedBundles: this.#importedBundles,
      withdrawals: new WithdrawalImport({
        store,
        repositories,
        remover: parts.remover,
        importedBundles: this.#importedBundles,
      }),
      metadata: new MetadataImport(parts),
    })
  }

  /**
   * Records the version list that a recorded build is about to receive, unless the list is empty.
   * Returns a temporary read error, because the build's own read could succeed unrecorded.
   */
  async noteVersions(
    site: string,
    repository: string,
    layout: MetadataPath,
  ): Promise<Result<void, Refusal>> {
    const found = this.#parts.repositories.find(repository)
    if (!found.ok) return ok(undefined)
    const metadata = await this.#parts.reader.metadata(found.value, layout)
    if (!metadata.ok) return metadata.error.kind === 'unavailable' ? metadata : ok(undefined)
    const listed = parseMetadataHint(metadata.value.bytes)
    if (!listed.ok || listed.value.versions.length === 0) return ok(undefined)
    return this.answers.noteListed(site, layout.directory, listed.value.versions)
  }

  /** Records a 404, unless it only says that the repository does not exist. */
  async noteAbsent(site: string, repository: string, path: string): Promise<Result<void, Refusal>> {
    const exists = this.#parts.repositories.find(repository).ok
    return exists ? this.answers.noteAbsent(site, path) : ok(undefined)
  }

  /** Returns a file's SHA-1 at a proxy's upstream. See `upstreamChecksum`. */
  checksum(repository: string, path: string): Promise<Result<string | undefined, Refusal>> {
    return upstreamChecksum(this.#parts, repository, path)
  }

  async list(): Promise<Result<readonly SiteSummary[], Refusal>> {
    const names = await this.sites.names()
    if (!names.ok) return names
    const sites: SiteSummary[] = []
    for (const name of names.value) {
      const site = await this.sites.read(name)
      if (!site.ok) return site
      const { wanted, sent, round } = site.value
      const current = [...sent.values()].filter((each) => each.round === round && !each.isWithdrawn)
      sites.push({ name, files: wanted.length, sent: current.length })
    }
    return ok(sites)
  }

  /** Returns what a closure needs to know about the site. */
  async describe(name: string, isForProjects: boolean, task: Task) {
    const site = await this.sites.read(name)
    if (!site.ok) return site
    const { wanted } = site.value
    const boms = await bomsAmong(this.#parts, wanted, isForProjects, task)
    if (!boms.ok) return boms
    return ok({
      boms: boms.value,
      libraries: isForProjects ? [] : librariesAmong(wanted),
      attachments: attachmentsAmong(wanted),
      isEmpty: !wanted.some((file) => file.endsWith('.jar')),
    })
  }

  async unsent(name: string) {
    const site = await this.sites.read(name)
    return site.ok ? ok({ paths: unsentPaths(site.value) }) : site
  }

  /** Makes the next export include the files that the lines name. Counts those sent before. */
  async resend(name: string, lines: readonly string[]) {
    const site = await this.sites.read(name)
    if (!site.ok) return site
    const files = sentAmong(site.value, lines)
    const marked = await this.sites.markUnsent(name, files)
    return marked.ok ? ok({ files: files.size }) : marked
  }

  async setSources(name: string, hasSources: boolean): Promise<Result<void, Refusal>> {
    const site = await this.sites.read(name)
    return site.ok ? this.answers.setSources(name, hasSources) : site
  }

  /** Returns whether the site gets sources jars, and those that are not recorded for it yet. */
  async sources(name: string) {
    const sources = await this.answers.hasSources(name)
    if (!sources.ok) return sources
    const site = await this.sites.read(name)
    if (!site.ok) return site
    const unrecorded = sources.value ? unrecordedSources(site.value.wanted) : []
    return ok({ sources: sources.value, unrecorded })
  }

  async missing(): Promise<Result<readonly MissingSiteFiles[], Refusal>> {
    const sets = await this.#importedBundles.sets()
    const withdrawals = await this.#importedBundles.withdrawals()
    if (!sets.ok) return sets
    if (!withdrawals.ok) return withdrawals
    const { store } = this.#parts
    const found: MissingSiteFiles[] = []
    for (const [site, files] of sets.value) {
      const missing: SetEntry[] = []
      for (const file of files) {
        const { repository, path, sha256 } = file
        const place = recordKeyOf(repository, parseLayout(path))
        const local = await store.localFile(place)
        const stored = local === undefined ? await store.file(place) : ok(local)
        if (!stored.ok) return stored
        if (stored.value?.record.sums.sha256 === sha256) continue
        const isWithdrawn = withdrawals.value.get(nameOf(file))?.sha256 === sha256
        if (!isWithdrawn) missing.push(file)
      }
      found.push({ site, files: files.length, missing })
    }
    return ok(found)
  }
}
