import type { Exchange, HttpHandler } from '../../slice/index.ts'
import type { Mirror } from '../bundles/mirror.ts'
import { type ChecksumPath, type LayoutPath, parseLayout } from '../model/layout.ts'
import { parseRequestUrl } from '../model/path.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import type { Middleware } from './middleware.ts'
import { refuse } from './problem.http.ts'

/** The file that a request refers to. */
type RequestedFile = {
  readonly repository: string
  readonly layout: Exclude<LayoutPath, ChecksumPath>
}

type ErrorResponse = Parameters<Exchange['refuse']>

/**
 * Creates the middleware that records the requests of recorded builds. Each request is recorded
 * before its response is sent, so the site's list has every file that the build relies on.
 */
export function recordDownloads(mirror: Mirror): Middleware {
  return (next) => (exchange) => {
    const site = exchange.principal.records
    if (!site) return next(exchange)
    const requested = parseRequestedFile(exchange)
    if (requested === undefined) return next(exchange)
    return record(exchange, site, requested, next)
  }

  async function record(
    exchange: Exchange,
    site: string,
    requested: RequestedFile,
    next: HttpHandler,
  ): Promise<void> {
    const { repository, layout } = requested
    const recording = exchange.principal.name
    const name = `${repository}/${layout.path}`
    let noted = await mirror.sites.note(site, recording, name)
    if (noted.ok && layout.kind === 'metadata') {
      noted = await mirror.noteVersions(site, repository, layout)
    }
    if (!noted.ok) return refuse(exchange, noted.error)
    const errorResponse = await runDeferringError(next, exchange)
    const status = errorResponse?.[0].status ?? exchange.response.statusCode
    if (NO_FILE_STATUSES.has(status)) await mirror.sites.drop(site, recording, name)
    if (status === 404 && layout.kind === 'artifact') {
      const notedAbsent = await mirror.noteAbsent(site, repository, layout.path)
      if (!notedAbsent.ok) return refuse(exchange, notedAbsent.error)
    }
    if (errorResponse !== undefined) exchange.refuse(...errorResponse)
  }
}

/**
 * Statuses that give the build no file, even on a retry. A 301 means that the path is a directory.
 */
const NO_FILE_STATUSES: ReadonlySet<number> = new Set([301, 400, 401, 403, 404])

/** Runs the handler, but returns its error response instead of sending it. */
async function runDeferringError(
  handler: HttpHandler,
  exchange: Exchange,
): Promise<ErrorResponse | undefined> {
  const { request, response, principal, requestId, clientAddress } = exchange
  let errorResponse: ErrorResponse | undefined
  await handler({
    request,
    response,
    principal,
    requestId,
    clientAddress,
    acceptBody: () => exchange.acceptBody(),
    refuse: (...args) => {
      errorResponse = args
    },
  })
  return errorResponse
}

/**
 * Returns the file that a read request refers to. A checksum request counts for its file, which
 * Gradle may have cached.
 */
function parseRequestedFile({ request }: Exchange): RequestedFile | undefined {
  if (request.method !== 'GET' && request.method !== 'HEAD') return undefined
  const target = parseRequestUrl(request.url ?? '')
  if (!target.ok || target.value.isDirectory) return undefined
  const { path } = target.value
  const repository = repositoryNameFor(target.value.repository)
  // Every server generates its own files under `.meta`.
  if (path === '' || path.startsWith('.meta/')) return undefined
  const layout = parseLayout(path)
  return { repository, layout: layout.kind === 'checksum' ? layout.target : layout }
}
