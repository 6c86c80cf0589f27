import type { Exchange, HttpHandler } from '../slice/index.ts'
import { BuildCacheHttp } from './build-cache/build-cache.http.ts'
import type { BuildCaches } from './build-cache/build-caches.ts'
import type { Mirror } from './bundles/mirror.ts'
import type { Core } from './core.ts'
import { sendBadge } from './http/badge.http.ts'
import { ComponentHttp } from './http/component.http.ts'
import { MavenHttp } from './http/http.ts'
import { JarContentsHttp } from './http/jar-contents.http.ts'
import { withRecording } from './http/mirror-recorder.http.ts'
import { OLD_PREFIXES, oldUrlHandler } from './http/old-urls.http.ts'
import { refuse } from './http/problem.http.ts'
import { StageHttp } from './http/stage.http.ts'
import type { Refusal } from './model/refusal.ts'
import type { ArtifactCatalog } from './search/feature.driver.ts'

type Features = {
  readonly catalog: ArtifactCatalog
  readonly mirror: Mirror
  readonly caches: BuildCaches
}

/** Mounts all HTTP routes of the repository. */
export function mountAll(core: Core, { catalog, mirror, caches }: Features): void {
  const { repositories, blobs, context } = core
  const { search, jars, details, archetypes } = catalog
  // A 0.2.0 node does not provide `rootUrlOf`.
  const rootUrlOf = context.rootUrlOf ?? (({ headers }) => `http://${headers.host}`)
  const maven = new MavenHttp({ ...core, archetypes })
  const files = new StageHttp({ ...core, maven }, withRecording(maven.handle, mirror)).handle
  const repository = new BuildCacheHttp({ caches, repositories, blobs }).before(files)
  const components = new ComponentHttp({ ...core, search, rootUrlOf })
  const nexus = oldUrlHandler(repositories, repository, components.handle)
  const contents = new JarContentsHttp({ ...core, jars, tickets: details.tickets })
  const jarContents = readOnly((exchange) => contents.handle(exchange))
  const badge = readOnly((exchange) => sendBadge(core, exchange))
  context.http.mount('/javadoc/', jarContents)
  context.http.mount('/sources/', jarContents)
  context.http.mount('/badge/', badge)
  context.http.mount('/repository/', repository)
  for (const prefix of OLD_PREFIXES) context.http.mount(prefix, nexus)
}

function readOnly(respond: (exchange: Exchange) => Promise<Refusal | undefined>): HttpHandler {
  return async (exchange) => {
    if (exchange.request.method !== 'GET' && exchange.request.method !== 'HEAD') {
      const problem = {
        status: 405,
        title: 'Method not allowed',
        detail: 'This resource is read-only.',
      }
      return exchange.refuse(problem, { Allow: 'GET, HEAD' })
    }
    const failure = await respond(exchange)
    if (failure !== undefined) refuse(exchange, failure)
  }
}
