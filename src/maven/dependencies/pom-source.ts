import { formatGav, type Gav, parseCoordinates } from '../model/coordinates.ts'

/**
 * Where POMs come from. It is asked only for valid coordinates. A source that cannot tell whether
 * a POM exists rejects, and so does whatever was asked of it.
 */
export type PomSource = {
  /** Undefined when no repository has it. */
  pom(gav: Gav): Promise<Uint8Array | Withheld | undefined>
  /** All listed versions, in any order. Without it no version range can be resolved. */
  versions?(groupId: string, artifactId: string): Promise<readonly string[]>
}

/** A POM that may exist but is not handed out, as that of a blocked version. */
export type Withheld = { readonly reason: string }

/** Why a text names no artifact. */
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

/** Whether these are the coordinates of one version. */
export function isValidGav(gav: Gav): boolean {
  const parts = [gav.groupId, gav.artifactId, gav.version]
  return !parts.some((part) => /\$\{|[:@]/.test(part)) && parseCoordinates(formatGav(gav)).ok
}
