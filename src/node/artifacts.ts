import { err, ok, type Result } from '../base/result.ts'
import type { HostedSlice } from '../bootstrap/hosted-slice.driver.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import type { Artifacts, Opened } from '../platform/services/catalog.driver.ts'
import { waitForFeature } from '../platform/state/wait-for-feature.driver.ts'
import { isSameName } from '../slice/index.ts'
import type { SourceClient } from './api/artifact-api.ts'
import type { MirrorClient } from './api/mirror-api.ts'
import type { KeySettings } from './api/mirror-keys.ts'
import type { SearchClient } from './api/page.ts'
import type { RepositoryClient, RepositoryRefusal } from './api/repository-api.ts'

type Refused = RepositoryRefusal

/** The repositories and the mirror for administrators. `isKnownByAll` says whether all nodes know a feature. */
export function clientsOf(
  repository: HostedSlice,
  isKnownByAll: Cluster['isKnownByAll'],
  keys: Omit<KeySettings, 'isKnownByAll'>,
): {
  readonly repositories: RepositoryClient & SourceClient & SearchClient
  readonly mirror: MirrorClient
  readonly keys: KeySettings
} {
  return {
    keys: { ...keys, isKnownByAll: () => waitForFeature(() => isKnownByAll('mirror-keys')) },
    repositories: repositoriesOf(repository, isKnownByAll),
    mirror: mirrorOf(repository, () => isKnownByAll('mirrors')),
  }
}

/** What is carried into closed networks. No build is recorded while a node would not note what it gives out. */
function mirrorOf(repository: HostedSlice, isKnownByAll: () => boolean): MirrorClient {
  const call = <T>(method: string, input: object = {}) => callOf<T>(repository, method, input)
  return {
    sites: () => call('mirrorSites'),
    open: async (site) =>
      (await waitForFeature(isKnownByAll)) ? call('mirrorOpen', { site }) : err(MIXED_CLUSTER),
    next: (site) => call('mirrorNext', { site }),
    again: (site) => call('mirrorAgain', { site }),
    sent: (manifest) => call('mirrorSent', { manifest }),
    examine: (manifest) => call('mirrorExamine', { manifest }),
    take: (manifest, sent, frame) => call('mirrorTake', { manifest, ...sent, frame }),
    missing: () => call('mirrorMissing'),
    checksum: (from, path) => call('mirrorChecksum', { repository: from, path }),
  }
}

/** The artifacts of this node's repository for the platform, by the methods that it has for other slices. */
export function artifactsOf(repository: HostedSlice): Artifacts {
  const call = <T>(method: string, input: object) => callOf<T>(repository, method, input)
  return {
    open: (artifact, from) => call<Opened>('resolve', { repository: from, artifact }),
    store: async (to, artifact, content) => {
      const stored = await call('deploy', {
        repository: to,
        artifact,
        content,
        publisher: 'aether',
      })
      return stored.ok ? ok(undefined) : stored
    },
    list: async (from, groupId) => {
      const names = await call<readonly string[]>('artifacts', { repository: from, groupId })
      if (!names.ok) return names
      const versions = new Map<string, readonly string[]>()
      for (const artifactId of names.value) {
        const input = { repository: from, groupId, artifactId }
        const found = await call<readonly string[]>('versions', input)
        if (!found.ok) return found
        versions.set(artifactId, found.value)
      }
      return ok(versions)
    },
  }
}

/** What this node's repository tells of the servers that it asks; undefined while it does not run. */
export async function remotesOf(repository: HostedSlice): Promise<unknown> {
  const told = await callOf<unknown>(repository, 'remotes', {})
  return told.ok ? told.value : undefined
}

/** The repositories themselves, for administrators. Nothing is written that a node would not know and answer with "no such file". */
function repositoriesOf(
  repository: HostedSlice,
  isKnownByAll: Cluster['isKnownByAll'],
): RepositoryClient & SourceClient & SearchClient {
  const call = (method: string, input: object) => callOf<unknown>(repository, method, input)
  const callIfKnown = async (method: string, input: object, settings: object = {}) =>
    (await waitForFeature(() => isKnownByAll(featureOf(settings))))
      ? call(method, input)
      : err(MIXED_CLUSTER)
  return {
    list: () => call('repositories', {}),
    add: async (name, settings) => {
      const isPlain = Object.keys(settings).every((key) => key === 'url')
      return isPlain && isKnownByAll('repositories')
        ? call('addRepository', { name, settings })
        : callIfKnown('addRepository', { name, settings }, settings)
    },
    change: (name, settings) => callIfKnown('changeRepository', { name, settings }, settings),
    remove: (name) => call('removeRepository', { name }),
    switchRemotes: (offline) => callIfKnown('switchRemotes', { offline }),
    explain: (through, artifact) => call('explain', { repository: through, artifact }),
    search: (text) => call('search', { text }),
    refresh: (artifact) => callIfKnown('refresh', { artifact }),
  }
}

/** An older node would ignore these: it would ask without the token, and be told "not found". */
const UPSTREAM_SETTINGS = ['bearer', 'header', 'notFoundStatuses', 'checksumOverrides']

function featureOf(settings: object): 'upstream-settings' | 'repository-settings' {
  const isNew = Object.entries(settings).some(
    ([key, value]) => value !== null && UPSTREAM_SETTINGS.some((name) => isSameName(name, key)),
  )
  return isNew ? 'upstream-settings' : 'repository-settings'
}

const MIXED_CLUSTER = {
  kind: 'unavailable',
  detail: 'Some nodes have yet to be updated to an Aether that knows this, or are down.',
}

async function callOf<T>(
  repository: HostedSlice,
  method: string,
  input: object,
): Promise<Result<T, Refused>> {
  try {
    return (await repository.call(method, input)) as Result<T, Refused>
  } catch (cause) {
    return err({ kind: 'unavailable', detail: (cause as Error).message })
  }
}
