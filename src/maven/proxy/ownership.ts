/** Guards against dependency confusion by deciding which upstreams may supply a path. */
import { proposeExclusive } from '../../api-types/exclusive-text.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Remotes } from '../../slice/index.ts'
import { idsOf } from '../model/artifact-ids.ts'
import type { FileFact } from '../model/file-fact.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { METADATA_FILE, parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { isSnapshot } from '../model/version.ts'
import { isVersionNumber } from '../model/version-membership.ts'
import { checkOf, firstUnanswered } from '../policy/claims/check-state.ts'
import {
  type ClaimStore,
  claimsTarget,
  isClaimed,
  isSharedWith,
  isSupplier,
} from '../policy/claims/claim-store.ts'
import { targetAt, targetsCovering } from '../policy/claims/claim-target.ts'
import type { Claims, FoundClaim } from '../policy/claims/claims.ts'
import { coveringGroup } from '../policy/private-groups.ts'
import { isNamedCentral } from '../repositories/public-proxies.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'
import { exclusiveElsewhere, isBelow, reasonNotToRequest } from '../repositories/upstream-policy.ts'
import type { FactSource } from '../store/facts.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import {
  DEPLOY_THE_FILE,
  DEPLOY_THE_VERSION,
  type Evidence,
  type ExcludedUpstream,
  excludedByClaim,
} from './claim-advice.ts'
import { isImplicitlyExclusive } from './exclusive-proposal.ts'

type OwnershipParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
  readonly claims: Claims
  readonly claimStore: ClaimStore
  readonly repositories: Repositories
  readonly remotes: Remotes
  /** The private groupIds. Each includes its subgroups. */
  readonly privateGroups: readonly string[]
  /** Waits briefly for Central's answers about a claim. Returns false if none can be expected. */
  readonly awaitAnswers: (name: string) => Promise<boolean>
}

type UpstreamPath = ArtifactPath | MetadataPath | OtherPath

/** The upstreams to query for a path, and the upstreams that are excluded. */
export type Verdict = {
  /** The proxies to query, in order. */
  readonly queried: readonly ProxyRepository[]
  /** The excluded proxies, each with the reason. */
  readonly excluded: readonly ExcludedUpstream[]
  /** The queried proxies that the artifact belongs to. A group must not skip them. */
  readonly owners?: readonly ProxyRepository[]
}

/**
 * Decides which artifacts are our own, and which upstreams may supply the others. Without this,
 * anyone who publishes a higher version under the same name elsewhere could get it into every build
 * (dependency confusion). A proxy is trusted for the groups in its `allow` setting: that overrides
 * a claim on a group or organisation, but not a claim on an artifact. Its `exclusive` setting
 * overrides only a claim on an organisation.
 */
export class Ownership {
  readonly #parts: OwnershipParts

  constructor(parts: OwnershipParts) {
    this.#parts = parts
  }

