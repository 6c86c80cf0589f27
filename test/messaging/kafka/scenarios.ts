/**
 * Conversations that run against Aether and against Apache Kafka. Each gives its answers as lines,
 * without what has to differ: ids, addresses and the wording of errors.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { COMPRESSIONS } from '../../../src/messaging/records/compression.ts'
import { decodeRecords, encodeBatch, splitBatches } from '../../../src/messaging/records/index.ts'
import { type Access, WireClient } from './wire-client.ts'

/** Far enough ahead that no retention deletes the records, and Kafka is set to accept it. */
const BASE_TIME_MS = Date.UTC(2100, 0, 1)

/** After this time a fetch that was sent waits in the broker, also on a busy machine. */
const FETCH_ARRIVAL_MS = 1_000

const bytes = (text) => (text === null ? null : Buffer.from(text))

export function batchOf(values, { key = 'k', atMs = 0, ...options } = {}) {
  const records = values.map((value, index) => ({
    key: bytes(key),
    value: bytes(value),
    headers: [{ key: 'größe', value: bytes(`${index}`) }],
    timestampMs: BASE_TIME_MS + atMs + 10 * index,
  }))
  return encodeBatch(records, options)
}

export function produceOf(name, records, { index = 0, acks = -1 } = {}) {
  return { acks, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index, records }] }] }
}

