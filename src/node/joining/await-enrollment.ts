/** Delays the startup of a node whose data directory does not belong to a cluster yet. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isEnrolled } from '../../cluster/membership/enrollment.disk.ts'
import { localDisk } from '../../storage/disk.ts'
import type { Config } from '../config/config.ts'

/** Poll interval, short enough that the operator notices no delay after running the command. */
const POLL_MS = 250

/**
 * Reports whether the node must wait for enrollment. Returns false for an unreadable directory, so
 * that startup continues and reports the error.
 */
export async function awaitsEnrollment({ cluster, data }: Config): Promise<boolean> {
  if (cluster?.needsEnrollment !== true) return false
  try {
    return !(await isEnrolled(localDisk, data))
  } catch {
    return false
  }
}

/**
 * Waits for enrollment without opening the directory or a port, so that `cluster init` and `join`
 * can run and a disk can be mounted. Resolves with false if a stop signal arrives.
 */
export async function waitUntilEnrolled(
  config: Config,
  stopSignals: readonly NodeJS.Signals[],
): Promise<boolean> {
  let isStopped = false
  const stop = () => {
    isStopped = true
  }
  for (const signal of stopSignals) process.on(signal, stop)
  while (!isStopped && (await awaitsEnrollment(config))) await sleep(POLL_MS)
  for (const signal of stopSignals) process.off(signal, stop)
  return !isStopped
}
