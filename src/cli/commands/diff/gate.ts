import type { CheckedDependents, Comparison } from '../../../api-types/compare.ts'
import { mayBreak } from '../../../api-types/compare-text.ts'

export type FailOn = 'breaking' | 'dependents' | 'may-break'

/** Returns why `--fail-on` rejects a comparison. Third parties count only for `may-break`. */
export function findFailure(comparison: Comparison, failOn: FailOn): string | undefined {
  const { api, dependents } = comparison
  if (dependents?.releases.some(({ status }) => status === 'affected')) {
    return 'a dependent would break'
  }
  if (dependents?.releases.some((it) => it.hasUnknownDependencies)) {
    return "the dependencies have changed, and a dependent's new class path is unknown"
  }
  const gap = dependents && comparison.changesClassPaths && findGap(dependents)
  if (gap) return gap
  if (failOn === 'may-break' && dependents) return findRisk(dependents) ?? findGap(dependents)
  if (failOn === 'dependents' && dependents) {
    return mayBreak(comparison) ? findGap(dependents) : undefined
  }
  if (api === undefined) return 'the classes were not checked'
  if (failOn !== 'breaking') return 'this server checks dependents only for hosted libraries'
  if (api.totalBreaking > 0) return 'there are breaking changes'
  if (api.java) return `the new version needs Java ${api.java.to} instead of ${api.java.from}`
  return api.totalUncertain > 0 ? 'some changes could not be checked' : undefined
}

function findGap({ isComplete, neededGrant }: CheckedDependents): string | undefined {
  if (isComplete) return undefined
  if (neededGrant === undefined) return 'not all dependents were checked'
  return `dependents may be hidden from you without the grant "${neededGrant}"`
}

function findRisk({ releases }: CheckedDependents): string | undefined {
  const answers = new Set(releases.map(({ answer }) => answer))
  if (answers.has('may-break')) return 'a dependent may break in a library'
  if (answers.has('already-broken')) return 'a dependent is already broken'
  return answers.has('not-checked') ? 'not all jars of the dependents were checked' : undefined
}
