import { hash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { COMPLETE_HEADER } from '../../api-types/import.ts'
import type { Digest } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Exchange } from '../../slice/index.ts'
import type { WantedFiles } from '../bundles/wanted-files.ts'
import type { PomGuesser } from '../guessing/pom-guesser.ts'
import { isArchetypeCatalog } from '../model/archetype-catalog.ts'
import { isRelease, type LayoutPath, parseLayout } from '../model/layout.ts'
import { parseRequestUrl, type RequestPath } from '../model/path.ts'
import { forbidden, invalid, type Refusal, refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import { withoutHiddenBlock } from '../policy/access/hidden-blocks.ts'
import {
  findBrowsable,
  findReadableFor,
  findReadableForFile,
  needsCredentials,
  redact,
} from '../policy/access/readable.ts'
import { findWritable } from '../policy/access/writable.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { type CacheImport, hasPassed, viaOf, withVia } from '../proxy/index.ts'
import { isVisibleDirectory } from '../read/listing.ts'
import type { LocalResult } from '../read/member-search.ts'
import { explainOutsideGroup } from '../read/outside-group.ts'
import type { Reader } from '../read/reader.ts'
import type { HostedRepository, Repository } from '../repositories/repository.ts'
import type { Archetypes } from '../search/archetypes.ts'
import type { FactSource } from '../store/facts.ts'
import type { LocationIndex } from '../store/location-index.ts'
import { preconditionOf } from '../store/precondition.ts'
import type { Tree } from '../store/tree.ts'
import {
  type AnnouncedSums,
  CheckedBody,
  parseAnnouncedSums,
} from '../write/deploy/announced-sums.ts'
import { findBodyByChecksum, SEND_THE_FILE } from '../write/deploy/checksum-deploy.ts'
import type { Deployer } from '../write/deploy/deployer.ts'
import { parseHistoryHeaders } from '../write/deploy/history-headers.ts'
import type { Stored, UploadRequest } from '../write/deploy/upload.ts'
import { clientActor } from '../write/entry-points.ts'
import { describeUpload, isArtifactoryRequest } from './artifactory.http.ts'
import { bodyOf } from './body.http.ts'
import { importCopy, isCacheImport } from './cache-import.http.ts'
import { type DeleteRequestParts, handleDelete } from './delete.http.ts'
import { DirectoryHttp, redirectToListing } from './directory.http.ts'
import { useOf } from './download-count.http.ts'
import { FileSender, type SendResult } from './file-sender.http.ts'
import { generatedFileAt } from './generated-files.ts'
import { buildToolOf, mayBeBuild, mayBeBuildTool } from './guess.http.ts'
import { arrivingHead, generatedHead } from './head.http.ts'
import { refuse } from './problem.http.ts'
import { isConditional, sendArriving, sendBytes } from './response.http.ts'

export type MavenHttpParts = DeleteRequestParts & {
  readonly reader: Reader
  readonly guesser: PomGuesser
  readonly archetypes: Archetypes
  readonly deployer: Deployer
  readonly cacheImport: CacheImport
  readonly wanted: WantedFiles
  readonly facts: FactSource
  readonly tree: Tree
  readonly locations: LocationIndex
  readonly policy: DownloadPolicy
  /** Reports whether all nodes can store the original dates of imported files. */
  /** The id of this server in `Via` headers. See `via.ts`. */
  readonly serverId: string
}

/**
 * Limit on concurrent uploads. It bounds memory, since each upload buffers at most a few hundred
 * kilobytes.
 */
const UPLOADS_MAX = 512

const METHODS = 'GET, HEAD, PUT, DELETE'

/** Serves `/repository/<name>/<path>`, the protocol of Maven, Gradle and other build tools. */
export class MavenHttp {
  readonly #parts: MavenHttpParts
  #activeUploads = 0
  readonly #sender: FileSender
  readonly #directories: DirectoryHttp

  constructor(parts: MavenHttpParts) {
    this.#parts = parts
    this.#sender = new FileSender(parts.store)
    this.#directories = new DirectoryHttp(parts)
  }

  /**
   * Handles a request, synchronously if the file is stored on this node and ready to send. That
   * saves most requests a dozen promises.
   */
  readonly handle = (exchange: Exchange): Promise<void> | undefined => {
    return this.#respond(exchange)?.then((denial) => {
      if (denial !== undefined) refuse(exchange, denial)
    })
  }

  /**
   * Fast path: sends a locally stored release file or its checksum. Leaves everything else,
   * including errors, to `#dispatch`.
   */
  #respond(exchange: Exchange): SendResult {
    const { request, principal } = exchange
    const { repositories, reader } = this.#parts
    if (!isReading(request)) return this.#dispatch(exchange)
    const target = parseRequestUrl(request.url ?? '')
    if (!target.ok || target.value.isDirectory) return this.#dispatch(exchange)
    const { repository: name, path } = withCurrentName(target.value)
    const layout = parseLayout(path)
    const file = layout.kind === 'checksum' ? layout.target : layout
    if (!isRelease(file)) return this.#dispatch(exchange)
    const repository = findReadableForFile(repositories, principal, name, file)
    if (!repository.ok) return this.#dispatch(exchange)
    const use = layout.kind === 'checksum' ? undefined : useOf(exchange)
    const found = reader.cachedFile(repository.value, file, use)
    return found instanceof Promise
      ? found.then((loaded) => this.#sendLocal(exchange, layout, loaded))
      : this.#sendLocal(exchange, layout, found)
  }

  #sendLocal(exchange: Exchange, layout: LayoutPath, found: LocalResult): SendResult {
    if (found === undefined) return this.#dispatch(exchange)
    if (layout.kind !== 'checksum') return this.#sender.file(exchange, found, layout.path)
    const sum = found.stored.record.sums[layout.algorithm]
    return sum === undefined ? this.#dispatch(exchange) : this.#sender.checksum(exchange, sum)
  }

  /** Handles any request. Sends the response, or returns an error for the caller to send. */
  async #dispatch(exchange: Exchange): Promise<Refusal | undefined> {
    const { request } = exchange
    if (isReading(request) && ROOT.test(request.url ?? '')) {
      return this.#directories.listRepositories(exchange)
    }
    const parsed = parseRequestUrl(request.url ?? '')
    if (!parsed.ok) return refusal('invalid', parsed.error.detail)
    const target = withCurrentName(parsed.value)
    switch (request.method) {
      case 'GET':
      case 'HEAD':
        return this.#read(exchange, target)
      case 'PUT':
      case 'DELETE':
        if (target.hasQuery) return refusal('invalid', NO_QUERY)
        if (request.method === 'PUT') return this.#write(exchange, target)
        return handleDelete(this.#parts, exchange, target)
      default:
        exchange.refuse(
          {
            status: 405,
            title: 'Method not allowed',
            detail: `A repository accepts ${METHODS}.`,
          },
          { Allow: METHODS },
        )
        return undefined
    }
  }

  async #read(exchange: Exchange, target: RequestPath): Promise<Refusal | undefined> {
    const { principal } = exchange
    const { repositories, serverId } = this.#parts
    const { repository: name, path } = target
    if (target.isDirectory) return this.#readDirectory(exchange, target)
    const layout = parseLayout(path)
    const generated = generatedFileAt(layout)
    if (generated?.needsToken && principal.isAnonymous) return forbidden()
    // The root and the generated files belong to the whole repository.
    const isRepositoryWide = path === '' || generated !== undefined
    const found = isRepositoryWide
      ? findBrowsable(repositories, principal, name, '')
      : await findReadableFor(this.#parts, principal, name, layout)
    if (!found.ok) return found.error
    const via = viaOf(exchange.request.headers)
    if (via !== undefined && hasPassed(via, serverId)) {
      return refusal(
        'looped',
        'The proxies form a loop: this request has already passed through this server.',
      )
    }
    if (path === '') return redirectToListing(exchange, name)
    if (generated !== undefined) {
      const bytes = Buffer.from(generated.text(found.value))
      sendBytes(exchange, generatedHead(generated.mediaType, bytes), bytes)
      return undefined
    }
    const repository = via === undefined ? found.value : withVia(found.value, via)
    const failure = isArchetypeCatalog(layout)
      ? await this.#readCatalog(exchange, target, repository, layout)
      : await this.#readFile(exchange, target, repository, layout)
    if (failure === undefined) return undefined

    const denial =
      failure.kind === 'blocked'
        ? await withoutHiddenBlock(this.#parts, principal, { name, layout }, failure)
        : failure
    const redacted = redact(repositories, principal, { name, layout }, denial)
    const isMiss = redacted.kind === 'not-found' || redacted.kind === 'withheld'
    if (isMiss && needsCredentials(repositories, principal, found.value)) return forbidden()
    this.#parts.wanted.note(found.value, layout, failure)
    if (redacted.kind !== 'not-found') return redacted
    return (await explainOutsideGroup(this.#parts, principal, { name, layout })) ?? redacted
  }

  async #readFile(
    exchange: Exchange,
    target: RequestPath,
    repository: Repository,
    layout: LayoutPath,
  ): Promise<Refusal | undefined> {
    const { reader, guesser } = this.#parts
    if (layout.kind === 'checksum') {
      const sum = await reader.checksum(repository, layout)
      return sum.ok ? this.#sender.checksum(exchange, sum.value) : sum.error
    }
    if (layout.kind === 'metadata') {
      const generated = await reader.metadata(repository, layout)
      return generated.ok ? this.#sender.metadata(exchange, generated.value) : generated.error
    }
    const file = isConditional(exchange.request)
      ? await reader.file(repository, layout, useOf(exchange))
      : await reader.open(repository, layout, useOf(exchange))
    if (!file.ok) {
      const mayBeDirectory = layout.kind === 'other' && file.error.kind === 'not-found'
      if (!mayBeDirectory) return file.error
      const isDirectory = await isVisibleDirectory(
        this.#parts,
        repository,
        target.path,
        exchange.principal,
      )
      // The file is known to be absent, so a failed directory lookup only loses the redirect.
      if (!isDirectory.ok || !isDirectory.value) return file.error
      return redirectToListing(exchange, target.segments.at(-1) ?? '')
    }
    const { request, principal } = exchange
    if (mayBeBuild(request)) {
      guesser.follow({ principal, repository, tool: buildToolOf(request) }, layout, file.value)
    }
    if (file.value.kind === 'stored') return this.#sender.file(exchange, file.value, target.path)
    await sendArriving(exchange, arrivingHead(layout, file.value), file.value.body)
    return undefined
  }

  async #readCatalog(
    exchange: Exchange,
    target: RequestPath,
    repository: Repository,
    layout: LayoutPath,
  ): Promise<Refusal | undefined> {
    const found = await this.#parts.archetypes.catalog(repository, exchange.principal)
    if (!found.ok) return found.error
    const catalog = found.value
    if (catalog.kind === 'stored') return this.#readFile(exchange, target, catalog.holder, layout)
    if (layout.kind !== 'checksum') return this.#sender.metadata(exchange, catalog.file)
    return this.#sender.checksum(exchange, hash(layout.algorithm, catalog.file.bytes, 'hex'))
  }

  /** Sends the directory's `index.html` if it has one, and otherwise its listing. */
  async #readDirectory(exchange: Exchange, target: RequestPath): Promise<Refusal | undefined> {
    const layout = parseLayout([...target.segments, 'index.html'].join('/'))
    const found = await findReadableFor(this.#parts, exchange.principal, target.repository, layout)
    if (!found.ok || layout.kind !== 'other') return this.#directories.list(exchange, target)

    const page = await this.#parts.reader.file(found.value, layout, useOf(exchange))
    if (page.ok) return this.#sender.file(exchange, page.value, layout.path)
    const request = { name: target.repository, layout }
    const failure = await withoutHiddenBlock(this.#parts, exchange.principal, request, page.error)
    if (failure.kind !== 'not-found' && failure.kind !== 'blocked') return failure
    const listingError = await this.#directories.list(exchange, target)
    if (listingError?.kind === 'not-found' && failure.kind === 'blocked') return failure
    return listingError
  }

  async #write(exchange: Exchange, target: RequestPath): Promise<Refusal | undefined> {
    const { principal } = exchange
    const { repositories } = this.#parts
    if (isCacheImport(exchange)) return importCopy(this.#parts.cacheImport, exchange, target)
    const hosted = findWritable(repositories, principal, target.repository, 'deploy')
    return hosted.ok ? this.deploy(exchange, hosted.value, target) : hosted.error
  }

  /**
   * Stores the request body. Sends the response, or returns an error for the caller to send.
   * `confirm` runs after the file is stored, and can still fail the request.
   */
  async deploy(
    exchange: Exchange,
    repository: HostedRepository,
    target: RequestPath,
    confirm?: () => Promise<Refusal | undefined>,
  ): Promise<Refusal | undefined> {
    if (target.isDirectory || target.path === '') {
      return refusal('invalid', 'This is a directory. Add the name of the file.')
    }
    if (generatedFileAt(parseLayout(target.path)) !== undefined) {
      return refusal('read-only', 'The server generates this file itself.')
    }
    const announced = parseUploadHeaders(exchange)
    if (!announced.ok) return announced.error
    if (this.#activeUploads >= UPLOADS_MAX) {
      return refusal('unavailable', `${UPLOADS_MAX} uploads are already in progress. Try again.`)
    }
    this.#activeUploads += 1
    try {
      const stored = await this.#upload(exchange, repository, target.path, announced.value)
      if (!stored.ok) return stored.error
      const denial = confirm && (await confirm())
      if (denial !== undefined) return denial
      const description = isArtifactoryRequest(exchange)
        ? await describeUpload(this.#parts.store, repository.name, stored.value.path)
        : undefined
      sendStored(exchange, stored.value, description && { repo: target.repository, ...description })
      return undefined
    } finally {
      this.#activeUploads -= 1
    }
  }

  async #upload(
    exchange: Exchange,
    repository: HostedRepository,
    path: string,
    { sums, ...announced }: UploadHeaders,
  ): Promise<Result<Stored, Refusal>> {
    const { request, principal } = exchange
    const isByChecksum = request.headers['x-checksum-deploy'] === 'true'
    const existingBody = isByChecksum
      ? await findBodyByChecksum(this.#parts.store.blobs, sums, principal)
      : undefined
    if (existingBody?.ok === false) return existingBody
    const upload = await this.#parts.deployer.begin({
      repository,
      path,
      actor: clientActor('deploy', principal, exchange.clientAddress),
      mayBeBuild: announced.history === undefined && mayBeBuildTool(request),
      isAbandoned: () => exchange.response.destroyed,
      ...announced,
      ...(existingBody && { sizeBytes: existingBody.value.sizeBytes }),
    })
    if (!upload.ok) return upload
    exchange.acceptBody()
    const body = new CheckedBody(existingBody?.value.body ?? bodyOf(request), sums)
    const stored = await upload.value.receive(body)
    if (stored.ok) {
      if (request.headers[COMPLETE_HEADER] === undefined || !announced.sha256) return stored
      const sealed = await this.#parts.deployer.seal({ repository, path }, announced.sha256)
      return sealed.ok ? stored : sealed
    }
    const isExistingBodyUnreadable = isByChecksum && stored.error.kind === 'interrupted'
    const storeError = isExistingBodyUnreadable ? SEND_THE_FILE : stored.error
    return err(body.refusal ?? storeError)
  }
}

