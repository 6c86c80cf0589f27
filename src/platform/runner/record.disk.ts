import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runnerDirectory } from './paths.disk.ts'
import type { Identity } from './system/family.ts'

/**
 * The processes of a data directory: its runner, and all that its instances have started. The
 * record outlives them, so that none is orphaned.
 */
export type ProcessRecord = {
  readonly runner: Identity | undefined
  readonly instances: readonly Identity[]
}

export function readRecord(data: string): ProcessRecord {
  try {
    return JSON.parse(readFileSync(recordPath(data), 'utf8'))
  } catch {
    return { runner: undefined, instances: [] }
  }
}

/** Whether it could be written: on a full disk it cannot. */
export function writeRecord(data: string, { runner, instances }: ProcessRecord): boolean {
  const path = recordPath(data)
  const identify = ({ pid, start }: Identity) => ({ pid, start })
  const record = { runner: runner && identify(runner), instances: instances.map(identify) }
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
