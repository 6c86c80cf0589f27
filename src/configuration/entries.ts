/** Normalises entries, so that a file and a server can be compared field by field. */

import { customSettings } from '../api-types/repository-settings.ts'
import { DEFAULT_EVENTS, WebhookEvent } from '../api-types/webhooks.ts'
import { extractCertificates } from '../base/pem.ts'
import type { RepositoryEntry, WebhookEntry } from './configuration.ts'

/**
 * Normalises a repository entry by omitting defaults and fields that are not settings. A hosted
 * repository always keeps `versions`.
 */
export function repositoryEntry(entry: RepositoryEntry): RepositoryEntry {
  const { type, versions, password } = entry
  const custom = customSettings(entry).map(({ name }) => [name, entry[name]])
  const certificates = extractCertificates(entry.certificateAuthority ?? '')
  return {
    type,
    ...(type === 'hosted' && { versions }),
    ...Object.fromEntries(custom),
    ...(certificates !== undefined && { certificateAuthority: certificates }),
    ...(password !== undefined && { password }),
  }
}

export function webhookEntry({ url, events, repository, groupId }: WebhookEntry): WebhookEntry {
  const selected = WebhookEvent.options.filter((event) => events?.includes(event))
  const isDefault = selected.length === 0 || selected.join() === DEFAULT_EVENTS.join()
  return { url, events: isDefault ? undefined : selected, repository, groupId }
}
