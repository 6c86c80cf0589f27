/** Tells in-house upstreams from public ones, and finds Maven Central among the latter. */
import { hasCredentials } from '../../api-types/repository-settings.ts'
import type { Remotes } from '../../slice/index.ts'
import { isNamedCentral } from './public-proxies.ts'
import type { ProxyRepository, Repositories } from './repository.ts'

/**
 * Reports whether an upstream has libraries of its own: it has credentials, or a private address
 * and is not named as Central. An empty `exclusive` list marks a mirror of public libraries.
 */
export async function isPrivateUpstream(
  remotes: Remotes,
  proxy: ProxyRepository,
): Promise<boolean> {
  if (proxy.exclusive?.length === 0) return false
  if (hasCredentials(proxy)) return true
  // An air-gapped site must not wait for a name server.
  return !proxy.offline && !isNamedCentral(proxy.name) && remotes.isInternal(proxy)
}

/**
 * Returns the proxies whose listings are Central's. The name is not enough, since `aether repo add
 * central` takes the address that Maven uses, which may be a company's old server.
 */
export async function findCentrals(
  repositories: Repositories,
  remotes: Remotes,
): Promise<readonly ProxyRepository[]> {
  const centrals: ProxyRepository[] = []
  for (const proxy of repositories.proxies()) {
    if (!isNamedCentral(proxy.name) || proxy.offline || proxy.versions === 'snapshot') continue
    if (!hasCredentials(proxy) && !(await remotes.isInternal(proxy))) centrals.push(proxy)
  }
  return centrals
}
