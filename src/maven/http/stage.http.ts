import { shellWord } from '../../base/shell-word.ts'
import { STAGE_PREFIX } from '../../base/stage-marker.ts'
import { type Exchange, type HttpHandler, maySomewhere } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { parseRequestUrl, type RequestPath } from '../model/path.ts'
import { forbidden, type Refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import { findWritable } from '../policy/access/writable.ts'
import { type HostedRepository, isStage } from '../repositories/repository.ts'
import type { StageRecord } from '../repositories/stage-store.ts'
import { UploadRouter, type UploadRouterParts } from '../stages/upload-router.ts'
import type { MavenHttp } from './http.ts'
import type { Middleware } from './middleware.ts'
import { refuse } from './problem.http.ts'
import { StageReadHttp, type StageReadParts } from './stage-read.http.ts'
import { parseStageMarker, parseStageName, parseViewUrl } from './stage-request.http.ts'

type StageHttpParts = StageReadParts &
  UploadRouterParts & { readonly maven: Pick<MavenHttp, 'deploy'> }

type Handled = Promise<Refusal | undefined>

const MOUNT = `/repository/${STAGE_PREFIX}`

/**
 * Creates the middleware that serves Maven's protocol for requests that refer to a stage:
 *
 *     /repository/stage-<id>/<path>              the stage only
 *     /repository/stage-<id>-in/<name>/<path>    a repository with the stage overlaid
 *     PUT /repository/<name>/<path>              an upload with a marker (see `parseStageMarker`)
 */
export function serveStages(parts: StageHttpParts): Middleware {
  return (next) => new StageHttp(parts, next).handle
}

class StageHttp {
  readonly #parts: StageHttpParts
  readonly #next: HttpHandler
  readonly #router: UploadRouter
  readonly #reads: StageReadHttp

  /** Creates a handler that passes the requests without a stage to `next`. */
  constructor(parts: StageHttpParts, next: HttpHandler) {
    this.#parts = parts
    this.#next = next
    this.#router = new UploadRouter(parts)
    this.#reads = new StageReadHttp(parts)
  }

  readonly handle: HttpHandler = (exchange) => {
    const { request } = exchange
    const { url = '', method } = request
    const marker = method === 'PUT' ? parseStageMarker(request) : undefined
    if (marker === undefined && !url.includes(MOUNT)) return this.#next(exchange)
    return this.#dispatch(exchange, marker).then((denial) => {
      if (denial !== undefined) refuse(exchange, denial)
    })
  }

  async #dispatch(exchange: Exchange, marker: string | undefined): Handled {
    const { request } = exchange
    const { url = '', method } = request
    const view = parseViewUrl(url)
    request.url = view?.url ?? url
    const target = parseRequestUrl(request.url)
    if (!target.ok) return this.#passOn(exchange)
    const id = view?.id ?? parseStageName(this.#parts.repositories, target.value.repository)
    if (id === undefined) {
      return marker ? this.#writeWithMarker(exchange, marker, target.value) : this.#passOn(exchange)
    }
    const isReading = method === 'GET' || method === 'HEAD'
    if (!maySomewhere(exchange.principal, isReading ? 'read' : 'deploy')) return forbidden()
    const stage = await this.#router.find(id)
    if (!stage.ok) return stage.error
    if (!isReading && method !== 'PUT') return rejectMethod(exchange, id)
    if (view !== undefined) return this.#serveView(exchange, stage.value, target.value)
    return isReading
      ? this.#reads.read(exchange, stage.value, target.value)
      : this.#write(exchange, stage.value, target.value, undefined)
  }

  #serveView(exchange: Exchange, stage: StageRecord, viewTarget: RequestPath): Handled {
    if (exchange.request.method === 'PUT')
      return this.#writeViaRepository(exchange, stage, viewTarget)
    const target = { ...viewTarget, repository: repositoryNameFor(viewTarget.repository) }
    return this.#reads.readView(exchange, stage, target, () => this.#passOn(exchange))
  }

  /** Handles an upload whose user agent or token carries the stage marker `id`. */
  async #writeWithMarker(exchange: Exchange, id: string, target: RequestPath): Handled {
    if (!maySomewhere(exchange.principal, 'deploy')) return this.#passOn(exchange)
    const found = await this.#parts.stageStore.read(id)
    if (!found.ok) return found.error
    // A build sends its marker to every server, so the stage may be on another server.
    if (found.value === undefined) return this.#passOn(exchange)
    return this.#writeViaRepository(exchange, found.value.stage, target)
  }

  /** Handles an upload that belongs to a stage, but whose URL names a regular repository. */
  #writeViaRepository(exchange: Exchange, stage: StageRecord, target: RequestPath): Handled {
    const name = repositoryNameFor(target.repository)
    const addressed = findWritable(this.#parts.repositories, exchange.principal, name, 'deploy')
    // The regular handler rejects these requests, or imports a copy into a proxy repository.
    if (!addressed.ok || target.hasQuery || target.path === '') return this.#passOn(exchange)
    return this.#write(exchange, stage, target, addressed.value)
  }

  async #write(
    exchange: Exchange,
    stage: StageRecord,
    target: RequestPath,
    addressed: HostedRepository | undefined,
  ): Handled {
    const { principal } = exchange
    const layout = parseLayout(target.path)
    const routed = await this.#router.route({ stage, principal, layout, addressed })
    if (!routed.ok) return routed.error
    if (!isStage(routed.value)) return this.#passOn(exchange)
    const confirm = () => this.#router.confirm(stage.id)
    return this.#parts.maven.deploy(exchange, routed.value, target, confirm)
  }

  async #passOn(exchange: Exchange): Promise<undefined> {
    await this.#next(exchange)
  }
}

function rejectMethod(exchange: Exchange, id: string): undefined {
  const detail = `A stage accepts GET, HEAD and PUT. To delete it: aether stage drop ${shellWord(id)}`
  exchange.refuse({ status: 405, title: 'Method not allowed', detail }, { Allow: 'GET, HEAD, PUT' })
}
