import { hash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Digest } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Exchange } from '../../slice/index.ts'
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
import { type CacheImport, hasPassed, seenVia, viaOf } from '../proxy/index.ts'
import { isVisibleDirectory } from '../read/listing.ts'
import type { Reader } from '../read/reader.ts'
import type { HostedRepository, Repository } from '../repositories/repository.ts'
import type { Archetypes } from '../search/archetypes.ts'
import type { FactSource } from '../store/facts.ts'
import { preconditionOf } from '../store/precondition.ts'
import type { Tree } from '../store/tree.ts'
import { type AnnouncedSums, announcedSums, CheckedBody } from '../write/deploy/announced-sums.ts'
import { knownBody, SEND_THE_FILE } from '../write/deploy/checksum-deploy.ts'
import type { Deployer } from '../write/deploy/deployer.ts'
import { announcedHistory } from '../write/deploy/history-headers.ts'
import type { Stored, UploadRequest } from '../write/deploy/upload.ts'
import { clientActor } from '../write/entry-points.ts'
import { describeUpload, isArtifactoryRequest } from './artifactory.http.ts'
import { bodyOf } from './body.http.ts'
import { importCopy, isCacheImport } from './cache-import.http.ts'
import { clientAddressOf } from './client-address.http.ts'
import { answerDelete, type DeleteRequestParts } from './delete.http.ts'
import { DirectoryHttp, redirectToListing } from './directory.http.ts'
import { useOf } from './download-count.http.ts'
import { FileSender, type Sent } from './file-sender.http.ts'
import { arrivingHead, generatedHead } from './head.http.ts'
import { refuse } from './problem.http.ts'
import { isConditional, sendArriving, sendBytes } from './response.http.ts'

export type MavenHttpParts = DeleteRequestParts & {
  readonly reader: Reader
  readonly archetypes: Archetypes
  readonly deployer: Deployer
  readonly cacheImport: CacheImport
  readonly facts: FactSource
  readonly tree: Tree
  readonly policy: DownloadPolicy
  /** Whether all nodes know that an imported file may have been in use since its date. */
  readonly keepsHistory: () => Promise<boolean>
  /** Names this server to others; see `via.ts`. */
  readonly serverId: string
}

/** Each holds at most some hundred kilobytes, so this bounds the memory of all uploads together. */
const UPLOADS_MAX = 512

/**
 * Maven 4 asks for the groups that a repository has, and never asks it for others; a stale answer
 * hides artifacts. This one says that there is no such list (maven-resolver's PrefixesSource).
 */
const PREFIXES_PATH = '.meta/prefixes.txt'
const NO_PREFIXES = Buffer.from('## repository-prefixes/2.0\n@ unsupported\n')

const NOT_AT_HAND = Symbol('not at hand')

const METHODS = 'GET, HEAD, PUT, DELETE'

/** `/repository/<name>/<path>`: the protocol that Maven, Gradle and the others speak. */
export class MavenHttp {
  readonly #parts: MavenHttpParts
  #uploads = 0
  readonly #sender: FileSender
  readonly #directories: DirectoryHttp

  constructor(parts: MavenHttpParts) {
    this.#parts = parts
    this.#sender = new FileSender(parts.store)
    this.#directories = new DirectoryHttp(parts)
  }

  /** Answers synchronously if possible, which spares most requests a dozen promises. */
  readonly handle = (exchange: Exchange): Promise<void> | undefined => {
    const sent = this.#sendAtHand(exchange)
    const answered = sent === NOT_AT_HAND ? this.#dispatch(exchange) : sent
    return answered?.then((refused) => {
      if (refused !== undefined) refuse(exchange, refused)
    })
  }