  /** With `mayWait`, a new claim's check is awaited, since Maven keeps a 404 for a day. */
  async judge(
    proxies: readonly ProxyRepository[],
    layout: UpstreamPath,
    { mayWait = true } = {},
  ): Promise<Result<Verdict, Refusal>> {
    const group = coveringGroup(this.#parts.privateGroups, layout.artifactDirectory)
    if (group !== undefined) {
      const reason = `${group} is listed in private_groups`
      return ok(verdictOf(proxies, [], { reason, remedy: DEPLOY_THE_VERSION }))
    }
    const excludedBySettings: ExcludedUpstream[] = []
    const permitted: ProxyRepository[] = []
    for (const proxy of proxies) {
      const exclusion = exclusionBySettings(proxy, layout)
      if (exclusion === undefined) permitted.push(proxy)
      else excludedBySettings.push({ proxy, ...exclusion })
    }
    if (permitted.length === 0) return ok<Verdict>({ queried: [], excluded: excludedBySettings })
    const decided = await this.#judgeByClaims(permitted, layout, mayWait)
    if (!decided.ok) return decided
    const allExcluded = [...excludedBySettings, ...decided.value.excluded]
    return ok<Verdict>({ ...decided.value, excluded: allExcluded })
  }

  /**
   * Selects the upstreams for a group's metadata, which lists plugin prefixes. The same path could
   * be the metadata of an artifact in the parent group, which is how `judge` reads it. Returns
   * undefined unless the directory is evidently a group, since the request could otherwise reveal
   * the name of an internal artifact.
   */
  async judgeAsGroup(
    proxies: readonly ProxyRepository[],
    { level, directory }: MetadataPath,
  ): Promise<Result<Verdict | undefined, Refusal>> {
    if (level.kind === 'version' || level.groupId === undefined) return ok(undefined)
    if (proxies.length === 0) return ok(undefined)
    let isGroup = PLUGIN_GROUP.test(directory)
    if (!isGroup) {
      for (const { name } of proxies) {
        const subdirectories = await this.#parts.tree.directories(name, directory)
        if (!subdirectories.ok) return subdirectories
        // An artifact's directory contains only versions.
        if (!subdirectories.value.every(isVersionNumber)) isGroup = true
      }
    }
    const anyPlugin = anyArtifactIn(directory)
    if (!isGroup || anyPlugin === undefined) return ok(undefined)
    const artifactClaims = await this.#parts.claims.find([targetAt('artifact', directory)])
    if (!artifactClaims.ok) return artifactClaims
    const isArtifact = artifactClaims.value.some(({ target, entry }) => claimsTarget(target, entry))
    return isArtifact ? ok(undefined) : this.judge(proxies, anyPlugin)
  }

  /** Reports whether `private_groups` or a claim covers the file. */
  async isOwn(layout: ArtifactPath): Promise<Result<boolean, Refusal>> {
    const { privateGroups, claims } = this.#parts
    if (coveringGroup(privateGroups, layout.artifactDirectory) !== undefined) return ok(true)
    const found = await claims.find(targetsCovering(layout))
    return found.ok
      ? ok(found.value.some(({ target, entry }) => claimsTarget(target, entry)))
      : found
  }

  /**
   * Reports whether the groupId is at, below or above one of ours. Not every deploy claims its
   * organisation, but the name of an unreleased `com.acme.radar` must not be passed on either.
   */
  async mayBeOwn(
    proxies: readonly ProxyRepository[],
    { artifactDirectory }: ArtifactPath,
  ): Promise<Result<boolean, Refusal>> {
    const { claimStore, tree, repositories } = this.#parts
    const group = parentOf(artifactDirectory)
    const targets = [targetAt('artifact', artifactDirectory)]
    for (let at = group; at !== ''; at = parentOf(at)) targets.push(targetAt('group', at))
    for (const target of targets) {
      const read = await claimStore.entry(target).read()
      if (!read.ok) return read
      const entry = read.value
      if (entry && proxies.some((proxy) => isSharedWith(entry, proxy))) return ok(false)
      if (isClaimed(entry)) return ok(true)
    }
    for (const { name } of repositories.hosted()) {
      const isAboveOwn = await tree.has(name, group)
      if (!isAboveOwn.ok || isAboveOwn.value) return isAboveOwn
    }
    return ok(false)
  }

  async #judgeByClaims(
    proxies: readonly ProxyRepository[],
    layout: UpstreamPath,
    mayWait: boolean,
  ): Promise<Result<Verdict, Refusal>> {
    const trusted = proxies.filter(({ allow }) => isBelow(allow, layout))
    const [found, ownGroup] = await Promise.all([
      mayWait ? this.#findAnswered(layout) : this.#parts.claims.find(targetsCovering(layout)),
      this.#asOwnGroup(layout),
    ])
    if (!found.ok) return found
    if (!ownGroup.ok) return ownGroup
    const shared = proxies.filter((proxy) =>
      found.value.some(({ entry }) => isSharedWith(entry, proxy)),
    )
    const claim = found.value.find(({ target, entry }) => claimsTarget(target, entry))
    if (ownGroup.value && claim === undefined)
      return this.#judgeByClaims(proxies, ownGroup.value, mayWait)
    const isOfSnapshot = layout.kind === 'artifact' && isSnapshot(layout.baseVersion)
    // Central has no SNAPSHOTs, so its answer says nothing about them.
    const check = isOfSnapshot ? undefined : checkOf(found.value)
    if (claim?.target.kind === 'group' || claim?.target.kind === 'organisation') {
      // An import or bundle delivers a group's hosted files and proxy copies in any order, so
      // proxies with imported copies stay allowed.
      const imported = await this.#findSources(
        proxies,
        layout,
        ({ isBrought }) => isBrought === true,
      )
      if (!imported.ok) return imported
      const isWide = claim.target.kind === 'organisation'
      const listing = proxies.filter(({ exclusive = [] }) => isWide && isBelow(exclusive, layout))
      const suppliers = proxies.filter((proxy) => isSupplier(found.value, proxy))
      const allowed = [...shared, ...trusted, ...listing, ...imported.value, ...suppliers]
      return ok(claimedVerdict(proxies, allowed, claim, check))
    }
    if (claim !== undefined) {
      const isDeployedHere = await this.#isVersionDeployed(layout)
      if (!isDeployedHere.ok) return isDeployedHere
      if (isDeployedHere.value && shared.length > 0) return ok(verdictOf(proxies, [], OWN_VERSION))
      return ok(claimedVerdict(proxies, shared, claim, isDeployedHere.value ? 'deployed' : check))
    }
    return this.#limitToPreviousSources(proxies, [...trusted, ...shared], layout)
  }

  /**
   * Returns a path inside the claimed groupId whose metadata this is, if any. The path would else
   * pass as that of an artifact in the parent group, and reveal the groupId.
   */
  async #asOwnGroup(layout: UpstreamPath): Promise<Result<UpstreamPath | undefined, Refusal>> {
    if (layout.kind !== 'metadata' || layout.level.kind === 'version') return ok(undefined)
    const entry = await this.#parts.claimStore.entry(targetAt('group', layout.directory)).read()
    if (!entry.ok) return entry
    return ok(entry.value?.kind === 'claimed' ? anyArtifactIn(layout.directory) : undefined)
  }

  /** Finds the claims on a path, after a brief wait if Central's answer is pending. */
  async #findAnswered(layout: UpstreamPath): Promise<Result<readonly FoundClaim[], Refusal>> {
    const { claims, awaitAnswers } = this.#parts
    const targets = targetsCovering(layout)
    const found = await claims.find(targets)
    if (!found.ok || firstUnanswered(found.value)?.entry.check !== 'pending') return found
    const narrowest = found.value.find(({ entry }) => isClaimed(entry))
    const hasWaited = narrowest !== undefined && (await awaitAnswers(narrowest.target.name))
    return hasWaited ? claims.find(targets) : found
  }

  /**
   * Limits an artifact to its previous sources and the trusted proxies, if it came from a proxy
   * that keeps its artifacts.
   */
  async #limitToPreviousSources(
    proxies: readonly ProxyRepository[],
    trusted: readonly ProxyRepository[],
    layout: UpstreamPath,
  ): Promise<Result<Verdict, Refusal>> {
    const owners = await this.#findOwners(proxies, layout)
    if (!owners.ok) return owners
    const [owner] = owners.value
    if (owner === undefined) return ok<Verdict>({ queried: proxies, excluded: [] })
    const sources = await this.#findSources(proxies, layout, () => true)
    if (!sources.ok) return sources
    const allowed = proxies.filter(
      (proxy) => sources.value.includes(proxy) || trusted.includes(proxy),
    )
    // An `exclusive` list with only this groupId would leave the upstream's other groupIds
    // unprotected, so the remedy does not propose that.
    const { groupId } = idsOf(layout.artifactDirectory)
    const proposal = `run aether doctor for a proposal, which may include ${groupId}, and ${proposeExclusive(owner.name, [])}`
    const hasLogin = isImplicitlyExclusive(owner)
    const verdict = verdictOf(proxies, allowed, {
      reason: `this artifact comes from '${owner.name}', which has ${hasLogin ? 'credentials' : 'a private address'} and no exclusive setting`,
      remedy: `To replace this rule, ${hasLogin ? proposal : proposeExclusive(owner.name, [])}`,
    })
    return ok({ ...verdict, owners: owners.value })
  }

  /**
   * Returns the proxies that have supplied the artifact and keep it. They have no `exclusive` list,
   * and either credentials or an in-house upstream: one on a private address, not named as Central.
   */
  async #findOwners(
    proxies: readonly ProxyRepository[],
    layout: UpstreamPath,
  ): Promise<Result<readonly ProxyRepository[], Refusal>> {
    if (proxies.length < 2) return ok([])
    // An air-gapped site fetches nothing, and must not wait for a name server.
    const mayFetch = proxies.some(({ offline }) => !offline)
    const candidates = proxies.filter(
      (proxy) =>
        isImplicitlyExclusive(proxy) ||
        (mayFetch && proxy.exclusive === undefined && !isNamedCentral(proxy.name)),
    )
    const sources = await this.#findSources(candidates, layout, () => true)
    if (!sources.ok) return sources
    const owners: ProxyRepository[] = []
    for (const proxy of sources.value) {
      const keeps = isImplicitlyExclusive(proxy) || (await this.#parts.remotes.isInternal(proxy))
      if (keeps) owners.push(proxy)
    }
    return ok(owners)
  }

  /** Returns the proxies that have cached a file of the artifact that satisfies `matches`. */
  async #findSources(
    proxies: readonly ProxyRepository[],
    { kind, artifactDirectory }: UpstreamPath,
    matches: (file: FileFact) => boolean,
  ): Promise<Result<readonly ProxyRepository[], Refusal>> {
    if (kind === 'other') return ok([])
    const { tree, facts } = this.#parts
    const sources: ProxyRepository[] = []
    for (const proxy of proxies) {
      // Most proxies have nothing of the group. One entry shows that for all of its artifacts.
      const hasGroup = await tree.has(proxy.name, parentOf(artifactDirectory))
      if (!hasGroup.ok) return hasGroup
      if (!hasGroup.value) continue
      const artifactFacts = await facts.of(proxy.name, artifactDirectory)
      if (!artifactFacts.ok) return artifactFacts
      if (artifactFacts.value.files.some(matches)) sources.push(proxy)
    }
    return ok(sources)
  }

  /**
   * Reports whether the version was deployed here. Such a version gets no files from an upstream,
   * even if its artifact is shared.
   */
  async #isVersionDeployed(layout: UpstreamPath): Promise<Result<boolean, Refusal>> {
    const location = layout.kind === 'metadata' ? layout.level : layout
    if (location.kind !== 'artifact' && location.kind !== 'version') return ok(false)
    for (const { name } of this.#parts.repositories.hosted()) {
      const versions = await this.#parts.facts.versions(name, layout.artifactDirectory)
      if (!versions.ok) return versions
      if (versions.value.has(location.baseVersion)) return ok(true)
    }
    return ok(false)
  }
}

