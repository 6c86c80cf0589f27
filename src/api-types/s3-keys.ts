/** Endpoints that rotate a blueprint's S3 key. The `files` service shows the current key. */
import * as z from 'zod/mini'
import { endpoint } from './endpoint.ts'

/** Result of a key change. `instances` lists the instances that may still use the old key. */
const KeyChange = z.object({ blueprint: z.string(), instances: z.array(z.string()) })

export const rotateS3Key = endpoint({
  method: 'POST',
  path: '/blueprints/{name}/s3-key',
  summary: "Rotate a blueprint's S3 key; the old key stays valid until it is retired",
  right: 'administer',
  audit: { action: 'rotate', subject: 'S3 key of {name}' },
  status: 201,
  response: KeyChange,
})

export const retireS3Key = endpoint({
  method: 'DELETE',
  path: '/blueprints/{name}/s3-key/previous',
  summary: "Revoke a blueprint's old S3 key",
  right: 'administer',
  audit: { action: 'retire', subject: 'old S3 key of {name}' },
  query: z.object({ force: z.optional(z.stringbool()) }),
  response: KeyChange,
})
