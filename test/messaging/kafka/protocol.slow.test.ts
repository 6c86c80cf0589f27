/** The Kafka protocol of one real node. */
import { readFileSync } from 'node:fs'
import { CompressionTypes, Kafka, logLevel, Partitioners } from 'kafkajs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { ERROR } from '../../../src/messaging/kafka/errors.ts'
import { WireWriter } from '../../../src/messaging/records/index.ts'
import { KafkaSite } from './kafka-site.ts'
import { RECORDED, RECORDED_LEVELS, transcriptsOf } from './recorded.ts'
import { batchOf, produceOf } from './scenarios.ts'
import { WireClient } from './wire-client.ts'

const aether = new KafkaSite()

beforeAll(async () => {
  await aether.start(['n1'])
  await aether.require('small', 'quota = "1MB"')
})
afterAll(() => aether.close())

async function loggedIn(blueprint?: string) {
  const client = await WireClient.logIn(aether.access('n1', blueprint))
  onTestFinished(() => client.close())
  return client
}

function kafkajs() {
  const { host, port, username, password } = aether.access()
  const sasl = { mechanism: 'plain', username, password }
  return new Kafka({ brokers: [`${host}:${port}`], sasl, logLevel: logLevel.NOTHING })
}

async function connected(client) {
  await client.connect()
  onTestFinished(() => client.disconnect())
  return client
}

async function post(path, body) {
  const { host, port, username, password } = aether.access()
  const headers = { Authorization: `Basic ${btoa(`${username}:${password}`)}` }
  const request = { method: 'POST', headers, body: JSON.stringify(body) }
  const answer = await fetch(`http://${host}:${port}/v1/${path}`, request)
  expect(answer.status, await answer.clone().text()).toBe(200)
  return answer.json()
}

const produced = (answer) => answer.responses[0].partitionResponses[0]

test('answers as Apache Kafka does, in the oldest and the newest versions', async () => {
  expect(await transcriptsOf(aether.access(), RECORDED_LEVELS)).toBe(readFileSync(RECORDED, 'utf8'))
})

test('kafkajs and HTTP read what the other has written, with keys in the same partitions', async () => {
  const kafka = kafkajs()
  const admin = await connected(kafka.admin())
  await admin.createTopics({ topics: [{ topic: 'both', numPartitions: 5 }] })
  const createPartitioner = Partitioners.DefaultPartitioner
  const producer = await connected(kafka.producer({ idempotent: true, createPartitioner }))
  const message = (value) => ({ key: 'schlüssel', value, headers: { größe: '1' } })
  const messages = [message('from Kafka')]
  const [sent] = await producer.send({
    topic: 'both',
    messages,
    compression: CompressionTypes.GZIP,
  })
  const { partition } = sent
  const appended = await post('streams/both/append', { messages: [message('from HTTP')] })
  expect(appended.positions).toEqual([{ partition, offset: 1 }])
  const expected = [message('from Kafka'), message('from HTTP')]
  const read = await post('streams/both/read', { partition, from: 'earliest' })
  expect(read.messages).toMatchObject(expected)

  const consumer = await connected(kafka.consumer({ groupId: 'readers', maxWaitTimeInMs: 100 }))
  const heard = []
  await consumer.subscribe({ topic: 'both', fromBeginning: true })
  await consumer.run({
    async eachMessage({ message: { key, value, headers } }) {
      heard.push({ key: `${key}`, value: `${value}`, headers: { größe: `${headers.größe}` } })
    },
  })
  await expect.poll(() => heard).toEqual(expected)
  const committed = async () => (await admin.fetchOffsets({ groupId: 'readers' }))[0]?.partitions
  await expect.poll(committed).toMatchObject([{ partition, offset: '2' }])
  expect((await admin.listGroups()).groups.map(({ groupId }) => groupId)).toContain('readers')
})

describe('before the login', () => {
  function stranger() {
    const client = new WireClient(aether.access())
    onTestFinished(() => client.close())
    return client
  }

  test('a newer ApiVersions gets the served range, and the connection stays', async () => {
    const client = stranger()
    const { errorCode, apiKeys } = await client.ask('ApiVersions', {}, 5)
    expect([errorCode, apiKeys.length]).toEqual([ERROR.unsupportedVersion, 29])
    expect(apiKeys).toContainEqual({ apiKey: 0, minVersion: 0, maxVersion: 9 })
    expect(await client.ask('ApiVersions')).toMatchObject({ errorCode: 0 })
  })

  test('nothing else is answered, and the log says what the client lacks', async () => {
    const logs = async () => {
      await expect(stranger().ask('Metadata', { topics: null })).rejects.toThrow('closed')
      return aether.run('logs', 'messaging')
    }
    await expect.poll(logs, { interval: 200 }).toContain('sasl.mechanism=PLAIN')
  })

  test('another mechanism, a wrong token and an unknown blueprint are refused', async () => {
    expect(await stranger().ask('SaslHandshake', { mechanism: 'SCRAM-SHA-256' })).toEqual({
      errorCode: ERROR.unsupportedSaslMechanism,
      mechanisms: ['PLAIN'],
    })
    for (const wrong of [{ password: 'aether_wrong' }, { password: '' }, { username: 'nobody' }]) {
      await expect(WireClient.logIn({ ...aether.access(), ...wrong })).rejects.toThrow(/^58: \w/)
    }
  })
})