/** The rules for a group are those for any artifact in it, here the placeholder `_`. */
function anyArtifactIn(groupDirectory: string): MetadataPath | undefined {
  const layout = parseLayout(`${groupDirectory}/_/${METADATA_FILE}`)
  return layout.kind === 'metadata' ? layout : undefined
}

/** The usual names of plugin groups, whose prefixes Maven requests before any of their files. */
const PLUGIN_GROUP = /\/(?:plugins?|maven|mojo)$/

const OWN_VERSION = {
  reason: 'this version was deployed to a hosted repository on this server',
  remedy: DEPLOY_THE_FILE,
}

function exclusionBySettings(
  proxy: ProxyRepository,
  layout: UpstreamPath,
): Omit<ExcludedUpstream, 'proxy'> | undefined {
  const exclusive = exclusiveElsewhere(proxy, layout)
  if (exclusive === undefined) {
    const reason = reasonNotToRequest(proxy, layout)
    return reason === undefined ? undefined : { reason }
  }
  return {
    reason: `the groupId ${exclusive.groupId} is exclusive to '${exclusive.proxy}'`,
    remedy: `See the exclusive setting of '${exclusive.proxy}' in: aether repo list`,
  }
}

function claimedVerdict(
  proxies: readonly ProxyRepository[],
  allowed: readonly ProxyRepository[],
  claim: FoundClaim,
  evidence: Evidence,
): Verdict {
  const others = proxies.filter((proxy) => !allowed.includes(proxy))
  return {
    queried: proxies.filter((proxy) => allowed.includes(proxy)),
    excluded: others.map((proxy) => excludedByClaim(proxy, claim, evidence)),
  }
}

function verdictOf(
  proxies: readonly ProxyRepository[],
  allowed: readonly ProxyRepository[],
  exclusion: Omit<ExcludedUpstream, 'proxy'>,
): Verdict {
  const others = proxies.filter((proxy) => !allowed.includes(proxy))
  return { queried: allowed, excluded: others.map((proxy) => ({ proxy, ...exclusion })) }
}
