import * as z from 'zod/mini'
import { BYTES, endpoint, type Infer } from './endpoint.ts'

/** A secret's metadata. The endpoints below never return a secret's value. */
const Secret = z.object({
  name: z.string(),
  changedMs: z.number(),
  /** The revisions that still use an earlier value, each with the time when that value was set. */
  oldValues: z.optional(
    z.array(z.object({ blueprint: z.string(), revision: z.number(), changedMs: z.number() })),
  ),
})
export type Secret = Infer<typeof Secret>

export const listSecrets = endpoint({
  method: 'GET',
  path: '/secrets',
  summary: 'List the names of all secrets',
  right: 'administer',
  response: z.object({ secrets: z.array(Secret) }),
})

export const setSecret = endpoint({
  method: 'PUT',
  path: '/secrets/{name}',
  summary: 'Set a secret. The request body is the value, as text or binary data',
  right: 'administer',
  audit: { action: 'set', subject: 'secret {name}' },
  body: BYTES,
  response: Secret,
})

export const deleteSecret = endpoint({
  method: 'DELETE',
  path: '/secrets/{name}',
  summary: 'Delete a secret',
  right: 'administer',
  audit: { action: 'delete', subject: 'secret {name}' },
  response: Secret,
})
