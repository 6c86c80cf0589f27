import { createHash } from 'node:crypto'
import { BATCH_FILE_BYTES_MAX, type FileHistory, IMPORT_HEADER } from '../../api-types/import.ts'
import { streamOf } from '../../base/bytes.ts'
import { describeFileError } from '../../base/file-error.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import type { SmallUploads } from '../../client/small-uploads.ts'
import {
  checkPath,
  isImmutable,
  isSnapshot,
  METADATA_FILE,
  parseLayout,
  parseMetadataHint,
} from '../../maven/index.ts'
import { readSha1 } from './checksums.ts'
import { concurrencyLimit } from './concurrency-limit.ts'
import { FileBatches } from './file-batches.ts'
import { dateOf, historyHeaders } from './history.ts'
import { ServerGone } from './remote-server.ts'
import type { KnownSum, Opened, SourceFile } from './source.ts'
import type { StoredFile, StoredFiles } from './stored-files.ts'
import { isProxyTarget, type Target, type Targets } from './target.ts'

/**
 * Maximum size of a buffered upload. Larger files are streamed, and only if the server needs them.
 */
const SMALL_BYTES_MAX = 256 * 1_024

/**
 * Maximum concurrent uploads. The server syncs concurrent uploads to disk together, which is much
 * faster than syncing them one by one.
 */
export const UPLOADS_MAX = 64

/** Maximum concurrent large uploads. More are not faster, and cause disk seeks on the server. */
const LARGE_UPLOADS_MAX = 6

/** Maximum size of a metadata file. No valid metadata is larger. */
const METADATA_BYTES_MAX = 64 * 1_024 * 1_024

export type ImportOutcome =
  | { readonly repository: string; readonly isNew: boolean; readonly sizeBytes: number }
  /** Skipped, since the import would undo a change in Aether. The reason covers all such files. */
  | { readonly skipped: string }
  /** The file could not be imported, with the reason. */
  | { readonly missing: string; readonly next?: string | undefined }

const DELETED_HERE = 'they were previously imported, then deleted from this server'
const CHANGED_HERE = 'they were previously imported, then replaced on this server by a deploy'

export const LOCAL_CHANGES: readonly string[] = [DELETED_HERE, CHANGED_HERE]

/**
 * A difference between the source and Aether. `isLocalChange` marks a deliberate change in Aether.
 */
type FileDifference = { readonly why: string; readonly isLocalChange?: boolean }

type ResolvedTarget = Extract<Target, { repository: string }>

type UploadParts = {
  readonly server: Server
  readonly smallUploads: SmallUploads
  readonly targets: Targets
  /**
   * Lookup of the files in Aether. Without it, files are uploaded individually and without history,
   * and small files are uploaded again in every run.
   */
  readonly stored: StoredFiles | undefined
  /** Whether `--overwrite` was given. */
  readonly overwrites: boolean
}

/** Uploads each source file to its target repository. */
export class ImportUpload {
  readonly #server: Server
  readonly #smallUploads: SmallUploads
  readonly #targets: Targets
  readonly #stored: StoredFiles | undefined
  readonly #overwrites: boolean
  readonly #batches: FileBatches | undefined
  /** Limits operations that hold their own open file or connection. */
  readonly #limitSingle = concurrencyLimit(UPLOADS_MAX)
  readonly #limitLarge = concurrencyLimit(LARGE_UPLOADS_MAX)
  /** The failure that stopped the import, if any. */
  #failure: Failure | undefined

  constructor({ server, smallUploads, targets, stored, overwrites }: UploadParts) {
    this.#overwrites = overwrites
    this.#stored = stored
    this.#batches = stored && new FileBatches(server)
    this.#server = server
    this.#smallUploads = smallUploads
    this.#targets = targets
  }

  /** Imports one file. Returns an error only if the remaining files would fail too. */
  async upload(file: SourceFile): Promise<Result<ImportOutcome, Failure>> {
    const validPath = checkPath(file.path)
    if (!validPath.ok) return ok({ missing: validPath.error.detail })
    try {
      const target = this.#targets.of(file)
      const isHostedMetadata = file.path.endsWith(METADATA_FILE) && !isProxyTarget(target)
      if (isHostedMetadata) return await this.#importMetadata(file)
      return 'missing' in target ? ok(target) : await this.#importFile(file, target)
    } catch (error) {
      return error instanceof ServerGone
        ? err(toConnectionFailure(error))
        : ok({ missing: describeFileError(error) })
    }
  }

