/** Finds the runners of a data directory, and chooses the runner that may start instances. */
import { runnerHome, usedRunnerHomes } from './paths.disk.ts'
import { readRecord } from './record.disk.ts'
import { readInheritedAttributes } from './system/inheritance.disk.ts'
import { listProcesses } from './system/process-table.process.ts'

export type RunnerHomes = {
  /** Home whose runner has the same user and limits as this process. It may have no runner yet. */
  readonly current: string
  /** All other homes. Their runners were started with other unit settings, or have exited. */
  readonly retired: readonly string[]
  /** The retired homes whose runner only cannot isolate, and so may keep its listening ports. */
  readonly listening: readonly string[]
}

/**
 * Chooses the current home: that of a compatible runner, else a home without a runner, else a new
 * home. Rejects if the processes cannot be listed.
 */
export async function chooseHomes(data: string, mustIsolate = false): Promise<RunnerHomes> {
  const homes = usedRunnerHomes(data)
  const pids = await runningPids(homes)
  const ownAttributes = readInheritedAttributes(process.pid)
  const isCompatible = (pid: number) => {
    const attributes = readInheritedAttributes(pid)
    // A runner that cannot be inspected is assumed to be compatible.
    return attributes === undefined || attributes === ownAttributes
  }
  const alike = [...pids].flatMap(([home, pid]) => (isCompatible(pid) ? home : []))
  const listening = alike.filter((home) => mustIsolate && !readRecord(home).canIsolate)
  const compatible = alike.find((home) => !listening.includes(home))
  const vacant = homes.find((home) => !pids.has(home))
  const current = compatible ?? vacant ?? runnerHome(data, homes.length)
  return { current, retired: homes.filter((home) => home !== current), listening }
}

/** Reports whether no other home has a runner. Returns false if that cannot be determined. */
export async function isOnlyRunner(data: string, home: string): Promise<boolean> {
  const others = usedRunnerHomes(data).filter((other) => other !== home)
  const pids = await runningPids(others).catch(() => undefined)
  return pids?.size === 0
}

/** Returns the pid of each running runner, by home. */
async function runningPids(homes: readonly string[]): Promise<Map<string, number>> {
  const recorded = homes.map((home) => ({ home, runner: readRecord(home).runner }))
  if (recorded.every(({ runner }) => runner === undefined)) return new Map()
  const table = await listProcesses()
  const pids = recorded.flatMap(({ home, runner }) => {
    const found = table.find(({ pid, start }) => pid === runner?.pid && start === runner.start)
    return found === undefined ? [] : [[home, found.pid] as const]
  })
  return new Map(pids)
}
