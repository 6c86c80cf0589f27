import {
  acceptLoss,
  addMember,
  cancelDrain,
  checkMemberRestart,
  drainMember,
  getCluster,
  removeMember,
  restartMember,
  setReplicas,
} from '../../../api-types/cluster.ts'
import type { NodeId } from '../../../base/ids.ts'
import { err, ok } from '../../../base/result.ts'
import type { Cluster } from '../../../cluster/cluster.driver.ts'
import type { ClusterAdmin, ClusterStatus } from '../../../cluster/membership/index.ts'
import type { Services } from '../../../platform/services/services.driver.ts'
import { type ApiRefusal, clusterFailure } from '../api-refusal.ts'
import {
  addRefusal,
  drainRefusal,
  moveRefusal,
  removeRefusal,
  restartRefusal,
  withQuorumAdvice,
} from '../cluster-refusal.ts'
import type { RestartRequests } from '../restart-requests.ts'
import { type Route, route } from '../route.ts'

/** Returns the cluster administration routes. They respond once a change is committed. */
export function clusterRoutes(
  admin: ClusterAdmin,
  restarts: RestartRequests,
  cluster: Pick<Cluster, 'clockStatus' | 'keyStatus' | 'barrierReason'>,
  services: Pick<Services, 'serving'>,
): Route[] {
  const statusResponse = (status: ClusterStatus) => {
    const serving = services.serving()
    const serviceOutages = serving.flatMap(({ service, outages }) =>
      outages.map((outage) => ({ service, ...outage })),
    )
    const links = [...admin.links(), ...serving.flatMap((service) => service.links)]
    const [clocks, keys] = [cluster.clockStatus(), cluster.keyStatus()]
    return ok({ ...status, clocks, keys, serviceOutages, links, barrier: cluster.barrierReason() })
  }
  const reject = (refusal: ApiRefusal) => err(withQuorumAdvice(refusal, admin.status().hasQuorum))
  const setDraining = async (id: NodeId, isDraining: boolean) => {
    const refusal = await admin.data.setDraining(id, isDraining)
    return refusal ? err(drainRefusal(id, refusal)) : statusResponse(admin.status())
  }
  return [
    route(getCluster, () => statusResponse(admin.status())),

    route(addMember, async ({ body }) => {
      const id = body.id as NodeId
      const added = await admin.add(id)
      return added.ok ? statusResponse(added.value) : reject(addRefusal(id, added.error))
    }),

    route(removeMember, async ({ params, query }) => {
      const id = params.id as NodeId
      const removed = await admin.remove(id, query.force)
      if (removed.ok) return statusResponse(removed.value)
      const isUp = admin.status().members.some((it) => it.id === id && it.state === 'up')
      return reject(removeRefusal(id, removed.error, isUp))
    }),

    route(drainMember, ({ params }) => setDraining(params.id as NodeId, true)),

    route(cancelDrain, ({ params }) => setDraining(params.id as NodeId, false)),

    route(setReplicas, async ({ body, audit }) => {
      const before = admin.status().partitions?.replicas ?? 'the default'
      const refusal = await admin.data.setReplicas(body.count)
      if (!refusal) await audit(`replica count ${body.count}`, { detail: `from ${before}` })
      return refusal ? err(moveRefusal(refusal)) : statusResponse(admin.status())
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

    route(checkMemberRestart, async ({ params }) => {
      const id = params.id as NodeId
      const members = admin.status().members.map((member) => member.id)
      if (!members.includes(id)) return err(restartRefusal(id, { kind: 'not-a-member', members }))
      const checked = await restarts.check(id)
      return checked.ok ? checked : err(restartRefusal(id, checked.error))
    }),

    route(acceptLoss, async () => {
      const refusal = await admin.data.acceptLoss()
      return refusal ? err(clusterFailure(refusal, 'Try again.')) : statusResponse(admin.status())
    }),
  ]
}
