import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runnerDirectory } from './paths.disk.ts'
import type { Identity } from './system/family.ts'

/**
 * The processes of a runner and its instances. The record is stored on disk, so that orphaned
 * processes can be found and killed later.
 */
export type ProcessRecord = {
  readonly runner: Identity | undefined
  readonly instances: readonly Identity[]
  /** Whether the runner knows `InstanceSpec.isolation`. Runners before 0.12.0 omit it. */
  readonly canIsolate?: boolean
}

export function readRecord(data: string): ProcessRecord {
  try {
    return JSON.parse(readFileSync(recordPath(data), 'utf8'))
  } catch {
    return { runner: undefined, instances: [] }
  }
}

/** Writes the record atomically. Returns false if that fails, as on a full disk. */
export function writeRecord(data: string, { runner, instances }: ProcessRecord): boolean {
  const path = recordPath(data)
  const identify = ({ pid, start }: Identity) => ({ pid, start })
  const record = {
    runner: runner && identify(runner),
    instances: instances.map(identify),
    canIsolate: true,
  }
  try {
    writeFileSync(`${path}.part`, JSON.stringify(record), { mode: 0o600 })
    renameSync(`${path}.part`, path)
    return true
  } catch {
    return false
  }
}

function recordPath(data: string): string {
  return join(runnerDirectory(data), 'processes.json')
}