export const SCENARIOS = {
  async 'topics are created, grown, configured and deleted'(run: Run) {
    const { name } = run
    const create = (topic, validateOnly = false) =>
      run.note('CreateTopics', {
        topics: [{ name, numPartitions: 1, replicationFactor: 1, ...topic }],
        validateOnly,
      })
    await create({ name: 'no spaces' })
    await create({ numPartitions: 0 })
    await create({ replicationFactor: 0 })
    await create({ configs: [{ name: 'retention.ms', value: 'soon' }] })
    await create({ configs: [{ name: 'no.such.entry', value: '1' }] })
    await run.createTopic(2, { 'retention.ms': '60000' })
    await create({})
    await create({}, true)
    const grow = (count) => ({ topics: [{ name, count, assignments: null }], timeoutMs: 30_000 })
    await run.note('CreatePartitions', grow(1))
    await run.note('CreatePartitions', grow(3))
    await run.until(
      'Metadata',
      { topics: [{ name }] },
      (it) => it.topics[0].partitions.length === 3,
    )
    const resource = { resourceType: 2, resourceName: name }
    const configs = [
      { name: 'cleanup.policy', configOperation: 2, value: 'compact' },
      { name: 'retention.ms', configOperation: 0, value: '120000' },
    ]
    await run.note('IncrementalAlterConfigs', { resources: [{ ...resource, configs }] })
    const described = { resources: [{ ...resource, configurationKeys: ['retention.ms'] }] }
    await run.until(
      'DescribeConfigs',
      described,
      (it) => it.results[0].configs[0].value !== '60000',
    )
    await run.note('DeleteTopics', { topicNames: [name], timeoutMs: 30_000 })
    await run.note('DeleteTopics', { topicNames: [name], timeoutMs: 30_000 })
    await run.until('DescribeConfigs', described, (it) => it.results[0].errorCode !== 0)
    const absent = { topics: [{ name }], allowAutoTopicCreation: false }
    if (run.client.versionOf('Metadata') >= 4) await run.note('Metadata', absent)
    await run.note('DescribeCluster')
  },

  async 'records are written and read'(run: Run) {
    await run.createTopic(2)
    await run.produce(batchOf(['a', null, '']))
    await run.produce(batchOf(['b'], { key: null, atMs: 100 }), { acks: 1 })
    await run.produce(batchOf(['other']), { index: 1 })
    for (const offset of [0, 2, 3, 4, 5]) await run.fetch({ 0: offset })
    await run.fetch({ 0: 0, 1: 0 }, { maxBytes: 1 })
    await run.fetch({ 0: 0, 1: 0 }, { partitionMaxBytes: 1 })
    await run.fetch({ 0: 4, 1: 0, 7: 0 })
    for (const atMs of [0, 5, 100, 101]) await run.listOffset(BASE_TIME_MS + atMs)
    await run.listOffset(-1)
    await run.listOffset(-1, 7)
    for (const offset of [9, 2]) await run.deleteRecords(offset)
    await run.listOffset(-2)
    await run.listOffset(BASE_TIME_MS)
    await run.fetch({ 0: 1 })
    await run.fetch({ 0: 2 })
  },

  async 'a fetch waits for a record, and acks=0 gets no answer'(run: Run) {
    await run.createTopic(1)
    const producer = await run.connect()
    const waiting = run.fetch({ 0: 0 }, { maxWaitMs: 20_000 })
    // When a fetch and an append overlap, Kafka returns the record with the watermarks before it.
    await sleep(FETCH_ARRIVAL_MS)
    producer.tell('Produce', produceOf(run.name, batchOf(['late']), { acks: 0 }))
    await waiting
    await run.note('ApiVersions', { clientSoftwareName: 'a', clientSoftwareVersion: '1' }, producer)
  },

  async 'compressed batches are checked and kept'(run: Run) {
    await run.createTopic(1)
    const hasZstd = run.client.versionOf('Fetch') >= 10
    for (const compression of COMPRESSIONS.slice(0, hasZstd ? 5 : 4)) {
      await run.produce(batchOf([compression.repeat(4), 'x'], { compression }))
    }
    await run.fetch({ 0: 0 })
  },

  async 'bad batches are refused'(run: Run) {
    await run.createTopic(1, { 'cleanup.policy': 'compact', 'max.message.bytes': '2000' })
    await run.produce(batchOf(['damaged']).fill(1, 70, 72))
    await run.produce(batchOf(['no key'], { key: null }))
    await run.produce(batchOf(['x'.repeat(2000)]))
    await run.produce(Buffer.concat([batchOf(['one']), batchOf(['two'])]))
    await run.produce(batchOf(['nowhere']), { index: 1 })
    await run.produce(batchOf(['two acks']), { acks: 2 })
    await run.listOffset(-1)
  },

  async 'an idempotent producer is stored once and in order'(run: Run) {
    await run.createTopic(1)
    const init = { transactionalId: null }
    const { producerId: id } = await run.until('InitProducerId', init, (it) => it.errorCode === 0)
    const send = (sequence, epoch = 0) =>
      run.produce(batchOf([`${epoch}.${sequence}`], { producer: { id, epoch, sequence } }))
    await Promise.all([0, 1, 2, 3, 4, 5].map((sequence) => send(sequence)))
    for (const sequence of [1, 5, 0, 7, 6]) await send(sequence)
    await send(3, 1)
    await send(0, 1)
    await send(7, 0)
    await run.fetch({ 0: 0 })
  },

  async 'offsets are committed and fetched'(run: Run) {
    const { name } = run
    await run.createTopic(2)
    await run.findCoordinator()
    await run.fetchOffsets([0])
    await run.commit({}, { 0: 5, 1: 6, 2: 7 })
    await run.commit({}, { 0: 3 }, 'note')
    await run.commit({}, { 1: 9 }, 'x'.repeat(5000))
    await run.fetchOffsets([0, 1])
    if (run.client.versionOf('OffsetFetch') >= 2) await run.fetchOffsets(null)
    await run.note('DeleteGroups', { groupsNames: [name] })
    await run.note('DeleteGroups', { groupsNames: [name] })
    await run.fetchOffsets([0])
    await run.note('DescribeGroups', { groups: [name] })
  },

  async 'members join, are rebalanced and leave'(run: Run) {
    const groupId = run.name
    await run.createTopic(1)
    await run.findCoordinator()
    await run.note('JoinGroup', run.joinOf({ sessionTimeoutMs: 10 }))
    await run.note('JoinGroup', run.joinOf({ groupId: '' }))
    const first = await run.join({}, ['range', 'sticky'])
    await run.commit(first, { 0: 1 })
    await run.sync(first, [first])
    await run.commit(first, { 0: 1 })
    await run.note('JoinGroup', run.joinOf({}, ['other']))
    await run.note('JoinGroup', run.joinOf({ protocolType: 'other' }))
    await run.note('JoinGroup', run.joinOf({ memberId: 'stranger' }))
    await run.note('Heartbeat', first)
    await run.note('Heartbeat', { ...first, generationId: 7 })
    await run.note('Heartbeat', { ...first, memberId: 'stranger' })
    await run.commit({}, { 0: 2 })
    await run.note('DescribeGroups', { groups: [groupId] })
    await run.note('DeleteGroups', { groupsNames: [groupId] })

    const other = await run.fork()
    const joining = other.join({}, ['sticky'])
    await run.until('Heartbeat', first, (it) => it.errorCode !== 0)
    await run.commit(first, { 0: 3 })
    const leader = await run.join({ memberId: first.memberId }, ['range', 'sticky'])
    const second = await joining
    await Promise.all([other.sync(second, []), run.sync(leader, [leader, second])])
    await run.commit(first, { 0: 4 })
    await other.join({ memberId: second.memberId }, ['sticky'])
    await other.leave(second)
    await other.leave(second)
    await run.note('Heartbeat', leader)
    await run.leave(leader)
    await run.note('DescribeGroups', { groups: [groupId] })
    await run.fetchOffsets([0])
    run.lines.push(...other.lines)
  },

  async 'a static member restarts without a rebalance, and fences its predecessor'(run: Run) {
    if (run.client.versionOf('OffsetCommit') < 7) return
    await run.createTopic(1)
    await run.findCoordinator()
    const before = await run.join({ groupInstanceId: 'one' })
    await run.sync(before, [before])
    const after = await run.join({ groupInstanceId: 'one' })
    await run.sync(after, [])
    await run.note('Heartbeat', before)
    await run.commit(before, { 0: 1 })
    await run.note('Heartbeat', after)
    await run.leave({ ...after, memberId: '' })
    await run.note('Heartbeat', after)
  },

  async 'special values and malformed requests about topics'(run: Run) {
    const { name } = run
    const topic = { name, numPartitions: 2, replicationFactor: 1 }
    const validate = (...topics) => run.note('CreateTopics', { topics, validateOnly: true })
    for (const config of [
      { 'retention.ms': null },
      { 'retention.ms': '-2' },
      { 'retention.ms': ' 5 ', 'retention.bytes': '-2' },
      { 'retention.ms': '9223372036854775808' },
      { 'cleanup.policy': '' },
      { 'min.cleanable.dirty.ratio': '' },
      { 'min.compaction.lag.ms': '2', 'max.compaction.lag.ms': '1' },
      { 'max.message.bytes': '10000000' },
      { 'compression.type': 'brotli' },
      { 'min.insync.replicas': 'all' },
      { 'remote.storage.enable': 'FALSE', 'local.retention.ms': '-2' },
      { 'compression.type': 'zstd', 'compression.zstd.level': '7' },
    ]) {
      await validate({ ...topic, configs: entriesOf(config) })
    }
    await validate(topic, topic)
    const assignments = [{ partitionIndex: 1, brokerIds: [1] }]
    await validate({ ...topic, assignments })
    await validate({ name, numPartitions: -1, replicationFactor: -1, assignments })
    await run.createTopic(1, { 'cleanup.policy': 'compact' })
    await run.produce(batchOf(['a']))
    await run.deleteRecords(1)
    await run.listOffset(-3)
    await run.alter({ 'cleanup.policy': 'delete' })
    await run.untilConfig('cleanup.policy', 'delete')
    await run.deleteRecords(-2)
    await run.deleteRecords(-1)
    await run.note('DescribeCluster', { endpointType: 2 })
  },

  async 'settings are replaced, reset and described'(run: Run) {
    const resource = { resourceType: 2, resourceName: run.name }
    await run.alter({ 'retention.ms': '1' })
    await run.createTopic(1, { 'retention.ms': '60000', 'delete.retention.ms': '5' })
    await run.alter({ 'retention.ms': 'soon' })
    await run.alter({ 'retention.ms': null })
    await run.alter({ 'retention.ms': '7' }, true)
    await run.alter({ 'retention.ms': '-1' })
    await run.untilConfig('retention.ms', '-1', ['retention.bytes', 'delete.retention.ms'])
    const change = (...changes) => {
      const configs = changes.map(([name, configOperation, value = null]) => {
        return { name, configOperation, value }
      })
      return run.note('IncrementalAlterConfigs', { resources: [{ ...resource, configs }] })
    }
    await change(['retention.ms', 0])
    await change(['retention.ms', 2, '1'])
    await change(['retention.ms', 0, '1'], ['retention.ms', 1])
    await change(['remote.storage.enable', 1], ['of.a.vendor', 1], ['retention.ms', 0, '90000'])
    await run.untilConfig('retention.ms', '90000', ['compression.type'])
    const { controllerId } = await run.client.ask('DescribeCluster')
    const configurationKeys = ['num.partitions', 'default.replication.factor', 'message.max.bytes']
    const ofBroker = { resourceType: 4, resourceName: `${controllerId}`, configurationKeys }
    const { results } = await run.client.ask('DescribeConfigs', { resources: [ofBroker] })
    run.lines.push(...results[0].configs.map(({ name, value }) => `${name}=${value}`).sort())
  },

  async 'the settings of a topic limit its records, and their size is shown'(run: Run) {
    const limits = { 'message.timestamp.before.max.ms': '60000' }
    const sizes = { 'max.decompressed.message.bytes': '500' }
    await run.createTopic(2, { ...limits, 'message.timestamp.after.max.ms': '60000', ...sizes })
    const nowMs = Date.now() - BASE_TIME_MS
    for (const atMs of [nowMs - 600_000, nowMs + 600_000, nowMs, -1 - BASE_TIME_MS]) {
      await run.produce(batchOf(['a'], { atMs }))
    }
    for (const compression of ['gzip', 'none']) {
      await run.produce(batchOf(['x'.repeat(600)], { atMs: nowMs, compression }))
    }
    const topics = [{ topic: run.name, partitions: [0, 1, 7] }]
    await run.note('DescribeLogDirs', { topics })
  },

  async 'offsets are deleted, unless members subscribe to their topic'(run: Run) {
    const { name } = run
    const deleteOffsets = (...indexes) => {
      const partitions = indexes.map((partitionIndex) => ({ partitionIndex }))
      return run.note('OffsetDelete', { groupId: name, topics: [{ name, partitions }] })
    }
    await run.createTopic(3)
    await run.findCoordinator()
    await deleteOffsets(0)
    await run.commit({}, { 0: 5, 1: 6, 2: 7 })
    await deleteOffsets(0, 7)
    const idle = await run.join({})
    await run.sync(idle, [idle])
    await deleteOffsets(1)
    const topics = [0, 0, 0, 1, 0, name.length, ...bytes(name)]
    const metadata = Buffer.from([0, 0, ...topics, 255, 255, 255, 255])
    const protocols = [{ name: 'range', metadata }]
    const member = await run.join({ memberId: idle.memberId, protocols })
    await run.sync(member, [member])
    await deleteOffsets(2)
    await run.fetchOffsets([0, 1, 2])
    await run.leave(member)
  },
}

