/** What the check of a dependent finds, and the answer that follows from it. */
import type { Answer } from '../../../api-types/compare.ts'
import { ANSWERS } from '../../../api-types/upgrade-answers.ts'
import type { Ignored } from '../ignored.ts'
import type { LinkResult } from '../linking/link-results.ts'
import type { PathJar } from './class-paths.ts'
import type { Owner } from './owners.ts'

export type Failure = LinkResult & { readonly owner: Owner; readonly jar: PathJar }

/**
 * `unchecked` concerns the owner's classes. The other kinds say that the new class path is unknown,
 * and whether the library's dependencies are known to have changed.
 */
type Doubt = {
  readonly kind: 'unchecked' | 'unknown-path' | 'unknown-changed-path'
  readonly owner: Owner
  readonly problem: string
  readonly reference?: undefined
}

export type Observation = Failure | Doubt

export function answerFor({ kind, owner, reference }: Observation): Answer {
  if (kind === 'note') return 'links'
  if (kind === 'already-broken') return kind
  // A container may supply an absent library.
  if (kind === 'absent') return 'may-break'
  if (kind !== 'broken') return 'not-checked'
  if (owner.kind === 'third-party') return 'may-break'
  return reference.unlessInheritedFrom === undefined ? 'would-break' : 'not-checked'
}

export function worstAnswer(observations: readonly Observation[]): Answer {
  const answers = new Set(observations.map(answerFor))
  return ANSWERS.find((answer) => answers.has(answer)) ?? 'links'
}

export function isIgnored(ignored: Ignored, { owner, reference }: Observation): boolean {
  // Ignoring one of the company's libraries does not excuse the applications that break in it.
  if (owner.kind === 'third-party' && ignored.matchesArtifact(owner.library)) return true
  const classNames = reference ? [reference.className, reference.caller] : []
  return classNames.some((name) => ignored.matchesClass(name))
}
