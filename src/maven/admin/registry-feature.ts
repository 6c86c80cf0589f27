import { err, ok, type Result } from '../../base/result.ts'
import type { Log } from '../../slice/index.ts'
import type { AdvisoryStore } from '../advisories/osv/advisory-store.ts'
import { warnOfRawFiles, warnOfUnmatchedPatterns } from '../lifecycle/cleanup/rule-limits.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ClaimCheck } from '../proxy/claim-check.ts'
import {
  exclusiveProposal,
  isAllowedButShared,
  isImplicitlyExclusive,
} from '../proxy/exclusive-proposal.ts'
import type { Proxies } from '../proxy/proxies.ts'
import type { Quotas } from '../repositories/quotas.ts'
import {
  RepositoryRegistry,
  type RepositoryRegistryParts,
  type SettingsHooks,
} from '../repositories/repository-registry.ts'
import { warningsOn } from '../repositories/warnings.ts'
import { checkLeftovers, inheritanceRefusal, type LeftoverParts } from './leftovers.ts'

type Parts = Pick<RepositoryRegistryParts, 'control' | 'repositories' | 'newRequestId' | 'sleep'> &
  LeftoverParts & {
    readonly quotas: Quotas
    readonly advisories: AdvisoryStore
    readonly proxies: Proxies
    readonly claimCheck: ClaimCheck
    readonly log: Log
  }

/** The build cache operations that the settings hooks need. */
type Caches = Pick<SettingsHooks, 'figures'> & {
  checkUnused(name: string): Promise<Result<void, Refusal>>
}

/**
 * Creates the registry, which follows the repositories in the control state, and connects it to the
 * components that depend on repository settings.
 */
export function registryFeature(parts: Parts, caches: Caches) {
  const { repositories, proxies, claimCheck, log } = parts
  const hooks = settingsHooks(parts, caches)
  const registry = new RepositoryRegistry({
    repositories,
    control: parts.control,
    newRequestId: parts.newRequestId,
    sleep: parts.sleep,
    hooks,
    refresh: (artifactDirectory) => proxies.forget(artifactDirectory),
    resetUpstream: (name) => {
      proxies.reset(name)
      claimCheck.reset()
    },
    async checkLeftovers(change, inherits) {
      const warnings = await checkLeftovers(parts, change)
      if (!warnings.ok) return warnings
      const texts = warnings.value.map(({ text }) => text)
      const isRefused = !inherits && warnings.value.some(({ isInherited }) => isInherited)
      return isRefused ? err(inheritanceRefusal(change.name, texts)) : ok(texts)
    },
  })
  return {
    registry,
    async open() {
      await registry.open()
      for (const [repository, settings] of Object.entries(repositories.settings)) {
        for (const warning of hooks.warnings(settings)) log.warn({ repository }, warning)
      }
    },
    close: () => registry.close(),
  }
}

function settingsHooks(
  { repositories, store, tree, quotas, advisories }: Parts,
  caches: Caches,
): SettingsHooks {
  const findHosted = (name: string) => repositories.hosted().find((each) => each.name === name)
  return {
    apply: async (name, settings, write) => {
      const isNewCache = settings?.type === 'cache' && !repositories.caches.has(name)
      if (isNewCache) {
        const unused = await caches.checkUnused(name)
        if (!unused.ok) return unused
      }
      const previousQuota = findHosted(name)?.quota
      const written = await write()
      const after = findHosted(name)
      const hasNewQuota = after?.quota && after.quota !== previousQuota
      if (written.ok && hasNewQuota) await quotas.recount(after)
      return written
    },
    check: async (name) => {
      const repository = findHosted(name)
      if (repository === undefined) return []
      const unmatched = await warnOfUnmatchedPatterns(store, tree, repository)
      return [...unmatched, ...(await warnOfRawFiles({ store, tree }, repository))]
    },
    warnings: (settings) => warningsOn(settings, advisories.records.set !== undefined),
    proposedExclusive: async (name) => {
      const proxy = repositories.proxies().find((each) => each.name === name)
      if (proxy === undefined) return undefined
      const needsList =
        isImplicitlyExclusive(proxy) || isAllowedButShared(proxy, repositories.proxies())
      if (!needsList) return undefined
      const proposed = await exclusiveProposal({ repositories, store, tree }, proxy)
      return proposed.ok ? proposed.value : []
    },
    figures: async (name) => {
      if (repositories.caches.has(name)) return caches.figures(name)
      const repository = findHosted(name)
      if (!repository?.quota) return {}
      const used = await quotas.usedBytes(repository)
      return used.ok ? { usedBytes: used.value } : {}
    },
  }
}
