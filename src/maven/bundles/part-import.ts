import { streamOf } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type Frame, type Manifest, nameOf, type PartFile } from '../../bundle-format/index.ts'
import { parseLayout } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import { checkPath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { type CacheImport, declareAbsent } from '../proxy/index.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import { INLINE_BODY_BYTES_MAX } from '../store/record.ts'
import type { StoredFile } from '../store/store.ts'
import type { Admission } from '../write/admission.ts'
import type { Deployer } from '../write/deploy/deployer.ts'
import { interrupted } from '../write/deploy/request-body.ts'
import { serverActor } from '../write/entry-points.ts'
import type { Outbox } from '../write/outbox.ts'
import type { AdvisoriesState, BundledAdvisories } from './bundled-advisories.ts'
import type { ImportedBundles } from './imported-bundles.ts'
import type { MetadataImport } from './metadata-import.ts'
import { type NeededRepositories, neededRepositories } from './needed-repositories.ts'
import { importShares, type SharedClaimsParts } from './shared-claims.ts'
import type { WantedFiles } from './wanted-files.ts'
import type { WithdrawalImport } from './withdrawal-import.ts'

type PartImportParts = SharedClaimsParts & {
  readonly policy: DownloadPolicy
  readonly admission: Admission
  readonly outbox: Outbox
  readonly withdrawals: WithdrawalImport
  readonly metadata: MetadataImport
  readonly advisories: BundledAdvisories
  readonly deployer: Deployer
  readonly cacheImport: CacheImport
  readonly wanted: WantedFiles
  readonly importedBundles: ImportedBundles
  /**
   * Reports whether the cluster can store original deploy dates. Until it can, hosted files get
   * their import date.
   */
}

/** The changes that importing a part would make on this server. */
export type ExaminedPart = NeededRepositories & {
  /** The files that the client must send, as indexes into the manifest's file list. */
  readonly lacking: readonly number[]
  /** True if the client must also send the site's file list (the set). */
  readonly wantsSet: boolean
  /** Files that cannot be imported, with the reasons. */
  readonly refused: readonly { readonly name: string; readonly why: string }[]
  /** Files that a later part has withdrawn. */
  readonly withdrawn: readonly string[]
  /** Local files that this part moves to the trash. */
  readonly removes: readonly string[]
  /** Whether the part brings a file for which a build got a 404, which it may have cached. */
  readonly needsUpdate: boolean
  /** State of the part's advisories. Undefined if the part has none. */
  readonly advisories: AdvisoriesState | undefined
}

/**
 * The contents of a frame (the request body that carries a part): optionally the site's file list
 * (the set) and the advisories, followed by the files with these manifest indexes.
 */
export type FrameContents = {
  readonly files: readonly number[]
  readonly hasSet: boolean
  readonly hasAdvisories?: boolean
}

/** Number of concurrent writes of small files, which share their disk syncs. */
const WRITES_MAX = 64

/**
 * Publisher prefix of imported files. No token can have such a name, so no client gets the
 * publisher's permission to replace the files of a new release.
 */
const BUNDLE_PUBLISHER = 'bundle for '

/** Concurrent file lookups. */
const LOOKUPS_MAX = 64

/** Imports bundle parts. Parts can be imported in any order and any number of times. */
export class PartImport {
  readonly #parts: PartImportParts

  constructor(parts: PartImportParts) {
    this.#parts = parts
  }

  async examine(manifest: Manifest): Promise<Result<ExaminedPart, Refusal>> {
    const { importedBundles } = this.#parts
    const newestMs = await importedBundles.newestMs(manifest.site)
    if (!newestMs.ok) return newestMs
    const wantsSet = newestMs.value === undefined || newestMs.value < manifest.createdMs
    const hasNewerPart = (newestMs.value ?? 0) > manifest.createdMs
    const sets = hasNewerPart ? await importedBundles.sets() : undefined
    if (sets?.ok === false) return sets
    const newestSet = sets?.value.get(manifest.site) ?? []
    const newestFiles = new Map(newestSet.map((entry) => [nameOf(entry), entry]))
    const isOutdated = (file: PartFile) => {
      const listed = newestFiles.get(nameOf(file))
      return listed !== undefined && listed.sha256 !== file.sha256
    }
    const withdrawals = await importedBundles.withdrawals()
    if (!withdrawals.ok) return withdrawals
    const removes = await this.#parts.withdrawals.examine(manifest)
    if (!removes.ok) return removes
    const removedNames = new Set(removes.value)
    const { files, createdMs } = manifest
    const isWithdrawnLater = (file: PartFile) => {
      const withdrawal = withdrawals.value.get(nameOf(file))
      return withdrawal?.sha256 === file.sha256 && withdrawal.createdMs > createdMs
    }
    const lookUp = (file: PartFile) =>
      this.#lookUp(file, isOutdated(file), removedNames.has(nameOf(file)))
    const classified = await classifyFiles(files, lookUp, isWithdrawnLater)
    if (!classified.ok) return classified

    const needed = neededRepositories(files, this.#parts.repositories)
    const advisories = await this.#parts.advisories.examine(manifest)
    if (!advisories.ok) return advisories
    const arriving = classified.value.lacking.flatMap((index) => files[index]?.path ?? [])
    const needsUpdate = await this.#parts.wanted.wasAnyNotFound(arriving)
    if (!needsUpdate.ok) return needsUpdate
    return ok({
      ...classified.value,
      needsUpdate: needsUpdate.value,
      removes: removes.value,
      wantsSet,
      advisories: advisories.value,
      ...needed,
    })
  }

  /**
   * Stores the frame's files, each as soon as it is complete and its digest matches. A rejected
   * file is skipped, and the next `examine` lists it as `refused` or `lacking`.
   */
  async importFrom(
    manifest: Manifest,
    contents: FrameContents,
    frame: Frame,
  ): Promise<Result<void, Refusal>> {
    const inFlight = new Set<Promise<void>>()
    try {
      const result = await this.#importFiles(manifest, contents, frame, inFlight)
      if (!result.ok) return result
    } catch (cause) {
      return err(interrupted(cause))
    } finally {
      await Promise.all(inFlight)
    }
    return this.#finish(manifest, contents)
  }

  async #importFiles(
    manifest: Manifest,
    contents: FrameContents,
    frame: Frame,
    inFlight: Set<Promise<void>>,
  ): Promise<Result<void, Refusal>> {
    let failure: Refusal | undefined
    if (contents.hasSet) {
      const list = frame.file(manifest.set.sizeBytes)
      const kept = await this.#parts.importedBundles.keepSet(manifest, list)
      if (!kept.ok) return kept
    }
    // Apply withdrawals first, because the part may contain new content for the same paths.
    const actor = serverActor('withdrawal', BUNDLE_PUBLISHER + manifest.site)
    const withdrawn = await this.#parts.withdrawals.importFrom(manifest, actor)
    if (!withdrawn.ok) return withdrawn
    if (contents.hasAdvisories) {
      const result = await this.#parts.advisories.importFrom(manifest, frame)
      if (!result.ok) return result
    }
    for (const index of contents.files) {
      const file = manifest.files[index]
      if (file === undefined || failure !== undefined) break
      const body = await nextBody(frame, file.sizeBytes)
      const write = this.#store(manifest, file, body.bytes).then((stored) => {
        inFlight.delete(write)
        if (!stored.ok && !PER_FILE_ERRORS.has(stored.error.kind)) failure = stored.error
      })
      inFlight.add(write)
      await Promise.race([body.consumed, write])
      if (inFlight.size >= WRITES_MAX) await Promise.race(inFlight)
    }
    await Promise.all(inFlight)
    return failure === undefined ? ok(undefined) : err(failure)
  }

  /** Imports the rest of the manifest: metadata, recorded 404s and shared claims. */
  async #finish(manifest: Manifest, { hasSet }: FrameContents): Promise<Result<void, Refusal>> {
    const listed = await this.#parts.metadata.importFrom(manifest)
    if (!listed.ok) return listed
    const declared = await declareAbsent(this.#parts.store, manifest.absent ?? [])
    if (!declared.ok) return declared
    // Only the newest part comes with its set. An older one has no news about recent requests.
    if (hasSet) await this.#parts.wanted.forgetRequests(manifest.absent ?? [])
    await this.#parts.outbox.confirm()
    return importShares(this.#parts, manifest.versions ?? [], BUNDLE_PUBLISHER + manifest.site)
  }

  /**
   * Returns the local file to keep, undefined if the part's file is needed, or an error if it
   * cannot be imported. `isOutdated` means that a later part lists different content for the file.
   * `isPathFreed` means that this part withdraws the file that is currently at the path.
   */
  async #lookUp(
    file: PartFile,
    isOutdated: boolean,
    isPathFreed: boolean,
  ): Promise<Result<StoredFile | undefined, Refusal>> {
    const { repositories, store, policy, admission } = this.#parts
    const checked = checkPath(file.path)
    if (!checked.ok) return refuse('invalid', checked.error.detail)
    const blocked = policy.checkBlocks(parseLayout(file.path), file)
    if (blocked !== undefined) return err(blocked)
    const found = repositories.find(file.repository)
    if (!found.ok) return ok(undefined)
    const expectedType = file.origin === undefined ? 'hosted' : 'proxy'
    if (found.value.type !== expectedType) {
      const actual = `'${file.repository}' is a ${found.value.type} repository on this server`
      return refuse(
        'policy',
        `${actual}, but was a ${expectedType} repository on the server that exported the file.`,
      )
    }
    const layout = parseLayout(file.path)
    const allowed = admission.check(
      { actor: serverActor('bundle'), repository: found.value },
      layout,
    )
    if (!allowed.ok) return allowed
    if (isPathFreed) return ok(undefined)
    const place = recordKeyOf(file.repository, layout)
    // Check the local replica first, because after an earlier import it has most of the part's
    // files.
    const local = await store.localFile(place)
    if (local?.record.sums.sha256 === file.sha256) return ok(local)
    const existing = await store.file(place)
    if (!existing.ok || existing.value === undefined) return existing
    const { sums, origin, publisher } = existing.value.record
    if (sums.sha256 === file.sha256) return existing
    const isDeployedHere = origin === undefined && !publisher.startsWith(BUNDLE_PUBLISHER)
    if (isImmutable(layout) || isDeployedHere) {
      const remove = `aether delete ${shellWord(file.path)} --repository ${shellWord(file.repository)}`
      return refuse(
        'exists',
        "The file already exists with different content. To import the bundle's copy, " +
          `first run: ${remove}`,
      )
    }
    const isLocalCopyCurrent =
      origin !== undefined && (file.origin?.checkedMs ?? 0) <= origin.checkedMs
    if (isOutdated || isLocalCopyCurrent) return existing
    return ok(undefined)
  }

  async #store(
    { site }: Manifest,
    file: PartFile,
    body: AsyncIterableIterator<Uint8Array, undefined>,
  ): Promise<Result<unknown, Refusal>> {
    const { repositories, deployer, cacheImport, store } = this.#parts
    const { repository, path, sha256, origin } = file
    if (origin !== undefined) {
      // Keep the date that the file has on the exporting server.
      const { lastModified = new Date(file.timeMs).toUTCString() } = origin
      const actor = serverActor('copy', BUNDLE_PUBLISHER + site)
      const imported = {
        actor,
        repository,
        path,
        sums: { sha256 },
        // An offline proxy recognizes a bundle's files by their check time.
        origin: { ...origin, lastModified, checkedMs: Math.max(origin.checkedMs, 1) },
      }
      return cacheImport.take(imported, () => body)
    }
    const hosted = repositories.findHosted(repository)
    if (!hosted.ok) return hosted
    const content = await deployer.receiveBody(body)
    if (!content.ok) return content
    if (content.value.sums.sha256 !== sha256) {
      await store.release(content.value)
      return refuse('mismatch', `${path} was damaged in transit.`)
    }
    const actor = serverActor('bundle', BUNDLE_PUBLISHER + site)
    const history = { deployedMs: file.timeMs }
    const request = { repository: hosted.value, path, actor, history }
    return deployer.storeAll([{ request, content: content.value }])
  }
}

