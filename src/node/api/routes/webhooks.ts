import { hash } from 'node:crypto'
import {
  addWebhook,
  DEFAULT_EVENTS,
  listWebhooks,
  removeWebhook,
  testWebhook,
} from '../../../api-types/webhooks.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { Webhook } from '../../audit/webhook.ts'
import { WEBHOOKS_MAX, type WebhookRefusal, type Webhooks } from '../../audit/webhooks.ts'
import { type ApiRefusal, clusterFailure, conflict, notFound } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'
import { type AccessRouteParts, listLeafRepositories } from './access/checks.ts'

export function webhookRoutes(webhooks: Webhooks, access: AccessRouteParts): Route[] {
  return [
    route(listWebhooks, async () => {
      const listed = await webhooks.list()
      if (!listed.ok) return err(refusalOf(listed.error))
      return ok({ webhooks: listed.value.map(withoutSecrets) })
    }),

    route(addWebhook, async ({ body }) => {
      const known = body.repository && (await listLeafRepositories(access, body.repository))
      if (known && !known.ok) return known
      const added = await webhooks.add({ ...body, events: body.events ?? DEFAULT_EVENTS })
      if (!added.ok) return err(refusalOf(added.error))
      return ok({ ...withoutSecrets(added.value), secret: added.value.secret })
    }),

    route(removeWebhook, async ({ params: { name } }) => {
      const removed = await webhooks.remove(name)
      return removed.ok ? ok({ name }) : err(refusalOf(removed.error))
    }),

    route(testWebhook, async ({ params: { name } }) => {
      const pinged = await webhooks.ping(name)
      if (!pinged.ok) return err(refusalOf(pinged.error))
      const error = pinged.value
      return ok({ delivered: error === undefined, error })
    }),
  ]
}

function withoutSecrets<T extends Webhook>({ url, secret: _secret, ...rest }: T) {
  return { ...rest, origin: new URL(url).origin, urlSha256: hash('sha256', url) }
}

function refusalOf(refusal: WebhookRefusal): ApiRefusal {
  switch (refusal.kind) {
    case 'exists': {
      const next = `Choose another name, or remove the existing webhook first: aether webhook remove ${shellWord(refusal.name)}`
      return conflict(refusal.kind, `The webhook '${refusal.name}' already exists.`, next)
    }
    case 'too-many':
      return conflict(
        refusal.kind,
        `A server can have at most ${WEBHOOKS_MAX} webhooks.`,
        SEE_WEBHOOKS,
      )
    case 'not-found':
      return notFound(
        `There is no such webhook; existing webhooks: ${refusal.names.join(', ') || 'none'}.`,
      )
    default:
      return clusterFailure(refusal, SEE_WEBHOOKS)
  }
}

const SEE_WEBHOOKS = 'See the webhooks: aether webhook list'