function entriesOf(config) {
  return Object.entries(config).map(([name, value]) => ({ name, value }))
}

/** The answers of one scenario, with each request in the version that is nearest to `level`. */
export async function transcriptOf(access: Access, title: string, level: number) {
  const clients: WireClient[] = []
  const connect = async () => clients[clients.push(await WireClient.logIn(access, level)) - 1]
  const name = `s${Object.keys(SCENARIOS).indexOf(title)}-v${level}`
  try {
    const run = new Run(name, await connect(), connect)
    await SCENARIOS[title](run)
    return run.lines
  } finally {
    for (const client of clients) client.close()
  }
}

/** One scenario's connection, with a topic and a group that are both called `name`. */
class Run {
  readonly lines: string[] = []
  readonly name: string
  readonly client: WireClient
  readonly connect: () => Promise<WireClient>
  #topicId: string

  constructor(name, client, connect) {
    this.name = name
    this.client = client
    this.connect = connect
  }

  async fork() {
    return new Run(this.name, await this.connect(), this.connect)
  }

  async note(api, body = {}, client = this.client) {
    const answer = await client.ask(api, body)
    this.lines.push(lineOf(api, answer))
    return answer
  }

  /** Kafka's broker learns of a change some time after its controller has answered. */
  async until(api, body, isThere) {
    const answer = await this.#poll(api, body, isThere)
    this.lines.push(lineOf(api, answer))
    return answer
  }

