import { coerce, compare, parse } from 'semver'

/** Compares the versions of a service, ignoring build metadata. Accepts short forms such as `1.2`. */
export function compareVersions(a: string, b: string): number {
  const parseVersion = (text: string) => parse(text) ?? coerce(text) ?? '0.0.0'
  return compare(parseVersion(a), parseVersion(b))
}
