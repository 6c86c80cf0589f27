import { streamOf } from '../../base/bytes.ts'
import type { PartialBlob } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import type { RemoteResponse } from '../../slice/index.ts'
import { METADATA_BYTES_MAX } from '../model/metadata/metadata-hint.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { RecordKey } from '../store/partition-key.ts'
import { type FileRecord, INLINE_BODY_BYTES_MAX, type Origin, type Sums } from '../store/record.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import type { Admission } from '../write/admission.ts'
import { type BodyLimits, type Content, receiveBody } from '../write/deploy/request-body.ts'
import { serverActor } from '../write/entry-points.ts'
import type { ArrivingFile } from './arriving-file.ts'
import { type Decompress, type Encoding, encodingOf, extractFile } from './content-encoding.ts'
import {
  algorithmsOf,
  areDifferent,
  checksumMismatch,
  type ExpectedSums,
} from './download-validation.ts'
import { isErrorPage } from './error-page.ts'
import {
  BUILD_LIST_BYTES_MAX,
  isBuildList,
  SHORT_BUILD_LIST_BYTES_MAX,
  shortenBuildList,
} from './long-build-lists.ts'
import type { ProxyStorage } from './proxy-storage.ts'
import { SharedBody } from './shared-body.ts'
import type { Fault, ReceiveResult } from './upstream.ts'
import {
  type Expectation,
  fetchExpectation,
  knownSums,
  overrideOf,
  type RequestedFile,
  verify,
} from './verification.ts'

/** The state of a download whose body has begun to arrive. */
type Download = {
  readonly incoming: IncomingFile
  readonly response: RemoteResponse
  readonly expectation: Promise<Result<Expectation, Fault>>
  /** The checksums of an earlier, evicted copy of the file. */
  readonly earlierSums: ExpectedSums
  readonly limits: BodyLimits
  readonly timeMs: number
}

type ReceiverParts = {
  readonly store: ArtifactStore
  readonly storage: ProxyStorage
  readonly admission: Admission
  readonly uploadBytesMax: number
  readonly decompress: Decompress
  readonly sleep: (ms: number) => Promise<void>
}

/** A file that an upstream is sending, with the callbacks that report its progress. */
export type IncomingFile = RequestedFile & {
  readonly place: RecordKey
  /** The redirect target, if it belongs to another proxy. See `Origin`. */
  readonly redirectedTo: string | undefined
  /** The cached copy that the download replaces. */
  readonly existing: StoredFile | undefined
  /** Called when clients can start to read the file, which may be before it is stored. */
  readonly onReadable: (file: ArrivingFile) => void
  /** Called if the download fails after clients may have started to read it. */
  readonly onFailure: () => void
  /** Called if the file could not be stored, and is only passed on to the waiting clients. */
  readonly onPassThrough: (sums: Sums) => void
}

/**
 * Memory budgets for the latest bytes of all shared downloads together, and of one download. The
 * second exceeds one chunk (4 MiB), because bytes reach the disk only when a chunk is complete.
 */
const ALL_WINDOWS_BYTES_MAX = 16 * 1_024 * 1_024
const WINDOW_BYTES_MAX = 5 * 1_024 * 1_024

/**
 * Stores the files that upstreams send. A file gets its record, which makes it visible, only after
 * it is verified.
 */
export class DownloadReceiver {
  readonly #parts: ReceiverParts
  #sharedBodyCount = 0

  constructor(parts: ReceiverParts) {
    this.#parts = parts
  }

  async receive(incoming: IncomingFile, response: RemoteResponse): Promise<ReceiveResult> {
    const { headers, body, discard } = response
    const { store, storage, uploadBytesMax } = this.#parts
    const isMetadata = incoming.layout.kind === 'metadata'
    const evicted = overrideOf(incoming) ? ok({}) : await storage.evictedSums(incoming.place)
    if (!evicted.ok) {
      discard()
      return err({ by: 'us', refusal: evicted.error })
    }
    if (areDifferent(knownSums(incoming, response), evicted.value)) {
      discard()
      return err({ by: 'us', refusal: changedReleaseRefusal(incoming) })
    }
    const metadataBytesMax = isBuildList(incoming.layout)
      ? BUILD_LIST_BYTES_MAX
      : METADATA_BYTES_MAX
    const length = headers['content-length']
    const download: Download = {
      incoming,
      response,
      expectation: fetchExpectation(incoming, response),
      earlierSums: evicted.value,
      timeMs: store.nowMs(),
      limits: {
        maxBytes: isMetadata ? metadataBytesMax : uploadBytesMax,
        ...(length === undefined ? {} : { sizeBytes: Number(length) }),
      },
    }
    const encoding = encodingOf(headers['content-encoding'])
    const { sizeBytes = 0, maxBytes } = download.limits
    const isLarge = sizeBytes > INLINE_BODY_BYTES_MAX && sizeBytes <= maxBytes
    if (isLarge && !isMetadata && encoding === undefined)
      return this.#receiveShared(download, sizeBytes)
    const content = await receiveBody(body, store.blobs, download.limits)
    if (!content.ok) return err(faultOf(content.error))
    if (encoding === undefined) return this.#storeReceived(download, content.value)
    return this.#storeEncoded(download, content.value, encoding)
  }

