import type { SearchResult } from '../../api-types/repositories.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Frame, Manifest } from '../../bundle-format/index.ts'
import type { Principal, Slice } from '../../slice/index.ts'
import type { Mirror, Sending } from '../bundles/index.ts'
import { invalid, type Refusal } from '../model/refusal.ts'
import {
  type ArtifactSources,
  type ConnectionTestParts,
  type ProxyCache,
  testConnection,
} from '../proxy/index.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import type { RepositoryRegistry } from '../repositories/repository-registry.ts'
import { type EvictionParts, type EvictionRequest, evictLeftovers } from './leftover-eviction.ts'
import { type PreviewParts, type PreviewRequest, previewRepository } from './repository-preview.ts'

type BackendParts = EvictionParts &
  PreviewParts &
  ConnectionTestParts & {
    readonly registry: RepositoryRegistry
    readonly sources: ArtifactSources
    readonly catalog: {
      searchPlainly(text: string, caller?: Principal): Promise<Result<SearchResult, Refusal>>
    }
    readonly proxies: ProxyCache
    readonly mirror: Mirror
  }

type Change = { name: string; settings: Readonly<Record<string, unknown>> }
/** `caller` is absent for someone who may read the artifact in every repository. */
type Question = { repository: string; artifact: string; caller?: Principal }
type ForSite = { site: string }
type ForPart = { manifest: Manifest }
type Arriving = ForPart & Sending & { frame: Frame }

/**
 * The operations behind the admin methods. Their names and inputs are those of the slice methods
 * of release 0.2.0, so that the same admin code serves a jar of that release.
 */
export function createBackend(parts: BackendParts) {
  const { registry, sources, catalog, proxies, mirror } = parts
  return {
    repositories: () => registry.list(),
    async addRepository({ name, settings }: Change) {
      const added = await registry.add(name, settings)
      if (!added.ok || added.value.type !== 'proxy') return added
      const deployed = await sources.deployed()
      return deployed.ok ? ok({ ...added.value, deployed: deployed.value }) : added
    },
    changeRepository: ({ name, settings }: Change) => registry.change(name, settings),
    removeRepository: ({ name }: { name: string }) => registry.remove(name),
    previewRepository: (request: PreviewRequest) => previewRepository(parts, request),
    evictCopies: (request: EvictionRequest) => evictLeftovers(parts, request),
    switchRemotes: ({ offline }: { offline: boolean }) => registry.switchRemotes(offline),
    remotes: () => proxies.status(),
    async testUpstream({ name }: { name: string }) {
      const proxy = await findProxy(parts, name)
      return proxy.ok ? ok(await testConnection(parts, proxy.value)) : proxy
    },
    async resetUpstream({ name }: { name: string }) {
      const proxy = await findProxy(parts, name)
      return proxy.ok ? registry.resetUpstream(name) : proxy
    },
    search: ({ text, caller }: { text: string; caller?: Principal }) =>
      catalog.searchPlainly(text, caller),
    explain: ({ repository, artifact, caller }: Question) =>
      caller === undefined
        ? sources.explain(repository, artifact)
        : sources.explainTo(caller, repository, artifact),
    async refresh({ artifact }: { artifact: string }) {
      const artifactDirectory = await sources.outdate(artifact)
      return artifactDirectory.ok ? registry.refresh(artifactDirectory.value) : artifactDirectory
    },
    mirrorSites: () => mirror.list(),
    mirrorOpen: ({ site }: ForSite) => mirror.sites.open(site),
    mirrorEnd: ({ site, recording }: ForSite & { readonly recording: string }) =>
      mirror.sites.end(site, recording),
    mirrorNext: ({ site, advisories }: ForSite & { readonly advisories?: boolean | undefined }) =>
      mirror.export.next(site, advisories === true),
    mirrorAgain: ({ site }: ForSite) => mirror.sites.sendAgain(site),
    mirrorSent: ({ manifest }: ForPart) => mirror.export.confirm(manifest),
    mirrorExamine: ({ manifest }: ForPart) => mirror.import.examine(manifest),
    mirrorTake: ({ manifest, frame, ...sent }: Arriving) =>
      mirror.import.take(manifest, sent, frame),
    mirrorMissing: () => mirror.missing(),
    mirrorChecksum: ({ repository, path }: { repository: string; path: string }) =>
      mirror.checksum(repository, path),
  }
}

async function findProxy(
  { registry, repositories }: BackendParts,
  name: string,
): Promise<Result<ProxyRepository, Refusal>> {
  // Listing catches up with a change that another node has just made.
  const listed = await registry.list()
  const found = listed.ok ? repositories.find(name) : listed
  if (!found.ok) return found
  if (found.value.type === 'proxy') return ok(found.value)
  return invalid(`'${name}' is a ${found.value.type} repository. Only proxies have an upstream.`)
}

export type Backend = ReturnType<typeof createBackend>

const CALLED_BY_OLDER_NODES = [
  'repositories',
  'addRepository',
  'changeRepository',
  'removeRepository',
  'switchRemotes',
  'search',
  'explain',
  'refresh',
  'mirrorSites',
  'mirrorOpen',
  'mirrorNext',
  'mirrorAgain',
  'mirrorSent',
  'mirrorExamine',
  'mirrorTake',
  'mirrorMissing',
] as const satisfies (keyof Backend)[]

/** A node of release 0.2.0 that runs this jar has the routes itself, and calls these methods. */
export function methodsForOlderNodes(backend: () => Backend): Slice['methods'] {
  const methods = CALLED_BY_OLDER_NODES.map((name) => {
    return [name, { invoke: async (input: never) => backend()[name](input) }]
  })
  return Object.fromEntries(methods)
}
