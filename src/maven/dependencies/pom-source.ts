import { formatGav, type Gav, parseCoordinates } from '../model/coordinates.ts'

/**
 * A source of POMs. It is called only with valid coordinates. If it cannot determine whether a POM
 * exists, it rejects, and so does the operation that uses it.
 */
export type PomSource = {
  /** Returns the POM, or undefined if no repository has it. */
  pom(gav: Gav): Promise<Uint8Array | Withheld | undefined>
  /**
   * Returns all listed versions, in any order. Without this method, version ranges cannot be
   * resolved.
   */
  versions?(groupId: string, artifactId: string): Promise<readonly string[]>
}

/** A POM that may exist but must not be served, such as the POM of a blocked version. */
export type Withheld = { readonly reason: string }

/** Explains why `name` is not a valid set of coordinates. */
export function describeInvalid(name: string): string {
  const property = /\$\{[^}]*\}/.exec(name)?.[0]
  if (property !== undefined) {
    return `${name} uses ${property}, which no POM defines. Replace the property with its value, or deploy the POM with flatten-maven-plugin`
  }
  if (name.endsWith(':')) return `${name.slice(0, -1)} has no version`
  if (/:(?:LATEST|RELEASE)$/.test(name))
    return `${name} uses LATEST or RELEASE, which are not supported: specify a version number or a range`
  return `the coordinates ${name} are invalid`
}

/** Reports whether the coordinates identify exactly one version. */
export function isValidGav(gav: Gav): boolean {
  const parts = [gav.groupId, gav.artifactId, gav.version]
  return !parts.some((part) => /\$\{|[:@]/.test(part)) && parseCoordinates(formatGav(gav)).ok
}