  async createTopic(numPartitions, config = {}) {
    const { name } = this
    const topics = [{ name, numPartitions, replicationFactor: 1, configs: entriesOf(config) }]
    await this.note('CreateTopics', { topics })
    const isLed = (it) => it.topics[0].partitions[0].errorCode === 0
    for (let index = 0; index < numPartitions; index++) {
      await this.#poll('ListOffsets', this.#listOf(-1, index), isLed)
    }
    this.#topicId = (await this.note('Metadata', { topics: [{ name }] })).topics[0].topicId
  }

  alter(config, validateOnly = false) {
    const resources = [{ resourceType: 2, resourceName: this.name, configs: entriesOf(config) }]
    return this.note('AlterConfigs', { resources, validateOnly })
  }

  /** Notes the setting once it has this value, and `others` with it. */
  untilConfig(name, value, others = []) {
    const configurationKeys = [name, ...others]
    const resources = [{ resourceType: 2, resourceName: this.name, configurationKeys }]
    return this.until('DescribeConfigs', { resources }, ({ results: [{ configs }] }) =>
      configs.some((it) => it.name === name && it.value === value),
    )
  }

  deleteRecords(offset) {
    const topics = [{ name: this.name, partitions: [{ partitionIndex: 0, offset }] }]
    return this.note('DeleteRecords', { topics, timeoutMs: 30_000 })
  }

