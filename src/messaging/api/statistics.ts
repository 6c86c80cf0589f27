/** Depth, lag and dead-letter statistics for administrators and the autoscaler. */
import type * as z from 'zod/mini'
import type { ConsumerSummary, DestinationDetails } from '../../api-types/messaging.ts'
import type { BlueprintBroker, DestinationKind } from '../blueprint-broker.ts'
import type { Partition } from '../broker.ts'
import type { Namespace } from '../namespace.ts'
import type { StoredTopic } from '../stored-topic.ts'

export type Details = z.output<typeof DestinationDetails>
type Consumer = z.output<typeof ConsumerSummary>

/** Returns the details of the blueprint's own queues, topics and streams, sorted by name. */
export function detailsOf({ namespace, neighbours }: BlueprintBroker): Details[] {
  const groups = groupsByTopic(neighbours())
  const subscriptionsBySource = Map.groupBy(namespace.subscriptions.all(), ({ source }) => source)
  const all = namespace.topics().flatMap((topic) => {
    const { name, id } = topic.record
    if (name.startsWith('dead:')) return []
    const subscriptions = (subscriptionsBySource.get(name) ?? []).map(
      ({ name, subscription }): Consumer => {
        return { name, blueprint: subscription.consumer, ...subscription.counts }
      },
    )
    const topicGroups = [...(groups.get(id)?.values() ?? [])]
    const groupConsumers = topicGroups.map(({ offsets, ...group }): Consumer => {
      return { ...group, lag: lagOf(topic.logs, offsets), inFlight: 0, deadLetters: 0 }
    })
    return detailsOfTopic(namespace.blueprint, topic, [...subscriptions, ...groupConsumers])
  })
  return all.sort(byName)
}

function byName(a: Details, b: Details): number {
  if (a.name === b.name) return 0
  return a.name < b.name ? -1 : 1
}

/** Returns each blueprint's consumer lag by consumer name. The empty name holds the total. */
export function lagsOf(all: readonly Details[], blueprints: readonly string[]) {
  const lags = new Map(blueprints.map((blueprint) => [blueprint, new Map([['', 0]])]))
  for (const { name: destination, consumers } of all) {
    for (const { name, blueprint, lag } of consumers) {
      const blueprintLags = lags.get(blueprint)
      const ownName = name.startsWith(`${blueprint}/`) ? name.slice(blueprint.length + 1) : name
      // A queue's subscription has no name, so its lag is listed under the queue's name.
      for (const key of ['', ownName || destination]) {
        blueprintLags?.set(key, (blueprintLags.get(key) ?? 0) + lag)
      }
    }
  }
  return [...lags].flatMap(([blueprint, blueprintLags]) =>
    [...blueprintLags].map(([name, lag]) => ({ blueprint, name, lag })),
  )
}

function detailsOfTopic(blueprint: string, topic: StoredTopic, consumers: Consumer[]): Details {
  // Queues and topics are stored as `<kind>:<name>`, and streams without a prefix.
  const [name = '', kind = 'stream'] = topic.record.name.split(':').reverse()
  const lag = consumers.reduce((max, consumer) => Math.max(max, consumer.lag), 0)
  const retainedCount = topic.logs.reduce((sum, log) => sum + log.endOffset - log.startOffset, 0)
  return {
    blueprint,
    kind: kind as DestinationKind,
    name,
    partitions: topic.logs.length,
    depth: kind === 'queue' ? lag : retainedCount,
    sizeBytes: topic.sizeBytes,
    lag,
    deadLetters: consumers.reduce((sum, { deadLetters }) => sum + deadLetters, 0),
    offsets: topic.logs.map(({ startOffset, endOffset, sizeBytes }) => {
      return { startOffset, endOffset, sizeBytes }
    }),
    consumers,
    config: Object.fromEntries(topic.config().map(({ name, value }) => [name, value])),
  }
}

type Group = { readonly name: string; readonly blueprint: string; readonly offsets: number[] }

function groupsByTopic(namespaces: readonly Namespace[]): Map<string, Map<string, Group>> {
  const byTopic = new Map<string, Map<string, Group>>()
  for (const { blueprint, offsets } of namespaces) {
    for (const name of offsets.groups()) {
      for (const { topicId, partition, offset } of offsets.of(name)) {
        const groups = byTopic.get(topicId) ?? new Map<string, Group>()
        const key = `${blueprint}/${name}`
        const group: Group = groups.get(key) ?? { name, blueprint, offsets: [] }
        group.offsets[partition] = offset
        groups.set(key, group)
        byTopic.set(topicId, groups)
      }
    }
  }
  return byTopic
}

function lagOf(logs: readonly Partition[], offsets: readonly number[]): number {
  return logs.reduce((sum, { startOffset, endOffset }, index) => {
    return sum + Math.max(0, endOffset - Math.max(startOffset, offsets[index] ?? 0))
  }, 0)
}
