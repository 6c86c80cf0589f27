import { ok, type Result } from '../../base/result.ts'
import { parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { versionName } from '../model/selector.ts'
import { versionsContaining } from '../model/version-membership.ts'
import { memberNamesOf, type Repositories } from '../repositories/repository.ts'
import { parseName, SiteStore, type SiteStoreParts } from './site-store.ts'

/**
 * Returns the versions and SNAPSHOT builds in a repository that air-gapped sites need, and its
 * files outside Maven's layout, as a map from `g:a:v` or path to a site name.
 */
export async function neededBySites(
  parts: SiteStoreParts & { readonly repositories: Repositories },
  hosted: string,
): Promise<Result<ReadonlyMap<string, string>, Refusal>> {
  const { repositories } = parts
  const sites = new SiteStore(parts)
  const names = await sites.names()
  if (!names.ok) return names
  const servingRepositories = new Set(
    repositories.names().filter((name) => memberNamesOf(name, repositories.settings).has(hosted)),
  )
  const needed = new Map<string, string>()
  for (const name of names.value) {
    const site = await sites.read(name)
    if (!site.ok) return site
    for (const { repository, path } of site.value.wanted.map(parseName)) {
      if (!servingRepositories.has(repository)) continue
      const layout = parseLayout(path)
      if (layout.kind !== 'artifact' && layout.kind !== 'other') continue
      for (const { artifactDirectory, version } of versionsContaining(layout)) {
        needed.set(versionName(artifactDirectory, version), name)
      }
      if (layout.kind === 'artifact') {
        needed.set(versionName(layout.artifactDirectory, layout.fileVersion), name)
      } else needed.set(path, name)
    }
  }
  return ok(needed)
}
