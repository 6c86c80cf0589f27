/**
 * Serves `/repository/<cache>/<path>` for Gradle's HTTP build cache and Apache's Maven build cache
 * extension. A single error disables Gradle's cache for the rest of the build, so storage failures
 * are not reported as errors: a GET returns 404, and a PUT returns 202 and is discarded.
 */
import { finished } from 'node:stream/promises'
import type { BlobStore } from '../../base/port.ts'
import type { Action, Exchange } from '../../slice/index.ts'
import { bodyOf } from '../http/body.http.ts'
import { cachedOutputHead } from '../http/head.http.ts'
import type { Middleware } from '../http/middleware.ts'
import { refuse } from '../http/problem.http.ts'
import { sendBytes, sendFile } from '../http/response.http.ts'
import { parseRequestUrl } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import type { CacheRepository, Repositories } from '../repositories/repository.ts'
import type { BuildCaches, FoundOutput } from './build-caches.ts'
import { type EntryPath, parseEntryPath } from './entry-path.ts'

type BuildCacheHttpParts = {
  readonly caches: BuildCaches
  readonly repositories: Repositories
  readonly blobs: BlobStore
}

const ACTION_BY_METHOD: Readonly<Record<string, Action>> = {
  GET: 'read',
  HEAD: 'read',
  PUT: 'deploy',
  DELETE: 'delete',
}

const MISS = refusal('not-found', 'The build cache has no such entry.')

const INVALID_PATH_MESSAGE =
  'This is a build cache, which stores only Gradle entries (<key>) and Maven extension ' +
  'entries (v1.1/<groupId>/<artifactId>/<hash>/<file>). ' +
  'Artifacts belong in a hosted repository.'

/** Creates the middleware that serves the requests for build caches. */
export function serveBuildCaches(parts: BuildCacheHttpParts): Middleware {
  const { repositories } = parts
  const http = new BuildCacheHttp(parts)
  return (next) => (exchange) => {
    if (repositories.caches.size === 0) return next(exchange)
    const target = parseRequestUrl(exchange.request.url ?? '')
    const cache = target.ok ? repositories.caches.get(target.value.repository) : undefined
    if (!target.ok || cache === undefined) return next(exchange)
    return http.handle(exchange, cache, target.value.path).then((error) => {
      if (error !== undefined) refuse(exchange, error)
    })
  }
}

class BuildCacheHttp {
  readonly #parts: BuildCacheHttpParts

  constructor(parts: BuildCacheHttpParts) {
    this.#parts = parts
  }

  async handle(
    exchange: Exchange,
    cache: CacheRepository,
    rawPath: string,
  ): Promise<Refusal | undefined> {
    const action = ACTION_BY_METHOD[exchange.request.method ?? '']
    if (action === undefined) {
      const methods = Object.keys(ACTION_BY_METHOD).join(', ')
      const detail = `A build cache accepts ${methods}.`
      exchange.refuse({ status: 405, title: 'Method not allowed', detail }, { Allow: methods })
      return undefined
    }
    const target = { repository: cache.name }
    if (!exchange.principal.may(action, target)) return forbidden({ action, ...target })
    const path = parseEntryPath(rawPath)
    if (path === undefined) {
      return refusal(action === 'read' ? 'not-found' : 'invalid', INVALID_PATH_MESSAGE)
    }
    if (action === 'read') return this.#read(exchange, cache, path)
    if (action === 'deploy') return this.#write(exchange, cache, path)
    const removed = await this.#parts.caches.remove(cache, path)
    if (!removed.ok) return removed.error
    if (!removed.value) return MISS
    exchange.response.writeHead(204).end()
    return undefined
  }

  async #read(exchange: Exchange, cache: CacheRepository, path: EntryPath) {
    const { caches } = this.#parts
    const found = await caches.find(cache, path)
    const isHit = found !== undefined && (await this.#send(exchange, found))
    if (exchange.request.method === 'GET' && path.file === path.mainFile) {
      caches.counts.count(cache.name, isHit ? 'hit' : 'miss')
    }
    return isHit ? undefined : MISS
  }

  /** Sends a cached file. Returns false if nothing was sent. */
  async #send(exchange: Exchange, { file, source }: FoundOutput): Promise<boolean> {
    if (source.kind === 'inline') {
      sendBytes(exchange, cachedOutputHead(source.bytes.length), source.bytes)
      return true
    }
    const head = cachedOutputHead(file.sizeBytes)
    return (await sendFile(exchange, head, this.#parts.blobs, source.digest)) === undefined
  }

  async #write(exchange: Exchange, cache: CacheRepository, path: EntryPath) {
    const { caches } = this.#parts
    const { request, response } = exchange
    const { 'content-length': length, 'content-range': range } = request.headers
    if (range !== undefined)
      return refusal('invalid', 'Content-Range is not supported. Send the whole file.')
    exchange.acceptBody()
    const sizeBytes = length === undefined ? undefined : Number(length)
    const stored = await caches.store(cache, path, { sizeBytes, open: () => bodyOf(request) })
    caches.counts.count(cache.name, stored.ok ? 'stored' : 'discarded')
    if (stored.ok) {
      response.writeHead(201, { 'Content-Length': 0 }).end()
      return undefined
    }
    if (stored.error.kind === 'interrupted') return stored.error
    // Clients read the response only after they have sent the whole body, so drain the body first.
    await Promise.allSettled([finished(request.resume())])
    response.writeHead(202, { 'Content-Type': 'text/plain; charset=utf-8' })
    response.end(`Discarded. ${stored.error.detail}\n`)
    return undefined
  }
}