  async #storeEncoded(
    download: Download,
    body: Content,
    encoding: Encoding,
  ): Promise<ReceiveResult> {
    const expected = await download.expectation
    if (!expected.ok) {
      await this.#parts.store.release(body)
      return expected
    }
    const { path } = download.incoming.layout
    const { maxBytes } = download.limits
    const encoded = { path, encoding, body, expected: expected.value.sums, maxBytes }
    const file = await extractFile(this.#parts, encoded)
    if (file.ok) return this.#storeReceived(download, file.value)
    if (file.error.kind !== 'interrupted') return err(faultOf(file.error))
    return err({
      by: 'file',
      reason: `the file has Content-Encoding ${encoding} but cannot be decompressed`,
    })
  }

  /**
   * Stores a fully received file. A SNAPSHOT's metadata with a long list of builds is first checked
   * against its known checksums, and then shortened.
   */
  async #storeReceived(download: Download, content: Content): Promise<ReceiveResult> {
    const { incoming, response } = download
    const isLong = isBuildList(incoming.layout) && content.sizeBytes > SHORT_BUILD_LIST_BYTES_MAX
    if (!isLong) return this.#verifyAndRecord(download, content)
    const { store, sleep } = this.#parts
    const mismatch = checksumMismatch(content.sums, knownSums(incoming, response))
    if (mismatch !== undefined) {
      await store.release(content)
      return err({ by: 'file', reason: mismatch })
    }
    const bytes = await shortenBuildList(store.blobs, content.source, sleep)
    await store.release(content)
    if (!bytes.ok) return bytes
    const limits = { maxBytes: METADATA_BYTES_MAX }
    const short = await receiveBody(streamOf([bytes.value]), store.blobs, limits)
    if (!short.ok) return err(faultOf(short.error))
    // The upstream's checksums do not apply to the shortened list.
    const expectation = Promise.resolve(ok({ sums: {} }))
    return this.#verifyAndRecord({ ...download, expectation }, short.value)
  }

  /**
   * Stores a body while clients read it. If the disk is full, they still receive the file, provided
   * that its start is still in memory and it matches an expected checksum.
   */
  async #receiveShared(download: Download, sizeBytes: number): Promise<ReceiveResult> {
    const { incoming, response, limits } = download
    const { store } = this.#parts
    const body = this.#share(response.body, sizeBytes)
    const { path } = incoming.layout
    const onFirstBytes = (first: Uint8Array) => {
      if (isErrorPage(path, first)) return
      offer(download, body, knownSums(incoming, response))
    }
    this.#sharedBodyCount += 1
    try {
      const onBlobStarted = (stored: PartialBlob) => {
        body.setPartialBlob(stored)
        void this.#verifyEarly(download, body, stored)
      }
      const content = await receiveBody(body.streamForStorage(onFirstBytes), store.blobs, {
        ...limits,
        onBlobStarted,
      })
      const result = content.ok
        ? await this.#verifyAndRecord(download, content.value, body)
        : err(faultOf(content.error))
      if (!content.ok && content.error.kind === 'no-space') {
        const sums = await body.passThrough()
        if (sums !== undefined && (await isVerifiedBySums(download, sums))) {
          incoming.onPassThrough(sums)
          body.verify(sums)
          return result
        }
      }
      if (result.ok) body.markRecorded()
      else {
        body.fail('the file could not be fetched')
        incoming.onFailure()
      }
      return result
    } finally {
      this.#sharedBodyCount -= 1
      await body.close()
    }
  }

  /** Verifies the body once it is received, so that clients need not wait until it is stored. */
  async #verifyEarly(download: Download, body: SharedBody, { whole }: PartialBlob): Promise<void> {
    const blob = await whole
    if (blob === undefined) return
    const sums = { sha256: blob.digest, sha1: blob.sha1 }
    if (await isVerifiedBySums(download, sums)) body.verify(sums)
  }

  #share(source: AsyncIterable<Uint8Array>, sizeBytes: number): SharedBody {
    const windowBytesMax = () =>
      Math.min(WINDOW_BYTES_MAX, ALL_WINDOWS_BYTES_MAX / Math.max(1, this.#sharedBodyCount))
    return new SharedBody(source, sizeBytes, { blobs: this.#parts.store.blobs, windowBytesMax })
  }

  /** Verifies the received content, and writes its record. */
  async #verifyAndRecord(
    download: Download,
    content: Content,
    body?: SharedBody,
  ): Promise<ReceiveResult> {
    const { incoming, expectation, earlierSums } = download
    const { headers } = download.response
    const expected = await expectation
    if (!expected.ok) {
      await this.#parts.store.release(content)
      return expected
    }
    const received = { content, contentType: headers['content-type'], expectation: expected.value }
    const checked = await verify(this.#parts.store.blobs, incoming, received)
    if (!checked.ok) {
      await this.#parts.store.release(content)
      return checked
    }
    if (areDifferent(content.sums, earlierSums)) {
      await this.#parts.store.release(content)
      return err({ by: 'us', refusal: changedReleaseRefusal(incoming) })
    }

    body?.markStored(content.sums)
    if (incoming.layout.kind !== 'metadata' && content.source.kind === 'inline') {
      this.#offerInline(download, content)
      // The clients' responses go first, so that a build continues while the record is written.
      await this.#parts.sleep(0)
    }
    const { etag, 'last-modified': lastModified } = headers
    const { proxy, redirectedTo } = incoming
    const { url, standsInFor } = proxy
    const origin = { url, etag, lastModified, redirectedTo, standsInFor }
    const verified = algorithmsOf(expected.value.sums)
    return this.#record(download, content, { origin, verified })
  }

  /** Writes the file's record. If another node has written one meanwhile, that record is kept. */
  async #record(
    download: Download,
    content: Content,
    { origin, verified }: Pick<FileRecord, 'verified'> & { origin: Omit<Origin, 'checkedMs'> },
  ): Promise<ReceiveResult> {
    const { timeMs } = download
    const { proxy, layout, existing } = download.incoming
    const { sizeBytes, sums, source, reference } = content
    const record: FileRecord = {
      sizeBytes,
      timeMs,
      sums,
      verified,
      mismatched: [],
      inline: source.kind === 'inline',
      publisher: proxy.name,
      ...(reference === undefined ? {} : { reference }),
      origin: { ...origin, checkedMs: timeMs },
    }
    const admitted = await this.#parts.admission.admitCopy(
      { actor: serverActor('fetch'), repository: proxy },
      { layout, record, source, existing },
    )
    return admitted.ok ? ok(undefined) : this.#handleRecordError(download, content, admitted.error)
  }

  /** Offers a small, verified file to the waiting clients before it is stored. */
  #offerInline(download: Download, { source, sums }: Content): void {
    if (source.kind !== 'inline') return
    offer(download, SharedBody.of(source.bytes, sums, this.#parts.store.blobs), sums)
  }

  /** Returns the error of a failed write. On a full disk, clients still receive a small file. */
  #handleRecordError(download: Download, content: Content, refusal: Refusal): ReceiveResult {
    const { incoming } = download
    if (refusal.kind === 'no-space' && content.source.kind === 'inline') {
      incoming.onPassThrough(content.sums)
      // Files other than metadata were offered before the write.
      if (incoming.layout.kind === 'metadata') this.#offerInline(download, content)
    }
    return err({ by: 'us', refusal })
  }
}

