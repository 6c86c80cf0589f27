/** Adapts admin calls to the 0.2.0 caching service. */

import { err, ok, type Result } from '../base/result.ts'
import type { AdminRefusal } from '../slice/index.ts'
import { CACHING } from './released-services.ts'

/** The part of the platform that admin calls depend on. */
export type AdminPlatform = { readonly credentials: { tokenOf(owner: string): string } }

/** Calls the slice method `<service>/<method>` and resolves with its result as JSON. */
type Call = (
  name: string,
  body: string,
) => Promise<Result<unknown, { readonly kind: string; readonly detail: string }>>

/**
 * Calls an admin method of the 0.2.0 caching service, which exposes its admin methods as ordinary
 * methods protected by a key.
 */
export async function callReleasedAdmin(
  platform: AdminPlatform,
  call: Call,
  { service, method, input }: { service: string; method: string; input: unknown },
): Promise<Result<unknown, AdminRefusal>> {
  const body = JSON.stringify({ ...Object(input), key: adminKeyOf(platform) })
  const outcome = await call(`${service}/${method}`, body)
  if (outcome.ok) return ok(JSON.parse(`${outcome.value}`))
  const { kind, detail } = outcome.error
  return err({ kind: kind === 'refused-input' ? 'not-found' : 'unavailable', detail })
}

/** Returns the key that protects the admin methods. The service receives it by its long poll. */
export function adminKeyOf(platform: AdminPlatform): string {
  return platform.credentials.tokenOf(`service.${CACHING}.administration`)
}
