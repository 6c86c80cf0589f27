import { isSnapshot, sortVersions } from '../../model/version.ts'
import { latestOf } from '../../read/stored-versions.ts'

/** Matches `3.0.0-beta3`, `7.0.0-M4`, `6.0.0.CR1` and `2.0b4`, but not `33.4-android`. */
const PRE_RELEASE =
  /(?<![a-z])(?:(?:alpha|beta|milestone|preview|rc|cr|ea)(?![a-z])|(?:[abm]|pr)-?\d+(?![a-z\d]))/i

/**
 * Matches Maven 1 era builds, such as commons-io `20030203.000550`, which sort above all releases.
 */
const MAVEN_1_BUILD = /^200[0-5]\d{4}(?:\.\d+)?$/

/** Returns the highest stable version, or the latest version if none is stable. */
export function newestRelease(versions: readonly string[]): string | undefined {
  const stable = versions.filter((it) => !PRE_RELEASE.test(it) && !MAVEN_1_BUILD.test(it))
  return sortVersions(stable).findLast((it) => !isSnapshot(it)) ?? latestOf(versions)
}
