import { isSnapshot, sortVersions } from '../../model/version.ts'
import { latestOf } from '../../read/stored-versions.ts'

/** Matches `3.0.0-beta3`, `7.0.0-M4`, `6.0.0.CR1` and `2.0b4`, but not `33.4-android`. */
const PRE_RELEASE =
  /(?<![a-z])(?:(?:alpha|beta|milestone|preview|rc|cr|ea)(?![a-z])|(?:[abm]|pr)-?\d+(?![a-z\d]))/i

/** Builds from Maven 1's time, such as commons-io `20030203.000550`, sort above all releases. */
const MAVEN_1_BUILD = /^200[0-5]\d{4}(?:\.\d+)?$/

/** Chooses the version that a new user of a library wants: the highest stable one, if any. */
export function newestRelease(versions: readonly string[]): string | undefined {
  const stable = versions.filter((it) => !PRE_RELEASE.test(it) && !MAVEN_1_BUILD.test(it))
  return sortVersions(stable).findLast((it) => !isSnapshot(it)) ?? latestOf(versions)
}
