import { createInvitation } from '../../../api-types/invitations.ts'
import { err } from '../../../base/result.ts'
import type { Invitations, InviteRefusal } from '../../joining/invitations.ts'
import { type ApiRefusal, clusterFailure, conflict } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

export type Inviter = Pick<Invitations, 'invite'>

export function invitationRoutes(invitations: Inviter): Route[] {
  return [
    route(createInvitation, async () => {
      const invitation = await invitations.invite()
      return invitation.ok ? invitation : err(inviteRefusal(invitation.error))
    }),
  ]
}

function inviteRefusal(refusal: InviteRefusal): ApiRefusal {
  switch (refusal.kind) {
    case 'single-node':
      return conflict(
        refusal.kind,
        'This node is not in a cluster: it was started without [cluster] in its settings.',
        'Run aether cluster init --advertise <host> on the machine that runs this node, ' +
          'if you have not already. Then stop the node and start it again.',
      )
    case 'own-certificates':
      return conflict(
        refusal.kind,
        'The nodes of this cluster use manually configured certificates, ' +
          'which an invitation cannot provide.',
        'Give the new node its own certificate and the cluster secret. Start it with join = true. Then: aether cluster add <node>.',
      )
    default:
      return clusterFailure(refusal, 'Try again.')
  }
}
