/** Decides whether a service follows the installed program. */
import { isTooOld } from '../../base/previous-release.ts'
import type { ServiceRecord } from '../state/records.ts'

/** Reports whether an administrator has chosen the version that runs, or that is about to. */
export function isPinned({ current, next }: ServiceRecord): boolean {
  return (next ?? current).isPinned !== false
}

/**
 * Reports whether the node should select the `bundled` version at its start. A version that has
 * failed its trial is tried again only on request.
 */
export function shouldSelect(bundled: string, record: ServiceRecord): boolean {
  const { current, next = current, failure } = record
  return next.version !== bundled && failure?.version !== bundled && !isPinned(record)
}

/** Returns the bundled jar that must run instead of `version`, if that version is too old. */
export function replacementFor<Jar extends { readonly name: string; readonly version: string }>(
  name: string,
  version: string,
  bundled: readonly Jar[],
): Jar | undefined {
  if (!isTooOld(version)) return undefined
  return bundled.findLast((jar) => jar.name === name && !isTooOld(jar.version))
}
