/** Aether's effective settings, under the names that Kafka's tools query. */
import type { BlueprintSettings, ConfigEntry } from '../broker.ts'
import { OFFSET_RETENTION_DEFAULT_MS } from '../offset-expiry.ts'
import { METADATA_LENGTH_MAX } from '../offsets.ts'
import { describeConfig } from '../topic-config.ts'
import { INITIAL_DELAY_MS, SESSION_TIMEOUT_MS } from './group/group.ts'

/** Java's largest `long`. */
const NO_LIMIT = '9223372036854775807'

/** Topic defaults that `Topic.config` omits, because they impose no limit or have no effect. */
const EXTRA_DEFAULTS = {
  'compression.type': 'producer',
  'max.compaction.lag.ms': NO_LIMIT,
  'message.timestamp.after.max.ms': NO_LIMIT,
  'message.timestamp.before.max.ms': NO_LIMIT,
  'min.insync.replicas': '1',
  'remote.storage.enable': 'false',
  'unclean.leader.election.enable': 'false',
}

/** Broker-level setting names, by the topic setting that they provide the default for. */
const BROKER_NAMES: Readonly<Record<string, string>> = {
  'cleanup.policy': 'log.cleanup.policy',
  'compression.type': 'compression.type',
  'delete.retention.ms': 'log.cleaner.delete.retention.ms',
  'max.compaction.lag.ms': 'log.cleaner.max.compaction.lag.ms',
  'max.message.bytes': 'message.max.bytes',
  'message.timestamp.after.max.ms': 'log.message.timestamp.after.max.ms',
  'message.timestamp.before.max.ms': 'log.message.timestamp.before.max.ms',
  'message.timestamp.type': 'log.message.timestamp.type',
  'min.cleanable.dirty.ratio': 'log.cleaner.min.cleanable.ratio',
  'min.compaction.lag.ms': 'log.cleaner.min.compaction.lag.ms',
  'min.insync.replicas': 'min.insync.replicas',
  'remote.storage.enable': 'remote.log.storage.system.enable',
  'retention.bytes': 'log.retention.bytes',
  'retention.ms': 'log.retention.ms',
  'segment.ms': 'log.roll.ms',
  'unclean.leader.election.enable': 'unclean.leader.election.enable',
}

export function topicConfigOf(entries: readonly ConfigEntry[]): ConfigEntry[] {
  const isMissing = ({ name }: ConfigEntry) => entries.every((entry) => entry.name !== name)
  return [...entries, ...defaultEntries(EXTRA_DEFAULTS).filter(isMissing)]
}

export function brokerConfigOf(settings: BlueprintSettings): ConfigEntry[] {
  const topicDefaults = topicConfigOf(describeConfig({}, settings)).flatMap((entry) => {
    const name = BROKER_NAMES[entry.name]
    return name === undefined ? [] : { ...entry, name }
  })
  const { offsetRetention = OFFSET_RETENTION_DEFAULT_MS } = settings
  const others = defaultEntries({
    'auto.create.topics.enable': true,
    'default.replication.factor': 1,
    'delete.topic.enable': true,
    'group.coordinator.rebalance.protocols': 'classic',
    'group.initial.rebalance.delay.ms': INITIAL_DELAY_MS,
    'group.max.session.timeout.ms': SESSION_TIMEOUT_MS.max,
    'group.min.session.timeout.ms': SESSION_TIMEOUT_MS.min,
    'num.partitions': settings.partitions,
    'offset.metadata.max.bytes': METADATA_LENGTH_MAX,
    'offsets.retention.minutes': Math.round(offsetRetention / 60_000),
    'sasl.enabled.mechanisms': 'PLAIN',
  })
  return [...topicDefaults, ...others]
}

function defaultEntries(values: Record<string, string | number | boolean>): ConfigEntry[] {
  return Object.entries(values).map(([name, value]) => {
    return { name, value: `${value}`, isDefault: true }
  })
}
