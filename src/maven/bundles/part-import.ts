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
import { type SharedClaimsParts, takeShares } from './shared-claims.ts'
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
  readonly importedBundles: ImportedBundles
  /** Until this holds, hosted files get the date of their import. */
  readonly keepsHistory: () => Promise<boolean>
}

/** What a part would change here. Files are named by their place in its manifest. */
export type Examined = NeededRepositories & {
  /** Files to send. */
  readonly lacking: readonly number[]
  /** The list of the set is wanted too. */
  readonly wantsSet: boolean
  /** Files that cannot be taken in, and why. */
  readonly refused: readonly { readonly name: string; readonly why: string }[]
  /** Files that a later part has withdrawn. */
  readonly withdrawn: readonly string[]
  /** Files here that this part moves to the trash. */
  readonly removes: readonly string[]
  /** Of a part with advisories. */
  readonly advisories: AdvisoriesState | undefined
}

/** What a frame has: the list of the set and the advisories perhaps, then these files. */
export type Sending = {
  readonly files: readonly number[]
  readonly hasSet: boolean
  readonly hasAdvisories?: boolean
}

/** Writes of small files under way at the same time: they are synced together. */
const WRITES_MAX = 64

/** No token has such a name, so nobody can replace an imported file while its version is new. */
const BUNDLE_PUBLISHER = 'bundle for '

/** Files looked up at the same time. */
const LOOKUPS_MAX = 64

/** Takes in the parts of bundles, in any order and any number of times. */
export class PartImport {
  readonly #parts: PartImportParts

  constructor(parts: PartImportParts) {
    this.#parts = parts
  }

