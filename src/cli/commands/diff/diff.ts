import type { Comparison } from '../../../api-types/compare.ts'
import { LIMITS_PAGE, verdictOf } from '../../../api-types/compare-text.ts'
import { err, ok } from '../../../base/result.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { type FailOn, findFailure } from './gate.ts'
import { parseOperands } from './operands.ts'
import { buildPatch } from './patch.ts'
import { describeComparison, describeNotChecked } from './report.ts'
import { type RequestFlags, requestComparisons } from './request.ts'

export type DiffFlags = RequestFlags & {
  readonly all?: true
  readonly patch?: true
  readonly failOn?: FailOn
}

/** Entries of each list without `--all`, so that the verdict does not scroll far away. */
const ROWS_MAX = 20

const APPLICATION = /^[^:]+:[^:]+(?::[^:]+)?$/

/** Runs `aether diff`. */
export async function diff(
  words: readonly string[],
  flags: DiffFlags,
  session: Session,
): CommandOutcome {
  const operands = parseOperands(words, flags)
  if (!operands.ok) return operands
  const isSeveral = operands.value.kind === 'stored' && operands.value.request.with !== undefined
  if (isSeveral && (flags.patch || flags.failOn === 'breaking')) {
    const next = 'Compare each library alone, or use --fail-on dependents or may-break.'
    return err(badUsage('--patch and --fail-on breaking apply to one library', next))
  }
  // An unset variable in a pipeline gives an empty list.
  if (flags.only?.length === 0 || flags.only?.some((name) => !APPLICATION.test(name))) {
    const next = 'For example: --only com.acme:shop,com.acme:billing'
    return err(badUsage('--only takes applications as group:artifact', next))
  }
  const compared = await requestComparisons(operands.value, flags, session)
  if (!compared.ok) return compared
  const { first, localSources } = compared.value
  const isRelease = operands.value.kind === 'release'
  const comparisons = []
  const failures: string[] = []
  for (const comparison of compared.value.comparisons) {
    const sources = localSources?.get(comparison.artifact)
    const patch = flags.patch ? await buildPatch(comparison, sources, session) : ok(undefined)
    if (!patch.ok) return patch
    const failure = flags.failOn && findFailure(comparison, flags.failOn)
    if (failure) failures.push(isRelease ? `${comparison.artifact}: ${failure}` : failure)
    comparisons.push({ ...comparison, patch: patch.value, failure })
  }
  for (const name of flags.ignore ?? []) {
    const isUnused = comparisons.every(({ ignored }) => ignored?.unused.includes(name))
    if (isUnused) warn(session, `--ignore "${name}" matches no change and no dependent`)
  }
  const rank = (it: Comparison) => ['bad', 'warning', 'good'].indexOf(verdictOf(it).tone)
  const worstFirst = comparisons.toSorted((a, b) => rank(a) - rank(b))
  const sections = [
    ...worstFirst.map((it) => describeComparison(it, flags.all ? Infinity : ROWS_MAX)),
    ...first.map((it) => `No release of ${it} is stored, so nothing was compared.`),
    describeNotChecked(worstFirst),
    comparisons.length > 0 && `Limits of this check: ${session.server.url}/console/${LIMITS_PAGE}`,
    ...worstFirst.map(({ patch }) => patch),
    failures.map((failure) => plain(`Failed: ${failure}.`)).join('\n'),
  ]
  const [single = { artifact: first[0], isFirst: true }] = comparisons
  return ok({
    data: isRelease ? { comparisons, first, failure: failures[0] } : single,
    text: sections.filter(Boolean).join('\n\n'),
    exitCode: failures.length > 0 ? 1 : 0,
  })
}
