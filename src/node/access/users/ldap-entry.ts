import type { Entry } from 'ldapts'

/** What `accountIdOf` and `isDisabled` read. A directory ignores those that it does not have. */
export const STATUS_ATTRIBUTES = [
  'entryUUID',
  'objectGUID',
  'userAccountControl',
  'accountExpires',
  'nsAccountLock',
  'pwdAccountLockedTime',
]

/** The flag ACCOUNTDISABLE of Active Directory. */
const ACCOUNT_DISABLED = 0x2

/** Active Directory counts times in 100 ns since 1601. */
const MS_FROM_1601_TO_1970 = 11_644_473_600_000

/** With this time OpenLDAP's password policy locks an account until an administrator opens it. */
const LOCKED_FOR_GOOD = '000001010000Z'

/** The values of an attribute, whose name has no case. Binary ones are in hex. */
export function textsOf(entry: Entry, attribute: string): string[] {
  const wanted = attribute.toLowerCase()
  return Object.entries(entry)
    .filter(([name]) => name.toLowerCase() === wanted)
    .flatMap(([, values]) => [values].flat())
    .map((value) => (typeof value === 'string' ? value : value.toString('hex')))
}

/** Stays when the entry moves, and differs for a new person with the same name. */
export function accountIdOf(entry: Entry): string {
  const [id = entry.dn] = [...textsOf(entry, 'entryUUID'), ...textsOf(entry, 'objectGUID')]
  return `ldap ${id.toLowerCase()}`
}

export function isLdapAccountId(subject: string): boolean {
  return subject.startsWith('ldap ')
}

/** A lockout after wrong passwords does not count: anyone can cause one. */
export function isDisabled(entry: Entry, nowMs: number): boolean {
  const first = (attribute: string) => textsOf(entry, attribute)[0] ?? ''
  const expires = Number(first('accountExpires'))
  return (
    (Number(first('userAccountControl')) & ACCOUNT_DISABLED) !== 0 ||
    (expires > 0 && expires / 10_000 - MS_FROM_1601_TO_1970 <= nowMs) ||
    first('nsAccountLock').toLowerCase() === 'true' ||
    first('pwdAccountLockedTime') === LOCKED_FOR_GOOD
  )
}
