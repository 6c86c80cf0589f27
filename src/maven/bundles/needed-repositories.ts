import type { PartFile } from '../../bundle-format/index.ts'
import { parseLayout } from '../model/layout.ts'
import { isSnapshot } from '../model/version.ts'
import type { Repositories, Repository } from '../repositories/repository.ts'

/** Repository changes that this server needs so that builds find the files of a part. */
export type NeededRepositories = {
  /** Proxy repositories to add. */
  readonly repositories: readonly { readonly name: string; readonly url: string }[]
  /** Hosted repositories to add. */
  readonly hosted: readonly string[]
  /**
   * Proxy repositories that receive SNAPSHOT versions from the part, and must be set to list them:
   * new proxies, and offline proxies that list only releases and are not declared in the node's
   * settings.
   */
  readonly forSnapshots: readonly string[]
  /**
   * Proxy repositories that are online, and would query their upstreams for version lists and
   * missing files.
   */
  readonly online: readonly string[]
}

/** A repository for which the part has files. */
type Target = {
  readonly name: string
  /** Undefined if this server has no repository of this name. */
  readonly existing: Repository | undefined
  /** The upstream URL. Undefined if the files come from a hosted repository. */
  readonly url: string | undefined
  readonly files: readonly PartFile[]
}

export function neededRepositories(
  files: readonly PartFile[],
  configured: Repositories,
): NeededRepositories {
  const byRepository = Map.groupBy(files, ({ repository }) => repository)
  const targets = [...byRepository].map(([name, repositoryFiles]): Target => {
    const found = configured.find(name)
    const existing = found.ok ? found.value : undefined
    return { name, existing, url: repositoryFiles[0]?.origin?.url, files: repositoryFiles }
  })
  const missing = targets.filter(({ existing }) => existing === undefined)
  return {
    repositories: missing.flatMap(({ name, url }) => (url === undefined ? [] : [{ name, url }])),
    hosted: missing.filter(({ url }) => url === undefined).map(({ name }) => name),
    forSnapshots: targets
      .filter((it) => canEnableSnapshots(it, configured) && it.files.some(isSnapshotFile))
      .map(({ name }) => name),
    online: targets
      .filter(({ existing }) => existing?.type === 'proxy' && !existing.offline)
      .map(({ name }) => name),
  }
}

function canEnableSnapshots({ name, existing, url }: Target, configured: Repositories): boolean {
  if (existing === undefined) return url !== undefined
  if (existing.type !== 'proxy' || !existing.offline) return false
  return existing.versions === 'release' && !configured.isDeclared(name)
}

function isSnapshotFile({ path }: PartFile): boolean {
  const layout = parseLayout(path)
  return layout.kind === 'artifact' && isSnapshot(layout.baseVersion)
}
