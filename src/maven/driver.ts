import { setTimeout } from 'node:timers/promises'
import * as z from 'zod/mini'
import { assert } from '../base/assert.ts'
import { ok } from '../base/result.ts'
import { defineMethod, defineSlice, type InlineContext, type Principal } from '../slice/index.ts'
import { Mirror, mirrorMethods } from './bundles/index.ts'
import { recorded } from './bundles/recorder.http.ts'
import { Deployer } from './deploy/deployer.ts'
import { ComponentHttp } from './http/component.http.ts'
import { MavenHttp } from './http/http.ts'
import { JsonService } from './json-service.ts'
import { Lifecycle, lifecycleMethods } from './lifecycle.ts'
import { FactSource } from './metadata/facts.ts'
import { decompress } from './proxy/decompress.driver.ts'
import { Adoption, ArtifactSources, Ownership, ProxyCache, RemoteStorage } from './proxy/index.ts'
import { ArtifactSearch } from './read/artifact-search.ts'
import { type FoundFile, Reader } from './read/reader.ts'
import { Repositories } from './repositories/repository.ts'
import { RepositoryRegistry } from './repositories/repository-registry.ts'
import { type ArtifactSettings, settings } from './repositories/settings.ts'
import { ArtifactService } from './service.ts'
import { ArtifactStore } from './store/store.ts'
import { Tree } from './store/tree.ts'

const Content = z.custom<AsyncIterable<Uint8Array>>(
  (value) => typeof value === 'object' && value !== null && Symbol.asyncIterator in value,
)

const Change = z.object({ name: z.string(), settings: z.record(z.string(), z.unknown()) })

let service: ArtifactService | undefined
let jsonService: JsonService | undefined
let proxies: ProxyCache | undefined
let storage: RemoteStorage | undefined
let registry: RepositoryRegistry | undefined
let mirror: Mirror | undefined
let sources: ArtifactSources | undefined
let lifecycle: Lifecycle | undefined
let search: ArtifactSearch | undefined

