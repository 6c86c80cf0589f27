import type { SearchResult } from '../../api-types/repositories.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Frame, Manifest } from '../../bundle-format/index.ts'
import type { Principal } from '../../slice/index.ts'
import type { FrameContents, Mirror, ProjectLines, Task } from '../bundles/index.ts'
import { invalid, type Refusal } from '../model/refusal.ts'
import {
  type ArtifactSources,
  type ClaimCheck,
  type ConnectionTestParts,
  type Proxies,
  testConnection,
} from '../proxy/index.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import type { OnStored, RepositoryRegistry } from '../repositories/repository-registry.ts'
import { withCentralRules } from './central-rules.ts'
import { type EvictionParts, type EvictionRequest, evictLeftovers } from './leftover-eviction.ts'
import { type PreviewParts, type PreviewRequest, previewRepository } from './repository-preview.ts'
import { findStageWith, type StageSearchParts } from './stage-search.ts'

type BackendParts = EvictionParts &
  PreviewParts &
  StageSearchParts &
  ConnectionTestParts & {
    readonly sources: ArtifactSources
    readonly proxies: Proxies
    readonly claimCheck: ClaimCheck
  }

type BackendFeatures = {
  readonly registry: RepositoryRegistry
  readonly catalog: {
    searchPlainly(text: string, caller: Principal): Promise<Result<SearchResult, Refusal>>
  }
  readonly mirror: Mirror
}

type ChangeRequest = SettingsRequest & { expected?: string | undefined }
type SettingsRequest = { name: string; settings: Readonly<Record<string, unknown>> }
/**
 * Input of `explain`. `caller` is absent if the caller may read the artifact in every repository.
 */
type ExplainRequest = { repository: string; artifact: string; caller?: Principal }
type SiteRequest = { site: string }
type DescribeRequest = SiteRequest & {
  readonly task: Task
  readonly isForProjects?: boolean | undefined
}
type PartRequest = { manifest: Manifest }
type ImportRequest = PartRequest & FrameContents & { frame: Frame }

/** Creates the operations behind the admin methods. */
export function createBackend(parts: BackendParts, { registry, catalog, mirror }: BackendFeatures) {
  const { repositories, sources, proxies } = parts
  return {
    repositories: () => registry.list(),
    async addRepository({ name, settings }: SettingsRequest, onStored?: OnStored) {
      const added = await registry.add(
        name,
        await withCentralRules(parts, name, settings),
        onStored,
      )
      if (!added.ok || added.value.type !== 'proxy') return added
      parts.claimCheck.wake()
      const deployed = await sources.deployed()
      return deployed.ok ? ok({ ...added.value, deployed: deployed.value }) : added
    },
    changeRepository: ({ name, settings, expected }: ChangeRequest, onStored?: OnStored) =>
      registry.change(name, settings, expected, onStored),
    removeRepository: ({ name }: { name: string }) => registry.remove(name),
    previewRepository: (request: PreviewRequest) => previewRepository(parts, request),
    evictCopies: (request: EvictionRequest) => evictLeftovers(parts, request),
    switchRemotes: ({ offline }: { offline: boolean }) => registry.setOffline(offline),
    remotes: () => proxies.status(),
    async testUpstream({ name }: { name: string }) {
      const proxy = await findProxy(registry, repositories, name)
      if (!proxy.ok) return proxy
      const test = await testConnection(parts, proxy.value)
      if (test.result !== 'offline') proxies.recordTest(proxy.value, test)
      return ok(test)
    },
    async resetUpstream({ name }: { name: string }) {
      const proxy = await findProxy(registry, repositories, name)
      return proxy.ok ? registry.broadcasts.resetUpstream(name) : proxy
    },
    search: ({ text, caller }: { text: string; caller: Principal }) =>
      catalog.searchPlainly(text, caller),
    explain: ({ repository, artifact, caller }: ExplainRequest) =>
      caller === undefined
        ? sources.explain(repository, artifact)
        : sources.explainTo(caller, repository, artifact),
    findStageWith: (artifact: string, caller: Principal) => findStageWith(parts, caller, artifact),
    async refresh({ artifact }: { artifact: string }) {
      const artifactDirectory = await sources.expire(artifact)
      return artifactDirectory.ok
        ? registry.broadcasts.refresh(artifactDirectory.value)
        : artifactDirectory
    },
    mirrorSites: () => mirror.list(),
    mirrorOpen: ({ site }: SiteRequest) => mirror.sites.open(site),
    mirrorEnd: ({ site, recording }: SiteRequest & { readonly recording: string }) =>
      mirror.sites.end(site, recording),
    mirrorNext: ({
      site,
      advisories,
    }: SiteRequest & { readonly advisories?: boolean | undefined }) =>
      mirror.export.next(site, advisories === true),
    mirrorAgain: ({ site }: SiteRequest) => mirror.sites.sendAgain(site),
    mirrorSent: ({ manifest }: PartRequest) => mirror.export.confirm(manifest),
    mirrorExamine: ({ manifest }: PartRequest) => mirror.import.examine(manifest),
    mirrorTake: ({ manifest, frame, ...contents }: ImportRequest) =>
      mirror.import.importFrom(manifest, contents, frame),
    mirrorDescribe: ({ site, task, isForProjects }: DescribeRequest) =>
      mirror.describe(site, isForProjects === true, task),
    mirrorUnsent: ({ site }: SiteRequest) => mirror.unsent(site),
    mirrorResend: ({ site, lines }: SiteRequest & { lines: readonly string[] }) =>
      mirror.resend(site, lines),
    mirrorSetSources: ({ site, sources }: SiteRequest & { sources: boolean }) =>
      mirror.setSources(site, sources),
    mirrorSources: ({ site }: SiteRequest) => mirror.sources(site),
    mirrorWanted: ({ project }: { readonly project?: ProjectLines | undefined }) =>
      project ? mirror.wanted.check(project) : mirror.wanted.list(),
    mirrorMissing: () => mirror.missing(),
    mirrorChecksum: ({ repository, path }: { repository: string; path: string }) =>
      mirror.checksum(repository, path),
  }
}

async function findProxy(
  registry: RepositoryRegistry,
  repositories: BackendParts['repositories'],
  name: string,
): Promise<Result<ProxyRepository, Refusal>> {
  // Listing the repositories picks up any change that another node has just made.
  const listed = await registry.list()
  if (!listed.ok) return listed
  const found = repositories.find(name)
  if (!found.ok) return found
  if (found.value.type === 'proxy') return ok(found.value)
  return invalid(`'${name}' is a ${found.value.type} repository. Only proxies have an upstream.`)
}

export type Backend = ReturnType<typeof createBackend>
