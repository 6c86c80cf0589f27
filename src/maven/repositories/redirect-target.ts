/** Finds the proxy whose rules apply when another proxy's upstream redirects into its URL. */
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import type { ProxyRepository, Repositories } from './repository.ts'
import { reasonNotToRequest, reasonToExcludeGroup } from './upstream-policy.ts'

export type RedirectTarget = {
  readonly proxy: ProxyRepository
  /** The reason why that proxy would not request the file, as a clause. Undefined if it would. */
  readonly exclusion: string | undefined
  /** The reason why its `allow` or `deny` excludes the file, which also hides cached copies. */
  readonly groupExclusion: string | undefined
}

/**
 * Returns the proxy whose URL is the longest prefix of `url`, unless that is `from` itself. Among
 * proxies with the same URL, the first that would request the file wins.
 */
export function redirectTarget(
  repositories: Pick<Repositories, 'proxies'>,
  from: ProxyRepository,
  url: string | undefined,
): RedirectTarget | undefined {
  if (url === undefined) return undefined
  const location = normalizeUrl(url)
  const matches = repositories.proxies().flatMap((proxy) => {
    const base = normalizeUrl(`${proxy.url}/`)
    return location.startsWith(base) ? { proxy, path: location.slice(base.length) } : []
  })
  const shortest = Math.min(...matches.map(({ path }) => path.length))
  const nearest = matches.filter(({ path }) => path.length === shortest)
  if (nearest.some(({ proxy }) => proxy.name === from.name)) return undefined
  const targets = nearest.map(({ proxy, path }) => {
    const layout = parseLayout(path)
    const groupExclusion = reasonToExcludeGroup(proxy, layout)
    return { proxy, exclusion: exclusionOf(proxy, layout), groupExclusion }
  })
  return targets.find(({ exclusion }) => exclusion === undefined) ?? targets[0]
}

function exclusionOf(proxy: ProxyRepository, layout: LayoutPath): string | undefined {
  const file = layout.kind === 'checksum' ? layout.target : layout
  return reasonNotToRequest(proxy, file) ?? (proxy.offline ? 'it is offline' : undefined)
}

const ESCAPED_ASCII = /%[2-7][0-9a-f]/gi

/** The final dot of a fully qualified host name, which a port may follow. */
const TRAILING_DOT = /\.(?=:|$)/

/** Normalizes a URL to host and path, so that another spelling does not bypass a rule. */
function normalizeUrl(url: string): string {
  if (!URL.canParse(url)) return url
  const { host, pathname } = new URL(url)
  const path = pathname.replace(ESCAPED_ASCII, decodeURIComponent).replace(/\/+/g, '/')
  return host.replace(TRAILING_DOT, '') + path
}
