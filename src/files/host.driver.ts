import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SliceContext } from 'aether/slice'
import { deletionClockOf } from '../base/deletion-clock.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import type { Host } from './store/host.ts'

type Given = Pick<
  SliceContext,
  'environment' | 'blobs' | 'clock' | 'deletionClock' | 'newRequestId' | 'auditPurge'
> &
  Pick<Host, 'map'>

export function hostOf(given: Given): Host {
  const { environment, map, blobs, clock, newRequestId } = given
  return {
    node: environment.node,
    map,
    blobs,
    nowMs: () => clock.nowMs(),
    deletionClock: deletionClockOf(given),
    auditPurge: (subject, detail) => given.auditPurge?.(subject, detail),
    newId() {
      // The first and the last group of a UUID are all random.
      const random = randomUUID().replace(/-.*-/, '')
      return Math.floor(clock.nowMs()).toString(16).padStart(12, '0') + random
    },
    newRequestId,
    backOff: (maxMs) => sleep(Math.random() * maxMs),
    every: systemClock.every,
  }
}
