import { existsSync } from 'node:fs'
import { showCount } from '../base/text.ts'
import { DirectoryTree } from '../migration/import/directory.ts'
import { walkFiles } from '../migration/import/tree.ts'
import { MIRROR_ID } from './build.ts'
import type { Recorder } from './wrappers.ts'

/**
 * Records the files that Maven resolved without our mirror, which it bypasses for file-based and
 * localhost repositories. Only files that the server also has can be recorded. Returns a warning
 * for each repository with other files.
 */
export async function recordBypassed(
  localRepository: string,
  { server, repository }: Recorder,
): Promise<readonly string[]> {
  if (!existsSync(localRepository)) return []
  const tree = new DirectoryTree(localRepository)
  const missingCounts = new Map<string, number>()
  const root = { repository: undefined, directory: tree.root, path: [] }
  for await (const file of walkFiles(tree, root)) {
    if (!('path' in file) || typeof file.origin !== 'object') continue
    const { remote } = file.origin
    if (remote === MIRROR_ID) continue
    const found = await server.stat(server.urlOf(repository, file.path))
    const isRecorded = found.ok && found.value !== undefined
    if (!isRecorded) missingCounts.set(remote, (missingCounts.get(remote) ?? 0) + 1)
  }
  return [...missingCounts].map(
    ([id, files]) =>
      `${showCount(files, 'file')} from the repository '${id}' could not be recorded for export. If that repository is a directory in the ` +
      'project, copy it to the air-gapped network with the project. If it is a server, add a proxy with aether repo add.',
  )
}
