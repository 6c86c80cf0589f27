/** The guard against dependency confusion: our own groups are never fetched from an upstream. */
import { boundedMap } from '../../base/bounded-map.ts'
import { ok, type Result } from '../../base/result.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import type { Tree } from '../store/tree.ts'
import { isBelow, reasonNotToAsk } from './upstream-policy.ts'

type OwnershipParts = {
  readonly facts: FactSource
  readonly tree: Tree
  readonly repositories: Repositories
  /** Each includes all groups below it. */
  readonly privateGroups: readonly string[]
}

type UpstreamPath = ArtifactPath | MetadataPath | OtherPath

/** Which upstreams are asked for a path; none if it is our own. */
export type Verdict = {
  /** The proxies that are asked, in this order. */
  readonly asked: readonly ProxyRepository[]
  /** Whether files of the artifact came from the first of them before. */
  readonly isSourceKnown: boolean
  /** The others. */
  readonly spared: readonly Spared[]
}

/** An upstream that is not asked. */
export type Spared = {
  readonly proxy: ProxyRepository
  /** A clause. */
  readonly reason: string
  /**
   * What to do if the upstream should be asked; undefined for what the repository's settings say.
   */
  readonly remedy?: string | undefined
}

/** The most children of a group that are searched for an artifact of ours. */
const LOOKUPS_MAX = 50

/** Groups with files of upstreams that are remembered, since none ever loses its directory. */
const SHARED_MAX = 10_000

/**
 * Decides which artifacts are our own, and from which upstream the others come. Otherwise anyone
 * who publishes a higher version under the same name elsewhere would get into every build
 * (dependency confusion). An upstream whose `allow` names a group is trusted with it.
 */
export class Ownership {
  readonly #parts: OwnershipParts
  readonly #shared = boundedMap<string, true>(SHARED_MAX)

  constructor(parts: OwnershipParts) {
    this.#parts = parts
  }

  async judge(
    proxies: readonly ProxyRepository[],
    layout: UpstreamPath,
  ): Promise<Result<Verdict, Refusal>> {
    const claim = await this.#claimOn(layout)
    if (!claim.ok) return claim
    if (claim.value !== undefined) {
      return ok(verdictOf(proxies, [], { reason: claim.value, remedy: DEPLOY_IT }))
    }
    const spared: Spared[] = []
    const willing = proxies.filter((proxy) => {
      const reason = reasonNotToAsk(proxy, layout)
      if (reason !== undefined) spared.push({ proxy, reason })
      return reason === undefined
    })
    if (willing.length === 0) return ok({ asked: [], isSourceKnown: false, spared })
    const decided = await this.#decide(willing, layout)
    if (!decided.ok) return decided
    return ok({ ...decided.value, spared: [...spared, ...decided.value.spared] })
  }

