import type { Entry } from 'ldapts'

/** Attributes read by `accountIdOf` and `isDisabled`. Directories ignore unknown attributes. */
export const STATUS_ATTRIBUTES = [
  'entryUUID',
  'objectGUID',
  'userAccountControl',
  'accountExpires',
  'nsAccountLock',
  'pwdAccountLockedTime',
]

/** Active Directory's ACCOUNTDISABLE flag in `userAccountControl`. */
const ACCOUNT_DISABLED = 0x2

/** Offset of the Unix epoch from 1601, the epoch of Active Directory. */
const MS_FROM_1601_TO_1970 = 11_644_473_600_000

/** Resolution of Active Directory times, which count ticks of 100 ns. */
const TICKS_PER_MS = 10_000

/** Lock time with which OpenLDAP locks an account until an administrator unlocks it. */
const PERMANENTLY_LOCKED = '000001010000Z'

/** Returns an attribute's values, with binary values in hex. The name is case-insensitive. */
export function attributeValues(entry: Entry, attribute: string): string[] {
  const wanted = attribute.toLowerCase()
  return Object.entries(entry)
    .filter(([name]) => name.toLowerCase() === wanted)
    .flatMap(([, values]) => [values].flat())
    .map((value) => (typeof value === 'string' ? value : value.toString('hex')))
}

/**
 * Returns a stable account id. It survives a move of the entry, and differs for a new person with
 * the same name. Falls back to the DN if the entry has no UUID.
 */
export function accountIdOf(entry: Entry): string {
  const [id = entry.dn] = [
    ...attributeValues(entry, 'entryUUID'),
    ...attributeValues(entry, 'objectGUID'),
  ]
  return `ldap ${id.toLowerCase()}`
}

export function isLdapAccountId(subject: string): boolean {
  return subject.startsWith('ldap ')
}

/**
 * Reports whether the account is disabled or expired. A lockout after wrong passwords does not
 * count, because anyone can cause one.
 */
export function isDisabled(entry: Entry, nowMs: number): boolean {
  const first = (attribute: string) => attributeValues(entry, attribute)[0] ?? ''
  const expiresTicks = Number(first('accountExpires'))
  const expiresMs = expiresTicks / TICKS_PER_MS - MS_FROM_1601_TO_1970
  // Zero means that the account never expires.
  const hasExpired = expiresTicks > 0 && expiresMs <= nowMs
  const hasDisabledFlag = (Number(first('userAccountControl')) & ACCOUNT_DISABLED) !== 0
  return (
    hasDisabledFlag ||
    hasExpired ||
    first('nsAccountLock').toLowerCase() === 'true' ||
    first('pwdAccountLockedTime') === PERMANENTLY_LOCKED
  )
}
