import { expect, test } from 'vitest'
import { Detector } from '../../../src/cluster/membership/detector.ts'
import { nodeLinks } from '../../../src/cluster/membership/node-links.ts'

const NODES = ['a', 'b', 'c']

/** The links as `c` sees them, after the others have said for a while whom they hear. */
function linksAtC(hears: Record<string, string[]>, { clear = '', vitals = undefined } = {}) {
  const detector = new Detector('c')
  detector.step({ kind: 'members', members: NODES, voters: NODES })
  for (let ms = 0; ms < 10_000; ms += 200) {
    for (const [from, heard] of Object.entries(hears)) {
      const heartbeat = { hears: heard, steady: [], vitals: from === 'a' ? vitals : undefined }
      detector.step({ kind: 'heartbeat', from, heartbeat })
    }
    detector.step({ kind: 'tick', elapsedMs: 200 })
  }
  return nodeLinks({
    self: 'c',
    members: NODES.map((id) => ({ id, address: `${id}.test:8090` })),
    health: detector.health(),
    hears: (listener, sender) => detector.hears(listener, sender),
    relayOf: (listener, sender) => detector.relayOf(listener, sender),
    linkTo: (to, address) => {
      const state = detector.hasContactWith(to) ? 'up' : 'failing'
      return { from: 'c', to, address, isEncrypted: to !== clear, state }
    },
  })
}

const named = (links) => links.map(({ from, address }) => `${from} to ${address}`)
const failing = (links) => named(links.filter(({ state }) => state === 'failing'))

test('the third node names a cut between the two others', () => {
  const whole = linksAtC({ a: ['b', 'c'], b: ['a', 'c'] })
  expect(whole.map(({ state }) => state)).toEqual(Array(6).fill('up'))
  expect(failing(linksAtC({ a: ['c'], b: ['c'] }))).toEqual([
    'a to b.test:8090',
    'b to a.test:8090',
  ])
})

test('a tunnelled link still fails, and names its relay', () => {
  const vitals = { tunnels: [{ from: 'b', through: 'c' }] }
  const links = linksAtC({ a: ['b', 'c'], b: ['a', 'c'] }, { vitals })
  expect(links.filter(({ state }) => state !== 'up')).toMatchObject([
    { from: 'b', to: 'a', state: 'failing', through: 'c' },
  ])
})

test('a closed port is named, although its member counts as down', () => {
  expect(failing(linksAtC({ a: [], b: ['a', 'c'] }))).toEqual([
    'b to a.test:8090',
    'c to a.test:8090',
  ])
})

test('a member that is off or has withdrawn has no links', () => {
  const rest = ['b to c.test:8090', 'c to b.test:8090']
  expect(named(linksAtC({ b: ['c'] }))).toEqual(rest)
  const vitals = { isWithdrawn: true }
  expect(named(linksAtC({ a: [], b: ['a', 'c'] }, { vitals }))).toEqual(rest)
})

test('all links of a member that cannot encrypt are in the clear', () => {
  const links = linksAtC({ a: ['b', 'c'], b: ['a', 'c'] }, { clear: 'a' })
  expect(named(links.filter(({ isEncrypted }) => isEncrypted))).toEqual([
    'b to c.test:8090',
    'c to b.test:8090',
  ])
})
