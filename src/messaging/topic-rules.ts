/** Kafka's topic settings, and the valid values of each. */

export type Rule = {
  readonly type: 'boolean' | 'string' | 'int' | 'long' | 'double' | 'list'
  /** Description of the valid values, which follows "must be" in error messages. */
  readonly expected: string
  isValid(value: string): boolean
}

const INT_MAX = 2n ** 31n - 1n
const LONG_MAX = 2n ** 63n - 1n
const LONG_MIN = -LONG_MAX - 1n

/**
 * Length limit of text values. It exceeds any Kafka keyword, and leaves room for replica lists,
 * which have a few entries per partition.
 */
const TEXT_LENGTH_MAX = 4_096

const BOOLEAN: Rule = {
  type: 'boolean',
  expected: 'true or false',
  isValid: (value) => /^(true|false)$/i.test(value),
}

const TEXT: Rule = {
  type: 'string',
  expected: `a string of up to ${TEXT_LENGTH_MAX} characters`,
  isValid: (value) => value.length <= TEXT_LENGTH_MAX,
}

/** Settings that take effect in Aether. */
export const SUPPORTED: Readonly<Record<string, Rule>> = {
  'cleanup.policy': {
    type: 'list',
    expected: '"delete", "compact", "compact,delete" or an empty string',
    isValid: (value) => /^((compact|delete)( ?, ?(compact|delete))?)?$/.test(value),
  },
  'retention.ms': long(-1n),
  'retention.bytes': long(LONG_MIN),
  'max.message.bytes': int(0n),
  'max.decompressed.message.bytes': int(1n),
  'segment.ms': long(1n),
  'min.compaction.lag.ms': long(0n),
  'max.compaction.lag.ms': long(1n),
  'delete.retention.ms': long(0n),
  'min.cleanable.dirty.ratio': {
    type: 'double',
    expected: 'a number from 0 to 1',
    isValid: (value) => /^[\d.eE+-]{1,30}$/.test(value) && +value >= 0 && +value <= 1,
  },
  'message.timestamp.type': {
    type: 'string',
    expected: 'CreateTime (Aether does not support LogAppendTime)',
    isValid: (value) => value === 'CreateTime',
  },
  'message.timestamp.before.max.ms': long(0n),
  'message.timestamp.after.max.ms': long(0n),
  'message.timestamp.difference.max.ms': long(0n),
}

/**
 * Settings that tune Kafka's files, replication and tiered storage, and do not affect messages.
 * Applications and MirrorMaker set them, so they are stored and shown, with a warning.
 */
export const WITHOUT_EFFECT: Readonly<Record<string, Rule>> = {
  'compression.type': oneOf('producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'),
  'compression.gzip.level': int(-1n, 9n),
  'compression.lz4.level': int(1n, 17n),
  'compression.zstd.level': int(-131_072n, 22n),
  'errors.deadletterqueue.group.enable': BOOLEAN,
  'file.delete.delay.ms': long(0n),
  'flush.messages': long(0n),
  'flush.ms': long(0n),
  'follower.replication.throttled.replicas': { ...TEXT, type: 'list' },
  'index.interval.bytes': int(0n),
  'leader.replication.throttled.replicas': { ...TEXT, type: 'list' },
  'local.retention.bytes': long(-2n),
  'local.retention.ms': long(-2n),
  'message.downconversion.enable': BOOLEAN,
  'message.format.version': TEXT,
  'min.insync.replicas': int(1n),
  preallocate: BOOLEAN,
  'remote.copy.lag.bytes': long(-1n),
  'remote.copy.lag.ms': long(-1n),
  'remote.log.copy.disable': BOOLEAN,
  'remote.log.delete.on.disable': BOOLEAN,
  'remote.storage.enable': BOOLEAN,
  'segment.bytes': int(1n),
  'segment.index.bytes': int(1n),
  'segment.jitter.ms': long(0n),
  'unclean.leader.election.enable': BOOLEAN,
}

export const RULES: ReadonlyMap<string, Rule> = new Map([
  ...Object.entries(SUPPORTED),
  ...Object.entries(WITHOUT_EFFECT),
])

function oneOf(...values: readonly string[]): Rule {
  const expected = `one of ${values.join(', ')}`
  return { type: 'string', expected, isValid: (value) => values.includes(value) }
}

function int(min: bigint, max = INT_MAX): Rule {
  return { ...long(min, max), type: 'int' }
}

function long(min: bigint, max = LONG_MAX): Rule {
  const from = min === LONG_MIN ? '' : ` from ${min}`
  const to = max === LONG_MAX ? '' : ` to ${max}`
  const expected = `a whole number${from}${to}`
  const isValid = (value: string) =>
    /^[+-]?\d{1,19}$/.test(value) && BigInt(value) >= min && BigInt(value) <= max
  return { type: 'long', expected, isValid }
}
