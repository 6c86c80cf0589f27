import { ok, type Result } from '../../base/result.ts'
import type { Exchange, HttpHandler } from '../../slice/index.ts'
import type { Mirror } from '../bundles/mirror.ts'
import { type ChecksumPath, type LayoutPath, parseLayout } from '../model/layout.ts'
import { parseRequestUrl } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { refuse } from './problem.http.ts'

/** The file that a request is about. */
type Requested = { readonly repository: string; readonly layout: Exclude<LayoutPath, ChecksumPath> }

type Refused = Parameters<Exchange['refuse']>

/**
 * Records what recorded builds ask for and the answers, before they get the answer, so that nothing
 * they rely on is missing from the site's list. All other requests pass unchanged.
 */
export function recorded(handler: HttpHandler, mirror: Mirror): HttpHandler {
  return (exchange) => {
    const { records } = exchange.principal
    const requested = records === undefined ? undefined : requestedIn(exchange)
    return records && requested ? record(exchange, records, requested) : handler(exchange)
  }

  async function record(exchange: Exchange, site: string, requested: Requested): Promise<void> {
    const { repository, layout } = requested
    const [recording, name] = [exchange.principal.name, `${repository}/${layout.path}`]
    let noted = await mirror.sites.note(site, recording, name)
    if (noted.ok && layout.kind === 'metadata') {
      noted = await mirror.noteVersions(site, repository, layout)
    }
    if (!noted.ok) return refuse(exchange, noted.error)
    const refused = await answerUnlessRefused(handler, exchange)
    const status = refused?.[0].status ?? exchange.response.statusCode
    if (NO_FILE.has(status)) await mirror.sites.drop(site, recording, name)
    const kept: Result<void, Refusal> =
      status === 404 && layout.kind === 'artifact'
        ? await mirror.answers.noteAbsent(site, layout.path)
        : ok(undefined)
    if (!kept.ok) refuse(exchange, kept.error)
    else if (refused !== undefined) exchange.refuse(...refused)
  }
}

/** After these the build has no file, nor would it get one by asking again. 301: a directory. */
const NO_FILE: ReadonlySet<number> = new Set([301, 400, 401, 403, 404])

/** Lets the handler answer, but returns its refusal instead of sending it. */
async function answerUnlessRefused(
  handler: HttpHandler,
  exchange: Exchange,
): Promise<Refused | undefined> {
  const { request, response, principal, requestId } = exchange
  let refused: Refused | undefined
  await handler({
    request,
    response,
    principal,
    requestId,
    acceptBody: () => exchange.acceptBody(),
    refuse: (...answer) => {
      refused = answer
    },
  })
  return refused
}

/** A request for a checksum is about its file, which Gradle may have already. */
function requestedIn({ request }: Exchange): Requested | undefined {
  if (request.method !== 'GET' && request.method !== 'HEAD') return undefined
  const target = parseRequestUrl(request.url ?? '')
  if (!target.ok || target.value.isDirectory) return undefined
  const { repository, path } = target.value
  // Every server makes what is below .meta for itself.
  if (path === '' || path.startsWith('.meta/')) return undefined
  const layout = parseLayout(path)
  return { repository, layout: layout.kind === 'checksum' ? layout.target : layout }
}
