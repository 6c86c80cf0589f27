/** Holds back a node whose data directory belongs to no cluster yet. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isEnrolled } from '../../cluster/membership/enrollment.disk.ts'
import { localDisk } from '../../storage/disk.ts'
import type { Config } from '../config/config.ts'

/** Unnoticeable to the operator who has just run the command. */
const POLL_MS = 250

const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const

/** An unreadable directory is left to the start, which explains it. */
export async function awaitsEnrollment({ cluster, data }: Config): Promise<boolean> {
  return cluster?.needsEnrollment === true && !(await isEnrolled(localDisk, data).catch(() => true))
}

/**
 * Waits without opening the directory or a port, so that `cluster init` and `join` can run, and a
 * disk can be mounted. Resolves with false after a signal to stop.
 */
export async function untilEnrolled(config: Config): Promise<boolean> {
  let isStopped = false
  const stop = () => {
    isStopped = true
  }
  for (const signal of STOP_SIGNALS) process.on(signal, stop)
  while (!isStopped && (await awaitsEnrollment(config))) await sleep(POLL_MS)
  for (const signal of STOP_SIGNALS) process.off(signal, stop)
  return !isStopped
}