  /**
   * Describes how the file in Aether differs from the source file. Returns undefined if they match.
   */
  async difference(
    file: SourceFile,
    target: ResolvedTarget,
  ): Promise<Result<FileDifference | undefined, Failure>> {
    const validPath = checkPath(file.path)
    if (!validPath.ok) return ok({ why: validPath.error.detail })
    const { repository } = target
    const stored = (await this.#stored?.find({ repository, path: file.path })) ?? ok(NOT_STORED)
    if (!stored.ok) return stored
    const storedSha1 = stored.value.sha1
    try {
      let why = `it is not in ${repository}`
      if (storedSha1 !== undefined) {
        if (isMutableCopy(file, target)) return ok(undefined)
        const { sha1: sourceSha1 } = await readSha1(file)
        if (sourceSha1 === storedSha1) return ok(undefined)
        why = `its SHA-1 is ${sourceSha1} at the source, and ${storedSha1} in ${repository}`
      }
      const localChange = await this.#findLocalChange(file, stored.value)
      return ok({ why, isLocalChange: localChange !== undefined })
    } catch (error) {
      return error instanceof ServerGone
        ? err(toConnectionFailure(error))
        : ok({ why: describeFileError(error) })
    }
  }

  async #importFile(
    file: SourceFile,
    target: ResolvedTarget,
  ): Promise<Result<ImportOutcome, Failure>> {
    const { path } = file
    if (this.#stored === undefined) return this.#send(path, await file.open(), target)
    const { repository } = target
    const history = (await file.history?.()) ?? {}
    const stored = await this.#stored.find({ repository, path, downloadedMs: history.downloadedMs })
    if (!stored.ok) return stored
    if (stored.value.sha1 !== undefined) {
      if (isMutableCopy(file, target)) return ok({ repository, isNew: false, sizeBytes: 0 })
      const { sha1, sizeBytes } = await this.#limitSingle(() => readSha1(file))
      if (sha1 === stored.value.sha1) return ok({ repository, isNew: false, sizeBytes })
    }
    const skipped = await this.#findLocalChange(file, stored.value)
    if (skipped !== undefined) return ok({ skipped })
    const sent = await this.#send(path, await file.open(), target, history)
    const isConflict = stored.value.sha1 !== undefined && sent.ok && 'missing' in sent.value
    return isConflict && isImmutable(parseLayout(path)) ? ok(conflict(path, repository)) : sent
  }

  /**
   * Describes the delete or deploy in Aether that importing the file would undo, if any. A source
   * file that is newer than the removed file counts as new.
   */
  async #findLocalChange(file: SourceFile, stored: StoredFile): Promise<string | undefined> {
    const { isDeployedHere, removedUpToMs } = stored
    if (this.#overwrites) return undefined
    if (isDeployedHere && !isImmutable(parseLayout(file.path))) return CHANGED_HERE
    if (removedUpToMs === undefined) return undefined
    const history = (await file.history?.()) ?? {}
    let timeMs = dateOf(history)
    if (timeMs === undefined) {
      const { modifiedMs } = await file.open()
      timeMs = dateOf({}, { modifiedMs }) ?? 0
    }
    if (timeMs > removedUpToMs) return undefined
    return isDeployedHere ? CHANGED_HERE : DELETED_HERE
  }

  /**
   * Imports a metadata file. If it lists both releases and SNAPSHOTs, it is sent to the target
   * repository of each.
   */
  async #importMetadata(file: SourceFile): Promise<Result<ImportOutcome, Failure>> {
    const opened = await file.open()
    if (opened.sizeBytes > METADATA_BYTES_MAX) return ok({ missing: 'it is too large' })
    const bytes = await readAll(opened)
    const hint = parseMetadataHint(bytes)
    const versions = hint.ok ? hint.value.versions : []
    const isMixed = versions.some(isSnapshot) && !versions.every(isSnapshot)
    // An empty list selects the target by the file's path, which is the repository for releases.
    const versionLists = isMixed ? [versions.filter(isSnapshot), []] : [versions]
    const outcomes: ImportOutcome[] = []
    for (const versionList of versionLists) {
      const target = this.#targets.of(file, versionList)
      if ('missing' in target) return ok(target)
      const sent = await this.#send(
        file.path,
        { ...opened, bytes: () => streamOf([bytes]) },
        target,
      )
      if (!sent.ok) return sent
      outcomes.push(sent.value)
    }
    const rejected = outcomes.find((outcome) => 'missing' in outcome)
    return ok(rejected ?? outcomes.at(-1) ?? { missing: 'it has no repository' })
  }

  async #send(
    path: string,
    opened: Opened,
    { repository, origin }: ResolvedTarget,
    history?: FileHistory,
  ): Promise<Result<ImportOutcome, Failure>> {
    const { sizeBytes, sum, modifiedMs } = opened
    const isCopy = origin !== undefined
    if (sizeBytes === 0 && sum === undefined) return ok({ missing: 'it is empty' })
    const headers = {
      ...headersOf(sum),
      ...(history && historyHeaders(history, { modifiedMs, isCopy })),
      ...(isCopy && { 'aether-origin': origin }),
    }
    const fitsInBatch = sizeBytes <= BATCH_FILE_BYTES_MAX && !isCopy && isVersionFile(path)
    let bytes: Uint8Array | undefined
    if (fitsInBatch && this.#batches !== undefined) {
      bytes = await readAll(opened)
      const isNew = await this.#batches.put({ repository, path, headers }, bytes)
      if (isNew !== undefined) return ok({ repository, isNew, sizeBytes })
    }
    const url = this.#server.urlOf(repository, path)
    const isLarge = sizeBytes > SMALL_BYTES_MAX
    // Never probe a proxy repository, because it would fetch the file from its upstream.
    const mayProbe = this.#stored === undefined && !isCopy
    const isCostlyToRepeat = isLarge || isLiteralSnapshot(path)
    if (mayProbe && isCostlyToRepeat) {
      const isIdentical = await this.#limitSingle(() =>
        this.#unlessFailed(() => this.#hasSameContent(url, opened)),
      )
      if (!isIdentical.ok) return isIdentical
      if (isIdentical.value) return ok({ repository, isNew: false, sizeBytes })
    }
    // Only a PUT needs this header. A batch skips the files that have it.
    const putHeaders = { ...headers, [IMPORT_HEADER]: 'true' }
    const put = async () =>
      isLarge
        ? this.#stream(url, path, opened, putHeaders)
        : this.#smallUploads.put(url, bytes ?? (await readAll(opened)), putHeaders)
    const limit = isLarge ? this.#limitLarge : this.#limitSingle
    const sent = await limit(() => this.#unlessFailed(put))
    if (sent.ok) return ok({ repository, isNew: sent.value, sizeBytes })
    return isFileSpecific(sent.error) ? ok({ missing: reasonIn(sent.error) }) : sent
  }

  /**
   * Runs a request unless the import has failed. Otherwise up to a thousand queued files would each
   * go through all their retries.
   */
  async #unlessFailed<T>(request: () => Promise<Result<T, Failure>>): Promise<Result<T, Failure>> {
    if (this.#failure !== undefined) return err(this.#failure)
    const response = await request()
    if (!response.ok && !isFileSpecific(response.error)) this.#failure ??= response.error
    return response
  }

  /**
   * Streams a large file, and returns whether the server requested its content. Rejects if the file
   * is unreadable, which does not affect other files.
   */
  async #stream(
    url: string,
    path: string,
    { sizeBytes, bytes }: Opened,
    headers: Readonly<Record<string, string>>,
  ): Promise<Result<boolean, Failure>> {
    let wasRequested = false
    let readError: unknown
    async function* open() {
      wasRequested = true
      try {
        yield* bytes()
      } catch (error) {
        readError = error
        throw error
      }
    }
    const upload = { file: path, sizeBytes, open, onProgress: () => {}, headers }
    const sent = await this.#server.upload(url, upload)
    if (!sent.ok && readError !== undefined) throw readError
    return sent.ok ? ok(wasRequested) : sent
  }

  /** Reports whether the server already has identical content at `url`. */
  async #hasSameContent(url: string, { sum, bytes }: Opened): Promise<Result<boolean, Failure>> {
    const stat = await this.#server.stat(url)
    if (!stat.ok) return stat
    if (stat.value === undefined) return ok(false)
    const { sha1, sha256 } = stat.value
    if (sum?.algorithm === 'sha1' && sha1 !== undefined) return ok(sum.value === sha1)
    const hash = createHash('sha256')
    for await (const piece of bytes()) hash.update(piece)
    return ok(hash.digest('hex') === sha256)
  }
}

