import { streamOf } from '../../base/bytes.ts'
import type { PartialBlob } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { RemoteAnswer } from '../../slice/index.ts'
import { METADATA_BYTES_MAX } from '../model/metadata/metadata-hint.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { RecordKey } from '../store/partition-key.ts'
import { type FileRecord, INLINE_BODY_BYTES_MAX, type Origin, type Sums } from '../store/record.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import type { Admission } from '../write/admission.ts'
import { type BodyLimits, type Content, receiveBody } from '../write/deploy/request-body.ts'
import { serverActor } from '../write/entry-points.ts'
import type { ArrivingFile } from './arriving-file.ts'
import { type Decompress, type Encoding, encodingOf, fileIn } from './content-encoding.ts'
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
import type { Fault, Taken } from './upstream.ts'
import {
  type Expectation,
  expectationOf,
  overrideOf,
  type Requested,
  sumsAtOnce,
  verify,
} from './verification.ts'

/** What is known when a body begins to arrive. */
type Arrived = {
  readonly arriving: Arriving
  readonly answer: RemoteAnswer
  readonly expectation: Promise<Result<Expectation, Fault>>
  /** The checksums that the file had when it was here before. */
  readonly before: ExpectedSums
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

/** A file that an upstream sends. */
export type Arriving = Requested & {
  readonly place: RecordKey
  /** As in the `Origin` of its record. */
  readonly redirectedTo: string | undefined
  /** The copy that it replaces. */
  readonly existing: StoredFile | undefined
  /** Clients can read the file from now on: a large one, or one for which the disk has no room. */
  readonly begin: (file: ArrivingFile) => void
  /** What they read was not right after all. */
  readonly fail: () => void
  /** The waiting clients got the file, but it could not be stored. */
  readonly passedOn: (sums: Sums) => void
}

/**
 * For the latest bytes of all files that are being fetched. They are on the disk too as soon as 4
 * MiB are complete.
 */
const WINDOWS_BYTES_MAX = 16 * 1_024 * 1_024
const WINDOW_BYTES_MAX = 5 * 1_024 * 1_024

/**
 * Stores what upstreams send. A file gets a record, and so becomes visible, only after it was
 * verified.
 */
export class DownloadReceiver {
  readonly #parts: ReceiverParts
  #sharedBodies = 0

  constructor(parts: ReceiverParts) {
    this.#parts = parts
  }

  async take(arriving: Arriving, answer: RemoteAnswer): Promise<Taken> {
    const { headers, body, discard } = answer
    const { store, storage, uploadBytesMax } = this.#parts
    const isMetadata = arriving.layout.kind === 'metadata'
    const before = overrideOf(arriving) ? ok({}) : await storage.evicted(arriving.place)
    if (!before.ok || areDifferent(sumsAtOnce(arriving, answer), before.value)) {
      discard()
      return err({ by: 'us', refusal: before.ok ? changed(arriving) : before.error })
    }
    const metadataBytesMax = isBuildList(arriving.layout)
      ? BUILD_LIST_BYTES_MAX
      : METADATA_BYTES_MAX
    const length = headers['content-length']
    const arrived: Arrived = {
      arriving,
      answer,
      expectation: expectationOf(arriving, answer),
      before: before.value,
      timeMs: store.nowMs(),
      limits: {
        maxBytes: isMetadata ? metadataBytesMax : uploadBytesMax,
        ...(length === undefined ? {} : { sizeBytes: Number(length) }),
      },
    }
    const encoding = encodingOf(headers['content-encoding'])
    const { sizeBytes = 0, maxBytes } = arrived.limits
    const isLarge = sizeBytes > INLINE_BODY_BYTES_MAX && sizeBytes <= maxBytes
    if (isLarge && !isMetadata && encoding === undefined)
      return this.#takeShared(arrived, sizeBytes)
    const content = await receiveBody(body, store.blobs, arrived.limits)
    if (!content.ok) return err(faultOf(content.error))
    if (encoding === undefined) return this.#keepWhole(arrived, content.value)
    return this.#keepEncoded(arrived, content.value, encoding)
  }

  async #keepEncoded(arrived: Arrived, body: Content, encoding: Encoding): Promise<Taken> {
    const expected = await arrived.expectation
    if (!expected.ok) {
      await this.#parts.store.release(body)
      return expected
    }
    const { path } = arrived.arriving.layout
    const { maxBytes } = arrived.limits
    const labelled = { path, encoding, body, expected: expected.value.sums, maxBytes }
    const file = await fileIn(this.#parts, labelled)
    if (file.ok) return this.#keepWhole(arrived, file.value)
    if (file.error.kind !== 'interrupted') return err(faultOf(file.error))
    return err({
      by: 'file',
      reason: `the file has Content-Encoding ${encoding} but cannot be decompressed`,
    })
  }

  /** Keeps a file that has arrived whole. A long list of builds is verified, then shortened. */
  async #keepWhole(arrived: Arrived, content: Content): Promise<Taken> {
    const { arriving, answer } = arrived
    const isLong = isBuildList(arriving.layout) && content.sizeBytes > SHORT_BUILD_LIST_BYTES_MAX
    if (!isLong) return this.#keep(arrived, content)
    const { store, sleep } = this.#parts
    const mismatch = checksumMismatch(content.sums, sumsAtOnce(arriving, answer))
    const bytes = mismatch
      ? err<Fault>({ by: 'file', reason: mismatch })
      : await shortenBuildList(store.blobs, content.source, sleep)
    await store.release(content)
    if (!bytes.ok) return bytes
    const limits = { maxBytes: METADATA_BYTES_MAX }
    const short = await receiveBody(streamOf([bytes.value]), store.blobs, limits)
    if (!short.ok) return err(faultOf(short.error))
    return this.#keep({ ...arrived, expectation: Promise.resolve(ok({ sums: {} })) }, short.value)
  }

  /** Clients read the body while it is stored. On a full disk they still get it. */
  async #takeShared(arrived: Arrived, sizeBytes: number): Promise<Taken> {
    const { arriving, answer, expectation, limits } = arrived
    const { store } = this.#parts
    const body = this.#share(answer.body, sizeBytes)
    const { path } = arriving.layout
    const begin = (first: Uint8Array) => {
      if (isErrorPage(path, first)) return
      offer(arrived, body, sumsAtOnce(arriving, answer))
    }
    this.#sharedBodies += 1
    try {
      const begun = (stored: PartialBlob) => {
        body.storedIn(stored)
        void this.#verifyEarly(arrived, body, stored)
      }
      const content = await receiveBody(body.taken(begin), store.blobs, { ...limits, begun })
      const taken = content.ok
        ? await this.#keep(arrived, content.value, body)
        : err(faultOf(content.error))
      if (!content.ok && content.error.kind === 'no-space') {
        const sums = await body.passOn()
        if (sums !== undefined && (await hasChecksum(expectation, sums))) {
          arriving.passedOn(sums)
          body.verify(sums)
          return taken
        }
      }
      if (taken.ok) body.recorded()
      else {
        body.fail('the file could not be fetched')
        arriving.fail()
      }
      return taken
    } finally {
      this.#sharedBodies -= 1
      await body.close()
    }
  }

  /** Clients need not wait for the end of the file until all of it is on the disk. */
  async #verifyEarly(
    { expectation, before }: Arrived,
    body: SharedBody,
    { whole }: PartialBlob,
  ): Promise<void> {
    const blob = await whole
    if (blob === undefined) return
    const sums = { sha256: blob.digest, sha1: blob.sha1 }
    if ((await hasChecksum(expectation, sums)) && !areDifferent(sums, before)) body.verify(sums)
  }

  #share(source: AsyncIterable<Uint8Array>, sizeBytes: number): SharedBody {
    const windowBytesMax = () =>
      Math.min(WINDOW_BYTES_MAX, WINDOWS_BYTES_MAX / Math.max(1, this.#sharedBodies))
    return new SharedBody(source, sizeBytes, { blobs: this.#parts.store.blobs, windowBytesMax })
  }

  /** Verifies and records what has arrived. */
  async #keep(arrived: Arrived, content: Content, body?: SharedBody): Promise<Taken> {
    const { arriving, expectation, before } = arrived
    const { headers } = arrived.answer
    const expected = await expectation
    const received = { content, contentType: headers['content-type'] }
    const checked = expected.ok
      ? await verify(this.#parts.store.blobs, arriving, {
          ...received,
          expectation: expected.value,
        })
      : expected
    if (checked.ok && areDifferent(content.sums, before)) {
      await this.#parts.store.release(content)
      return err({ by: 'us', refusal: changed(arriving) })
    }
    if (checked.ok) {
      body?.store(content.sums)
      if (arriving.layout.kind !== 'metadata') this.#passOn(arrived, content)
      const { etag, 'last-modified': lastModified } = headers
      const { proxy, redirectedTo } = arriving
      const { url, standsInFor } = proxy
      const origin = { url, etag, lastModified, redirectedTo, standsInFor }
      const verified = expected.ok ? algorithmsOf(expected.value.sums) : []
      return this.#record(arrived, content, { origin, verified })
    }
    await this.#parts.store.release(content)
    return checked
  }

  /** If another node has recorded the file meanwhile, its record stays. */
  async #record(
    arrived: Arrived,
    content: Content,
    { origin, verified }: Pick<FileRecord, 'verified'> & { origin: Omit<Origin, 'checkedMs'> },
  ): Promise<Taken> {
    const { timeMs } = arrived
    const { proxy, layout, existing } = arrived.arriving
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
    return admitted.ok ? ok(undefined) : this.#unrecorded(arrived, content, admitted.error)
  }

  /**
   * Clients get a small file as soon as it is verified. They need not wait until it is on the disk.
   */
  #passOn(arrived: Arrived, { source, sums }: Content): void {
    if (source.kind !== 'inline') return
    offer(arrived, SharedBody.of(source.bytes, sums, this.#parts.store.blobs), sums)
  }

  #unrecorded(arrived: Arrived, content: Content, refusal: Refusal): Taken {
    const { arriving } = arrived
    if (refusal.kind === 'no-space' && content.source.kind === 'inline') {
      arriving.passedOn(content.sums)
      if (arriving.layout.kind === 'metadata') this.#passOn(arrived, content)
    }
    return err({ by: 'us', refusal })
  }
}

/** Lets the clients that wait for the file read it. */
function offer({ arriving, answer, timeMs }: Arrived, body: SharedBody, sums: Partial<Sums>): void {
  const repository = arriving.proxy.name
  const lastModified = answer.headers['last-modified']
  arriving.begin({
    kind: 'arriving',
    sizeBytes: body.sizeBytes,
    timeMs,
    sums,
    body,
    repository,
    lastModified,
    redirectedTo: arriving.redirectedTo,
    standsInFor: arriving.proxy.standsInFor,
  })
}

/** Like a release that changes here: whoever wants the new bytes has to say so. */
function changed({ proxy, layout }: Arriving): Refusal {
  const detail = `${layout.path} has changed at ${proxy.url} since '${proxy.name}' first fetched it. Release files must not change, so the new content was rejected.`
  return refusal('withheld', detail)
}

/** Whether a checksum is known, and the file has it. */
async function hasChecksum(expectation: Arrived['expectation'], sums: Sums): Promise<boolean> {
  const expected = await expectation
  if (!expected.ok || algorithmsOf(expected.value.sums).length === 0) return false
  return checksumMismatch(sums, expected.value.sums) === undefined
}

/** Whose fault it is that a body could not be taken in. */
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
