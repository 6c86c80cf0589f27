/** Fails a test with the shortest sequence found in which server and model still differ. */
import { compare, type Difference, FILES, show } from './comparison.ts'
import type { Step } from './universe.ts'

/** After a crash, a node may take a minute to look for entries that the audit log lacks. */
const PATIENCE_MS = 75_000

/** Every attempt that still fails waits this out. */
const SHRINKING_PATIENCE_MS = 2_000

/** Leaves time for the report before a long test is ended. */
const SHRINKING_MS = 120_000

export async function expectAgreement(
  steps: readonly Step[],
  nodeCount = 1,
  subject = FILES,
): Promise<void> {
  const difference = await compare(steps, { nodeCount, subject, patienceMs: PATIENCE_MS })
  if (difference === undefined) return
  throw new Error(
    report(await shrink(difference, { nodeCount, subject, patienceMs: SHRINKING_PATIENCE_MS })),
  )
}

/**
 * Leaves steps out. Each attempt starts servers, so fast-check's own shrinking, which takes
 * thousands of attempts, would not end in time.
 */
async function shrink(difference: Difference, setting): Promise<Difference> {
  const deadlineMs = performance.now() + SHRINKING_MS
  let shortest = difference
  const tryWithout = async (isLeftOut: (step: Step, at: number) => unknown) => {
    const steps = shortest.history
      .map(({ step }) => step)
      .filter((step, at) => !isLeftOut(step, at))
    if (steps.length === shortest.history.length || performance.now() > deadlineMs) return
    const found = await compare(steps, setting)
    if (found?.topic === difference.topic) shortest = found
  }
  const last = difference.history.at(-1).step
  await tryWithout(({ artifact }) => artifact && last.artifact && artifact !== last.artifact)
  await tryWithout((step) => step !== last && ['restart', 'backUpAndRestore'].includes(step.kind))
  for (let count = shortest.history.length; count > 1;) {
    count = Math.ceil(Math.min(count, shortest.history.length) / 2)
    for (let end = shortest.history.length; end > 0; end -= count) {
      await tryWithout((_, at) => at >= end - count && at < end)
    }
  }
  return shortest
}

/** The steps can be pasted into `known-faults.long.test.ts`. */
function report({ topic, lines, history }: Difference): string {
  const steps = history.map(({ step, answer }) => `  ${show(step)}, // ${show(answer)}`)
  return [`Server and model differ in ${topic}, after these steps:`, ...steps, ...lines].join('\n')
}
