import { existsSync } from 'node:fs'
import { showCount } from '../base/text.ts'
import { DirectoryTree } from '../migration/import/directory.ts'
import { filesBelow } from '../migration/import/tree.ts'
import { MIRROR_ID } from './build.ts'
import type { Recorder } from './wrappers.ts'

/**
 * Maven bypasses our mirror for repositories in directories, and also for servers on this machine.
 * Notes the files that it got from these, as far as the server has them too, and returns a line for
 * each repository with others.
 */
export async function recordBypassed(
  localRepository: string,
  { server, repository }: Recorder,
): Promise<readonly string[]> {
  if (!existsSync(localRepository)) return []
  const tree = new DirectoryTree(localRepository)
  const lacking = new Map<string, number>()
  const root = { repository: undefined, directory: tree.root, path: [] }
  for await (const file of filesBelow(tree, root)) {
    if (!('path' in file) || typeof file.origin !== 'object') continue
    const { remote } = file.origin
    // Newer versions of Maven add a digest of the address to the id.
    if (remote.startsWith(MIRROR_ID)) continue
    const found = await server.stat(server.urlOf(repository, file.path))
    if (!found.ok || found.value === undefined) lacking.set(remote, (lacking.get(remote) ?? 0) + 1)
  }
  return [...lacking].map(
    ([id, files]) =>
      `${showCount(files, 'file')} from the repository '${id}' could not be recorded for export. If that repository is a directory in the ` +
      'project, copy it to the air-gapped network with the project. If it is a server, add a proxy with aether repo add.',
  )
}
