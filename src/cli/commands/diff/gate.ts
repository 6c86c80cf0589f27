import type { Comparison } from '../../../api-types/compare.ts'
import { mayBreak } from '../../../api-types/compare-text.ts'

export type FailOn = 'breaking' | 'dependents'

/** Returns why `--fail-on` rejects a comparison. Third-party libraries never count. */
export function findFailure(comparison: Comparison, failOn: FailOn): string | undefined {
  const { api, dependents } = comparison
  if (dependents?.releases.some(({ status }) => status === 'affected')) {
    return 'a dependent would break'
  }
  if (failOn === 'dependents' && dependents !== undefined) {
    if (dependents.isComplete || !mayBreak(comparison)) return undefined
    if (dependents.neededGrant === undefined) return 'not all dependents were checked'
    return `dependents may be hidden from you without the grant "${dependents.neededGrant}"`
  }
  if (api === undefined) return 'the classes were not checked'
  if (failOn === 'dependents') return 'this server checks dependents only for hosted libraries'
  if (api.totalBreaking > 0) return 'there are breaking changes'
  if (api.java) return `the new version needs Java ${api.java.to} instead of ${api.java.from}`
  return api.totalUncertain > 0 ? 'some changes could not be checked' : undefined
}
