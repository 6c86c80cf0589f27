import { parseProperties } from '../../base/properties.ts'
import type { Child, FileTree } from './file-tree.ts'
import type { Origin } from './source.ts'

/**
 * What programs keep for themselves among the files of a repository: clients, servers, and what
 * shows directories.
 */
export function isHousekeepingFile(name: string): boolean {
  return NOTES.has(name) || NOTE.test(name)
}

/** In these, Maven notes for each file of the directory from which repository it is. */
const TRACKERS = ['_remote.repositories', '_maven.repositories']

const NOTES: ReadonlySet<string> = new Set([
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

/** Coursier's are hidden files such as `.lib-1.0.jar__sha1` and `.lib-1.0.pom.checked`. */
const NOTE =
  /\.(?:lastUpdated|artifactory-metadata|part|part\.lock|tmp)$|^\..+(?:__\w+|\.(?:checked|computed|error))$/

/** The lines for a directory's files are short; the largest directories have some thousand. */
const TRACKER_BYTES_MAX = 4 * 1_024 * 1_024

/**
 * How the files of a directory came there, in a local repository of Maven. The lines are
 * `app-1.0.jar>central=`, and `app-1.0.jar>=` for what was installed (maven-resolver's
 * EnhancedLocalRepositoryManager). Undefined elsewhere.
 */
export async function originsIn<At>(
  tree: FileTree<At>,
  files: ReadonlyMap<string, Child<At>>,
): Promise<ReadonlyMap<string, Origin> | undefined> {
  const tracker = TRACKERS.map((name) => files.get(name)).find((file) => file !== undefined)
  const bytes = tracker && (await tree.read(tracker, TRACKER_BYTES_MAX))
  if (bytes === undefined) return undefined
  const origins = new Map<string, Origin>()
  for (const line of parseProperties(bytes).keys()) {
    const [, name = line, remote] = /^(.*)>(.*)$/.exec(line) ?? []
    // What was installed last replaced what was fetched.
    if (remote === '' || !origins.has(name)) origins.set(name, remote ? { remote } : 'deployed')
  }
  return origins
}