  async examine(manifest: Manifest): Promise<Result<Examined, Refusal>> {
    const { importedBundles } = this.#parts
    const newestMs = await importedBundles.newestMs(manifest.site)
    if (!newestMs.ok) return newestMs
    const wantsSet = newestMs.value === undefined || newestMs.value < manifest.createdMs
    const isOld = (newestMs.value ?? 0) > manifest.createdMs
    const sets = isOld ? await importedBundles.sets() : undefined
    if (sets?.ok === false) return sets
    const newest = new Map(sets?.value.get(manifest.site)?.map((each) => [nameOf(each), each]))
    const isOutdated = (file: PartFile) =>
      (newest.get(nameOf(file))?.sha256 ?? file.sha256) !== file.sha256
    const withdrawals = await importedBundles.withdrawals()
    if (!withdrawals.ok) return withdrawals
    const removes = await this.#parts.withdrawals.examine(manifest)
    if (!removes.ok) return removes
    const leaving = new Set(removes.value)
    const lacking: number[] = []
    const refused: { name: string; why: string }[] = []
    const withdrawn: string[] = []
    const { files, createdMs } = manifest
    for (let at = 0; at < files.length; at += LOOKUPS_MAX) {
      const some = files.slice(at, at + LOOKUPS_MAX)
      const lookups = await Promise.all(
        some.map((file) => this.#lookUp(file, isOutdated(file), leaving.has(nameOf(file)))),
      )
      for (const [index, found] of lookups.entries()) {
        const file = some[index] as PartFile
        const name = nameOf(file)
        const since = withdrawals.value.get(name)
        if (!found.ok && !OF_THE_FILE.has(found.error.kind)) return found
        if (since?.sha256 === file.sha256 && since.createdMs > createdMs) withdrawn.push(name)
        else if (!found.ok) refused.push({ name, why: found.error.detail })
        else if (found.value === undefined) lacking.push(at + index)
      }
    }
    const needed = neededRepositories(files, this.#parts.repositories)
    const advisories = await this.#parts.advisories.examine(manifest)
    if (!advisories.ok) return advisories
    return ok({
      lacking,
      refused,
      withdrawn,
      removes: removes.value,
      wantsSet,
      advisories: advisories.value,
      ...needed,
    })
  }

  /**
   * Stores files in the order in which the frame has them, each as soon as it is whole and its
   * digest matches. What cannot be stored is left to the next `examine`, which says why.
   */
  async take(manifest: Manifest, sent: Sending, frame: Frame): Promise<Result<void, Refusal>> {
    const underWay = new Set<Promise<void>>()
    try {
      const taken = await this.#takeFiles(manifest, sent, frame, underWay)
      if (!taken.ok) return taken
    } catch (cause) {
      return err(interrupted(cause))
    } finally {
      await Promise.all(underWay)
    }
    return this.#finish(manifest)
  }

  async #takeFiles(
    manifest: Manifest,
    sent: Sending,
    frame: Frame,
    underWay: Set<Promise<void>>,
  ): Promise<Result<void, Refusal>> {
    let failure: Refusal | undefined
    if (sent.hasSet) {
      const list = frame.file(manifest.set.sizeBytes)
      const kept = await this.#parts.importedBundles.keepSet(manifest, list)
      if (!kept.ok) return kept
    }
    // Withdrawals come first, since the part may have other bytes for their paths.
    const actor = serverActor('withdrawal', BUNDLE_PUBLISHER + manifest.site)
    const withdrawn = await this.#parts.withdrawals.take(manifest, actor)
    if (!withdrawn.ok) return withdrawn
    const keepsDates = await this.#parts.keepsHistory()
    if (sent.hasAdvisories) {
      const taken = await this.#parts.advisories.take(manifest, frame)
      if (!taken.ok) return taken
    }
    for (const index of sent.files) {
      const file = manifest.files[index]
      if (file === undefined || failure !== undefined) break
      const body = await bodyIn(frame, file.sizeBytes)
      const working = this.#store(manifest, file, body.bytes, keepsDates).then((stored) => {
        underWay.delete(working)
        if (!stored.ok && !OF_THE_FILE.has(stored.error.kind)) failure = stored.error
      })
      underWay.add(working)
      await Promise.race([body.isRead, working])
      if (underWay.size >= WRITES_MAX) await Promise.race(underWay)
    }
    await Promise.all(underWay)
    return failure === undefined ? ok(undefined) : err(failure)
  }

  /** What the manifest says besides its files. */
  async #finish(manifest: Manifest): Promise<Result<void, Refusal>> {
    const listed = await this.#parts.metadata.take(manifest)
    if (!listed.ok) return listed
    const declared = await declareAbsent(this.#parts.store, manifest.absent ?? [])
    if (!declared.ok) return declared
    await this.#parts.outbox.confirm()
    return takeShares(this.#parts, manifest.versions ?? [], BUNDLE_PUBLISHER + manifest.site)
  }

  /**
   * Undefined when the file is lacking; refuses when it cannot be taken in. `isOutdated`: a later
   * part has announced other bytes for it. `isFreed`: this part withdraws what has its path.
   */
  async #lookUp(
    file: PartFile,
    isOutdated: boolean,
    isFreed: boolean,
  ): Promise<Result<StoredFile | undefined, Refusal>> {
    const { repositories, store, policy, admission } = this.#parts
    const checked = checkPath(file.path)
    if (!checked.ok) return refuse('invalid', checked.error.detail)
    const blocked = policy.checkBlocks(parseLayout(file.path), file)
    if (blocked !== undefined) return err(blocked)
    const found = repositories.find(file.repository)
    if (!found.ok) return ok(undefined)
    const wanted = file.origin === undefined ? 'hosted' : 'proxy'
    if (found.value.type !== wanted) {
      const is = `'${file.repository}' is a ${found.value.type} repository on this server`
      return refuse(
        'policy',
        `${is}, but was a ${wanted} repository on the server that exported the file.`,
      )
    }
    const layout = parseLayout(file.path)
    const allowed = admission.check(
      { actor: serverActor('bundle'), repository: found.value },
      layout,
    )
    if (!allowed.ok) return allowed
    if (isFreed) return ok(undefined)
    const place = recordKeyOf(file.repository, layout)
    // Most files of a part that is taken in again are known here.
    const known = store.known(place)
    if (known?.record.sums.sha256 === file.sha256) return ok(known)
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
    const isOlder = origin !== undefined && (file.origin?.checkedMs ?? 0) <= origin.checkedMs
    return isOutdated || isOlder ? existing : ok(undefined)
  }

  async #store(
    { site }: Manifest,
    file: PartFile,
    body: AsyncIterableIterator<Uint8Array, undefined>,
    keepsDates: boolean,
  ): Promise<Result<unknown, Refusal>> {
    const { repositories, deployer, cacheImport, store } = this.#parts
    const { repository, path, sha256, origin } = file
    if (origin !== undefined) {
      // A file keeps the date that it has where the bundle comes from.
      const { lastModified = new Date(file.timeMs).toUTCString() } = origin
      const actor = serverActor('copy', BUNDLE_PUBLISHER + site)
      const imported = {
        actor,
        repository,
        path,
        sums: { sha256 },
        origin: { ...origin, lastModified },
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
    const history = keepsDates ? { deployedMs: file.timeMs } : undefined
    const request = { repository: hosted.value, path, actor, history }
    return deployer.storeAll([{ request, content: content.value }])
  }
}

/** Refusals that concern one file; after any other one nothing else would work either. */
const OF_THE_FILE: ReadonlySet<Refusal['kind']> = new Set([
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

function refuse(
  kind: Refusal['kind'],
  detail: string,
): { readonly ok: false; readonly error: Refusal } {
  return { ok: false, error: refusal(kind, detail) }
}

type Body = {
  readonly bytes: AsyncIterableIterator<Uint8Array, undefined>
  /** Resolves when the frame is free for the next file. */
  readonly isRead: Promise<void>
}

/**
 * The next file of a frame: a small one in memory, so that it can be written while the next one
 * arrives.
 */
async function bodyIn(frame: Frame, sizeBytes: number): Promise<Body> {
  const bytes = frame.file(sizeBytes)
  if (sizeBytes <= INLINE_BODY_BYTES_MAX) {
    const pieces: Uint8Array[] = []
    for await (const piece of bytes) pieces.push(piece.slice())
    return { bytes: streamOf(pieces), isRead: Promise.resolve() }
  }
  const { promise, resolve } = Promise.withResolvers<void>()
  async function* watched(): AsyncGenerator<Uint8Array, undefined> {
    try {
      yield* bytes
    } finally {
      resolve()
    }
  }
  return { bytes: watched(), isRead: promise }
}
