/** Decides which version of a service meets a blueprint's `requires`. */
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type PlatformRefusal, unavailable } from '../refusal.ts'
import type { ServiceCatalog } from './catalog.driver.ts'

type Offer = {
  readonly name: string
  /** The version that runs, or that would start if there were no range. */
  readonly version: string
  /** Whether the version is fixed, because it has run or an administrator has named it. */
  readonly isSelected: boolean
}

/** `skipped` are the newer versions, which a rolling restart must not switch to. */
type Choice = { readonly version: string; readonly skipped?: readonly string[] }

/** Returns the offered version if it is in all `ranges`, or else the newest one that may start. */
export async function requiredVersion(
  { name, version, isSelected }: Offer,
  ranges: readonly string[],
  catalog: ServiceCatalog,
): Promise<Result<Choice, PlatformRefusal>> {
  const matches = (it: string) => ranges.every((range) => catalog.satisfies(it, range))
  if (matches(version)) return ok({ version })
  const required = ranges.join(' and ')
  if (isSelected) {
    const detail = `'${name}' has version ${version}, but ${required} is required`
    const next = `Change the range in "requires", or choose a matching version for all blueprints: aether infra upgrade ${shellWord(name)} <version>`
    return err({ kind: 'invalid', detail, next })
  }
  const stored = await catalog.storedVersions()
  if (!stored.ok) return err(unavailable(stored.error.detail))
  const bundled = (await catalog.bundled()).flatMap((it) => (it.name === name ? it.version : []))
  // The sort is stable, so among the builds of one version the bundled build wins.
  const versions = [...(stored.value.get(name) ?? []), ...bundled].sort(catalog.compare)
  const newest = versions.findLast(matches)
  if (newest !== undefined) {
    const skipped = versions.filter((it) => catalog.compare(it, newest) > 0)
    return ok({ version: newest, skipped })
  }
  const detail = `no version of '${name}' matches ${required}; available: ${[...new Set(versions)].join(', ')}`
  const next =
    'Change the range in "requires", or add a matching version: aether infra install <jar>'
  return err({ kind: 'invalid', detail, next })
}
