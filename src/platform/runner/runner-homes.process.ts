/** Finds the runners of a data directory, and the one that may start instances. */
import { runnerHome, usedRunnerHomes } from './paths.disk.ts'
import { readRecord } from './record.disk.ts'
import { inheritanceOf } from './system/inheritance.disk.ts'
import { listProcesses } from './system/process-table.process.ts'

export type RunnerHomes = {
  /** Its runner starts instances as this process would. It may have none yet. */
  readonly current: string
  /** The other homes. A runner there was started under other settings of the unit, or has exited. */
  readonly retired: readonly string[]
}

export async function chooseHomes(data: string): Promise<RunnerHomes> {
  const homes = usedRunnerHomes(data)
  const pids = await runningPids(homes)
  const own = inheritanceOf(process.pid)
  const isAlike = (pid: number) => (inheritanceOf(pid) ?? own) === own
  const current =
    [...pids].find(([, pid]) => isAlike(pid))?.[0] ??
    homes.find((home) => !pids.has(home)) ??
    runnerHome(data, homes.length)
  return { current, retired: homes.filter((home) => home !== current) }
}

export async function isOnlyRunner(data: string, home: string): Promise<boolean> {
  const others = usedRunnerHomes(data).filter((other) => other !== home)
  return others.length === 0 || (await runningPids(others)).size === 0
}

/** Returns the process ids of the runners that are running, by their homes. */
async function runningPids(homes: readonly string[]): Promise<Map<string, number>> {
  const table = await listProcesses().catch(() => [])
  const pids = homes.flatMap((home) => {
    const { runner } = readRecord(home)
    const found = table.find(({ pid, start }) => pid === runner?.pid && start === runner.start)
    return found === undefined ? [] : [[home, found.pid] as const]
  })
  return new Map(pids)
}
