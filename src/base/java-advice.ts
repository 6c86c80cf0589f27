/** The oldest Java that Debian 12 has a package for. */
const OLDEST_PACKAGED_JAVA = 17

/**
 * Says how to install Java `version`, or a newer one unless `isExact`. It names both systems,
 * because a node does not know the systems of the other nodes.
 */
export function javaInstallAdvice(version: number, isExact: boolean): string {
  const packaged = isExact ? version : Math.max(version, OLDEST_PACKAGED_JAVA)
  const formula = isExact ? `openjdk@${version}` : 'openjdk'
  return `Install it (Debian and Ubuntu: apt-get install openjdk-${packaged}-jre-headless; macOS: brew install ${formula})`
}