  produce(records, options = {}) {
    return this.note('Produce', produceOf(this.name, records, options))
  }

  fetch(offsets, { partitionMaxBytes = 1e6, ...request } = {}) {
    const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
      partition: Number(partition),
      fetchOffset,
      partitionMaxBytes,
    }))
    const topics = [{ topic: this.name, topicId: this.#topicId, partitions }]
    return this.note('Fetch', { minBytes: 1, isolationLevel: 1, ...request, topics })
  }

  listOffset(timestamp, partitionIndex = 0) {
    return this.note('ListOffsets', this.#listOf(timestamp, partitionIndex))
  }

  async findCoordinator() {
    const body = { key: this.name, coordinatorKeys: [this.name] }
    await this.until('FindCoordinator', body, (it) => (it.coordinators[0] ?? it).errorCode === 0)
    await this.#poll('DescribeGroups', { groups: ['none'] }, (it) => it.groups[0].errorCode === 0)
  }

  commit({ generationId = -1, ...member }, offsets, committedMetadata = '') {
    const partitions = Object.entries(offsets).map(([index, committedOffset]) => ({
      partitionIndex: Number(index),
      committedOffset,
      committedMetadata,
    }))
    return this.note('OffsetCommit', {
      ...member,
      groupId: this.name,
      generationIdOrMemberEpoch: generationId,
      topics: [{ name: this.name, partitions }],
    })
  }

  fetchOffsets(partitionIndexes) {
    const topics = partitionIndexes && [{ name: this.name, partitionIndexes }]
    const group = { groupId: this.name, topics }
    return this.note('OffsetFetch', { ...group, groups: [group] })
  }

  joinOf(request, protocols = ['range']) {
    return {
      groupId: this.name,
      sessionTimeoutMs: 60_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: 'consumer',
      protocols: protocols.map((name) => ({ name, metadata: EMPTY_SUBSCRIPTION })),
      ...request,
    }
  }

  async join(request, protocols = ['range']) {
    const { errorCode, memberId, generationId, leader, protocolName } = await this.note(
      'JoinGroup',
      this.joinOf(request, protocols),
    )
    if (errorCode === MEMBER_ID_REQUIRED) return this.join({ ...request, memberId }, protocols)
    this.lines.push(`leads: ${leader === memberId}`)
    return { ...request, groupId: this.name, memberId, generationId, protocolName }
  }

  sync(member, members) {
    const assignments = members.map(({ memberId }, at) => ({
      memberId,
      assignment: bytes(`${at}`),
    }))
    return this.note('SyncGroup', { ...member, protocolType: 'consumer', assignments })
  }

  leave(member) {
    return this.note('LeaveGroup', { ...member, members: [member] })
  }

  #listOf(timestamp, partitionIndex) {
    const topics = [{ name: this.name, partitions: [{ partitionIndex, timestamp }] }]
    return { replicaId: -1, topics }
  }

  async #poll(api, body, isThere) {
    for (let attempt = 0; ; attempt++) {
      const answer = await this.client.ask(api, body)
      if (isThere(answer) || attempt === ATTEMPTS_MAX) return answer
      await sleep(50)
    }
  }
}

