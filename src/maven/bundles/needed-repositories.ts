import type { PartFile } from '../../bundle-format/index.ts'
import { parseLayout } from '../model/layout.ts'
import { isSnapshot } from '../model/version.ts'
import type { Repositories } from '../repositories/repository.ts'

/** Repository changes that this server needs so that builds find the files of a part. */
export type NeededRepositories = {
  /** Proxy repositories to add. */
  readonly repositories: readonly { readonly name: string; readonly url: string }[]
  /** Hosted repositories to add. */
  readonly hosted: readonly string[]
  /** Proxy repositories that list only releases, but receive SNAPSHOT versions from the part. */
  readonly forSnapshots: readonly string[]
  /**
   * Proxy repositories that are online, and would query their upstreams for version lists and
   * missing files.
   */
  readonly online: readonly string[]
}

export function neededRepositories(
  files: readonly PartFile[],
  configured: Repositories,
): NeededRepositories {
  const repositories: { name: string; url: string }[] = []
  const hosted: string[] = []
  const forSnapshots: string[] = []
  const online: string[] = []
  for (const [name, repositoryFiles] of Map.groupBy(files, ({ repository }) => repository)) {
    const url = repositoryFiles[0]?.origin?.url
    const found = configured.find(name)
    if (found.ok) {
      if (found.value.type !== 'proxy') continue
      const { offline, versions } = found.value
      const canEnableSnapshots = offline && versions === 'release' && !configured.isDeclared(name)
      if (canEnableSnapshots && repositoryFiles.some(isSnapshotFile)) forSnapshots.push(name)
      if (!offline) online.push(name)
    } else if (url === undefined) {
      hosted.push(name)
    } else {
      repositories.push({ name, url })
      if (repositoryFiles.some(isSnapshotFile)) forSnapshots.push(name)
    }
  }
  return { repositories, hosted, forSnapshots, online }
}

function isSnapshotFile({ path }: PartFile): boolean {
  const layout = parseLayout(path)
  return layout.kind === 'artifact' && isSnapshot(layout.baseVersion)
}
