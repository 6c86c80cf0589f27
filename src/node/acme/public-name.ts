import { parse } from 'tldts'

/** Suffixes in the public suffix list for which public authorities issue nothing over HTTP. */
const SPECIAL_USE = /\.(?:arpa|onion)$/

/** Reports whether a host is a name below a public suffix, as opposed to `shop.internal`. */
export function isPublicName(host: string): boolean {
  const { isIcann, domain } = parse(host)
  return isIcann === true && domain !== null && !SPECIAL_USE.test(host)
}
