/**
 * The target as the node routes it: without `prefix`, and with one slash in front. A base URL that
 * ends with a slash, joined with a path that begins with one, gives `//repository/…`.
 */
export function routedTarget(target: string, prefix: string, publicPath = ''): string {
  const merged = withOneLeadingSlash(target)
  if (publicPath !== '' && merged.startsWith(publicPath)) {
    const rest = withOneLeadingSlash(withoutPrefix(merged, publicPath))
    if (rest !== merged && SERVED_PATH.test(rest)) return rest
  }
  return prefix === '' ? merged : withOneLeadingSlash(withoutPrefix(merged, prefix))
}

/**
 * The path of `public_url` is removed only before these. It may be `/artifactory`, below which the
 * node also serves repositories by name.
 */
const SERVED_PATH =
  /^\/(?:api\/v1|artifactory|badge|console|content|health|javadoc|metrics|nexus|repository|search|service|sign-in|sources)?(?:[/?]|$)/

function withOneLeadingSlash(target: string): string {
  if (target[0] === '/' && target[1] !== '/') return target
  return target.replace(/^(https?:\/\/[^/?#]*)?\/{2,}(?=[^/?])/i, '$1/')
}

/**
 * Removes `prefix` from a request target, as it comes from a proxy that keeps the prefix. Other
 * targets stay the same, such as those of direct health checks. Nothing is decoded.
 */
export function withoutPrefix(target: string, prefix: string): string {
  if (prefix === '' || !target.startsWith(prefix)) return target
  const rest = target.slice(prefix.length)
  if (rest === '' || rest.startsWith('?')) return `/${rest}`
  return rest.startsWith('/') ? rest : target
}
