import { ownValue } from '../../base/own-value.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Repositories, RepositoryChange } from '../repositories/repository.ts'
import { checkAdded, withDefaultSettings } from '../repositories/settings.ts'
import { warningsOn } from '../repositories/warnings.ts'
import { checkLeftovers, type LeftoverParts, type LeftoverWarning } from './leftovers.ts'

export type PreviewParts = LeftoverParts & { readonly repositories: Repositories }

/**
 * A change to preview. `settings` are the repository's complete settings, or absent for a removal.
 */
export type PreviewRequest = {
  readonly name: string
  readonly settings?: Readonly<Record<string, unknown>> | undefined
}

/**
 * Validates a change without applying it. Returns warnings about the new settings, and about the
 * files, trash and permissions that are tied to the repository's name.
 */
export async function previewRepository(
  parts: PreviewParts,
  { name, settings }: PreviewRequest,
): Promise<Result<readonly LeftoverWarning[], Refusal>> {
  const allSettings = parts.repositories.settings
  let after: RepositoryChange['after']
  if (settings !== undefined) {
    const validated = checkAdded(name, settings, allSettings)
    if (!validated.ok) return validated
    after = withDefaultSettings(validated.value)
  }
  const leftovers = await checkLeftovers(parts, {
    name,
    before: ownValue(allSettings, name),
    after,
  })
  if (!leftovers.ok) return leftovers
  const settingsWarnings = after ? warningsOn(after) : []
  return ok([...leftovers.value, ...settingsWarnings.map((text) => ({ text }))])
}
