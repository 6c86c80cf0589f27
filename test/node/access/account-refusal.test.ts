import { expect, test } from 'vitest'
import { accountRefusal } from '../../../src/node/api/routes/access/account-refusal.ts'

test.each([
  ['local-account', 'A local user already has this name.'],
  ['provider-has-name', 'A user from the identity provider already has this name.'],
  ['not-local', 'This user is managed by an identity provider.'],
])('the conflict %s says: %s', (kind, detail) => {
  expect(accountRefusal({ kind }).problem).toMatchObject({ status: 409, kind, detail })
})
