import type { FileHistory } from '../../api-types/import.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import { CHECKSUM_ALGORITHMS } from '../model/checksum.ts'
import {
  type ArtifactPath,
  type MetadataPath,
  type OtherPath,
  parseLayout,
} from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import { METADATA_BYTES_MAX, parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import { FILE_CONTENDED, type Refusal, refusal } from '../model/refusal.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { isFetched } from '../policy/private-groups.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { FileRecord, Origin } from '../store/record.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import type { Admission } from '../write/admission.ts'
import { type AnnouncedSums, CheckedBody } from '../write/deploy/announced-sums.ts'
import { importedFields } from '../write/deploy/imported-fields.ts'
import { type Content, receiveBody } from '../write/deploy/request-body.ts'
import type { Stored } from '../write/deploy/upload.ts'
import type { Actor } from '../write/entry-points.ts'
import { END_BYTES, formatError } from './download-validation.ts'
import { START_BYTES } from './error-page.ts'

type CacheImportParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly admission: Admission
  readonly policy: DownloadPolicy
  readonly uploadBytesMax: number
}

/** An upstream file that was fetched elsewhere, for example by another cluster or a build tool. */
export type ImportedCopy = {
  readonly actor: Actor<'copy' | 'server'>
  /** The proxy repository to import the file into. */
  readonly repository: string
  readonly path: string
  /** Checksums that the content must match. */
  readonly sums: AnnouncedSums
  /**
   * The file's origin, by default the repository's upstream URL. Without `checkedMs`, a mutable
   * file is refreshed on its first use.
   */
  readonly origin?: Partial<Origin>
  /**
   * The file's history. Its date becomes the upstream's date, and its last download determines the
   * eviction order.
   */
  readonly history?: FileHistory | undefined
}

type CacheImportRequest = {
  readonly proxy: ProxyRepository
  readonly layout: ArtifactPath | MetadataPath | OtherPath
  readonly existing: StoredFile | undefined
  /**
   * Whether policy, such as `private_groups`, forbids serving the existing copy until an import
   * confirms its content.
   */
  readonly isRestricted: boolean
  readonly origin: Origin
  readonly history: FileHistory | undefined
}

/**
 * Imports files as if a proxy repository had fetched them, so that it can serve them without ever
 * reaching its upstream.
 */
export class CacheImport {
  readonly #parts: CacheImportParts

  constructor(parts: CacheImportParts) {
    this.#parts = parts
  }

  /**
   * Stores the file durably. It never changes the content of an immutable file. The body is not
   * opened if the existing copy is known to be up to date and may be served.
   */
  async take(
    file: ImportedCopy,
    openBody: () => AsyncIterableIterator<Uint8Array, undefined>,
  ): Promise<Result<Stored, Refusal>> {
    const request = await this.#prepare(file)
    if (!request.ok) return request
    const { layout, existing, origin } = request.value
    const { path } = file
    const keepsExisting =
      existing && !isImmutable(layout) && !wasCheckedLater(origin, existing.record)
    const isUpToDate = keepsExisting || hasSameSums(existing, file.sums)
    if (isUpToDate && !request.value.isRestricted) return this.#keep(request.value, file)
    const { store, uploadBytesMax } = this.#parts
    const isMetadata = layout.kind === 'metadata'
    const maxBytes = isMetadata ? METADATA_BYTES_MAX : uploadBytesMax
    // SHA-1 and SHA-256 are computed anyway while the body is received.
    const { sha1, sha256, ...otherSums } = file.sums
    const checkedBody = new CheckedBody(openBody(), otherSums)
    const content = await receiveBody(checkedBody, store.blobs, { maxBytes })
    if (!content.ok) return checkedBody.refusal === undefined ? content : err(checkedBody.refusal)
    const { sums } = content.value
    const matchesSha1 = sha1 === undefined || sha1 === sums.sha1
    const matchesSha256 = sha256 === undefined || sha256 === sums.sha256
    if (!matchesSha1 || !matchesSha256) {
      await store.release(content.value)
      return err(refusal('invalid', `${path} does not match the checksum in the request.`))
    }
    const needsStoring = await this.#needsStoring(request.value, content.value, file.sums)
    if (needsStoring.ok && needsStoring.value)
      return this.#store(request.value, content.value, file)
    await store.release(content.value)
    return needsStoring.ok ? this.#keep(request.value, file) : needsStoring
  }

