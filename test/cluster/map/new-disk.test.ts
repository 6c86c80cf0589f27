import { expect, test } from 'vitest'
import {
  a,
  b,
  bounds,
  c,
  disksAreEqual,
  elect,
  node,
  outcome,
  put,
  settle,
  settleOnce,
  setUp,
  write,
} from './replica-trio.ts'

test.each([20, 200])('a new disk is no witness before it has everything: %i writes', (count) => {
  setUp('strong', { ...bounds, pageBytes: 100 })
  elect(a, 2)
  settle()
  for (let i = 0; i < count; i++) {
    const written = write(a, `w${i}`, put('x', `${i}`))
    settle([a, c])
    expect(outcome(written)).toMatch(/^2/)
  }
  node(c).loseDisk()
  node(c).start({ epoch: 2, primary: a, replicas: [a, b, c] })
  // The question of the primary, and the beginning of what the new disk then fetches.
  node(a).step({ kind: 'reached', peer: c })
  settleOnce([a, c])
  settleOnce([a, c])
  settleOnce([a, c])
  elect(b, 3, [b, c])
  settle([b, c])
  expect(node(b).isServing).toBe(false)
  elect(b, 4)
  settle()
  expect(node(b).isServing).toBe(true)
  disksAreEqual()
})

test('a disk that a partition grows to bears witness, though it hears of that late', () => {
  setUp('strong', { ...bounds, pageBytes: 100 })
  node(a).step({ kind: 'configure', placement: { epoch: 1, primary: a, replicas: [a] } })
  for (let i = 0; i < 20; i++) {
    write(a, `w${i}`, put(`${i}`))
    settle([a])
  }
  const grown = { epoch: 2, primary: a, replicas: [a, b, c], origin: a }
  for (const name of [b, c]) {
    node(name).loseDisk()
    node(name).start(undefined)
  }
  node(a).step({ kind: 'configure', placement: grown })
  for (let i = 0; i < 6; i++) settleOnce([a, b, c])
  for (const name of [b, c]) node(name).step({ kind: 'configure', placement: grown })
  node(a).stop()
  node(a).start(grown)
  for (let i = 0; i < 20; i++) {
    settle([a, b])
    for (const name of [a, b]) node(name).step({ kind: 'tick' })
  }
  expect(node(a).isServing).toBe(true)
})

test('a new disk that is asked before it knows the table fetches as soon as it does', () => {
  setUp('strong')
  elect(a, 2)
  settle()
  write(a, 'w', put('x'))
  settle()
  node(c).loseDisk()
  node(c).start(undefined)
  node(a).step({ kind: 'reached', peer: c })
  settle()
  expect(node(c).engine.records()).toEqual([])
  elect(a, 2, [c])
  settle()
  disksAreEqual()
})
