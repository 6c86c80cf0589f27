/** What needs the passing of time. The rest of the protocol is compared with Kafka's answers. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ERROR } from '../../../src/messaging/kafka/errors.ts'
import { Group, INITIAL_DELAY_MS } from '../../../src/messaging/kafka/group/group.ts'
import { decodeMembership, encodeMembership } from '../../../src/messaging/kafka/group/member.ts'
import { rounds } from '../../support/fixture/seed.ts'

const SESSION_MS = 10_000
const REBALANCE_MS = 30_000

/** A group in virtual time. A request gives an object that is filled when the reply comes. */
class World {
  nowMs = 0
  group = new Group(undefined, 0)
  saved: Uint8Array | undefined
  readonly waiting = new Map()
  #nextTicket = 0

  send(request) {
    const reply = {}
    this.waiting.set(this.#nextTicket, reply)
    this.#step({ ...request, ticket: this.#nextTicket++ })
    return reply
  }

  pass(durationMs) {
    const endMs = this.nowMs + durationMs
    while (this.group.deadlineMs <= endMs) {
      this.nowMs = Math.max(this.nowMs, this.group.deadlineMs)
      this.#step({ kind: 'tick' })
      expect(this.group.deadlineMs).toBeGreaterThan(this.nowMs)
    }
    this.nowMs = endMs
  }

  join(memberId, { isNew = true, groupInstanceId = null, version = 3 } = {}) {
    const member = {
      memberId,
      groupInstanceId,
      clientId: 'test',
      clientHost: '/127.0.0.1',
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: REBALANCE_MS,
      protocols: [{ name: 'range', metadata: new Uint8Array([1]) }],
      assignment: new Uint8Array(),
    }
    return this.send({ kind: 'join', member, isNew, protocolType: 'consumer', version })
  }

  sync(memberId, generationId, members = []) {
    const assignments = members.map((id, at) => ({ memberId: id, assignment: Uint8Array.of(at) }))
    const request = { memberId, generationId, groupInstanceId: null, assignments }
    return this.send({ kind: 'sync', request })
  }

  heartbeat(memberId, generationId, kind = 'heartbeat') {
    return this.send({ kind, claim: { memberId, generationId, groupInstanceId: null } }).errorCode
  }

  /** Generation 1, led by `a`. */
  settle(options = {}) {
    this.join('a')
    this.join('b', options)
    this.pass(INITIAL_DELAY_MS)
    this.sync('a', 1, ['a', 'b'])
    return this
  }

  takeOver() {
    this.waiting.clear()
    this.group = new Group(this.saved && decodeMembership(this.saved), this.nowMs)
  }

  #step(input) {
    for (const effect of this.group.step(input, this.nowMs)) {
      if (effect.kind === 'save') {
        this.saved = effect.membership && encodeMembership(effect.membership)
      } else {
        Object.assign(this.waiting.get(effect.ticket), effect.reply)
        this.waiting.delete(effect.ticket)
      }
    }
  }
}

const idsOf = ({ members }) => members.map(({ memberId }) => memberId)

test('members that start together are in the first generation', () => {
  const world = new World()
  const replies = [world.join('a'), world.join('b')]
  expect(replies).toEqual([{}, {}])
  world.pass(INITIAL_DELAY_MS)
  expect(replies.map(idsOf)).toEqual([['a', 'b'], []])
})

test('a member without heartbeats is removed when its session ends', () => {
  const world = new World().settle()
  world.pass(SESSION_MS - 1)
  expect(world.heartbeat('b', 1)).toBe(ERROR.none)
  world.pass(1)
  expect(world.heartbeat('b', 1)).toBe(ERROR.rebalanceInProgress)
  expect(world.join('b', { isNew: false })).toMatchObject({ generationId: 2, leader: 'b' })
  expect(world.heartbeat('a', 1, 'commit')).toBe(ERROR.unknownMemberId)
})

test('a member that lives but does not join again is left out after the rebalance time-out', () => {
  const world = new World().settle()
  const joined = world.join('a', { isNew: false })
  for (let passed = 0; passed < REBALANCE_MS; passed += 1_000) {
    expect([world.heartbeat('b', 1), joined]).toEqual([ERROR.rebalanceInProgress, {}])
    world.pass(1_000)
  }
  expect(idsOf(joined)).toEqual(['a'])
})

test('followers do not wait for ever for a leader that never assigns', () => {
  const world = new World()
  world.join('a')
  world.join('b')
  world.pass(INITIAL_DELAY_MS)
  const synced = world.sync('b', 1)
  for (let passed = 0; passed < REBALANCE_MS; passed += 1_000) {
    world.heartbeat('a', 1)
    world.pass(1_000)
  }
  expect(synced.errorCode).toBe(ERROR.rebalanceInProgress)
  expect(idsOf(world.group)).toEqual(['b'])
})

test('an id that was handed out and never used is forgotten', () => {
  const world = new World()
  expect(world.join('a', { version: 5 }).errorCode).toBe(ERROR.memberIdRequired)
  world.pass(SESSION_MS)
  expect(world.group.sizeBytes).toBe(0)
  expect(world.join('a', { isNew: false }).errorCode).toBe(ERROR.unknownMemberId)
})

test('after a takeover the members go on in their generation, with their partitions', () => {
  const world = new World().settle()
  world.pass(SESSION_MS - 1)
  world.takeOver()
  world.pass(SESSION_MS - 1)
  expect(world.heartbeat('a', 1, 'commit')).toBe(ERROR.none)
  expect(world.sync('b', 1).assignment).toEqual(Uint8Array.of(1))
})

test('whatever members do, each request is answered once, and a silent group ends empty', async () => {
  const action = fc.record({
    kind: fc.constantFrom('new', 'static', 'join', 'sync', 'heartbeat', 'leave', 'pass', 'take'),
    who: fc.nat(3),
    number: fc.nat(5),
  })
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 60, size: 'max' }), (actions) => {
      const world = new World()
      const joins = []
      for (const [step, { kind, who, number }] of actions.entries()) {
        const { memberId = 'gone', groupInstanceId = null } = world.group.members[who] ?? {}
        const generationId = joins.findLast((join) => join.errorCode === 0)?.generationId ?? 0
        if (kind === 'new') joins.push(world.join(`m${step}`, { version: number }))
        if (kind === 'static') joins.push(world.join(`m${step}`, { groupInstanceId: `i${who}` }))
        if (kind === 'join') joins.push(world.join(memberId, { isNew: false, groupInstanceId }))
        if (kind === 'sync') world.sync(memberId, generationId, idsOf(world.group))
        if (kind === 'heartbeat') world.heartbeat(memberId, generationId)
        if (kind === 'leave') world.send({ kind, identity: { memberId, groupInstanceId } })
        if (kind === 'pass') world.pass(number * 3_000 + INITIAL_DELAY_MS)
        if (kind === 'take') world.takeOver()
        const instances = world.group.members.flatMap((member) => member.groupInstanceId ?? [])
        expect(new Set(instances).size).toBe(instances.length)
        if (world.group.state === 'Stable') expect(world.waiting.size).toBe(0)
      }
      world.pass(4 * REBALANCE_MS)
      expect([world.waiting.size, world.group.state, world.saved]).toEqual([0, 'Empty', undefined])
    }),
    { numRuns: rounds(100, 6_000) },
  )
})
