import { parseProperties } from '../../base/properties.ts'
import type { Child, FileTree } from './file-tree.ts'
import type { Origin } from './source.ts'

/**
 * Reports whether a name belongs to a bookkeeping file or directory of a build tool, a repository
 * server or a file browser.
 */
export function isHousekeepingFile(name: string): boolean {
  return HOUSEKEEPING_NAMES.has(name) || HOUSEKEEPING_PATTERN.test(name)
}

/** Files in which Maven records the origin repository of each file in a directory. */
const TRACKERS = ['_remote.repositories', '_maven.repositories']

const HOUSEKEEPING_NAMES: ReadonlySet<string> = new Set([
  ...TRACKERS,
  'resolver-status.properties',
  'm2e-lastUpdated.properties',
  '.cache',
  '.locks',
  '.nexus',
  '.archiva',
  '.index',
  '.meta',
  '.artifactory-metadata',
  '.DS_Store',
  'Thumbs.db',
  'desktop.ini',
])

/**
 * Matches temporary and status files, including Coursier's hidden files such as
 * `.lib-1.0.jar__sha1` and `.lib-1.0.pom.checked`.
 */
const HOUSEKEEPING_PATTERN =
  /\.(?:lastUpdated|artifactory-metadata|part|part\.lock|tmp)$|^\..+(?:__\w+|\.(?:checked|computed|error))$/

/** Maximum size of a tracker file. It has one short line per file, and a few thousand at most. */
const TRACKER_BYTES_MAX = 4 * 1_024 * 1_024

/**
 * Reads the origin of each file in a directory of a local Maven repository. Returns undefined if
 * the directory has no readable tracker file. A line is `app-1.0.jar>central=` for a downloaded
 * file, and `app-1.0.jar>=` for an installed file (see maven-resolver's
 * EnhancedLocalRepositoryManager). Maven 3.10 appends a hash of the repository's URL to its id.
 */
export async function readOrigins<At>(
  tree: FileTree<At>,
  files: ReadonlyMap<string, Child<At>>,
): Promise<ReadonlyMap<string, Origin> | undefined> {
  const tracker = TRACKERS.map((name) => files.get(name)).find((file) => file !== undefined)
  const bytes = tracker && (await tree.read(tracker, TRACKER_BYTES_MAX))
  if (bytes === undefined) return undefined
  const origins = new Map<string, Origin>()
  for (const line of parseProperties(bytes).keys()) {
    const [, name = line, remote] = /^(.*)>(.*?)(?:-[0-9a-f]{40})?$/.exec(line) ?? []
    // An install overwrites a downloaded file, so the install entry takes precedence.
    const isInstalled = remote === ''
    if (isInstalled || !origins.has(name)) origins.set(name, remote ? { remote } : 'deployed')
  }
  return origins
}
