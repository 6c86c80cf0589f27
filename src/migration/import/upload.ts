import { createHash } from 'node:crypto'
import { BATCH_FILE_BYTES_MAX, type FileHistory } from '../../api-types/import.ts'
import { streamOf } from '../../base/bytes.ts'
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
import { concurrencyLimit } from './concurrency-limit.ts'
import { reasonOf } from './directory.ts'
import { FileBatches } from './file-batches.ts'
import { dateOf, historyHeaders } from './history.ts'
import { ServerGone } from './remote-server.ts'
import type { KnownSum, Opened, SourceFile } from './source.ts'
import type { StoredFile, StoredFiles } from './stored-files.ts'
import { sha1Of } from './sum.ts'
import type { Target, Targets } from './target.ts'

/** Larger files are streamed, and sent only when the server lacks them. */
const SMALL_BYTES_MAX = 256 * 1_024

/**
 * The server syncs the files that arrive together at once, so many at a time are much faster than
 * one after the other.
 */
export const UPLOADS_MAX = 64

/** More large files at once are not faster, and make the server's disk seek. */
const LARGE_MAX = 6

/** A larger one is no metadata. */
const METADATA_BYTES_MAX = 64 * 1_024 * 1_024

export type Taken =
  | { readonly repository: string; readonly isNew: boolean; readonly sizeBytes: number }
  /** It would undo something that has happened here. A clause about all of its kind. */
  | { readonly skipped: string }
  /** The server does not have it now. */
  | { readonly missing: string; readonly next?: string | undefined }

const DELETED_HERE = 'they were previously imported, then deleted from this server'
const CHANGED_HERE = 'they were previously imported, then replaced on this server by a deploy'

export const LOCAL_CHANGES: readonly string[] = [DELETED_HERE, CHANGED_HERE]

/** `isKept`: the difference is a change that was made here. */
type FileDifference = { readonly why: string; readonly isKept?: boolean }

type Found = Extract<Target, { repository: string }>

/** Brings files to the server, each to the repository in which it belongs. */
export class ImportUpload {
  readonly #server: Server
  readonly #small: SmallUploads
  readonly #targets: Targets
  readonly #stored: StoredFiles | undefined
  readonly #overwrites: boolean
  readonly #batches: FileBatches | undefined
  /** For what holds a file or a connection of its own. */
  readonly #single = concurrencyLimit(UPLOADS_MAX)
  readonly #large = concurrencyLimit(LARGE_MAX)
  /** What has ended the import. */
  #failure: Failure | undefined

  /**
   * Without `stored`, files are sent one by one and without their history, and small ones again in
   * each run.
   */
  constructor(
    server: Server,
    small: SmallUploads,
    targets: Targets,
    stored: StoredFiles | undefined,
    overwrites: boolean,
  ) {
    this.#overwrites = overwrites
    this.#stored = stored
    this.#batches = stored && new FileBatches(server)
    this.#server = server
    this.#small = small
    this.#targets = targets
  }

  /** An error means that the following files would fail too. */
  async take(file: SourceFile): Promise<Result<Taken, Failure>> {
    const named = checkPath(file.path)
    if (!named.ok) return ok({ missing: named.error.detail })
    try {
      const target = this.#targets.of(file)
      const isCopy = 'repository' in target && target.origin !== undefined
      if (file.path.endsWith(METADATA_FILE) && !isCopy) return await this.#takeMetadata(file)
      return 'missing' in target ? ok(target) : await this.#takeFile(file, target)
    } catch (error) {
      return error instanceof ServerGone ? err(gone(error)) : ok({ missing: reasonOf(error) })
    }
  }

