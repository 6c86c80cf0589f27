import { createHmac, timingSafeEqual } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'

/**
 * Returns the token with which an instance authenticates to its node: `aether_run_<owner>_<mac>`.
 */
export function makeInstanceToken(key: Uint8Array, owner: string): string {
  return `${PREFIX}${owner}_${deriveSecret(key, owner)}`
}

/** Reports whether `token` has the prefix of an instance token. Does not verify it. */
export function isInstanceToken(token: string): boolean {
  return token.startsWith(PREFIX)
}

/**
 * Verifies an instance token and returns its blueprint or service. Returns undefined for any other
 * token.
 */
export function verifyInstanceToken(
  keyOf: (owner: string) => Uint8Array,
  token: string,
): string | undefined {
  const [, owner = '', mac = ''] = /^aether_run_([a-z0-9.-]+)_([0-9a-f]{64})$/.exec(token) ?? []
  const expected = utf8(deriveSecret(keyOf(owner), owner))
  const actual = utf8(mac)
  const isValid = actual.length === expected.length && timingSafeEqual(actual, expected)
  return isValid ? owner : undefined
}

/**
 * Returns the owner name of a service. It cannot collide with a blueprint name, since blueprint
 * names have no dots.
 */
export function serviceOwner(service: string): string {
  return `service.${service}`
}

export function isServiceOwner(owner: string): boolean {
  return owner.includes('.')
}

const PREFIX = 'aether_run_'

/**
 * Derives a hex secret from `key` and `label`. A label that contains a space is not a valid owner,
 * so its secret never appears in a token.
 */
export function deriveSecret(key: Uint8Array, label: string): string {
  return createHmac('sha256', key).update(label).digest('hex')
}
