/** The expiry of committed offsets, through Kafka's requests on a broker without sockets. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ERROR } from '../../../src/messaging/kafka/errors.ts'
import { GroupRequests } from '../../../src/messaging/kafka/group/requests.driver.ts'
import { got, logOf, receive, World } from '../fixture.ts'

const DAY_MS = 86_400_000

let world: World
let broker: Awaited<ReturnType<World['takeOver']>>
let requests: GroupRequests

beforeEach(async () => {
  world = await World.open()
  await takeOver()
  await logOf(broker)
})
afterEach(() => {
  broker.close()
  return world.node.close()
})

async function takeOver(settings = {}) {
  broker?.namespace.close('the test has another owner')
  broker = await world.takeOver(settings)
  requests = new GroupRequests(broker)
}

async function commit(groupId, { memberId = '', generationId = -1, retentionTimeMs = -1 } = {}) {
  const { topics } = await requests.commitOffsets({
    groupId,
    memberId,
    groupInstanceId: null,
    generationIdOrMemberEpoch: generationId,
    retentionTimeMs,
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 0 }] }],
  })
  return topics[0].partitions[0].errorCode
}

/** Joins the group and commits. The result leaves it. */
async function consume(groupId) {
  const protocols = [{ name: 'range', metadata: new Uint8Array() }]
  const join = { groupId, memberId: '', groupInstanceId: null, protocolType: 'consumer', protocols }
  const client = { version: 0, clientId: 'test', clientHost: '' }
  const member = await requests.join({ ...join, sessionTimeoutMs: 60_000 }, client)
  const { memberId, generationId } = member
  await requests.sync({ groupId, memberId, generationId, groupInstanceId: null, assignments: [] })
  expect(await commit(groupId, { memberId, generationId })).toBe(ERROR.none)
  return () => requests.leave({ groupId, memberId }, 0)
}

/** The groups that have offsets after the next check. */
async function groupsAfter(days: number, runningMs = 60_000) {
  world.nowMs += days * DAY_MS
  await world.timers.advance(runningMs)
  await broker.maintain()
  return broker.groups().sort()
}

test("only what Kafka's clients have committed expires, a week after its commit", async () => {
  await commit('tool')
  await commit('brief', { retentionTimeMs: DAY_MS })
  await receive(broker, '/streams/t/groups/http')
  const of030 = { group: 'old', topicId: broker.topic('t').id, partition: 0, offset: 0 }
  got(await broker.namespace.offsets.commit([of030]))
  await takeOver()
  world.ownClockAheadMs = 30 * DAY_MS
  expect(await groupsAfter(6.9)).toEqual(['http', 'old', 'tool'])
  expect(await groupsAfter(0.1)).toEqual(['http', 'old'])
})

test('the week begins when the last member leaves, also for the next owner', async () => {
  const leave = await consume('g')
  expect(await groupsAfter(30, 3_600_000)).toEqual(['g'])
  await leave()
  await commit('flush', { retentionTimeMs: 0 })
  await takeOver()
  expect(await groupsAfter(6.9)).toEqual(['g'])
  expect(await groupsAfter(0.1)).toEqual([])
  expect((await world.entries()).filter((key) => key.includes('"g"'))).toEqual([])
})

test('members that were there when the service went down have a session to come back', async () => {
  await consume('g')
  await takeOver({ offsetRetention: DAY_MS })
  expect(await groupsAfter(30)).toEqual(['g'])
  expect(await groupsAfter(0, 1_800_000)).toEqual(['g'])
  expect(await groupsAfter(0.9)).toEqual(['g'])
  expect(await groupsAfter(0.1)).toEqual([])
})

test('offsets that a tool has set stay while a consumer uses them over HTTP', async () => {
  await commit('g')
  await receive(broker, '/streams/t/groups/g')
  expect(await groupsAfter(30)).toEqual(['g'])
})

test('a commit that is being written does not expire with the offset before it', async () => {
  await commit('g')
  world.nowMs += 8 * DAY_MS
  await world.timers.advance(60_000)
  const committing = broker.commitOffsets('g', [{ topic: 't', partition: 0, offset: 0 }])
  await broker.namespace.offsetExpiry.expire(DAY_MS)
  got(await committing)
  await takeOver()
  expect(broker.groups()).toEqual(['g'])
})

test('a commit beyond the limit is refused for its true reason, which the log has', async () => {
  const topicId = broker.topic('t').id
  const records = Array.from({ length: 50_000 }, (_, at) => {
    return { group: `g${at % 50}`, topicId, partition: at, offset: 0 }
  })
  broker.namespace.offsets.restore((prefix) => (prefix === 'offset/' ? records : []))
  expect(await commit('billing')).toBe(ERROR.policyViolation)
  expect(world.logged).toEqual([expect.stringContaining('at most 50000 committed offsets')])
})
