import { setImmediate, setTimeout } from 'node:timers/promises'
import type { EventLoop } from './pace.ts'

export const systemEventLoop: EventLoop = {
  nowMs: () => performance.now(),
  nextTurn: () => setImmediate(),
  async utilizationDuring(ms) {
    const before = performance.eventLoopUtilization()
    await setTimeout(ms)
    return performance.eventLoopUtilization(before).utilization
  },
}
