import { exclusiveWarning } from '../../api-types/exclusive-text.ts'
import type { Repository as Listed } from '../../api-types/repositories.ts'
import { hasCredentials } from '../../api-types/repository-settings.ts'
import type { Repositories, RepositorySettings } from './repository.ts'
import { shownSettings } from './shown-settings.ts'

/** Callbacks with which features add to a repository's listing. */
export type ListingHooks = {
  /** Returns the warnings that are shown wherever the repository is listed. */
  warnings(settings: RepositorySettings[string]): readonly string[]
  /** Returns the groupIds to propose if a proxy needs an `exclusive` list, otherwise undefined. */
  proposedExclusive(name: string): Promise<readonly string[] | undefined>
  /** Returns the figures that are shown next to a repository's settings. */
  figures(name: string): Promise<Readonly<Record<string, number>>>
}

/** Returns a repository as the API lists it, or undefined if it does not exist. */
export async function describeRepository(
  repositories: Repositories,
  hooks: ListingHooks,
  name: string,
): Promise<Listed | undefined> {
  const found = repositories.find(name)
  const settings = repositories.settings[name]
  if (settings === undefined) return undefined
  const isDeclared = repositories.isDeclared(name)
  const isAdded = repositories.isAdded(name)
  const { type } = settings
  const isOffline = found.ok && found.value.type === 'proxy' && found.value.offline
  const isGloballyOffline = isOffline && settings.type === 'proxy' && !settings.offline
  const offline = isGloballyOffline ? { offline: true, isOfflineWithAll: true } : {}
  // `public` may list a repository that does not exist, because an older Aether version removed it
  // or aether.toml no longer declares it.
  const exists = (member: string) => repositories.find(member).ok
  const members = settings.type === 'group' ? { members: settings.members.filter(exists) } : {}
  const figures = await hooks.figures(name)
  const proposed = await hooks.proposedExclusive(name)
  const warnings = [...hooks.warnings(settings)]
  if (proposed && settings.type === 'proxy' && hasCredentials(settings))
    warnings.push(exclusiveWarning(name, proposed))
  return {
    name,
    type,
    ...shownSettings(settings),
    ...members,
    ...offline,
    ...figures,
    ...(proposed && { proposedExclusive: [...proposed] }),
    ...(warnings.length > 0 && { warnings }),
    isAdded,
    isDeclared,
  }
}