  async #decide(
    proxies: readonly ProxyRepository[],
    layout: UpstreamPath,
  ): Promise<Result<Verdict, Refusal>> {
    const trusted = proxies.filter(({ allow }) => isBelow(allow, layout))
    const remedy = `${DEPLOY_IT} Or trust a server with this group: aether repo add <name> --url <its address> --allow <group>.`
    const claim = await this.#groupClaimOn(layout)
    if (!claim.ok) return claim
    if (claim.value !== undefined) {
      return ok(verdictOf(proxies, trusted, { reason: claim.value, remedy }))
    }
    const sources = await this.#sourcesOf(proxies, layout)
    if (!sources.ok) return sources
    const [source] = sources.value
    if (source === undefined) return ok(verdictOf(proxies, proxies, { reason: '' }))
    const asked = [...new Set([...sources.value, ...trusted])]
    const reason = `this artifact comes from '${source.name}'`
    return ok({ ...verdictOf(proxies, asked, { reason, remedy }), isSourceKnown: true })
  }

  async #claimOn(layout: UpstreamPath): Promise<Result<string | undefined, Refusal>> {
    const { privateGroups, repositories } = this.#parts
    const group = privateGroups.find((each) => isBelow([each], layout))
    if (group !== undefined) return ok(`${group} is one of the private_groups`)
    const lookups = repositories.hosted().map(async ({ name }) => ({
      name,
      has: await this.#has(name, layout),
    }))
    for (const { name, has } of await Promise.all(lookups)) {
      if (!has.ok) return has
      if (has.value) return ok(`this artifact is deployed to '${name}'`)
    }
    return ok(undefined)
  }

  async #groupClaimOn(layout: UpstreamPath): Promise<Result<string | undefined, Refusal>> {
    for (const group of groupDirectoriesOf(layout)) {
      const claim = await this.#claimOnGroup(group)
      if (!claim.ok || claim.value !== undefined) return claim
    }
    return ok(undefined)
  }

  /** A group is ours if artifacts of it were deployed and none were fetched. */
  async #claimOnGroup(group: string): Promise<Result<string | undefined, Refusal>> {
    if (this.#shared.has(group)) return ok(undefined)
    const { repositories, tree } = this.#parts
    for (const { name } of repositories.proxies()) {
      const isFetched = await tree.has(name, group)
      if (!isFetched.ok) return isFetched
      if (!isFetched.value) continue
      this.#shared.set(group, true)
      return ok(undefined)
    }
    for (const { name } of repositories.hosted()) {
      const isThere = await tree.has(name, group)
      if (!isThere.ok) return isThere
      if (!isThere.value) continue
      const children = await tree.directories(name, group, LOOKUPS_MAX)
      if (!children.ok) return children
      for (const child of children.value) {
        const known = await this.#parts.facts.of(name, `${group}/${child}`)
        if (!known.ok) return known
        if (known.value.files.length === 0) continue
        const groupId = group.replaceAll('/', '.')
        return ok(`artifacts of ${groupId} are deployed to '${name}', and none came from elsewhere`)
      }
    }
    return ok(undefined)
  }

  /** The upstreams from which files of the artifact came before. */
  async #sourcesOf(
    proxies: readonly ProxyRepository[],
    { kind, artifactDirectory }: UpstreamPath,
  ): Promise<Result<readonly ProxyRepository[], Refusal>> {
    if (proxies.length < 2 || kind === 'other') return ok([])
    const sources: ProxyRepository[] = []
    for (const proxy of proxies) {
      const known = await this.#parts.facts.of(proxy.name, artifactDirectory)
      if (!known.ok) return known
      if (known.value.files.length > 0) sources.push(proxy)
    }
    return ok(sources)
  }

  /** Whether the path belongs to an artifact of this hosted repository. */
  async #has(repository: string, layout: UpstreamPath): Promise<Result<boolean, Refusal>> {
    const { artifactDirectory } = layout
    if (layout.kind !== 'other') return this.#hasArtifact(repository, artifactDirectory)
    // The file may lie beside an artifact's versions, or in one of them.
    for (const directory of lastDirectoriesOf(artifactDirectory, 2)) {
      const has = await this.#hasArtifact(repository, directory)
      if (!has.ok || has.value) return has
    }
    const module = IVY_MODULE.exec(artifactDirectory)?.[1]
    if (module === undefined) return ok(false)
    const children = await this.#parts.tree.directories(repository, module, LOOKUPS_MAX)
    return children.ok ? ok(children.value.some((name) => /^\d/.test(name))) : children
  }

  async #hasArtifact(
    repository: string,
    artifactDirectory: string,
  ): Promise<Result<boolean, Refusal>> {
    const isThere = await this.#parts.tree.has(repository, artifactDirectory)
    if (!isThere.ok || !isThere.value) return isThere
    const known = await this.#parts.facts.of(repository, artifactDirectory)
    return known.ok ? ok(known.value.files.length > 0) : known
  }
}

/** Ivy and sbt keep files below `organisation/module/version`, under names that Maven would not. */
const IVY_MODULE = /^(.+\/.+)\/\d[^/]*(?:\/[^/]+)?$/

/** The directories that may be the group of the path's artifact. */
function groupDirectoriesOf({ kind, artifactDirectory }: UpstreamPath): readonly string[] {
  // Outside Maven's layout a file may lie in a group, in an artifact or in a version.
  return kind === 'other'
    ? lastDirectoriesOf(artifactDirectory, 3)
    : lastDirectoriesOf(artifactDirectory, 2).slice(1)
}

/** The directory and those above it, `count` at most and never the root. */
function lastDirectoriesOf(directory: string, count: number): readonly string[] {
  const names = directory === '' ? [] : directory.split('/')
  const length = Math.min(count, names.length)
  return Array.from({ length }, (_, up) => names.slice(0, names.length - up).join('/'))
}

const DEPLOY_IT = 'If you need this version, deploy it too.'

function verdictOf(
  proxies: readonly ProxyRepository[],
  asked: readonly ProxyRepository[],
  why: Omit<Spared, 'proxy'>,
): Verdict {
  const others = proxies.filter((proxy) => !asked.includes(proxy))
  const spared = others.map((proxy) => ({ proxy, ...why }))
  return { asked, isSourceKnown: false, spared }
}
