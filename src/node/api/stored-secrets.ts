import { parseJsonObject } from '../../base/json.ts'
import type { ControlStore } from '../../base/port.ts'
import {
  ACME_PREFIX,
  BUNDLE_SIGNING_KEY,
  REPOSITORY_PREFIX,
  WEBHOOK_PREFIX,
} from '../../base/stored-names.ts'
import { SECRETS } from '../../platform/index.ts'

/**
 * Reports whether the control state has secrets that are of use outside this server: upstream
 * passwords, private keys, or the secrets of webhooks and applications. Undefined means unknown.
 */
export async function hasSecrets(control: ControlStore): Promise<boolean | undefined> {
  for (const prefix of [SECRETS, WEBHOOK_PREFIX, ACME_PREFIX, BUNDLE_SIGNING_KEY]) {
    const entries = await control.list(prefix)
    if (!entries.ok) return undefined
    if (entries.value.length > 0) return true
  }
  const repositories = await control.list(REPOSITORY_PREFIX)
  if (!repositories.ok) return undefined
  return repositories.value.some(({ value }) => parseJsonObject(value)?.['password'] !== undefined)
}
