import * as z from 'zod/mini'
import { endpoint } from './endpoint.ts'

export const createInvitation = endpoint({
  method: 'POST',
  path: '/cluster/invitations',
  summary:
    'Create an invitation that lets one machine fetch the cluster keys and join the cluster; valid for one hour',
  right: 'administer',
  audit: { action: 'create', subject: 'invitation for a node' },
  status: 201,
  response: z.object({ invitation: z.string(), expiresMs: z.number() }),
})
