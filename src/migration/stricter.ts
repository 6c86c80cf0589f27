/**
 * Handles the cases in which Aether is stricter than the source server, which could break builds.
 */

import { listClaims } from '../api-types/claims.ts'
import { shareCommand } from '../api-types/claims-text.ts'
import { signInMethod } from '../api-types/users.ts'
import { shellWord } from '../base/shell-word.ts'
import { callApi, callRepository } from '../client/api.ts'
import type { Server } from '../client/server.ts'
import { organisationOf } from '../maven/index.ts'
import type { Product } from './catalog.ts'
import { artifactAt, type Endpoint, holdsArtifact, storesIn } from './endpoints.ts'
import type { Inventory } from './inventory.ts'
import type { Translation } from './translation.ts'

/**
 * Relaxes the version policy of each repository that contains versions which Aether would reject.
 */
export function relaxVersionPolicies(translation: Translation, inventory: Inventory): Translation {
  const repositories = new Map(translation.repositories)
  const remarks = [...translation.remarks]
  for (const [there, here] of translation.names) {
    const entry = repositories.get(here)
    if (entry?.type !== 'hosted' || entry.versions === 'any' || !entry.versions) continue
    const rejectedKind = entry.versions === 'release' ? 'snapshot' : 'release'
    const example = inventory.of(there).examples[rejectedKind]
    if (example === undefined) continue
    repositories.set(here, { ...entry, versions: 'any' })
    remarks.push(
      `${here} accepts both releases and snapshots in Aether, because the source repository ${there} contains ${rejectedKind} files, such as ${example}.\nTo restore its version policy after the copy: aether repo set ${shellWord(here)} --versions ${shellWord(entry.versions)}`,
    )
  }
  return { ...translation, repositories, remarks }
}

/**
 * Warns about hosted artifacts, which Aether does not request from upstreams by default.
 * Third-party libraries are detected from the proxies' cached files, because querying an upstream
 * would leak internal names.
 */
export async function remarksOnClaims(
  endpoints: readonly Endpoint[],
  server: Server,
): Promise<readonly string[]> {
  const stores = storesIn(endpoints)
  const proxies = stores.filter(({ isProxy }) => isProxy)
  if (proxies.length === 0) return []
  const hostedArtifacts = new Set(
    stores.filter(({ isProxy }) => !isProxy).flatMap(({ holdings }) => [...holdings.artifacts]),
  )
  const cachedGroupIds = new Set(
    proxies.flatMap(({ holdings }) => [...holdings.artifacts].map(groupIdAt)),
  )
  const commands: string[] = []
  const claimed: string[] = []
  for (const directory of [...hostedArtifacts].sort()) {
    const target = artifactAt(directory)
    const holders = proxies.filter((proxy) => holdsArtifact(proxy, directory))
    if (holders.length === 0) {
      // List the whole groupId, unless a proxy has other artifacts in it.
      claimed.push(cachedGroupIds.has(groupIdAt(directory)) ? target : groupIdAt(directory))
      continue
    }
    const claims = await callRepository(server, listClaims, { target })
    const shared = claims.ok ? claims.value.claims.flatMap(({ sharedWith }) => sharedWith) : []
    const unsharedProxies = holders.filter(({ here }) => !shared.includes(here))
    commands.push(...unsharedProxies.map(({ here }) => shareCommand(target, here)))
  }
  const remark = (head: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [[head, ...lines].join('\n  ')]
  return [
    ...remark(HIDDEN_VERSIONS_REMARK, commands),
    ...remark(CLAIMED_REMARK, byOrganisation(claimed)),
  ]
}

const HIDDEN_VERSIONS_REMARK =
  "These artifacts are both hosted and available through a proxy, as with a patched library. In Aether, builds cannot get upstream versions of a hosted artifact, unless Central's listings show that it is public. Each command below allows the upstream versions of one library. After the migration, run the commands for third-party libraries:"

const CLAIMED_REMARK =
  'These groupIds and artifacts were found only in hosted repositories, so Aether does not request them from upstreams, unless Central already publishes them. That protects your own names. If one belongs to a third party, see "Dependency confusion" on the manual page "Proxy repositories".'

function groupIdAt(directory: string): string {
  return artifactAt(directory).replace(/:.*/, '')
}

/**
 * Returns one line per name prefix, so that a third-party name stands out among hundreds of
 * internal names.
 */
function byOrganisation(names: readonly string[]): readonly string[] {
  const byPrefix = Map.groupBy(new Set(names), (name) => organisationOf(name.replace(/:.*/, '')))
  return [...byPrefix].map(([prefix, all]) =>
    all.length > NAMES_PER_PREFIX_MAX
      ? `${all.length} names that begin with ${prefix}`
      : all.join(', '),
  )
}

/** Maximum names listed per prefix, so that they fit on one line. */
const NAMES_PER_PREFIX_MAX = 3

const REALMS: Readonly<Record<Product, string>> = {
  Nexus: 'Sonatype Nexus Repository Manager',
  Artifactory: 'Artifactory Realm',
  Reposilite: 'Reposilite',
}

export async function remarksOnRealm(product: Product, server: Server): Promise<readonly string[]> {
  const response = await callApi(server, signInMethod)
  const configuredRealm = response.ok ? response.value.realm : undefined
  const realm = configuredRealm || 'aether'
  if (realm === REALMS[product]) return []
  return [
    `Ivy and sbt send a password only if the realm in their credentials matches the server's realm, which is "${realm}" here. To keep existing credentials working, add this to aether.toml on each node:\n  realm = "${REALMS[product]}"`,
  ]
}
