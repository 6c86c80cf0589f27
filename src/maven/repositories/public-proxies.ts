import { NO_PROXIES, type PublicProxies } from '../../base/build-setup.ts'
import { upstreamDigest } from '../../base/upstream-digest.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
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
 * cache if there is exactly one. Only repositories that `reader` may read count, or all without one.
 */
export function publicProxies(repositories: Repositories, reader?: Principal): PublicProxies {
  const mayRead = (repository: string) => reader?.may('read', { repository }) ?? true
  const group = repositories.find('public')
  if (!group.ok) return NO_PROXIES
  const unrestricted = proxiesOf(group.value).filter(
    ({ name, allow, versions }) => allow.length === 0 && versions !== 'snapshot' && mayRead(name),
  )
  const caches = [...repositories.caches.keys()].filter(mayRead)
  // Upstreams that need credentials are left out: a build has its own credentials for them.
  const urls = unrestricted.filter(isAnonymous).map(({ url }) => url)
  return {
    hasCentral: unrestricted.some(({ name }) => isNamedCentral(name)),
    urls: urls.filter((url) => showUpstreamUrl(url, reader) === url),
    digests: urls.map(upstreamDigest),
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
