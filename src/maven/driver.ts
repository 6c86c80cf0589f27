import * as z from 'zod/mini'
import { listPublicProxies } from '../api-types/repositories.ts'
import { assert } from '../base/assert.ts'
import type { Jobs } from '../base/jobs.ts'
import { ok } from '../base/result.ts'
import { sleep, systemJobs } from '../base/system-clock.driver.ts'
import {
  type AdvisoryQuery,
  type AuditRecorder,
  type ClassPathQuery,
  defineAdminMethod,
  defineMethod,
  defineSlice,
  type InlineContext,
  type MethodsFor,
  type Principal,
  type RepositoryMethods,
} from '../slice/index.ts'
import { RepositoryAdmin } from './admin/admin.driver.ts'
import { createBackend, methodsForOlderNodes } from './admin/backend.ts'
import { type FileBatchParts, fileBatchMethod } from './admin/file-batch.ts'
import { type FileLookupParts, fileLookupMethod } from './admin/file-lookup.ts'
import { Alerts } from './advisories/findings/alerts.ts'
import { findingMethods } from './advisories/findings/finding-admin.ts'
import { FindingWarnings } from './advisories/findings/warnings.ts'
import { advisoryMethods } from './advisories/osv/advisory-admin.ts'
import { AdvisoryPolicy } from './advisories/osv/advisory-policy.ts'
import { AdvisoryUpdates } from './advisories/osv/advisory-updates.ts'
import { BuildCacheHttp } from './build-cache/build-cache.http.ts'
import { BuildCaches } from './build-cache/build-caches.ts'
import { Mirror } from './bundles/index.ts'
import { ArtifactCatalog, catalogMethods } from './catalog.driver.ts'
import { contentsMethods } from './contents.driver.ts'
import { ComponentHttp } from './http/component.http.ts'
import { MavenHttp } from './http/http.ts'
import { recorded } from './http/mirror-recorder.http.ts'
import { OLD_PREFIXES, oldUrlHandler } from './http/old-urls.http.ts'
import { JsonService } from './json-service.ts'
import { Lifecycle, lifecycleMethods } from './lifecycle.ts'
import { decompress } from './proxy/decompress.driver.ts'
import { ArtifactSources, CacheImport, Ownership, ProxyCache, ProxyStorage } from './proxy/index.ts'
import { Reader } from './read/reader.ts'
import { publicProxies } from './repositories/public-proxies.ts'
import { Repositories } from './repositories/repository.ts'
import { RepositoryRegistry } from './repositories/repository-registry.ts'
import { type ArtifactSettings, settings } from './repositories/settings.ts'
import { ArtifactService } from './service.ts'
import { FactSource } from './store/facts.ts'
import type { FoundFile } from './store/found-file.ts'
import { ArtifactStore } from './store/store.ts'
import { Tree } from './store/tree.ts'
import { BundledLibrary } from './write/deploy/bundled-library.ts'
import { Deployer } from './write/deploy/deployer.ts'

const Content = z.custom<AsyncIterable<Uint8Array>>(
  (value) => typeof value === 'object' && value !== null && Symbol.asyncIterator in value,
)

const NO_AUDIT: AuditRecorder = { record: async () => {}, enqueue: () => {} }

const admin = new RepositoryAdmin()

let jobs: Jobs | undefined
let importing: (FileLookupParts & FileBatchParts) | undefined
let service: ArtifactService | undefined
let jsonService: JsonService | undefined
let proxies: ProxyCache | undefined
let storage: ProxyStorage | undefined
let registry: RepositoryRegistry | undefined
let sources: ArtifactSources | undefined
let lifecycle: Lifecycle | undefined
let catalog: ArtifactCatalog | undefined
let findingWarnings: FindingWarnings | undefined
let advisoryUpdates: AdvisoryUpdates | undefined

/**
 * The artifact repository: Maven's protocol below `/repository/`, and methods for other slices and
 * the node.
 */
