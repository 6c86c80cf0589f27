import { createHmac, timingSafeEqual } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'

/** The token with which an instance calls its node: `aether_run_<owner>_<mac>`. */
export function makeInstanceToken(key: Uint8Array, owner: string): string {
  return `${PREFIX}${owner}_${deriveSecret(key, owner)}`
}

/** Whether it looks like one, of whatever cluster. */
export function isInstanceToken(token: string): boolean {
  return token.startsWith(PREFIX)
}

/** The blueprint or service whose instance has `token`; undefined for other tokens. */
export function ownerOfToken(key: Uint8Array, token: string): string | undefined {
  const [, owner = '', mac = ''] = /^aether_run_([a-z0-9.-]+)_([0-9a-f]{64})$/.exec(token) ?? []
  const expected = utf8(deriveSecret(key, owner))
  const given = utf8(mac)
  return given.length === expected.length && timingSafeEqual(given, expected) ? owner : undefined
}

/** How a service of this name is called where blueprints are too: none of them can have a dot. */
export function serviceOwner(service: string): string {
  return `service.${service}`
}

const PREFIX = 'aether_run_'

/** In hex. A label with a space in it is no owner, so its secret is part of no token. */
export function deriveSecret(key: Uint8Array, label: string): string {
  return createHmac('sha256', key).update(label).digest('hex')
}
