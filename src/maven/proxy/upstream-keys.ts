/** The keys under which a node keeps the state of upstreams and their files in memory. */
import type { LayoutPath } from '../model/layout.ts'
import type { ProxyRepository } from '../repositories/repository.ts'

/** The fields of a proxy that are derived from a request or from other proxies' settings. */
const WITHOUT_DERIVED_FIELDS = {
  via: undefined,
  standsInFor: undefined,
  exclusiveGroups: undefined,
}

const settingsKeys = new WeakMap<ProxyRepository, string>()

export function settingsKeyOf(proxy: ProxyRepository): string {
  const key = settingsKeys.get(proxy) ?? JSON.stringify({ ...proxy, ...WITHOUT_DERIVED_FIELDS })
  settingsKeys.set(proxy, key)
  return key
}

/**
 * Returns the key prefix that identifies an upstream. It includes the URL, because a later upstream
 * may reuse the name, and the login, because GitLab returns 404 until it gets a token.
 */
export function upstreamKeyOf({ name, url, username, header, bearer }: ProxyRepository): string {
  return `${name} ${username ?? header ?? bearer} ${url}`
}

export function fileKeyOf(proxy: ProxyRepository, { path }: LayoutPath): string {
  return `${upstreamKeyOf(proxy)}/${path}`
}

/**
 * Returns the key under which a fetch is shared. It includes `via`, so that a request from another
 * server never joins a fetch that may be waiting for that server.
 */
export function fetchKeyOf(proxy: ProxyRepository, path: LayoutPath): string {
  return `${proxy.via ?? ''} ${fileKeyOf(proxy, path)}`
}
