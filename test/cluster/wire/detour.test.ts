import { expect, test } from 'vitest'
import { Detour } from '../../../src/cluster/wire/detour.ts'

function wait(detour: Detour, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) detour.tick()
}

/** Opens a tunnel, and counts the good probes until it is given up. */
function probesToReturn(detour: Detour): number {
  detour.recordTunnel()
  let probes = 1
  while (!detour.recordProbe(true)) probes++
  return probes
}

test('a link that fails again soon must pass twice as many probes, until it has lasted', () => {
  const detour = new Detour()
  expect(Array.from({ length: 6 }, () => probesToReturn(detour))).toEqual([3, 6, 12, 24, 48, 48])
  wait(detour, 100)
  expect(probesToReturn(detour)).toBe(3)
})

test('a failed probe starts the count again', () => {
  const detour = new Detour()
  detour.recordTunnel()
  const outcomes = [true, true, false, true, true, true].map((it) => detour.recordProbe(it))
  expect(outcomes).toEqual([false, false, false, false, false, true])
})

test('a link counts as cut after three losses, unless they are far apart', () => {
  const lossesAfter = (ticks: number) => {
    const detour = new Detour()
    return Array.from({ length: 4 }, () => {
      wait(detour, ticks)
      return detour.recordLoss()
    })
  }
  expect(lossesAfter(5)).toEqual([false, false, true, false])
  expect(lossesAfter(60)).toEqual([false, false, false, false])
})