/** The artifact repository: Maven's protocol below `/repository/`, and methods for other slices and the node. */
export const slice = defineSlice({
  settings,

  admin: lifecycleMethods(() => {
    assert(lifecycle !== undefined, 'artifact-repo is called outside of its ACTIVE state')
    return lifecycle
  }, known),

  methods: {
    ...mirrorMethods(() => {
      assert(mirror !== undefined, 'artifact-repo is called outside of its ACTIVE state')
      return mirror
    }),
    deploy: defineMethod(
      z.object({
        repository: z.string(),
        artifact: z.string(),
        content: Content,
        publisher: z.string(),
      }),
      (input) => running().deploy(input.repository, input.artifact, input.content, input.publisher),
    ),
    resolve: defineMethod(
      z.object({ repository: z.optional(z.string()), artifact: z.string() }),
      (input) => running().resolve(input.repository, input.artifact),
    ),
    artifacts: defineMethod(z.object({ repository: z.string(), groupId: z.string() }), (input) =>
      running().artifacts(input.repository, input.groupId),
    ),
    versions: defineMethod(
      z.object({ repository: z.string(), groupId: z.string(), artifactId: z.string() }),
      (input) => running().versions(input.repository, input.groupId, input.artifactId),
    ),
    exists: defineMethod(z.object({ repository: z.string(), artifact: z.string() }), (input) =>
      running().exists(input.repository, input.artifact),
    ),
    answer: defineMethod(
      z.object({ method: z.string(), input: z.unknown(), caller: z.custom<Principal>() }),
      ({ method, input, caller }) => forOthers().call(method, input, caller),
    ),
    repositories: defineMethod(z.object({}), () => known().list()),
    remotes: defineMethod(z.object({}), () => outside().status()),
    search: defineMethod(z.object({ text: z.string() }), async ({ text }) => {
      assert(search !== undefined, 'artifact-repo is called outside of its ACTIVE state')
      return search.search(text)
    }),
    addRepository: defineMethod(Change, async ({ name, settings }) => {
      const added = await known().add(name, settings)
      if (!added.ok || added.value.type !== 'proxy') return added
      const deployed = await explained().deployed()
      return deployed.ok ? ok({ ...added.value, deployed: deployed.value }) : added
    }),
    changeRepository: defineMethod(Change, ({ name, settings }) => known().change(name, settings)),
    removeRepository: defineMethod(z.object({ name: z.string() }), ({ name }) =>
      known().remove(name),
    ),
    switchRemotes: defineMethod(z.object({ offline: z.boolean() }), ({ offline }) =>
      known().switchRemotes(offline),
    ),
    explain: defineMethod(
      z.object({ repository: z.string(), artifact: z.string() }),
      ({ repository, artifact }) => explained().explain(repository, artifact),
    ),
    refresh: defineMethod(z.object({ artifact: z.string() }), async ({ artifact }) => {
      const home = await explained().outdate(artifact)
      return home.ok ? known().refresh(home.value) : home
    }),
  },

  async start(context: InlineContext): Promise<void> {
    const configuration = context.configuration as ArtifactSettings
    const { uploadBytesMax, privateGroups, offline } = configuration
    const repositories = new Repositories(configuration.repositories, offline)
    const store = new ArtifactStore(context)
    const tree = new Tree(store)
    const facts = new FactSource(store)
    const { remotes, log, audit } = context
    const sleep = (ms: number) => setTimeout(ms, undefined, { ref: false })
    const count = context.metrics.counter(
      'aether_remote_requests_total',
      'Requests to the servers of proxy repositories, by what became of them.',
      ['repository', 'outcome'],
    )
    const serverId = context.newRequestId()
    const outside = { serverId, remotes, log, sleep, count, uploadBytesMax, privateGroups }
    storage = new RemoteStorage({ store, tree, repositories, sleep })
    proxies = new ProxyCache({ store, storage, tree, facts, repositories, decompress, ...outside })
    const refresh = (home: string) => proxies?.forget(home)
    const anyIn = (repository: string) => explained().anyIn(repository)
    lifecycle = new Lifecycle({ context, store, tree, facts, repositories, storage, sleep })
    const { hooks, blocks, quotas, remover, counter: downloads } = lifecycle
    registry = new RepositoryRegistry({ ...context, repositories, sleep, refresh, anyIn, hooks })
    await Promise.all([registry.open(), lifecycle.open()])
    void storage.run()
    const ownership = new Ownership({ facts, tree, repositories, privateGroups })
    sources = new ArtifactSources({ repositories, ownership, store, tree, facts })
    search = new ArtifactSearch({ repositories, tree, facts, sleep, ...context.clock })
    const reader = new Reader({ store, tree, facts, proxies, blocks })
    const deployer = new Deployer({
      store,
      tree,
      facts,
      audit,
      blocks,
      quotas,
      remover,
      downloads,
      uploadBytesMax,
    })
    service = new ArtifactService({ repositories, reader, deployer, store, tree })
    jsonService = new JsonService(service, repositories)
    const adoption = new Adoption({ repositories, store, storage, tree, uploadBytesMax })
    const served = (found: FoundFile) => proxies?.served(found)
    const carried = { repositories, reader, deployer, adoption, store, tree, blocks }
    const http = new MavenHttp({ serverId, served, audit, remover, downloads, ...carried })
    mirror = new Mirror({ ...context, ...carried, privateGroups, uploadBytesMax })
    context.http.mount('/repository/', recorded(http.handle, mirror))
    context.http.mount(
      '/service/',
      new ComponentHttp({ repositories, reader, deployer, store }).handle,
    )
  },

  async stop(): Promise<void> {
    service = undefined
    mirror = undefined
    await lifecycle?.close()
    lifecycle = undefined
    await proxies?.close()
    proxies = undefined
    await storage?.close()
    storage = undefined
    registry?.close()
    registry = undefined
    sources = undefined
    search = undefined
  },
})

function running(): ArtifactService {
  assert(service !== undefined, 'artifact-repo is called outside of its ACTIVE state')
  return service
}

function forOthers(): JsonService {
  assert(jsonService !== undefined, 'artifact-repo is called outside of its ACTIVE state')
  return jsonService
}

function outside(): ProxyCache {
  assert(proxies !== undefined, 'artifact-repo is called outside of its ACTIVE state')
  return proxies
}

function known(): RepositoryRegistry {
  assert(registry !== undefined, 'artifact-repo is called outside of its ACTIVE state')
  return registry
}

function explained(): ArtifactSources {
  assert(sources !== undefined, 'artifact-repo is called outside of its ACTIVE state')
  return sources
}
