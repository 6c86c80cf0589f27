/** Checks the upstreams of migrated proxies, and warns how they will affect builds. */
import { proposeExclusive } from '../api-types/exclusive-text.ts'
import { getUpstreamChecksum } from '../api-types/repositories.ts'
import { VERSION } from '../base/program-version.disk.ts'
import { shellWord } from '../base/shell-word.ts'
import { callRepository } from '../client/api.ts'
import type { Caller } from '../client/caller.ts'
import type { Server } from '../client/server.ts'
import type { Configuration, RepositoryEntry } from '../configuration/configuration.ts'
import { allowsSkipping, classify, encodePath, hasCredentials } from '../maven/index.ts'
import { HttpRemotes } from '../outbound/remotes/remotes.ts'
import { type Endpoint, storesIn } from './endpoints.ts'

type Repositories = Configuration['repositories']

/**
 * A failed upstream request.
 * - `outage`: the upstream is unavailable. A group skips it, unless it has credentials.
 * - `denial`: the upstream denied the request.
 * - `error`: any other failure.
 */
type UpstreamFailure = { readonly kind: 'outage' | 'denial' | 'error'; readonly why: string }

/** Fallback path for probing an upstream. It is public, so it leaks no internal name. */
const NEUTRAL_PATH = 'org/apache/maven/maven/3.0/maven-3.0.pom'

/**
 * Statuses with which a SNAPSHOT repository rejects `NEUTRAL_PATH`. A group continues after them.
 */
const VERSION_POLICY_STATUSES = [400, 409]

/**
 * Returns a remark with fix commands for each proxy whose upstream fails. The server probes the
 * proxies that are in `existing` with the same URL, and this machine probes the others.
 */
export async function remarksOnUpstreams(
  endpoints: readonly Endpoint[],
  repositories: Repositories,
  existing: Repositories,
  { server, environment }: Caller,
): Promise<readonly string[]> {
  const remotes = new HttpRemotes(VERSION, environment.env)
  const remarks = storesIn(endpoints).map(async ({ here, holdings }) => {
    const entry = repositories.get(here)
    if (entry?.type !== 'proxy' || entry.offline) return []
    const path = holdings.examples.release ?? holdings.examples.snapshot ?? NEUTRAL_PATH
    const isOnServer = existing.get(here)?.url === entry.url
    const serverFailure = isOnServer ? await probeFromServer(server, here, path) : undefined
    if (isOnServer && serverFailure === undefined) return []
    // Probe locally after a failure on the server too, because the server's error does not include
    // the kind of failure.
    const localFailure = await probeLocally(remotes, entry, path)
    const why = serverFailure ?? localFailure?.why
    if (why === undefined) return []
    const affected = endpoints.filter(({ stores }) => stores.some((store) => store.here === here))
    const groups = affected.map((endpoint) => endpoint.here).join(', ')
    return [
      `Requests to the upstream of ${here} fail (${why}). ${consequenceOf(localFailure?.kind, entry, groups)}`,
      ...(localFailure?.kind === 'denial' ? remediesForDenial(here) : []),
      `If the upstream is permanently gone, serve only the cached files: aether repo set ${shellWord(here)} --offline`,
    ].join('\n')
  })
  return (await Promise.all(remarks)).flat()
}

function consequenceOf(
  kind: UpstreamFailure['kind'] | undefined,
  entry: RepositoryEntry,
  groups: string,
): string {
  const consequence = `so ${groups} could not fetch new libraries from it or from the members after it.`
  if (hasCredentials(entry))
    return `Aether does not skip an upstream with credentials, ${consequence}`
  switch (kind) {
    case 'outage':
      return `Aether skips it, but ${groups} would return 503 instead of 404 for files that no other member has.`
    case 'denial':
      return `Aether does not skip an upstream that denies requests, ${consequence}`
    case 'error':
      return `Aether does not skip an upstream after such an error, ${consequence}`
    case undefined:
      return `The same request succeeds from this machine, so check the server's network. Until then, ${groups} cannot fetch new libraries from this upstream.`
  }
}

function remediesForDenial(proxy: string): readonly string[] {
  const command = `aether repo set ${shellWord(proxy)}`
  return [
    `If the upstream requires a password: ${command} --username <name> --password`,
    `If it returns this status for missing files: ${command} --not-found-statuses <status>`,
  ]
}

async function probeFromServer(server: Server, repository: string, path: string) {
  const response = await callRepository(server, getUpstreamChecksum, { repository, path })
  if (response.ok) return undefined
  return response.error.problem?.detail.replace(/\.$/, '') ?? response.error.message
}

/** Probes the upstream from this machine, without credentials, which may be unavailable here. */
async function probeLocally(
  remotes: HttpRemotes,
  entry: RepositoryEntry,
  path: string,
): Promise<UpstreamFailure | undefined> {
  const { url = '', httpProxy, certificateAuthority, notFoundStatuses = [] } = entry
  const response = await remotes.get({ url, httpProxy, certificateAuthority }, encodePath(path))
  if (!response.ok) {
    const { reason, cause } = response.error
    return { kind: cause === 'denied' ? 'error' : 'outage', why: `from this machine: ${reason}` }
  }
  response.value.discard()
  const { status } = response.value
  const why = `it returned ${status}`
  if (allowsSkipping(response.value)) return { kind: 'outage', why }
  switch (classify(response.value, { proxy: { notFoundStatuses }, path })) {
    case 'found':
    case 'not-found':
      return undefined
    case 'denied':
      return hasCredentials(entry) ? undefined : { kind: 'denial', why }
    case 'rate-limited':
    case 'failed':
      return VERSION_POLICY_STATUSES.includes(status) ? undefined : { kind: 'error', why }
  }
}

/**
 * Warns about proxies with credentials whose artifacts would not be requested from a group's other
 * proxies.
 */
export function remarksOnExclusive(
  endpoints: readonly Endpoint[],
  repositories: Repositories,
  existing: Repositories,
): readonly string[] {
  const withSeveralProxies = endpoints.filter(
    ({ stores }) => stores.filter(({ isProxy }) => isProxy).length > 1,
  )
  return storesIn(withSeveralProxies).flatMap(({ here }) => {
    const entry = repositories.get(here)
    const exclusive = entry?.exclusive ?? existing.get(here)?.exclusive
    if (entry?.type !== 'proxy' || !hasCredentials(entry) || exclusive !== undefined) return []
    return `${here} has credentials, so Aether does not request an artifact from other upstreams once ${here} has supplied it.\nAfter the migration, ${proposeExclusive(here, [])}`
  })
}
