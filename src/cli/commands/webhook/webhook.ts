import {
  addWebhook,
  listWebhooks,
  removeWebhook,
  testWebhook,
  type WebhookEvent,
  type WebhookStatus,
} from '../../../api-types/webhooks.ts'
import { SCAN_LIMIT_MAX } from '../../../base/port.ts'
import { err, ok } from '../../../base/result.ts'
import { formatUtcSecond } from '../../../base/timestamp.ts'
import { callApi } from '../../../client/api.ts'
import { refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { warnUnlessHosted } from '../../session/hosted-repository.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type WebhookFlags = {
  readonly event?: WebhookEvent
  readonly group?: string
}

/** Runs `aether webhook add`. Prints only the secret to stdout, so that scripts can capture it. */
export async function add(
  name: string,
  url: string,
  { event, group }: WebhookFlags,
  session: Session,
): CommandOutcome {
  const { server, repository, json, environment } = session
  const body = { name, url, events: event && [event], repository, groupId: group }
  const added = await callApi(server, addWebhook, { body })
  if (!added.ok) return added
  await warnUnlessHosted(session)
  if (!json) environment.stderr.write(`The signing secret of ${name}, shown only once:\n`)
  return ok({ data: added.value, text: added.value.secret })
}

export async function list({ server }: Session): CommandOutcome {
  const listed = await callApi(server, listWebhooks)
  if (!listed.ok) return listed
  const rows = listed.value.webhooks.map((webhook) => [
    webhook.name,
    webhook.origin,
    webhook.events.join(', '),
    [webhook.repository, webhook.groupId].filter(Boolean).join(' ') || 'all',
    webhook.pending < SCAN_LIMIT_MAX ? String(webhook.pending) : `${webhook.pending}+`,
    lastAttemptOf(webhook),
  ])
  const headings = ['name', 'receiver', 'events', 'artifacts', 'pending', 'last attempt (UTC)']
  const emptyMessage = 'There are no webhooks. Add one: aether webhook add <name> <url>'
  return ok({
    data: listed.value,
    text: rows.length === 0 ? emptyMessage : plainTable(headings, rows),
  })
}

export async function test(name: string, { server }: Session): CommandOutcome {
  const tested = await callApi(server, testWebhook, { params: { name } })
  if (!tested.ok) return tested
  const { error } = tested.value
  if (error === undefined)
    return ok({ data: tested.value, text: `The test ping to ${name} succeeded.` })
  const next = 'The receiver must be reachable from the nodes, and respond with a 2xx status.'
  return err(refused(`the test ping to ${name} failed: ${plain(error)}`, next))
}

export async function remove(name: string, { server }: Session): CommandOutcome {
  const removed = await callApi(server, removeWebhook, { params: { name } })
  return removed.ok ? ok({ data: removed.value, text: `${name} is removed.` }) : removed
}

function lastAttemptOf({ lastAttempt }: WebhookStatus): string {
  if (lastAttempt === undefined) return 'none'
  const time = formatUtcSecond(lastAttempt.timeMs)
  const result = lastAttempt.error === undefined ? 'delivered' : `failed: ${lastAttempt.error}`
  return `${time} ${result}`
}
