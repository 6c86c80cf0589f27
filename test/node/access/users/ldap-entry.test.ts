import { expect, test } from 'vitest'
import { accountIdOf, isDisabled } from '../../../../src/node/access/users/ldap-entry.ts'

test.each([
  [{ userAccountControl: '512', accountExpires: '9223372036854775807' }, false],
  [{ userAccountControl: '66048', accountExpires: '0' }, false],
  [{ userAccountControl: '514' }, true],
  // The first of January of 2020, and of 2030.
  [{ accountExpires: '132223104000000000' }, true],
  [{ accountExpires: '135379296000000000' }, false],
  [{ nsaccountlock: 'TRUE' }, true],
  [{ pwdAccountLockedTime: '000001010000Z' }, true],
  [{ pwdAccountLockedTime: '20250101000000Z', userAccountControl: [] }, false],
])('an entry with %j is disabled: %s', (attributes, expected) => {
  expect(isDisabled({ dn: 'cn=a', ...attributes }, Date.UTC(2025, 0))).toBe(expected)
})

test('an account of Active Directory keeps its id when it moves', () => {
  const entry = { entryUUID: [], objectGUID: Buffer.from([0xff, 1]) }
  expect(accountIdOf({ dn: 'cn=a,ou=x', ...entry })).toBe(
    accountIdOf({ dn: 'cn=a,ou=y', ...entry }),
  )
})
