import { NO_PROXIES, type PublicProxies } from '../../base/build-setup.ts'
import type { Principal } from '../../slice/index.ts'
import { type ProxyRepository, proxiesOf, type Repositories } from './repository.ts'

/** The server knows no address of Maven Central, so the name tells: `central`, `maven-central`. */
const CENTRAL = /^(?:maven)?central$|^central[-_]|[-_]central$/

/** The servers that builds need not ask themselves, if they may read what `mayRead` allows. */
export function publicProxies(
  repositories: Repositories,
  mayRead: (repository: string) => boolean,
): PublicProxies {
  const group = repositories.find('public')
  if (!group.ok) return NO_PROXIES
  const whole = proxiesOf(group.value).filter(
    ({ name, allow, versions }) => allow.length === 0 && versions !== 'snapshot' && mayRead(name),
  )
  const caches = [...repositories.caches.keys()].filter(mayRead)
  return {
    hasCentral: whole.some(({ name }) => CENTRAL.test(name)),
    // A build has credentials of its own for a server that wants any.
    urls: whole.filter(isOpenToAll).map(({ url }) => url),
    buildCache: caches.length === 1 ? caches[0] : undefined,
  }
}

/**
 * Returns the principal with permission to read the public upstreams: those in `public` that take no
 * credentials. Anybody can get their libraries, so a check reveals nothing by naming them.
 */
export function withPublicUpstreams(repositories: Repositories, principal: Principal): Principal {
  const group = repositories.find('public')
  const open = group.ok ? proxiesOf(group.value).filter(isOpenToAll) : []
  return {
    ...principal,
    may: (action, target) =>
      (action === 'read' && open.some(({ name }) => name === target?.repository)) ||
      principal.may(action, target),
  }
}

function isOpenToAll({ username, bearer, header }: ProxyRepository): boolean {
  return !(username || bearer || header)
}
