/** The wording of a comparison, shared by the command line and the console. */
import { showCount } from '../base/text.ts'
import type { BreakingChange, Comparison } from './compare.ts'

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

/** Sums up a comparison. The tone is good only if the classes and all dependents were checked. */
export function verdictOf({ api, dependents, notChecked }: Comparison): Verdict {
  if (api === undefined) {
    const details = notChecked.slice(0, 1)
    return { tone: 'warning', headline: 'Compatibility was not checked.', details }
  }
  const { totalBreaking, totalUncertain, java } = api
  const count = totalBreaking ? showCount(totalBreaking, 'breaking change') : 'No breaking changes'
  const headline = `${count} found in public classes and members.`
  const warnings: string[] = []
  if (totalUncertain > 0) {
    warnings.push(`${showCount(totalUncertain, 'possible change')} could not be checked.`)
  }
  if (java) warnings.push(`The new version needs Java ${java.to} instead of ${java.from}.`)
  if (dependents?.isComplete === false) warnings.push('Not all dependents were checked.')
  const details = [...describeDependents(dependents), ...warnings]
  const breaksDependent = dependents?.releases.some(({ status }) => status === 'affected')
  if (totalBreaking > 0 || breaksDependent) return { tone: 'bad', headline, details }
  return { tone: warnings.length > 0 ? 'warning' : 'good', headline, details }
}

function describeDependents(dependents: Comparison['dependents']): string[] {
  if (dependents === undefined) return []
  const { releases, isComplete } = dependents
  const checked = releases.filter(({ status }) => status !== 'not-checked')
  if (checked.length === 0) return isComplete ? ['No released dependents were found.'] : []
  const affected = checked.filter(({ status }) => status === 'affected')
  return [`${affected.length} of ${showCount(checked.length, 'checked dependent')} would break.`]
}
