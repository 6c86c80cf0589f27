import { expect, test } from 'vitest'
import { Pressure } from '../../../../src/platform/runner/system/pressure.ts'

/** Two cores, measured once a second. `pass` takes the cores that each instance uses, and says whether the pressure is high then. */
function machine() {
  const pressure = new Pressure(2)
  const totals = new Map<string, number>()
  let nowMs = 0
  const pass = (seconds: number, loads: Record<string, number>) => {
    for (let second = 0; second < seconds; second++) {
      nowMs += 1_000
      for (const [id, load] of Object.entries(loads)) {
        totals.set(id, (totals.get(id) ?? 0) + load * 1_000)
      }
      pressure.recordSample(new Map(totals), nowMs)
    }
    return pressure.isHigh
  }
  return { pressure, pass }
}

test('is high until the instances have been calm for five seconds', () => {
  const { pressure, pass } = machine()
  expect(pressure.isHigh).toBe(true)
  expect(pass(5, { a: 0.4 })).toBe(true)
  expect(pass(1, { a: 0.4 })).toBe(false)
})

test('rises within a second, by what all instances take together', () => {
  const { pass } = machine()
  expect(pass(10, { a: 0.2, b: 0.2, c: 0 })).toBe(false)
  expect(pass(1, { a: 0.2, b: 0.2, c: 0.2 })).toBe(true)
  expect(pass(4, { a: 0 })).toBe(true)
  expect(pass(1, { a: 0 })).toBe(false)
})

test('is not lowered by an instance whose time has gone back', () => {
  const { pass } = machine()
  expect(pass(100, { a: 0.2, b: 0.2 })).toBe(false)
  expect(pass(1, { a: -10, b: 1 })).toBe(true)
})

test('rises when it is told to, and needs five calm seconds again', () => {
  const { pressure, pass } = machine()
  expect(pass(10, { a: 0 })).toBe(false)
  pressure.raise()
  expect(pressure.isHigh).toBe(true)
  expect(pass(5, { a: 0 })).toBe(true)
  expect(pass(1, { a: 0 })).toBe(false)
})
