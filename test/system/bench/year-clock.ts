/**
 * Preloaded into the node of `npm run bench -- year`. It moves the node's clock, and reports its
 * costs. The date and the uptime advance together, as after a suspend, so the node sees no jump.
 */
import { createServer } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { writeHeapSnapshot } from 'node:v8'
import { isMainThread } from 'node:worker_threads'
import { Level } from 'level'

/** Longer timers belong to the hourly and daily jobs. */
const LONG_TIMER_MS = 30_000

/** The storage engine checks at this interval whether it is idle. A night gives it an hour. */
const IDLE_CHECK_MS = 10_000
const IDLE_CHECKS_PER_NIGHT = 360

/** The node reads its clocks every second. */
const CLOCK_READ_MS = 1_200

const HEAP_SAMPLES = 4
const HEAP_SAMPLE_MS = 300

const real = { setTimeout, clearTimeout, setInterval, now: Date.now, uptime: os.uptime }
const longTimers = new Map<unknown, () => void>()
const idleChecks: (() => void)[] = []
let aheadMs = Number(process.env.YEAR_AHEAD_MS ?? 0)

Date.now = () => real.now() + aheadMs
globalThis.Date = new Proxy(Date, {
  construct: (RealDate, args) => new RealDate(...(args.length > 0 ? args : [Date.now()])),
})
os.uptime = () => real.uptime() + aheadMs / 1_000
syncBuiltinESMExports()

globalThis.setTimeout = Object.assign((run, ms, ...args) => {
  if (!(ms >= LONG_TIMER_MS)) return real.setTimeout(run, ms, ...args)
  const fire = () => {
    clearTimeout(timer)
    run(...args)
  }
  const timer = real.setTimeout(fire, ms)
  longTimers.set(timer, fire)
  return timer
}, real.setTimeout)

globalThis.clearTimeout = (timer) => {
  longTimers.delete(timer)
  real.clearTimeout(timer)
}

globalThis.setInterval = (run, ms, ...args) => {
  if (ms === IDLE_CHECK_MS) idleChecks.push(run)
  return real.setInterval(run, ms, ...args)
}

let scannedEntries = 0
const { iterator } = Level.prototype
Level.prototype.iterator = function (...options) {
  const opened = iterator.apply(this, options)
  const nextv = opened.nextv.bind(opened)
  opened.nextv = async (...sizes) => {
    const entries = await nextv(...sizes)
    scannedEntries += entries.length
    return entries
  }
  return opened
}

const COMMANDS = {
  async advance(ms: string) {
    aheadMs += Number(ms)
    await sleep(CLOCK_READ_MS)
    for (const timer of [...longTimers.keys()]) longTimers.get(timer)?.()
  },
  async night() {
    for (let count = 0; count < IDLE_CHECKS_PER_NIGHT; count++) {
      for (const check of idleChecks) check()
    }
  },
  /** Unlike CPU time, the utilization also shows work that waits for a core. */
  async activity(ms: string) {
    const [loop, cpu] = [performance.eventLoopUtilization(), process.cpuUsage()]
    await sleep(Number(ms))
    const { user, system } = process.cpuUsage(cpu)
    const { utilization } = performance.eventLoopUtilization(loop)
    return { utilization, cpuMs: (user + system) / 1_000 }
  },
  async totals() {
    const { user, system } = process.cpuUsage()
    return { cpuMs: (user + system) / 1_000, scannedEntries }
  },
  /** Takes the least of several samples, since a running job holds objects too. */
  async heap() {
    const samples: number[] = []
    while (samples.length < HEAP_SAMPLES) {
      await globalThis.gc({ type: 'major', execution: 'async' })
      samples.push(process.memoryUsage().heapUsed)
      await sleep(HEAP_SAMPLE_MS)
    }
    return { heapBytes: Math.min(...samples) }
  },
  snapshot: async (path: string) => writeHeapSnapshot(path),
}

const socket = process.env.YEAR_SOCKET
delete process.env.YEAR_SOCKET
if (isMainThread && socket !== undefined) {
  const server = createServer(async ({ url }, response) => {
    const [name, argument] = url.slice(1).split('?')
    response.end(JSON.stringify((await COMMANDS[name](argument)) ?? null))
  })
  server.listen(socket).unref()
}
