/** Which learner may be given a vote; who is down and who leads is tried in `roles-simulation.long.test.ts`. */
import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { Detector } from '../../../src/cluster/membership/detector.ts'

const [n1, n2, n3, n4] = ['n1', 'n2', 'n3', 'n4'] as [NodeId, NodeId, NodeId, NodeId]

/** Whom each of the other members says that it hears; one that is dead says nothing. */
type Hears = Readonly<Record<string, readonly NodeId[] | 'dead'>>

/** That of n1, after the others have spoken for so long. */
function detector(voters: readonly NodeId[], hears: Hears, forMs = 4_000): Detector {
  const detector = new Detector(n1)
  const members = [n1, ...(Object.keys(hears) as NodeId[])]
  detector.step({ kind: 'members', members, voters })
  for (let ms = 0; ms < forMs; ms += 200) {
    detector.step({ kind: 'tick', elapsedMs: 200 })
    for (const [from, heard] of Object.entries(hears)) {
      if (heard !== 'dead') say(detector, from as NodeId, heard)
    }
  }
  return detector
}

function say(to: Detector, from: NodeId, hears: readonly NodeId[]): void {
  const progress = { tableVersion: 0, behind: '' }
  const steady = [n1, n2, n3, n4]
  const heartbeat = { hears, steady, isLeaving: false, progress, vitals: undefined }
  to.step({ kind: 'heartbeat', from, heartbeat })
}

test('a learner is fit to vote when it has said for a while that it hears the voter', () => {
  expect(detector([n1], { n2: [n1] }).isFitToVote(n2)).toBe(true)
  expect(detector([n1], { n2: [n1] }, 2_000).isFitToVote(n2)).toBe(false)
  expect(detector([n1], { n2: [] }).isFitToVote(n2)).toBe(false)
})

test('what it has said is out of date after a second, whatever else it sends', () => {
  const own = detector([n1], { n2: [n1] })
  for (let ms = 0; ms < 1_000; ms += 200) own.step({ kind: 'tick', elapsedMs: 200 })
  expect(own.isFitToVote(n2)).toBe(true)
  own.step({ kind: 'heard', from: n2 })
  own.step({ kind: 'tick', elapsedMs: 40 })
  expect(own.isFitToVote(n2)).toBe(false)
})

test('a learner is not fit to vote when the voters that it reaches would be no quorum with it', () => {
  const voters = [n1, n2, n3]
  const isFit = (hears: Hears) => detector(voters, hears).isFitToVote(n4)
  expect(isFit({ n2: [n1, n4], n3: 'dead', n4: [n1, n2] })).toBe(true)
  expect(isFit({ n2: [n1], n3: 'dead', n4: [n1] })).toBe(false)
  expect(isFit({ n2: [n1, n3], n3: [n1, n2, n4], n4: [n1, n3] })).toBe(true)
})

test('a member that others hear is reached through them once this node has lost it, and one that nobody hears is not', () => {
  const own = new Detector(n1)
  own.step({ kind: 'members', members: [n1, n2, n3], voters: [n1, n2, n3] })
  const pass = (ms: number, ...hears: readonly NodeId[]) => {
    for (let passed = 0; passed < ms; passed += 200) {
      say(own, n2, hears)
      own.step({ kind: 'tick', elapsedMs: 200 })
    }
  }
  pass(2_000, n1, n3)
  expect(own.relaysTo(n3)).toEqual([])
  pass(1_000, n1, n3)
  expect(own.relaysTo(n3)).toEqual([n2])
  expect(own.relaysTo(n2)).toEqual([])
  pass(200, n1)
  expect(own.relaysTo(n3)).toEqual([])
})

test('nobody is a relay whose last word is out of date', () => {
  const own = new Detector(n1)
  own.step({ kind: 'members', members: [n1, n2, n3], voters: [n1, n2, n3] })
  for (let ms = 0; ms < 1_400; ms += 200) own.step({ kind: 'tick', elapsedMs: 200 })
  say(own, n2, [n1, n3])
  for (let ms = 0; ms < 1_000; ms += 200) own.step({ kind: 'tick', elapsedMs: 200 })
  expect(own.relaysTo(n3)).toEqual([n2])
  own.step({ kind: 'tick', elapsedMs: 40 })
  expect(own.relaysTo(n3)).toEqual([])
})

test('a tunnel makes a member up, but no relay and no voter', () => {
  const own = detector([n1, n2, n3], { n2: [n1, n3, n4], n3: [n1, n2, n4], n4: [n1, n2, n3] })
  expect([own.tunnelRelaysTo(n3), own.isFitToVote(n4)]).toEqual([[n2, n4], true])
  own.step({ kind: 'accepted', peer: n4, relay: n2 })
  own.step({ kind: 'tick', elapsedMs: 50 })
  expect([own.tunnelRelaysTo(n3), own.isFitToVote(n4)]).toEqual([[n2], false])
  expect(own.health().map(({ state }) => state)).toEqual(['up', 'up', 'up', 'up'])
})

test('a node that reaches a majority only through tunnels is down, and may have none', () => {
  const own = detector([n1, n2, n3], { n2: [n1, n3], n3: [n1, n2], n4: [n1, n2, n3] })
  for (const peer of [n2, n3]) own.step({ kind: 'accepted', peer, relay: n4 })
  own.step({ kind: 'tick', elapsedMs: 50 })
  expect([own.health()[0].state, own.tunnelRelaysTo(n2)]).toEqual(['down', undefined])
})