/** Lets the waiting clients read the file. */
function offer(
  { incoming, response, timeMs }: Download,
  body: SharedBody,
  sums: Partial<Sums>,
): void {
  const repository = incoming.proxy.name
  const lastModified = response.headers['last-modified']
  incoming.onReadable({
    kind: 'arriving',
    sizeBytes: body.sizeBytes,
    timeMs,
    sums,
    body,
    repository,
    lastModified,
    redirectedTo: incoming.redirectedTo,
    standsInFor: incoming.proxy.standsInFor,
  })
}

/**
 * Returns the error for a release that has changed upstream. As for a hosted release, new content
 * is accepted only on explicit request.
 */
function changedReleaseRefusal({ proxy, layout }: IncomingFile): Refusal {
  const detail = `${layout.path} has changed at ${showUpstreamUrl(proxy.url)} since '${proxy.name}' first fetched it. Release files must not change, so the new content was rejected.`
  return refusal('withheld', detail)
}

/**
 * Reports whether there is an expected checksum, and `sums` match both it and the checksums of any
 * evicted copy.
 */
async function isVerifiedBySums(
  { expectation, earlierSums }: Download,
  sums: Sums,
): Promise<boolean> {
  const expected = await expectation
  if (!expected.ok || algorithmsOf(expected.value.sums).length === 0) return false
  if (areDifferent(sums, earlierSums)) return false
  return checksumMismatch(sums, expected.value.sums) === undefined
}

/** Attributes an error in receiving a body to the upstream, the file or this server. */
function faultOf(refusal: Refusal): Fault {
  switch (refusal.kind) {
    case 'interrupted':
      return {
        by: 'upstream',
        reason: 'the download was interrupted',
        isSilent: true,
        maySkip: true,
      }
    case 'invalid':
    case 'too-large':
      return { by: 'file', reason: `the file has the wrong size: ${refusal.detail}` }
    default:
      return { by: 'us', refusal }
  }
}
