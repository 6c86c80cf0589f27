import * as z from 'zod/mini'
import { RESOURCE_NAME } from '../base/names.ts'
import { endpoint, type Infer, Word } from './endpoint.ts'

export const WebhookEvent = z.enum(['deploy', 'delete', 'advisory'])
export type WebhookEvent = Infer<typeof WebhookEvent>

/** Events sent to a webhook that does not specify any. */
export const DEFAULT_EVENTS: readonly WebhookEvent[] = ['deploy', 'delete']

const Name = z
  .string()
  .check(
    z.regex(RESOURCE_NAME, 'must contain only lowercase letters, digits, - and _ (at most 63)'),
  )

const Webhook = z.object({
  name: Word,
  /** The URL's origin. The rest of the URL is omitted, because it may contain a secret. */
  origin: z.string(),
  /** SHA-256 of the URL in hex, so that a client can compare the URL without receiving it. */
  urlSha256: z.optional(z.string()),
  events: z.array(WebhookEvent),
  repository: z.optional(z.string()),
  groupId: z.optional(z.string()),
  createdMs: z.number(),
})

export const WebhookStatus = z.extend(Webhook, {
  /** Number of undelivered messages, capped at 1,000. */
  pending: z.int(),
  lastAttempt: z.optional(z.object({ timeMs: z.number(), error: z.optional(z.string()) })),
})
export type WebhookStatus = Infer<typeof WebhookStatus>

export const listWebhooks = endpoint({
  method: 'GET',
  path: '/webhooks',
  summary: 'List webhooks and their delivery status',
  right: 'administer',
  response: z.object({ webhooks: z.array(WebhookStatus) }),
})

export const addWebhook = endpoint({
  method: 'POST',
  path: '/webhooks',
  summary: 'Add a webhook; its signing secret is returned only in this response',
  right: 'administer',
  audit: { action: 'add', subject: 'webhook {name}' },
  body: z.strictObject({
    name: Name,
    url: z
      .url({ protocol: /^https?$/, error: 'must be an http or https URL' })
      .check(z.maxLength(2_000)),
    events: z.optional(z.array(WebhookEvent).check(z.minLength(1))),
    repository: z.optional(
      z.string().check(z.regex(/^[\w.-]{1,100}$/, 'must be a repository name')),
    ),
    groupId: z.optional(
      z
        .string()
        .check(z.regex(/^[\w-]+(\.[\w-]+)*$/, 'must be a groupId like com.acme'), z.maxLength(500)),
    ),
  }),
  usage:
    'A webhook needs a name and an http or https URL. The name may contain lowercase letters, digits, - and _. ' +
    'Optional filters: events (deploy, delete or advisory), a repository, and a groupId like com.acme.',
  status: 201,
  response: z.extend(Webhook, { secret: Word }),
})

export const removeWebhook = endpoint({
  method: 'DELETE',
  path: '/webhooks/{name}',
  summary: 'Remove a webhook and its pending deliveries',
  right: 'administer',
  audit: { action: 'remove', subject: 'webhook {name}' },
  response: z.object({ name: z.string() }),
})

export const testWebhook = endpoint({
  method: 'POST',
  path: '/webhooks/{name}/test',
  summary: 'Send a signed ping to a webhook',
  right: 'administer',
  audit: false,
  response: z.object({ delivered: z.boolean(), error: z.optional(z.string()) }),
})
