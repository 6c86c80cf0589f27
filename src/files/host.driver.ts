import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SliceContext } from 'aether/slice'
import { deletionClockOf } from '../base/deletion-clock.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import type { Host } from './store/host.ts'

type HostContext = Pick<
  SliceContext,
  'environment' | 'blobs' | 'clock' | 'deletionClock' | 'newRequestId' | 'auditPurge'
> &
  Pick<Host, 'map'>

export function hostOf(context: HostContext): Host {
  const { environment, map, blobs, clock, newRequestId } = context
  return {
    node: environment.node,
    map,
    blobs,
    nowMs: () => clock.nowMs(),
    deletionClock: deletionClockOf(context),
    auditPurge: (subject, detail) => context.auditPurge?.(subject, detail),
    newId() {
      // Keep the first and last groups of the UUID, which are fully random.
      const random = randomUUID().replace(/-.*-/, '')
      const time = Math.floor(clock.nowMs()).toString(16).padStart(12, '0')
      return time + random
    },
    newRequestId,
    backOff: (maxMs) => sleep(Math.random() * maxMs),
    every: systemClock.every,
  }
}
