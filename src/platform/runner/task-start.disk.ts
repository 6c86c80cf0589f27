import { existsSync } from 'node:fs'
import { makeDirectory } from '../../base/directory.disk.ts'
import { errorMessage } from '../../base/text.ts'
import { logDirectory } from './paths.disk.ts'
import { TASK_INTERRUPTED } from './task-exit.ts'

/**
 * Records that a task is starting, by creating its log directory. Returns the exit to report
 * instead if the task must not start. The record prevents a second start when a node resends its
 * list after the runner has died. It needs no sync: a power loss restarts the node too, and a node
 * never sets `mayStart` for a task that it claimed before its restart.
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
