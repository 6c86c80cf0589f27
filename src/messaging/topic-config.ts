/** The configuration of a topic, under Kafka's names. */
import { ok } from '../base/result.ts'
import {
  BATCH_BYTES_DEFAULT,
  BATCH_BYTES_MAX,
  type ConfigChanges,
  type ConfigEntry,
  type Outcome,
} from './broker.ts'
import type { CompactionSettings } from './log/compaction.ts'
import type { Retention } from './log/retention.ts'
import { refuse } from './refusal.ts'

/** `[services.messaging]` of a blueprint, as `service.toml` declares it. */
export type BlueprintSettings = {
  readonly quota: number
  readonly retention: number
  readonly retentionBytes: number
  readonly partitions: number
  readonly share?: string | undefined
}

/** The entries that were set. */
export type TopicConfig = Readonly<Record<string, string>>

export type TopicSettings = Retention &
  CompactionSettings & { readonly isCompacted: boolean; readonly batchBytesMax: number }

type Rule = readonly [expected: string, isValid: (value: string) => boolean]

const POLICY = /^(compact|delete)(\s*,\s*(compact|delete))?$/

const RULES: Readonly<Record<string, Rule>> = {
  'cleanup.policy': ['delete, compact or both', (value) => POLICY.test(value)],
  'retention.ms': integer(-1),
  'retention.bytes': integer(-1),
  'max.message.bytes': integer(1, BATCH_BYTES_MAX),
  'segment.ms': integer(1),
  'min.compaction.lag.ms': integer(0),
  'max.compaction.lag.ms': integer(1),
  'delete.retention.ms': integer(0),
  'min.cleanable.dirty.ratio': ['a number from 0 to 1', (value) => +value >= 0 && +value <= 1],
  'message.timestamp.type': ['CreateTime', (value) => value === 'CreateTime'],
}

/** They tune Kafka's files and replication. Applications set them, so they are kept and shown. */
const WITHOUT_EFFECT = [
  'compression.type',
  'file.delete.delay.ms',
  'flush.messages',
  'flush.ms',
  'index.interval.bytes',
  'message.timestamp.after.max.ms',
  'message.timestamp.before.max.ms',
  'message.timestamp.difference.max.ms',
  'min.insync.replicas',
  'preallocate',
  'segment.bytes',
  'segment.index.bytes',
  'segment.jitter.ms',
  'unclean.leader.election.enable',
]

/** Longer than any number or word that Kafka takes. */
const VALUE_LENGTH_MAX = 64

export function changeConfig(config: TopicConfig, changes: ConfigChanges): Outcome<TopicConfig> {
  const changed = new Map(Object.entries(config))
  for (const [name, value] of Object.entries(changes)) {
    const rule = Object.hasOwn(RULES, name) ? RULES[name] : undefined
    if (rule === undefined && !WITHOUT_EFFECT.includes(name)) {
      const known = Object.keys(RULES).join(', ')
      return refuse('invalid-config', `A topic has no setting '${name}'; there are ${known}.`)
    }
    const [expected, isValid] = rule ?? ['a short text', () => true]
    if (value === null) changed.delete(name)
    else if (value.length <= VALUE_LENGTH_MAX && isValid(value)) changed.set(name, value)
    else return refuse('invalid-config', `${name} must be ${expected}.`)
  }
  return ok(Object.fromEntries(changed))
}

export function describeConfig(config: TopicConfig, blueprint: BlueprintSettings): ConfigEntry[] {
  return Object.entries({ ...defaultsOf(blueprint), ...config }).map(([name, value]) => {
    return { name, value, isDefault: !Object.hasOwn(config, name) }
  })
}

export function settingsOf(config: TopicConfig, blueprint: BlueprintSettings): TopicSettings {
  const all: TopicConfig = { ...defaultsOf(blueprint), ...config }
  const policy = all['cleanup.policy'] ?? ''
  const limit = (name: string) => {
    const value = Number(all[name])
    return policy.includes('delete') && value >= 0 ? value : Number.POSITIVE_INFINITY
  }
  const lagMaxMs = Number(all['max.compaction.lag.ms'] ?? Number.POSITIVE_INFINITY)
  return {
    retentionMs: limit('retention.ms'),
    retentionBytes: limit('retention.bytes'),
    batchBytesMax: Number(all['max.message.bytes']),
    isCompacted: policy.includes('compact'),
    segmentMs: Math.min(Number(all['segment.ms']), lagMaxMs),
    compactionLagMs: Number(all['min.compaction.lag.ms']),
    dirtyRatio: Number(all['min.cleanable.dirty.ratio']),
    tombstoneMs: Number(all['delete.retention.ms']),
  }
}

function defaultsOf({ retention, retentionBytes }: BlueprintSettings): TopicConfig {
  return {
    'cleanup.policy': 'delete',
    'retention.ms': `${retention}`,
    'retention.bytes': `${retentionBytes}`,
    'max.message.bytes': `${BATCH_BYTES_DEFAULT}`,
    'segment.ms': '3600000',
    'min.compaction.lag.ms': '0',
    'delete.retention.ms': '86400000',
    'min.cleanable.dirty.ratio': '0.5',
    'message.timestamp.type': 'CreateTime',
  }
}

function integer(min: number, max = Number.POSITIVE_INFINITY): Rule {
  const range = Number.isFinite(max) ? `from ${min} to ${max}` : `from ${min} on`
  const isValid = (value: string) => /^-?\d+$/.test(value) && +value >= min && +value <= max
  return [`a whole number ${range}`, isValid]
}
