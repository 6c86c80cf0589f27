import type { Exchange, HttpHandler } from '../slice/index.ts'
import { serveBuildCaches } from './build-cache/build-cache.http.ts'
import type { BuildCaches } from './build-cache/build-caches.ts'
import type { Mirror } from './bundles/mirror.ts'
import type { Core } from './core.ts'
import { sendBadge } from './http/badge.http.ts'
import { ComponentHttp } from './http/component.http.ts'
import { serveGuesses } from './http/guess.http.ts'
import { MavenHttp } from './http/http.ts'
import { JarContentsHttp } from './http/jar-contents.http.ts'
import { chain } from './http/middleware.ts'
import { recordDownloads } from './http/mirror-recorder.http.ts'
import { OLD_PREFIXES, oldUrlHandler } from './http/old-urls.http.ts'
import { refuse } from './http/problem.http.ts'
import { refuseDuringRestore } from './http/restore-gate.http.ts'
import { serveStages } from './http/stage.http.ts'
import type { Refusal } from './model/refusal.ts'
import type { ArtifactCatalog } from './search/feature.driver.ts'

type Features = {
  readonly catalog: ArtifactCatalog
  readonly mirror: Mirror
  readonly caches: BuildCaches
}

/** Mounts all HTTP routes of the repository. */
export function mountAll(core: Core, { catalog, mirror, caches }: Features): void {
  const { repositories, store, tree, facts, reader, policy, deployer, remover, context } = core
  const { search, jars, details, archetypes } = catalog
  const { rootUrlOf } = context
  const maven = new MavenHttp({
    repositories,
    store,
    tree,
    facts,
    reader,
    policy,
    deployer,
    remover,
    archetypes,
    locations: core.locations,
    guesser: core.guesser,
    wanted: mirror.wanted,
    cacheImport: core.cacheImport,
    serverId: core.serverId,
  })
  const repository = chain(
    [
      serveBuildCaches({ caches, repositories, blobs: core.blobs }),
      serveStages({ repositories, store, tree, facts, reader, stageStore: core.stageStore, maven }),
      serveGuesses(core),
      recordDownloads(mirror),
    ],
    maven.handle,
  )
  const components = new ComponentHttp({
    repositories,
    store,
    tree,
    policy,
    deployer,
    remover,
    search,
    rootUrlOf,
    admission: core.admission,
    stageStore: core.stageStore,
    downloads: core.downloads,
    flushDownloads: core.flushDownloads,
  })
  const nexusUrls = oldUrlHandler(repositories, repository, components.handle)
  const contents = new JarContentsHttp({
    repositories,
    store,
    tree,
    reader,
    jars,
    tickets: details.tickets,
    sleep: core.sleep,
  })
  const jarContents = readOnly((exchange) => contents.handle(exchange))
  const badge = readOnly((exchange) => sendBadge(core, exchange))
  const gated = refuseDuringRestore(context.hosting)
  context.http.mount('/javadoc/', gated(jarContents))
  context.http.mount('/sources/', gated(jarContents))
  context.http.mount('/badge/', gated(badge))
  context.http.mount('/repository/', gated(repository))
  for (const prefix of OLD_PREFIXES) context.http.mount(prefix, gated(nexusUrls))
}

/** Creates a handler that accepts only GET and HEAD, and sends the error that `respond` returns. */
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