  /** Sends a release that this node has, or its checksum. Refusals are left to `#dispatch`. */
  #sendAtHand(exchange: Exchange): Sent | typeof NOT_AT_HAND {
    const { request, principal } = exchange
    const { repositories, reader } = this.#parts
    if (!isReading(request)) return NOT_AT_HAND
    const target = parseRequestUrl(request.url ?? '')
    if (!target.ok || target.value.isDirectory) return NOT_AT_HAND
    const { repository: name, path } = withOwnName(target.value)
    const layout = parseLayout(path)
    const file = layout.kind === 'checksum' ? layout.target : layout
    if (!isRelease(file)) return NOT_AT_HAND
    const repository = findReadableForFile(repositories, principal, name, file)
    if (!repository.ok) return NOT_AT_HAND
    if (layout.kind !== 'checksum') {
      const found = reader.fileAtHand(repository.value, file, useOf(exchange))
      return found === undefined ? NOT_AT_HAND : this.#sender.file(exchange, found, path)
    }
    const sum = reader.fileAtHand(repository.value, file)?.stored.record.sums[layout.algorithm]
    return sum === undefined ? NOT_AT_HAND : this.#sender.checksum(exchange, sum)
  }

  /** Answers, or returns why not. */
  async #dispatch(exchange: Exchange): Promise<Refusal | undefined> {
    const { request } = exchange
    if (isReading(request) && ROOT.test(request.url ?? '')) {
      return this.#directories.listRepositories(exchange)
    }
    const parsed = parseRequestUrl(request.url ?? '')
    if (!parsed.ok) return refusal('invalid', parsed.error.detail)
    const target = withOwnName(parsed.value)
    switch (request.method) {
      case 'GET':
      case 'HEAD':
        return this.#read(exchange, target)
      case 'PUT':
      case 'DELETE':
        if (target.hasQuery) return refusal('invalid', NO_QUERY)
        if (request.method === 'PUT') return this.#write(exchange, target)
        return answerDelete(this.#parts, exchange, target)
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
    const prefixes = prefixesAt(layout)
    // These two paths belong to the repository as a whole, and reveal nothing about its files.
    const isCommon = path === '' || prefixes !== undefined
    const found = isCommon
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
    if (prefixes !== undefined) {
      sendBytes(exchange, generatedHead('text/plain', prefixes), prefixes)
      return undefined
    }
    const repository = via === undefined ? found.value : seenVia(found.value, via)
    const why = isArchetypeCatalog(layout)
      ? await this.#readCatalog(exchange, target, repository, layout)
      : await this.#readFile(exchange, target, repository, layout)
    const refused =
      why?.kind === 'blocked'
        ? await withoutHiddenBlock(this.#parts, principal, { name, layout }, why)
        : why
    const shown = refused && redact(repositories, principal, { name, layout }, refused)
    const isMiss = shown?.kind === 'not-found' || shown?.kind === 'withheld'
    return isMiss && needsCredentials(repositories, principal, found.value) ? forbidden() : shown
  }

  async #readFile(
    exchange: Exchange,
    target: RequestPath,
    repository: Repository,
    layout: LayoutPath,
  ): Promise<Refusal | undefined> {
    const { reader } = this.#parts
    if (layout.kind === 'checksum') {
      const sum = await reader.checksum(repository, layout)
      return sum.ok ? this.#sender.checksum(exchange, sum.value) : sum.error
    }
    if (layout.kind === 'metadata') {
      const made = await reader.metadata(repository, layout)
      return made.ok ? this.#sender.metadata(exchange, made.value) : made.error
    }
    const file = isConditional(exchange.request)
      ? await reader.file(repository, layout, useOf(exchange))
      : await reader.open(repository, layout, useOf(exchange))
    if (!file.ok) {
      if (layout.kind !== 'other' || file.error.kind !== 'not-found') return file.error
      const found = await isVisibleDirectory(
        this.#parts,
        repository,
        target.path,
        exchange.principal,
      )
      if (!found.ok || !found.value) return file.error
      return redirectToListing(exchange, target.segments.at(-1) ?? '')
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

  /** The directory's `index.html`, or else its listing. */
  async #readDirectory(exchange: Exchange, target: RequestPath): Promise<Refusal | undefined> {
    const layout = parseLayout([...target.segments, 'index.html'].join('/'))
    const found = await findReadableFor(this.#parts, exchange.principal, target.repository, layout)
    if (found.ok && layout.kind === 'other') {
      const page = await this.#parts.reader.file(found.value, layout, useOf(exchange))
      if (page.ok) return this.#sender.file(exchange, page.value, layout.path)
      const request = { name: target.repository, layout }
      const why = await withoutHiddenBlock(this.#parts, exchange.principal, request, page.error)
      if (why.kind !== 'not-found' && why.kind !== 'blocked') return why
      const unlisted = await this.#directories.list(exchange, target)
      return unlisted?.kind === 'not-found' && why.kind === 'blocked' ? why : unlisted
    }
    return this.#directories.list(exchange, target)
  }

  async #write(exchange: Exchange, target: RequestPath): Promise<Refusal | undefined> {
    const { principal } = exchange
    const { repositories } = this.#parts
    if (isCacheImport(exchange)) return importCopy(this.#parts.cacheImport, exchange, target)
    const hosted = findWritable(repositories, principal, target.repository, 'deploy')
    return hosted.ok ? this.deploy(exchange, hosted.value, target) : hosted.error
  }

  /** Stores the body and answers, or returns why not. `confirm` may refuse what was stored. */
  async deploy(
    exchange: Exchange,
    repository: HostedRepository,
    target: RequestPath,
    confirm?: () => Promise<Refusal | undefined>,
  ): Promise<Refusal | undefined> {
    if (target.isDirectory || target.path === '') {
      return refusal('invalid', 'This is a directory. Add the name of the file.')
    }
    if (prefixesAt(parseLayout(target.path)) !== undefined) {
      return refusal('read-only', 'The server generates this file itself.')
    }
    const announced = announcementOf(exchange)
    if (!announced.ok) return announced.error
    if (announced.value.history && !(await this.#parts.keepsHistory())) return NO_HISTORY_YET
    if (this.#uploads >= UPLOADS_MAX) {
      return refusal('unavailable', `${UPLOADS_MAX} uploads are already in progress. Try again.`)
    }
    this.#uploads += 1
    try {
      const stored = await this.#upload(exchange, repository, target.path, announced.value)
      const refused = stored.ok ? confirm && (await confirm()) : stored.error
      if (!stored.ok || refused !== undefined) return refused
      const description = isArtifactoryRequest(exchange)
        ? await describeUpload(this.#parts.store, repository.name, stored.value.path)
        : undefined
      answerStored(
        exchange,
        stored.value,
        description && { repo: target.repository, ...description },
      )
      return undefined
    } finally {
      this.#uploads -= 1
    }
  }

  async #upload(
    exchange: Exchange,
    repository: HostedRepository,
    path: string,
    { sums, ...announced }: Announcement,
  ): Promise<Result<Stored, Refusal>> {
    const { request, principal } = exchange
    const isByChecksum = request.headers['x-checksum-deploy'] === 'true'
    const known = isByChecksum
      ? await knownBody(this.#parts.store.blobs, sums, principal)
      : undefined
    if (known?.ok === false) return known
    const upload = await this.#parts.deployer.begin({
      repository,
      path,
      actor: clientActor('deploy', principal, clientAddressOf(exchange)),
      ...announced,
      ...(known && { sizeBytes: known.value.sizeBytes }),
    })
    if (!upload.ok) return upload
    exchange.acceptBody()
    const body = new CheckedBody(known?.value.body ?? bodyOf(request), sums)
    const stored = await upload.value.receive(body)
    if (stored.ok) return stored
    const isUnreadable = isByChecksum && stored.error.kind === 'interrupted'
    return err(body.refusal ?? (isUnreadable ? SEND_THE_FILE : stored.error))
  }
}

/** The server's own `.meta/prefixes.txt` and its checksums, the same in every repository. */
function prefixesAt(layout: LayoutPath): Buffer | undefined {
  if (layout.path === PREFIXES_PATH) return NO_PREFIXES
  if (layout.kind !== 'checksum' || layout.target.path !== PREFIXES_PATH) return undefined
  return Buffer.from(hash(layout.algorithm, NO_PREFIXES, 'hex'))
}

/** Where all repositories are mounted. */
const ROOT = /^\/repository\/+(?:\?|$)/

/** A request is carried out or refused; nothing in it is ignored. */
const NO_QUERY = 'A query string is not allowed here: remove "?" and everything after it.'

const NO_HISTORY_YET = refusal(
  'unavailable',
  'Some nodes must be upgraded before the dates of imported files can be preserved.',
)

/** Builds may still have the name that the repository had in Nexus. */
function withOwnName(target: RequestPath): RequestPath {
  const { repository } = target
  return OLD_NAME.test(repository)
    ? { ...target, repository: repositoryNameFor(repository) }
    : target
}

const OLD_NAME = /[A-Z.]/

function isReading({ method }: IncomingMessage): boolean {
  return method === 'GET' || method === 'HEAD'
}

type Announcement = Pick<UploadRequest, 'sizeBytes' | 'sha256' | 'precondition' | 'history'> & {
  readonly sums: AnnouncedSums
}

/** What the headers say about the body, and about the file that it replaces. */
function announcementOf({ request, principal }: Exchange): Result<Announcement, Refusal> {
  const { headers } = request
  if (headers['content-encoding'] !== undefined || headers['content-range'] !== undefined) {
    return invalid(
      'Content-Encoding and Content-Range are not supported. Send the whole file unencoded.',
    )
  }
  const length = headers['content-length']
  const sizeBytes = length === undefined ? undefined : Number(length)
  const precondition = preconditionOf(headers)
  const sums = announcedSums(headers)
  if (!sums.ok) return sums
  const history = announcedHistory(headers, principal)
  if (!history.ok) return history
  const { sha256 } = sums.value
  const digest = sha256 === undefined ? {} : { sha256: sha256 as Digest }
  return ok({ sizeBytes, precondition, sums: sums.value, history: history.value, ...digest })
}

function answerStored({ response }: Exchange, { outcome }: Stored, description?: object): void {
  const body = description && JSON.stringify(description)
  const headers = body
    ? { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(body) }
    : { 'Content-Length': 0 }
  response.writeHead(outcome === 'created' ? 201 : 200, headers).end(body)
}
