import type { SliceContext } from 'aether/slice'
import { detailsOf, lagsOf } from './api/statistics.ts'
import type { BlueprintBroker } from './blueprint-broker.ts'

/** What `reportLoad` takes. The totals of the blueprints come first. */
const FIGURES_MAX = 1_000

/** The names that a figure can have. Kafka's groups may have any. */
const PRINTABLE = /^[ -~]{0,249}$/

/** Tells the autoscaler and `/metrics` what the consumers of these blueprints have left to do. */
export function reportLoad(
  context: Pick<SliceContext, 'reportLoad'>,
  brokers: readonly BlueprintBroker[],
): void {
  const details = brokers.flatMap(detailsOf)
  const blueprints = brokers.map(({ blueprint }) => blueprint)
  const lags = lagsOf(details, blueprints).filter(({ name }) => PRINTABLE.test(name))
  const totals = brokers.flatMap(({ blueprint, namespace }) => {
    const own = details.filter((it) => it.blueprint === blueprint)
    const deadLetters = own.reduce((sum, it) => sum + it.deadLetters, 0)
    return [
      { blueprint, name: 'stored_bytes', value: namespace.sizeBytes },
      { blueprint, name: 'quota_bytes', value: namespace.settings.quota },
      { blueprint, name: 'dead_letters', value: deadLetters },
    ]
  })
  const figures = lags
    .sort((a, b) => Number(a.name !== '') - Number(b.name !== ''))
    .map(({ blueprint, name, lag }) => {
      return { blueprint, name: name === '' ? 'lag_messages' : `lag_messages:${name}`, value: lag }
    })
  context.reportLoad([...totals, ...figures].slice(0, FIGURES_MAX))
}
