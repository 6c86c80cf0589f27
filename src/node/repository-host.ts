import { err, ok } from '../base/result.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { FEATURES, type Feature } from '../cluster/index.ts'
import type { Platform } from '../platform/platform.driver.ts'
import { waitForFeature } from '../platform/state/wait-for-feature.driver.ts'
import type { IndexerReport, RepositoryHost } from '../slice/index.ts'
import { listRepositoryRights, type RightStores } from './access/repository-rights.ts'
import type { TokenStore } from './access/token-store.ts'
import { clusterFailure } from './api/api-refusal.ts'
import { type PublicAddress, rootUrlOf } from './ui/shown-url.ts'

type HostParts = {
  readonly cluster: Pick<Cluster, 'isKnownByAll' | 'lease' | 'membershipEpoch'>
  readonly platform: Pick<Platform, 'askAll' | 'askAboutRecentFiles' | 'announceLocations'>
  readonly access: RightStores
  readonly bundleKeys: RepositoryHost['bundleKeys']
  readonly address: PublicAddress
}

/**
 * Creates the part of the repository's context through which it reaches the other nodes, the
 * permissions, the tokens and this node's settings.
 */
export function repositoryHost({
  cluster,
  platform,
  access,
  bundleKeys,
  address,
}: HostParts): RepositoryHost {
  return {
    cluster: {
      supports: async (name) =>
        isFeature(name)
          ? waitForFeature(() => cluster.isKnownByAll(name))
          : FLOOR_FEATURES.has(name),
      upstreamReports: async () => {
        const { responses, silent } = await platform.askAll('remotes')
        return { told: responses.map(({ node, answer }) => ({ node, remotes: answer })), silent }
      },
      indexerReports: async () => {
        const { responses, silent } = await platform.askAll<IndexerReport>('indexer')
        return { reports: responses.map(({ answer }) => answer), hasSilentNodes: silent.length > 0 }
      },
      recentFilesReports: async (query) => {
        const { responses, silent } = await platform.askAboutRecentFiles(query)
        return { reports: responses.map(({ answer }) => answer), hasSilentNodes: silent.length > 0 }
      },
      membershipEpoch: cluster.membershipEpoch,
      announceLocations: (locations) => platform.announceLocations(locations),
      withdraw: (space, partitionKeys) => cluster.lease.withdraw(space, partitionKeys),
    },
    rootUrlOf: (request) => rootUrlOf(request, address),
    rightsOn: async (repository) => {
      const rights = await listRepositoryRights(repository, access)
      if (rights.ok) return rights
      return err({
        kind: 'unavailable',
        detail: `The permissions on '${repository}' cannot be read right now. Try again.`,
      })
    },
    recordings: createRecordings(access.tokens),
    bundleKeys,
  }
}

/** The features without a gate that the repository of the previous release asks for. */
const FLOOR_FEATURES: ReadonlySet<string> = new Set(['retention-settings'])

/**
 * Reports whether this node knows the feature. A newer jar may query a feature that was added after
 * this node's release.
 */
function isFeature(name: string): name is Feature {
  return Object.hasOwn(FEATURES, name)
}

/**
 * Lifetime of a token that records downloads for an air-gapped site. It is short so that the token
 * cannot long outlive its creator's permissions.
 */
const RECORDING_MS_MAX = 86_400_000

function createRecordings(tokens: TokenStore): RepositoryHost['recordings'] {
  const retryableError = (error: Parameters<typeof clusterFailure>[0]) =>
    err(clusterFailure(error, 'Try again.').problem)
  return {
    async createToken(name, site) {
      const expiresMs = Date.now() + RECORDING_MS_MAX
      const created = await tokens.create({ name, role: 'read', records: site, expiresMs })
      if (created.ok) return ok(created.value.token)
      if (created.error.kind !== 'name-taken') return retryableError(created.error)
      return retryableError({
        kind: 'unavailable',
        reason:
          'Other requests are starting to record downloads for air-gapped sites at the same time',
      })
    },
    async revokeToken(name) {
      const listed = await tokens.list()
      if (!listed.ok) return retryableError(listed.error)
      const site = listed.value.find((token) => token.name === name)?.records
      if (site === undefined) {
        return err({ kind: 'not-found', detail: 'There is no recording with that name.' })
      }
      const revoked = await tokens.revoke(name)
      if (revoked.ok || revoked.error.kind === 'unknown-token') return ok(site)
      return retryableError({
        kind: 'unavailable',
        reason:
          'The token that records downloads for the air-gapped site cannot be revoked right now',
      })
    },
  }
}