const NOT_STORED: StoredFile = { sha1: undefined }

/**
 * Reports whether the file is a mutable cached copy. The proxy refreshes such a file from its
 * upstream, so any version is acceptable.
 */
function isMutableCopy({ path }: SourceFile, { origin }: ResolvedTarget): boolean {
  return origin !== undefined && !isImmutable(parseLayout(path))
}

/**
 * Returns the outcome for conflicting content. It replaces the server's advice to delete the whole
 * version, because the version's other imported files would not be imported again.
 */
function conflict(path: string, repository: string): ImportOutcome {
  const command = `aether delete ${shellWord(path)} --repository ${shellWord(repository)}`
  return {
    missing: `it already exists with different content. To replace it, first run: ${command}`,
  }
}

function toConnectionFailure({ message }: ServerGone): Failure {
  return { kind: 'no-connection', message }
}

/** Reports whether a failure affects only this file, and not all following files. */
function isFileSpecific({ statusCode = 0, cause }: Failure): boolean {
  if (statusCode === 403) return cause === 'blocked'
  return [400, 409, 412, 413].includes(statusCode)
}

/** Returns a failure's message without the trailing status and request. */
function reasonIn({ problem, message }: Failure): string {
  return problem?.detail ?? message
}

/** Reports whether the server stores the file as part of a version, under the same name. */
function isVersionFile(path: string): boolean {
  return parseLayout(path).kind === 'artifact' && !isLiteralSnapshot(path)
}

/** Reports whether the name is a literal SNAPSHOT name. Each such upload creates a new build. */
function isLiteralSnapshot(path: string): boolean {
  return /-SNAPSHOT[^/]*$/.test(path)
}

function headersOf(sum: KnownSum | undefined): Readonly<Record<string, string>> {
  return sum === undefined ? {} : { [`x-checksum-${sum.algorithm}`]: sum.value }
}

async function readAll({ bytes }: Opened): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  for await (const piece of bytes()) pieces.push(piece)
  const [only] = pieces
  return pieces.length === 1 && only !== undefined ? only : Buffer.concat(pieces)
}
