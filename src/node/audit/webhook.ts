/** Webhook definitions, event filtering and message bodies. */
import { randomBytes } from 'node:crypto'
import type { WebhookEvent } from '../../api-types/webhooks.ts'
import type { AdvisoryAlert, ArtifactChange } from '../../slice/index.ts'
import type { AuditEntry } from './audit-entry.ts'

export type Webhook = {
  readonly name: string
  /** Receiver URL. It may contain a secret, so log only its origin. */
  readonly url: string
  /** Signing secret: `whsec_` followed by the key in base64. */
  readonly secret: string
  readonly events: readonly WebhookEvent[]
  /** Repository filter. If absent, every repository matches. */
  readonly repository?: string | undefined
  /** groupId filter, which includes subgroups. If absent, every groupId matches. */
  readonly groupId?: string | undefined
  readonly createdMs: number
}

/** A request body, with a message id that stays the same across retries. */
export type WebhookMessage = { readonly id: string; readonly body: string }

export function isSubscribed(webhook: Webhook, artifact: ArtifactChange): boolean {
  const event = artifact.change === 'deployed' ? 'deploy' : 'delete'
  if (!webhook.events.includes(event)) return false
  if (webhook.repository !== undefined && webhook.repository !== artifact.repository) return false
  if (webhook.groupId === undefined) return true
  // Prefer coordinates: by path, `com.acme:payments` would match the group `com.acme.payments`.
  if (artifact.groupId !== undefined && artifact.version !== undefined) {
    return isSameOrSubgroup(artifact.groupId, webhook.groupId)
  }
  const group = `${webhook.groupId.replaceAll('.', '/')}/`
  const path = `${artifact.path}/`
  // Deleting a parent directory of the group also deletes the group.
  return path.startsWith(group) || group.startsWith(path)
}

function isSameOrSubgroup(groupId: string, parent: string): boolean {
  return `${groupId}.`.startsWith(`${parent}.`)
}

export function messageOf(entry: AuditEntry, artifact: ArtifactChange): WebhookMessage {
  const { change, ...fields } = artifact
  const data = { ...fields, by: entry.by, action: entry.action }
  return newMessage(`artifact.${change}`, entry.timeMs, data)
}

/**
 * Limit on each of the lists `running` and `released` in one message. Receivers and the queue both
 * limit the message size.
 */
const HITS_MAX = 100

/**
 * Size limit of the message field `releases`, so that a message fits into a map value. It is enough
 * for over ten thousand short version strings.
 */
const RELEASES_BYTES_MAX = 128 * 1_024

/**
 * Returns the message for an advisory alert, or undefined if no hit matches the webhook's filters.
 * The repository filter does not apply to running applications.
 */
export function alertMessageOf(
  { events, repository, groupId }: Webhook,
  alert: AdvisoryAlert,
  timeMs: number,
): WebhookMessage | undefined {
  if (!events.includes('advisory')) return undefined
  const isInGroup = ({ artifact }: { readonly artifact: string }) => {
    const [hitGroupId = ''] = artifact.split(':')
    return groupId === undefined || isSameOrSubgroup(hitGroupId, groupId)
  }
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
    ...affectedVersions(released),
  })
}

/**
 * Groups the affected versions by `groupId:artifactId`, which is far smaller than the list of hits.
 * Versions beyond `RELEASES_BYTES_MAX` are only counted.
 */
function affectedVersions(hits: AdvisoryAlert['released']) {
  const releases: Record<string, string[]> = {}
  let sizeBytes = 0
  let omittedReleases = 0
  for (const name of new Set(hits.map(({ artifact }) => artifact))) {
    const colon = name.lastIndexOf(':')
    const artifact = name.slice(0, colon)
    const version = name.slice(colon + 1)
    // Estimate the growth of the JSON text: a new list element, or a new key with its list.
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
