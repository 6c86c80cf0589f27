/** Finds the slices whose instances all run on one node, as after a single server has grown. */
import type { BlueprintStatus, SliceSummary } from '../../api-types/blueprints.ts'
import type { NodeId } from '../../base/ids.ts'
import { shellWord } from '../../base/shell-word.ts'
import { directoriesFor, directoriesOf } from '../data/directories.ts'
import type { DeployedSlice } from '../state/records.ts'
import { acceptsInstances } from './placer.ts'
import { placerOf, type World, wantedOf } from './scheduler.ts'

type Cluster = Omit<World, 'isActive'>

/** Returns a blueprint's slices, with `soleNode` for those that another node could share. */
export function withSoleNodes(
  { name, slices }: Pick<BlueprintStatus, 'name' | 'slices'>,
  cluster: Cluster,
): readonly SliceSummary[] {
  const record = cluster.blueprints.get(name)?.record
  // A rollout is still placing instances, and allows no restart.
  if (record === undefined || record.state === 'changing') return slices
  const assigned = cluster.assignments.get(name)?.record.instances ?? []
  return slices.map((summary) => {
    const slice = record.desired.slices.find((it) => it.name === summary.name)
    const nodes = assigned
      .filter((it) => it.slice === slice?.name && it.build === slice.build && !it.isLeaving)
      .map(({ node }) => node)
    const [node] = nodes
    if (slice === undefined || node === undefined) return summary
    if (nodes.length === 1 || nodes.some((other) => other !== node)) return summary
    if (!cluster.hosts.some((host) => host.id !== node && acceptsInstances(host))) return summary
    const steps = [
      ...(record.canary === undefined ? [] : ['promote or roll back the canary']),
      ...roomSteps(slice, node, cluster),
      spreadingStep(name, slice, cluster),
    ]
    return { ...summary, soleNode: { node, advice: steps.join(', then ') } }
  })
}

/** Says what the nodes lack, unless the scheduler would now use a second node for the slice. */
function roomSteps(slice: DeployedSlice, node: NodeId, cluster: Cluster): string[] {
  const wanted = wantedOf(slice)
  const trial = placerOf(cluster)
  const restarted = { ...wanted, build: `${wanted.build} restarted` }
  const [first, second] = slice.hasData
    ? [node, trial.reserve(wanted)]
    : [trial.reserve(restarted), trial.reserve(restarted)]
  if (second !== undefined && second !== first) return []
  const placer = placerOf(cluster)
  const obstacles = cluster.hosts.filter(acceptsInstances).flatMap(({ id }) => {
    const obstacle = placer.obstacleOn(id, wanted)
    return obstacle === undefined ? [] : `${id} ${obstacle}`
  })
  const reasons = obstacles.length === 0 ? '' : ` (${obstacles.join('; ')})`
  return [`prepare another node for it${reasons}`]
}

function spreadingStep(name: string, slice: DeployedSlice, cluster: Cluster): string {
  const quotedSlice = `${shellWord(name)} ${shellWord(slice.name)}`
  if (!slice.hasData) return `spread them: aether blueprint restart ${quotedSlice}`
  // Detached directories are attached again first, on the node that has them.
  const directories = directoriesFor(slice.name, Infinity, directoriesOf(name, cluster))
  const count = Math.max(slice.instances, directories.length) + 1
  return `add an instance with an empty data directory, since data never moves: aether blueprint scale ${quotedSlice} ${shellWord(count)}`
}
