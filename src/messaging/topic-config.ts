/** Topic configuration, using Kafka's setting names. */
import { ok } from '../base/result.ts'
import { suggestion } from '../slice/index.ts'
import {
  BATCH_BYTES_DEFAULT,
  BATCH_BYTES_MAX,
  type BlueprintSettings,
  type BrokerResult,
  type ConfigChanges,
  type ConfigEntry,
} from './broker.ts'
import type { CompactionSettings } from './log/compaction.ts'
import type { Retention } from './log/retention.ts'
import { refuse } from './refusal.ts'
import { RULES, SUPPORTED, WITHOUT_EFFECT } from './topic-rules.ts'

/** Settings that were explicitly set on a topic. */
export type TopicConfig = Readonly<Record<string, string>>

/** Effective settings of a topic. A limit that does not apply is Infinity. */
export type TopicSettings = Retention &
  CompactionSettings & {
    readonly isCompacted: boolean
    readonly batchBytesMax: number
    readonly unpackedRecordBytesMax: number
    /** Maximum time by which a record's timestamp may precede or follow its arrival. */
    readonly timestampBeforeMs: number
    readonly timestampAfterMs: number
  }

/**
 * Default size limit per partition, so that a forgotten stream cannot use up the whole quota. Unlike
 * an explicit limit, it spares unread messages.
 */
const RETENTION_BYTES_DEFAULT = 1_024 ** 3

const MIN_LAG = 'min.compaction.lag.ms'
const MAX_LAG = 'max.compaction.lag.ms'

/**
 * Validates and applies `changes`, where null resets a setting. Resetting an unknown setting
 * succeeds, because MirrorMaker resets every setting that its source cluster has.
 */
export function changeConfig(
  config: TopicConfig,
  changes: ConfigChanges,
): BrokerResult<TopicConfig> {
  const changed = new Map(Object.entries(config))
  for (const [name, value] of Object.entries(changes)) {
    if (value === null) {
      changed.delete(name)
      continue
    }
    const checked = checkValue(name, value.trim())
    if (!checked.ok) return checked
    changed.set(name, checked.value)
  }
  const changesLag = MIN_LAG in changes || MAX_LAG in changes
  const minLagMs = Number(changed.get(MIN_LAG) ?? 0)
  const maxLagMs = Number(changed.get(MAX_LAG) ?? Infinity)
  if (changesLag && minLagMs > maxLagMs) {
    return refuse('invalid-config', `${MIN_LAG} must not be above ${MAX_LAG}.`)
  }
  return ok(Object.fromEntries(changed))
}

/** Returns warnings for changes that `changeConfig` accepts, but does not apply as Kafka would. */
export function warningsAbout(changes: ConfigChanges): string[] {
  const warnings: string[] = []
  if (Number(changes['max.message.bytes']) > BATCH_BYTES_MAX) {
    const limit = `max.message.bytes is set to ${BATCH_BYTES_MAX}, the most that Aether supports`
    warnings.push(`${limit}, and not to ${changes['max.message.bytes']}.`)
  }
  const ineffective = Object.keys(WITHOUT_EFFECT).filter(
    (name) => typeof changes[name] === 'string',
  )
  if (ineffective.length > 0)
    warnings.push(`These settings have no effect in Aether: ${ineffective.join(', ')}.`)
  return warnings
}

export function describeConfig(config: TopicConfig, blueprint: BlueprintSettings): ConfigEntry[] {
  return Object.entries(withDefaults(config, blueprint)).map(([name, value]) => {
    return { name, value, isDefault: !Object.hasOwn(config, name) }
  })
}

export function settingsOf(config: TopicConfig, blueprint: BlueprintSettings): TopicSettings {
  const all = withDefaults(config, blueprint)
  const policy = all['cleanup.policy'] ?? ''
  const limit = (name: string, fallback = Infinity) => {
    const value = Number(all[name])
    return value >= 0 ? value : fallback
  }
  const retention = (name: string) => (policy.includes('delete') ? limit(name) : Infinity)
  const differenceMs = limit('message.timestamp.difference.max.ms')
  return {
    retentionMs: retention('retention.ms'),
    retentionBytes: retention('retention.bytes'),
    batchBytesMax: Number(all['max.message.bytes']),
    unpackedRecordBytesMax: limit('max.decompressed.message.bytes'),
    timestampBeforeMs: limit('message.timestamp.before.max.ms', differenceMs),
    timestampAfterMs: limit('message.timestamp.after.max.ms', differenceMs),
    isCompacted: policy.includes('compact'),
    segmentMs: Number(all['segment.ms']),
    compactionLagMs: Number(all[MIN_LAG]),
    compactionLagMaxMs: limit(MAX_LAG),
    dirtyRatio: Number(all['min.cleanable.dirty.ratio']),
    tombstoneMs: Number(all['delete.retention.ms']),
  }
}

/** Validates a setting, and returns the value to store. */
function checkValue(name: string, value: string): BrokerResult<string> {
  const rule = RULES.get(name)
  if (rule === undefined) {
    const hint =
      suggestion(name, [...RULES.keys()]) ||
      `; valid settings: ${Object.keys(SUPPORTED).join(', ')}.`
    return refuse('invalid-config', `Unknown topic setting '${name}'${hint}`)
  }
  if (!rule.isValid(value)) return refuse('invalid-config', `${name} must be ${rule.expected}.`)
  // Clamp the value instead of rejecting it. Spring would only log the error, and the first message
  // would then create the topic with default settings.
  const isTooLarge = name === 'max.message.bytes' && Number(value) > BATCH_BYTES_MAX
  return ok(isTooLarge ? `${BATCH_BYTES_MAX}` : value)
}

/**
 * Fills in the defaults. As in Kafka, a topic with unlimited retention time has no size limit
 * unless one is set explicitly.
 */
function withDefaults(config: TopicConfig, blueprint: BlueprintSettings): TopicConfig {
  const retentionMs = Number(config['retention.ms'] ?? blueprint.retention)
  // Applications also use Java's Long.MAX_VALUE to mean "forever".
  const isKeptForever = retentionMs < 0 || retentionMs >= Number.MAX_SAFE_INTEGER
  const defaultBytes = isKeptForever ? -1 : RETENTION_BYTES_DEFAULT
  const { retentionBytes = defaultBytes } = blueprint
  return {
    'cleanup.policy': 'delete',
    'retention.ms': `${blueprint.retention}`,
    'retention.bytes': `${retentionBytes}`,
    'max.message.bytes': `${BATCH_BYTES_DEFAULT}`,
    'segment.ms': '3600000',
    [MIN_LAG]: '0',
    'delete.retention.ms': '86400000',
    'min.cleanable.dirty.ratio': '0.5',
    'message.timestamp.type': 'CreateTime',
    ...config,
  }
}
