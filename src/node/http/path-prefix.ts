/**
 * Returns the request target for routing: without `prefix` or `publicPath`, and with a single
 * leading slash. Clients send `//repository/…` when they join a base URL that ends in a slash with
 * an absolute path.
 */
export function routedTarget(target: string, prefix: string, publicPath = ''): string {
  const normalized = withOneLeadingSlash(target)
  if (publicPath !== '' && normalized.startsWith(publicPath)) {
    const rest = withOneLeadingSlash(withoutPrefix(normalized, publicPath))
    if (rest !== normalized && SERVED_PATH.test(rest)) return rest
  }
  return prefix === '' ? normalized : withOneLeadingSlash(withoutPrefix(normalized, prefix))
}

/**
 * Paths that the node serves. The path of `public_url` is stripped from a target only if the rest
 * is such a path, because it may be `/artifactory`, under which the node also serves repositories
 * by name.
 */
const SERVED_PATH =
  /^\/(?:api\/v1|artifactory|badge|client\/aether\.tgz|console|content|health|javadoc|metrics|nexus|repository|search|service|sign-in|sources)?(?:[/?]|$)/

function withOneLeadingSlash(target: string): string {
  if (target[0] === '/' && target[1] !== '/') return target
  // An absolute-form target keeps its scheme and authority.
  return target.replace(/^(https?:\/\/[^/?#]*)?\/{2,}(?=[^/?])/i, '$1/')
}

/**
 * Removes `prefix` from a request target, for proxies that do not strip it. Other targets, such as
 * direct health checks, are returned unchanged. Nothing is decoded.
 */
export function withoutPrefix(target: string, prefix: string): string {
  if (prefix === '' || !target.startsWith(prefix)) return target
  const rest = target.slice(prefix.length)
  if (rest === '' || rest.startsWith('?')) return `/${rest}`
  return rest.startsWith('/') ? rest : target
}
