import { NO_PROXIES, type PublicProxies } from '../../base/build-setup.ts'
import type { Principal } from '../../slice/index.ts'
import { type ProxyRepository, proxiesOf, type Repositories } from './repository.ts'

/**
 * Proxy names that indicate Maven Central, such as `central` and `maven-central`. The name is the
 * only clue, since the server has no built-in URL for Maven Central.
 */
const CENTRAL = /^(?:maven)?central$|^central[-_]|[-_]central$/

export function isNamedCentral(proxy: string): boolean {
  return CENTRAL.test(proxy)
}

/**
 * Returns the upstreams that builds can reach through `public` instead of directly, and the build
 * cache if there is exactly one. Only repositories that pass `mayRead` count.
 */
export function publicProxies(
  repositories: Repositories,
  mayRead: (repository: string) => boolean,
): PublicProxies {
  const group = repositories.find('public')
  if (!group.ok) return NO_PROXIES
  const unrestricted = proxiesOf(group.value).filter(
    ({ name, allow, versions }) => allow.length === 0 && versions !== 'snapshot' && mayRead(name),
  )
  const caches = [...repositories.caches.keys()].filter(mayRead)
  return {
    hasCentral: unrestricted.some(({ name }) => isNamedCentral(name)),
    // Upstreams that need credentials are left out: a build has its own credentials for them.
    urls: unrestricted.filter(isAnonymous).map(({ url }) => url),
    buildCache: caches.length === 1 ? caches[0] : undefined,
  }
}

/**
 * Returns the principal with added permission to read the proxies in `public` that use no
 * credentials. Their libraries are assumed to be public, so a vulnerability check may name them.
 */
export function withPublicUpstreams(repositories: Repositories, principal: Principal): Principal {
  const group = repositories.find('public')
  const anonymous = group.ok ? proxiesOf(group.value).filter(isAnonymous) : []
  return {
    ...principal,
    may: (action, target) => {
      const isPublicRead =
        action === 'read' && anonymous.some(({ name }) => name === target?.repository)
      return isPublicRead || principal.may(action, target)
    },
  }
}

function isAnonymous({ username, bearer, header }: ProxyRepository): boolean {
  return !(username || bearer || header)
}