export const slice = defineSlice({
  settings,

  admin: [
    ...admin.methods,
    ...lifecycleMethods(
      () => active(lifecycle),
      () => active(registry),
      (versions, reader) => active(findingWarnings).ofVersions(versions, reader),
    ),
    ...catalogMethods(() => active(catalog)),
    ...advisoryMethods(
      () => active(lifecycle),
      () => active(advisoryUpdates),
    ),
    ...contentsMethods(
      () => active(catalog),
      () => active(lifecycle),
    ),
    fileLookupMethod(() => active(importing)),
    fileBatchMethod(() => active(importing)),
    ...findingMethods(() => {
      const { advisories, repositories } = active(lifecycle)
      return { advisories, repositories, contents: active(catalog).contents }
    }),
    defineAdminMethod(listPublicProxies, async (_, { principal }) => {
      const mayRead = (repository: string) => principal.may('read', { repository })
      return ok(publicProxies(active(lifecycle).repositories, mayRead))
    }),
  ],

  methods: {
    ...methodsForOlderNodes(() => admin.backend),
    deploy: defineMethod(
      z.object({
        repository: z.string(),
        artifact: z.string(),
        content: Content,
        publisher: z.string(),
      }),
      (input) =>
        active(service).deploy(input.repository, input.artifact, input.content, input.publisher),
    ),
    resolve: defineMethod(
      z.object({ repository: z.optional(z.string()), artifact: z.string() }),
      (input) => active(service).resolve(input.repository, input.artifact),
    ),
    classPath: defineMethod(z.custom<ClassPathQuery>(), (query) =>
      active(service).classPath(query),
    ),
    listedClassPath: defineMethod(z.custom<ClassPathQuery>(), (query) =>
      active(service).classPath(query),
    ),
    advisoryWarnings: defineMethod(z.custom<AdvisoryQuery>(), async (query) =>
      ok(await active(findingWarnings).ofJars(query)),
    ),
    artifacts: defineMethod(z.object({ repository: z.string(), groupId: z.string() }), (input) =>
      active(service).artifacts(input.repository, input.groupId),
    ),
    versions: defineMethod(
      z.object({ repository: z.string(), groupId: z.string(), artifactId: z.string() }),
      (input) => active(service).versions(input.repository, input.groupId, input.artifactId),
    ),
    exists: defineMethod(z.object({ repository: z.string(), artifact: z.string() }), (input) =>
      active(service).exists(input.repository, input.artifact),
    ),
    answer: defineMethod(
      z.object({ method: z.string(), input: z.unknown(), caller: z.custom<Principal>() }),
      ({ method, input, caller }) => active(jsonService).call(method, input, caller),
    ),
    remotes: defineMethod(z.object({}), () => admin.backend.remotes()),
    indexer: defineMethod(z.object({}), async () => ok(await active(catalog).index.catchUp())),
    publicProxies: defineMethod(z.object({}), async () =>
      ok(publicProxies(active(lifecycle).repositories, () => true)),
    ),
  } satisfies MethodsFor<RepositoryMethods>,

  async start(context: InlineContext): Promise<void> {
    const configuration = context.configuration as ArtifactSettings
    const { uploadBytesMax, privateGroups, offline } = configuration
    const repositories = new Repositories(configuration.repositories, offline)
    const store = new ArtifactStore(context)
    const tree = new Tree(store)
    const facts = new FactSource(store)
    const { remotes, log, audit = NO_AUDIT } = context
    jobs = systemJobs((fields, message) => log.warn(fields, message))
    context.metrics.jobs?.(() => active(jobs).statuses())
    const count = context.metrics.counter(
      'aether_remote_requests_total',
      'Requests to the servers of proxy repositories, by what became of them.',
      ['repository', 'outcome'],
    )
    const serverId = context.newRequestId()
    const outside = { serverId, remotes, log, sleep, count, uploadBytesMax, privateGroups }
    storage = new ProxyStorage({ store, tree, repositories, audit, jobs })
    proxies = new ProxyCache({ store, storage, tree, facts, repositories, decompress, ...outside })
    const refresh = (artifactDirectory: string) => proxies?.forget(artifactDirectory)
    const anyIn = (repository: string) => active(sources).anyIn(repository)
    const { map, blobs, metrics, hosting } = context
    const caches = new BuildCaches({
      map,
      blobs,
      metrics,
      hosting,
      store,
      repositories,
      uploadBytesMax,
    })
    lifecycle = new Lifecycle({
      context,
      audit,
      store,
      tree,
      facts,
      repositories,
      storage,
      caches,
      jobs,
      sleep,
    })
    const { hooks, advisories, blocks, quotas, remover, counter: downloads } = lifecycle
    registry = new RepositoryRegistry({ ...context, repositories, sleep, refresh, anyIn, hooks })
    await Promise.all([registry.open(), lifecycle.open()])
    caches.open(jobs)
    const ownership = new Ownership({ facts, tree, repositories, privateGroups })
    const refusals = new AdvisoryPolicy(repositories, advisories)
    sources = new ArtifactSources({ repositories, ownership, store, tree, facts, blocks, refusals })
    const deploying = {
      store,
      tree,
      facts,
      audit,
      blocks,
      quotas,
      remover,
      downloads,
      uploadBytesMax,
    }
    const deployer = new Deployer(deploying)
    const { javaLibrary: library } = context
    const bundled = library && new BundledLibrary({ library, repositories, store, deployer, audit })
    const reader = new Reader({ store, tree, facts, proxies, blocks, bundled, refusals })
    service = new ArtifactService({ repositories, reader, deployer, store, tree })
    jsonService = new JsonService(service, repositories)
    const cacheImport = new CacheImport({ repositories, store, storage, tree, uploadBytesMax })
    const served = (found: FoundFile) => proxies?.served(found)
    // A node of release 0.2.0 cannot tell.
    const keepsHistory = async () => (await context.cluster?.supports('file-history')) === true
    const carried = {
      repositories,
      reader,
      deployer,
      cacheImport,
      store,
      tree,
      blocks,
      keepsHistory,
    }
    importing = {
      repositories,
      store,
      reader,
      downloads: lifecycle.downloads,
      keepsHistory,
      deploying,
      sleep,
    }
    const http = new MavenHttp({ serverId, served, audit, remover, downloads, ...carried })
    advisoryUpdates = new AdvisoryUpdates({ context, advisories, store, audit, jobs, sleep })
    advisoryUpdates.open()
    const { update } = advisoryUpdates
    const mirror = new Mirror({
      ...context,
      ...carried,
      advisories,
      update,
      privateGroups,
      uploadBytesMax,
    })
    catalog = new ArtifactCatalog({ context, serverId, jobs, sleep, ...carried })
    catalog.open()
    const findings = { advisories, repositories, store, sleep, contents: catalog.contents }
    findingWarnings = new FindingWarnings(findings)
    new Alerts({ ...findings, update, audit, jobs, metrics: context.metrics }).open()
    admin.open(context, createBackend({ registry, sources, catalog, proxies, mirror }))
    const components = new ComponentHttp({
      ...catalog.nexus,
      deployer,
      store,
      tree,
      blocks,
      remover,
      audit,
      downloads: lifecycle.downloads,
      flushDownloads: lifecycle.flushDownloads,
    })
    const cacheHttp = new BuildCacheHttp({ caches, repositories, blobs })
    const handleRepository = cacheHttp.before(recorded(http.handle, mirror))
    const handleOld = oldUrlHandler(handleRepository, components.handle)
    context.http.mount('/repository/', handleRepository)
    for (const prefix of OLD_PREFIXES) context.http.mount(prefix, handleOld)
  },

  async stop(): Promise<void> {
    service = undefined
    importing = undefined
    admin.close()
    await Promise.all([jobs?.close(), catalog?.close(), storage?.close()])
    await lifecycle?.close()
    lifecycle = undefined
    await proxies?.close()
    proxies = undefined
    storage = undefined
    registry?.close()
    registry = undefined
    sources = undefined
  },
})

function active<T>(part: T | undefined): T {
  assert(part !== undefined, 'artifact-repo is called outside of its ACTIVE state')
  return part
}