  /** Accepts a file that needs no write, unless the checksum of the existing copy is blocked. */
  #keep(
    { proxy, layout, existing }: CacheImportRequest,
    { actor, path }: ImportedCopy,
  ): Result<Stored, Refusal> {
    const { admission } = this.#parts
    const allowed = admission.check({ actor, repository: proxy }, layout, existing?.record.sums)
    return allowed.ok ? ok({ outcome: 'unchanged', path }) : allowed
  }

  async #prepare({
    actor,
    repository,
    path,
    origin,
    history,
  }: ImportedCopy): Promise<Result<CacheImportRequest, Refusal>> {
    const found = this.#parts.repositories.find(repository)
    if (!found.ok) return found
    const proxy = found.value
    if (proxy.type !== 'proxy') {
      return err(refusal('policy', `'${repository}' is not a proxy repository.`))
    }
    const layout = parseLayout(path)
    if (layout.kind === 'checksum') {
      return err(refusal('invalid', `${path} is generated by the server and cannot be uploaded.`))
    }
    const allowed = this.#parts.admission.check({ actor, repository: proxy }, layout)
    if (!allowed.ok) return allowed
    const place = recordKeyOf(repository, layout)
    const existing = await this.#parts.store.file(place)
    if (!existing.ok) return existing
    const lastModified = history?.deployedMs && new Date(history.deployedMs).toUTCString()
    const fullOrigin = {
      url: proxy.url,
      checkedMs: 0,
      ...(lastModified && { lastModified }),
      ...origin,
    }
    const record = existing.value?.record
    const restriction =
      record &&
      isFetched(record) &&
      this.#parts.policy.restrictionOnCopy(repository, layout, record)
    return ok({
      proxy,
      layout,
      existing: existing.value,
      isRestricted: Boolean(restriction),
      origin: fullOrigin,
      history,
    })
  }

  /**
   * Reports whether the content needs to be stored. Fails if it is invalid, or conflicts with an
   * immutable file.
   */
  async #needsStoring(
    { proxy, layout, existing, isRestricted }: CacheImportRequest,
    content: Content,
    expected: AnnouncedSums,
  ): Promise<Result<boolean, Refusal>> {
    const { path } = layout
    if (existing?.record.sums.sha256 === content.sums.sha256) return ok(isRestricted)
    if (existing !== undefined && isImmutable(layout)) {
      const from = showUpstreamUrl(existing.record.origin?.url ?? proxy.url)
      const detail = `'${proxy.name}' already has ${path} with different content, from ${from}.`
      return err(refusal('exists', detail))
    }
    const formatProblem = await this.#validate(layout, content, expected)
    if (!formatProblem.ok) return formatProblem
    if (formatProblem.value !== undefined)
      return err(refusal('invalid', `${path}: ${formatProblem.value}.`))
    return ok(true)
  }

  async #store(
    { proxy, layout, existing, origin, history }: CacheImportRequest,
    { sizeBytes, sums, source, reference }: Content,
    { actor, path, sums: expected }: ImportedCopy,
  ): Promise<Result<Stored, Refusal>> {
    const { store, admission } = this.#parts
    const timeMs = store.nowMs()
    const imported = history && importedFields(history, timeMs).imported
    const record: FileRecord = {
      sizeBytes,
      timeMs,
      sums,
      mismatched: [],
      origin,
      isBrought: true,
      verified: CHECKSUM_ALGORITHMS.filter((algorithm) => expected[algorithm] !== undefined),
      inline: source.kind === 'inline',
      publisher: proxy.name,
      ...(reference === undefined ? {} : { reference }),
      ...(imported && { imported }),
      ...(imported?.downloadedMs ? { usedMs: imported.downloadedMs } : {}),
    }
    const admitted = await admission.admitCopy(
      { actor, repository: proxy },
      { layout, record, source, existing },
    )
    if (!admitted.ok) return admitted
    if (admitted.value === 'conflict') return FILE_CONTENDED
    return ok({ outcome: existing === undefined ? 'created' : 'replaced', path })
  }

  /**
   * Returns the file's format error, if any. Metadata is always parsed. Other files are examined
   * only if the import announces no checksum.
   */
  async #validate(
    layout: CacheImportRequest['layout'],
    { source, sizeBytes }: Content,
    expected: AnnouncedSums,
  ): Promise<Result<string | undefined, Refusal>> {
    const { blobs } = this.#parts.store
    if (layout.kind === 'metadata') {
      const bytes = await readContent(blobs, source)
      if (!bytes.ok) return bytes
      const parsed = parseMetadataHint(bytes.value)
      return ok(parsed.ok ? undefined : parsed.error.detail.replace(/\.$/, ''))
    }
    if (Object.keys(expected).length > 0) return ok(undefined)
    const start = await readContent(blobs, source, {
      start: 0,
      end: Math.min(START_BYTES, sizeBytes),
    })
    if (!start.ok) return start
    const endRange = { start: Math.max(0, sizeBytes - END_BYTES), end: sizeBytes }
    const end = await readContent(blobs, source, endRange)
    return end.ok ? ok(formatError(layout.path, start.value, end.value)) : end
  }
}

function wasCheckedLater({ checkedMs }: Origin, { origin }: FileRecord): boolean {
  return checkedMs > (origin?.checkedMs ?? 0)
}

/** Reports whether the existing file is known to have the announced checksums. */
function hasSameSums(existing: StoredFile | undefined, announced: AnnouncedSums): boolean {
  const storedSums = existing?.record.sums
  const common = CHECKSUM_ALGORITHMS.filter((each) => storedSums?.[each] && announced[each])
  return common.length > 0 && common.every((each) => storedSums?.[each] === announced[each])
}
