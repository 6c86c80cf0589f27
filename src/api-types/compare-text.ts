/** The wording of a comparison, shared by the command line and the console. */
import { showCount } from '../base/text.ts'
import type { ApiChanges, BreakingChange, CheckedDependents, Comparison } from './compare.ts'

export function describeKind({ kind, unlessInheritedFrom }: BreakingChange): string {
  const words = kind === 'descriptor-changed' ? 'signature changed' : kind.replaceAll('-', ' ')
  if (unlessInheritedFrom === undefined) return words
  return words.replace(/^(?:signature |supertype )?/, '$&possibly ')
}

export function describeDetail({ kind, detail, unlessInheritedFrom }: BreakingChange): string {
  const change = detail && `${kind === 'supertype-removed' ? 'no longer a' : 'now'} ${detail}`
  const doubt = unlessInheritedFrom && `unless inherited from ${unlessInheritedFrom}`
  return [change, doubt].filter(Boolean).join(', ')
}

type Verdict = {
  readonly tone: 'good' | 'warning' | 'bad'
  readonly headline: string
  readonly details: readonly string[]
}

/** Counts the breaking changes, of which a higher Java level is one. */
export function countBreaking({ totalBreaking, java }: ApiChanges): number {
  return totalBreaking + (java ? 1 : 0)
}

/** Reports whether a dependent that was not checked could break. */
export function mayBreak({ api, isFromUsed }: Pick<Comparison, 'api' | 'isFromUsed'>): boolean {
  return isFromUsed || api === undefined || countBreaking(api) + api.totalUncertain > 0
}

/** Sums up a comparison. The tone is good only if the classes and all dependents were checked. */
export function verdictOf(comparison: Comparison): Verdict {
  const { api, apiProblem, dependents, managed, isFromUsed } = comparison
  if (isFromUsed && dependents) return upgradeVerdict(comparison, dependents)
  if (api === undefined) {
    const unchecked = 'Compatibility was not checked.'
    if (managed === undefined) {
      return { tone: 'warning', headline: unchecked, details: apiProblem ? [apiProblem] : [] }
    }
    const headline = `${showCount(managed.length, 'managed version')} changed.`
    return { tone: 'warning', headline, details: [unchecked] }
  }
  const { totalUncertain, java } = api
  const breaking = countBreaking(api)
  const count = breaking ? showCount(breaking, 'breaking change') : 'No breaking changes'
  const headline = `${count} found in public classes and members.`
  const warnings = dependents ? warningsOf(dependents) : []
  if (totalUncertain > 0) {
    warnings.push(`${showCount(totalUncertain, 'possible change')} could not be checked.`)
  }
  if (java) warnings.push(`The new version needs Java ${java.to} instead of ${java.from}.`)
  const details = [describeDependents(dependents), warnings, describeOmitted(comparison)].flat()
  const breaksDependent = dependents?.releases.some(({ status }) => status === 'affected')
  if (breaking > 0 || breaksDependent) return { tone: 'bad', headline, details }
  return { tone: warnings.length > 0 ? 'warning' : 'good', headline, details }
}

function upgradeVerdict(comparison: Comparison, dependents: CheckedDependents): Verdict {
  const { to } = comparison
  const { releases } = dependents
  const { affected = [], unaffected = [] } = Object.groupBy(releases, ({ status }) => status)
  const linking = unaffected.length - countThirdPartyOnly(dependents)
  const verb = linking === 1 || releases.length === 1 ? 'links' : 'link'
  const headline =
    releases.length === 0
      ? `No application was found that uses a version before ${to}.`
      : `${linking} of ${showCount(releases.length, 'application')} ${verb} against ${to}.`
  const warnings = warningsOf(dependents)
  const details = [...warnings, ...describeOmitted(comparison)]
  if (affected.length > 0) {
    return { tone: 'bad', headline, details: [`${affected.length} would break.`, ...details] }
  }
  return { tone: warnings.length > 0 ? 'warning' : 'good', headline, details }
}

/** Counts the dependents whose only broken references are in third-party libraries. */
function countThirdPartyOnly({ releases, thirdParty = [] }: CheckedDependents): number {
  const named = new Set(thirdParty.flatMap(({ dependents }) => dependents))
  return releases.filter((it) => it.status === 'unaffected' && named.has(it.dependent)).length
}

function warningsOf(dependents: CheckedDependents): string[] {
  const { isComplete, neededGrant, uncheckedLibraries = [] } = dependents
  const warnings: string[] = []
  const atRisk = countThirdPartyOnly(dependents)
  if (atRisk > 0) warnings.push(`${atRisk} may break in a third-party library.`)
  if (!isComplete) warnings.push('Not all dependents were checked.')
  if (neededGrant) warnings.push(`To see all of them, you need this grant: ${neededGrant}`)
  if (uncheckedLibraries.length > 0) {
    const count = showCount(uncheckedLibraries.length, 'third-party jar')
    warnings.push(`${count} could not be checked.`)
  }
  return warnings
}

function describeDependents(dependents: CheckedDependents | undefined): string[] {
  if (dependents === undefined) return []
  const { releases, isComplete } = dependents
  const checked = releases.filter(({ status }) => status !== 'not-checked')
  if (checked.length === 0) return isComplete ? ['No dependents were checked.'] : []
  const affected = checked.filter(({ status }) => status === 'affected')
  return [`${affected.length} of ${showCount(checked.length, 'checked dependent')} would break.`]
}

function describeOmitted({ dependents, ignored }: Comparison): string[] {
  const { totalAhead = 0 } = dependents ?? {}
  const ahead = `${showCount(totalAhead, 'dependent is', 'dependents are')} past this upgrade already.`
  return (totalAhead > 0 ? [ahead] : []).concat(describeIgnored(ignored))
}

function describeIgnored(ignored: Comparison['ignored']): string[] {
  if (ignored === undefined) return []
  const changes = showCount(ignored.changes, 'change')
  const references = showCount(ignored.references, 'broken reference')
  return [`Ignored: ${changes}, ${references} and ${showCount(ignored.dependents, 'dependent')}.`]
}
