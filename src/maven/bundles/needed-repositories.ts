import type { PartFile } from '../../bundle-format/index.ts'
import { parseLayout } from '../model/layout.ts'
import { isSnapshot } from '../model/version.ts'
import type { Repositories } from '../repositories/repository.ts'

/** What has to change about the repositories here, so that builds find the files of a part. */
export type NeededRepositories = {
  /** `proxy` repositories to add. */
  readonly repositories: readonly { readonly name: string; readonly url: string }[]
  /** Hosted repositories to add. */
  readonly hosted: readonly string[]
  /** `proxy` repositories that get SNAPSHOT versions, and so far list only releases. */
  readonly forSnapshots: readonly string[]
  /** `proxy` repositories that would ask their upstreams for lists of versions and for 404s. */
  readonly online: readonly string[]
}

export function neededRepositories(
  files: readonly PartFile[],
  known: Repositories,
): NeededRepositories {
  const repositories: { name: string; url: string }[] = []
  const hosted: string[] = []
  const forSnapshots: string[] = []
  const online: string[] = []
  for (const [name, own] of Map.groupBy(files, ({ repository }) => repository)) {
    const url = own[0]?.origin?.url
    const found = known.find(name)
    if (!found.ok) {
      if (url === undefined) hosted.push(name)
      else repositories.push({ name, url })
      if (url !== undefined && own.some(isOfSnapshot)) forSnapshots.push(name)
    } else if (found.value.type === 'proxy') {
      const { offline, versions } = found.value
      const mayWiden = offline && versions === 'release' && !known.isDeclared(name)
      if (mayWiden && own.some(isOfSnapshot)) forSnapshots.push(name)
      if (!offline) online.push(name)
    }
  }
  return { repositories, hosted, forSnapshots, online }
}

function isOfSnapshot({ path }: PartFile): boolean {
  const layout = parseLayout(path)
  return layout.kind === 'artifact' && isSnapshot(layout.baseVersion)
}
