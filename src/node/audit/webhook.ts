/** What a webhook is, and which events it gets. */
import { randomBytes } from 'node:crypto'
import type { WebhookEvent } from '../../api-types/webhooks.ts'
import type { AdvisoryAlert, ArtifactChange } from '../../slice/index.ts'
import type { AuditEntry } from './audit-entry.ts'

export type Webhook = {
  readonly name: string
  /** May contain a secret of the receiver: log only its origin. */
  readonly url: string
  /** `whsec_` and the key in base64. */
  readonly secret: string
  readonly events: readonly WebhookEvent[]
  /** All if absent. */
  readonly repository?: string | undefined
  /** The group includes all groups below it. Without one, every group matches. */
  readonly groupId?: string | undefined
  readonly createdMs: number
}

/** The body of a request, and the id that stays the same when it is repeated. */
export type WebhookMessage = { readonly id: string; readonly body: string }

export function isSubscribed(webhook: Webhook, artifact: ArtifactChange): boolean {
  if (!webhook.events.includes(artifact.change === 'deployed' ? 'deploy' : 'delete')) return false
  if (webhook.repository !== undefined && webhook.repository !== artifact.repository) return false
  if (webhook.groupId === undefined) return true
  // By its path, the artifact `com.acme:payments` lies in the group `com.acme.payments`.
  if (artifact.groupId !== undefined && artifact.version !== undefined) {
    return `${artifact.groupId}.`.startsWith(`${webhook.groupId}.`)
  }
  const group = `${webhook.groupId.replaceAll('.', '/')}/`
  const path = `${artifact.path}/`
  // Deleting a directory above the group deletes the group too.
  return path.startsWith(group) || group.startsWith(path)
}

export function messageOf(entry: AuditEntry, artifact: ArtifactChange): WebhookMessage {
  const { change, ...fields } = artifact
  const data = { ...fields, by: entry.by, action: entry.action }
  return newMessage(`artifact.${change}`, entry.timeMs, data)
}

/** Of each kind. Receivers limit the size of a body, and the queue that of a message. */
const HITS_MAX = 100

/** With this a message fits into a value of the map. It is enough for some ten thousand releases. */
const RELEASES_BYTES_MAX = 128 * 1_024

/** Undefined when the webhook wants none of the hits. What runs is in no repository. */
export function alertMessageOf(
  { events, repository, groupId }: Webhook,
  alert: AdvisoryAlert,
  timeMs: number,
): WebhookMessage | undefined {
  if (!events.includes('advisory')) return undefined
  const isInGroup = ({ artifact }: { readonly artifact: string }) =>
    groupId === undefined || artifact.replace(':', '.:').startsWith(`${groupId}.`)
  const running = alert.running.filter(isInGroup)
  const released = alert.released
    .filter(isInGroup)
    .filter((hit) => repository === undefined || hit.repository === repository)
  if (running.length + released.length === 0) return undefined
  return newMessage('advisory.found', timeMs, {
    advisory: alert.advisory,
    running: running.slice(0, HITS_MAX),
    totalRunning: running.length,
    released: released.slice(0, HITS_MAX),
    totalReleased: released.length,
    ...namesOfReleases(released),
  })
}

/** The versions that are hit, by `g:a`. They take far less room than the hits themselves. */
function namesOfReleases(hits: AdvisoryAlert['released']) {
  const releases: Record<string, string[]> = {}
  let sizeBytes = 0
  let omittedReleases = 0
  for (const name of new Set(hits.map(({ artifact }) => artifact))) {
    const colon = name.lastIndexOf(':')
    const [artifact, version] = [name.slice(0, colon), name.slice(colon + 1)]
    const added = artifact in releases ? version : { [artifact]: [version] }
    sizeBytes += Buffer.byteLength(`${JSON.stringify(added)},`)
    if (sizeBytes > RELEASES_BYTES_MAX) omittedReleases++
    else releases[artifact] = [...(releases[artifact] ?? []), version]
  }
  return { releases, omittedReleases }
}

export function newMessage(type: string, timeMs: number, data: object): WebhookMessage {
  const body = JSON.stringify({ type, timestamp: new Date(timeMs).toISOString(), data })
  return { id: `msg_${randomBytes(16).toString('hex')}`, body }
}