test('a blueprint does not see the topics of another', async () => {
  await (await loggedIn()).ask('Metadata', { topics: [{ name: 'private' }] })
  const other = await loggedIn('small')
  const { topics } = await other.ask('Metadata', { topics: null })
  expect(topics.map(({ name }) => name)).not.toContain('private')
  expect(produced(await other.ask('Produce', produceOf('private', batchOf(['a']))))).toMatchObject({
    errorCode: ERROR.unknownTopicOrPartition,
    baseOffset: -1,
  })
})

test('beyond the quota a producer is refused with the reason, or closed with acks=0', async () => {
  const client = await loggedIn('small')
  await client.ask('Metadata', { topics: [{ name: 'full' }] })
  const batch = batchOf(['x'.repeat(700_000)])
  await client.ask('Produce', produceOf('full', batch))
  expect(produced(await client.ask('Produce', produceOf('full', batch)))).toMatchObject({
    errorCode: ERROR.policyViolation,
    errorMessage: expect.stringContaining('quota'),
    baseOffset: -1,
  })
  client.tell('Produce', produceOf('full', batch, { acks: 0 }))
  await client.closed
})

test('a consumer that is behind does not wait for more bytes than fit', async () => {
  const client = await loggedIn()
  const { topics } = await client.ask('Metadata', { topics: [{ name: 'behind' }] })
  for (const value of ['a', 'b']) await client.ask('Produce', produceOf('behind', batchOf([value])))
  const wanted = [{ topicId: topics[0].topicId, partitions: [{ partitionMaxBytes: 100 }] }]
  let answer: unknown
  void client.ask('Fetch', { minBytes: 100, maxWaitMs: 30_000, topics: wanted }).then((fetched) => {
    answer = fetched
  })
  await expect.poll(() => answer).toMatchObject({ responses: [{ partitions: [{ errorCode: 0 }] }] })
})

test('transactions and the new group protocol are refused by name, also in the log', async () => {
  const client = await loggedIn()
  const request = { keyType: 1, key: 'payments', coordinatorKeys: ['payments'] }
  const { coordinators } = await client.ask('FindCoordinator', request)
  expect(coordinators[0].errorMessage).toContain("does not support Kafka's transactions")
  const { errorCode } = await client.ask('FindCoordinator', request, 2)
  expect(errorCode).toBe(ERROR.transactionalIdAuthorizationFailed)
  expect(await client.ask('ConsumerGroupHeartbeat')).toMatchObject({
    errorCode: ERROR.unsupportedVersion,
    errorMessage: expect.stringContaining('group.protocol=classic'),
  })
  await expect
    .poll(() => aether.run('logs', 'messaging'))
    .toMatch(/Kafka's transactions.*group.protocol=classic/s)
})

test('a request that is too large or malformed closes its connection and no other', async () => {
  const other = await loggedIn()
  for (const bytes of [new WireWriter().int32(2 ** 30), new WireWriter().int32(2).int16(3)]) {
    await expect((await loggedIn()).exchange(bytes.toBytes())).rejects.toThrow('closed')
  }
  expect(await other.ask('DescribeCluster')).toMatchObject({ clusterId: 'aether-shop' })
})

test('stores all of a long pipeline in order, also when the producer closes at once', async () => {
  const [producer, observer] = [await loggedIn(), await loggedIn()]
  await producer.ask('Metadata', { topics: [{ name: 'pipeline' }] })
  const values = Array.from({ length: 1_000 }, (_, index) => `${index}`)
  for (const value of values)
    producer.tell('Produce', produceOf('pipeline', batchOf([value]), { acks: 0 }))
  producer.socket.end()
  const partitions = [{ partitionIndex: 0, timestamp: -1 }]
  const end = async () =>
    (await observer.ask('ListOffsets', { topics: [{ name: 'pipeline', partitions }] })).topics[0]
  await expect.poll(end).toMatchObject({ partitions: [{ offset: 1_000 }] })
  const { messages } = await post('streams/pipeline/read', { from: 'earliest', max: 1_000 })
  expect(messages.map(({ value }) => value)).toEqual(values)
})

test('a connection ends when its token is revoked', async () => {
  const created = await aether.run('token', 'create', 'brief', '--role', 'admin', '--json')
  const access = { ...aether.access(), password: JSON.parse(created).token }
  const client = await vi.waitFor(() => WireClient.logIn(access), 20_000)
  await aether.run('token', 'revoke', 'brief')
  await client.closed
  await expect(WireClient.logIn(access)).rejects.toThrow(/^58/)
})
