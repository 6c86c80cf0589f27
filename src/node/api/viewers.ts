/** Keeps a blueprint's settings, and other blueprints' names, from callers who may only view it. */
import type { Task } from '../../api-types/tasks.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { Principal } from '../../slice/index.ts'
import { isAllowed } from '../access/rights.ts'
import type { ApiRefusal } from './api-refusal.ts'
import { platformRefusal } from './platform-refusal.ts'

export function isOnlyViewer(principal: Principal, name: string): boolean {
  return !isAllowed(principal, 'release', { name })
}

/** Removes a task's arguments for a viewer, since they may come from the blueprint's text. */
export function visibleTask(task: Task, principal: Principal): Task {
  return isOnlyViewer(principal, task.blueprint) ? { ...task, args: [] } : task
}

export function unknownBlueprint(
  { deployments }: Pick<Platform, 'deployments'>,
  name: string,
  principal: Principal,
): ApiRefusal {
  if (!isOnlyViewer(principal, name)) return platformRefusal(deployments.unknown(name))
  return platformRefusal({ kind: 'not-found', detail: `there is no blueprint "${name}"` })
}