  /** How the server's file differs from the source's, as a clause; undefined if it does not. */
  async difference(
    file: SourceFile,
    target: Found,
  ): Promise<Result<FileDifference | undefined, Failure>> {
    const named = checkPath(file.path)
    if (!named.ok) return ok({ why: named.error.detail })
    const { repository } = target
    const stored = (await this.#stored?.find({ repository, path: file.path })) ?? ok(NOT_STORED)
    if (!stored.ok) return stored
    const here = stored.value.sha1
    if (here !== undefined && isRefreshed(file, target)) return ok(undefined)
    try {
      const there = here && (await sha1Of(file)).sha1
      if (here !== undefined && there === here) return ok(undefined)
      const why = here
        ? `its SHA-1 is ${there} at the source, and ${here} in ${repository}`
        : `it is not in ${repository}`
      return ok({ why, isKept: (await this.#localChange(file, stored.value)) !== undefined })
    } catch (error) {
      return error instanceof ServerGone ? err(gone(error)) : ok({ why: reasonOf(error) })
    }
  }

  async #takeFile(file: SourceFile, target: Found): Promise<Result<Taken, Failure>> {
    const { path } = file
    if (this.#stored === undefined) return this.#send(path, await file.open(), target)
    const { repository } = target
    const history = (await file.history?.()) ?? {}
    const stored = await this.#stored.find({ repository, path, downloadedMs: history.downloadedMs })
    if (!stored.ok) return stored
    if (stored.value.sha1 !== undefined) {
      if (isRefreshed(file, target)) return ok({ repository, isNew: false, sizeBytes: 0 })
      const { sha1, sizeBytes } = await this.#single(() => sha1Of(file))
      if (sha1 === stored.value.sha1) return ok({ repository, isNew: false, sizeBytes })
    }
    const skipped = await this.#localChange(file, stored.value)
    if (skipped !== undefined) return ok({ skipped })
    const sent = await this.#send(path, await file.open(), target, history)
    const isConflict = stored.value.sha1 !== undefined && sent.ok && 'missing' in sent.value
    return isConflict && isImmutable(parseLayout(path)) ? ok(conflict(path, repository)) : sent
  }

  /** What a file that the server lacks would undo. One that is newer than a deleted one is new. */
  async #localChange(file: SourceFile, stored: StoredFile): Promise<string | undefined> {
    const { isDeployedHere, removedUpToMs } = stored
    if (this.#overwrites) return undefined
    if (isDeployedHere && !isImmutable(parseLayout(file.path))) return CHANGED_HERE
    if (removedUpToMs === undefined) return undefined
    const history = (await file.history?.()) ?? {}
    const timeMs =
      dateOf(history, undefined, false) ?? dateOf({}, (await file.open()).modifiedMs, false) ?? 0
    if (timeMs > removedUpToMs) return undefined
    return isDeployedHere ? CHANGED_HERE : DELETED_HERE
  }

  /**
   * The metadata of an artifact may name releases and SNAPSHOTs, which are in two repositories
   * here.
   */
  async #takeMetadata(file: SourceFile): Promise<Result<Taken, Failure>> {
    const opened = await file.open()
    if (opened.sizeBytes > METADATA_BYTES_MAX) return ok({ missing: 'it is too large' })
    const bytes = await wholeOf(opened)
    const hint = parseMetadataHint(bytes)
    const versions = hint.ok ? hint.value.versions : []
    const isMixed = versions.some(isSnapshot) && !versions.every(isSnapshot)
    const named = isMixed ? [versions.filter(isSnapshot), []] : [versions]
    let taken: Taken = { missing: 'it has no repository' }
    for (const some of named) {
      const target = this.#targets.of(file, some)
      if ('missing' in target) return ok(target)
      const sent = await this.#send(
        file.path,
        { ...opened, bytes: () => streamOf([bytes]) },
        target,
      )
      if (!sent.ok) return sent
      taken = sent.value
    }
    return ok(taken)
  }

  async #send(
    path: string,
    opened: Opened,
    { repository, origin }: Found,
    history?: FileHistory,
  ): Promise<Result<Taken, Failure>> {
    const { sizeBytes, sum } = opened
    if (sizeBytes === 0 && sum === undefined) return ok({ missing: 'it is empty' })
    const headers = {
      ...headersOf(sum),
      ...(history && historyHeaders(history, opened.modifiedMs, origin !== undefined)),
      ...(origin === undefined ? {} : { 'aether-origin': origin }),
    }
    const isBatched = sizeBytes <= BATCH_FILE_BYTES_MAX && origin === undefined && isOfVersion(path)
    const batches = isBatched ? this.#batches : undefined
    const bytes = batches && (await wholeOf(opened))
    const isNew = bytes && (await batches.put({ repository, path, headers }, bytes))
    if (isNew !== undefined) return ok({ repository, isNew, sizeBytes })
    const url = this.#server.urlOf(repository, path)
    const isLarge = sizeBytes > SMALL_BYTES_MAX
    // Asking a copy of another server for a file would make it fetch the file.
    const mayAsk =
      this.#stored === undefined && origin === undefined && (isLarge || isLiteral(path))
    if (mayAsk) {
      const known = await this.#single(() => this.#unlessFailed(() => this.#has(url, opened)))
      if (!known.ok) return known
      if (known.value) return ok({ repository, isNew: false, sizeBytes })
    }
    const put = async () =>
      isLarge
        ? this.#stream(url, path, opened, headers)
        : this.#small.put(url, bytes ?? (await wholeOf(opened)), headers)
    const limited = isLarge ? this.#large : this.#single
    const sent = await limited(() => this.#unlessFailed(put))
    if (sent.ok) return ok({ repository, isNew: sent.value, sizeBytes })
    return isOfFile(sent.error) ? ok({ missing: reasonIn(sent.error) }) : sent
  }

  /** A thousand files may wait for their turn, and each would repeat its attempts. */
  async #unlessFailed<T>(request: () => Promise<Result<T, Failure>>): Promise<Result<T, Failure>> {
    if (this.#failure !== undefined) return err(this.#failure)
    const answer = await request()
    if (!answer.ok && !isOfFile(answer.error)) this.#failure ??= answer.error
    return answer
  }

  /** Rejects when the file cannot be read, which does not concern the following ones. */
  async #stream(
    url: string,
    path: string,
    { sizeBytes, bytes }: Opened,
    headers: Readonly<Record<string, string>>,
  ): Promise<Result<boolean, Failure>> {
    let isWanted = false
    let readError: unknown
    async function* open() {
      isWanted = true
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
    return sent.ok ? ok(isWanted) : sent
  }

  /** Whether the server has the same bytes under this name already. */
  async #has(url: string, { sum, bytes }: Opened): Promise<Result<boolean, Failure>> {
    const stat = await this.#server.stat(url)
    if (!stat.ok || stat.value === undefined) return stat.ok ? ok(false) : stat
    const { sha1, sha256 } = stat.value
    if (sum?.algorithm === 'sha1' && sha1 !== undefined) return ok(sum.value === sha1)
    const hash = createHash('sha256')
    for await (const piece of bytes()) hash.update(piece)
    return ok(hash.digest('hex') === sha256)
  }
}

const NOT_STORED: StoredFile = { sha1: undefined }

/** A copy that can change is refreshed from its upstream, so any version of it will do. */
function isRefreshed({ path }: SourceFile, { origin }: Found): boolean {
  return origin !== undefined && !isImmutable(parseLayout(path))
}

/** The server advises to delete the version, whose imported files would then not come back. */
function conflict(path: string, repository: string): Taken {
  const command = `aether delete ${shellWord(path)} --repository ${shellWord(repository)}`
  return {
    missing: `it already exists with different content. To replace it, first run: ${command}`,
  }
}

function gone({ message }: ServerGone): Failure {
  return { kind: 'no-connection', message }
}

/** These refusals are about the file; others would meet all that follow. */
function isOfFile({ statusCode = 0, message }: Failure): boolean {
  if (statusCode === 403) return message.startsWith('Blocked: ')
  return [400, 409, 412, 413].includes(statusCode)
}

/** The reason of a failure, without the request that its message begins with. */
function reasonIn({ message }: Failure): string {
  return message.replace(/ \(\d{3} for PUT .*\)$/, '')
}

/** Whether the server stores the file as a part of a version, and under this name. */
function isOfVersion(path: string): boolean {
  return parseLayout(path).kind === 'artifact' && !isLiteral(path)
}

/** An upload under a literal SNAPSHOT name makes a new build each time. */
function isLiteral(path: string): boolean {
  return /-SNAPSHOT[^/]*$/.test(path)
}

function headersOf(sum: KnownSum | undefined): Readonly<Record<string, string>> {
  return sum === undefined ? {} : { [`x-checksum-${sum.algorithm}`]: sum.value }
}

async function wholeOf({ bytes }: Opened): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  for await (const piece of bytes()) pieces.push(piece)
  const [only] = pieces
  return pieces.length === 1 && only !== undefined ? only : Buffer.concat(pieces)
}
