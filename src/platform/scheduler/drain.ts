import type { NodeId } from '../../base/ids.ts'
import { shellWord } from '../../base/shell-word.ts'
import { requiredServices } from '../agent/workloads.ts'
import { listDirectories } from '../data/directory-list.ts'
import { holdsRows } from '../services/placement.ts'
import { type Records, sliceOf } from '../state/records.ts'
import { unfinishedTasks } from '../state/task-record.ts'

/** Describes what still has to leave a draining node. Returns undefined if it can be removed. */
export function remainingOn(node: NodeId, records: Records): string | undefined {
  const instances = [...records.assignments].flatMap(([name, { record }]) =>
    record.instances
      .filter((instance) => instance.node === node)
      .map(({ id, build }) => {
        const { hasData } = sliceOf(records.blueprints.get(name)?.record, build) ?? {}
        return hasData ? `${id} (it has data and cannot be moved)` : id
      }),
  )
  const detached = [...records.directories.keys()]
    .flatMap((blueprint) => listDirectories(blueprint, records))
    .filter((directory) => directory.node === node && directory.state === 'detached')
    .map(
      ({ id }) =>
        `a data directory that no instance uses (aether blueprint delete-data ${shellWord(id)})`,
    )
  const required = requiredServices(records)
  const services = [...records.placements].flatMap(([service, { record }]) =>
    required.has(service) && holdsRows(record, node) ? `the data of ${service}` : [],
  )
  const tasks = unfinishedTasks(records.tasks).flatMap((task) =>
    task.node === node ? task.id : [],
  )
  const remaining = [...instances, ...tasks, ...detached, ...services]
  return remaining.length === 0 ? undefined : remaining.join(', ')
}
