/** Decides whether the repository of a standalone node follows the installed program. */
import type { ServiceRecord } from '../state/records.ts'

type Compare = (a: string, b: string) => number

/** The versions that were bundled with the releases that did not record `isPinned`. */
const EARLIER_RELEASE = /^0\.[1-7]\.0(\+[0-9a-f]{8})?$/

/** Reports whether an administrator has chosen the version that runs, or that is about to. */
export function isPinned(record: ServiceRecord, compare: Compare): boolean {
  const { current, next = current, left = [], failure } = record
  if (next.isPinned !== undefined) return next.isPinned
  const wasDowngraded = [current.version, ...left].some(
    (version) => version !== failure?.version && compare(version, next.version) > 0,
  )
  return wasDowngraded || !EARLIER_RELEASE.test(next.version)
}

/**
 * Reports whether the node should select the `bundled` version at its start. A version that has
 * failed its trial is tried again only on request.
 */
export function shouldSelect(bundled: string, record: ServiceRecord, compare: Compare): boolean {
  const { current, next = current, failure } = record
  return next.version !== bundled && failure?.version !== bundled && !isPinned(record, compare)
}
