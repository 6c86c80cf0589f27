import { existsSync } from 'node:fs'
import { makeDirectory } from '../../base/directory.disk.ts'
import { errorMessage } from '../../base/text.ts'
import { logDirectory } from './paths.disk.ts'
import { TASK_INTERRUPTED } from './task-exit.ts'

/**
 * Records that a task is starting, by creating its log directory. Returns the exit to report
 * instead if the task must not start. The record prevents a second start when a node resends its
 * list after the runner has died. It needs no sync, since a node process that starts after a power
 * loss never allows the start.
 */
export function markTaskStarted(data: string, id: string) {
  const directory = logDirectory(data, id)
  if (existsSync(directory)) return TASK_INTERRUPTED
  try {
    makeDirectory(directory)
    return undefined
  } catch (cause) {
    return { reason: `cannot start: ${errorMessage(cause)}` }
  }
}
