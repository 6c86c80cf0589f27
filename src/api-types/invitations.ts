import * as z from 'zod/mini'
import { endpoint } from './endpoint.ts'

export const createInvitation = endpoint({
  method: 'POST',
  path: '/cluster/invitations',
  summary: 'Create an invitation that lets one machine get the keys and join within an hour',
  right: 'administer',
  audit: { action: 'create', subject: 'invitation for a node' },
  status: 201,
  response: z.object({ invitation: z.string(), expiresMs: z.number() }),
})
