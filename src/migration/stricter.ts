/** What this server does more strictly than the other, and would surprise builds. */

import { listClaims } from '../api-types/claims.ts'
import { shareCommand } from '../api-types/claims-text.ts'
import { signInMethod } from '../api-types/users.ts'
import { shellWord } from '../base/shell-word.ts'
import { callApi, callRepository } from '../client/api.ts'
import type { Server } from '../client/server.ts'
import type { Product } from './catalog.ts'
import { artifactAt, type Endpoint, holdsArtifact, storesIn } from './endpoints.ts'
import type { Inventory } from './inventory.ts'
import type { Translation } from './translation.ts'

/** A screenful. */
const SHOWN_MAX = 20

/** Indented lines, with the number of those that are left out. */
export function someLines(lines: readonly string[], count = lines.length): readonly string[] {
  const more = count > SHOWN_MAX ? [`and ${count - SHOWN_MAX} more`] : []
  return [...lines.slice(0, SHOWN_MAX), ...more].map((line) => `  ${line}`)
}

/** A repository takes all versions if it has some that its policy would refuse here. */
export function fittedToContent(translation: Translation, inventory: Inventory): Translation {
  const repositories = new Map(translation.repositories)
  const remarks = [...translation.remarks]
  for (const [there, here] of translation.names) {
    const entry = repositories.get(here)
    if (entry?.type !== 'hosted' || entry.versions === 'any' || !entry.versions) continue
    const other = entry.versions === 'release' ? 'snapshot' : 'release'
    const example = inventory.of(there).examples[other]
    if (example === undefined) continue
    repositories.set(here, { ...entry, versions: 'any' })
    remarks.push(
      `${here} accepts both releases and snapshots in Aether, because the source repository ${there} contains ${other} files, such as ${example}.\nTo restore its version policy after the copy: aether repo set ${shellWord(here)} --versions ${shellWord(entry.versions)}`,
    )
  }
  return { ...translation, repositories, remarks }
}

/**
 * No upstream is asked for what a hosted repository has. Which of that is a library of others shows
 * in the copies of the proxies: asking an upstream would tell it internal names.
 */
export async function remarksOnClaims(
  endpoints: readonly Endpoint[],
  server: Server,
): Promise<readonly string[]> {
  const stores = storesIn(endpoints)
  const proxies = stores.filter(({ isProxy }) => isProxy)
  if (proxies.length === 0) return []
  const own = new Set(stores.flatMap((it) => (it.isProxy ? [] : [...it.holdings.artifacts])))
  const fetchedGroups = new Set(
    proxies.flatMap(({ holdings }) => [...holdings.artifacts].map(groupAt)),
  )
  const commands: string[] = []
  const claimed: string[] = []
  for (const directory of [...own].sort()) {
    const target = artifactAt(directory)
    const holders = proxies.filter((proxy) => holdsArtifact(proxy, directory))
    if (holders.length === 0) {
      claimed.push(fetchedGroups.has(groupAt(directory)) ? target : groupAt(directory))
      continue
    }
    const claims = await callRepository(server, listClaims, { target })
    const shared = claims.ok ? claims.value.claims.flatMap(({ sharedWith }) => sharedWith) : []
    const hidden = holders.filter(({ here }) => !shared.includes(here))
    commands.push(...hidden.map(({ here }) => shareCommand(target, here)))
  }
  const remark = (head: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [[head, ...lines].join('\n  ')]
  return [...remark(HIDING, commands), ...remark(CLAIMED, byOrganisation(claimed))]
}

const HIDING =
  'These artifacts are both hosted and available through a proxy, as with a patched library. In Aether, builds cannot get upstream versions of a hosted artifact. Each command below allows the upstream versions of one library. After the migration, run the commands for third-party libraries:'

const CLAIMED =
  'These groupIds and artifacts were found only in hosted repositories, so Aether never requests them from upstreams. That protects your own names. If one belongs to a third party, see "A patched library" on the manual page "Proxy repositories".'

function groupAt(directory: string): string {
  return artifactAt(directory).replace(/:.*/, '')
}

/** A line for all that begin alike, so that a foreign name stands out among hundreds of own ones. */
function byOrganisation(names: readonly string[]): readonly string[] {
  const alike = Map.groupBy(new Set(names), (name) => name.split(/[.:]/, 2).join('.'))
  return [...alike].map(([start, all]) =>
    all.length > ALIKE_MAX ? `${all.length} names that begin with ${start}` : all.join(', '),
  )
}

/** As many as fit into a line. */
const ALIKE_MAX = 3

const REALMS: Readonly<Record<Product, string>> = {
  Nexus: 'Sonatype Nexus Repository Manager',
  Artifactory: 'Artifactory Realm',
  Reposilite: 'Reposilite',
}

export async function remarksOnRealm(product: Product, server: Server): Promise<readonly string[]> {
  const answer = await callApi(server, signInMethod)
  const realm = (answer.ok && answer.value.realm) || 'aether'
  if (realm === REALMS[product]) return []
  return [
    `Ivy and sbt send a password only if the realm in their credentials matches the server's realm, which is "${realm}" here. To keep existing credentials working, add this to aether.toml on each node:\n  realm = "${REALMS[product]}"`,
  ]
}
