/** The oldest release whose nodes, services and servers work together with this one. */
export const PREVIOUS_RELEASE = '0.12.0'

/** The only way to upgrade a cluster whose nodes are older than `PREVIOUS_RELEASE`. */
export const STOP_ALL_NODES =
  'Stop all nodes, install the new version on each, and then start them all.'

/** Reports whether a version is older than the release `oldest`. Patch versions do not count. */
export function isTooOld(version: string, oldest = PREVIOUS_RELEASE): boolean {
  const [major, minor] = releaseOf(version)
  const [majorMin, minorMin] = releaseOf(oldest)
  return major < majorMin || (major === majorMin && minor < minorMin)
}

function releaseOf(version: string): [major: number, minor: number] {
  const [major = '', minor = '0'] = version.split('.')
  return [Number.parseInt(major, 10), Number.parseInt(minor, 10)]
}
