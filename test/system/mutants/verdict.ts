/** What came of trying one check on a mutant. A time-out may be the machine's, so it proves nothing. */
export type Verdict =
  | { readonly kind: 'killed' | 'inconclusive'; readonly reason: string }
  | { readonly kind: 'survived' }

export const SURVIVED: Verdict = { kind: 'survived' }

/** The part of vitest's JSON report that is read here. */
export type Report = {
  readonly testResults: readonly { readonly assertionResults: readonly TestResult[] }[]
}

type TestResult = {
  readonly title: string
  readonly status: string
  readonly failureMessages: readonly string[]
}

/** Runs the checks in order until one kills the mutant. */
export async function judge(checks: readonly (() => Promise<Verdict>)[]): Promise<Verdict> {
  let verdict = SURVIVED
  for (const check of checks) {
    const found = await check()
    if (found.kind === 'killed') return found
    if (found.kind === 'inconclusive') verdict = found
  }
  return verdict
}

/** Of a program that prints the first property that does not hold; `status` is null after a time-out. */
export function verdictOfProperties(status: number | null, output: string): Verdict {
  if (status === null) return { kind: 'inconclusive', reason: 'the properties timed out' }
  if (status !== 0) return { kind: 'killed', reason: 'properties: the run itself fails' }
  return output.trim() === '' ? SURVIVED : { kind: 'killed', reason: output.trim() }
}

/** Of a run of vitest that has failed. */
export function verdictOfTests({ testResults }: Report): Verdict {
  const failed = testResults
    .flatMap((file) => file.assertionResults)
    .filter(({ status }) => status === 'failed')
  const killer = failed.find(({ failureMessages }) => !TIMED_OUT.test(failureMessages[0] ?? ''))
  if (killer !== undefined) return { kind: 'killed', reason: `scenario: ${killer.title}` }
  if (failed[0] === undefined) throw new Error('the scenarios do not run at all')
  return { kind: 'inconclusive', reason: `timed out: ${failed[0].title}` }
}

const TIMED_OUT = /(Test|Hook) timed out in \d+ms/
