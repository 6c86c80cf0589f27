/**
 * Says who publishes a groupId. An organisation is a reversed domain, such as `com.acme` or
 * `fr.gouv.culture`, an account at a code host or foundation, such as `io.github.alice`, or a name
 * of one word.
 */
import { parse } from 'tldts'
import { isOfLargePublisher, rootOf } from './name-root.ts'

export function organisationOf(groupId: string): string {
  const root = rootOf(groupId)
  const domain = groupId.split('.', suffixLengthOf(groupId) + 1).join('.')
  return domain.length > root.length ? domain : root
}

export function organisationAt(directory: string): string {
  return organisationOf(directory.replaceAll('/', '.'))
}

export function isSameOrganisation(a: string, b: string): boolean {
  return organisationOf(a) === organisationOf(b)
}

/** Reports whether this is a large publisher, or a mere prefix. */
export function isPublicEverywhere(organisation: string): boolean {
  return isOfLargePublisher(organisation) || isPrefixOnly(organisation)
}

/** Reports whether the name's subgroups are separate organisations, as in `com` or `io.github`. */
export function isPrefixOnly(name: string): boolean {
  return !isSameOrganisation(name, `${name}._`)
}

/**
 * Returns the start of a groupId that is only a domain or an account, and so reveals nothing. It is
 * empty for `acme.shop`, and for `data.pipeline`, whose first word need not mean the domain `data`.
 */
export function publicPartOf(groupId: string): string {
  const segments = organisationOf(groupId).split('.')
  if (suffixLengthOf(groupId) === 0 || !/^[a-z]{2,3}\./.test(groupId)) return ''
  // A foundation's projects are no accounts: `org.eclipse.acme` may be an internal name.
  return segments.slice(0, isOfLargePublisher(groupId) ? 2 : undefined).join('.')
}

/** Counts the leading segments that are a suffix in the public suffix list's ICANN section. */
function suffixLengthOf(groupId: string): number {
  const host = groupId.toLowerCase().split('.').reverse().join('.')
  const { isIcann, publicSuffix } = parse(host, { extractHostname: false, detectIp: false })
  return isIcann && publicSuffix ? publicSuffix.split('.').length : 0
}