const ATTEMPTS_MAX = 400
const MEMBER_ID_REQUIRED = 79
const EMPTY_SUBSCRIPTION = Buffer.from([0, 0, 0, 0, 0, 0, 255, 255, 255, 255])

/** What names the broker, is worded by it, or belongs to Kafka's replication and rights. */
const DIFFERENT = new Set(
  `apiKeys brokers clusterId controllerId nodeId host port leaderId replicaNodes isrNodes
  topicId producerId memberId leader clientHost errorMessage recordErrors
  leaderEpoch throttleTimeMs clusterAuthorizedOperations topicAuthorizedOperations
  authorizedOperations configType documentation CreateTopics.configs
  logDir totalBytes usableBytes`.split(/\s+/),
)

/** Kafka fills in the first for some errors and not for others, and the second for repetitions. */
const ERRATIC = new Set(['Produce.logStartOffset', 'Produce.logAppendTimeMs'])

function lineOf(api, answer) {
  return `${api} ${textOf(answer, api)}`
}

/** Leaves out what is empty, and sorts partitions, whose order means nothing. */
function textOf(value, api, key = '') {
  if (key === 'records') return recordsOf(value)
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
  if (Array.isArray(value)) {
    const items = value.map((item) => `(${textOf(item, api)})`)
    return items.sort().join(' ')
  }
  if (typeof value !== 'object' || value === null) return `${value ?? ''}`
  const isCompared = (name) =>
    ![name, `${api}.${name}`].some((each) => DIFFERENT.has(each) || ERRATIC.has(each))
  return Object.entries(value)
    .filter(([name]) => isCompared(name))
    .map(([name, field]) => [name, textOf(field, api, name)])
    .filter(([, text]) => text !== '' && text !== 'false')
    .map(([name, text]) => `${name}=${text}`)
    .join(' ')
}

function recordsOf(batches) {
  const text = (field) => (field === null ? 'null' : Buffer.from(field).toString())
  return splitBatches(batches ?? new Uint8Array())
    .flatMap(decodeRecords)
    .map(({ offset, key, value, timestampMs, headers: [header] }) =>
      [offset, text(key), text(value), timestampMs - BASE_TIME_MS, header.key].join(':'),
    )
    .join(',')
}
