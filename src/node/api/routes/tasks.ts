import { getTask, listTasks, runTask, stopTask } from '../../../api-types/tasks.ts'
import { err, ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { fromPlatform, platformRefusal } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'
import { unknownBlueprint, visibleTask } from '../viewers.ts'
import { authorOf } from './blueprints.ts'

/** Returns the routes for tasks. `Tasks` audits the changes, with the task's id and arguments. */
export function taskRoutes({ tasks, state, deployments }: Platform): Route[] {
  return [
    route(runTask, async ({ params: { name }, body, exchange }) =>
      fromPlatform(await tasks.run(name, body, authorOf(exchange))),
    ),

    route(listTasks, async ({ params: { name }, principal }) => {
      // Users check this list before they repeat a task, so it must not be stale.
      const read = await state.read()
      if (!read.ok) return err(platformRefusal({ kind: 'unavailable', detail: read.error.reason }))
      if (!read.value.blueprints.has(name))
        return err(unknownBlueprint({ deployments }, name, principal))
      return ok({ tasks: tasks.list(name).map((task) => visibleTask(task, principal)) })
    }),

    route(getTask, async ({ params: { name, id }, query: { file = 1, offset = 0 }, principal }) => {
      const page = await tasks.output(name, id, { file, offset })
      if (!page.ok) return fromPlatform(page)
      return ok({ ...page.value, task: visibleTask(page.value.task, principal) })
    }),

    route(stopTask, async ({ params: { name, id }, exchange }) =>
      fromPlatform(await tasks.stop(name, id, authorOf(exchange))),
    ),
  ]
}