/** Errors that affect only one file. Any other error aborts the import. */
const PER_FILE_ERRORS: ReadonlySet<Refusal['kind']> = new Set([
  'invalid',
  'policy',
  'not-found',
  'read-only',
  'exists',
  'mismatch',
  'precondition',
  'too-large',
  'blocked',
])

/** Finds the files that are needed, rejected or withdrawn. The others are already stored. */
async function classifyFiles(
  files: readonly PartFile[],
  lookUp: (file: PartFile) => Promise<Result<StoredFile | undefined, Refusal>>,
  isWithdrawnLater: (file: PartFile) => boolean,
): Promise<Result<Pick<ExaminedPart, 'lacking' | 'refused' | 'withdrawn'>, Refusal>> {
  const lacking: number[] = []
  const refused: { name: string; why: string }[] = []
  const withdrawn: string[] = []
  for (let at = 0; at < files.length; at += LOOKUPS_MAX) {
    const batch = files.slice(at, at + LOOKUPS_MAX)
    const lookups = await Promise.all(
      batch.map(async (file, offset) => ({ file, index: at + offset, found: await lookUp(file) })),
    )
    for (const { file, index, found } of lookups) {
      if (!found.ok && !PER_FILE_ERRORS.has(found.error.kind)) return found
      if (isWithdrawnLater(file)) withdrawn.push(nameOf(file))
      else if (!found.ok) refused.push({ name: nameOf(file), why: found.error.detail })
      else if (found.value === undefined) lacking.push(index)
    }
  }
  return ok({ lacking, refused, withdrawn })
}

function refuse(
  kind: Refusal['kind'],
  detail: string,
): { readonly ok: false; readonly error: Refusal } {
  return { ok: false, error: refusal(kind, detail) }
}

type Body = {
  readonly bytes: AsyncIterableIterator<Uint8Array, undefined>
  /** Resolves when the body has been consumed, and the frame's next file can be read. */
  readonly consumed: Promise<void>
}

/**
 * Returns the body of the frame's next file. A small file is buffered, so that it can be written
 * while the next file arrives.
 */
async function nextBody(frame: Frame, sizeBytes: number): Promise<Body> {
  const bytes = frame.file(sizeBytes)
  if (sizeBytes <= INLINE_BODY_BYTES_MAX) {
    const pieces: Uint8Array[] = []
    for await (const piece of bytes) pieces.push(piece.slice())
    return { bytes: streamOf(pieces), consumed: Promise.resolve() }
  }
  const { promise, resolve } = Promise.withResolvers<void>()
  async function* streamAndSignalEnd(): AsyncGenerator<Uint8Array, undefined> {
    try {
      yield* bytes
    } finally {
      resolve()
    }
  }
  return { bytes: streamAndSignalEnd(), consumed: promise }
}
