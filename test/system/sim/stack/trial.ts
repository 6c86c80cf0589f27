/** What is asked of a seed of the storage stack: no violation, and the same history again. */
import { type StackHistory, simulateStack } from './simulation.ts'

export type StackTrial = {
  readonly history: StackHistory
  readonly failure: string | undefined
  /** The line that shows the failure again. */
  readonly replay: string | undefined
}

export async function tryStackTwice(seed: number): Promise<StackTrial> {
  const history = await simulateStack({ seed })
  const { violation, traceHash } = history
  const again = violation ? traceHash : (await simulateStack({ seed })).traceHash
  const difference = again === traceHash ? undefined : `two runs differ: ${traceHash}, ${again}`
  const failure = violation?.message ?? difference
  return { history, failure, replay: failure && `npm run sim -- --stack --seed ${seed} --trace` }
}

/** What many seeds came to, in a few lines. */
export function describeStackTrials(trials: readonly StackTrial[]): string {
  const histories = trials.map(({ history }) => history)
  const sum = (name: 'virtualSeconds' | 'acknowledged' | 'goodStatuses') =>
    Math.round(histories.reduce((total, history) => total + history[name], 0))
  const failed = trials.filter(({ failure }) => failure !== undefined).length
  const kinds = histories
    .flatMap(({ plan }) => plan.steps)
    .flatMap(({ change, faults }) => [change ?? [], faults].flat())
  const counts = [...Map.groupBy(kinds.sort(), (kind) => kind)].map(
    ([kind, { length }]) => `${kind} ${length}`,
  )
  return [
    `${trials.length} seeds of the storage stack, each twice: ${failed} failed`,
    `${sum('acknowledged')} writes kept and ${sum('goodStatuses')} good statuses checked in ${sum('virtualSeconds')} virtual seconds`,
    `planned: ${counts.join(', ')}`,
  ].join('\n')
}