/** Matches `/repository/` without a repository name, which lists the repositories. */
const ROOT = /^\/repository\/+(?:\?|$)/

/** Error for a write with a query string, which must not be silently ignored. */
const NO_QUERY = 'A query string is not allowed here: remove "?" and everything after it.'

/** Translates a Nexus repository name, which builds may still use, to the name in Aether. */
function withCurrentName(target: RequestPath): RequestPath {
  const { repository } = target
  return NEXUS_ONLY_CHARACTER.test(repository)
    ? { ...target, repository: repositoryNameFor(repository) }
    : target
}

const NEXUS_ONLY_CHARACTER = /[A-Z.]/

function isReading({ method }: IncomingMessage): boolean {
  return method === 'GET' || method === 'HEAD'
}

type UploadHeaders = Pick<UploadRequest, 'sizeBytes' | 'sha256' | 'precondition' | 'history'> & {
  readonly sums: AnnouncedSums
}

/** Parses the upload headers: the body's size and checksums, preconditions, and import history. */
function parseUploadHeaders({ request, principal }: Exchange): Result<UploadHeaders, Refusal> {
  const { headers } = request
  if (headers['content-encoding'] !== undefined || headers['content-range'] !== undefined) {
    return invalid(
      'Content-Encoding and Content-Range are not supported. Send the whole file unencoded.',
    )
  }
  const length = headers['content-length']
  const sizeBytes = length === undefined ? undefined : Number(length)
  const precondition = preconditionOf(headers)
  const sums = parseAnnouncedSums(headers)
  if (!sums.ok) return sums
  const history = parseHistoryHeaders(headers, principal)
  if (!history.ok) return history
  const { sha256 } = sums.value
  const digest = sha256 === undefined ? {} : { sha256: sha256 as Digest }
  return ok({ sizeBytes, precondition, sums: sums.value, history: history.value, ...digest })
}

function sendStored({ response }: Exchange, { outcome }: Stored, description?: object): void {
  const body = description && JSON.stringify(description)
  const headers = body
    ? { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(body) }
    : { 'Content-Length': 0 }
  response.writeHead(outcome === 'created' ? 201 : 200, headers).end(body)
}
