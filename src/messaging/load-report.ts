import type { SliceContext } from 'aether/slice'
import { detailsOf, lagsOf } from './api/statistics.ts'
import type { BlueprintBroker } from './blueprint-broker.ts'

/**
 * Maximum number of metrics that `context.reportLoad` accepts. Blueprint totals are listed first,
 * so that they are not truncated.
 */
const METRICS_MAX = 1_000

/**
 * The consumer names that can be part of a metric name. Kafka group names are unrestricted, so some
 * do not match, and their lag gets no metric of its own.
 */
const REPORTABLE_NAME = /^[ -~]{0,249}$/

/** Reports the blueprints' consumer lag and storage use to the autoscaler and `/metrics`. */
export function reportLoad(
  context: Pick<SliceContext, 'reportLoad'>,
  brokers: readonly BlueprintBroker[],
): void {
  const details = brokers.flatMap(detailsOf)
  const blueprints = brokers.map(({ blueprint }) => blueprint)
  const lags = lagsOf(details, blueprints).filter(({ name }) => REPORTABLE_NAME.test(name))
  const totals = brokers.flatMap(({ blueprint, namespace }) => {
    const own = details.filter((destination) => destination.blueprint === blueprint)
    const deadLetters = own.reduce((sum, destination) => sum + destination.deadLetters, 0)
    return [
      { blueprint, name: 'stored_bytes', value: namespace.sizeBytes },
      { blueprint, name: 'quota_bytes', value: namespace.settings.quota },
      { blueprint, name: 'dead_letters', value: deadLetters },
    ]
  })
  const totalLags = lags
    .filter(({ name }) => name === '')
    .map(({ blueprint, lag }) => ({ blueprint, name: 'lag_messages', value: lag }))
  const consumerLags = lags
    .filter(({ name }) => name !== '')
    .map(({ blueprint, name, lag }) => ({ blueprint, name: `lag_messages:${name}`, value: lag }))
  context.reportLoad([...totals, ...totalLags, ...consumerLags].slice(0, METRICS_MAX))
}
