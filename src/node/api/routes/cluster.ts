import {
  acceptLoss,
  addMember,
  getCluster,
  removeMember,
  restartMember,
} from '../../../api-types/cluster.ts'
import type { NodeId } from '../../../base/ids.ts'
import { err, ok } from '../../../base/result.ts'
import type { ClusterAdmin } from '../../../cluster/membership/index.ts'
import { unanswered } from '../api-refusal.ts'
import { addRefusal, removeRefusal, restartRefusal } from '../cluster-refusal.ts'
import type { RestartRequests } from '../restart-requests.ts'
import { type Route, route } from '../route.ts'

/** A change is answered when it is committed. */
export function clusterRoutes(admin: ClusterAdmin, restarts: RestartRequests): Route[] {
  return [
    route(getCluster, () => ok(admin.status())),

    route(addMember, async ({ body }) => {
      const id = body.id as NodeId
      const added = await admin.add(id)
      return added.ok ? added : err(addRefusal(id, added.error))
    }),

    route(removeMember, async ({ params }) => {
      const id = params.id as NodeId
      const removed = await admin.remove(id)
      return removed.ok ? removed : err(removeRefusal(id, removed.error))
    }),

    route(restartMember, async ({ body }) => {
      const node = body.node as NodeId
      const { members } = admin.status()
      const ids = members.map(({ id }) => id)
      const member = members.find(({ id }) => id === node)
      if (member === undefined) {
        return err(restartRefusal(node, { kind: 'not-a-member', members: ids }))
      }
      const boot = body.boot ?? member.vitals?.boot
      if (member.state === 'down' || boot === undefined) {
        return err(restartRefusal(node, { kind: 'down' }))
      }
      const requested = await restarts.request(node, boot, ids)
      return requested.ok ? ok({ node, boot }) : err(restartRefusal(node, requested.error))
    }),

    route(acceptLoss, async () => {
      const accepted = await admin.acceptLoss()
      return accepted.ok ? accepted : err(unanswered(accepted.error, 'Try again.'))
    }),
  ]
}
